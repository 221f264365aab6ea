-- The keys of a login are deleted when it expires. Its account stays, so that the login can be renewed.
-- squawk-ignore ban-drop-constraint
ALTER TABLE aws_accounts DROP CONSTRAINT aws_accounts_credentials;
ALTER TABLE aws_accounts ADD CONSTRAINT aws_accounts_credentials
    CHECK (keys_sealed IS NOT NULL OR plan_role_arn IS NOT NULL OR login IS NOT NULL) NOT VALID;
