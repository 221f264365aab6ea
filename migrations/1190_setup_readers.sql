-- Whether a key can compare a setup file with everything that an admin can read.
ALTER TABLE api_keys ADD COLUMN reads_setup boolean NOT NULL DEFAULT false;
ALTER TABLE ci_trust_rules ADD COLUMN reads_setup boolean NOT NULL DEFAULT false;
