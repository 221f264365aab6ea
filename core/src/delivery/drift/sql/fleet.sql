-- Continues facts.sql with what depends on the clock. Postgres cannot inline this CTE.
, fleet AS (
    SELECT f.*,
           obstacle IS NULL AND NOT is_under_way AS can_start,
           requested_at IS NOT NULL OR (NOT has_schedule AND plumbline_is_due(id, attempted_at, interval_seconds)) AS is_due,
           -- A request is kept while its workspace has an obstacle, but nothing is happening then.
           is_under_way OR (obstacle IS NULL AND requested_at IS NOT NULL) AS is_checking,
           CASE WHEN stored_reason IS NOT NULL THEN stored_reason
                WHEN lacks_report THEN 'the last check recorded no details; run a new drift check'
                -- Two intervals, and an hour for the queue.
                WHEN obstacle IS NULL AND NOT has_schedule AND interval_seconds > 0
                     AND drift_checked_at < plumbline_now() - make_interval(secs => 2 * interval_seconds + 3600)
                THEN 'the scheduled drift check is overdue' END AS stale_reason
    FROM facts f
)
