-- The API key as which the arrival of an upload starts a run, and the prefix of its token at that time.
ALTER TABLE source_uploads ADD COLUMN queue_key_id uuid, ADD COLUMN queue_token_prefix text;
