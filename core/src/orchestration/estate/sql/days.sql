-- `days` has the run results and approvals since the midnight $2, by unit and day, in unit $1 or in all units.
-- `recent` has those that are not stored yet.
WITH units AS MATERIALIZED (
    SELECT u.id, greatest($2, (SELECT max(day) + 1 FROM estate_days WHERE business_unit_id = u.id)::timestamp AT TIME ZONE 'UTC') AS since
    FROM business_units u WHERE $1::uuid IS NULL OR u.id = $1),
recent AS (
    SELECT u.id AS business_unit_id, (e.at AT TIME ZONE 'UTC')::date AS day,
           count(*) FILTER (WHERE e.event IN ('planned', 'applied')) AS succeeded,
           count(*) FILTER (WHERE e.event = 'failed' AND r.apply_begun_at IS NULL) AS failed_plans,
           count(*) FILTER (WHERE e.event = 'failed' AND r.apply_begun_at IS NOT NULL) AS failed_applies,
           count(*) FILTER (WHERE e.event = 'approved' AND r.approved_by IS NULL) AS automatic,
           coalesce(array_agg(extract(epoch FROM r.approved_at - r.planned_at)::bigint)
               FILTER (WHERE e.event = 'approved' AND r.approved_by IS NOT NULL), '{}') AS approval_seconds
    FROM units u
    -- An approved run is either applying or has ended since. Each case has an index; `approved_at` has none.
    -- Without the upper bound, Postgres expects a third of all runs and scans the table.
    CROSS JOIN LATERAL (
        SELECT status, status_reason, planned_at, approved_at, approved_by, apply_begun_at, completed_at FROM runs
        WHERE business_unit_id = u.id AND (completed_at BETWEEN u.since AND 'infinity' OR status = 'applying')
          AND trigger_source <> 'rehearsal' OFFSET 0) r
    CROSS JOIN LATERAL (VALUES (r.status, r.completed_at), ('approved', r.approved_at)) e (event, at)
    -- A run that is cancelled or superseded after its approval also has the status `failed`.
    WHERE e.at >= u.since AND (e.event <> 'failed' OR coalesce(r.status_reason, '') NOT IN ('cancelled', 'superseded'))
    GROUP BY 1, 2),
days AS (
    SELECT * FROM recent
    UNION ALL
    SELECT business_unit_id, day, succeeded, failed_plans, failed_applies, automatic, approval_seconds FROM estate_days
    WHERE business_unit_id IN (SELECT id FROM units) AND day >= ($2 AT TIME ZONE 'UTC')::date)
