-- $1 unit
SELECT p.name, used.version, newest.severity, used.rego
FROM policies p
JOIN policy_versions newest ON newest.policy_id = p.id AND newest.version = p.version
JOIN policy_versions used ON used.policy_id = p.id AND used.version = coalesce(
    p.version_in_use,
    -- Skipping a policy that awaits its first validation would let an enforced gate pass whenever validation is delayed.
    -- The executor evaluates the pending text instead, and reports an error if it is invalid.
    (SELECT max(v.version) FROM policy_versions v WHERE v.policy_id = p.id AND v.check_status = 'waiting'))
WHERE p.business_unit_id = $1 AND p.deleted_at IS NULL AND newest.enabled
ORDER BY p.name
