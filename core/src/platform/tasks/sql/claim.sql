-- $1 class, $2 batch, $3 default cap of a unit, $4 who claims, $5 lease in seconds, $6 wall clock in seconds or NULL,
-- $7 phase, $8 known kinds. It goes on from the other `claim_*.sql` files, which give `budget`,
-- order the units in `line`, choose `picked` from `due`, and update the unit in `served`. For an agent,
-- `store.rs` replaces each block comment with the pool's condition.
--
-- Every CTE is MATERIALIZED: a LIMIT inside a joined subquery is run once per outer row by some plans, and then more
-- rows are claimed than asked for. Room is a counter on the row that is locked, never a count(*): after waiting for a
-- lock Postgres looks at the new version of the row, but a subquery still sees the old snapshot.
unit AS MATERIALIZED (
    SELECT q.business_unit_id, q.held_kinds, q.overtake_count,
           LEAST($2, coalesce(q.running_max, $3) - q.running, (SELECT room FROM budget)) AS room
    -- Units are sorted first, then looked at one after the other, and no further than to the first that has due work
    -- and is not in other hands.
    FROM line
    CROSS JOIN LATERAL (
        SELECT u.business_unit_id, u.running_max, u.running, u.held_kinds, u.overtake_count
        FROM queue_units u
        WHERE u.business_unit_id = line.business_unit_id AND u.class = $1
          -- Once more: this one is looked at again after the lock, on the newest version of the row.
          AND u.running < coalesce(u.running_max, $3)
        FOR NO KEY UPDATE OF u SKIP LOCKED
    ) q
    -- Not EXISTS, which forgets the order: in the order of the index this is one probe, while a scan of the table
    -- would wade through everything that was claimed before.
    WHERE (SELECT t.id FROM tasks t
           WHERE t.business_unit_id = line.business_unit_id AND t.class = $1 AND t.status = 'queued'
             AND t.run_after <= (SELECT plumbline_now()) AND t.kind = ANY($8)
             -- Of `line`, not of `q`: this probe must run before the unit is locked.
             -- With `<> ALL`, a backlog of one kind makes the planner expect no rows, and scan the table.
             AND NOT line.held_kinds @> ARRAY[t.kind] /* AND in the pool */
           ORDER BY t.priority, t.run_after, t.id LIMIT 1) IS NOT NULL
    LIMIT 1
), due AS MATERIALIZED (
    SELECT t.id, t.priority, t.run_after
    FROM tasks t
    WHERE t.business_unit_id = (SELECT business_unit_id FROM unit) AND t.class = $1 AND t.status = 'queued'
      AND t.run_after <= (SELECT plumbline_now()) AND t.kind = ANY($8)
      -- Of the locked row: nothing that a freeze holds is claimed after the freeze commits.
      AND NOT (SELECT held_kinds FROM unit) @> ARRAY[t.kind] /* AND in the pool */
    ORDER BY t.priority, t.run_after, t.id
    LIMIT (SELECT room FROM unit)
    FOR NO KEY UPDATE OF t SKIP LOCKED
), claimed AS (
    UPDATE tasks t
    SET status = 'running',
        -- Counted when claimed: a task that kills its worker never reports a failure.
        attempts = t.attempts + 1,
        lease_token = t.lease_token + 1,
        lease_phase = $7,
        lease_expires_at = plumbline_now() + make_interval(secs => $5),
        attempt_ends_at = plumbline_now() + make_interval(secs => $6),
        claimed_by = $4,
        -- One time for the whole batch, whose rows are updated in no particular order.
        claimed_at = (SELECT plumbline_now()),
        cancel_requested_at = NULL
    -- Not a join: the planner cannot know how few were picked, and where one unit has most of the tasks it would read
    -- the whole table to find them.
    WHERE t.id = ANY(ARRAY(SELECT id FROM picked))
    RETURNING t.id, t.lease_token, t.kind, t.business_unit_id, t.subject_id, t.payload, t.attempts, t.attempts_max,
              t.traceparent, t.requested_by, t.claimed_at, t.run_after, t.priority
)
-- A unit without tasks means that others held them all; an inner join would look like an empty queue.
SELECT unit.business_unit_id AS unit_id, c.id, c.lease_token, c.kind, c.business_unit_id, c.subject_id, c.payload,
       c.attempts, c.attempts_max, c.traceparent, c.requested_by,
       extract(epoch FROM c.claimed_at - c.run_after)::float8 AS waited_seconds
FROM unit LEFT JOIN claimed c ON true
ORDER BY c.priority, c.run_after, c.id
