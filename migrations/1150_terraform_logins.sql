-- `terraform login`: the one-time code of each user's latest consent, and a mark on the API keys that codes became.

CREATE TABLE terraform_login_codes (
    -- A new consent replaces the user's previous code, so the table needs no retention.
    user_id          uuid PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    -- No foreign key: a session that has been deleted has ended.
    session_id       uuid NOT NULL,
    code_hash        bytea NOT NULL UNIQUE CHECK (length(code_hash) = 32),
    -- The SHA-256 digest of the client's PKCE verifier.
    challenge        bytea NOT NULL CHECK (length(challenge) = 32),
    redirect_uri     text NOT NULL,
    expires_at       timestamptz NOT NULL
);

ALTER TABLE api_keys ADD COLUMN is_terraform_login boolean NOT NULL DEFAULT false;
