-- The problems of the instance `i` of the service `s`. `attention.rs` has their texts.
SELECT position, code, detail FROM (VALUES
    (1, 'data_lost', i.status IN ('ready', 'failed'), nullif(array_to_string(i.lost_claims, ', '), '')),
    (2, 'deletion_failed', i.status = 'deleting' AND i.failed_removals > 0, i.error),
    (3, 'failed', i.status = 'failed' AND i.lost_claims = '{}', i.error),
    (4, 'awaiting_approval', i.cluster_id IS NULL, (
        SELECT (SELECT e.message FROM instance_events e WHERE e.instance_id = i.id AND e.kind = 'awaiting_approval' ORDER BY e.id DESC LIMIT 1)
        FROM workspaces w JOIN runs r ON r.id = w.active_run_id JOIN ordered_runs o ON o.run_id = r.id
        WHERE w.instance_id = i.id AND r.status = 'awaiting_approval' AND o.is_announced)),
    (5, 'blocked', i.cluster_id IS NULL AND i.status <> 'deleted',
        (SELECT w.id::text FROM workspaces w WHERE w.instance_id = i.id AND w.blocked_at IS NOT NULL)),
    (6, 'down', i.status = 'ready' AND i.health = 'down', i.health_reason),
    -- A refused change leaves the installed digest.
    (7, 'upgrade_failed', i.status = 'ready' AND i.installed_digest IS NULL
        AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id AND t.kind = 'instance_upgrade'),
        coalesce(i.error, CASE WHEN i.installing_digest IS NOT NULL THEN 'it was interrupted' END)),
    (8, 'held', i.status IN ('ready', 'failed'), i.held_reason),
    (9, 'upgrade_refused', i.status = 'ready' AND i.refused_digest IS NOT NULL
        AND i.refused_digest = (SELECT digest FROM service_sizes WHERE (service, name) = (i.service, i.size)), i.refusal),
    (10, 'operator_hold', i.status IN ('ready', 'failed'), i.operator_hold),
    (11, 'health_check_failed', i.status = 'ready', i.failed_check_id::text),
    (12, 'drifted', i.status = 'ready' AND i.cluster_id IS NULL, (
        SELECT r.run_id::text FROM workspaces w JOIN drift_reports r ON r.workspace_id = w.id
        WHERE w.instance_id = i.id AND w.drift_status = 'drifted' AND r.modified > 0)),
    (13, 'changed_elsewhere', i.status = 'ready' AND i.installed_digest IS NOT NULL, i.changed_elsewhere),
    (14, 'pods_outdated', i.status = 'ready' AND (i.changed_elsewhere IS NULL OR i.installed_digest IS NULL), i.outdated_pods),
    (15, 'degraded', i.status = 'ready' AND i.health <> 'down', i.degraded),
    (16, 'outputs_outdated', i.status = 'ready', i.refresh_error),
    (17, 'delivery_failed', true, (SELECT min(d.error) FROM delivered_secrets d WHERE d.instance_id = i.id)),
    (18, 'storage_differs', i.status = 'ready', i.live ->> 'storage_difference'),
    (19, 'expired', i.is_protected AND i.expires_at <= plumbline_now(), ''),
    (20, 'retired', i.status = 'ready' AND NOT s.is_offered, s.name)
) AS problem (position, code, applies, detail)
WHERE applies AND detail IS NOT NULL
