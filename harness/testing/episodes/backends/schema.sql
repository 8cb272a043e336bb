create table wallets (
  id serial primary key, balance int default 100, version int default 0, mistakes int default 0,
  ends timestamptz default now() + interval '1 day', touched timestamptz default now()
);
create table payments (id serial primary key, wallet int, state text default 'done', number int);
create table marks (wallet int primary key, state text, amount int);
create table visits (wallet int primary key, amount int, touched timestamptz default now());
create table notes (id serial primary key, wallet int, action text, status int, took int, touched timestamptz default clock_timestamp());
create table slots (wallet int, name text, amount int, primary key (wallet, name));
create table members (id int generated always as identity primary key, leads boolean, twice int generated always as (id * 2) stored);
create table stock (amount int);
insert into stock values (6);
create function settle(own int) returns void language sql as
  'insert into payments (wallet) select own where not exists (select from payments where wallet = own)';
create procedure do_settle(own int) language sql as 'select settle(own)';
