-- A fresh database after all migrations. Written by `make schema`; a test compares it. Not for running.

CREATE OR REPLACE FUNCTION public.applies_of(workspace uuid)
 RETURNS TABLE(run_id uuid, begun_at timestamp with time zone, completed_at timestamp with time zone, is_whole boolean, deviation text)
 LANGUAGE sql
 STABLE
AS $function$
    SELECT r.id, r.apply_begun_at, r.completed_at, public.is_whole_apply(r), CASE
        WHEN r.command = 'destroy' THEN 'destroyed'
        -- The catalog chooses the code and the variables of its instances.
        WHEN r.trigger_source = 'instance' THEN NULL
        -- Without a repository, an upload with its run variables takes the place of the branch.
        WHEN r.upload_id IS NOT NULL THEN CASE WHEN w.repo_url <> '' THEN 'upload' END
        WHEN r.pull_request_id IS NOT NULL AND (
            SELECT p.status = 'merged' AND p.base_branch = r.branch FROM public.pull_requests p WHERE p.id = r.pull_request_id
        ) IS NOT TRUE THEN 'pull_request'
        WHEN r.branch <> w.repo_ref THEN 'other_branch'
        -- Retention removes the values, but not this list.
        WHEN r.pinned_variables @> '[{"source": {"scope": "run"}}]' THEN 'variables'
        WHEN r.is_commit_pinned AND (
            SELECT true FROM public.runs newer
            WHERE newer.workspace_id = r.workspace_id AND public.has_applied(newer)
              AND newer.completed_at BETWEEN r.commit_seen_at AND coalesce(r.completed_at, 'infinity')
              AND newer.branch = r.branch AND newer.commit_sha <> r.commit_sha
              AND coalesce(newer.commit_seen_at, newer.started_at) > r.commit_seen_at
            LIMIT 1) THEN 'earlier_commit' END
    FROM public.runs r JOIN public.workspaces w ON w.id = r.workspace_id
    WHERE r.workspace_id = workspace AND public.has_applied(r)
      AND (r.apply_begun_at IS NOT NULL OR r.branch = w.repo_ref OR w.repo_url = '' OR r.command = 'destroy'
           OR r.trigger_source = 'instance')
$function$
;

CREATE OR REPLACE FUNCTION public.audit_append(chain uuid, before text, middle text, after text)
 RETURNS bigint
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
DECLARE
    head      audit_heads%ROWTYPE;
    at        timestamptz;
    canonical text;
    fields    jsonb;
BEGIN
    SELECT * INTO head FROM audit_heads heads WHERE heads.chain_id = chain FOR UPDATE;
    IF NOT FOUND THEN
        -- DO UPDATE, not DO NOTHING: whoever loses the race waits here and then reads the winner's head.
        INSERT INTO audit_heads AS heads (chain_id, sequence, hash)
            VALUES (chain, 0, decode(repeat('00', 32), 'hex'))
            ON CONFLICT (chain_id) DO UPDATE SET sequence = heads.sequence
            RETURNING * INTO head;
    END IF;
    at := plumbline_now();
    canonical := before || to_char(at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') || middle
        || head.sequence + 1 || after;
    fields := canonical::jsonb;
    INSERT INTO audit_entries (chain_id, sequence, previous_hash, hash, canonical, business_unit_id, user_id, action,
        resource_type, resource_id, workspace_id, run_id, details, created_at)
    VALUES (chain, head.sequence + 1, head.hash, sha256(head.hash || convert_to(canonical, 'UTF8')),
        convert_to(canonical, 'UTF8'), (fields ->> 'business_unit_id')::uuid, (fields ->> 'user_id')::uuid,
        fields ->> 'action', fields ->> 'resource_type', fields ->> 'resource_id', (fields ->> 'workspace_id')::uuid,
        (fields ->> 'run_id')::uuid, fields -> 'details', at);
    RETURN head.sequence + 1;
END $function$
;

CREATE OR REPLACE FUNCTION public.audit_entries_check()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    IF NEW.hash <> sha256(NEW.previous_hash || NEW.canonical) THEN
        RAISE EXCEPTION 'audit entry has a wrong hash';
    END IF;
    -- Waits for whoever is moving the head, and then finds it elsewhere.
    UPDATE audit_heads SET sequence = NEW.sequence, hash = NEW.hash
    WHERE chain_id = NEW.chain_id AND sequence = NEW.sequence - 1 AND hash = NEW.previous_hash;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'audit entry does not follow the head of its chain';
    END IF;
    RETURN NEW;
END $function$
;

CREATE OR REPLACE FUNCTION public.audit_key(chain uuid, value text)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT hashtextextended(value, uuid_hash_extended(chain, 0))
$function$
;

CREATE OR REPLACE FUNCTION public.audit_page(size integer, only_chain uuid, workspace uuid, run uuid, actor uuid, action text, resource_type text, resource text, excluded_actions text[], since timestamp with time zone, until timestamp with time zone, until_sequence bigint, until_chain uuid)
 RETURNS SETOF audit_entries
 LANGUAGE plpgsql
 STABLE
 SET enable_seqscan TO 'off'
 SET enable_bitmapscan TO 'off'
 SET enable_sort TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
    -- The entries of one index range. $1 is the chain.
    scan CONSTANT text := '(SELECT * FROM audit_entries WHERE %s AND created_at BETWEEN $2 AND $3 ORDER BY created_at DESC)';
    single_key CONSTANT text := coalesce('run_id = ' || quote_literal(run), $key$audit_key(chain_id, '') = audit_key($1, '')$key$);
    -- The condition of the narrowest index that has one range for each kind.
    split_key CONSTANT text := coalesce(
        'audit_key(workspace_id, resource_id) = ' || quote_literal(audit_key(workspace, resource)),
        'audit_key(chain_id, resource_id) = audit_key($1, ' || quote_literal(resource) || ')',
        'audit_key(workspace_id, user_id::text) = ' || quote_literal(audit_key(workspace, actor::text)),
        'workspace_id = ' || quote_literal(workspace),
        'user_id IS NOT NULL AND audit_key(chain_id, user_id::text) = audit_key($1, ' || quote_literal(actor) || ')',
        $key$audit_key(chain_id, 'kind') = audit_key($1, 'kind')$key$);
    kind CONSTANT text := format($key$audit_key(chain_id, action || ' ' || resource_type%s)$key$,
        CASE WHEN resource IS NOT NULL THEN $key$ || coalesce(user_id::text, '')$key$ END);
    is_split boolean;
    source text;
    chain uuid;
    matches audit_entries[];
    page audit_entries[] := '{}';
BEGIN
    since := coalesce(since, '-infinity');
    until := coalesce(until, 'infinity');
    FOR chain IN
        SELECT only_chain WHERE only_chain IS NOT NULL UNION ALL SELECT chain_id FROM audit_heads WHERE only_chain IS NULL
    LOOP
        source := format(scan, single_key);
        is_split := run IS NULL AND num_nonnulls(workspace, actor, action, resource_type, resource) > 0;
        -- Merging nearly all kinds is slow to plan, so it is left for when the newest entries cannot fill the page.
        IF run IS NULL AND NOT is_split AND excluded_actions <> '{}' THEN
            EXECUTE 'SELECT count(*) = 4 * $4 AND count(*) FILTER (WHERE action <> ALL ($5) AND created_at < $3) <= $4
                     FROM (' || source || ' LIMIT 4 * $4) e' INTO is_split USING chain, since, until, size, excluded_actions;
        END IF;
        -- Postgres merges the ranges of the wanted kinds, and reads only as much of each as the page needs.
        IF is_split THEN
            EXECUTE format('WITH RECURSIVE present AS (
                    (%1$s ORDER BY 1 LIMIT 1)
                    UNION ALL
                    SELECT next.* FROM present p, LATERAL (%1$s AND %2$s > p.kind ORDER BY 1 LIMIT 1) next)
                SELECT string_agg(format($2, $3 || quote_literal(kind)), '' UNION ALL '') FROM present
                WHERE chain_id = $1 AND ($4 IS NULL OR action = $4) AND ($5 IS NULL OR resource_type = $5) AND action <> ALL ($6)
                  AND ($7 IS NULL OR user_id = $7)',
                format('SELECT %s AS kind, chain_id, action, resource_type, user_id FROM audit_entries WHERE %s', kind, split_key), kind)
                INTO source USING chain, scan, format('%s AND %s = ', split_key, kind), action, resource_type, excluded_actions, actor;
            CONTINUE WHEN source IS NULL;
        END IF;
        EXECUTE 'SELECT ARRAY(SELECT ROW(e.*)::audit_entries FROM (' || source || ') e
            WHERE (chain_id = $1 AND ($5 IS NULL OR workspace_id = $5) AND ($6 IS NULL OR run_id = $6)
                AND ($7 IS NULL OR user_id = $7) AND ($8 IS NULL OR action = $8) AND ($9 IS NULL OR resource_type = $9)
                AND ($10 IS NULL OR resource_id = $10) AND action <> ALL ($11)
                AND (created_at < $3 OR (sequence, chain_id) < ($12, $13))) IS TRUE
            ORDER BY created_at DESC FETCH FIRST $4 ROWS WITH TIES)'
            INTO matches USING chain, since, until, size, workspace, run, actor, action, resource_type, resource,
                excluded_actions, until_sequence, until_chain;
        page := ARRAY(SELECT e FROM unnest(page || matches) e
                      ORDER BY e.created_at DESC, e.sequence DESC, e.chain_id DESC LIMIT size);
        -- Once the page is full, older entries of the remaining chains cannot enter it.
        since := coalesce((page[size]).created_at, since);
    END LOOP;
    RETURN QUERY SELECT * FROM unnest(page);
END $function$
;

CREATE OR REPLACE FUNCTION public.audit_refuse()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    RAISE EXCEPTION '% is append-only: % refused', TG_TABLE_NAME, TG_OP;
END $function$
;

CREATE OR REPLACE FUNCTION public.awaited_runs(pull uuid)
 RETURNS SETOF uuid
 LANGUAGE sql
 STABLE ROWS 2
 SET search_path TO 'public', 'pg_temp'
AS $function$
    WITH RECURSIVE chain (id, is_awaited) AS (
        SELECT run_id, false FROM pull_request_runs WHERE pull_request_id = pull AND role NOT IN ('plan', 'blocker')
        UNION
        SELECT CASE WHEN r.hold_reason IS NULL THEN w.active_run_id ELSE r.hold_run_id END, true
        FROM chain JOIN runs r ON r.id = chain.id AND r.waiting JOIN workspaces w ON w.id = r.workspace_id)
    SELECT id FROM chain WHERE is_awaited AND id IS NOT NULL
$function$
;

CREATE OR REPLACE FUNCTION public.backend_of(workspace uuid)
 RETURNS jsonb
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'public', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
    RETURN (
        SELECT jsonb_build_object('state_mode', state_mode, 'backend_config', backend_config, 'wrapper', wrapper)
            || jsonb_strip_nulls(jsonb_build_object('build_command', build_command, 'terragrunt_version', terragrunt_version))
        FROM workspaces WHERE id = workspace AND (state_mode <> 'managed' OR wrapper IS NOT NULL OR build_command IS NOT NULL));
END $function$
;

CREATE OR REPLACE FUNCTION public.branch_runs(workspace uuid, url text, ref text)
 RETURNS TABLE(id uuid, command text, status text, status_reason text, has_changes boolean, started_at timestamp with time zone, planned_at timestamp with time zone, apply_begun_at timestamp with time zone)
 LANGUAGE sql
 STABLE
AS $function$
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
$function$
;

CREATE OR REPLACE FUNCTION public.causes_of(run uuid)
 RETURNS SETOF uuid
 LANGUAGE sql
 STABLE
 SET search_path TO 'public', 'pg_temp'
AS $function$
    SELECT DISTINCT unnest(earlier.caused_by)
    FROM runs r JOIN runs earlier ON earlier.workspace_id = r.workspace_id AND earlier.id <= r.id
    WHERE r.id = run AND r.pull_request_id IS NULL AND earlier.id > coalesce(
        (SELECT s.id FROM runs s WHERE s.workspace_id = r.workspace_id AND s.id < r.id AND is_caught_up(s.id) ORDER BY s.id DESC LIMIT 1),
        '00000000-0000-0000-0000-000000000000')
$function$
;

CREATE OR REPLACE FUNCTION public.delete_check_workspace(workspace uuid)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
    DELETE FROM workspaces WHERE id = workspace AND instance_id = id
$function$
;

CREATE OR REPLACE FUNCTION public.delete_proposed_workspace(workspace uuid)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
    DELETE FROM workspaces WHERE id = workspace AND proposed_by IS NOT NULL
$function$
;

CREATE OR REPLACE FUNCTION public.delete_released_blobs(batch bigint)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
    WITH released AS (
        DELETE FROM released_blobs
        WHERE id = ANY (ARRAY(SELECT id FROM released_blobs ORDER BY id LIMIT batch / 100 FOR UPDATE SKIP LOCKED)) RETURNING *
    ), gone AS (
        DELETE FROM blobs b USING released r, unnest(r.blob_ids) listed (id) WHERE b.id = listed.id RETURNING b.*, r.released_at
    )
    INSERT INTO object_removals (key, class, size_bytes, released_at)
    SELECT key,
        CASE WHEN key LIKE 'runs/%/logs/%' THEN 'log'
             WHEN split_part(key, '/', 5) IN ('plan_file', 'working_directory') THEN 'expired'
             WHEN split_part(key, '/', 5) = 'errored_state' THEN 'state'
             ELSE 'artifact' END,
        coalesce(stored_bytes, size_bytes),
        greatest(released_at, CASE WHEN committed_at IS NULL THEN created_at + interval '1 day' END)
    FROM gone ON CONFLICT DO NOTHING
$function$
;

CREATE OR REPLACE FUNCTION public.deployment_deviation(workspace uuid, before timestamp with time zone)
 RETURNS TABLE(run_id uuid, deviation text)
 LANGUAGE sql
 STABLE ROWS 1
AS $function$
    SELECT decisive.run_id, coalesce(decisive.deviation, 'other_settings') FROM (
        SELECT a.run_id, a.deviation, a.completed_at FROM public.applies_of(workspace) a
        WHERE CASE WHEN a.deviation IS NULL THEN a.is_whole AND a.completed_at <= before ELSE a.begun_at <= before END
        ORDER BY a.completed_at DESC LIMIT 1) decisive
    WHERE decisive.deviation IS NOT NULL
       OR (SELECT w.retargeted_at BETWEEN decisive.completed_at AND before FROM public.workspaces w WHERE w.id = workspace)
$function$
;

CREATE OR REPLACE FUNCTION public.deployment_of(workspace uuid)
 RETURNS SETOF runs
 LANGUAGE sql
 STABLE ROWS 1
AS $function$
    SELECT r.* FROM public.applies_of(workspace) a JOIN public.runs r ON r.id = a.run_id
    WHERE a.is_whole AND r.pull_request_id IS NULL AND r.trigger_source <> 'drift_repair'
    ORDER BY a.completed_at DESC LIMIT 1
$function$
;

CREATE OR REPLACE FUNCTION public.failed_after_apply(workspace uuid, before timestamp with time zone)
 RETURNS TABLE(run_id uuid)
 LANGUAGE sql
 STABLE ROWS 1
AS $function$
    SELECT last.id FROM (
        SELECT r.id FROM public.runs r
        WHERE r.workspace_id = workspace AND r.apply_begun_at IS NOT NULL AND r.completed_at <= before
        ORDER BY r.completed_at DESC LIMIT 1) last
    WHERE (SELECT true FROM public.run_steps s
           WHERE s.run_id = last.id AND s.notices @> '{"notices": [{"code": "post_apply_failed"}]}' LIMIT 1)
$function$
;

CREATE OR REPLACE FUNCTION public.freeze_pools()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    IF TG_OP = 'UPDATE' OR NEW.held_kinds <> '{}' THEN
        INSERT INTO queue_units (business_unit_id, class, held_kinds) VALUES (NEW.business_unit_id, 'agent', NEW.held_kinds)
        ON CONFLICT (business_unit_id, class) DO UPDATE SET held_kinds = excluded.held_kinds;
    END IF;
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.has_applied(r runs)
 RETURNS boolean
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT r.apply_begun_at IS NOT NULL OR r.status = 'applied'
$function$
;

CREATE OR REPLACE FUNCTION public.has_working_webhook(repository uuid)
 RETURNS boolean
 LANGUAGE sql
 STABLE
AS $function$
    SELECT EXISTS (
        SELECT 1 FROM public.repositories r JOIN public.deliveries d ON d.repository_id = r.id
        WHERE r.id = repository AND r.last_error IS NULL
          AND d.created_at > greatest(r.unannounced_at, (SELECT public.plumbline_now()) - interval '30 days')
          AND d.created_at >= coalesce((
              SELECT c.updated_at FROM public.unit_config c
              WHERE c.business_unit_id = r.business_unit_id AND c.key = 'webhook.secret'), '-infinity'))
$function$
;

CREATE OR REPLACE FUNCTION public.includes_change(r runs, change runs)
 RETURNS boolean
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT r.workspace_id = change.workspace_id AND r.id >= change.id AND public.is_whole_apply(r) AND r.command = 'apply'
        AND r.branch = change.branch AND r.upload_id IS NULL AND r.trigger_source <> 'drift_repair'
        AND CASE WHEN change.pull_request_id IS NOT NULL
                 THEN r.pull_request_id = change.pull_request_id AND r.commit_sha = change.commit_sha
                 ELSE r.is_commit_pinned IS NOT TRUE OR r.commit_sha = change.commit_sha OR r.commit_seen_at >= change.created_at
            END IS TRUE
$function$
;

CREATE OR REPLACE FUNCTION public.inherited_authors(run uuid, is_cause boolean)
 RETURNS text[]
 LANGUAGE sql
 STABLE STRICT
 SET search_path TO 'public', 'pg_temp'
AS $function$
    SELECT ARRAY(
        -- The other run's workspace may have another repository, so a commit becomes `commit/<SHA>/<repository ID>`.
        SELECT CASE WHEN name ~ '^commit/[^/]+$' THEN concat_ws('/', name, w.repository_id) ELSE name END
        FROM unnest(r.authors) AS name
        UNION
        SELECT 'account/' || p.author_account
        FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
        WHERE l.workspace_id = w.id AND l.apply_run_id = r.id
        UNION
        SELECT 'user/' || r.triggered_by
        WHERE r.triggered_by IS NOT NULL AND (
            is_cause OR r.branch <> w.repo_ref OR r.is_commit_pinned OR r.options <> '{}'
            OR r.variables_sealed IS NOT NULL OR r.pinned_variables @> '[{"source": {"scope": "run"}}]'))
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = run
$function$
;

CREATE OR REPLACE FUNCTION public.is_apply_held(r runs)
 RETURNS boolean
 LANGUAGE sql
 STABLE
AS $function$
    SELECT r.status = 'applying' AND r.apply_begun_at IS NULL AND (
        r.window_reason IS NOT NULL
        OR EXISTS (SELECT 1 FROM public.business_units u WHERE u.id = r.business_unit_id AND u.frozen_at IS NOT NULL)
        OR EXISTS (SELECT 1 FROM public.launch_budget WHERE paused_at IS NOT NULL))
$function$
;

CREATE OR REPLACE FUNCTION public.is_caught_up(run uuid)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'public', 'pg_temp'
AS $function$
    SELECT r.upload_id IS NULL AND CASE
        WHEN r.trigger_source IN ('push', 'dependency') THEN r.status IN ('planned', 'applied')
        ELSE is_whole_apply(r) AND r.command = 'apply' AND r.branch = w.repo_ref AND r.pull_request_id IS NULL
            AND r.trigger_source <> 'drift_repair' END
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = run
$function$
;

CREATE OR REPLACE FUNCTION public.is_whole_apply(r runs)
 RETURNS boolean
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT r.status = 'applied' AND public.is_whole_run(r.options)
$function$
;

CREATE OR REPLACE FUNCTION public.is_whole_run(options jsonb)
 RETURNS boolean
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT NOT options ?| '{targets,exclude,invoke,refresh_only}'
$function$
;

CREATE OR REPLACE FUNCTION public.keep_agent_name()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    NEW.agent_name := coalesce(
        (SELECT x.agent_name FROM executors x WHERE x.subject_id = NEW.id ORDER BY x.launched_at DESC, x.id DESC LIMIT 1),
        NEW.agent_name);
    RETURN NEW;
END $function$
;

CREATE OR REPLACE FUNCTION public.last_listed_runs()
 RETURNS SETOF pull_request_runs
 LANGUAGE sql
 STABLE
AS $function$
    SELECT e.* FROM public.pull_request_runs e
    WHERE e.role IN ('merge', 'later', 'dependent') AND NOT EXISTS (
        SELECT 1 FROM public.pull_request_runs next
        WHERE next.pull_request_id = e.pull_request_id AND next.workspace_id = e.workspace_id AND next.run_id > e.run_id
          AND CASE e.role WHEN 'dependent' THEN next.role = 'dependent' ELSE next.role IN ('merge', 'later') END)
$function$
;

CREATE OR REPLACE FUNCTION public.last_successful_apply(workspace uuid)
 RETURNS TABLE(run_id uuid, command text)
 LANGUAGE sql
 STABLE ROWS 1
AS $function$
    SELECT r.id, r.command FROM public.runs r
    WHERE r.workspace_id = workspace AND r.status = 'applied' AND NOT r.options ?| '{refresh_only,invoke}'
    ORDER BY r.completed_at DESC LIMIT 1
$function$
;

CREATE OR REPLACE FUNCTION public.list_pull_request_runs(pulls uuid[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'public', 'pg_temp'
AS $function$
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
END $function$
;

CREATE OR REPLACE FUNCTION public.merged_additions(repository uuid, branch text)
 RETURNS TABLE(pull_request_id uuid, workspace_id uuid)
 LANGUAGE sql
 STABLE
AS $function$
    SELECT p.pull_request_id, p.workspace_id FROM public.pull_request_proposals p JOIN public.pull_requests pull ON pull.id = p.pull_request_id
    WHERE pull.repository_id = repository AND pull.base_branch = branch AND pull.status = 'merged' AND p.kind = 'added'
$function$
;

CREATE OR REPLACE FUNCTION public.object_has_owner(object_key text, store uuid)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
AS $function$
BEGIN
    IF object_key LIKE 'downloads/%' THEN
        RETURN EXISTS (SELECT FROM cached_downloads WHERE business_unit_id = split_part(object_key, '/', 2)::uuid
                       AND sha256 = decode(split_part(object_key, '/', 3), 'hex'));
    END IF;
    RETURN EXISTS (SELECT FROM blobs WHERE key = object_key)
        OR EXISTS (SELECT FROM module_archives WHERE key = object_key)
        OR EXISTS (SELECT FROM state_uploads WHERE key = object_key AND status = 'pending')
        OR EXISTS (SELECT FROM state_versions
                   WHERE key = object_key AND store_id IS NOT DISTINCT FROM store AND expired_at IS NULL)
        OR EXISTS (SELECT FROM quarantined_states
                   WHERE key = object_key AND store_id IS NOT DISTINCT FROM store AND expired_at IS NULL);
END $function$
;

CREATE OR REPLACE FUNCTION public.pin_pool()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    SELECT pool_id INTO NEW.pool_id FROM workspaces WHERE id = NEW.workspace_id;
    IF NEW.pool_id IS NOT NULL THEN
        -- The lock makes a concurrent deletion of the pool wait, and then see this run.
        SELECT name INTO STRICT NEW.pool_name FROM agent_pools WHERE id = NEW.pool_id FOR KEY SHARE;
    END IF;
    RETURN NEW;
END $function$
;

CREATE OR REPLACE FUNCTION public.plumbline_is_due(id uuid, attempted_at timestamp with time zone, interval_seconds bigint)
 RETURNS boolean
 LANGUAGE sql
AS $function$
    SELECT CASE
        WHEN interval_seconds = 0 THEN false
        WHEN attempted_at IS NULL THEN true
        ELSE floor((extract(epoch FROM plumbline_now()) + uuid_hash(id)) / interval_seconds)
           > floor((extract(epoch FROM attempted_at) + uuid_hash(id)) / interval_seconds)
    END
$function$
;

CREATE OR REPLACE FUNCTION public.plumbline_now()
 RETURNS timestamp with time zone
 LANGUAGE sql
 PARALLEL SAFE
AS $function$ SELECT clock_timestamp() $function$
;

CREATE OR REPLACE FUNCTION public.record_evidence_change()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
DECLARE
    subjects uuid[];
BEGIN
    IF TG_LEVEL = 'STATEMENT' THEN
        subjects := ARRAY(SELECT DISTINCT workspace_id FROM changed);
    ELSIF TG_TABLE_NAME = 'workspaces' THEN
        subjects := ARRAY[OLD.id, NEW.id];
    ELSIF TG_TABLE_NAME = 'variable_sets' THEN
        subjects := ARRAY[OLD.business_unit_id, NEW.business_unit_id];
    ELSIF TG_TABLE_NAME = 'variables' THEN
        subjects := ARRAY[coalesce(OLD.workspace_id, OLD.business_unit_id), coalesce(NEW.workspace_id, NEW.business_unit_id)];
    ELSIF TG_TABLE_NAME IN ('run_steps', 'shared_reads') THEN
        -- A deleted run has recorded the change itself.
        subjects := ARRAY(SELECT workspace_id FROM runs WHERE id IN (OLD.run_id, NEW.run_id));
    ELSE
        subjects := ARRAY[OLD.workspace_id, NEW.workspace_id];
    END IF;
    INSERT INTO evidence_changes (subject_id)
    SELECT DISTINCT subject FROM unnest(subjects) AS subject WHERE subject IS NOT NULL ON CONFLICT DO NOTHING;
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.record_run_kind()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
    IF TG_TABLE_NAME = 'workspaces' THEN
        DELETE FROM workspace_run_kinds WHERE workspace_id = OLD.id;
    ELSE
        INSERT INTO workspace_run_kinds SELECT NEW.status, NEW.command, NEW.trigger_source, NEW.workspace_id
        WHERE NOT EXISTS (
            SELECT FROM workspace_run_kinds
            WHERE (status, command, trigger_source, workspace_id) = (NEW.status, NEW.command, NEW.trigger_source, NEW.workspace_id));
    END IF;
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.refuse_if_proposed()
 RETURNS trigger
 LANGUAGE plpgsql
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    IF TG_TABLE_NAME <> 'workspaces' THEN
        IF NOT EXISTS (SELECT 1 FROM workspaces w WHERE w.id = NEW.workspace_id AND w.proposed_by IS NOT NULL) THEN
            RETURN NEW;
        END IF;
    END IF;
    RAISE foreign_key_violation USING CONSTRAINT = 'workspace_proposed',
        MESSAGE = 'the workspace is proposed by a pull request that is not merged';
END $function$
;

CREATE OR REPLACE FUNCTION public.release_apply_marker()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    PERFORM release_object(format('runs/%s/%s/last-apply.json', OLD.business_unit_id, OLD.id), NULL, 0, false);
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.release_blobs(ids uuid[])
 RETURNS void
 LANGUAGE sql
AS $function$
    INSERT INTO released_blobs (blob_ids) SELECT ids[n : n + 99] FROM generate_series(1, cardinality(ids), 100) n
$function$
;

CREATE OR REPLACE FUNCTION public.release_object(object_key text, store uuid, bytes bigint, has_expired boolean)
 RETURNS void
 LANGUAGE plpgsql
AS $function$
BEGIN
    -- An expired object is always recorded: two sweeps that each delete one of its owners would see the other's row.
    IF has_expired OR NOT object_has_owner(object_key, store) THEN
        INSERT INTO object_removals AS known (key, store_id, class, size_bytes)
        VALUES (object_key, store, CASE WHEN has_expired THEN 'expired' ELSE 'state' END, coalesce(bytes, 0))
        -- The longer period wins. The new ID protects the record from a sweep that still saw this owner.
        ON CONFLICT (key, store_id) DO UPDATE SET id = excluded.id, class = excluded.class, released_at = excluded.released_at
        WHERE known.class = 'expired';
    END IF;
END $function$
;

CREATE OR REPLACE FUNCTION public.release_objects_of_row()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
DECLARE
    has_workspace boolean;
BEGIN
    CASE TG_TABLE_NAME
    WHEN 'state_versions', 'quarantined_states' THEN
        PERFORM release_object(OLD.key, OLD.store_id, OLD.size_bytes, OLD.expired_at IS NOT NULL);
    WHEN 'state_uploads' THEN
        has_workspace := EXISTS (SELECT FROM tfstates WHERE workspace_id = OLD.workspace_id);
        -- Otherwise the object has passed to a version or a quarantined state.
        IF OLD.status IN ('pending', 'abandoned') OR NOT has_workspace THEN
            PERFORM release_object(OLD.key, OLD.store_id, OLD.size_bytes, has_workspace);
        END IF;
        -- It was copied to the account's store from the installation's.
        IF OLD.store_id IS NOT NULL THEN
            PERFORM release_object(OLD.key, NULL, 0, has_workspace);
        END IF;
    WHEN 'staged_states' THEN
        has_workspace := EXISTS (SELECT FROM tfstates WHERE workspace_id = OLD.workspace_id);
        PERFORM release_object(format('staging/tfstates/%s/%s.%s', OLD.business_unit_id, OLD.id, extension), NULL, 0, has_workspace)
        FROM unnest(ARRAY['tfstate', 'json']) AS extension;
        -- Not while the workspace exists: after a restore, this can be a newer state than the database knows.
        IF NOT has_workspace THEN
            PERFORM release_object(OLD.key, NULL, 0, false);
        END IF;
    WHEN 'source_uploads' THEN
        -- The row outlives its objects while a run refers to it. For a deletion, NEW is null.
        IF OLD.is_staged AND NEW.is_staged IS NOT TRUE THEN
            PERFORM release_object('staging/uploads/' || OLD.id, NULL, 0, true);
        END IF;
        IF OLD.check_at IS NOT NULL AND NEW.check_at IS NULL THEN
            PERFORM release_object('uploads/' || OLD.id || '.tar.gz', NULL, OLD.size_bytes, true);
        END IF;
    WHEN 'module_archives' THEN
        PERFORM release_object(OLD.key, NULL, 0, true);
    WHEN 'cached_downloads' THEN
        PERFORM release_object(format('downloads/%s/%s', OLD.business_unit_id, encode(OLD.sha256, 'hex')), NULL, 0, true);
    END CASE;
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.release_objects_of_runs()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    CASE TG_TABLE_NAME
    WHEN 'artifacts' THEN
        PERFORM release_blobs(ARRAY(SELECT blob_id FROM gone));
    WHEN 'run_steps' THEN
        PERFORM release_blobs(ARRAY(SELECT log_blob_id FROM gone WHERE log_blob_id IS NOT NULL));
    WHEN 'blobs' THEN
        -- Retention deleted these, unless delete_released_blobs has just recorded them.
        INSERT INTO object_removals (key, class, size_bytes, released_at)
        SELECT key, 'expired', coalesce(stored_bytes, size_bytes),
            greatest((SELECT plumbline_now()), CASE WHEN committed_at IS NULL THEN created_at + interval '1 day' END)
        FROM gone ON CONFLICT DO NOTHING;
    END CASE;
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.release_state_names()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    PERFORM release_object(format('states/%s/%s.json', OLD.business_unit_id, OLD.workspace_id), NULL, 0, false);
    RETURN NULL;
END $function$
;

CREATE OR REPLACE FUNCTION public.retention_kind(command text, status text, has_changes boolean, apply_begun_at timestamp with time zone)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE
AS $function$
    SELECT CASE WHEN apply_begun_at IS NOT NULL THEN 'apply'
                WHEN command = 'drift' AND status = 'planned' AND NOT has_changes THEN 'clean_check'
                ELSE 'plan' END
$function$
;

CREATE OR REPLACE FUNCTION public.reverting_runs(workspace uuid, hold_ended_at timestamp with time zone)
 RETURNS TABLE(run_id uuid, pull_request_id uuid)
 LANGUAGE sql
 STABLE
AS $function$
    SELECT r.id, r.pull_request_id FROM public.workspaces w JOIN public.runs r ON r.workspace_id = w.id AND r.branch = w.repo_ref
    WHERE w.id = workspace AND r.created_at >= hold_ended_at AND public.is_whole_apply(r)
$function$
;

CREATE OR REPLACE FUNCTION public.route_to_pool()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
BEGIN
    SELECT pool_id, executor_profile INTO NEW.pool_id, NEW.profile
    FROM runs WHERE id = NEW.subject_id AND pool_id IS NOT NULL;
    IF FOUND THEN
        NEW.class := 'agent';
        -- ON CONFLICT alone would wait for a transaction that is changing the row's counter.
        INSERT INTO queue_units (business_unit_id, class)
        SELECT NEW.business_unit_id, 'agent'
        WHERE NOT EXISTS (SELECT FROM queue_units WHERE business_unit_id = NEW.business_unit_id AND class = 'agent')
        ON CONFLICT DO NOTHING;
    END IF;
    RETURN NEW;
END $function$
;

CREATE OR REPLACE FUNCTION public.run_starter(run uuid)
 RETURNS TABLE(email text, display_name text)
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'public', 'pg_temp'
AS $function$
    SELECT u.email, u.display_name FROM runs r JOIN users u ON u.id = r.triggered_by WHERE r.id = run
$function$
;

CREATE OR REPLACE FUNCTION public.settings_files(var_files jsonb, backend_config text[], variant jsonb, build_command text)
 RETURNS text[]
 LANGUAGE sql
 IMMUTABLE
AS $function$
    SELECT ARRAY(SELECT jsonb_array_elements_text(var_files))
        || ARRAY(SELECT entry FROM unnest(backend_config) AS entry WHERE strpos(entry, '=') = 0)
        || array_remove(ARRAY[variant ->> 'backend_file'], NULL)
        || ARRAY(SELECT (regexp_matches(build_command, '(?<![\w./])\.\./[\w./-]+', 'g'))[1])
$function$
;

CREATE OR REPLACE FUNCTION public.state_baseline(workspace uuid, before timestamp with time zone)
 RETURNS TABLE(run_id uuid, is_match boolean, is_whole boolean, deviates boolean, base_version_id uuid, left_version_id uuid)
 LANGUAGE sql
 STABLE ROWS 1
AS $function$
    SELECT x.id, m.id IS NOT NULL, m.id IS NOT NULL OR a.is_whole, m.id IS NULL AND a.deviation IS NOT NULL,
        base.id, coalesce(written.id, base.id)
    FROM public.workspaces w
    LEFT JOIN LATERAL (SELECT * FROM public.applies_of(w.id) ORDER BY completed_at DESC LIMIT 1) a ON true
    LEFT JOIN LATERAL (
        SELECT r.id FROM public.runs r
        WHERE r.workspace_id = w.id AND r.id > coalesce(a.run_id, '00000000-0000-0000-0000-000000000000')
          AND r.command <> 'drift' AND r.command <> 'destroy' AND NOT r.has_changes
          AND r.planned_at <= before AND (a.run_id IS NULL OR r.started_at >= a.completed_at)
          AND r.branch = w.repo_ref AND r.pull_request_id IS NULL AND r.upload_id IS NULL
          AND r.trigger_source <> 'promotion' AND r.is_commit_pinned IS NOT TRUE
          AND r.options - 'parallelism' - 'lock_timeout_seconds' <@ '{"refresh": true}'
          AND NOT coalesce(r.pinned_variables @> '[{"source": {"scope": "run"}}]', false)
        ORDER BY r.id DESC LIMIT 1) m ON true
    JOIN public.runs x ON x.id = coalesce(m.id, a.run_id)
    -- The copy of a kept state can be older than the state that was planned.
    LEFT JOIN public.state_versions base ON base.id = x.base_state_version_id AND base.serial = x.base_serial
    LEFT JOIN LATERAL (
        SELECT v.id FROM public.state_versions v
        WHERE v.workspace_id = w.id AND v.run_id = x.id AND v.created_at >= x.apply_begun_at
          AND v.id > coalesce(x.base_state_version_id, '00000000-0000-0000-0000-000000000000')
        ORDER BY v.id DESC LIMIT 1) written ON true
    WHERE w.id = workspace
$function$
;

CREATE OR REPLACE FUNCTION public.unapplied_authors(run uuid)
 RETURNS text[]
 LANGUAGE sql
 STABLE STRICT
 SET search_path TO 'public', 'pg_temp'
AS $function$
    SELECT old.authors FROM runs old
    WHERE old.id = run AND old.command = 'apply' AND old.status NOT IN ('applying', 'applied')
      AND NOT EXISTS (SELECT 1 FROM runs r WHERE includes_change(r, old))
$function$
;

CREATE OR REPLACE FUNCTION public.without_details(notices jsonb)
 RETURNS jsonb
 LANGUAGE sql
 IMMUTABLE PARALLEL SAFE STRICT
AS $function$
    SELECT jsonb_set(notices, '{notices}', coalesce(jsonb_agg(notice - 'detail' ORDER BY number), '[]'))
    FROM jsonb_array_elements(notices -> 'notices') WITH ORDINALITY AS listed (notice, number)
$function$
;

CREATE OR REPLACE FUNCTION public.yields_retry(agent uuid, task uuid)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
AS $function$
DECLARE
    tried uuid[] := ARRAY(SELECT agent_id FROM executors WHERE task_id = task);
BEGIN
    RETURN tried @> ARRAY[agent] AND EXISTS (
        SELECT FROM tasks t JOIN pool_presence other ON other.pool_id = t.pool_id
        WHERE t.id = task AND t.attempts > 0 AND t.run_after > plumbline_now() - interval '10 minutes'
          AND other.agent_id <> ALL (tried) AND other.slots > 0 AND other.is_online
          AND other.last_seen_at > plumbline_now() - interval '20 seconds'
          AND (t.profile IS NULL OR t.profile = ANY (other.profiles)));
END $function$
;

CREATE TABLE accepted_notices (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    code text NOT NULL,
    summary text NOT NULL,
    accepted_by uuid,
    accepted_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT accepted_notices_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT accepted_notices_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT accepted_notices_notice UNIQUE (workspace_id, code, summary),
    CONSTRAINT accepted_notices_pkey PRIMARY KEY (id)
);

CREATE TABLE agent_pools (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    allow_forks boolean DEFAULT false NOT NULL,
    allow_uploads boolean DEFAULT false NOT NULL,
    git_credentials text[] DEFAULT '{}'::text[] NOT NULL,
    platform jsonb,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    overtake_count integer DEFAULT 0 NOT NULL,
    claimed_at timestamp with time zone,
    claimed_by text,
    CONSTRAINT agent_pools_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT agent_pools_name UNIQUE (business_unit_id, name),
    CONSTRAINT agent_pools_pkey PRIMARY KEY (id),
    CONSTRAINT agent_pools_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE agents (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    pool_id uuid NOT NULL,
    token_id uuid NOT NULL,
    secret_hash bytea NOT NULL,
    name text NOT NULL,
    version text NOT NULL,
    platform jsonb NOT NULL,
    profiles text[] DEFAULT '{}'::text[] NOT NULL,
    slots integer NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    last_seen_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    stopped_at timestamp with time zone,
    protocol bigint DEFAULT 1 NOT NULL,
    CONSTRAINT agents_pkey PRIMARY KEY (id),
    CONSTRAINT agents_secret_hash_key UNIQUE (secret_hash),
    CONSTRAINT agents_token FOREIGN KEY (business_unit_id, pool_id, token_id) REFERENCES pool_tokens(business_unit_id, pool_id, id) ON DELETE CASCADE,
    CONSTRAINT agents_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE api_key_workspaces (
    business_unit_id uuid NOT NULL,
    api_key_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    CONSTRAINT api_key_workspaces_key FOREIGN KEY (business_unit_id, api_key_id) REFERENCES api_keys(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT api_key_workspaces_pkey PRIMARY KEY (api_key_id, workspace_id),
    CONSTRAINT api_key_workspaces_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE api_keys (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    token_prefix text NOT NULL,
    token_hash bytea NOT NULL,
    capability text NOT NULL,
    confined boolean NOT NULL,
    user_id uuid,
    trust_rule_id uuid,
    created_by uuid,
    epoch integer NOT NULL,
    expires_at timestamp with time zone,
    revoked_at timestamp with time zone,
    revoked_reason text,
    last_used_at timestamp with time zone,
    rotated_at timestamp with time zone,
    superseded_by_id uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    is_terraform_login boolean DEFAULT false NOT NULL,
    manages_access boolean DEFAULT false NOT NULL,
    reads_setup boolean DEFAULT false NOT NULL,
    reads_audit boolean DEFAULT false NOT NULL,
    CONSTRAINT api_keys_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT api_keys_capability_check CHECK ((capability = ANY (ARRAY['read'::text, 'plan'::text, 'apply'::text, 'admin'::text]))),
    CONSTRAINT api_keys_created_by_fkey FOREIGN KEY (created_by) REFERENCES users(id) ON DELETE SET NULL,
    CONSTRAINT api_keys_name_check CHECK (((length(name) >= 1) AND (length(name) <= 255))),
    CONSTRAINT api_keys_pkey PRIMARY KEY (id),
    CONSTRAINT api_keys_power CHECK (((user_id IS NULL) <> (trust_rule_id IS NULL))),
    CONSTRAINT api_keys_revoked CHECK (((revoked_at IS NULL) = (revoked_reason IS NULL))),
    CONSTRAINT api_keys_rotated CHECK (((rotated_at IS NULL) = (superseded_by_id IS NULL))),
    CONSTRAINT api_keys_successor FOREIGN KEY (business_unit_id, superseded_by_id) REFERENCES api_keys(business_unit_id, id),
    CONSTRAINT api_keys_token UNIQUE (token_hash),
    CONSTRAINT api_keys_token_hash_check CHECK ((length(token_hash) = 32)),
    CONSTRAINT api_keys_trust_rule FOREIGN KEY (business_unit_id, trust_rule_id) REFERENCES ci_trust_rules(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT api_keys_unit UNIQUE (business_unit_id, id),
    CONSTRAINT api_keys_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE apply_progress (
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    address_sha256 bytea NOT NULL,
    revision integer NOT NULL,
    report text NOT NULL,
    indexed_revision integer,
    CONSTRAINT apply_progress_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT apply_progress_pkey PRIMARY KEY (run_id, address_sha256)
);

CREATE TABLE approval_rule_teams (
    business_unit_id uuid NOT NULL,
    rule_id uuid NOT NULL,
    team_id uuid NOT NULL,
    CONSTRAINT approval_rule_teams_business_unit_id_rule_id_fkey FOREIGN KEY (business_unit_id, rule_id) REFERENCES approval_rules(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT approval_rule_teams_business_unit_id_team_id_fkey FOREIGN KEY (business_unit_id, team_id) REFERENCES teams(business_unit_id, id) ON DELETE RESTRICT,
    CONSTRAINT approval_rule_teams_pkey PRIMARY KEY (rule_id, team_id)
);

CREATE TABLE approval_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    workspace_id uuid,
    environment text,
    risk_min text NOT NULL,
    approvers_min smallint NOT NULL,
    not_author boolean NOT NULL,
    approvers uuid[] NOT NULL,
    window_days smallint[],
    window_from time without time zone,
    window_to time without time zone,
    window_zone text,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    selector jsonb,
    early_votes boolean DEFAULT false NOT NULL,
    other_hours jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT approval_rules_approvers_min_check CHECK (((approvers_min >= 1) AND (approvers_min <= 10))),
    CONSTRAINT approval_rules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT approval_rules_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT approval_rules_name UNIQUE (business_unit_id, name),
    CONSTRAINT approval_rules_pkey PRIMARY KEY (id),
    CONSTRAINT approval_rules_unit UNIQUE (business_unit_id, id),
    CONSTRAINT approval_rules_window CHECK ((num_nulls(window_days, window_from, window_to, window_zone) = ANY (ARRAY[0, 4])))
);

CREATE TABLE artifacts (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    kind text NOT NULL,
    attempt integer NOT NULL,
    lease_token bigint NOT NULL,
    blob_id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT artifacts_business_unit_id_blob_id_fkey FOREIGN KEY (business_unit_id, blob_id) REFERENCES blobs(business_unit_id, id),
    CONSTRAINT artifacts_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT artifacts_once UNIQUE (run_id, kind, lease_token),
    CONSTRAINT artifacts_pkey PRIMARY KEY (id)
);

CREATE TABLE audit_checkpoints (
    sequence bigint NOT NULL,
    body bytea NOT NULL,
    hash bytea NOT NULL,
    signature bytea NOT NULL,
    key_id text NOT NULL,
    public_key bytea NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    stored_at timestamp with time zone,
    CONSTRAINT audit_checkpoints_hash_check CHECK ((length(hash) = 32)),
    CONSTRAINT audit_checkpoints_pkey PRIMARY KEY (sequence)
);

CREATE TABLE audit_entries (
    chain_id uuid NOT NULL,
    sequence bigint NOT NULL,
    previous_hash bytea NOT NULL,
    hash bytea NOT NULL,
    canonical bytea NOT NULL,
    business_unit_id uuid,
    user_id uuid,
    action text NOT NULL,
    resource_type text NOT NULL,
    resource_id text NOT NULL,
    workspace_id uuid,
    run_id uuid,
    details jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT audit_entries_pkey PRIMARY KEY (chain_id, sequence)
);

CREATE TABLE audit_heads (
    chain_id uuid NOT NULL,
    sequence bigint NOT NULL,
    hash bytea NOT NULL,
    CONSTRAINT audit_heads_pkey PRIMARY KEY (chain_id)
);

CREATE TABLE auto_apply_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    selector jsonb NOT NULL,
    max_risk text NOT NULL,
    max_changes integer,
    max_cost_increase integer,
    currency text DEFAULT 'USD'::text NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    allow text[] DEFAULT '{}'::text[] NOT NULL,
    limits text[] DEFAULT '{}'::text[] NOT NULL,
    waivers text[] DEFAULT '{}'::text[] NOT NULL,
    time_window jsonb,
    other_hours jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT auto_apply_rules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT auto_apply_rules_max_changes_check CHECK ((max_changes >= 0)) NOT VALID,
    CONSTRAINT auto_apply_rules_max_cost_increase_check CHECK ((max_cost_increase >= 0)),
    CONSTRAINT auto_apply_rules_name UNIQUE (business_unit_id, name),
    CONSTRAINT auto_apply_rules_pkey PRIMARY KEY (id)
);

CREATE TABLE aws_accounts (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    account_id text NOT NULL,
    name text NOT NULL,
    description text,
    default_region text NOT NULL,
    state_bucket text,
    state_bucket_region text NOT NULL,
    aws_profile_name text,
    keys_sealed text,
    plan_role_arn text,
    apply_role_arn text,
    external_id text NOT NULL,
    session_duration_seconds integer NOT NULL,
    session_policy jsonb,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    oidc_audience text,
    resource_explorer_view_arn text,
    has_keys boolean GENERATED ALWAYS AS ((keys_sealed IS NOT NULL)) STORED,
    login jsonb,
    CONSTRAINT aws_accounts_account UNIQUE (business_unit_id, account_id),
    CONSTRAINT aws_accounts_account_id_check CHECK ((account_id ~ '^[0-9]{12}$'::text)),
    CONSTRAINT aws_accounts_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT aws_accounts_credentials CHECK (((keys_sealed IS NOT NULL) OR (plan_role_arn IS NOT NULL) OR (login IS NOT NULL))) NOT VALID,
    CONSTRAINT aws_accounts_external_id UNIQUE (external_id),
    CONSTRAINT aws_accounts_name_check CHECK (((length(name) >= 1) AND (length(name) <= 120))),
    CONSTRAINT aws_accounts_pkey PRIMARY KEY (id),
    CONSTRAINT aws_accounts_roles CHECK (((plan_role_arn IS NULL) = (apply_role_arn IS NULL))),
    CONSTRAINT aws_accounts_session_duration_seconds_check CHECK (((session_duration_seconds >= 900) AND (session_duration_seconds <= 43200))),
    CONSTRAINT aws_accounts_trust CHECK (((oidc_audience IS NULL) OR ((keys_sealed IS NULL) AND (plan_role_arn IS NOT NULL)))),
    CONSTRAINT aws_accounts_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE aws_prices (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    region text NOT NULL,
    offer text NOT NULL,
    published_on date,
    prices jsonb,
    error text,
    is_listed boolean DEFAULT true NOT NULL,
    due_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT aws_prices_check CHECK (((published_on IS NULL) = (prices IS NULL))),
    CONSTRAINT aws_prices_pkey PRIMARY KEY (id),
    CONSTRAINT aws_prices_region_offer_key UNIQUE (region, offer)
);

CREATE TABLE azure_subscriptions (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    subscription_id text NOT NULL,
    tenant_id text NOT NULL,
    client_id text NOT NULL,
    name text NOT NULL,
    description text,
    default_location text NOT NULL,
    state_storage_account text,
    state_container text,
    client_secret_sealed text,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    oidc_audience text,
    CONSTRAINT azure_subscriptions_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT azure_subscriptions_name_check CHECK (((length(name) >= 1) AND (length(name) <= 120))),
    CONSTRAINT azure_subscriptions_pkey PRIMARY KEY (id),
    CONSTRAINT azure_subscriptions_subscription UNIQUE (business_unit_id, subscription_id),
    CONSTRAINT azure_subscriptions_trust CHECK ((num_nonnulls(client_secret_sealed, oidc_audience) = 1)),
    CONSTRAINT azure_subscriptions_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE blobs (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    key text NOT NULL,
    size_bytes bigint NOT NULL,
    sha256 bytea NOT NULL,
    content_type text NOT NULL,
    committed_at timestamp with time zone,
    upload_expires_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    stored_bytes bigint,
    discard_at timestamp with time zone,
    CONSTRAINT blobs_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT blobs_key UNIQUE (key),
    CONSTRAINT blobs_pkey PRIMARY KEY (id),
    CONSTRAINT blobs_sha256_check CHECK ((length(sha256) = 32)),
    CONSTRAINT blobs_size_bytes_check CHECK ((size_bytes >= 0)),
    CONSTRAINT blobs_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE business_units (
    id uuid NOT NULL,
    slug text NOT NULL,
    name text NOT NULL,
    archived_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    frozen_at timestamp with time zone,
    frozen_by text,
    freeze_reason text,
    CONSTRAINT business_units_name_check CHECK (((length(name) >= 1) AND (length(name) <= 255))),
    CONSTRAINT business_units_pkey PRIMARY KEY (id),
    CONSTRAINT business_units_slug UNIQUE (slug),
    CONSTRAINT business_units_slug_shape CHECK (((slug ~ '^[a-z0-9][a-z0-9-]{1,62}[a-z0-9]$'::text) AND (slug <> 'all'::text)))
);

CREATE TABLE cached_downloads (
    business_unit_id uuid NOT NULL,
    sha256 bytea NOT NULL,
    used_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT cached_downloads_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT cached_downloads_pkey PRIMARY KEY (business_unit_id, sha256),
    CONSTRAINT cached_downloads_sha256_check CHECK ((length(sha256) = 32))
);

CREATE TABLE catalog_namespaces (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    cluster_id uuid NOT NULL,
    namespace text NOT NULL,
    CONSTRAINT catalog_namespaces_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT catalog_namespaces_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id),
    CONSTRAINT catalog_namespaces_name UNIQUE (cluster_id, namespace),
    CONSTRAINT catalog_namespaces_pkey PRIMARY KEY (id),
    CONSTRAINT catalog_namespaces_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE catalogs (
    version integer NOT NULL,
    source text NOT NULL,
    applied_by uuid,
    applied_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT catalogs_pkey PRIMARY KEY (version)
);

CREATE TABLE changelog_entries (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    repository_id uuid,
    pull_request_number bigint,
    title text NOT NULL,
    body text,
    author text NOT NULL,
    url text,
    date timestamp with time zone NOT NULL,
    deleted_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT changelog_entries_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT changelog_entries_business_unit_id_repository_id_fkey FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT changelog_entries_pkey PRIMARY KEY (id),
    CONSTRAINT changelog_entries_pull_request UNIQUE (repository_id, pull_request_number),
    CONSTRAINT changelog_entries_source CHECK (((repository_id IS NULL) = (pull_request_number IS NULL)))
);

CREATE TABLE ci_issuer_wishes (
    business_unit_id uuid NOT NULL,
    issuer text NOT NULL,
    asked_at timestamp with time zone NOT NULL,
    CONSTRAINT ci_issuer_wishes_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT ci_issuer_wishes_issuer_fkey FOREIGN KEY (issuer) REFERENCES ci_issuers(issuer),
    CONSTRAINT ci_issuer_wishes_pkey PRIMARY KEY (business_unit_id, issuer)
);

CREATE TABLE ci_issuers (
    issuer text NOT NULL,
    jwks jsonb,
    fetched_at timestamp with time zone,
    CONSTRAINT ci_issuers_pkey PRIMARY KEY (issuer)
);

CREATE TABLE ci_trust_rule_workspaces (
    business_unit_id uuid NOT NULL,
    trust_rule_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    CONSTRAINT ci_trust_rule_workspaces_pkey PRIMARY KEY (trust_rule_id, workspace_id),
    CONSTRAINT ci_trust_rule_workspaces_rule FOREIGN KEY (business_unit_id, trust_rule_id) REFERENCES ci_trust_rules(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT ci_trust_rule_workspaces_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE ci_trust_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    issuer text NOT NULL,
    audience text NOT NULL,
    subject text NOT NULL,
    claims jsonb DEFAULT '{}'::jsonb NOT NULL,
    capability text NOT NULL,
    confined boolean NOT NULL,
    key_minutes integer NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    manages_access boolean DEFAULT false NOT NULL,
    reads_setup boolean DEFAULT false NOT NULL,
    reads_audit boolean DEFAULT false NOT NULL,
    CONSTRAINT ci_trust_rules_audience_check CHECK (((length(audience) >= 1) AND (length(audience) <= 255))),
    CONSTRAINT ci_trust_rules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT ci_trust_rules_capability_check CHECK ((capability = ANY (ARRAY['read'::text, 'plan'::text, 'apply'::text, 'admin'::text]))),
    CONSTRAINT ci_trust_rules_created_by_fkey FOREIGN KEY (created_by) REFERENCES users(id) ON DELETE SET NULL,
    CONSTRAINT ci_trust_rules_issuer_check CHECK (((issuer ~~ 'https://%'::text) OR (issuer ~~ 'http://%'::text))),
    CONSTRAINT ci_trust_rules_key_minutes_check CHECK (((key_minutes >= 5) AND (key_minutes <= 120))),
    CONSTRAINT ci_trust_rules_name UNIQUE (business_unit_id, name),
    CONSTRAINT ci_trust_rules_name_check CHECK (((length(name) >= 1) AND (length(name) <= 255))),
    CONSTRAINT ci_trust_rules_pkey PRIMARY KEY (id),
    CONSTRAINT ci_trust_rules_subject_check CHECK (((length(subject) >= 1) AND (length(subject) <= 500))),
    CONSTRAINT ci_trust_rules_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE cloud_assets (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    key uuid NOT NULL,
    fingerprint bigint NOT NULL,
    asset_id text NOT NULL,
    asset_type text NOT NULL,
    provider text NOT NULL,
    account_id text,
    region text,
    tags jsonb NOT NULL,
    iac_status text NOT NULL,
    reason text,
    scope_id uuid,
    workspace_id uuid,
    address text,
    other_workspace_ids uuid[] NOT NULL,
    first_seen timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT cloud_assets_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES inventories(business_unit_id),
    CONSTRAINT cloud_assets_iac_status_check CHECK ((iac_status = ANY (ARRAY['ghost'::text, 'drifted'::text, 'codified'::text, 'ignored'::text, 'service_managed'::text, 'undetermined'::text, 'unmanaged'::text]))),
    CONSTRAINT cloud_assets_key UNIQUE (business_unit_id, key),
    CONSTRAINT cloud_assets_pkey PRIMARY KEY (id)
);

CREATE TABLE clusters (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    description text,
    server_url text NOT NULL,
    default_namespace text NOT NULL,
    aws_account_id text,
    allow_insecure_tls boolean NOT NULL,
    kubeconfig_sealed text NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT clusters_aws_account FOREIGN KEY (business_unit_id, aws_account_id) REFERENCES aws_accounts(business_unit_id, account_id),
    CONSTRAINT clusters_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT clusters_name UNIQUE (business_unit_id, name),
    CONSTRAINT clusters_name_check CHECK (((length(name) >= 1) AND (length(name) <= 120))),
    CONSTRAINT clusters_pkey PRIMARY KEY (id),
    CONSTRAINT clusters_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE delivered_secrets (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    namespace_id uuid NOT NULL,
    name text NOT NULL,
    is_wanted boolean DEFAULT true NOT NULL,
    due_at timestamp with time zone DEFAULT plumbline_now(),
    written_at timestamp with time zone,
    resource_version text,
    error text,
    CONSTRAINT delivered_secrets_business_unit_id_instance_id_fkey FOREIGN KEY (business_unit_id, instance_id) REFERENCES instances(business_unit_id, id),
    CONSTRAINT delivered_secrets_business_unit_id_namespace_id_fkey FOREIGN KEY (business_unit_id, namespace_id) REFERENCES catalog_namespaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT delivered_secrets_name UNIQUE (namespace_id, name),
    CONSTRAINT delivered_secrets_pkey PRIMARY KEY (id)
);

CREATE TABLE deliveries (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    repository_id uuid,
    forge text NOT NULL,
    delivery_key text NOT NULL,
    event text NOT NULL,
    branch text,
    commit_sha text,
    pull_request_number bigint,
    sender_account text,
    verdict text NOT NULL,
    reason text NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    previous_sha text,
    CONSTRAINT deliveries_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT deliveries_business_unit_id_repository_id_fkey FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT deliveries_key UNIQUE (business_unit_id, forge, delivery_key),
    CONSTRAINT deliveries_pkey PRIMARY KEY (id),
    CONSTRAINT deliveries_verdict_check CHECK ((verdict = ANY (ARRAY['ignored'::text, 'queued'::text, 'started'::text, 'no_run'::text, 'failed'::text])))
);

CREATE TABLE deployed_secrets (
    id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    value_sealed text NOT NULL,
    unseen_since timestamp with time zone,
    CONSTRAINT deployed_secrets_pkey PRIMARY KEY (id),
    CONSTRAINT deployed_secrets_workspace_id_fkey FOREIGN KEY (workspace_id) REFERENCES workspaces(id) ON DELETE CASCADE
);

CREATE TABLE directory_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    repository_id uuid NOT NULL,
    pattern text NOT NULL,
    settings jsonb,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT directory_rules_business_unit_id_repository_id_fkey FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT directory_rules_pkey PRIMARY KEY (id),
    CONSTRAINT directory_rules_repository_id_pattern_key UNIQUE (repository_id, pattern)
);

CREATE TABLE drift_acceptances (
    id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    fingerprint bytea,
    address text NOT NULL,
    attribute text NOT NULL,
    value text NOT NULL,
    reason text NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT drift_acceptances_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT drift_acceptances_pkey PRIMARY KEY (id)
);

CREATE TABLE drift_additions (
    id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    fingerprint bytea NOT NULL,
    keys bytea[] NOT NULL,
    address text NOT NULL,
    type text NOT NULL,
    attribute text NOT NULL,
    value text NOT NULL,
    detected_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT drift_additions_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT drift_additions_member UNIQUE (workspace_id, fingerprint),
    CONSTRAINT drift_additions_pkey PRIMARY KEY (id)
);

CREATE TABLE drift_findings (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    address text NOT NULL,
    type text NOT NULL,
    provider text NOT NULL,
    drift_type text NOT NULL,
    planned_action text NOT NULL,
    attributes text[] NOT NULL,
    detected_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT drift_findings_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES drift_reports(business_unit_id, workspace_id) ON DELETE CASCADE,
    CONSTRAINT drift_findings_drift_type_check CHECK ((drift_type = ANY (ARRAY['modified'::text, 'deleted'::text, 'mismatch'::text, 'tolerated'::text]))),
    CONSTRAINT drift_findings_pkey PRIMARY KEY (workspace_id, address)
);

CREATE TABLE drift_repair_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    selector jsonb NOT NULL,
    resource_types text[] NOT NULL,
    attributes text[] NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT drift_repair_rules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT drift_repair_rules_name UNIQUE (business_unit_id, name),
    CONSTRAINT drift_repair_rules_pkey PRIMARY KEY (id)
);

CREATE TABLE drift_repairs (
    run_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    rule text,
    drift jsonb NOT NULL,
    restoration jsonb,
    reasons text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT drift_repairs_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT drift_repairs_pkey PRIMARY KEY (run_id)
);

CREATE TABLE drift_reports (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    run_id uuid,
    modified integer DEFAULT 0 NOT NULL,
    deleted integer DEFAULT 0 NOT NULL,
    mismatch integer DEFAULT 0 NOT NULL,
    is_truncated boolean DEFAULT false NOT NULL,
    stale_reason text,
    attempted_at timestamp with time zone,
    requested_at timestamp with time zone,
    additions integer DEFAULT 0 NOT NULL,
    partly_checked text[],
    repair_stopped_at timestamp with time zone,
    repair_stop_reason text,
    repair_resumed_at timestamp with time zone,
    CONSTRAINT drift_reports_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT drift_reports_pkey PRIMARY KEY (workspace_id),
    CONSTRAINT drift_reports_unit UNIQUE (business_unit_id, workspace_id)
);

CREATE TABLE estate_days (
    business_unit_id uuid NOT NULL,
    day date NOT NULL,
    succeeded bigint NOT NULL,
    failed_plans bigint NOT NULL,
    failed_applies bigint NOT NULL,
    automatic bigint NOT NULL,
    approval_seconds bigint[] NOT NULL,
    CONSTRAINT estate_days_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT estate_days_pkey PRIMARY KEY (business_unit_id, day)
);

CREATE TABLE estate_samples (
    day date NOT NULL,
    business_unit_id uuid NOT NULL,
    sampled_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    drifted bigint NOT NULL,
    no_drift bigint NOT NULL,
    not_checked bigint NOT NULL,
    assets_in_state bigint,
    assets bigint,
    is_inventory_stale boolean,
    CONSTRAINT estate_samples_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT estate_samples_inventory CHECK ((num_nulls(assets_in_state, assets, is_inventory_stale) = ANY (ARRAY[0, 3]))),
    CONSTRAINT estate_samples_pkey PRIMARY KEY (day, business_unit_id)
);

CREATE TABLE evidence_changes (
    subject_id uuid NOT NULL,
    transaction_id xid8 DEFAULT pg_current_xact_id() NOT NULL,
    CONSTRAINT evidence_changes_pkey PRIMARY KEY (subject_id, transaction_id)
);

CREATE TABLE executors (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    task_id uuid NOT NULL,
    lease_token bigint NOT NULL,
    kind text NOT NULL,
    subject_id uuid NOT NULL,
    launcher text NOT NULL,
    handle text,
    status text DEFAULT 'launching'::text NOT NULL,
    token_hash bytea,
    stop_reason text,
    launched_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    traded_at timestamp with time zone,
    last_seen_at timestamp with time zone,
    stop_requested_at timestamp with time zone,
    stopped_at timestamp with time zone,
    run_password_hash bytea,
    missing_since timestamp with time zone,
    shared_version_ids uuid[],
    startup_reason text,
    startup_outlook text,
    agent_id uuid,
    agent_name text,
    is_warm boolean DEFAULT false NOT NULL,
    CONSTRAINT executors_attempt UNIQUE (task_id, lease_token),
    CONSTRAINT executors_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT executors_launcher_check CHECK ((launcher = ANY (ARRAY['local'::text, 'ecs'::text, 'docker'::text, 'kubernetes'::text, 'agent'::text]))) NOT VALID,
    CONSTRAINT executors_pkey PRIMARY KEY (id),
    CONSTRAINT executors_status_check CHECK ((status = ANY (ARRAY['launching'::text, 'live'::text, 'stopping'::text, 'stopped'::text]))),
    CONSTRAINT executors_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE finished_tasks (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    class text NOT NULL,
    kind text NOT NULL,
    subject_id uuid NOT NULL,
    payload jsonb NOT NULL,
    priority integer NOT NULL,
    outcome text NOT NULL,
    attempts integer NOT NULL,
    attempts_max integer NOT NULL,
    lease_token bigint NOT NULL,
    dedupe_key text NOT NULL,
    traceparent text,
    requested_by uuid,
    last_error text,
    replay_of uuid,
    result jsonb,
    created_at timestamp with time zone NOT NULL,
    claimed_at timestamp with time zone,
    finished_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT finished_tasks_outcome_check CHECK ((outcome = ANY (ARRAY['done'::text, 'dead'::text, 'cancelled'::text, 'superseded'::text]))),
    CONSTRAINT finished_tasks_pkey PRIMARY KEY (id)
);

CREATE TABLE forge_activity (
    business_unit_id uuid NOT NULL,
    credential_id uuid NOT NULL,
    owner text NOT NULL,
    claimed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    searched_at timestamp with time zone,
    repositories text[],
    CONSTRAINT forge_activity_business_unit_id_credential_id_fkey FOREIGN KEY (business_unit_id, credential_id) REFERENCES git_credentials(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT forge_activity_pkey PRIMARY KEY (credential_id, owner)
);

CREATE TABLE forge_identities (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    user_id uuid NOT NULL,
    host text NOT NULL,
    login text NOT NULL,
    account text,
    code_hash bytea,
    code_expires_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT forge_identities_account UNIQUE (business_unit_id, account),
    CONSTRAINT forge_identities_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT forge_identities_pkey PRIMARY KEY (id),
    CONSTRAINT forge_identities_user UNIQUE (business_unit_id, user_id, host),
    CONSTRAINT forge_identities_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE former_states (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    selector_name text,
    environment text NOT NULL,
    tags jsonb NOT NULL,
    location jsonb,
    lineage text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT former_states_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT former_states_pkey PRIMARY KEY (workspace_id)
);

CREATE TABLE gate_baseline_entries (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    rule text NOT NULL,
    resource text NOT NULL,
    reason text NOT NULL,
    run_id uuid NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT gate_baseline_entries_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT gate_baseline_entries_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT gate_baseline_entries_pkey PRIMARY KEY (id)
);

CREATE TABLE gate_waivers (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid,
    gate text NOT NULL,
    rule text NOT NULL,
    resource text,
    reason text NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT gate_waivers_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT gate_waivers_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT gate_waivers_gate_check CHECK ((gate = ANY (ARRAY['scan'::text, 'policy'::text]))),
    CONSTRAINT gate_waivers_pkey PRIMARY KEY (id),
    CONSTRAINT gate_waivers_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE gcp_projects (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    project_id text NOT NULL,
    client_email text NOT NULL,
    name text NOT NULL,
    description text,
    default_region text NOT NULL,
    state_bucket text,
    state_prefix text,
    service_account_sealed text,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    workload_identity_provider text,
    CONSTRAINT gcp_projects_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT gcp_projects_name_check CHECK (((length(name) >= 1) AND (length(name) <= 120))),
    CONSTRAINT gcp_projects_pkey PRIMARY KEY (id),
    CONSTRAINT gcp_projects_project UNIQUE (business_unit_id, project_id),
    CONSTRAINT gcp_projects_trust CHECK ((num_nonnulls(service_account_sealed, workload_identity_provider) = 1)),
    CONSTRAINT gcp_projects_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE git_credentials (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    kind text NOT NULL,
    transport text NOT NULL,
    host text NOT NULL,
    path_prefix text NOT NULL,
    username text,
    public_key text,
    host_keys jsonb NOT NULL,
    app_id text,
    installation_id bigint,
    api_url text,
    secret_sealed text NOT NULL,
    masked_tail text,
    test_repo_url text,
    last_used_at timestamp with time zone,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    paused_until timestamp with time zone,
    polls_held_until timestamp with time zone,
    CONSTRAINT git_credentials_app CHECK (((kind = 'github_app'::text) = ((app_id IS NOT NULL) AND (installation_id IS NOT NULL) AND (api_url IS NOT NULL)))),
    CONSTRAINT git_credentials_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT git_credentials_business_unit_id_id_key UNIQUE (business_unit_id, id),
    CONSTRAINT git_credentials_created_by_fkey FOREIGN KEY (created_by) REFERENCES users(id) ON DELETE SET NULL,
    CONSTRAINT git_credentials_host_check CHECK ((host <> ''::text)),
    CONSTRAINT git_credentials_kind_check CHECK ((kind = ANY (ARRAY['token'::text, 'ssh_key'::text, 'github_app'::text]))),
    CONSTRAINT git_credentials_name UNIQUE (business_unit_id, name),
    CONSTRAINT git_credentials_name_check CHECK (((length(name) >= 1) AND (length(name) <= 255))),
    CONSTRAINT git_credentials_pkey PRIMARY KEY (id),
    CONSTRAINT git_credentials_place UNIQUE (business_unit_id, transport, host, path_prefix),
    CONSTRAINT git_credentials_ssh CHECK (((kind <> 'ssh_key'::text) OR ((public_key IS NOT NULL) AND (jsonb_array_length(host_keys) > 0)))),
    CONSTRAINT git_credentials_token CHECK (((kind = 'token'::text) = (username IS NOT NULL))),
    CONSTRAINT git_credentials_transport CHECK (((kind = 'ssh_key'::text) = (transport = 'ssh'::text))),
    CONSTRAINT git_credentials_transport_check CHECK ((transport = ANY (ARRAY['https'::text, 'ssh'::text])))
);

CREATE TABLE grants (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    team_id uuid,
    user_id uuid,
    rights text[] NOT NULL,
    selector jsonb NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT grants_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT grants_grantee CHECK ((num_nonnulls(team_id, user_id) = 1)),
    CONSTRAINT grants_member FOREIGN KEY (user_id, business_unit_id) REFERENCES memberships(user_id, business_unit_id) ON DELETE CASCADE,
    CONSTRAINT grants_pkey PRIMARY KEY (id),
    CONSTRAINT grants_team FOREIGN KEY (business_unit_id, team_id) REFERENCES teams(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE host_aliases (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    host text NOT NULL,
    organization text NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT host_aliases_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT host_aliases_business_unit_id_host_organization_key UNIQUE (business_unit_id, host, organization),
    CONSTRAINT host_aliases_pkey PRIMARY KEY (id)
);

CREATE TABLE idempotency_keys (
    principal text NOT NULL,
    key text NOT NULL,
    request_hash bytea NOT NULL,
    status integer,
    response jsonb,
    location text,
    expires_at timestamp with time zone NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT idempotency_keys_key_check CHECK (((length(key) >= 1) AND (length(key) <= 255))),
    CONSTRAINT idempotency_keys_pkey PRIMARY KEY (principal, key)
);

CREATE TABLE installation (
    id smallint DEFAULT 1 NOT NULL,
    epoch integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    default_drift_interval_hours integer DEFAULT 24 NOT NULL,
    default_retention_enabled boolean DEFAULT true NOT NULL,
    root_key_ids text[] DEFAULT '{}'::text[] NOT NULL,
    default_download_aws_prices boolean DEFAULT true NOT NULL,
    CONSTRAINT installation_id_check CHECK ((id = 1)),
    CONSTRAINT installation_pkey PRIMARY KEY (id)
);

CREATE TABLE instance_events (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    kind text NOT NULL,
    message text NOT NULL,
    task_id uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT instance_events_business_unit_id_instance_id_fkey FOREIGN KEY (business_unit_id, instance_id) REFERENCES instances(business_unit_id, id),
    CONSTRAINT instance_events_pkey PRIMARY KEY (id)
);

CREATE TABLE instances (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    service text NOT NULL,
    size text NOT NULL,
    inputs jsonb NOT NULL,
    status text DEFAULT 'requested'::text NOT NULL,
    cluster_id uuid,
    namespace text,
    release_name text NOT NULL,
    installed_digest bytea,
    installed_version text,
    installing_digest bytea,
    installing_version text,
    endpoint text,
    outputs_sealed text,
    error text,
    expires_at timestamp with time zone,
    failed_removals integer DEFAULT 0 NOT NULL,
    requested_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    status_changed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    has_own_namespace boolean DEFAULT false NOT NULL,
    secrets_sealed text,
    health text DEFAULT 'unknown'::text NOT NULL,
    health_reason text,
    health_checked_at timestamp with time zone,
    has_wanted_pods boolean DEFAULT false NOT NULL,
    down_notified_at timestamp with time zone,
    previous_digest bytea,
    attempted_definition jsonb,
    proven_definition jsonb,
    expiry_warning_at timestamp with time zone,
    name text,
    previous_inputs jsonb,
    default_inputs jsonb DEFAULT '{}'::jsonb NOT NULL,
    previous_settings jsonb,
    held_reason text,
    is_protected boolean DEFAULT false NOT NULL,
    live jsonb DEFAULT '{}'::jsonb NOT NULL,
    secret_versions jsonb DEFAULT '{}'::jsonb NOT NULL,
    live_at timestamp with time zone,
    lost_claims text[] DEFAULT '{}'::text[] NOT NULL,
    refresh_at timestamp with time zone,
    refresh_error text,
    was_ready boolean DEFAULT false NOT NULL,
    removal_begun boolean DEFAULT false NOT NULL,
    removal_mode text,
    module_outputs jsonb,
    is_proven_down boolean DEFAULT false NOT NULL,
    operator_hold text,
    refused_digest bytea,
    refusal text,
    seen_run_id uuid,
    failed_check_id uuid,
    installation jsonb,
    outdated_pods text,
    changed_elsewhere text,
    degraded text,
    health_before text,
    upgraded_at timestamp with time zone,
    down_since timestamp with time zone,
    kept_version jsonb,
    CONSTRAINT instances_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT instances_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id),
    CONSTRAINT instances_health_check CHECK ((health = ANY (ARRAY['healthy'::text, 'down'::text, 'unknown'::text]))),
    CONSTRAINT instances_installed_digest_check CHECK ((length(installed_digest) = 32)),
    CONSTRAINT instances_installing_digest_check CHECK ((length(installing_digest) = 32)),
    CONSTRAINT instances_pkey PRIMARY KEY (id),
    CONSTRAINT instances_release UNIQUE (release_name),
    CONSTRAINT instances_service_size_fkey FOREIGN KEY (service, size) REFERENCES service_sizes(service, name),
    CONSTRAINT instances_status_check CHECK ((status = ANY (ARRAY['requested'::text, 'provisioning'::text, 'ready'::text, 'deleting'::text, 'deleted'::text, 'failed'::text]))),
    CONSTRAINT instances_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE inventories (
    business_unit_id uuid NOT NULL,
    classified_at timestamp with time zone,
    state_count bigint DEFAULT 0 NOT NULL,
    has_pending_states boolean DEFAULT false NOT NULL,
    CONSTRAINT inventories_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT inventories_pkey PRIMARY KEY (business_unit_id)
);

CREATE TABLE inventory_counts (
    business_unit_id uuid NOT NULL,
    provider text NOT NULL,
    account_id text,
    region text,
    asset_type text NOT NULL,
    iac_status text NOT NULL,
    is_listed boolean NOT NULL,
    assets bigint NOT NULL,
    workspace_ids uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    CONSTRAINT inventory_counts_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES inventories(business_unit_id)
);

CREATE TABLE inventory_ignore_rules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    match_type text NOT NULL,
    pattern text NOT NULL,
    note text,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT inventory_ignore_rules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT inventory_ignore_rules_match_type_check CHECK ((match_type = ANY (ARRAY['arn_glob'::text, 'asset_type'::text, 'tag'::text]))),
    CONSTRAINT inventory_ignore_rules_once UNIQUE (business_unit_id, match_type, pattern),
    CONSTRAINT inventory_ignore_rules_pkey PRIMARY KEY (id)
);

CREATE TABLE inventory_pages (
    scope_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    generation bigint NOT NULL,
    step integer NOT NULL,
    chunk integer NOT NULL,
    assets text NOT NULL,
    CONSTRAINT inventory_pages_business_unit_id_scope_id_fkey FOREIGN KEY (business_unit_id, scope_id) REFERENCES inventory_scopes(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT inventory_pages_pkey PRIMARY KEY (scope_id, generation, step, chunk)
);

CREATE TABLE inventory_scopes (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    source text NOT NULL,
    account_id text NOT NULL,
    region text NOT NULL,
    is_keyless boolean NOT NULL,
    interval_seconds bigint NOT NULL,
    requested_at timestamp with time zone,
    attempted_at timestamp with time zone,
    error text,
    published_generation bigint,
    published_count integer,
    scanned_at timestamp with time zone,
    project_number text,
    generation bigint DEFAULT 0 NOT NULL,
    is_open boolean DEFAULT false NOT NULL,
    step integer DEFAULT 0 NOT NULL,
    page_cursor text,
    listed_count integer DEFAULT 0 NOT NULL,
    was_restarted boolean DEFAULT false NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT inventory_scopes_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES inventories(business_unit_id),
    CONSTRAINT inventory_scopes_once UNIQUE (business_unit_id, source, account_id, region),
    CONSTRAINT inventory_scopes_pkey PRIMARY KEY (id),
    CONSTRAINT inventory_scopes_source_check CHECK ((source = ANY (ARRAY['tagging_api'::text, 'resource_explorer'::text, 'resource_graph'::text, 'cloud_asset'::text]))),
    CONSTRAINT inventory_scopes_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE invites (
    user_id uuid NOT NULL,
    token_hash bytea NOT NULL,
    created_by uuid,
    expires_at timestamp with time zone NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT invites_created_by_fkey FOREIGN KEY (created_by) REFERENCES users(id) ON DELETE SET NULL,
    CONSTRAINT invites_pkey PRIMARY KEY (user_id),
    CONSTRAINT invites_token UNIQUE (token_hash),
    CONSTRAINT invites_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE issuer_keys (
    id uuid NOT NULL,
    modulus text NOT NULL,
    exponent text NOT NULL,
    private_sealed text,
    kms_key text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    signs_since timestamp with time zone,
    retired_at timestamp with time zone,
    published_until timestamp with time zone,
    CONSTRAINT issuer_keys_kms_key UNIQUE (kms_key),
    CONSTRAINT issuer_keys_pkey PRIMARY KEY (id),
    CONSTRAINT issuer_keys_private CHECK (
CASE
    WHEN (retired_at IS NULL) THEN (num_nonnulls(private_sealed, kms_key) = 1)
    ELSE (private_sealed IS NULL)
END),
    CONSTRAINT issuer_keys_retired CHECK ((((retired_at IS NULL) = (published_until IS NULL)) AND ((retired_at IS NULL) OR (signs_since IS NOT NULL))))
);

CREATE TABLE jwt_secrets (
    id uuid NOT NULL,
    sealed text NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    retired_at timestamp with time zone,
    accepted_until timestamp with time zone,
    CONSTRAINT jwt_secrets_pkey PRIMARY KEY (id),
    CONSTRAINT jwt_secrets_retired CHECK (((retired_at IS NULL) = (accepted_until IS NULL)))
);

CREATE TABLE launch_budget (
    id smallint DEFAULT 1 NOT NULL,
    running integer DEFAULT 0 NOT NULL,
    tokens double precision DEFAULT 0 NOT NULL,
    refilled_at timestamp with time zone DEFAULT '1970-01-01 00:00:00+00'::timestamp with time zone NOT NULL,
    paused_at timestamp with time zone,
    paused_by text,
    pause_reason text,
    CONSTRAINT launch_budget_id_check CHECK ((id = 1)),
    CONSTRAINT launch_budget_pkey PRIMARY KEY (id),
    CONSTRAINT launch_budget_running_check CHECK ((running >= 0))
);

CREATE TABLE log_chunks (
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    "position" smallint NOT NULL,
    attempt integer NOT NULL,
    offset_bytes bigint NOT NULL,
    bytes bytea NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT log_chunks_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT log_chunks_offset_bytes_check CHECK ((offset_bytes >= 0)),
    CONSTRAINT log_chunks_pkey PRIMARY KEY (run_id, "position", attempt, offset_bytes)
);

CREATE TABLE login_attempts (
    key text NOT NULL,
    window_at timestamp with time zone NOT NULL,
    attempts integer NOT NULL,
    CONSTRAINT login_attempts_pkey PRIMARY KEY (key)
);

CREATE TABLE managed_members (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    digest bytea NOT NULL,
    removed_at timestamp with time zone,
    CONSTRAINT managed_members_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT managed_members_pkey PRIMARY KEY (workspace_id, digest)
);

CREATE TABLE memberships (
    user_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    role text NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    source text DEFAULT 'manual'::text NOT NULL,
    CONSTRAINT memberships_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT memberships_pkey PRIMARY KEY (user_id, business_unit_id),
    CONSTRAINT memberships_role_check CHECK ((role = ANY (ARRAY['viewer'::text, 'operator'::text, 'admin'::text]))),
    CONSTRAINT memberships_source_check CHECK ((source = ANY (ARRAY['manual'::text, 'oidc'::text]))),
    CONSTRAINT memberships_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE module_archives (
    key text NOT NULL,
    module_id uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT module_archives_module_id_fkey FOREIGN KEY (module_id) REFERENCES modules(id) ON DELETE SET NULL,
    CONSTRAINT module_archives_pkey PRIMARY KEY (key)
);

CREATE TABLE module_downloads (
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    provider text NOT NULL,
    version text NOT NULL,
    commit_sha text NOT NULL,
    path text NOT NULL,
    CONSTRAINT module_downloads_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT module_downloads_pkey PRIMARY KEY (business_unit_id, name, provider, version)
);

CREATE TABLE module_versions (
    module_id uuid NOT NULL,
    version text NOT NULL,
    tag text NOT NULL,
    commit_sha text NOT NULL,
    archive_key text NOT NULL,
    size_bytes bigint NOT NULL,
    has_warnings boolean DEFAULT false NOT NULL,
    contents text NOT NULL,
    published_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT module_versions_module_id_fkey FOREIGN KEY (module_id) REFERENCES modules(id) ON DELETE CASCADE,
    CONSTRAINT module_versions_pkey PRIMARY KEY (module_id, version)
);

CREATE TABLE modules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    provider text NOT NULL,
    repo_url text NOT NULL,
    repository_key text NOT NULL,
    path text NOT NULL,
    tag_prefix text NOT NULL,
    shared boolean NOT NULL,
    sync_requests bigint DEFAULT 0 NOT NULL,
    syncing boolean DEFAULT false NOT NULL,
    next_poll_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    synced_at timestamp with time zone,
    sync_error text,
    problems jsonb DEFAULT '[]'::jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT modules_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT modules_pkey PRIMARY KEY (id)
);

CREATE TABLE object_removals (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    key text NOT NULL,
    store_id uuid,
    class text NOT NULL,
    size_bytes bigint NOT NULL,
    released_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT object_removals_class_check CHECK ((class = ANY (ARRAY['expired'::text, 'state'::text, 'artifact'::text, 'log'::text]))),
    CONSTRAINT object_removals_once UNIQUE NULLS NOT DISTINCT (key, store_id),
    CONSTRAINT object_removals_pkey PRIMARY KEY (id),
    CONSTRAINT object_removals_store_id_fkey FOREIGN KEY (store_id) REFERENCES state_stores(id) ON DELETE CASCADE
);

CREATE TABLE oidc_sign_ins (
    state_hash bytea NOT NULL,
    user_id uuid,
    code_hash bytea,
    cli_challenge bytea,
    generation integer,
    code_expires_at timestamp with time zone,
    traded_at timestamp with time zone,
    session_id uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT oidc_sign_ins_cli_challenge_check CHECK ((length(cli_challenge) = 32)),
    CONSTRAINT oidc_sign_ins_code UNIQUE (code_hash),
    CONSTRAINT oidc_sign_ins_code_hash_check CHECK ((length(code_hash) = 32)),
    CONSTRAINT oidc_sign_ins_pkey PRIMARY KEY (state_hash),
    CONSTRAINT oidc_sign_ins_session_id_fkey FOREIGN KEY (session_id) REFERENCES sessions(id) ON DELETE SET NULL,
    CONSTRAINT oidc_sign_ins_state_hash_check CHECK ((length(state_hash) = 32)),
    CONSTRAINT oidc_sign_ins_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE,
    CONSTRAINT oidc_sign_ins_whole CHECK ((((user_id IS NULL) = (code_hash IS NULL)) AND ((user_id IS NULL) = (code_expires_at IS NULL)) AND ((user_id IS NULL) = (generation IS NULL)) AND ((code_hash IS NOT NULL) OR ((cli_challenge IS NULL) AND (traded_at IS NULL)))))
);

CREATE TABLE ordered_runs (
    run_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    "position" integer NOT NULL,
    task_id uuid NOT NULL,
    attempt integer NOT NULL,
    module jsonb NOT NULL,
    is_announced boolean DEFAULT false NOT NULL,
    gate_terms jsonb,
    CONSTRAINT ordered_runs_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT ordered_runs_pkey PRIMARY KEY (run_id),
    CONSTRAINT ordered_runs_position UNIQUE (instance_id, "position")
);

CREATE TABLE platform_config (
    key text NOT NULL,
    id uuid NOT NULL,
    value jsonb,
    sealed text,
    version integer DEFAULT 0 NOT NULL,
    updated_by uuid,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT platform_config_id UNIQUE (id),
    CONSTRAINT platform_config_key_check CHECK (((length(key) >= 1) AND (length(key) <= 100))),
    CONSTRAINT platform_config_one_value CHECK (((value IS NULL) OR (sealed IS NULL))),
    CONSTRAINT platform_config_pkey PRIMARY KEY (key)
);

CREATE TABLE platform_config_history (
    id uuid NOT NULL,
    key text NOT NULL,
    version integer NOT NULL,
    change text NOT NULL,
    is_secret boolean NOT NULL,
    old_value jsonb,
    new_value jsonb,
    changed_by uuid,
    changed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT platform_config_history_change_check CHECK ((change = ANY (ARRAY['set'::text, 'replaced'::text, 'deleted'::text]))),
    CONSTRAINT platform_config_history_key_fkey FOREIGN KEY (key) REFERENCES platform_config(key),
    CONSTRAINT platform_config_history_no_secret CHECK (((NOT is_secret) OR ((old_value IS NULL) AND (new_value IS NULL)))),
    CONSTRAINT platform_config_history_pkey PRIMARY KEY (id)
);

CREATE TABLE policies (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    version_in_use integer,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    deleted_at timestamp with time zone,
    CONSTRAINT policies_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT policies_name_check CHECK (((length(name) >= 1) AND (length(name) <= 120))),
    CONSTRAINT policies_pkey PRIMARY KEY (id),
    CONSTRAINT policies_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE policy_versions (
    business_unit_id uuid NOT NULL,
    policy_id uuid NOT NULL,
    version integer NOT NULL,
    description text,
    severity text NOT NULL,
    enabled boolean NOT NULL,
    rego text NOT NULL,
    tests_rego text,
    restored_from integer,
    changed_by uuid,
    changed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    check_status text NOT NULL,
    check_reason text,
    check_warnings text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT policy_versions_business_unit_id_policy_id_fkey FOREIGN KEY (business_unit_id, policy_id) REFERENCES policies(business_unit_id, id),
    CONSTRAINT policy_versions_check_status_check CHECK ((check_status = ANY (ARRAY['waiting'::text, 'passed'::text, 'refused'::text]))),
    CONSTRAINT policy_versions_pkey PRIMARY KEY (policy_id, version),
    CONSTRAINT policy_versions_severity_check CHECK ((severity = ANY (ARRAY['block'::text, 'warn'::text, 'info'::text])))
);

CREATE TABLE pool_tokens (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    pool_id uuid NOT NULL,
    token_hash bytea NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    revoked_at timestamp with time zone,
    CONSTRAINT pool_tokens_pkey PRIMARY KEY (id),
    CONSTRAINT pool_tokens_pool FOREIGN KEY (business_unit_id, pool_id) REFERENCES agent_pools(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pool_tokens_token_hash_key UNIQUE (token_hash),
    CONSTRAINT pool_tokens_unit UNIQUE (business_unit_id, pool_id, id)
);

CREATE TABLE preview_results (
    preview_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    service text NOT NULL,
    shape jsonb,
    error text,
    findings text[] DEFAULT '{}'::text[] NOT NULL,
    inputs jsonb,
    target jsonb,
    unaccepted jsonb,
    CONSTRAINT preview_results_pkey PRIMARY KEY (preview_id, instance_id),
    CONSTRAINT preview_results_preview_id_fkey FOREIGN KEY (preview_id) REFERENCES previews(id) ON DELETE CASCADE
);

CREATE TABLE preview_targets (
    preview_id uuid NOT NULL,
    service text NOT NULL,
    size text NOT NULL,
    target jsonb NOT NULL,
    digest bytea NOT NULL,
    is_binding boolean DEFAULT true NOT NULL,
    CONSTRAINT preview_targets_digest_check CHECK ((length(digest) = 32)),
    CONSTRAINT preview_targets_pkey PRIMARY KEY (preview_id, service, size),
    CONSTRAINT preview_targets_preview_id_fkey FOREIGN KEY (preview_id) REFERENCES previews(id) ON DELETE CASCADE
);

CREATE TABLE previews (
    id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    accepted_findings jsonb,
    CONSTRAINT previews_pkey PRIMARY KEY (id)
);

CREATE TABLE progress_entries (
    blob_id uuid NOT NULL,
    address_sha256 bytea NOT NULL,
    "position" integer NOT NULL,
    status_rank smallint NOT NULL,
    planned text NOT NULL,
    progress text NOT NULL,
    CONSTRAINT progress_entries_blob_id_fkey FOREIGN KEY (blob_id) REFERENCES progress_indexes(blob_id) ON DELETE CASCADE,
    CONSTRAINT progress_entries_pkey PRIMARY KEY (blob_id, address_sha256, "position")
);

CREATE TABLE progress_indexes (
    blob_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    basis text NOT NULL,
    counts text NOT NULL,
    CONSTRAINT progress_indexes_business_unit_id_blob_id_fkey FOREIGN KEY (business_unit_id, blob_id) REFERENCES blobs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT progress_indexes_pkey PRIMARY KEY (blob_id)
);

CREATE TABLE promotions (
    business_unit_id uuid NOT NULL,
    source_id uuid NOT NULL,
    target_id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT promotions_apart CHECK ((source_id <> target_id)),
    CONSTRAINT promotions_pkey PRIMARY KEY (source_id),
    CONSTRAINT promotions_source FOREIGN KEY (business_unit_id, source_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT promotions_target FOREIGN KEY (business_unit_id, target_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE pull_request_commands (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    comment_id bigint NOT NULL,
    login text NOT NULL,
    reply text,
    is_acknowledged boolean DEFAULT false NOT NULL,
    sync_version bigint DEFAULT 0 NOT NULL,
    is_refused boolean DEFAULT false NOT NULL,
    CONSTRAINT pull_request_commands_business_unit_id_pull_request_id_fkey FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_commands_pkey PRIMARY KEY (pull_request_id, comment_id)
);

CREATE TABLE pull_request_proposals (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    kind text NOT NULL,
    stack jsonb,
    moved_from text,
    relocation jsonb,
    commit_sha text,
    choice text,
    is_settled boolean DEFAULT false NOT NULL,
    CONSTRAINT pull_request_proposals_choice_check CHECK ((choice = ANY (ARRAY['destroy'::text, 'keep'::text]))),
    CONSTRAINT pull_request_proposals_kind_check CHECK ((kind = ANY (ARRAY['added'::text, 'moved'::text, 'removed'::text]))),
    CONSTRAINT pull_request_proposals_pkey PRIMARY KEY (pull_request_id, workspace_id),
    CONSTRAINT pull_request_proposals_pull_request FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_proposals_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE pull_request_reviews (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    account text NOT NULL,
    review_id bigint NOT NULL,
    head_sha text NOT NULL,
    login text NOT NULL,
    user_id uuid,
    reply text,
    judged_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT pull_request_reviews_business_unit_id_pull_request_id_fkey FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_reviews_pkey PRIMARY KEY (pull_request_id, account)
);

CREATE TABLE pull_request_runs (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    run_id uuid NOT NULL,
    role text NOT NULL,
    CONSTRAINT pull_request_runs_business_unit_id_pull_request_id_fkey FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_runs_pkey PRIMARY KEY (pull_request_id, workspace_id, run_id, role),
    CONSTRAINT pull_request_runs_role_check CHECK ((role = ANY (ARRAY['plan'::text, 'apply'::text, 'merge'::text, 'later'::text, 'revert'::text, 'dependent'::text, 'blocker'::text])))
);

CREATE TABLE pull_request_workspaces (
    business_unit_id uuid NOT NULL,
    pull_request_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    base_fingerprint bytea,
    is_removed boolean DEFAULT false NOT NULL,
    plan_run_id uuid,
    apply_run_id uuid,
    released_at timestamp with time zone,
    is_affected boolean DEFAULT true NOT NULL,
    replans_until timestamp with time zone,
    replanned_for text,
    is_replan_requested boolean DEFAULT false NOT NULL,
    compared_run_id uuid,
    omission jsonb,
    added_inputs text,
    planned_inputs text,
    compared_tip text,
    CONSTRAINT pull_request_workspaces_business_unit_id_pull_request_id_fkey FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_workspaces_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_request_workspaces_pkey PRIMARY KEY (pull_request_id, workspace_id)
);

CREATE TABLE pull_requests (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    repository_id uuid NOT NULL,
    number bigint NOT NULL,
    status text,
    title text DEFAULT ''::text NOT NULL,
    url text DEFAULT ''::text NOT NULL,
    author text DEFAULT ''::text NOT NULL,
    author_account text DEFAULT ''::text NOT NULL,
    is_draft boolean DEFAULT false NOT NULL,
    is_fork boolean DEFAULT false NOT NULL,
    head_branch text DEFAULT ''::text NOT NULL,
    head_sha text DEFAULT ''::text NOT NULL,
    base_branch text DEFAULT ''::text NOT NULL,
    merge_commit_sha text,
    queue_commit_sha text,
    notice text,
    is_landed boolean DEFAULT false NOT NULL,
    is_unplanned boolean DEFAULT false NOT NULL,
    needs_sync boolean DEFAULT true NOT NULL,
    listed_update timestamp with time zone,
    listings integer DEFAULT 0 NOT NULL,
    sync_version bigint DEFAULT 0 NOT NULL,
    synced_at timestamp with time zone,
    comment_id bigint,
    published jsonb DEFAULT '{}'::jsonb NOT NULL,
    reporting_task_id uuid,
    reported_at timestamp with time zone,
    report_error text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    unplanned_directories jsonb DEFAULT '[]'::jsonb NOT NULL,
    dropped_approvals jsonb DEFAULT '{}'::jsonb NOT NULL,
    reporting_sha text,
    progress_reports integer DEFAULT 0 NOT NULL,
    is_status_rejected boolean DEFAULT false NOT NULL,
    shown_plans jsonb DEFAULT '{}'::jsonb NOT NULL,
    merging_sha text,
    merge_refusal text,
    merge_attempts integer DEFAULT 0 NOT NULL,
    merge_retry_at timestamp with time zone,
    directory_rule_ids uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    announced_run_ids uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    compared_additions bigint DEFAULT 0 NOT NULL,
    overtaken_destroys text[] DEFAULT '{}'::text[] NOT NULL,
    import_warnings jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT pull_requests_business_unit_id_repository_id_fkey FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT pull_requests_number UNIQUE (repository_id, number),
    CONSTRAINT pull_requests_pkey PRIMARY KEY (id),
    CONSTRAINT pull_requests_status_check CHECK ((status = ANY (ARRAY['open'::text, 'merged'::text, 'closed'::text]))),
    CONSTRAINT pull_requests_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE quarantined_states (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    reason text NOT NULL,
    serial bigint,
    lineage text,
    lock_id text,
    md5 bytea NOT NULL,
    sha256 bytea NOT NULL,
    size_bytes bigint NOT NULL,
    key text NOT NULL,
    run_id uuid,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    resolved_at timestamp with time zone,
    resolved_by uuid,
    resolution text,
    store_id uuid,
    expired_at timestamp with time zone,
    base_version_id uuid,
    CONSTRAINT quarantined_states_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES tfstates(business_unit_id, workspace_id) ON DELETE CASCADE,
    CONSTRAINT quarantined_states_once UNIQUE (workspace_id, sha256, reason),
    CONSTRAINT quarantined_states_pkey PRIMARY KEY (id),
    CONSTRAINT quarantined_states_resolution_check CHECK ((resolution = ANY (ARRAY['promoted'::text, 'discarded'::text]))),
    CONSTRAINT quarantined_states_store FOREIGN KEY (business_unit_id, store_id) REFERENCES state_stores(business_unit_id, id)
);

CREATE TABLE queue_units (
    business_unit_id uuid NOT NULL,
    class text NOT NULL,
    running_max integer,
    running integer DEFAULT 0 NOT NULL,
    last_served_at timestamp with time zone DEFAULT '1970-01-01 00:00:00+00'::timestamp with time zone NOT NULL,
    held_kinds text[] DEFAULT '{}'::text[] NOT NULL,
    overtake_count integer DEFAULT 0 NOT NULL,
    was_served_early boolean DEFAULT false NOT NULL,
    CONSTRAINT queue_units_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT queue_units_class_check CHECK ((class = ANY ('{executor,short,agent}'::text[]))) NOT VALID,
    CONSTRAINT queue_units_pkey PRIMARY KEY (business_unit_id, class),
    CONSTRAINT queue_units_running_check CHECK ((running >= 0)),
    CONSTRAINT queue_units_running_max_check CHECK ((running_max >= 0))
);

CREATE TABLE rate_limits (
    principal_id uuid NOT NULL,
    rested_at timestamp with time zone NOT NULL,
    CONSTRAINT rate_limits_pkey PRIMARY KEY (principal_id)
);

CREATE TABLE readiness_checks (
    is_only boolean DEFAULT true NOT NULL,
    checked_at timestamp with time zone NOT NULL,
    CONSTRAINT readiness_checks_is_only_check CHECK (is_only),
    CONSTRAINT readiness_checks_pkey PRIMARY KEY (is_only)
);

CREATE TABLE redacted_outputs (
    workspace_id uuid NOT NULL,
    name text NOT NULL,
    plain_in bytea[] DEFAULT '{}'::bytea[] NOT NULL,
    CONSTRAINT redacted_outputs_pkey PRIMARY KEY (workspace_id, name),
    CONSTRAINT redacted_outputs_workspace_id_fkey FOREIGN KEY (workspace_id) REFERENCES workspaces(id) ON DELETE CASCADE
);

CREATE TABLE rehearsal_workspaces (
    rehearsal_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    run_id uuid,
    findings jsonb,
    CONSTRAINT rehearsal_workspaces_business_unit_id_rehearsal_id_fkey FOREIGN KEY (business_unit_id, rehearsal_id) REFERENCES rehearsals(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT rehearsal_workspaces_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT rehearsal_workspaces_pkey PRIMARY KEY (rehearsal_id, workspace_id),
    CONSTRAINT rehearsal_workspaces_run_id_key UNIQUE (run_id)
);

CREATE TABLE rehearsals (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    upgrade jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    is_installed boolean DEFAULT false NOT NULL,
    is_cancelled boolean DEFAULT false NOT NULL,
    refusal text,
    CONSTRAINT rehearsals_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT rehearsals_business_unit_id_id_key UNIQUE (business_unit_id, id),
    CONSTRAINT rehearsals_pkey PRIMARY KEY (id)
);

CREATE TABLE rekey_columns (
    rekey_id uuid NOT NULL,
    table_name text NOT NULL,
    column_name text NOT NULL,
    "position" uuid,
    passed boolean DEFAULT false NOT NULL,
    resealed bigint DEFAULT 0 NOT NULL,
    remaining bigint,
    unreadable bigint DEFAULT 0 NOT NULL,
    unreadable_rows uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    CONSTRAINT rekey_columns_pkey PRIMARY KEY (rekey_id, table_name, column_name),
    CONSTRAINT rekey_columns_rekey_id_fkey FOREIGN KEY (rekey_id) REFERENCES rekeys(id),
    CONSTRAINT rekey_columns_resealed_check CHECK ((resealed >= 0)),
    CONSTRAINT rekey_columns_unreadable_check CHECK ((unreadable >= 0))
);

CREATE TABLE rekeys (
    id uuid NOT NULL,
    key_id text NOT NULL,
    status text DEFAULT 'running'::text NOT NULL,
    requested_by uuid,
    note text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    resealed_at timestamp with time zone,
    finished_at timestamp with time zone,
    CONSTRAINT rekeys_finished CHECK (((status = 'running'::text) = (finished_at IS NULL))),
    CONSTRAINT rekeys_pkey PRIMARY KEY (id),
    CONSTRAINT rekeys_status_check CHECK ((status = ANY (ARRAY['running'::text, 'done'::text, 'failed'::text, 'superseded'::text])))
);

CREATE TABLE release_scans (
    cluster_id uuid NOT NULL,
    asked_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    scanned_at timestamp with time zone,
    error text,
    CONSTRAINT release_scans_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE,
    CONSTRAINT release_scans_pkey PRIMARY KEY (cluster_id)
);

CREATE TABLE released_assets (
    business_unit_id uuid NOT NULL,
    key uuid NOT NULL,
    released_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    is_destroyed boolean DEFAULT false NOT NULL,
    CONSTRAINT released_assets_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES inventories(business_unit_id),
    CONSTRAINT released_assets_pkey PRIMARY KEY (business_unit_id, key)
);

CREATE TABLE released_blobs (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    blob_ids uuid[] NOT NULL,
    released_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT released_blobs_pkey PRIMARY KEY (id)
);

CREATE TABLE repositories (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    key text NOT NULL,
    url text NOT NULL,
    forge text DEFAULT 'none'::text NOT NULL,
    api_credential_id uuid,
    allow_forks boolean DEFAULT false NOT NULL,
    trusted_bots text[] DEFAULT '{}'::text[] NOT NULL,
    show_diffs boolean DEFAULT false NOT NULL,
    branches jsonb DEFAULT '{}'::jsonb NOT NULL,
    pull_requests_since timestamp with time zone,
    sync_version bigint DEFAULT 0 NOT NULL,
    attempted_at timestamp with time zone,
    synced_at timestamp with time zone,
    last_error text,
    polled_at timestamp with time zone,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    forge_id bigint,
    pull_requests_etag text,
    unannounced_at timestamp with time zone,
    awaits_visibility boolean DEFAULT false NOT NULL,
    count_reviews_since timestamp with time zone,
    auto_merge boolean DEFAULT false NOT NULL,
    last_error_code text,
    atlantis_commands boolean DEFAULT false NOT NULL,
    required_checks_only boolean DEFAULT false NOT NULL,
    non_approving_bots text[] DEFAULT '{}'::text[] NOT NULL,
    default_apply_mode text,
    failed_branches text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT repositories_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT repositories_forge_check CHECK ((forge = ANY (ARRAY['github'::text, 'forgejo'::text, 'gitlab'::text, 'none'::text]))),
    CONSTRAINT repositories_key UNIQUE (business_unit_id, key),
    CONSTRAINT repositories_pkey PRIMARY KEY (id),
    CONSTRAINT repositories_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE resources (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    address text NOT NULL,
    mode text NOT NULL,
    type text NOT NULL,
    name text NOT NULL,
    module text,
    provider text NOT NULL,
    index_key text,
    resource_id text,
    arn text,
    names jsonb NOT NULL,
    haystack text NOT NULL,
    identifiers jsonb DEFAULT '{}'::jsonb NOT NULL,
    tainted boolean,
    CONSTRAINT resources_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT resources_mode_check CHECK ((mode = ANY (ARRAY['managed'::text, 'data'::text]))),
    CONSTRAINT resources_once UNIQUE (workspace_id, address),
    CONSTRAINT resources_pkey PRIMARY KEY (id),
    CONSTRAINT resources_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE retained_volumes (
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    claim text NOT NULL,
    storage text,
    retained_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT retained_volumes_business_unit_id_instance_id_fkey FOREIGN KEY (business_unit_id, instance_id) REFERENCES instances(business_unit_id, id),
    CONSTRAINT retained_volumes_pkey PRIMARY KEY (instance_id, claim)
);

CREATE TABLE run_additions (
    run_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    report jsonb NOT NULL,
    CONSTRAINT run_additions_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT run_additions_pkey PRIMARY KEY (run_id)
);

CREATE TABLE run_approvals (
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    user_id uuid NOT NULL,
    digest bytea NOT NULL,
    comment text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT run_approvals_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT run_approvals_digest_check CHECK ((length(digest) = 32)),
    CONSTRAINT run_approvals_pkey PRIMARY KEY (run_id, user_id)
);

CREATE TABLE run_comments (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    user_id uuid,
    author text NOT NULL,
    text text NOT NULL,
    decision text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT run_comments_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT run_comments_decision_check CHECK ((decision = ANY (ARRAY['approved'::text, 'rejected'::text]))),
    CONSTRAINT run_comments_pkey PRIMARY KEY (id)
);

CREATE TABLE run_steps (
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    "position" smallint NOT NULL,
    phase text NOT NULL,
    name text NOT NULL,
    attempt integer DEFAULT 0 NOT NULL,
    status text DEFAULT 'pending'::text NOT NULL,
    summary jsonb,
    log_bytes bigint DEFAULT 0 NOT NULL,
    log_truncated boolean DEFAULT false NOT NULL,
    log_blob_id uuid,
    started_at timestamp with time zone,
    completed_at timestamp with time zone,
    notices jsonb,
    log_discarded_bytes bigint DEFAULT 0 NOT NULL,
    CONSTRAINT run_steps_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT run_steps_phase_check CHECK ((phase = ANY (ARRAY['plan'::text, 'approval'::text, 'apply'::text]))),
    CONSTRAINT run_steps_pkey PRIMARY KEY (run_id, "position"),
    CONSTRAINT run_steps_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'running'::text, 'succeeded'::text, 'failed'::text, 'skipped'::text])))
);

CREATE TABLE runs (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    command text NOT NULL,
    status text DEFAULT 'pending'::text NOT NULL,
    status_reason text,
    error text,
    waiting boolean DEFAULT false NOT NULL,
    branch text NOT NULL,
    message text,
    variables_sealed text,
    credentials jsonb DEFAULT '[]'::jsonb NOT NULL,
    auto_approve_if_no_changes boolean DEFAULT false NOT NULL,
    auto_approve_skip_apply boolean DEFAULT false NOT NULL,
    allow_destroy boolean DEFAULT false NOT NULL,
    triggered_by uuid,
    trigger_source text DEFAULT 'user'::text NOT NULL,
    commit_sha text,
    tool text,
    tool_version text,
    lock_file_sha256 bytea,
    base_state_version_id uuid,
    base_lineage text,
    base_serial bigint,
    plan_sha256 bytea,
    plan_json_sha256 bytea,
    gates_sha256 bytea,
    plan_summary jsonb,
    has_changes boolean,
    planned_at timestamp with time zone,
    plan_expires_at timestamp with time zone,
    approved_by uuid,
    approved_at timestamp with time zone,
    approval_comment text,
    approved_digest bytea,
    apply_begun_at timestamp with time zone,
    cancel_requested_at timestamp with time zone,
    cancel_requested_by uuid,
    promoted_from uuid,
    traceparent text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    started_at timestamp with time zone,
    completed_at timestamp with time zone,
    pinned_variables jsonb,
    pinned_variables_sealed text,
    variables_removed_at timestamp with time zone,
    gate_modes jsonb,
    gate_results jsonb DEFAULT '[]'::jsonb NOT NULL,
    break_glass_by uuid,
    break_glass_at timestamp with time zone,
    break_glass_reason text,
    risk text,
    options jsonb DEFAULT '{}'::jsonb NOT NULL,
    working_directory_sha256 bytea,
    pull_request_id uuid,
    base_sha text,
    head_ref text,
    effect_digest bytea,
    effect_parts jsonb,
    carry_over jsonb,
    hold_reason text,
    authors text[] DEFAULT '{}'::text[] NOT NULL,
    commit_subject text,
    apply_differences text[] DEFAULT '{}'::text[] NOT NULL,
    notices jsonb DEFAULT '[]'::jsonb NOT NULL,
    apply_result text,
    helm_release jsonb,
    executor_profile text,
    backend jsonb,
    planned_tfstate jsonb,
    prepared_tfstate jsonb,
    caused_by uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    automatic_approval jsonb,
    automatic_refusal jsonb,
    is_commit_pinned boolean,
    triggered_by_key uuid,
    code jsonb,
    target jsonb,
    helm_installed jsonb,
    upload_id uuid,
    upload_sha256 bytea,
    remote jsonb,
    module_usage jsonb,
    effects jsonb,
    was_released boolean DEFAULT false NOT NULL,
    commit_seen_at timestamp with time zone,
    hold_run_id uuid,
    plan_priority integer DEFAULT 100 NOT NULL,
    details_expired_at timestamp with time zone,
    retained_since timestamp with time zone,
    pool_id uuid,
    pool_name text,
    agent_name text,
    log_awaited_phase text,
    log_awaited_at timestamp with time zone,
    outside_change jsonb,
    rules_at_approval jsonb,
    window_reason text,
    window_opens_at timestamp with time zone,
    applied_tfstate jsonb,
    is_for_baseline boolean DEFAULT false NOT NULL,
    settings_md5 text,
    relocation jsonb,
    plans_destroy boolean DEFAULT false NOT NULL,
    early_diff text,
    approval jsonb,
    was_held boolean DEFAULT false NOT NULL,
    replaced_run_id uuid,
    replacements integer DEFAULT 0 NOT NULL,
    sync_requested_at timestamp with time zone,
    is_commit_unsynced boolean DEFAULT false NOT NULL,
    is_new_stack boolean DEFAULT false NOT NULL,
    state_unsaved_at timestamp with time zone,
    is_apply_unknown boolean DEFAULT false NOT NULL,
    CONSTRAINT runs_break_glass CHECK (((break_glass_at IS NULL) = (break_glass_reason IS NULL))),
    CONSTRAINT runs_pkey PRIMARY KEY (id),
    CONSTRAINT runs_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'running'::text, 'planning'::text, 'planned'::text, 'awaiting_approval'::text, 'applying'::text, 'applied'::text, 'failed'::text, 'cancelled'::text]))),
    CONSTRAINT runs_unit UNIQUE (business_unit_id, id),
    CONSTRAINT runs_upload FOREIGN KEY (business_unit_id, upload_id) REFERENCES source_uploads(business_unit_id, id) NOT VALID,
    CONSTRAINT runs_waiting CHECK (((NOT waiting) OR (status = 'pending'::text))),
    CONSTRAINT runs_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE scan_results (
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    origin text NOT NULL,
    input_sha256 bytea NOT NULL,
    findings jsonb NOT NULL,
    scanned_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT scan_results_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT scan_results_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT scan_results_pkey PRIMARY KEY (workspace_id, origin)
);

CREATE TABLE schedules (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    name text NOT NULL,
    command text NOT NULL,
    cron text NOT NULL,
    time_zone text NOT NULL,
    next_due_at timestamp with time zone,
    last_due_at timestamp with time zone,
    last_refusal text,
    last_run_id uuid,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    grantee_id uuid,
    updated_by uuid,
    command_set_by uuid,
    auto_approve boolean DEFAULT false NOT NULL,
    CONSTRAINT schedules_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT schedules_last CHECK (((last_due_at IS NOT NULL) OR ((last_refusal IS NULL) AND (last_run_id IS NULL)))),
    CONSTRAINT schedules_name UNIQUE (workspace_id, name),
    CONSTRAINT schedules_pkey PRIMARY KEY (id),
    CONSTRAINT schedules_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE schema_migrations (
    version integer NOT NULL,
    name text NOT NULL,
    applied_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    CONSTRAINT schema_migrations_pkey PRIMARY KEY (version)
);

CREATE TABLE service_sizes (
    service text NOT NULL,
    name text NOT NULL,
    target jsonb NOT NULL,
    digest bytea NOT NULL,
    is_offered boolean NOT NULL,
    CONSTRAINT service_sizes_digest_check CHECK ((length(digest) = 32)),
    CONSTRAINT service_sizes_pkey PRIMARY KEY (service, name),
    CONSTRAINT service_sizes_service_fkey FOREIGN KEY (service) REFERENCES services(name)
);

CREATE TABLE services (
    name text NOT NULL,
    definition jsonb NOT NULL,
    cluster_id uuid,
    is_offered boolean NOT NULL,
    rollout_state text DEFAULT 'rolling'::text NOT NULL,
    rollout_reason text,
    rollout_instance_id uuid,
    rollout_changed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    operator_id uuid,
    predates_chart_scan boolean DEFAULT false NOT NULL,
    replaceable text[] DEFAULT '{}'::text[] NOT NULL,
    wait_seconds integer DEFAULT 0 NOT NULL,
    accepted_findings jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT services_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id),
    CONSTRAINT services_pkey PRIMARY KEY (name),
    CONSTRAINT services_rollout_state_check CHECK ((rollout_state = ANY (ARRAY['rolling'::text, 'paused'::text, 'halted'::text])))
);

CREATE TABLE sessions (
    id uuid NOT NULL,
    user_id uuid NOT NULL,
    refresh_token_hash bytea NOT NULL,
    refresh_sequence integer DEFAULT 1 NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    revoked_at timestamp with time zone,
    revoked_reason text,
    by_password boolean DEFAULT true NOT NULL,
    address inet,
    user_agent text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    refreshed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT sessions_pkey PRIMARY KEY (id),
    CONSTRAINT sessions_user_agent_check CHECK ((length(user_agent) <= 255)),
    CONSTRAINT sessions_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE setup_objects (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    address bytea NOT NULL,
    file text NOT NULL,
    section text NOT NULL,
    parent_id text NOT NULL,
    name text NOT NULL,
    label text NOT NULL,
    object_id text,
    fields_sealed text NOT NULL,
    applied_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT setup_objects_address UNIQUE (business_unit_id, address),
    CONSTRAINT setup_objects_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT setup_objects_pkey PRIMARY KEY (id)
);

CREATE TABLE shared_reads (
    run_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    version_id uuid NOT NULL,
    outputs_sha256 bytea NOT NULL,
    is_from_backend boolean DEFAULT false NOT NULL,
    CONSTRAINT shared_reads_pkey PRIMARY KEY (run_id, workspace_id),
    CONSTRAINT shared_reads_run_id_fkey FOREIGN KEY (run_id) REFERENCES runs(id) ON DELETE CASCADE
);

CREATE TABLE source_uploads (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    status text DEFAULT 'pending'::text NOT NULL,
    error text,
    sha256 bytea,
    size_bytes bigint,
    uploaded_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    is_staged boolean DEFAULT true NOT NULL,
    check_at timestamp with time zone,
    is_speculative boolean DEFAULT false NOT NULL,
    is_provisional boolean DEFAULT false NOT NULL,
    queue_key_id uuid,
    queue_token_prefix text,
    CONSTRAINT source_uploads_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT source_uploads_digest CHECK (((status <> 'uploaded'::text) OR (num_nulls(sha256, size_bytes) = 0))),
    CONSTRAINT source_uploads_pkey PRIMARY KEY (id),
    CONSTRAINT source_uploads_sha256_check CHECK ((length(sha256) = 32)),
    CONSTRAINT source_uploads_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'uploaded'::text, 'refused'::text, 'expired'::text]))),
    CONSTRAINT source_uploads_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE staged_states (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    generation bigint NOT NULL,
    lock_id text NOT NULL,
    created_by uuid NOT NULL,
    key text NOT NULL,
    serial bigint NOT NULL,
    lineage text NOT NULL,
    md5 bytea NOT NULL,
    terraform_version text,
    url_expires_at timestamp with time zone NOT NULL,
    CONSTRAINT staged_states_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES tfstates(business_unit_id, workspace_id) ON DELETE CASCADE,
    CONSTRAINT staged_states_pkey PRIMARY KEY (id)
);

CREATE TABLE state_checks (
    run_id uuid NOT NULL,
    check_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    repo_url text NOT NULL,
    commit_sha text NOT NULL,
    request jsonb NOT NULL,
    report jsonb,
    error text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT state_checks_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT state_checks_pkey PRIMARY KEY (run_id)
);

CREATE TABLE state_consumers (
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    consumer_id uuid NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT state_consumers_business_unit_id_consumer_id_fkey FOREIGN KEY (business_unit_id, consumer_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_consumers_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_consumers_others CHECK ((workspace_id <> consumer_id)),
    CONSTRAINT state_consumers_pkey PRIMARY KEY (workspace_id, consumer_id)
);

CREATE TABLE state_indexes (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    version_id uuid,
    failed_version_id uuid,
    truncated boolean DEFAULT false NOT NULL,
    unreadable text,
    indexed_at timestamp with time zone,
    format integer DEFAULT 1 NOT NULL,
    failed_at timestamp with time zone,
    CONSTRAINT state_indexes_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_indexes_pkey PRIMARY KEY (workspace_id, business_unit_id)
);

CREATE TABLE state_lock_waiters (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    lock_id text NOT NULL,
    lock_info text NOT NULL,
    tries integer DEFAULT 1 NOT NULL,
    first_tried_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    last_tried_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT state_lock_waiters_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_lock_waiters_pkey PRIMARY KEY (workspace_id, lock_id)
);

CREATE TABLE state_pins (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    location jsonb,
    lineage text,
    confirmed_at timestamp with time zone,
    is_chosen boolean DEFAULT false NOT NULL,
    CONSTRAINT state_pins_pkey PRIMARY KEY (workspace_id),
    CONSTRAINT state_pins_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE state_stores (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    aws_account_id uuid,
    azure_subscription_id uuid,
    gcp_project_id uuid,
    bucket text NOT NULL,
    region text,
    storage_account text,
    prefix text,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT state_stores_account CHECK ((num_nonnulls(aws_account_id, azure_subscription_id, gcp_project_id) = 1)),
    CONSTRAINT state_stores_aws CHECK (((aws_account_id IS NULL) = (region IS NULL))),
    CONSTRAINT state_stores_aws_account FOREIGN KEY (business_unit_id, aws_account_id) REFERENCES aws_accounts(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_stores_azure CHECK (((azure_subscription_id IS NULL) = (storage_account IS NULL))),
    CONSTRAINT state_stores_azure_subscription FOREIGN KEY (business_unit_id, azure_subscription_id) REFERENCES azure_subscriptions(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_stores_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT state_stores_gcp CHECK (((prefix IS NULL) OR (gcp_project_id IS NOT NULL))),
    CONSTRAINT state_stores_gcp_project FOREIGN KEY (business_unit_id, gcp_project_id) REFERENCES gcp_projects(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT state_stores_pkey PRIMARY KEY (id),
    CONSTRAINT state_stores_place UNIQUE NULLS NOT DISTINCT (business_unit_id, aws_account_id, azure_subscription_id, gcp_project_id, bucket, region, storage_account, prefix),
    CONSTRAINT state_stores_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE state_uploads (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    generation bigint NOT NULL,
    lock_id text NOT NULL,
    run_id uuid,
    created_by uuid,
    key text NOT NULL,
    serial bigint NOT NULL,
    lineage text NOT NULL,
    md5 bytea NOT NULL,
    sha256 bytea NOT NULL,
    size_bytes bigint NOT NULL,
    terraform_version text,
    opaque boolean DEFAULT false NOT NULL,
    status text DEFAULT 'pending'::text NOT NULL,
    url_expires_at timestamp with time zone NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    store_id uuid,
    CONSTRAINT state_uploads_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES tfstates(business_unit_id, workspace_id) ON DELETE CASCADE,
    CONSTRAINT state_uploads_pkey PRIMARY KEY (id),
    CONSTRAINT state_uploads_status_check CHECK ((status = ANY (ARRAY['pending'::text, 'committed'::text, 'quarantined'::text, 'abandoned'::text]))),
    CONSTRAINT state_uploads_store FOREIGN KEY (business_unit_id, store_id) REFERENCES state_stores(business_unit_id, id) ON DELETE SET NULL (store_id)
);

CREATE TABLE state_versions (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    serial bigint NOT NULL,
    lineage text NOT NULL,
    generation bigint NOT NULL,
    lock_id text,
    md5 bytea NOT NULL,
    sha256 bytea NOT NULL,
    size_bytes bigint NOT NULL,
    key text NOT NULL,
    terraform_version text,
    opaque boolean DEFAULT false NOT NULL,
    run_id uuid,
    created_by uuid,
    rolled_back_from uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    resource_count bigint,
    emptied boolean DEFAULT false NOT NULL,
    contradiction text,
    store_id uuid,
    expired_at timestamp with time zone,
    outputs_sha256 bytea,
    server_started_at timestamp with time zone DEFAULT pg_postmaster_start_time() NOT NULL,
    CONSTRAINT state_versions_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES tfstates(business_unit_id, workspace_id) ON DELETE CASCADE,
    CONSTRAINT state_versions_md5_check CHECK ((length(md5) = 16)),
    CONSTRAINT state_versions_pkey PRIMARY KEY (id),
    CONSTRAINT state_versions_sha256_check CHECK ((length(sha256) = 32)),
    CONSTRAINT state_versions_store FOREIGN KEY (business_unit_id, store_id) REFERENCES state_stores(business_unit_id, id),
    CONSTRAINT state_versions_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE sweep_failures (
    sweep text NOT NULL,
    item text NOT NULL,
    failures bigint DEFAULT 1 NOT NULL,
    error text NOT NULL,
    is_external boolean DEFAULT false NOT NULL,
    first_failed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    retry_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT sweep_failures_pkey PRIMARY KEY (sweep, item)
);

CREATE TABLE sweep_ticks (
    name text NOT NULL,
    last_ok_at timestamp with time zone NOT NULL,
    grace_until timestamp with time zone,
    CONSTRAINT sweep_ticks_pkey PRIMARY KEY (name)
);

CREATE TABLE task_counters (
    business_unit_id uuid NOT NULL,
    kind text NOT NULL,
    attempts_failed bigint NOT NULL,
    dead_lettered bigint NOT NULL,
    leases_expired bigint NOT NULL,
    CONSTRAINT task_counters_pkey PRIMARY KEY (business_unit_id, kind)
);

CREATE TABLE tasks (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    class text NOT NULL,
    kind text NOT NULL,
    subject_id uuid NOT NULL,
    payload jsonb DEFAULT '{}'::jsonb NOT NULL,
    priority integer DEFAULT 100 NOT NULL,
    run_after timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    status text DEFAULT 'queued'::text NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    attempts_max integer NOT NULL,
    lease_token bigint DEFAULT 0 NOT NULL,
    lease_expires_at timestamp with time zone,
    lease_phase text,
    attempt_ends_at timestamp with time zone,
    claimed_by text,
    claimed_at timestamp with time zone,
    cancel_requested_at timestamp with time zone,
    dedupe_key text NOT NULL,
    traceparent text,
    requested_by uuid,
    last_error text,
    replay_of uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    pool_id uuid,
    profile text,
    CONSTRAINT tasks_attempts_max_check CHECK ((attempts_max > 0)),
    CONSTRAINT tasks_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT tasks_class_check CHECK ((class = ANY (
CASE
    WHEN (pool_id IS NULL) THEN '{executor,short}'::text[]
    ELSE '{agent}'::text[]
END))) NOT VALID,
    CONSTRAINT tasks_lease_phase_check CHECK ((lease_phase = ANY (ARRAY['launching'::text, 'live'::text, 'unresponsive'::text]))),
    CONSTRAINT tasks_no_kind_marker CHECK (((kind <> ALL ('{repository_discover,workspace_branches,approval_carry_over,infracost_test,inventory_keyless_scan}'::text[])) OR (NOT (payload ?| '{read,auto_approve,aws_prices,self_test}'::text[])))) NOT VALID,
    CONSTRAINT tasks_pkey PRIMARY KEY (id),
    CONSTRAINT tasks_running_has_lease CHECK (((status = 'running'::text) = (lease_expires_at IS NOT NULL))),
    CONSTRAINT tasks_status_check CHECK ((status = ANY (ARRAY['queued'::text, 'running'::text])))
);

CREATE TABLE team_groups (
    business_unit_id uuid NOT NULL,
    team_id uuid NOT NULL,
    group_name text NOT NULL,
    CONSTRAINT team_groups_business_unit_id_team_id_fkey FOREIGN KEY (business_unit_id, team_id) REFERENCES teams(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT team_groups_pkey PRIMARY KEY (team_id, group_name)
);

CREATE TABLE team_users (
    business_unit_id uuid NOT NULL,
    team_id uuid NOT NULL,
    user_id uuid NOT NULL,
    CONSTRAINT team_users_business_unit_id_team_id_fkey FOREIGN KEY (business_unit_id, team_id) REFERENCES teams(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT team_users_pkey PRIMARY KEY (team_id, user_id),
    CONSTRAINT team_users_user_id_business_unit_id_fkey FOREIGN KEY (user_id, business_unit_id) REFERENCES memberships(user_id, business_unit_id) ON DELETE CASCADE
);

CREATE TABLE teams (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    description text DEFAULT ''::text NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT teams_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT teams_pkey PRIMARY KEY (id),
    CONSTRAINT teams_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE terraform_login_codes (
    user_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    session_id uuid NOT NULL,
    code_hash bytea NOT NULL,
    challenge bytea NOT NULL,
    redirect_uri text NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    CONSTRAINT terraform_login_codes_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT terraform_login_codes_challenge_check CHECK ((length(challenge) = 32)),
    CONSTRAINT terraform_login_codes_code_hash_check CHECK ((length(code_hash) = 32)),
    CONSTRAINT terraform_login_codes_code_hash_key UNIQUE (code_hash),
    CONSTRAINT terraform_login_codes_pkey PRIMARY KEY (user_id),
    CONSTRAINT terraform_login_codes_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE tfstates (
    workspace_id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    head_version_id uuid,
    head_serial bigint,
    head_lineage text,
    head_key text,
    head_size_bytes bigint,
    head_md5 bytea,
    head_sha256 bytea,
    generation bigint DEFAULT 0 NOT NULL,
    lock_id text,
    lock_info text,
    lock_run_id uuid,
    lock_executor_id uuid,
    lock_user_id uuid,
    locked_at timestamp with time zone,
    last_lock_id text,
    last_lock_generation bigint,
    accept_next_lineage boolean DEFAULT false NOT NULL,
    head_resource_count bigint,
    head_store_id uuid,
    retention_checked_at timestamp with time zone,
    adopted_from text,
    adopted_lineage text,
    adopted_serial bigint,
    lost_lock_id text,
    lost_lock_version_id uuid,
    written_names text,
    CONSTRAINT tfstates_head CHECK ((num_nonnulls(head_version_id, head_serial, head_lineage, head_key, head_size_bytes, head_md5, head_sha256) = ANY (ARRAY[0, 7]))),
    CONSTRAINT tfstates_lock CHECK (((lock_id IS NULL) = (lock_info IS NULL))),
    CONSTRAINT tfstates_pkey PRIMARY KEY (workspace_id, business_unit_id),
    CONSTRAINT tfstates_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE tickets (
    ticket_hash bytea NOT NULL,
    business_unit_id uuid NOT NULL,
    executor_id uuid NOT NULL,
    nonce_hash bytea,
    traded_at timestamp with time zone,
    voided_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT tickets_business_unit_id_executor_id_fkey FOREIGN KEY (business_unit_id, executor_id) REFERENCES executors(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT tickets_executor UNIQUE (executor_id),
    CONSTRAINT tickets_pkey PRIMARY KEY (ticket_hash),
    CONSTRAINT tickets_ticket_hash_check CHECK ((length(ticket_hash) = 32))
);

CREATE TABLE touched_resources (
    business_unit_id uuid NOT NULL,
    run_id uuid NOT NULL,
    address text NOT NULL,
    action text NOT NULL,
    resource_id text,
    reported_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT touched_resources_business_unit_id_run_id_fkey FOREIGN KEY (business_unit_id, run_id) REFERENCES runs(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT touched_resources_pkey PRIMARY KEY (run_id, address)
);

CREATE TABLE unit_config (
    business_unit_id uuid NOT NULL,
    key text NOT NULL,
    id uuid NOT NULL,
    value jsonb,
    sealed text,
    version integer DEFAULT 0 NOT NULL,
    updated_by uuid,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    is_set boolean GENERATED ALWAYS AS (((value IS NOT NULL) OR (sealed IS NOT NULL))) STORED NOT NULL,
    CONSTRAINT unit_config_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT unit_config_id UNIQUE (business_unit_id, id),
    CONSTRAINT unit_config_key_check CHECK (((length(key) >= 1) AND (length(key) <= 100))),
    CONSTRAINT unit_config_one_value CHECK (((value IS NULL) OR (sealed IS NULL))),
    CONSTRAINT unit_config_pkey PRIMARY KEY (business_unit_id, key)
);

CREATE TABLE unit_config_history (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    key text NOT NULL,
    version integer NOT NULL,
    change text NOT NULL,
    is_secret boolean NOT NULL,
    old_value jsonb,
    new_value jsonb,
    changed_by uuid,
    changed_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT unit_config_history_change_check CHECK ((change = ANY (ARRAY['set'::text, 'replaced'::text, 'deleted'::text]))),
    CONSTRAINT unit_config_history_key FOREIGN KEY (business_unit_id, key) REFERENCES unit_config(business_unit_id, key),
    CONSTRAINT unit_config_history_no_secret CHECK (((NOT is_secret) OR ((old_value IS NULL) AND (new_value IS NULL)))),
    CONSTRAINT unit_config_history_pkey PRIMARY KEY (id),
    CONSTRAINT unit_config_history_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE unknown_releases (
    cluster_id uuid NOT NULL,
    namespace text NOT NULL,
    release_name text NOT NULL,
    first_seen_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    last_seen_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT unknown_releases_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE,
    CONSTRAINT unknown_releases_pkey PRIMARY KEY (cluster_id, namespace, release_name)
);

CREATE TABLE user_group_claims (
    user_id uuid NOT NULL,
    status text NOT NULL,
    received_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT user_group_claims_pkey PRIMARY KEY (user_id),
    CONSTRAINT user_group_claims_status_check CHECK ((status = ANY (ARRAY['complete'::text, 'truncated'::text, 'missing'::text, 'omitted'::text]))),
    CONSTRAINT user_group_claims_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE user_groups (
    user_id uuid NOT NULL,
    group_name text NOT NULL,
    CONSTRAINT user_groups_pkey PRIMARY KEY (user_id, group_name),
    CONSTRAINT user_groups_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

CREATE TABLE user_presence (
    user_id uuid NOT NULL,
    viewed_unit_id uuid,
    last_seen_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT user_presence_pkey PRIMARY KEY (user_id),
    CONSTRAINT user_presence_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE,
    CONSTRAINT user_presence_viewed_unit_id_fkey FOREIGN KEY (viewed_unit_id) REFERENCES business_units(id)
);

CREATE TABLE users (
    id uuid NOT NULL,
    email text NOT NULL,
    display_name text,
    password_hash text,
    must_change_password boolean DEFAULT false NOT NULL,
    password_set_by uuid,
    is_superadmin boolean DEFAULT false NOT NULL,
    disabled_at timestamp with time zone,
    token_generation integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    oidc_issuer text,
    oidc_subject text,
    superadmin_by_group boolean DEFAULT false NOT NULL,
    has_password boolean GENERATED ALWAYS AS ((password_hash IS NOT NULL)) STORED NOT NULL,
    oidc_client_id text,
    confirmed_at timestamp with time zone,
    suspended_at timestamp with time zone,
    CONSTRAINT users_email UNIQUE (email),
    CONSTRAINT users_email_check CHECK (((email = lower(email)) AND ((length(email) >= 3) AND (length(email) <= 255)))),
    CONSTRAINT users_oidc UNIQUE (oidc_issuer, oidc_subject),
    CONSTRAINT users_oidc_issuer_check CHECK (((length(oidc_issuer) >= 1) AND (length(oidc_issuer) <= 2048))),
    CONSTRAINT users_oidc_subject_check CHECK (((length(oidc_subject) >= 1) AND (length(oidc_subject) <= 255))),
    CONSTRAINT users_oidc_whole CHECK (((oidc_issuer IS NULL) = (oidc_subject IS NULL))),
    CONSTRAINT users_password_set_by_fkey FOREIGN KEY (password_set_by) REFERENCES users(id) ON DELETE SET NULL,
    CONSTRAINT users_pkey PRIMARY KEY (id),
    CONSTRAINT users_superadmin_by_group CHECK ((is_superadmin OR (NOT superadmin_by_group)))
);

CREATE TABLE variable_set_workspaces (
    business_unit_id uuid NOT NULL,
    variable_set_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT variable_set_workspaces_business_unit_id_variable_set_id_fkey FOREIGN KEY (business_unit_id, variable_set_id) REFERENCES variable_sets(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT variable_set_workspaces_business_unit_id_workspace_id_fkey FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT variable_set_workspaces_pkey PRIMARY KEY (variable_set_id, workspace_id)
);

CREATE TABLE variable_sets (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    description text,
    priority integer DEFAULT 0 NOT NULL,
    all_workspaces boolean DEFAULT false NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT variable_sets_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT variable_sets_name UNIQUE (business_unit_id, name),
    CONSTRAINT variable_sets_name_check CHECK (((length(name) >= 1) AND (length(name) <= 255))),
    CONSTRAINT variable_sets_pkey PRIMARY KEY (id),
    CONSTRAINT variable_sets_priority_check CHECK (((priority >= 0) AND (priority <= 1000))),
    CONSTRAINT variable_sets_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE variables (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    variable_set_id uuid,
    workspace_id uuid,
    owner_id uuid GENERATED ALWAYS AS (COALESCE(workspace_id, variable_set_id, business_unit_id)) STORED NOT NULL,
    key text NOT NULL,
    value_sealed text NOT NULL,
    value_bytes integer NOT NULL,
    is_secret boolean NOT NULL,
    is_hcl boolean NOT NULL,
    description text,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    category text DEFAULT 'terraform'::text NOT NULL,
    assigned_names text[],
    CONSTRAINT variables_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT variables_category CHECK (((category = 'terraform'::text) OR ((category = 'env'::text) AND (NOT is_hcl)))) NOT VALID,
    CONSTRAINT variables_key_check CHECK ((((length(key) >= 1) AND (length(key) <= 255)) AND (strpos(key, '='::text) = 0))) NOT VALID,
    CONSTRAINT variables_one_owner CHECK (((variable_set_id IS NULL) OR (workspace_id IS NULL))),
    CONSTRAINT variables_pkey PRIMARY KEY (id),
    CONSTRAINT variables_set FOREIGN KEY (business_unit_id, variable_set_id) REFERENCES variable_sets(business_unit_id, id) ON DELETE CASCADE,
    CONSTRAINT variables_unit UNIQUE (business_unit_id, id),
    CONSTRAINT variables_value_bytes_check CHECK (((value_bytes >= 0) AND (value_bytes <= 65536))),
    CONSTRAINT variables_workspace FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces(business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE warm_executors (
    slot integer NOT NULL,
    launch_id uuid,
    ticket_hash bytea,
    revision bytea NOT NULL,
    epoch integer NOT NULL,
    handle text,
    launched_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    last_seen_at timestamp with time zone,
    failures integer DEFAULT 0 NOT NULL,
    error text,
    retry_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    CONSTRAINT warm_executors_pkey PRIMARY KEY (slot)
);

CREATE TABLE workspace_evidence (
    workspace_id uuid NOT NULL,
    version text NOT NULL,
    subjects uuid[] NOT NULL,
    drift jsonb NOT NULL,
    health jsonb NOT NULL,
    last_run jsonb NOT NULL,
    CONSTRAINT workspace_evidence_pkey PRIMARY KEY (workspace_id)
);

CREATE TABLE workspace_run_kinds (
    status text NOT NULL,
    command text NOT NULL,
    trigger_source text NOT NULL,
    workspace_id uuid NOT NULL
);

CREATE TABLE workspaces (
    id uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    name text NOT NULL,
    kind text DEFAULT 'terraform'::text NOT NULL,
    environment text NOT NULL,
    aws_account_id text NOT NULL,
    region text NOT NULL,
    repo_url text NOT NULL,
    repo_ref text DEFAULT 'main'::text NOT NULL,
    tf_working_dir text DEFAULT '.'::text NOT NULL,
    tool text DEFAULT 'terraform'::text NOT NULL,
    tool_version text,
    tags jsonb DEFAULT '{}'::jsonb NOT NULL,
    state_writes text DEFAULT 'runs_only'::text NOT NULL,
    webhook_enabled boolean DEFAULT false NOT NULL,
    state_aws_account_id text,
    azure_subscription_id text,
    gcp_project_id text,
    cluster_id uuid,
    path_status text DEFAULT 'unknown'::text NOT NULL,
    path_checked_at timestamp with time zone,
    drift_status text DEFAULT 'unknown'::text NOT NULL,
    active_run_id uuid,
    blocked_at timestamp with time zone,
    blocked_reason text,
    blocked_run_id uuid,
    version integer DEFAULT 1 NOT NULL,
    created_by uuid,
    created_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    updated_at timestamp with time zone DEFAULT plumbline_now() NOT NULL,
    state_backend text DEFAULT 'automatic'::text NOT NULL,
    locked_at timestamp with time zone,
    locked_by uuid,
    locked_who text,
    locked_reason text,
    drift_checked_at timestamp with time zone,
    is_drift_stale boolean DEFAULT false NOT NULL,
    instance_id uuid,
    var_files jsonb DEFAULT '[]'::jsonb NOT NULL,
    terraform_workspace text,
    repository_id uuid,
    linked_url text,
    apply_mode text DEFAULT 'after_merge'::text NOT NULL,
    trigger_paths text[] DEFAULT '{}'::text[] NOT NULL,
    depends_on uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    fingerprint bytea,
    push_run_id uuid,
    held_by_pull_request_id uuid,
    helm_release jsonb,
    seen_commit text,
    seen_fingerprint bytea,
    same_inputs_commit text,
    proposed_by uuid,
    proposed_with jsonb,
    predates_chart_scan boolean DEFAULT false NOT NULL,
    executor_profile text,
    state_mode text DEFAULT 'managed'::text NOT NULL,
    backend_config text[] DEFAULT '{}'::text[] NOT NULL,
    wrapper text,
    unaccepted_run_id uuid,
    aws_profiles jsonb DEFAULT '{}'::jsonb NOT NULL,
    environment_guessed boolean DEFAULT false NOT NULL,
    selector_name text,
    declares_state boolean DEFAULT false NOT NULL,
    description text,
    uploads text,
    execution_mode text DEFAULT 'remote'::text NOT NULL,
    module_usage_run_id uuid,
    former_names text[] DEFAULT '{}'::text[] NOT NULL,
    retargeted_at timestamp with time zone,
    shares_outputs_with_unit boolean DEFAULT false NOT NULL,
    variant jsonb,
    build_command text,
    terragrunt_version text,
    newer_state_key text,
    pool_id uuid,
    imported_location text,
    is_unconfirmed boolean DEFAULT false NOT NULL,
    is_retired boolean DEFAULT false NOT NULL,
    identity_tokens jsonb DEFAULT '{}'::jsonb NOT NULL,
    early_diff boolean DEFAULT false NOT NULL,
    seen_changed_at timestamp with time zone,
    programs jsonb DEFAULT '{}'::jsonb NOT NULL,
    build_credentials boolean DEFAULT false NOT NULL,
    unmatched_state text,
    has_named_checkout boolean DEFAULT true NOT NULL,
    atlantis_project jsonb,
    pull_request_plans text DEFAULT 'automatic'::text NOT NULL,
    declared_upstream text[] DEFAULT '{}'::text[] NOT NULL,
    applies_begun bigint DEFAULT 0 NOT NULL,
    states_reported_until timestamp with time zone,
    compared_block_at timestamp with time zone,
    compared_server_at timestamp with time zone DEFAULT pg_postmaster_start_time() NOT NULL,
    CONSTRAINT workspaces_active_run FOREIGN KEY (business_unit_id, active_run_id) REFERENCES runs(business_unit_id, id) DEFERRABLE INITIALLY DEFERRED,
    CONSTRAINT workspaces_azure_subscription FOREIGN KEY (business_unit_id, azure_subscription_id) REFERENCES azure_subscriptions(business_unit_id, subscription_id),
    CONSTRAINT workspaces_blocked CHECK (((blocked_at IS NULL) = (blocked_reason IS NULL))),
    CONSTRAINT workspaces_business_unit_id_fkey FOREIGN KEY (business_unit_id) REFERENCES business_units(id),
    CONSTRAINT workspaces_cluster FOREIGN KEY (business_unit_id, cluster_id) REFERENCES clusters(business_unit_id, id),
    CONSTRAINT workspaces_drift_status_check CHECK ((drift_status = ANY (ARRAY['clean'::text, 'drifted'::text, 'unknown'::text]))),
    CONSTRAINT workspaces_gcp_project FOREIGN KEY (business_unit_id, gcp_project_id) REFERENCES gcp_projects(business_unit_id, project_id),
    CONSTRAINT workspaces_kind_check CHECK ((kind = ANY (ARRAY['terraform'::text, 'helm'::text]))),
    CONSTRAINT workspaces_locked CHECK ((num_nonnulls(locked_at, locked_by, locked_who, locked_reason) = ANY (ARRAY[0, 4]))),
    CONSTRAINT workspaces_name_check CHECK ((name ~ '^[a-zA-Z0-9][a-zA-Z0-9_./-]{0,254}$'::text)),
    CONSTRAINT workspaces_path_status_check CHECK ((path_status = ANY (ARRAY['ok'::text, 'orphaned'::text, 'unknown'::text]))),
    CONSTRAINT workspaces_pkey PRIMARY KEY (id),
    CONSTRAINT workspaces_pool FOREIGN KEY (business_unit_id, pool_id) REFERENCES agent_pools(business_unit_id, id) NOT VALID,
    CONSTRAINT workspaces_state_aws_account FOREIGN KEY (business_unit_id, state_aws_account_id) REFERENCES aws_accounts(business_unit_id, account_id),
    CONSTRAINT workspaces_state_backend CHECK ((state_backend = ANY (ARRAY['automatic'::text, 'platform'::text, 's3'::text, 'azureblob'::text, 'gcs'::text]))),
    CONSTRAINT workspaces_state_writes_check CHECK ((state_writes = ANY (ARRAY['runs_only'::text, 'runs_and_people'::text]))),
    CONSTRAINT workspaces_tool_check CHECK ((tool = ANY (ARRAY['terraform'::text, 'tofu'::text]))),
    CONSTRAINT workspaces_unit UNIQUE (business_unit_id, id)
);

CREATE INDEX agents_of_pool ON public.agents USING btree (pool_id, token_id);

CREATE INDEX api_key_workspaces_workspace ON public.api_key_workspaces USING btree (workspace_id);

CREATE INDEX api_keys_superseded_by ON public.api_keys USING btree (superseded_by_id) WHERE (superseded_by_id IS NOT NULL);

CREATE INDEX api_keys_trust_rule ON public.api_keys USING btree (trust_rule_id, expires_at) WHERE (trust_rule_id IS NOT NULL);

CREATE INDEX api_keys_user ON public.api_keys USING btree (user_id);

CREATE INDEX apply_progress_unindexed ON public.apply_progress USING btree (run_id, revision) WHERE (indexed_revision IS DISTINCT FROM revision);

CREATE INDEX approval_rule_teams_team ON public.approval_rule_teams USING btree (team_id);

CREATE INDEX artifacts_blob ON public.artifacts USING btree (blob_id);

CREATE INDEX audit_checkpoints_unstored ON public.audit_checkpoints USING btree (sequence) WHERE (stored_at IS NULL);

CREATE INDEX audit_entries_by_kind ON public.audit_entries USING btree (audit_key(chain_id, 'kind'::text), audit_key(chain_id, ((action || ' '::text) || resource_type)), created_at);

CREATE INDEX audit_entries_by_resource ON public.audit_entries USING btree (audit_key(chain_id, resource_id), audit_key(chain_id, (((action || ' '::text) || resource_type) || COALESCE((user_id)::text, ''::text))), created_at);

CREATE INDEX audit_entries_by_time ON public.audit_entries USING btree (audit_key(chain_id, ''::text), created_at);

CREATE INDEX audit_entries_by_user ON public.audit_entries USING btree (audit_key(chain_id, (user_id)::text), audit_key(chain_id, ((action || ' '::text) || resource_type)), created_at) WHERE (user_id IS NOT NULL);

CREATE INDEX audit_entries_by_workspace ON public.audit_entries USING btree (workspace_id, audit_key(chain_id, ((action || ' '::text) || resource_type)), created_at) WHERE (workspace_id IS NOT NULL);

CREATE INDEX audit_entries_by_workspace_resource ON public.audit_entries USING btree (audit_key(workspace_id, resource_id), audit_key(chain_id, (((action || ' '::text) || resource_type) || COALESCE((user_id)::text, ''::text))), created_at) WHERE (audit_key(workspace_id, resource_id) IS NOT NULL);

CREATE INDEX audit_entries_by_workspace_user ON public.audit_entries USING btree (audit_key(workspace_id, (user_id)::text), audit_key(chain_id, ((action || ' '::text) || resource_type)), created_at) WHERE (audit_key(workspace_id, (user_id)::text) IS NOT NULL);

CREATE INDEX audit_entries_run ON public.audit_entries USING btree (run_id, sequence DESC) WHERE (run_id IS NOT NULL);

CREATE INDEX blobs_pending ON public.blobs USING btree (upload_expires_at) WHERE (committed_at IS NULL);

CREATE INDEX blobs_run_artifacts ON public.blobs USING btree (split_part(key, '/'::text, 5), created_at) WHERE ((key ~~ 'runs/%'::text) AND (key !~~ 'runs/%/logs/%'::text));

CREATE INDEX blobs_run_logs ON public.blobs USING btree (created_at) WHERE (key ~~ 'runs/%/logs/%'::text);

CREATE INDEX blobs_to_compress ON public.blobs USING btree (created_at) WHERE ((stored_bytes IS NULL) AND (committed_at IS NOT NULL) AND (size_bytes >= 4096) AND (split_part(key, '/'::text, 5) = ANY (ARRAY['plan_json'::text, 'plan_json_redacted'::text])));

CREATE INDEX blobs_to_discard ON public.blobs USING btree (discard_at) WHERE (discard_at IS NOT NULL);

CREATE INDEX changelog_entries_by_date ON public.changelog_entries USING btree (business_unit_id, date DESC, id DESC) WHERE (deleted_at IS NULL);

CREATE INDEX ci_trust_rule_workspaces_workspace ON public.ci_trust_rule_workspaces USING btree (workspace_id);

CREATE INDEX ci_trust_rules_issuer ON public.ci_trust_rules USING btree (issuer);

CREATE INDEX cloud_assets_by_status ON public.cloud_assets USING btree (business_unit_id, iac_status, id DESC);

CREATE INDEX cloud_assets_of_unit ON public.cloud_assets USING btree (business_unit_id, id DESC);

CREATE INDEX clusters_of_aws_account ON public.clusters USING btree (business_unit_id, aws_account_id) WHERE (aws_account_id IS NOT NULL);

CREATE INDEX delivered_secrets_due ON public.delivered_secrets USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX delivered_secrets_of_instance ON public.delivered_secrets USING btree (instance_id);

CREATE INDEX deliveries_by_age ON public.deliveries USING btree (created_at) WHERE (sender_account IS NULL);

CREATE INDEX deliveries_by_commit ON public.deliveries USING btree (repository_id, commit_sha);

CREATE INDEX deliveries_of_repository ON public.deliveries USING btree (repository_id, created_at);

CREATE INDEX deliveries_of_unit ON public.deliveries USING btree (business_unit_id, id DESC);

CREATE INDEX deployed_secrets_of_workspace ON public.deployed_secrets USING btree (workspace_id);

CREATE INDEX deployed_secrets_unseen ON public.deployed_secrets USING btree (unseen_since) WHERE (unseen_since IS NOT NULL);

CREATE INDEX drift_acceptances_workspace ON public.drift_acceptances USING btree (workspace_id);

CREATE INDEX drift_additions_unit ON public.drift_additions USING btree (business_unit_id);

CREATE INDEX drift_repairs_workspace ON public.drift_repairs USING btree (workspace_id, run_id DESC);

CREATE INDEX executors_alive ON public.executors USING btree (status) WHERE (status <> 'stopped'::text);

CREATE INDEX executors_of_agent ON public.executors USING btree (agent_id) WHERE ((agent_id IS NOT NULL) AND (status <> 'stopped'::text));

CREATE UNIQUE INDEX executors_run_password ON public.executors USING btree (run_password_hash);

CREATE INDEX executors_subject ON public.executors USING btree (subject_id);

CREATE INDEX executors_to_expire ON public.executors USING btree (COALESCE(stopped_at, launched_at)) WHERE (status = 'stopped'::text);

CREATE UNIQUE INDEX executors_token ON public.executors USING btree (token_hash);

CREATE INDEX finished_tasks_age ON public.finished_tasks USING btree (finished_at);

CREATE INDEX finished_tasks_subject ON public.finished_tasks USING btree (subject_id);

CREATE INDEX finished_tasks_unit ON public.finished_tasks USING btree (business_unit_id, id);

CREATE INDEX finished_tasks_with_login ON public.finished_tasks USING btree (finished_at) WHERE ((payload ->> 'login_sealed'::text) IS NOT NULL);

CREATE INDEX former_states_of_unit ON public.former_states USING btree (business_unit_id);

CREATE INDEX gate_baseline_entries_of_workspace ON public.gate_baseline_entries USING btree (workspace_id, id);

CREATE INDEX gate_waivers_in_force ON public.gate_waivers USING btree (business_unit_id, expires_at);

CREATE INDEX grants_by_team ON public.grants USING btree (team_id);

CREATE INDEX grants_by_unit ON public.grants USING btree (business_unit_id, id);

CREATE INDEX grants_by_user ON public.grants USING btree (user_id, business_unit_id);

CREATE INDEX idempotency_keys_expiry ON public.idempotency_keys USING btree (expires_at);

CREATE INDEX instance_events_of ON public.instance_events USING btree (instance_id, id DESC);

CREATE INDEX instances_by_short_id ON public.instances USING btree ("right"((id)::text, 6));

CREATE INDEX instances_expiring ON public.instances USING btree (expires_at) WHERE (status = ANY (ARRAY['ready'::text, 'failed'::text]));

CREATE INDEX instances_live ON public.instances USING btree (service, size, installed_digest) WHERE (status = 'ready'::text);

CREATE UNIQUE INDEX instances_name ON public.instances USING btree (business_unit_id, COALESCE(name, release_name)) WHERE (status <> 'deleted'::text);

CREATE INDEX instances_of_cluster ON public.instances USING btree (cluster_id) WHERE (status <> 'deleted'::text);

CREATE INDEX instances_of_unit ON public.instances USING btree (business_unit_id, id DESC);

CREATE INDEX instances_removing ON public.instances USING btree (status_changed_at) WHERE (status = 'deleting'::text);

CREATE INDEX instances_to_refresh ON public.instances USING btree (refresh_at) WHERE ((status = 'ready'::text) AND (refresh_at IS NOT NULL));

CREATE INDEX instances_to_warn ON public.instances USING btree (expiry_warning_at) WHERE (status = ANY (ARRAY['ready'::text, 'failed'::text]));

CREATE INDEX instances_upgraded ON public.instances USING btree (service) WHERE (upgraded_at IS NOT NULL);

CREATE INDEX inventory_counts_of_unit ON public.inventory_counts USING btree (business_unit_id);

CREATE UNIQUE INDEX issuer_keys_next ON public.issuer_keys USING btree ((1)) WHERE (signs_since IS NULL);

CREATE UNIQUE INDEX issuer_keys_signing ON public.issuer_keys USING btree ((1)) WHERE ((signs_since IS NOT NULL) AND (retired_at IS NULL));

CREATE UNIQUE INDEX jwt_secrets_signing ON public.jwt_secrets USING btree ((1)) WHERE (retired_at IS NULL);

CREATE INDEX managed_members_digest ON public.managed_members USING btree (business_unit_id, digest);

CREATE INDEX memberships_unit ON public.memberships USING btree (business_unit_id);

CREATE INDEX module_archives_by_module ON public.module_archives USING btree (module_id);

CREATE UNIQUE INDEX modules_address ON public.modules USING btree (business_unit_id, lower(name), provider);

CREATE INDEX object_removals_due ON public.object_removals USING btree (class, released_at) WHERE (store_id IS NULL);

CREATE INDEX object_removals_due_in_store ON public.object_removals USING btree (store_id, class, released_at) WHERE (store_id IS NOT NULL);

CREATE INDEX oidc_sign_ins_age ON public.oidc_sign_ins USING btree (created_at);

CREATE INDEX oidc_sign_ins_session ON public.oidc_sign_ins USING btree (session_id);

CREATE INDEX oidc_sign_ins_user ON public.oidc_sign_ins USING btree (user_id);

CREATE INDEX platform_config_history_key ON public.platform_config_history USING btree (key, id DESC);

CREATE UNIQUE INDEX policies_name ON public.policies USING btree (business_unit_id, name) WHERE (deleted_at IS NULL);

CREATE INDEX progress_entries_page ON public.progress_entries USING btree (blob_id, status_rank, "position");

CREATE INDEX promotions_of_target ON public.promotions USING btree (target_id);

CREATE INDEX pull_request_proposals_of_workspace ON public.pull_request_proposals USING btree (workspace_id);

CREATE INDEX pull_request_runs_of_workspace ON public.pull_request_runs USING btree (workspace_id, run_id);

CREATE INDEX pull_request_workspaces_of_workspace ON public.pull_request_workspaces USING btree (workspace_id);

CREATE INDEX pull_requests_by_head ON public.pull_requests USING btree (repository_id, head_sha);

CREATE INDEX pull_requests_by_merge ON public.pull_requests USING btree (repository_id, merge_commit_sha);

CREATE INDEX pull_requests_by_words ON public.pull_requests USING gin (to_tsvector('simple'::regconfig, regexp_replace(title, '[[:punct:]]+'::text, ' '::text, 'g'::text)));

CREATE INDEX pull_requests_of_unit ON public.pull_requests USING btree (business_unit_id, id DESC);

CREATE INDEX pull_requests_open ON public.pull_requests USING btree (id) WHERE (status = 'open'::text);

CREATE INDEX quarantined_states_expired ON public.quarantined_states USING btree (id) WHERE (expired_at IS NOT NULL);

CREATE INDEX quarantined_states_key ON public.quarantined_states USING btree (key);

CREATE INDEX quarantined_states_of_workspace ON public.quarantined_states USING btree (workspace_id, id DESC);

CREATE INDEX quarantined_states_store ON public.quarantined_states USING btree (store_id) WHERE (store_id IS NOT NULL);

CREATE INDEX rehearsal_workspaces_of_workspace ON public.rehearsal_workspaces USING btree (workspace_id);

CREATE INDEX rehearsal_workspaces_waiting ON public.rehearsal_workspaces USING btree (business_unit_id, rehearsal_id, workspace_id) WHERE ((run_id IS NULL) AND (findings IS NULL));

CREATE UNIQUE INDEX rekeys_running ON public.rekeys USING btree (status) WHERE (status = 'running'::text);

CREATE INDEX run_additions_workspace ON public.run_additions USING btree (workspace_id);

CREATE INDEX run_comments_of_run ON public.run_comments USING btree (run_id, id);

CREATE INDEX run_steps_to_compact ON public.run_steps USING btree (run_id) WHERE ((log_bytes > 0) AND (log_blob_id IS NULL));

CREATE INDEX runs_applied ON public.runs USING btree (workspace_id, completed_at DESC) WHERE ((apply_begun_at IS NOT NULL) OR (status = 'applied'::text));

CREATE INDEX runs_before_merge ON public.runs USING btree (commit_sha, id) WHERE ((head_ref IS NOT NULL) AND (command = 'apply'::text));

CREATE INDEX runs_by_completion ON public.runs USING btree (business_unit_id, completed_at) WHERE (completed_at IS NOT NULL);

CREATE INDEX runs_by_pull_request ON public.runs USING btree (pull_request_id, id DESC) WHERE (pull_request_id IS NOT NULL);

CREATE INDEX runs_by_short_id ON public.runs USING btree ("right"((id)::text, 6));

CREATE INDEX runs_by_status ON public.runs USING btree (business_unit_id, status, command, trigger_source, id) INCLUDE (workspace_id);

CREATE INDEX runs_by_time ON public.runs USING btree (business_unit_id, created_at);

CREATE INDEX runs_by_upload ON public.runs USING btree (upload_id) WHERE (upload_id IS NOT NULL);

CREATE INDEX runs_by_user ON public.runs USING btree (triggered_by, business_unit_id, status, command, trigger_source, id) INCLUDE (workspace_id) WHERE (triggered_by IS NOT NULL);

CREATE INDEX runs_by_words ON public.runs USING gin (to_tsvector('simple'::regconfig, regexp_replace(((((((COALESCE(message, ''::text) || ' '::text) || COALESCE(commit_subject, ''::text)) || ' '::text) || branch) || ' '::text) || COALESCE(commit_sha, ''::text)), '[[:punct:]]+'::text, ' '::text, 'g'::text)), (ARRAY["left"((id)::text, 5), (workspace_id)::text, status, command, trigger_source]));

CREATE INDEX runs_checks_under_way ON public.runs USING btree (workspace_id) WHERE ((command = 'drift'::text) AND (status = ANY (ARRAY['pending'::text, 'running'::text, 'planning'::text])));

CREATE INDEX runs_failed_applies ON public.runs USING btree (workspace_id, id DESC) WHERE ((status = 'failed'::text) AND (apply_begun_at IS NOT NULL));

CREATE INDEX runs_gated ON public.runs USING btree (workspace_id, id DESC) WHERE (command <> 'drift'::text);

CREATE INDEX runs_held ON public.runs USING btree (business_unit_id) WHERE (waiting AND (hold_reason IS NOT NULL));

CREATE INDEX runs_not_begun ON public.runs USING btree (plan_expires_at) WHERE ((status = 'applying'::text) AND (apply_begun_at IS NULL));

CREATE INDEX runs_of_unit ON public.runs USING btree (business_unit_id, id DESC);

CREATE INDEX runs_of_workspace ON public.runs USING btree (workspace_id, id DESC);

CREATE INDEX runs_of_workspace_by_status ON public.runs USING btree (workspace_id, status, command, trigger_source, id) INCLUDE (triggered_by, status_reason);

CREATE INDEX runs_rejected ON public.runs USING btree (workspace_id, id DESC) WHERE (status_reason = 'rejected'::text);

CREATE INDEX runs_saved ON public.runs USING btree (plan_expires_at) WHERE ((status = 'planned'::text) AND (completed_at IS NULL));

CREATE INDEX runs_saved_by_clients ON public.runs USING btree (workspace_id, id) WHERE (remote @> '{"is_saved": true}'::jsonb);

CREATE INDEX runs_to_expire ON public.runs USING btree (retention_kind(command, status, has_changes, apply_begun_at), COALESCE(retained_since, completed_at)) WHERE ((completed_at IS NOT NULL) AND (details_expired_at IS NULL));

CREATE INDEX runs_unapproved ON public.runs USING btree (plan_expires_at) WHERE (status = 'awaiting_approval'::text);

CREATE INDEX runs_unfinished_of_pool ON public.runs USING btree (pool_id) WHERE ((pool_id IS NOT NULL) AND (completed_at IS NULL));

CREATE INDEX runs_waiting_for_workspace ON public.runs USING btree (workspace_id, id) WHERE waiting;

CREATE INDEX runs_with_values ON public.runs USING btree (completed_at) WHERE ((completed_at IS NOT NULL) AND ((variables_sealed IS NOT NULL) OR (pinned_variables_sealed IS NOT NULL)));

CREATE INDEX schedules_due ON public.schedules USING btree (next_due_at) WHERE (next_due_at IS NOT NULL);

CREATE INDEX sessions_user ON public.sessions USING btree (user_id, id);

CREATE INDEX setup_objects_by_object ON public.setup_objects USING btree (object_id);

CREATE INDEX source_uploads_due ON public.source_uploads USING btree (check_at) WHERE (check_at IS NOT NULL);

CREATE INDEX staged_states_workspace ON public.staged_states USING btree (workspace_id);

CREATE INDEX state_checks_of_unit ON public.state_checks USING btree (business_unit_id, check_id);

CREATE INDEX state_consumers_consumer ON public.state_consumers USING btree (business_unit_id, consumer_id);

CREATE INDEX state_stores_of_aws_account ON public.state_stores USING btree (aws_account_id) WHERE (aws_account_id IS NOT NULL);

CREATE INDEX state_stores_of_azure_subscription ON public.state_stores USING btree (azure_subscription_id) WHERE (azure_subscription_id IS NOT NULL);

CREATE INDEX state_stores_of_gcp_project ON public.state_stores USING btree (gcp_project_id) WHERE (gcp_project_id IS NOT NULL);

CREATE INDEX state_uploads_expired ON public.state_uploads USING btree (url_expires_at) WHERE (status = 'pending'::text);

CREATE INDEX state_uploads_pending ON public.state_uploads USING btree (workspace_id) WHERE (status = 'pending'::text);

CREATE INDEX state_uploads_settled ON public.state_uploads USING btree (created_at) WHERE (status <> 'pending'::text);

CREATE INDEX state_uploads_store ON public.state_uploads USING btree (store_id) WHERE (store_id IS NOT NULL);

CREATE INDEX state_versions_expired ON public.state_versions USING btree (id) WHERE (expired_at IS NOT NULL);

CREATE INDEX state_versions_key ON public.state_versions USING btree (key);

CREATE INDEX state_versions_of_workspace ON public.state_versions USING btree (workspace_id, id DESC) INCLUDE (expired_at);

CREATE INDEX state_versions_store ON public.state_versions USING btree (store_id) WHERE (store_id IS NOT NULL);

CREATE UNIQUE INDEX tasks_dedupe ON public.tasks USING btree (business_unit_id, dedupe_key) WHERE (status = 'queued'::text);

CREATE INDEX tasks_due ON public.tasks USING btree (business_unit_id, class, priority, run_after, id) WHERE (status = 'queued'::text);

CREATE INDEX tasks_due_in_pool ON public.tasks USING btree (pool_id, priority, run_after, id) WHERE ((pool_id IS NOT NULL) AND (status = 'queued'::text));

CREATE INDEX tasks_running ON public.tasks USING btree (class) WHERE (status = 'running'::text);

CREATE INDEX tasks_subject ON public.tasks USING btree (subject_id);

CREATE INDEX team_groups_group ON public.team_groups USING btree (group_name);

CREATE INDEX team_users_user ON public.team_users USING btree (user_id, business_unit_id);

CREATE UNIQUE INDEX teams_name ON public.teams USING btree (business_unit_id, lower((name COLLATE "C")));

CREATE INDEX tfstates_retention ON public.tfstates USING btree (retention_checked_at NULLS FIRST);

CREATE INDEX unit_config_history_changes ON public.unit_config_history USING btree (business_unit_id, key, id DESC);

CREATE INDEX user_groups_group ON public.user_groups USING btree (group_name);

CREATE INDEX user_presence_seen ON public.user_presence USING btree (last_seen_at);

CREATE INDEX variable_set_workspaces_of_workspace ON public.variable_set_workspaces USING btree (workspace_id);

CREATE UNIQUE INDEX variables_key ON public.variables USING btree (owner_id, key, category);

CREATE INDEX variables_of_owner ON public.variables USING btree (owner_id, id DESC);

CREATE INDEX workspace_run_kinds_by_kind ON public.workspace_run_kinds USING btree (status, command, trigger_source, workspace_id);

CREATE INDEX workspaces_blocked ON public.workspaces USING btree (id) WHERE (blocked_at IS NOT NULL);

CREATE INDEX workspaces_by_name ON public.workspaces USING btree (business_unit_id, lower(name) COLLATE "C", id) WHERE (instance_id IS NULL);

CREATE INDEX workspaces_helm_release ON public.workspaces USING btree (helm_release) WHERE (helm_release IS NOT NULL);

CREATE UNIQUE INDEX workspaces_identity ON public.workspaces USING btree (business_unit_id, aws_account_id, region, environment, repo_url, tf_working_dir, md5((((var_files)::text || COALESCE(terraform_workspace, ''::text)) || COALESCE((variant)::text, ''::text)))) WHERE ((instance_id IS NULL) AND (proposed_by IS NULL));

CREATE INDEX workspaces_of_active_run ON public.workspaces USING btree (business_unit_id, active_run_id) WHERE (active_run_id IS NOT NULL);

CREATE INDEX workspaces_of_azure_subscription ON public.workspaces USING btree (business_unit_id, azure_subscription_id) WHERE (azure_subscription_id IS NOT NULL);

CREATE INDEX workspaces_of_cluster ON public.workspaces USING btree (business_unit_id, cluster_id) WHERE (cluster_id IS NOT NULL);

CREATE INDEX workspaces_of_gcp_project ON public.workspaces USING btree (business_unit_id, gcp_project_id) WHERE (gcp_project_id IS NOT NULL);

CREATE UNIQUE INDEX workspaces_of_instance ON public.workspaces USING btree (instance_id) WHERE (instance_id IS NOT NULL);

CREATE INDEX workspaces_of_pool ON public.workspaces USING btree (pool_id) WHERE (pool_id IS NOT NULL);

CREATE INDEX workspaces_of_repository ON public.workspaces USING btree (repository_id);

CREATE INDEX workspaces_of_state_aws_account ON public.workspaces USING btree (business_unit_id, state_aws_account_id) WHERE (state_aws_account_id IS NOT NULL);

CREATE INDEX workspaces_proposed ON public.workspaces USING btree (proposed_by) WHERE (proposed_by IS NOT NULL);

CREATE INDEX workspaces_unlinked ON public.workspaces USING btree (id) WHERE ((linked_url IS DISTINCT FROM repo_url) AND (instance_id IS NULL));

CREATE INDEX workspaces_with_upstream ON public.workspaces USING btree (business_unit_id) WHERE (depends_on <> '{}'::uuid[]);

CREATE TRIGGER release_objects AFTER DELETE ON public.artifacts REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();

CREATE TRIGGER audit_checkpoints_no_delete BEFORE DELETE ON public.audit_checkpoints FOR EACH ROW EXECUTE FUNCTION audit_refuse();

CREATE TRIGGER audit_checkpoints_no_truncate BEFORE TRUNCATE ON public.audit_checkpoints FOR EACH STATEMENT EXECUTE FUNCTION audit_refuse();

CREATE TRIGGER audit_checkpoints_no_update BEFORE UPDATE OF sequence, body, hash, signature, key_id, public_key, created_at ON public.audit_checkpoints FOR EACH ROW EXECUTE FUNCTION audit_refuse();

CREATE TRIGGER audit_entries_append_only BEFORE DELETE OR UPDATE ON public.audit_entries FOR EACH ROW EXECUTE FUNCTION audit_refuse();

CREATE TRIGGER audit_entries_insert BEFORE INSERT ON public.audit_entries FOR EACH ROW EXECUTE FUNCTION audit_entries_check();

CREATE TRIGGER audit_entries_no_truncate BEFORE TRUNCATE ON public.audit_entries FOR EACH STATEMENT EXECUTE FUNCTION audit_refuse();

CREATE TRIGGER release_objects AFTER DELETE ON public.blobs REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();

CREATE TRIGGER release_objects AFTER DELETE ON public.cached_downloads FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER drift_reports_evidence AFTER INSERT OR DELETE OR UPDATE OF workspace_id, run_id, partly_checked ON public.drift_reports FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER gate_baseline_entries_evidence AFTER INSERT OR DELETE OR UPDATE OF workspace_id, run_id ON public.gate_baseline_entries FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER release_objects AFTER DELETE ON public.module_archives FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER quarantined_states_evidence AFTER INSERT OR DELETE OR UPDATE OF workspace_id, resolved_at ON public.quarantined_states FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER quarantined_states_not_proposed BEFORE INSERT ON public.quarantined_states FOR EACH ROW EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER release_objects AFTER DELETE ON public.quarantined_states FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER release_replaced_object AFTER UPDATE OF key ON public.quarantined_states FOR EACH ROW WHEN ((old.key <> new.key)) EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER queue_units_freeze_pools AFTER INSERT OR UPDATE OF held_kinds ON public.queue_units FOR EACH ROW WHEN ((new.class = 'executor'::text)) EXECUTE FUNCTION freeze_pools();

CREATE TRIGGER resources_evidence AFTER UPDATE OF workspace_id, mode, type ON public.resources FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER resources_evidence_deleted AFTER DELETE ON public.resources REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER resources_evidence_inserted AFTER INSERT ON public.resources REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER release_objects AFTER DELETE ON public.run_steps REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();

CREATE TRIGGER run_steps_evidence AFTER UPDATE OF run_id, phase, summary, notices ON public.run_steps FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER run_steps_evidence_deleted AFTER DELETE ON public.run_steps FOR EACH ROW WHEN (((old.summary IS NOT NULL) OR (old.notices IS NOT NULL))) EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER run_steps_evidence_inserted AFTER INSERT ON public.run_steps FOR EACH ROW WHEN (((new.summary IS NOT NULL) OR (new.notices IS NOT NULL))) EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER runs_evidence AFTER UPDATE OF id, workspace_id, command, status, status_reason, error, branch, commit_sha, base_serial, has_changes, options, remote, pull_request_id, upload_id, upload_sha256, pinned_variables, gate_results, break_glass_at, created_at, started_at, planned_at, approved_at, apply_begun_at, completed_at ON public.runs FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER runs_evidence_deleted AFTER DELETE ON public.runs REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER runs_evidence_inserted AFTER INSERT ON public.runs REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER runs_evidence_status AFTER UPDATE OF waiting, hold_reason, window_reason, variables_sealed, trigger_source, plans_destroy, is_commit_pinned, commit_seen_at, is_commit_unsynced, settings_md5, plan_summary, outside_change ON public.runs FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER runs_keep_agent_name BEFORE UPDATE OF status ON public.runs FOR EACH ROW WHEN ((new.pool_id IS NOT NULL)) EXECUTE FUNCTION keep_agent_name();

CREATE TRIGGER runs_kind AFTER INSERT OR UPDATE OF status, command, trigger_source, workspace_id ON public.runs FOR EACH ROW EXECUTE FUNCTION record_run_kind();

CREATE TRIGGER runs_not_proposed BEFORE INSERT ON public.runs FOR EACH ROW WHEN (((new.trigger_source <> 'push'::text) AND ((new.command <> 'plan'::text) OR (new.pull_request_id IS NULL)))) EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER runs_pin_pool BEFORE INSERT ON public.runs FOR EACH ROW EXECUTE FUNCTION pin_pool();

CREATE TRIGGER schedules_evidence AFTER INSERT OR DELETE OR UPDATE OF workspace_id, command, next_due_at, last_due_at ON public.schedules FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER schedules_not_proposed BEFORE INSERT ON public.schedules FOR EACH ROW EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER shared_reads_evidence AFTER INSERT OR DELETE OR UPDATE OF run_id, workspace_id, version_id, outputs_sha256 ON public.shared_reads FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER release_objects AFTER DELETE OR UPDATE OF is_staged, check_at ON public.source_uploads FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER release_objects AFTER DELETE ON public.staged_states FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER staged_states_not_proposed BEFORE INSERT ON public.staged_states FOR EACH ROW EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER release_objects AFTER DELETE ON public.state_uploads FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER state_uploads_not_proposed BEFORE INSERT ON public.state_uploads FOR EACH ROW EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER release_objects AFTER DELETE ON public.state_versions FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

CREATE TRIGGER state_versions_evidence AFTER INSERT OR DELETE OR UPDATE OF id, created_at, outputs_sha256, run_id ON public.state_versions FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER tasks_route_to_pool BEFORE INSERT ON public.tasks FOR EACH ROW WHEN ((new.kind = ANY (ARRAY['run_plan'::text, 'run_apply'::text]))) EXECUTE FUNCTION route_to_pool();

CREATE TRIGGER release_state_names AFTER DELETE ON public.tfstates FOR EACH ROW WHEN ((old.written_names IS NOT NULL)) EXECUTE FUNCTION release_state_names();

CREATE TRIGGER tfstates_evidence AFTER INSERT OR DELETE OR UPDATE OF workspace_id, head_version_id ON public.tfstates FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER tfstates_not_proposed BEFORE INSERT OR UPDATE OF head_version_id, lock_id ON public.tfstates FOR EACH ROW WHEN (((new.head_version_id IS NOT NULL) OR (new.lock_id IS NOT NULL))) EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER variable_set_workspaces_evidence AFTER INSERT OR DELETE OR UPDATE OF variable_set_id, workspace_id, created_at ON public.variable_set_workspaces FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER variable_sets_evidence AFTER INSERT OR DELETE OR UPDATE OF id, business_unit_id, all_workspaces, updated_at ON public.variable_sets FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER variables_evidence AFTER INSERT OR DELETE OR UPDATE OF owner_id, key, updated_at ON public.variables FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER release_apply_marker AFTER DELETE ON public.workspaces FOR EACH ROW WHEN ((old.applies_begun > 0)) EXECUTE FUNCTION release_apply_marker();

CREATE TRIGGER workspaces_evidence AFTER INSERT OR DELETE ON public.workspaces FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER workspaces_evidence_updated AFTER UPDATE OF id, business_unit_id, kind, repo_ref, declares_state, repo_url, tf_working_dir, var_files, terraform_workspace, variant, state_mode, backend_config, wrapper, tool, tool_version, terragrunt_version, build_command, aws_account_id, state_aws_account_id, aws_profiles, region, azure_subscription_id, gcp_project_id, cluster_id ON public.workspaces FOR EACH ROW WHEN (((((((((((((((((((((((((old.id IS DISTINCT FROM new.id) OR (old.business_unit_id IS DISTINCT FROM new.business_unit_id)) OR (old.kind IS DISTINCT FROM new.kind)) OR (old.repo_ref IS DISTINCT FROM new.repo_ref)) OR (old.declares_state IS DISTINCT FROM new.declares_state)) OR (old.repo_url IS DISTINCT FROM new.repo_url)) OR (old.tf_working_dir IS DISTINCT FROM new.tf_working_dir)) OR (old.var_files IS DISTINCT FROM new.var_files)) OR (old.terraform_workspace IS DISTINCT FROM new.terraform_workspace)) OR (old.variant IS DISTINCT FROM new.variant)) OR (old.state_mode IS DISTINCT FROM new.state_mode)) OR (old.backend_config IS DISTINCT FROM new.backend_config)) OR (old.wrapper IS DISTINCT FROM new.wrapper)) OR (old.tool IS DISTINCT FROM new.tool)) OR (old.tool_version IS DISTINCT FROM new.tool_version)) OR (old.terragrunt_version IS DISTINCT FROM new.terragrunt_version)) OR (old.build_command IS DISTINCT FROM new.build_command)) OR (old.aws_account_id IS DISTINCT FROM new.aws_account_id)) OR (old.state_aws_account_id IS DISTINCT FROM new.state_aws_account_id)) OR (old.aws_profiles IS DISTINCT FROM new.aws_profiles)) OR (old.region IS DISTINCT FROM new.region)) OR (old.azure_subscription_id IS DISTINCT FROM new.azure_subscription_id)) OR (old.gcp_project_id IS DISTINCT FROM new.gcp_project_id)) OR (old.cluster_id IS DISTINCT FROM new.cluster_id))) EXECUTE FUNCTION record_evidence_change();

CREATE TRIGGER workspaces_not_proposed BEFORE UPDATE OF version, locked_at ON public.workspaces FOR EACH ROW WHEN ((new.proposed_by IS NOT NULL)) EXECUTE FUNCTION refuse_if_proposed();

CREATE TRIGGER workspaces_run_kinds AFTER DELETE ON public.workspaces FOR EACH ROW EXECUTE FUNCTION record_run_kind();

CREATE VIEW busy_executors AS
 SELECT x.agent_id
   FROM executors x
  WHERE ((x.agent_id IS NOT NULL) AND (x.status <> 'stopped'::text) AND (((x.kind = 'run_apply'::text) AND ( SELECT (f.outcome = 'dead'::text)
           FROM finished_tasks f
          WHERE (f.id = x.task_id))) OR ( SELECT ((t.lease_token = x.lease_token) AND (t.status = 'running'::text))
           FROM tasks t
          WHERE (t.id = x.task_id)) OR (EXISTS ( SELECT
           FROM tfstates s
          WHERE ((s.lock_executor_id = x.id) AND (s.lock_id IS NOT NULL))))));

CREATE VIEW current_evidence AS
 SELECT workspace_evidence.workspace_id,
    workspace_evidence.version,
    workspace_evidence.drift,
    workspace_evidence.health,
    workspace_evidence.last_run
   FROM workspace_evidence
  WHERE (NOT (workspace_evidence.workspace_id IN ( SELECT outdated_evidence.workspace_id
           FROM outdated_evidence)));

CREATE VIEW evidence_lookup AS
 SELECT e.workspace_id,
    e.version,
    e.drift,
    e.health
   FROM workspace_evidence e
  WHERE (( SELECT true
           FROM evidence_changes
          WHERE (evidence_changes.subject_id = ANY (e.subjects))
         LIMIT 1) IS NULL);

CREATE VIEW outdated_evidence AS
 SELECT DISTINCT e.workspace_id
   FROM ( SELECT workspace_evidence.workspace_id,
            unnest(workspace_evidence.subjects) AS subject_id
           FROM workspace_evidence) e
  WHERE ((EXISTS ( SELECT
           FROM evidence_changes)) AND ((e.subject_id IN ( SELECT DISTINCT evidence_changes.subject_id
           FROM evidence_changes)) IS TRUE));

CREATE VIEW pool_presence AS
 SELECT p.id AS pool_id,
    p.business_unit_id,
    p.name,
    a.id AS agent_id,
    a.profiles,
    a.slots,
    a.last_seen_at,
    GREATEST((a.slots - x.executors), 0) AS free_slots,
    (((k.revoked_at IS NULL) AND (a.stopped_at IS NULL) AND ((a.slots + x.executors) > 0) AND (a.last_seen_at > (plumbline_now() - '00:01:00'::interval))) IS TRUE) AS is_online,
    a.protocol
   FROM ((agent_pools p
     LEFT JOIN agents a ON ((a.pool_id = p.id)))
     LEFT JOIN pool_tokens k ON ((k.id = a.token_id))),
    LATERAL ( SELECT (count(*))::integer AS executors
           FROM executors
          WHERE ((executors.agent_id = a.id) AND (executors.status <> 'stopped'::text))) x;

CREATE VIEW team_member_sources AS
 SELECT team_users.business_unit_id,
    team_users.team_id,
    team_users.user_id,
    NULL::text AS group_name
   FROM team_users
UNION ALL
 SELECT mapped.business_unit_id,
    mapped.team_id,
    own.user_id,
    mapped.group_name
   FROM ((team_groups mapped
     JOIN user_groups own ON ((own.group_name = mapped.group_name)))
     JOIN memberships ON (((memberships.user_id = own.user_id) AND (memberships.business_unit_id = mapped.business_unit_id))));

CREATE VIEW team_members AS
 SELECT DISTINCT source.business_unit_id,
    source.team_id,
    source.user_id
   FROM (team_member_sources source
     JOIN users ON (((users.id = source.user_id) AND (users.disabled_at IS NULL))));
