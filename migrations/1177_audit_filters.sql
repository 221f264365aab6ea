-- Every filter of the audit log gets an index, and a workspace records the newer state that a restore left behind.

-- An index row with this key takes 28 bytes, however long the value is. Readers compare the columns too.
CREATE FUNCTION audit_key(chain uuid, value text) RETURNS bigint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT hashtextextended(value, uuid_hash_extended(chain, 0))
$$;

CREATE INDEX audit_entries_by_time ON audit_entries (audit_key(chain_id, ''), created_at);
CREATE INDEX audit_entries_by_action ON audit_entries (audit_key(chain_id, action), created_at);
CREATE INDEX audit_entries_by_resource ON audit_entries (audit_key(chain_id, resource_id), created_at);
-- These have one range for each kind, an action with its resource type, so that they also serve filters on those.
CREATE INDEX audit_entries_by_kind
    ON audit_entries (audit_key(chain_id, 'kind'), audit_key(chain_id, action || ' ' || resource_type), created_at);
CREATE INDEX audit_entries_by_user
    ON audit_entries (audit_key(chain_id, user_id::text), audit_key(chain_id, action || ' ' || resource_type), created_at)
    WHERE user_id IS NOT NULL;
CREATE INDEX audit_entries_by_workspace
    ON audit_entries (workspace_id, audit_key(chain_id, action || ' ' || resource_type), created_at) WHERE workspace_id IS NOT NULL;
CREATE INDEX audit_entries_by_workspace_user
    ON audit_entries (audit_key(workspace_id, user_id::text), audit_key(chain_id, action || ' ' || resource_type), created_at)
    WHERE audit_key(workspace_id, user_id::text) IS NOT NULL;
DROP INDEX audit_entries_time;
DROP INDEX audit_entries_workspace;

-- A page of one chain or of all, newest first. NULL means "any". `since` is inclusive. Of the entries at `until`, only
-- those before (`until_sequence`, `until_chain`) are listed, or none if these are NULL.
--
-- The function chooses the index, because statistics cannot tell that a value is common in one chain and absent from
-- another. The settings and `IS TRUE` leave the planner no other plan.
CREATE FUNCTION audit_page(
    size integer, only_chain uuid, workspace uuid, run uuid, actor uuid, action text, resource_type text, resource text,
    excluded_actions text[], since timestamptz, until timestamptz, until_sequence bigint, until_chain uuid
) RETURNS SETOF audit_entries LANGUAGE plpgsql STABLE
    SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off AS $$
DECLARE
    -- The entries of one index range. $1 is the chain.
    scan CONSTANT text := '(SELECT * FROM audit_entries WHERE %s AND created_at BETWEEN $2 AND $3 ORDER BY created_at DESC)';
    kind CONSTANT text := $key$audit_key(chain_id, action || ' ' || resource_type)$key$;
    -- The condition of the narrowest index that has one range for each kind.
    split_key text := coalesce(
        'audit_key(workspace_id, user_id::text) = ' || quote_literal(audit_key(workspace, actor::text)),
        'workspace_id = ' || quote_literal(workspace),
        'user_id IS NOT NULL AND audit_key(chain_id, user_id::text) = audit_key($1, ' || quote_literal(actor) || ')',
        CASE WHEN resource_type IS NOT NULL THEN $key$audit_key(chain_id, 'kind') = audit_key($1, 'kind')$key$ END);
    -- One condition for each single range that can serve the request.
    keys text[] := array_remove(ARRAY[
        'run_id = ' || quote_literal(run),
        'audit_key(chain_id, resource_id) = audit_key($1, ' || quote_literal(resource) || ')',
        CASE WHEN split_key IS NULL THEN 'audit_key(chain_id, action) = audit_key($1, ' || quote_literal(action) || ')' END], NULL);
    sources text[];
    source text;
    best text;
    chain uuid;
    reached timestamptz;
    oldest timestamptz;
    matches audit_entries[];
    page audit_entries[] := '{}';
BEGIN
    IF action = ANY (excluded_actions) THEN
        RETURN;
    END IF;
    since := coalesce(since, '-infinity');
    until := coalesce(until, 'infinity');
    FOR chain IN
        SELECT only_chain WHERE only_chain IS NOT NULL UNION ALL SELECT chain_id FROM audit_heads WHERE only_chain IS NULL
    LOOP
        sources := ARRAY(SELECT format(scan, key) FROM unnest(keys) key);
        -- Postgres merges the ranges of the wanted kinds, and reads only as much of each as the page needs.
        IF split_key IS NOT NULL AND run IS NULL THEN
            EXECUTE format('WITH RECURSIVE present AS (
                    (%1$s ORDER BY 1 LIMIT 1)
                    UNION ALL
                    SELECT next.* FROM present p, LATERAL (%1$s AND %2$s > p.kind ORDER BY 1 LIMIT 1) next)
                SELECT string_agg(format($2, $3 || quote_literal(kind)), '' UNION ALL '') FROM present
                WHERE chain_id = $1 AND ($4 IS NULL OR action = $4) AND ($5 IS NULL OR resource_type = $5) AND action <> ALL ($6)',
                format('SELECT %s AS kind, chain_id, action, resource_type FROM audit_entries WHERE %s', kind, split_key), kind)
                INTO source USING chain, scan, format('%s AND %s = ', split_key, kind), action, resource_type, excluded_actions;
            CONTINUE WHEN source IS NULL;
            sources := sources || source;
        END IF;
        best := coalesce(sources[1], format(scan, $key$audit_key(chain_id, '') = audit_key($1, '')$key$));
        -- Of several filters, follow the rarest: the one whose first page reaches furthest back.
        IF cardinality(sources) > 1 AND run IS NULL THEN
            oldest := 'infinity';
            FOREACH source IN ARRAY sources LOOP
                EXECUTE 'SELECT created_at FROM (' || source || ') e ORDER BY created_at DESC OFFSET $4 LIMIT 1'
                    INTO reached USING chain, since, until, size;
                IF reached IS NULL OR reached < oldest THEN
                    best := source;
                    oldest := reached;
                END IF;
                EXIT WHEN reached IS NULL;
            END LOOP;
        END IF;
        EXECUTE 'SELECT ARRAY(SELECT ROW(e.*)::audit_entries FROM (' || best || ') e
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

-- The object key of a state that a restore left newer or missing. Unblocking the workspace clears it.
ALTER TABLE workspaces ADD COLUMN newer_state_key text;
UPDATE workspaces SET newer_state_key = substring(blocked_reason FROM ' state: (.+)$')
WHERE blocked_reason LIKE 'the database was restored from a backup, and the object store % state: %';
