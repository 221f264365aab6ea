ALTER TABLE users
    -- The client that the subject was issued for. Some providers give each client its own subjects.
    ADD COLUMN oidc_client_id text,
    -- The last single sign-on, or the last time that an admin enabled the user after one.
    ADD COLUMN confirmed_at timestamptz,
    -- Equal to disabled_at while the user is disabled only for not having signed on.
    ADD COLUMN suspended_at timestamptz;

UPDATE users
SET confirmed_at = coalesce((SELECT received_at FROM user_group_claims WHERE user_id = users.id), created_at)
WHERE oidc_subject IS NOT NULL;

-- The sessions of an existing installation stay unlimited until a superadmin sets a limit.
INSERT INTO platform_config (key, id, value, version)
SELECT 'auth.sign_on_max_hours', gen_random_uuid(), '0', 1 WHERE EXISTS (SELECT FROM users);
