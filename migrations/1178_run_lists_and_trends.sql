-- A filtered run list reads the newest runs of each matching combination of status, command and trigger.
DROP INDEX runs_by_status;
DROP INDEX runs_by_trigger;
DROP INDEX runs_by_user;
CREATE INDEX runs_by_status ON runs (business_unit_id, status, command, trigger_source, id) INCLUDE (workspace_id);
CREATE INDEX runs_by_user ON runs (triggered_by, business_unit_id, status, command, trigger_source, id) INCLUDE (workspace_id)
    WHERE triggered_by IS NOT NULL;
CREATE INDEX runs_of_workspace_by_status ON runs (workspace_id, status, command, trigger_source, id)
    INCLUDE (triggered_by, status_reason);

-- A text search narrows its matches within the index. The first five digits of an ID are a period of about three days.
-- The expressions are those of core/src/delivery/runs/store/search.rs.
DROP INDEX runs_by_words;
CREATE INDEX runs_by_words ON runs USING gin (
    to_tsvector('simple', regexp_replace(
        coalesce(message, '') || ' ' || coalesce(commit_subject, '') || ' ' || branch || ' ' || coalesce(commit_sha, ''),
        '[[:punct:]]+', ' ', 'g')),
    (ARRAY[left(id::text, 5), workspace_id::text, status, command, trigger_source]));

-- The lists of the HCP Terraform API include a total, which is counted from indexes alone.
CREATE INDEX runs_saved_by_clients ON runs (workspace_id, id) WHERE remote @> '{"is_saved": true}';
DROP INDEX state_versions_of_workspace;
CREATE INDEX state_versions_of_workspace ON state_versions (workspace_id, id DESC) INCLUDE (expired_at);

-- The run results and approvals of finished days. Trends read only the runs after a business unit's last row.
CREATE TABLE estate_days (
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    -- In UTC.
    day              date NOT NULL,
    succeeded        bigint NOT NULL,
    failed_plans     bigint NOT NULL,
    failed_applies   bigint NOT NULL,
    automatic        bigint NOT NULL,
    -- From plan to approval, for each approval by a user. A period's percentiles need every value.
    approval_seconds bigint[] NOT NULL,
    PRIMARY KEY (business_unit_id, day)
);
