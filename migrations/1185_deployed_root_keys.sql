-- The IDs of the root keys that `migrate` last accepted. Empty if it was given none.
ALTER TABLE installation ADD COLUMN root_key_ids text[] NOT NULL DEFAULT '{}';
