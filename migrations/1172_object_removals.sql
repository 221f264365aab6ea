-- The default of the setting retention.enabled. An installation that is already in use keeps its data until it opts in.
ALTER TABLE installation ADD COLUMN default_retention_enabled boolean NOT NULL DEFAULT true;
UPDATE installation SET default_retention_enabled = false WHERE EXISTS (SELECT FROM business_units);

-- Objects whose owning row is gone. Only triggers insert, so cascades and the functions of older releases are covered.
CREATE TABLE object_removals (
    id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    key text NOT NULL,
    -- NULL is the installation's own store. Without its cloud account, a bucket can no longer be reached.
    store_id uuid REFERENCES state_stores (id) ON DELETE CASCADE,
    -- An `expired` object has had its retention period. The others were deleted with their workspace or run.
    class text NOT NULL CHECK (class IN ('expired', 'state', 'artifact', 'log')),
    size_bytes bigint NOT NULL,
    -- The waiting period starts here. It is in the future while an upload may be in transit.
    released_at timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT object_removals_once UNIQUE NULLS NOT DISTINCT (key, store_id)
);
CREATE INDEX object_removals_due ON object_removals (class, released_at) WHERE store_id IS NULL;
CREATE INDEX object_removals_due_in_store ON object_removals (store_id, class, released_at) WHERE store_id IS NOT NULL;
CREATE INDEX state_versions_key ON state_versions (key);
CREATE INDEX quarantined_states_key ON quarantined_states (key);

-- Whether a live row names the object. An upload, a quarantined state and a version can share one, and a
-- content-addressed object can be stored again.
CREATE FUNCTION object_has_owner(object_key text, store uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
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
END $$;

CREATE FUNCTION release_object(object_key text, store uuid, bytes bigint, has_expired boolean) RETURNS void
    LANGUAGE plpgsql AS $$
BEGIN
    -- An expired object is always recorded: two sweeps that each delete one of its owners would see the other's row.
    IF has_expired OR NOT object_has_owner(object_key, store) THEN
        INSERT INTO object_removals AS known (key, store_id, class, size_bytes)
        VALUES (object_key, store, CASE WHEN has_expired THEN 'expired' ELSE 'state' END, coalesce(bytes, 0))
        -- The longer period wins. The new ID protects the record from a sweep that still saw this owner.
        ON CONFLICT (key, store_id) DO UPDATE SET id = excluded.id, class = excluded.class, released_at = excluded.released_at
        WHERE known.class = 'expired';
    END IF;
END $$;

-- Runs with its owner's rights, so that no function's role can record a key without deleting the row that names it.
CREATE FUNCTION release_objects_of_row() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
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
END $$;

CREATE TRIGGER release_objects AFTER DELETE ON state_versions FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE ON quarantined_states FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_replaced_object AFTER UPDATE OF key ON quarantined_states
    FOR EACH ROW WHEN (OLD.key <> NEW.key) EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE ON state_uploads FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE ON staged_states FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE OR UPDATE OF is_staged, check_at ON source_uploads
    FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE ON module_archives FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();
CREATE TRIGGER release_objects AFTER DELETE ON cached_downloads FOR EACH ROW EXECUTE FUNCTION release_objects_of_row();

-- The size of plan JSON in the object store. Null until compression has processed it. `size_bytes` and `sha256` always
-- describe the plain content.
ALTER TABLE blobs ADD COLUMN stored_bytes bigint;

-- The blobs of deleted artifacts and steps. Deleting them in the same statement would make the deletion of a workspace
-- with many runs exceed the API's statement timeout. So would one row for each.
CREATE TABLE released_blobs (
    id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    blob_ids uuid[] NOT NULL,
    released_at timestamptz NOT NULL DEFAULT plumbline_now()
);

CREATE FUNCTION release_blobs(ids uuid[]) RETURNS void LANGUAGE sql AS $$
    INSERT INTO released_blobs (blob_ids) SELECT ids[n : n + 99] FROM generate_series(1, cardinality(ids), 100) n
$$;

-- Deletes released blobs and records their objects. An upload that was never committed is given a day to arrive.
CREATE FUNCTION delete_released_blobs(batch bigint) RETURNS void
    LANGUAGE sql SECURITY DEFINER SET search_path = public, pg_temp AS $$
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
$$;

-- Per statement, because a workspace has about ten of these objects for each run.
CREATE FUNCTION release_objects_of_runs() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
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
END $$;

-- The blobs of workspaces that were deleted earlier. A self-test has no run.
SELECT release_blobs(ARRAY(
    SELECT id FROM blobs b
    WHERE key LIKE 'runs/%' AND key NOT LIKE '%/self_test'
      AND NOT EXISTS (SELECT FROM artifacts WHERE blob_id = b.id)
      AND NOT EXISTS (SELECT FROM run_steps WHERE log_blob_id = b.id)));

CREATE TRIGGER release_objects AFTER DELETE ON artifacts
    REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();
CREATE TRIGGER release_objects AFTER DELETE ON run_steps
    REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();
CREATE TRIGGER release_objects AFTER DELETE ON blobs
    REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION release_objects_of_runs();

-- A role that could execute these could attach them to a temporary table, and record any key.
REVOKE EXECUTE ON FUNCTION release_objects_of_row(), release_objects_of_runs() FROM PUBLIC;
REVOKE EXECUTE ON FUNCTION delete_released_blobs(bigint) FROM PUBLIC;
