create table users (id serial primary key, generation int not null);
create table tokens (id serial primary key, user_id int not null, generation int not null);
