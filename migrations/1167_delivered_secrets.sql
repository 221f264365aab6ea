-- The namespaces into which a business unit may have the outputs of its instances delivered.
CREATE TABLE catalog_namespaces (
    id uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    cluster_id uuid NOT NULL REFERENCES clusters (id),
    namespace text NOT NULL,
    CONSTRAINT catalog_namespaces_name UNIQUE (cluster_id, namespace),
    CONSTRAINT catalog_namespaces_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE delivered_secrets (
    id uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL,
    instance_id uuid NOT NULL,
    namespace_id uuid NOT NULL,
    name text NOT NULL,
    -- The row of an unwanted Secret stays until the Secret is deleted.
    is_wanted boolean NOT NULL DEFAULT true,
    due_at timestamptz DEFAULT plumbline_now(),
    written_at timestamptz,
    resource_version text,
    error text,
    CONSTRAINT delivered_secrets_name UNIQUE (namespace_id, name),
    FOREIGN KEY (business_unit_id, instance_id) REFERENCES instances (business_unit_id, id),
    FOREIGN KEY (business_unit_id, namespace_id) REFERENCES catalog_namespaces (business_unit_id, id) ON DELETE CASCADE
);

CREATE INDEX delivered_secrets_of_instance ON delivered_secrets (instance_id);
CREATE INDEX delivered_secrets_due ON delivered_secrets (due_at) WHERE due_at IS NOT NULL;
