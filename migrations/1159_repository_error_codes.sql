-- Why the last sync failed, if later syncs act on it: `moved` or `replaced`. It means nothing while `last_error` is NULL.
ALTER TABLE repositories ADD COLUMN last_error_code text;
