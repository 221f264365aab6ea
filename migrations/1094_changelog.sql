-- The changelog of a business unit: merged pull requests and manual entries.

CREATE TABLE changelog_entries (
    id                  uuid PRIMARY KEY,
    business_unit_id    uuid NOT NULL REFERENCES business_units (id),
    -- Both are NULL for a manual entry.
    repository_id       uuid,
    pull_request_number bigint,
    title               text NOT NULL,
    body                text,
    author              text NOT NULL,
    url                 text,
    date                timestamptz NOT NULL,
    -- A deleted entry keeps its row, without its text, so that its pull request is not added again.
    deleted_at          timestamptz,
    created_at          timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT changelog_entries_source CHECK ((repository_id IS NULL) = (pull_request_number IS NULL)),
    CONSTRAINT changelog_entries_pull_request UNIQUE (repository_id, pull_request_number),
    FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX changelog_entries_by_date ON changelog_entries (business_unit_id, date DESC, id DESC) WHERE deleted_at IS NULL;
