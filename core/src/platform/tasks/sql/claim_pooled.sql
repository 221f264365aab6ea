-- Precedes `claim_urgency.sql` and `claim.sql` for an agent: $16 its pool, which the caller has locked, $17 its profiles.
-- Nothing recurs: the keyword lets these parts refer to later ones.
WITH RECURSIVE budget AS MATERIALIZED (
    -- Uses none of the launch budget. The lock makes a pause wait for this claim.
    SELECT $2 AS room FROM launch_budget WHERE id = 1 AND paused_at IS NULL FOR NO KEY UPDATE
), tally AS MATERIALIZED (
    SELECT business_unit_id, overtake_count FROM agent_pools WHERE id = $16
), line AS MATERIALIZED (
    SELECT o.business_unit_id, o.held_kinds FROM queue_units o
    WHERE o.business_unit_id = (SELECT business_unit_id FROM tally) AND o.class = $1 AND (SELECT room FROM budget) > 0
), served AS (
    UPDATE queue_units q SET running = q.running + (SELECT count(*) FROM picked)::int
    FROM unit WHERE q.business_unit_id = unit.business_unit_id AND q.class = $1
), noted AS (
    UPDATE agent_pools p
    SET overtake_count = (SELECT overtake_count FROM recount), claimed_by = $4,
        claimed_at = CASE WHEN EXISTS (SELECT 1 FROM due WHERE priority < $14) THEN plumbline_now() ELSE p.claimed_at END
    WHERE p.id = $16 AND EXISTS (SELECT 1 FROM picked)
),
