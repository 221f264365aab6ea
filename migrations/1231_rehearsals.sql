-- An upgrade that is tried on many workspaces.
CREATE TABLE rehearsals (
    id uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    upgrade jsonb NOT NULL,
    created_at timestamptz NOT NULL DEFAULT plumbline_now(),
    -- Whether an executor has installed the version. Until then, one run starts at a time.
    is_installed boolean NOT NULL DEFAULT false,
    -- Once either is set, no run starts.
    is_cancelled boolean NOT NULL DEFAULT false,
    refusal text,
    UNIQUE (business_unit_id, id)
);

-- A row without a run and without findings waits for its run.
CREATE TABLE rehearsal_workspaces (
    rehearsal_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    run_id uuid UNIQUE,
    findings jsonb,
    PRIMARY KEY (rehearsal_id, workspace_id),
    FOREIGN KEY (business_unit_id, rehearsal_id) REFERENCES rehearsals (business_unit_id, id) ON DELETE CASCADE,
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX rehearsal_workspaces_of_workspace ON rehearsal_workspaces (workspace_id);
CREATE INDEX rehearsal_workspaces_waiting ON rehearsal_workspaces (business_unit_id, rehearsal_id, workspace_id)
    WHERE run_id IS NULL AND findings IS NULL;

-- A rehearsal's run says nothing about the tracked branch.
CREATE OR REPLACE FUNCTION branch_runs(workspace uuid, url text, ref text)
RETURNS TABLE (id uuid, command text, status text, status_reason text, has_changes boolean, started_at timestamptz,
               planned_at timestamptz, apply_begun_at timestamptz)
LANGUAGE sql STABLE AS $$
    SELECT r.id, r.command, r.status, r.status_reason, r.has_changes, r.started_at, r.planned_at, r.apply_begun_at
    FROM public.runs r
    WHERE r.workspace_id = workspace AND r.pull_request_id IS NULL AND r.trigger_source <> 'rehearsal'
      AND public.is_whole_run(r.options) AND NOT r.options @> '{"refresh": false}'
      -- These plans have changes whatever the code says.
      AND (r.apply_begun_at IS NOT NULL OR CASE WHEN r.command = 'destroy' THEN r.status = 'failed' AND r.planned_at IS NULL
          ELSE NOT (r.options ? 'replace' OR r.plans_destroy OR coalesce(r.remote @> '{"plans_destroy": true}', false)) END)
      AND CASE
          WHEN url = '' AND r.command <> 'drift' THEN r.approved_at IS NOT NULL
          WHEN url <> '' AND r.branch <> ref THEN false
          -- Retention removes the values of one-off variables, but not this list.
          WHEN r.variables_sealed IS NULL AND NOT coalesce(r.pinned_variables @> '[{"source": {"scope": "run"}}]', false) THEN true
          -- A check reuses the variables of the applied upload. The catalog chooses those of its instances.
          ELSE r.trigger_source = 'instance'
               OR url = '' AND (SELECT true FROM public.drift_reports d WHERE d.workspace_id = workspace AND d.run_id = r.id) END
      -- A repeated commit counts until a run has found another one on the branch. A destroy ignores the code.
      AND (r.is_commit_pinned IS NOT TRUE OR r.command = 'destroy' OR (
          SELECT tip.commit_sha = r.commit_sha OR tip.created_at < r.commit_seen_at FROM public.runs tip
          WHERE tip.workspace_id = workspace AND tip.id < r.id AND tip.branch = ref AND tip.pull_request_id IS NULL
            AND tip.is_commit_pinned IS NOT TRUE AND tip.commit_sha IS NOT NULL AND tip.trigger_source <> 'rehearsal'
          ORDER BY tip.id DESC LIMIT 1) IS NOT FALSE)
$$;
