-- What stands before `claim.sql` for executors, whose launches are rationed: $9 at most, $10 per second.
-- $11 is the priority of an approved apply. `claim_urgency.sql` follows.
-- Nothing recurs: the keyword lets these parts refer to those of `claim.sql`.
WITH RECURSIVE budget AS MATERIALIZED (
    SELECT LEAST(b.running_room, floor(b.tokens)::int) AS room, b.tokens
    FROM (
        SELECT $9 - l.running AS running_room,
               -- A second's worth of launches may be saved up, and always at least one.
               LEAST(GREATEST($10, 1.0),
                     l.tokens + $10 * GREATEST(0, extract(epoch FROM plumbline_now() - l.refilled_at)::float8)
               ) AS tokens
        FROM launch_budget l
        -- By its key: a table of an unknown size would make the general plan look dear, and the statement would be
        -- planned anew each time, which takes longer than to run it.
        WHERE l.id = 1 AND l.paused_at IS NULL AND EXISTS (
            SELECT 1 FROM queue_units q
            WHERE q.class = $1 AND q.running < coalesce(q.running_max, $3)
              AND (SELECT t.id FROM tasks t
                   WHERE t.business_unit_id = q.business_unit_id AND t.class = $1 AND t.status = 'queued'
                     AND t.run_after <= (SELECT plumbline_now()) AND t.kind = ANY($8)
                     AND NOT q.held_kinds @> ARRAY[t.kind]
                   ORDER BY t.priority, t.run_after, t.id LIMIT 1) IS NOT NULL)
        -- Waits, unlike the locks below; nothing is locked before it, so it cannot be part of a deadlock.
        FOR NO KEY UPDATE OF l
    ) b
), line AS MATERIALIZED (
    -- An approved apply moves its unit to the front, but not twice in a row: a unit gets at most two turns in a round.
    SELECT o.business_unit_id, o.held_kinds,
           NOT o.was_served_early AND (
               SELECT t.id FROM tasks t
               WHERE t.business_unit_id = o.business_unit_id AND t.class = $1 AND t.status = 'queued'
                 AND t.priority <= $11 AND t.run_after <= (SELECT plumbline_now()) AND t.kind = ANY($8)
                 AND NOT o.held_kinds @> ARRAY[t.kind]
               ORDER BY t.priority, t.run_after, t.id LIMIT 1) IS NOT NULL AS is_early
    FROM queue_units o
    WHERE o.class = $1 AND o.running < coalesce(o.running_max, $3) AND (SELECT room FROM budget) > 0
    ORDER BY is_early DESC, o.last_served_at, o.business_unit_id
), tally AS NOT MATERIALIZED (
    SELECT overtake_count FROM unit
), served AS (
    -- Also when nothing was picked: the next call must look at another unit, so an empty turn earns no early one.
    UPDATE queue_units q
    SET last_served_at = plumbline_now(), running = q.running + (SELECT count(*) FROM picked)::int,
        was_served_early = (SELECT is_early FROM line WHERE line.business_unit_id = unit.business_unit_id)
            OR (q.was_served_early AND NOT EXISTS (SELECT 1 FROM picked)),
        overtake_count = (SELECT overtake_count FROM recount)
    FROM unit
    WHERE q.business_unit_id = unit.business_unit_id AND q.class = $1
), spent AS (
    UPDATE launch_budget l
    SET running = l.running + (SELECT count(*) FROM picked)::int,
        tokens = budget.tokens - (SELECT count(*) FROM picked),
        refilled_at = plumbline_now()
    FROM budget
    WHERE l.id = 1 AND EXISTS (SELECT 1 FROM picked)
),
