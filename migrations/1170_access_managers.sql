-- An admin can allow an API key, or the keys of a CI trust rule, to manage teams and grants.

ALTER TABLE api_keys ADD COLUMN manages_access boolean NOT NULL DEFAULT false;
ALTER TABLE ci_trust_rules ADD COLUMN manages_access boolean NOT NULL DEFAULT false;
