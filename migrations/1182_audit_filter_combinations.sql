-- Every combination of audit log filters reads only index ranges that match all of them.

-- Few users act on one resource, so here the user is a part of the kind. That saves two more indexes.
DROP INDEX audit_entries_by_resource;
CREATE INDEX audit_entries_by_resource ON audit_entries (
    audit_key(chain_id, resource_id), audit_key(chain_id, action || ' ' || resource_type || coalesce(user_id::text, '')), created_at);
CREATE INDEX audit_entries_by_workspace_resource ON audit_entries (
    audit_key(workspace_id, resource_id), audit_key(chain_id, action || ' ' || resource_type || coalesce(user_id::text, '')), created_at)
    WHERE audit_key(workspace_id, resource_id) IS NOT NULL;
-- audit_entries_by_kind serves this filter.
DROP INDEX audit_entries_by_action;

-- A page of one chain or of all, newest first. NULL means "any". `since` is inclusive. Of the entries at `until`, only
-- those before (`until_sequence`, `until_chain`) are listed, or none if these are NULL.
--
-- The function chooses the index, because statistics cannot tell that a value is common in one chain and absent from
-- another. The settings and `IS TRUE` leave the planner no other plan.
CREATE OR REPLACE FUNCTION audit_page(
    size integer, only_chain uuid, workspace uuid, run uuid, actor uuid, action text, resource_type text, resource text,
    excluded_actions text[], since timestamptz, until timestamptz, until_sequence bigint, until_chain uuid
) RETURNS SETOF audit_entries LANGUAGE plpgsql STABLE
    SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off AS $$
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
END $$;
