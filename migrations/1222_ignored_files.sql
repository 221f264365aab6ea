-- A workspace's ignored file is a secret variable whose key is `path:` and the file's path. For a var file, these are the
-- variables that it sets, so that discovery knows them without decrypting it.
ALTER TABLE variables ADD COLUMN assigned_names text[];
