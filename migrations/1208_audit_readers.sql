-- Whether a key can list, export and verify its business unit's audit log.
ALTER TABLE api_keys ADD COLUMN reads_audit boolean NOT NULL DEFAULT false;
ALTER TABLE ci_trust_rules ADD COLUMN reads_audit boolean NOT NULL DEFAULT false;
