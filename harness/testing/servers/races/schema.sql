create table accounts (id serial primary key, balance int default 100);
create table tags (name text primary key);
