-- A clock that the benchmark moves, and copies of real runs. Only the schema `public` is measured.
CREATE SCHEMA growth;
CREATE TABLE growth.clock AS SELECT 0 AS days;
CREATE OR REPLACE FUNCTION public.plumbline_now() RETURNS timestamptz LANGUAGE sql SECURITY DEFINER
    AS 'SELECT clock_timestamp() + make_interval(days => days) FROM growth.clock';

-- The newest run of each command, and its rows in the order of their foreign keys.
CREATE TABLE growth.seeds AS SELECT DISTINCT ON (command) command, id FROM runs ORDER BY command, id DESC;
CREATE TABLE growth.rows AS SELECT s.command, found.* FROM growth.seeds s, LATERAL (
    SELECT 1, 'runs', to_jsonb(t) FROM runs t WHERE id = s.id
    UNION ALL SELECT 2, 'blobs', to_jsonb(t) FROM blobs t WHERE split_part(key, '/', 3) = s.id::text
    UNION ALL SELECT 3, 'run_steps', to_jsonb(t) FROM run_steps t WHERE run_id = s.id
    UNION ALL SELECT 3, 'artifacts', to_jsonb(t) FROM artifacts t WHERE run_id = s.id
    UNION ALL SELECT 3, 'run_approvals', to_jsonb(t) FROM run_approvals t WHERE run_id = s.id
    UNION ALL SELECT 3, 'apply_progress', to_jsonb(t) FROM apply_progress t WHERE run_id = s.id
    UNION ALL SELECT 3, 'touched_resources', to_jsonb(t) FROM touched_resources t WHERE run_id = s.id
    UNION ALL SELECT 3, 'finished_tasks', to_jsonb(t) FROM finished_tasks t WHERE subject_id = s.id
    UNION ALL SELECT 3, 'executors', to_jsonb(t) FROM executors t WHERE subject_id = s.id
    UNION ALL SELECT 4, 'tickets', to_jsonb(t) FROM tickets t JOIN executors x ON x.id = t.executor_id WHERE x.subject_id = s.id
) found (place, name, fields);

-- Today's counterpart of an ID.
CREATE FUNCTION growth.id(original text) RETURNS text LANGUAGE sql STRICT AS $$
    SELECT (lpad(to_hex((extract(epoch FROM now()) * 1000)::bigint + days * 86400000::bigint), 12, '0')
            || '70008' || left(md5(original), 15))::uuid::text FROM growth.clock
$$;

-- Repeats the seed of a command on the next day, and returns the ID of the copy.
CREATE FUNCTION growth.next_day(wanted text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    seed  text := (SELECT id FROM growth.seeds WHERE command = wanted);
    shift interval;
    one   record;
BEGIN
    UPDATE growth.clock SET days = days + 1 RETURNING make_interval(days => days) INTO shift;
    FOR one IN
        SELECT name, jsonb_agg((SELECT jsonb_object_agg(key, CASE
            WHEN key ~ '^((run|subject|blob|log_blob|task|executor)_)?id$' THEN to_jsonb(growth.id(value #>> '{}'))
            WHEN key ~ '_at$' THEN to_jsonb((value #>> '{}')::timestamptz + shift)
            WHEN key ~ '_hash$' THEN to_jsonb(sha256(growth.id(value #>> '{}')::bytea))
            WHEN key = 'key' THEN replace(value::text, seed, growth.id(seed))::jsonb
            ELSE value END) FROM jsonb_each(fields))) AS copies
        FROM growth.rows WHERE command = wanted GROUP BY place, name ORDER BY place
    LOOP
        EXECUTE format('INSERT INTO %1$I SELECT * FROM jsonb_populate_recordset(NULL::%1$I, $1)', one.name) USING one.copies;
    END LOOP;
    -- Nobody reads the output of a scheduled check.
    PERFORM audit_append(chain_id, parts[1], parts[2], parts[3])
    FROM audit_entries, regexp_match(replace(convert_from(canonical, 'UTF8'), seed, growth.id(seed)),
                                     '^(.*"created_at":")[^"]+(".*"sequence":)\d+(.*)$') AS parts
    WHERE run_id = seed::uuid AND (wanted <> 'drift' OR action <> 'run.read');
    RETURN growth.id(seed);
END $$;
