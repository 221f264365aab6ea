-- What the periodic sweeps currently fail on. A row is deleted when its item succeeds or is no longer due.

CREATE TABLE sweep_failures (
    sweep           text NOT NULL,
    -- Empty if the sweep failed as a whole.
    item            text NOT NULL,
    failures        bigint NOT NULL DEFAULT 1,
    error           text NOT NULL,
    -- The cause is in a business unit's own cloud account, so it raises no alert.
    is_external     boolean NOT NULL DEFAULT false,
    first_failed_at timestamptz NOT NULL DEFAULT plumbline_now(),
    retry_at        timestamptz NOT NULL DEFAULT plumbline_now(),
    PRIMARY KEY (sweep, item)
);
