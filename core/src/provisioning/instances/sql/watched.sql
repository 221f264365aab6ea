-- The instances that the rollout has upgraded. Each is awaited until a health check at or after `due_at`: the end of the
-- service's wait, which begins when its pods are replaced, or the time at which it has stayed down.
-- One that was healthy before and is still down then is a casualty.
SELECT i.id, i.service, i.cluster_id IS NULL AS is_module, i.upgraded_at, is_down, due_at,
    (is_down OR s.wait_seconds > 0) AND (i.health_checked_at < due_at OR NOT is_down AND i.outdated_pods IS NOT NULL) AS is_awaited
FROM instances i JOIN services s ON s.name = i.service JOIN service_sizes z ON (z.service, z.name) = (i.service, i.size),
    LATERAL (SELECT i.health = 'down' AND i.health_before = 'healthy'
        AND (i.changed_elsewhere IS NULL OR i.installed_digest IS NULL)) AS outage (is_down),
    LATERAL (SELECT CASE WHEN is_down THEN i.down_since + interval '2 minutes'
        ELSE i.upgraded_at + make_interval(secs => s.wait_seconds) END) AS next_check (due_at)
WHERE i.upgraded_at IS NOT NULL AND i.status = 'ready' AND i.proven_definition ->> 'digest' = encode(z.digest, 'hex')
