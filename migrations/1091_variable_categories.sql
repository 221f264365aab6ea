-- A variable is a Terraform variable or an environment variable. One owner may have both under the same key.
ALTER TABLE variables ADD COLUMN category text NOT NULL DEFAULT 'terraform';
-- NOT VALID skips the scan: every existing row has the default.
ALTER TABLE variables ADD CONSTRAINT variables_category
    CHECK (category = 'terraform' OR (category = 'env' AND NOT is_hcl)) NOT VALID;

-- The index keeps the constraint's name, by which a duplicate key is recognised.
-- squawk-ignore ban-drop-constraint
ALTER TABLE variables DROP CONSTRAINT variables_key;
CREATE UNIQUE INDEX variables_key ON variables (owner_id, key, category);

-- Terraform also accepts dashes and Unicode letters in names. The API checks the grammar of each category.
-- squawk-ignore ban-drop-constraint
ALTER TABLE variables DROP CONSTRAINT variables_key_check;
ALTER TABLE variables ADD CONSTRAINT variables_key_check
    CHECK (length(key) BETWEEN 1 AND 255 AND strpos(key, '=') = 0) NOT VALID;
