-- When a temporary copy of plan JSON is deleted. No artifact refers to such a row.
ALTER TABLE blobs ADD COLUMN discard_at timestamptz;

CREATE INDEX blobs_to_compress ON blobs (created_at)
    WHERE stored_bytes IS NULL AND committed_at IS NOT NULL AND size_bytes >= 4096
      AND split_part(key, '/', 5) IN ('plan_json', 'plan_json_redacted');
CREATE INDEX blobs_to_discard ON blobs (discard_at) WHERE discard_at IS NOT NULL;

-- The derived progress of a large plan. It is created by the first request, and deleted with the plan's views.
CREATE TABLE progress_indexes (
    blob_id          uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL,
    -- Everything except the reports that the entries were derived from.
    basis            text NOT NULL,
    -- The JSON of ProgressCounts.
    counts           text NOT NULL,
    FOREIGN KEY (business_unit_id, blob_id) REFERENCES blobs (business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE progress_entries (
    blob_id        uuid NOT NULL REFERENCES progress_indexes ON DELETE CASCADE,
    address_sha256 bytea NOT NULL,
    position       integer NOT NULL,
    status_rank    smallint NOT NULL,
    -- The JSON of a PlannedChange and of its ChangeProgress. Text, because jsonb cannot hold NUL.
    planned        text NOT NULL,
    progress       text NOT NULL,
    PRIMARY KEY (blob_id, address_sha256, position)
);

CREATE INDEX progress_entries_page ON progress_entries (blob_id, status_rank, position);

-- The revision that progress_entries reflects. Writers of reports do not need to know this column.
ALTER TABLE apply_progress ADD COLUMN indexed_revision integer;

CREATE INDEX apply_progress_unindexed ON apply_progress (run_id, revision)
    WHERE indexed_revision IS DISTINCT FROM revision;
