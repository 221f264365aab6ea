-- Digest of the archive of the plan's working directory. NULL for Helm runs, plan-only runs and plans made before archives.
ALTER TABLE runs ADD COLUMN working_directory_sha256 bytea;
