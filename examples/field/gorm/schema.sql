create table profiles (name text primary key, theme text not null);
