-- What the executor found in a kept backend after its apply.
ALTER TABLE runs ADD COLUMN applied_tfstate jsonb;
