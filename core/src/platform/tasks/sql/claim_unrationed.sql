-- What stands before `claim.sql` for short tasks. Postgres sets up every part of a statement each time, also what never
-- runs: the budget of launches would make their claim a quarter slower.
-- Nothing recurs: the keyword lets these parts refer to those of `claim.sql`.
WITH RECURSIVE budget AS NOT MATERIALIZED (
    SELECT $2 AS room
), line AS NOT MATERIALIZED (
    SELECT o.business_unit_id, o.held_kinds
    FROM queue_units o
    WHERE o.class = $1 AND o.running < coalesce(o.running_max, $3) AND (SELECT room FROM budget) > 0
    ORDER BY o.last_served_at, o.business_unit_id
    -- A fence: without it, every unit is probed for due work before the sort.
    OFFSET 0
), picked AS NOT MATERIALIZED (
    SELECT id FROM due
), served AS (
    -- Also when nothing was picked: the next call must look at another unit.
    UPDATE queue_units q
    SET last_served_at = plumbline_now(), running = q.running + (SELECT count(*) FROM picked)::int
    FROM unit
    WHERE q.business_unit_id = unit.business_unit_id AND q.class = $1
),
