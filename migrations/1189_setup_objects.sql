-- What a setup file last applied to each of its objects. A row outlives its object, so that a deletion is noticed.
CREATE TABLE setup_objects (
    -- Every write gives the row a new ID, so a concurrent apply cannot delete a version that it has not read.
    id uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    -- The digest of section, parent_id and name. A grant's name can be too long for an index.
    address bytea NOT NULL,
    file text NOT NULL,
    section text NOT NULL,
    -- Empty at the top level of the file.
    parent_id text NOT NULL,
    name text NOT NULL,
    label text NOT NULL,
    -- Null while the object is being created. Empty for settings that are part of their parent.
    object_id text,
    fields_sealed text NOT NULL,
    applied_at timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT setup_objects_address UNIQUE (business_unit_id, address)
);
CREATE INDEX setup_objects_by_object ON setup_objects (object_id);
