-- The runs that a pull request has caused or waited for. No role may update or delete a row.
CREATE TABLE pull_request_runs (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    -- Without foreign keys, which would lock the workspaces and runs of other transactions. Readers join both.
    workspace_id uuid NOT NULL,
    run_id uuid NOT NULL,
    role text NOT NULL CHECK (role IN ('plan', 'apply', 'merge', 'later', 'revert', 'dependent', 'blocker')),
    PRIMARY KEY (pull_request_id, workspace_id, run_id, role),
    FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests (business_unit_id, id) ON DELETE CASCADE
);

CREATE INDEX pull_request_runs_of_workspace ON pull_request_runs (workspace_id, run_id);
CREATE INDEX pull_requests_open ON pull_requests (id) WHERE status = 'open';

-- The upstream run that `hold_reason` is about.
ALTER TABLE runs ADD COLUMN hold_run_id uuid;

-- The failed runs that have had a comment of their own.
ALTER TABLE pull_requests ADD COLUMN announced_run_ids uuid[] NOT NULL DEFAULT '{}';

ALTER TABLE pull_request_workspaces
    -- NULL for earlier plans, so that an upgrade starts no runs.
    ADD COLUMN replans_until timestamptz,
    -- What had outdated the plan when the last automatic plan was requested.
    ADD COLUMN replanned_for text,
    ADD COLUMN is_replan_requested boolean NOT NULL DEFAULT false;

ALTER TABLE repositories
    ADD COLUMN atlantis_commands boolean NOT NULL DEFAULT false,
    ADD COLUMN required_checks_only boolean NOT NULL DEFAULT false,
    ADD COLUMN non_approving_bots text[] NOT NULL DEFAULT '{}';

-- The authors of a run of a tracked branch, for as long as later plans contain its change.
CREATE FUNCTION unapplied_authors(run uuid) RETURNS text[] LANGUAGE sql STABLE STRICT SET search_path = public, pg_temp AS $$
    SELECT old.authors FROM runs old
    WHERE old.id = run AND old.command = 'apply' AND old.status NOT IN ('applying', 'applied')
      AND NOT EXISTS (SELECT 1 FROM runs r WHERE includes_change(r, old))
$$;

-- For each pull request and workspace, the last run that carries its merge, and the last one that follows its outputs.
CREATE FUNCTION last_listed_runs() RETURNS SETOF public.pull_request_runs LANGUAGE sql STABLE AS $$
    SELECT e.* FROM public.pull_request_runs e
    WHERE e.role IN ('merge', 'later', 'dependent') AND NOT EXISTS (
        SELECT 1 FROM public.pull_request_runs next
        WHERE next.pull_request_id = e.pull_request_id AND next.workspace_id = e.workspace_id AND next.run_id > e.run_id
          AND CASE e.role WHEN 'dependent' THEN next.role = 'dependent' ELSE next.role IN ('merge', 'later') END)
$$;

-- The one definition of which runs belong on a list. Every transaction that queues a pull request's report calls it.
CREATE FUNCTION list_pull_request_runs(pulls uuid[]) RETURNS void LANGUAGE plpgsql SET search_path = public, pg_temp AS $$
BEGIN
    INSERT INTO pull_request_runs
    SELECT r.business_unit_id, r.pull_request_id, r.workspace_id, r.id, r.command FROM runs r WHERE r.pull_request_id = ANY (pulls)
    UNION ALL
    SELECT l.business_unit_id, l.pull_request_id, l.workspace_id, r.id, 'merge'
    FROM pull_request_workspaces l JOIN runs r ON r.id = l.apply_run_id AND r.pull_request_id IS NULL
    WHERE l.pull_request_id = ANY (pulls) AND NOT EXISTS (
        SELECT 1 FROM pull_request_runs e
        WHERE e.pull_request_id = l.pull_request_id AND e.workspace_id = l.workspace_id AND e.role = 'merge')
    UNION ALL
    SELECT l.business_unit_id, l.pull_request_id, w.id, revert.id, 'revert'
    FROM pull_request_workspaces l JOIN workspaces w ON w.id = l.workspace_id
    JOIN runs revert ON revert.id = w.push_run_id AND revert.created_at >= l.released_at
    WHERE l.pull_request_id = ANY (pulls) AND w.held_by_pull_request_id IS DISTINCT FROM l.pull_request_id AND NOT EXISTS (
        SELECT 1 FROM runs r
        WHERE r.workspace_id = w.id AND r.created_at >= l.released_at AND is_whole_apply(r) AND r.branch = w.repo_ref)
    ON CONFLICT DO NOTHING;

    -- A run that did not succeed is followed by the first one that applied its change, or else by the branch's current run.
    INSERT INTO pull_request_runs
    SELECT e.business_unit_id, e.pull_request_id, e.workspace_id, next.id, CASE
        WHEN e.role = 'merge' AND next.trigger_source IN ('push', 'pull_request') AND next.commit_sha <> ended.commit_sha THEN 'later'
        ELSE e.role END
    FROM last_listed_runs() e
    JOIN runs ended ON ended.id = e.run_id AND ended.status IN ('failed', 'cancelled')
    JOIN workspaces w ON w.id = e.workspace_id
    JOIN runs next ON next.id > ended.id
        AND next.id = coalesce((SELECT r.id FROM runs r WHERE includes_change(r, ended) ORDER BY r.id LIMIT 1), w.push_run_id)
    WHERE e.pull_request_id = ANY (pulls)
    ON CONFLICT DO NOTHING;

    INSERT INTO pull_request_runs
    SELECT own.business_unit_id, own.pull_request_id, w.id, r.id, 'dependent'
    FROM (SELECT e.business_unit_id, e.pull_request_id, array_agg(e.run_id) AS ids FROM pull_request_runs e
          WHERE e.pull_request_id = ANY (pulls) AND e.role IN ('apply', 'merge', 'later') GROUP BY 1, 2) own
    JOIN workspaces w ON w.business_unit_id = own.business_unit_id AND w.depends_on <> '{}'
    JOIN runs r ON r.id = w.push_run_id AND r.caused_by && own.ids AND r.id <> ALL (own.ids)
    ON CONFLICT DO NOTHING;

    INSERT INTO pull_request_runs
    SELECT r.business_unit_id, pull.id, r.workspace_id, r.id, 'blocker'
    FROM unnest(pulls) AS pull (id) CROSS JOIN LATERAL awaited_runs(pull.id) AS awaited (id) JOIN runs r ON r.id = awaited.id
    WHERE NOT EXISTS (
        SELECT 1 FROM pull_request_runs e WHERE e.pull_request_id = pull.id AND e.workspace_id = r.workspace_id AND e.run_id = r.id)
    ON CONFLICT DO NOTHING;
END $$;

-- The runs that a pull request's runs wait for now, directly or through each other.
CREATE FUNCTION awaited_runs(pull uuid) RETURNS SETOF uuid LANGUAGE sql STABLE ROWS 2 SET search_path = public, pg_temp AS $$
    WITH RECURSIVE chain (id, is_awaited) AS (
        SELECT run_id, false FROM pull_request_runs WHERE pull_request_id = pull AND role NOT IN ('plan', 'blocker')
        UNION
        SELECT CASE WHEN r.hold_reason IS NULL THEN w.active_run_id ELSE r.hold_run_id END, true
        FROM chain JOIN runs r ON r.id = chain.id AND r.waiting JOIN workspaces w ON w.id = r.workspace_id)
    SELECT id FROM chain WHERE is_awaited AND id IS NOT NULL
$$;

SELECT list_pull_request_runs(ARRAY(SELECT id FROM pull_requests));

-- The function finds only the current run of a dependent workspace.
INSERT INTO pull_request_runs
SELECT e.business_unit_id, e.pull_request_id, r.workspace_id, r.id, 'dependent'
FROM runs r CROSS JOIN unnest(r.caused_by) AS cause (id) JOIN pull_request_runs e ON e.run_id = cause.id AND e.role IN ('apply', 'merge')
ON CONFLICT DO NOTHING;

SELECT list_pull_request_runs(ARRAY(SELECT DISTINCT pull_request_id FROM pull_request_runs WHERE role = 'dependent'));

UPDATE pull_requests p SET announced_run_ids = failed.ids
FROM (SELECT e.pull_request_id, array_agg(r.id) AS ids FROM pull_request_runs e JOIN runs r ON r.id = e.run_id
      WHERE r.status = 'failed' AND r.pull_request_id IS NULL GROUP BY 1) failed
WHERE p.id = failed.pull_request_id;
