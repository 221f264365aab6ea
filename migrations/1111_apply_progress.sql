-- What an apply has reported about each address, as the JSON of a ResourceReport. Text, because jsonb cannot hold NUL.
CREATE TABLE apply_progress (
    business_unit_id uuid NOT NULL,
    run_id           uuid NOT NULL,
    address_sha256   bytea NOT NULL,
    revision         integer NOT NULL,
    report           text NOT NULL,
    PRIMARY KEY (run_id, address_sha256),
    FOREIGN KEY (business_unit_id, run_id) REFERENCES runs (business_unit_id, id) ON DELETE CASCADE
);

-- The JSON of an ApplyResult. Null until the tool has exited, and if its executor never reported that.
ALTER TABLE runs ADD COLUMN apply_result text;

-- Whether an apply left the instance tainted. Null if it was indexed before this column existed.
ALTER TABLE resources ADD COLUMN tainted boolean;
