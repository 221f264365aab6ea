ALTER TABLE instances
    -- Set when the instance is ordered, because the catalog's namespace pattern can change later.
    ADD COLUMN has_own_namespace boolean NOT NULL DEFAULT false,
    -- Generated secrets as a JSON object, encrypted. Erased when the instance is deleted.
    ADD COLUMN secrets_sealed text;

-- PersistentVolumeClaims that deleted instances left in their namespace. A cluster scan removes the row once the claim is gone.
CREATE TABLE retained_volumes (
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    claim text NOT NULL,
    storage text,
    retained_at timestamptz NOT NULL DEFAULT plumbline_now(),
    PRIMARY KEY (instance_id, claim),
    FOREIGN KEY (business_unit_id, instance_id) REFERENCES instances (business_unit_id, id)
);
