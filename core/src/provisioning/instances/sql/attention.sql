-- The problems of the instance `i` of the service `s`. `attention.rs` has their texts.
SELECT position, code, detail FROM (VALUES
    (1, 'data_lost', i.status IN ('ready', 'failed'), nullif(array_to_string(i.lost_claims, ', '), '')),
    (2, 'deletion_failed', i.status = 'deleting' AND i.failed_removals > 0, i.error),
    (3, 'failed', i.status = 'failed' AND i.lost_claims = '{}', i.error),
    (4, 'down', i.status = 'ready' AND i.health = 'down', i.health_reason),
    -- A refused change leaves the installed digest.
    (5, 'upgrade_failed', i.status = 'ready' AND i.installed_digest IS NULL
        AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id AND t.kind = 'instance_upgrade'),
        coalesce(i.error, CASE WHEN i.installing_digest IS NOT NULL THEN 'it was interrupted' END)),
    (6, 'held', i.status IN ('ready', 'failed'), i.held_reason),
    (7, 'outputs_outdated', i.status = 'ready', i.refresh_error),
    (8, 'delivery_failed', true, (SELECT min(d.error) FROM delivered_secrets d WHERE d.instance_id = i.id)),
    (9, 'storage_differs', i.status = 'ready', i.live ->> 'storage_difference'),
    (10, 'expired', i.is_protected AND i.expires_at <= plumbline_now(), ''),
    (11, 'retired', i.status = 'ready' AND NOT s.is_offered, s.name)
) AS problem (position, code, applies, detail)
WHERE applies AND detail IS NOT NULL
