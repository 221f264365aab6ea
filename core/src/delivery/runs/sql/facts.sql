-- What the decision needs to know about run $1 beyond its row. It follows `outdated_reads.sql`. $2 and $3 name the cost step and
-- the Helm plan step. The history of a run that is no longer pending ($4) is that of the time of its plan.
SELECT r.is_commit_pinned, r.was_released, r.effects, r.pinned_variables, r.pinned_variables_sealed,
    r.gate_modes -> 'blocking_policies' AS blocking_policies,
    coalesce(r.automatic_approval ->> 'kind' = 'auto_apply', false) AS was_auto_applied,
    r.triggered_by_key IS NOT NULL
        AND NOT EXISTS (SELECT k.id FROM api_keys k WHERE k.id = r.triggered_by_key AND k.revoked_at IS NULL) AS is_key_revoked,
    (SELECT summary FROM run_steps WHERE run_id = r.id AND name = $2) AS costs,
    (SELECT summary FROM run_steps WHERE run_id = r.id AND name = $3) AS helm,
    -- The lists are not merged, which could omit notices.
    (SELECT coalesce(jsonb_agg(jsonb_build_array(notices, summary -> 'warnings')), '[]')
     FROM run_steps WHERE run_id = r.id AND phase = 'plan') AS step_notices,
    r.notices AS added_notices,
    (SELECT coalesce(jsonb_agg(jsonb_build_array(a.code, a.summary)), '[]')
     FROM accepted_notices a WHERE a.workspace_id = w.id) AS accepted_notices,
    ARRAY(SELECT u.name FROM outdated_reads o JOIN workspaces u ON u.id = o.workspace_id WHERE o.run_id = r.id ORDER BY u.name)
        AS changed_upstreams,
    -- A push starts a run only if it changes the workspace's inputs.
    EXISTS (
        SELECT 1 FROM runs later
        WHERE later.workspace_id = r.workspace_id AND later.trigger_source = 'push' AND later.commit_sha <> r.commit_sha
          AND later.id > r.id AND later.created_at >= r.started_at AND later.created_at <= moment.at
    -- A user's run may have cloned and applied a commit that no sync has seen yet.
    ) OR r.trigger_source IN ('push', 'dependency') AND (
        SELECT true FROM runs newer
        WHERE newer.workspace_id = w.id AND has_applied(newer) AND newer.commit_seen_at IS NULL
          AND newer.completed_at BETWEEN repository.synced_at AND moment.at AND newer.started_at > repository.synced_at
          AND newer.branch = r.branch AND newer.commit_sha <> r.commit_sha LIMIT 1) IS TRUE AS has_later_push,
    w.webhook_enabled AND w.fingerprint IS NOT NULL AND w.path_status = 'ok' AS follows_pushes,
    repository.branches -> w.repo_ref ->> 'commit' AS tip,
    coalesce(repository.synced_at >= r.started_at, false) AS is_synced_since_start,
    w.environment_guessed, w.held_by_pull_request_id IS NOT NULL AS is_held,
    t.head_version_id, t.head_lineage, t.head_serial,
    (SELECT jsonb_build_array(d.run_id, d.deviation) FROM deployment_deviation(w.id, moment.at) d) AS deviation,
    (SELECT coalesce(jsonb_agg(jsonb_build_array(u.name, d.run_id, d.deviation) ORDER BY u.name), '[]')
     FROM workspaces u CROSS JOIN LATERAL (
         -- The plan may have read outputs that the upstream workspace has replaced since.
         SELECT d.run_id, d.deviation FROM unnest(ARRAY[moment.at, r.started_at]) AS read (at)
         CROSS JOIN LATERAL (
             SELECT * FROM deployment_deviation(u.id, read.at)
             UNION ALL
             SELECT last.run_id, 'failed_hook'
             FROM (SELECT a.run_id FROM applies_of(u.id) a WHERE a.begun_at IS NOT NULL AND a.completed_at <= read.at
                   ORDER BY a.completed_at DESC LIMIT 1) last
             JOIN run_steps s ON s.run_id = last.run_id AND s.notices @> '{"notices": [{"code": "post_apply_failed"}]}') d
         JOIN runs x ON x.id = d.run_id
         -- A user who approved changes here afterwards has seen what those outputs cause.
         WHERE (SELECT true FROM runs seen
                WHERE seen.workspace_id = w.id AND is_whole_apply(seen) AND seen.started_at >= x.completed_at
                  AND seen.completed_at BETWEEN x.completed_at AND moment.at
                  AND seen.has_changes AND seen.automatic_approval IS NULL LIMIT 1) IS NULL
         ORDER BY read.at DESC LIMIT 1) d
     WHERE u.id = ANY (w.depends_on || ARRAY(SELECT workspace_id FROM shared_reads WHERE run_id = r.id)) AND u.id <> w.id)
        AS deviating_upstreams,
    (SELECT x.id FROM runs x
     LEFT JOIN pull_requests p ON p.id = x.pull_request_id
     LEFT JOIN pull_request_workspaces l ON l.pull_request_id = p.id AND l.workspace_id = w.id AND p.status = 'merged'
     -- The run with which the rejected code arrived on its branch.
     JOIN runs change ON change.id = coalesce(l.apply_run_id, x.id)
     WHERE x.workspace_id = w.id AND x.status_reason = 'rejected' AND x.id <> r.id AND x.completed_at <= moment.at
       -- A shortcut past the rejections that the last reviewed apply of the branch's head has settled.
       AND (x.pull_request_id IS NOT NULL OR x.completed_at > coalesce((
           SELECT s.created_at FROM applies_of(w.id) a JOIN runs s ON s.id = a.run_id
           WHERE a.is_whole AND a.deviation IS NULL AND a.completed_at <= moment.at AND s.upload_id IS NULL
             AND s.is_commit_pinned IS NOT TRUE AND (s.automatic_approval IS NULL OR NOT s.has_changes)
           ORDER BY a.completed_at DESC LIMIT 1), '-infinity'))
       -- A rejected repair holds back further repairs by itself.
       AND x.trigger_source <> 'drift_repair' AND (x.command <> 'destroy' OR r.plan_summary -> 'destroy' <> '0')
       -- Plans whose changes are not known in full may overlap.
       AND (coalesce((x.effects -> 'has_more_addresses')::boolean OR (r.effects -> 'has_more_addresses')::boolean, true)
            OR x.effects -> 'addresses' ?| ARRAY(SELECT jsonb_array_elements_text(r.effects -> 'addresses'))
            OR (x.effects -> 'commands' <> '[]' AND r.effects -> 'commands' <> '[]'))
       -- A push that belongs to no pull request yet may be the merge of one that still appears open.
       AND (p.id IS NULL OR p.id = r.pull_request_id OR p.status = 'merged'
            OR (p.status = 'open' AND r.pull_request_id IS NULL AND NOT EXISTS (
                SELECT 1 FROM pull_request_workspaces own WHERE own.workspace_id = w.id AND own.apply_run_id = r.id)))
       -- The rejection is settled when a user approves the tracked branch, or when that has nothing to apply.
       AND (SELECT true FROM applies_of(w.id) a JOIN runs later ON later.id = a.run_id
            WHERE a.is_whole AND a.deviation IS NULL AND a.completed_at BETWEEN x.completed_at AND moment.at
              AND (later.automatic_approval IS NULL OR NOT later.has_changes)
              AND (change.branch <> w.repo_ref OR change.pull_request_id IS NOT NULL OR includes_change(later, change))
            LIMIT 1) IS NULL
     ORDER BY x.id DESC LIMIT 1) AS rejection
FROM runs r
JOIN workspaces w ON w.id = r.workspace_id
CROSS JOIN LATERAL (SELECT CASE WHEN $4 THEN 'infinity' ELSE r.planned_at END AS at) moment
LEFT JOIN tfstates t ON t.workspace_id = w.id
LEFT JOIN repositories repository ON repository.id = w.repository_id AND w.linked_url = w.repo_url
WHERE r.id = $1
