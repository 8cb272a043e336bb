create table accounts (id serial primary key, balance int not null default 100);
