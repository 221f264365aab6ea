-- The stacks that a pull request adds, moves and removes.
CREATE TABLE pull_request_proposals (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    kind text NOT NULL CHECK (kind IN ('added', 'moved', 'removed')),
    -- Added: what discovery found.
    stack jsonb,
    -- Moved: the previous directory, and the columns of `workspaces` that change.
    moved_from text,
    relocation jsonb,
    -- Removed: a commit that has the code, a user's choice, and whether that choice has been carried out.
    commit_sha text,
    choice text CHECK (choice IN ('destroy', 'keep')),
    is_settled boolean NOT NULL DEFAULT false,
    PRIMARY KEY (pull_request_id, workspace_id),
    CONSTRAINT pull_request_proposals_pull_request FOREIGN KEY (business_unit_id, pull_request_id)
        REFERENCES pull_requests (business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_proposals_workspace FOREIGN KEY (business_unit_id, workspace_id)
        REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX pull_request_proposals_of_workspace ON pull_request_proposals (workspace_id);

INSERT INTO pull_request_proposals (business_unit_id, pull_request_id, workspace_id, kind)
SELECT w.business_unit_id, p.id, w.id, 'added' FROM workspaces w JOIN pull_requests p ON p.id = w.proposed_by;

-- A pull request added the workspace without a directory rule, and no admin has confirmed it. It gets no shared secrets.
ALTER TABLE workspaces ADD COLUMN is_unconfirmed boolean NOT NULL DEFAULT false;

-- A pull request removed the stack and opted the workspace out.
ALTER TABLE workspaces ADD COLUMN is_retired boolean NOT NULL DEFAULT false;

ALTER TABLE runs
    -- Columns of `workspaces` whose values differ for this run.
    ADD COLUMN relocation jsonb,
    ADD COLUMN plans_destroy boolean NOT NULL DEFAULT false;

-- The workspaces that merges have added to a branch.
CREATE FUNCTION merged_additions(repository uuid, branch text) RETURNS TABLE (pull_request_id uuid, workspace_id uuid)
LANGUAGE sql STABLE AS $$
    SELECT p.pull_request_id, p.workspace_id FROM public.pull_request_proposals p JOIN public.pull_requests pull ON pull.id = p.pull_request_id
    WHERE pull.repository_id = repository AND pull.base_branch = branch AND pull.status = 'merged' AND p.kind = 'added'
$$;

-- Their number at the pull request's last comparison.
ALTER TABLE pull_requests ADD COLUMN compared_additions bigint NOT NULL DEFAULT 0;

-- The directories whose destroy was chosen for this head, and whose workspace was then removed or opted out elsewhere.
ALTER TABLE pull_requests ADD COLUMN overtaken_destroys text[] NOT NULL DEFAULT '{}';

ALTER TABLE repositories ADD COLUMN default_apply_mode text;

-- Also lists the runs that destroy a removed stack.
CREATE OR REPLACE FUNCTION list_pull_request_runs(pulls uuid[]) RETURNS void
LANGUAGE plpgsql SET search_path = public, pg_temp AS $$
BEGIN
    INSERT INTO pull_request_runs
    SELECT r.business_unit_id, r.pull_request_id, r.workspace_id, r.id, CASE r.command WHEN 'plan' THEN 'plan' ELSE 'apply' END
    FROM runs r WHERE r.pull_request_id = ANY (pulls)
    UNION ALL
    SELECT l.business_unit_id, p.id, l.workspace_id, r.id, CASE p.status WHEN 'merged' THEN 'merge' ELSE 'revert' END
    FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
    JOIN runs r ON r.id = l.apply_run_id AND r.pull_request_id IS NULL AND r.command = 'destroy'
    WHERE l.pull_request_id = ANY (pulls)
    UNION ALL
    SELECT l.business_unit_id, l.pull_request_id, l.workspace_id, r.id, 'merge'
    FROM pull_request_workspaces l JOIN runs r ON r.id = l.apply_run_id AND r.pull_request_id IS NULL AND r.command <> 'destroy'
    WHERE l.pull_request_id = ANY (pulls) AND NOT EXISTS (
        SELECT 1 FROM pull_request_runs e
        WHERE e.pull_request_id = l.pull_request_id AND e.workspace_id = l.workspace_id AND e.role = 'merge')
    UNION ALL
    SELECT l.business_unit_id, l.pull_request_id, w.id, revert.id, 'revert'
    FROM pull_request_workspaces l JOIN workspaces w ON w.id = l.workspace_id
    JOIN runs revert ON revert.id = w.push_run_id AND revert.created_at >= l.released_at
    WHERE l.pull_request_id = ANY (pulls) AND w.held_by_pull_request_id IS DISTINCT FROM l.pull_request_id AND NOT EXISTS (
        SELECT 1 FROM reverting_runs(w.id, l.released_at))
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
