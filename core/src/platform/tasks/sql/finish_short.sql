-- What `leave.sql` does for short tasks of one unit that are done, which is most that it would be asked for, without setting
-- up all else: $1 ids, rising, so that they are locked in that order; $2 lease tokens; $3 results; $4 their unit.
WITH gone AS (
    DELETE FROM tasks t
    USING unnest((SELECT $1::uuid[]), $2::bigint[], $3::jsonb[]) AS l (id, token, result)
    WHERE t.id = l.id AND t.lease_token = l.token AND t.lease_expires_at IS NOT NULL
      AND t.business_unit_id = $4 AND t.class = 'short'
    RETURNING t.id, business_unit_id, class, kind, subject_id, payload - 'login_sealed' - 'plan_sealed',
        priority, attempts, attempts_max,
        lease_token, dedupe_key, traceparent, requested_by, last_error, replay_of, result, created_at, claimed_at
), lowered AS (
    UPDATE queue_units SET running = running - (SELECT count(*) FROM gone) WHERE business_unit_id = $4 AND class = 'short'
)
INSERT INTO finished_tasks (id, business_unit_id, class, kind, subject_id, payload, priority, attempts, attempts_max,
    lease_token, dedupe_key, traceparent, requested_by, last_error, replay_of, result, created_at, claimed_at, outcome)
SELECT *, 'done' FROM gone
RETURNING id
