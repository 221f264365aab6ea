ALTER TABLE pull_requests
    -- The root modules and charts that it changes and that no opted-in workspace plans.
    ADD COLUMN unplanned_directories jsonb NOT NULL DEFAULT '[]',
    -- Why a workspace's plan lost its approvals, by workspace ID.
    ADD COLUMN dropped_approvals jsonb NOT NULL DEFAULT '{}',
    -- The commit whose statuses the report in reporting_task_id writes.
    ADD COLUMN reporting_sha text,
    -- Consecutive reports that only showed the progress of runs.
    ADD COLUMN progress_reports integer NOT NULL DEFAULT 0,
    -- The forge has no place for a status, so polls do not repeat the report.
    ADD COLUMN is_status_rejected boolean NOT NULL DEFAULT false;
CREATE INDEX pull_requests_by_head ON pull_requests (repository_id, head_sha);

ALTER TABLE pull_request_workspaces
    -- When the hold of an applied pull request ended without a merge of the change.
    ADD COLUMN released_at timestamptz,
    -- False if the row only keeps released_at.
    ADD COLUMN is_affected boolean NOT NULL DEFAULT true;

ALTER TABLE pull_request_commands
    -- The sync that executed it. Comment IDs of different kinds have no common order.
    ADD COLUMN sync_version bigint NOT NULL DEFAULT 0,
    ADD COLUMN is_refused boolean NOT NULL DEFAULT false;
