-- `enqueue.sql` for a list; the reasons for both conflict clauses are given there.
WITH new AS (
    SELECT * FROM jsonb_to_recordset($1) AS (
        id uuid, business_unit_id uuid, class text, kind text, subject_id uuid, payload jsonb, priority int,
        delay_seconds float8, attempts_max int, dedupe_key text, traceparent text, requested_by uuid)
), units AS (
    INSERT INTO queue_units (business_unit_id, class)
    SELECT DISTINCT business_unit_id, class FROM new
    WHERE NOT EXISTS (SELECT 1 FROM queue_units q WHERE q.business_unit_id = new.business_unit_id AND q.class = new.class)
    ORDER BY business_unit_id, class
    ON CONFLICT DO NOTHING
)
INSERT INTO tasks (id, business_unit_id, class, kind, subject_id, payload, priority, run_after, attempts_max,
                   dedupe_key, traceparent, requested_by)
SELECT id, business_unit_id, class, kind, subject_id, payload, priority,
       plumbline_now() + make_interval(secs => delay_seconds), attempts_max, dedupe_key, traceparent, requested_by
FROM new
ON CONFLICT (business_unit_id, dedupe_key) WHERE status = 'queued'
    DO UPDATE SET dedupe_key = tasks.dedupe_key
