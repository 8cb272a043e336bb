create table one_time_tokens (token_value text primary key, username text not null, expires_at timestamp not null);
