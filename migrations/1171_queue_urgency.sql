-- The queue orders executor tasks by urgency, without starving bulk work or another business unit.

-- The priority of the run's plan task. A run that waits for its workspace is queued later.
ALTER TABLE runs ADD COLUMN plan_priority integer NOT NULL DEFAULT 100;

ALTER TABLE queue_units
    -- How many tasks, other than applies, have started ahead of the unit's oldest bulk or background task.
    ADD COLUMN overtakes integer NOT NULL DEFAULT 0,
    -- Whether the unit's last turn came early because of an approval.
    ADD COLUMN was_served_early boolean NOT NULL DEFAULT false;
