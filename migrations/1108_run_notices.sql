-- The errors and warnings of a step's last attempt, as {"notices", "notices_omitted"}. Null if its executor reported none.
ALTER TABLE run_steps ADD COLUMN notices jsonb;

-- An array of such lists, which the server added.
ALTER TABLE runs ADD COLUMN notices jsonb NOT NULL DEFAULT '[]';
