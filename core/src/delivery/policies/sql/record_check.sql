-- $1 policy, $2 version, $3 status, $4 reason, $5 warnings
WITH checked AS (
    UPDATE policy_versions
    SET check_status = $3, check_reason = $4, check_warnings = $5
    WHERE policy_id = $1 AND version = $2 AND check_status = 'waiting'
    RETURNING check_status
)
UPDATE policies
SET version_in_use = $2
WHERE id = $1
  AND (SELECT check_status FROM checked) = 'passed'
  -- Checks may end in another order than they began.
  AND (version_in_use IS NULL OR version_in_use < $2)
