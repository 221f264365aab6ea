-- The scan of this plan only warns, so that an admin can accept its findings.
ALTER TABLE runs ADD COLUMN is_for_baseline boolean NOT NULL DEFAULT false;
-- Digest of the workspace settings that the plan used.
ALTER TABLE runs ADD COLUMN settings_md5 text;
