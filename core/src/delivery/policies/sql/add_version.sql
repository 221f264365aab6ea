-- $1 policy, $2 unit, $3 version, $4 name, $5 description, $6 severity, $7 enabled, $8 rego, $9 tests, $10 restored from,
-- $11 who
WITH known AS (
    -- The same text has passed before. One that was refused is looked at again: the reason may have been ours.
    SELECT check_warnings
    FROM policy_versions
    WHERE policy_id = $1 AND rego = $8 AND check_status = 'passed'
    LIMIT 1
), added AS (
    INSERT INTO policy_versions (business_unit_id, policy_id, version, description, severity, enabled, rego, tests_rego,
                                 restored_from, changed_by, check_status, check_warnings)
    SELECT $2, $1, $3, $5, $6, $7, $8, $9, $10, $11,
           CASE WHEN EXISTS (SELECT 1 FROM known) THEN 'passed' ELSE 'waiting' END,
           coalesce((SELECT check_warnings FROM known), '{}')
    RETURNING check_status
)
UPDATE policies
SET version = $3,
    name = $4,
    deleted_at = NULL,
    version_in_use = CASE WHEN (SELECT check_status FROM added) = 'passed' THEN $3 ELSE version_in_use END
WHERE id = $1
RETURNING (SELECT check_status FROM added) = 'waiting' AS needs_check
