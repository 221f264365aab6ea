-- The earlier decisions of users that bear on each run in `moment (run_id, at)`, as of that time.
history AS (
SELECT r.id AS run_id, r.outside_change,
    -- A pull request's plan does not undo the pull request's own earlier apply.
    coalesce((SELECT jsonb_build_array(d.run_id, CASE
         WHEN d.deviation = 'destroyed' AND x.trigger_source = 'schedule'
              AND (w.retargeted_at BETWEEN x.created_at AND moment.at) IS NOT TRUE THEN 'destroyed_on_schedule'
         ELSE d.deviation END)
     FROM deployment_deviation(w.id, moment.at) d JOIN runs x ON x.id = d.run_id
     WHERE (x.pull_request_id = r.pull_request_id) IS NOT TRUE),
     -- Git has shown that a promoted or repeated commit is an ancestor of the applied one.
     CASE WHEN r.trigger_source IN ('promotion', 'repetition')
               AND r.code #> '{history,total}' = '0' AND r.code #> '{history,missing}' <> '0' THEN (
         SELECT jsonb_build_array(x.id, 'later_commit') FROM applies_of(w.id) a JOIN runs x ON x.id = a.run_id
         WHERE x.commit_sha = r.code ->> 'applied_commit' AND a.completed_at <= moment.at
         ORDER BY a.completed_at DESC LIMIT 1) END) AS deviation,
    (SELECT coalesce(jsonb_agg(jsonb_build_array(u.name, d.run_id, d.deviation) ORDER BY u.name), '[]')
     FROM workspaces u CROSS JOIN LATERAL (
         -- The plan may have read outputs that the upstream workspace has replaced since.
         SELECT d.run_id, d.deviation FROM unnest(ARRAY[moment.at, r.started_at]) AS read (at)
         CROSS JOIN LATERAL (
             -- New settings change no output before they are applied.
             SELECT * FROM deployment_deviation(u.id, read.at) WHERE deviation <> 'other_settings'
             UNION ALL
             SELECT run_id, 'failed_hook' FROM failed_after_apply(u.id, read.at)) d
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
FROM moment JOIN runs r ON r.id = moment.run_id JOIN workspaces w ON w.id = r.workspace_id)
