-- Code that a user uploads instead of committing it.

-- NULL is the default: `apply` for a workspace without a repository, whose `repo_url` is empty, and otherwise `off`.
ALTER TABLE workspaces ADD COLUMN uploads text;

CREATE TABLE source_uploads (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    -- No foreign key: the row outlives its workspace until the sweep has deleted its objects.
    workspace_id     uuid NOT NULL,
    status           text NOT NULL DEFAULT 'pending' CHECK (status IN ('pending', 'uploaded', 'refused', 'expired')),
    error            text,
    sha256           bytea CHECK (length(sha256) = 32),
    size_bytes       bigint,
    uploaded_by      uuid,
    created_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    -- Whether an object may exist under the staging key.
    is_staged        boolean NOT NULL DEFAULT true,
    -- When the sweep next decides whether to keep the archive. NULL once it is deleted.
    check_at         timestamptz,
    CONSTRAINT source_uploads_unit UNIQUE (business_unit_id, id),
    CONSTRAINT source_uploads_digest CHECK (status <> 'uploaded' OR num_nulls(sha256, size_bytes) = 0)
);

CREATE INDEX source_uploads_due ON source_uploads (check_at) WHERE check_at IS NOT NULL;

-- A run of an upload has no commit, and the branch `~upload`, which is not a valid Git reference.
ALTER TABLE runs ADD COLUMN upload_id uuid, ADD COLUMN upload_sha256 bytea;
-- No existing row has an upload.
ALTER TABLE runs ADD CONSTRAINT runs_upload FOREIGN KEY (business_unit_id, upload_id)
    REFERENCES source_uploads (business_unit_id, id) NOT VALID;

CREATE INDEX runs_by_upload ON runs (upload_id) WHERE upload_id IS NOT NULL;
