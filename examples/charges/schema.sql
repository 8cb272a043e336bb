create table orders (id uuid primary key, amount int not null, state text not null default 'open', charge text);
