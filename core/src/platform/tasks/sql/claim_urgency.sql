-- The order of executor and agent tasks within a unit. From `urgency.rs`: the priorities of $12 interactive, $13 bulk
-- and $14 background work, and $15 the limit of overtakes. `tally` is their count before the claim, `recount` after it.
oldest AS MATERIALIZED (
    -- The unit's oldest bulk or background task, with one index probe for each priority.
    SELECT head.id
    FROM unit, (VALUES ($13), ($14)) AS low (priority), LATERAL (
        SELECT t.id, t.run_after FROM tasks t
        WHERE t.business_unit_id = unit.business_unit_id AND t.class = $1 AND t.status = 'queued'
          AND t.priority = low.priority AND t.run_after <= (SELECT plumbline_now()) AND t.kind = ANY($8)
          AND NOT unit.held_kinds @> ARRAY[t.kind] /* AND in the pool */
        ORDER BY t.run_after, t.id LIMIT 1) head
    ORDER BY head.run_after, head.id LIMIT 1
), promoted AS MATERIALIZED (
    -- For this claim only, it ranks between applies and interactive work.
    SELECT t.id, $12 - 1 AS priority, t.run_after
    FROM tasks t
    WHERE t.id = (SELECT id FROM oldest) AND (SELECT overtake_count FROM tally) >= $15
      -- Checked again after the lock. No lease means queued; a condition on the status could select a partial index.
      AND t.lease_expires_at IS NULL AND t.run_after <= (SELECT plumbline_now())
    FOR NO KEY UPDATE OF t SKIP LOCKED
), picked AS MATERIALIZED (
    SELECT c.id, min(c.priority) AS priority
    FROM (SELECT * FROM due UNION ALL SELECT * FROM promoted) c
    GROUP BY c.run_after, c.id
    ORDER BY min(c.priority), c.run_after, c.id
    LIMIT (SELECT room FROM unit)
), recount AS NOT MATERIALIZED (
    SELECT CASE WHEN EXISTS (SELECT id FROM oldest EXCEPT SELECT id FROM picked)
        THEN (SELECT overtake_count FROM tally) + (SELECT count(*) FROM picked WHERE priority >= $12)::int ELSE 0 END AS overtake_count
),
