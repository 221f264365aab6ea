-- Set if the keys are a user's login: when it expires, and its custom endpoints.
ALTER TABLE aws_accounts ADD COLUMN login jsonb;
