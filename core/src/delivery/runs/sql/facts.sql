-- What the decision needs to know about run $1 beyond its row. It follows `history.sql`, `circumstances.sql` and
-- `outdated_*.sql`. $2 and $3 name the cost step and the Helm plan step.
SELECT r.is_commit_pinned, r.was_released, r.effects, r.pinned_variables, r.pinned_variables_sealed,
    coalesce(r.automatic_approval ->> 'kind' = 'auto_apply', false) AS was_auto_applied,
    r.triggered_by_key IS NOT NULL
        AND NOT EXISTS (SELECT k.id FROM api_keys k WHERE k.id = r.triggered_by_key AND k.revoked_at IS NULL) AS is_key_revoked,
    (SELECT summary FROM run_steps WHERE run_id = r.id AND name = $2) AS costs,
    (SELECT summary FROM run_steps WHERE run_id = r.id AND name = $3) AS helm,
    -- The lists are not merged, which could omit notices.
    (SELECT coalesce(jsonb_agg(notices), '[]')
     FROM run_steps WHERE run_id = r.id AND phase = 'plan' AND notices IS NOT NULL) AS step_notices,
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
    -- A change and its revert between two syncs start no run, although a user's run may have cloned the change.
    w.webhook_enabled AND w.fingerprint IS NOT NULL AND w.path_status = 'ok' AND (NOT r.is_commit_unsynced OR EXISTS (
        SELECT 1 FROM runs push WHERE push.id = w.push_run_id AND push.commit_sha = r.commit_sha)) AS follows_pushes,
    repository.branches -> w.repo_ref ->> 'commit' AS tip,
    coalesce(repository.synced_at >= r.started_at, false) AS is_synced_since_start,
    CASE WHEN r.pull_request_id IS NULL THEN (SELECT commit_sha FROM runs WHERE id = w.push_run_id AND id > r.id) END AS pushed_commit,
    (SELECT head_sha FROM pull_requests WHERE id = r.pull_request_id AND status = 'open' AND head_sha <> r.commit_sha) AS newer_head,
    EXISTS (SELECT 1 FROM pull_requests WHERE id = r.pull_request_id AND status = 'closed') AS is_pull_closed,
    CASE WHEN r.command = 'destroy' THEN to_jsonb(coalesce(
        (SELECT coalesce(p.choice, 'undecided') FROM pull_request_proposals p JOIN pull_requests pull ON pull.id = p.pull_request_id
         WHERE p.workspace_id = w.id AND p.kind = 'removed' AND (p.choice = 'keep' OR pull.status <> 'open')
           AND (NOT p.is_settled OR w.is_retired AND NOT w.webhook_enabled)
         -- The run's own pull request speaks for it.
         ORDER BY pull.id = r.pull_request_id DESC NULLS LAST, pull.status = 'open', pull.id DESC LIMIT 1),
        CASE WHEN w.is_retired AND NOT w.webhook_enabled THEN 'undecided' END)) END AS removal,
    w.environment_guessed, circumstances.*, outdated_placement.*, history.*
FROM runs r
JOIN workspaces w ON w.id = r.workspace_id
JOIN moment ON moment.run_id = r.id
JOIN history ON history.run_id = r.id
CROSS JOIN circumstances CROSS JOIN outdated_placement
LEFT JOIN repositories repository ON repository.id = w.repository_id AND w.linked_url = w.repo_url
WHERE r.id = $1
