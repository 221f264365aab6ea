-- The executor tasks of the subjects $1 that are queued or launching. $2 default cap of a unit, $3 cap of the
-- installation, $4 launches per second, $5 how many tasks of a unit to count, $6 the protocol version.
WITH clock AS MATERIALIZED (
    SELECT plumbline_now() AS now
), waiting AS MATERIALIZED (
    SELECT t.id, t.subject_id, t.business_unit_id, t.kind, t.status, t.run_after, q.held_kinds, q.running,
           coalesce(q.running_max, $2) AS unit_max, t.class, t.pool_id, t.profile, t.attempts, t.last_error
    FROM tasks t JOIN queue_units q ON q.business_unit_id = t.business_unit_id AND q.class = t.class
    WHERE t.subject_id = ANY ($1) AND t.class <> 'short' AND (t.status = 'queued' OR t.lease_phase = 'launching')
), lines AS MATERIALIZED (
    -- Read once for each unit and pool, however many subjects it has.
    SELECT unit.business_unit_id, unit.pool_id, ARRAY(
        SELECT t.id FROM tasks t
        WHERE t.business_unit_id = unit.business_unit_id AND t.class = unit.class AND t.status = 'queued'
          AND (unit.pool_id IS NULL OR t.pool_id = unit.pool_id)
          AND t.run_after <= (SELECT now FROM clock) AND NOT unit.held_kinds @> ARRAY[t.kind]
        ORDER BY t.priority, t.run_after, t.id LIMIT $5) AS ids
    FROM (SELECT DISTINCT business_unit_id, class, pool_id, held_kinds FROM waiting WHERE status = 'queued') unit
), pools AS MATERIALIZED (
    SELECT w.pool_id, w.profile, a.name, max(a.last_seen_at) AS last_seen_at,
           bool_or(a.is_online) AS is_online,
           sum(a.free_slots) FILTER (WHERE a.is_online AND fit.has_profile AND a.protocol = $6) AS room,
           -- Such an agent has no slots, so it is online only while it has executors.
           min(a.protocol) FILTER (WHERE fit.has_profile AND a.protocol <> $6
                                     AND a.last_seen_at > (SELECT now FROM clock) - interval '60 seconds') AS other_protocol
    FROM (SELECT DISTINCT pool_id, profile FROM waiting WHERE pool_id IS NOT NULL) w
    JOIN pool_presence a ON a.pool_id = w.pool_id,
    LATERAL (SELECT w.profile IS NULL OR w.profile = ANY (a.profiles) AS has_profile) fit
    GROUP BY w.pool_id, w.profile, a.name
)
SELECT w.subject_id, w.status = 'running' AS is_launching, w.unit_max, w.last_error,
       pools.name AS pool, w.profile, pools.last_seen_at, pools.is_online, pools.other_protocol,
       pools.room - CASE WHEN pools.room > 0 AND w.attempts > 0 THEN (
           SELECT coalesce(sum(a.free_slots), 0) FROM pool_presence a
           WHERE a.pool_id = w.pool_id AND a.is_online AND yields_retry(a.agent_id, w.id)) ELSE 0 END AS pool_room,
       extract(epoch FROM clock.now - w.run_after)::float8 AS due_seconds,
       (SELECT coalesce(u.frozen_by, 'unknown') || ': ' || coalesce(u.freeze_reason, 'unknown') FROM business_units u
        WHERE u.id = w.business_unit_id AND w.kind = ANY (w.held_kinds)) AS frozen,
       CASE WHEN l.paused_at IS NOT NULL THEN coalesce(l.pause_reason, 'unknown') END AS paused,
       -- The previous launch's reason stays visible until the next launch has one of its own, or connects.
       (SELECT CASE WHEN x.traded_at IS NULL THEN x.startup_reason END FROM (
            SELECT id, traded_at, startup_reason FROM executors WHERE subject_id = w.subject_id
            -- A fence: otherwise the planner may walk all executors in the order of their IDs.
            OFFSET 0) x
        WHERE x.traded_at IS NOT NULL OR x.startup_reason IS NOT NULL ORDER BY x.id DESC LIMIT 1) AS startup_reason,
       coalesce(array_position(lines.ids, w.id) - 1, $5)::bigint AS ahead,
       (w.unit_max - w.running)::bigint AS unit_room,
       ($3 - l.running)::bigint AS installation_room,
       -- As in `claim_rationed.sql`.
       floor(LEAST(GREATEST($4, 1.0),
                   l.tokens + $4 * GREATEST(0, extract(epoch FROM clock.now - l.refilled_at)::float8)))::bigint AS launch_room
FROM waiting w
LEFT JOIN lines ON lines.business_unit_id = w.business_unit_id AND lines.pool_id IS NOT DISTINCT FROM w.pool_id
LEFT JOIN pools ON pools.pool_id = w.pool_id AND pools.profile IS NOT DISTINCT FROM w.profile
JOIN launch_budget l ON l.id = 1
CROSS JOIN clock
