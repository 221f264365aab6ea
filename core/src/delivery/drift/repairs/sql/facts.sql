-- What decides whether workspace $1 is repaired. The words are explained in store/repairs.rs.
SELECT w.kind = 'helm' AS is_helm,
       CASE WHEN u.archived_at IS NOT NULL THEN 'archived'
            WHEN w.instance_id IS NOT NULL THEN 'instance'
            WHEN w.blocked_at IS NOT NULL THEN 'blocked'
            WHEN w.locked_at IS NOT NULL THEN 'locked'
            WHEN w.held_by_pull_request_id IS NOT NULL THEN 'held'
            WHEN w.active_run_id IS NOT NULL THEN 'busy'
            WHEN (SELECT t.lock_id FROM tfstates t WHERE t.workspace_id = w.id) IS NOT NULL THEN 'state_locked' END AS obstacle,
       coalesce(r.modified > 0 OR r.deleted > 0 OR r.mismatch > 0, false) AS has_drift,
       coalesce(r.modified > 0 OR r.deleted > 0, false) AS has_outside_change, w.active_run_id,
       coalesce(r.is_truncated OR r.stale_reason IS NOT NULL, false) AS is_report_doubtful,
       (checked.commit_sha, checked.upload_sha256) IS NOT DISTINCT FROM (applied.commit_sha, applied.upload_sha256) AS is_same_code,
       r.repair_stopped_at, r.repair_stop_reason, r.repair_resumed_at,
       applied.branch, applied.upload_id, applied.commit_sha, encode(applied.upload_sha256, 'hex') AS upload_sha256,
       coalesce(
           (SELECT CASE WHEN x.status <> 'applied' THEN 'failed' WHEN x.pull_request_id IS NOT NULL THEN 'pull_request' ELSE 'partial' END
            FROM runs x WHERE x.workspace_id = w.id AND x.apply_begun_at IS NOT NULL AND x.completed_at > applied.completed_at
            ORDER BY x.completed_at DESC LIMIT 1),
           -- A repair applies that earlier commit again.
           nullif(applied.deviation, 'earlier_commit')) AS caveat,
       latest.id, latest.status, latest.rule, latest.created_at, latest.completed_at, latest.is_empty, latest.reasons, latest.drift,
       (SELECT coalesce(jsonb_agg(p.drift), '[]') FROM drift_repairs p JOIN runs x ON x.id = p.run_id
        WHERE p.workspace_id = w.id AND p.rule IS NOT NULL AND x.status = 'applied' AND x.apply_begun_at IS NOT NULL
          AND x.completed_at > greatest(plumbline_now() - interval '24 hours', r.repair_resumed_at)) AS repaired
FROM workspaces w
JOIN business_units u ON u.id = w.business_unit_id
LEFT JOIN drift_reports r ON r.workspace_id = w.id
LEFT JOIN runs checked ON checked.id = r.run_id
-- Unlike `deployment_of`, this can be a repair, which resolves the failed and partial applies before it.
LEFT JOIN LATERAL (
    SELECT x.branch, x.upload_id, x.commit_sha, x.upload_sha256, a.completed_at, a.deviation
    FROM applies_of(w.id) a JOIN runs x ON x.id = a.run_id
    WHERE a.is_whole AND x.pull_request_id IS NULL
    ORDER BY a.completed_at DESC LIMIT 1) applied ON applied.deviation IS DISTINCT FROM 'destroyed'
LEFT JOIN LATERAL (
    SELECT x.id, x.status, p.rule, x.created_at, x.completed_at, p.reasons, p.drift,
           x.status = 'applied' AND x.apply_begun_at IS NULL AS is_empty
    FROM drift_repairs p JOIN runs x ON x.id = p.run_id WHERE p.workspace_id = w.id ORDER BY p.run_id DESC LIMIT 1) latest ON true
WHERE w.id = $1
