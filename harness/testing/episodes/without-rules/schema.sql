create table users (id serial primary key, email text not null, created_at timestamptz default now());
create table accounts (id uuid primary key default gen_random_uuid(), owner text, balance numeric not null, version int not null default 0, updated_at timestamptz default now());
create table doctors (id serial primary key, shift int not null, name text not null, on_call boolean not null default true);
create table tokens (token text primary key, used_at timestamptz);
create table sessions (id text primary key, expires bigint);
create table totals (name text primary key, n bigint not null);
insert into totals values ('views', 0);
create table products (id serial primary key, stock int not null, price int not null default 10);
create table orders (id serial primary key, product int, state text not null default 'paid', changed timestamptz);
create table folders (id serial primary key);
create table files (id serial primary key, folder int not null, name text);
create table invoices (id serial primary key, number text not null, issued timestamptz default now());
create table parcels (id serial primary key, "order" int not null, tracking text);
create table refunds (id serial primary key, "order" int not null);

-- All handlers write these, and a harmless race changes them.
create table audit_log (id bigserial primary key, action text, status int, at timestamptz default clock_timestamp());
create table outbox (id bigserial primary key, topic text not null, state text not null default 'new');
create table deliveries (id uuid primary key default gen_random_uuid(), topic text, worker int);
