create table seats (show text, ticket text, password text);
