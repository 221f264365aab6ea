-- The authors of run `wanted.id`, besides the user who started it; NULL for an author who is unknown or not linked.
-- This is resolved at each vote, so the order in which pushes, merges and links are seen does not matter.
WITH run AS (
    SELECT r.id, r.business_unit_id, r.workspace_id, w.repository_id,
        -- The plan of a pull request contains the branch's unapplied changes, whose authors the run of its merge inherits.
        -- A newer run of the branch has the same changes if it is a retry.
        r.authors || unapplied_authors(CASE WHEN r.pull_request_id IS NOT NULL AND (w.push_run_id < r.id OR EXISTS (
            SELECT 1 FROM pull_request_workspaces l
            WHERE l.pull_request_id = r.pull_request_id AND l.workspace_id = w.id AND l.base_fingerprint = w.fingerprint
        )) THEN w.push_run_id END) || ARRAY(
            -- Any plan of the branch contains its earlier unapplied changes. `r.authors` lacks them if Git did not start the
            -- run, or if their apply failed after the run was created.
            SELECT DISTINCT unnest(unapplied_authors(change.id)) FROM runs change
            WHERE r.command <> 'destroy' AND r.upload_id IS NULL AND change.workspace_id = r.workspace_id
              AND change.branch = r.branch AND change.command = 'apply'
              AND CASE change.trigger_source
                  -- An executor can check out a commit before the worker has seen its push.
                  WHEN 'push' THEN change.created_at <= coalesce(r.commit_seen_at, r.started_at) OR change.commit_sha = r.commit_sha
                      OR (SELECT min(created_at) FROM deliveries
                          WHERE repository_id = w.repository_id AND branch = r.branch AND commit_sha = change.commit_sha)
                       < (SELECT min(created_at) FROM deliveries
                          WHERE repository_id = w.repository_id AND branch = r.branch AND commit_sha = r.commit_sha)
                  WHEN 'dependency' THEN change.id < r.id AND r.is_commit_pinned IS NOT TRUE END
              -- This only bounds the scan: a whole apply of the branch's tip includes every earlier change.
              AND change.id > coalesce((
                  SELECT tip.id FROM runs tip
                  WHERE tip.workspace_id = r.workspace_id AND tip.branch = r.branch AND tip.is_commit_pinned IS NOT TRUE
                    AND includes_change(tip, tip)
                  ORDER BY tip.id DESC LIMIT 1), '00000000-0000-0000-0000-000000000000')
        ) AS authors
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = wanted.id
), named AS (
    -- A merge belongs to the author of its pull request, and any other commit to its pushers.
    SELECT coalesce('account/' || p.author_account, 'account/' || d.sender_account, stored.name) AS author
    FROM run CROSS JOIN unnest(run.authors) AS stored (name)
    -- An inherited commit names its repository.
    CROSS JOIN LATERAL (
        SELECT split_part(stored.name, '/', 2) AS sha, CASE WHEN starts_with(stored.name, 'commit/')
            THEN coalesce(nullif(split_part(stored.name, '/', 3), '')::uuid, run.repository_id) END AS repository_id) pushed
    LEFT JOIN pull_requests p ON p.repository_id = pushed.repository_id AND p.merge_commit_sha = pushed.sha
    LEFT JOIN deliveries d ON d.repository_id = pushed.repository_id AND d.commit_sha = pushed.sha AND p.id IS NULL
    UNION
    SELECT 'account/' || p.author_account
    FROM run
    JOIN pull_request_workspaces l ON l.workspace_id = run.workspace_id AND l.apply_run_id = run.id
    JOIN pull_requests p ON p.id = l.pull_request_id
)
SELECT CASE WHEN starts_with(author, 'user/') THEN substr(author, 6)::uuid ELSE i.user_id END
FROM run CROSS JOIN named
LEFT JOIN forge_identities i ON i.business_unit_id = run.business_unit_id AND 'account/' || i.account = author
WHERE i.user_id IS NOT NULL OR NOT EXISTS (
    SELECT 1 FROM repositories repository CROSS JOIN unnest(repository.non_approving_bots) AS bot (login)
    JOIN pull_requests p ON p.repository_id = repository.id AND lower(p.author) = lower(bot.login)
    WHERE repository.id = run.repository_id AND 'account/' || p.author_account = named.author)
