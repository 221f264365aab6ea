ALTER TABLE workspaces
    -- The number of its last apply, which the marker in the object store must not exceed.
    ADD COLUMN applies_begun bigint NOT NULL DEFAULT 0,
    -- State files up to this time do not block the workspace again. The default covers those of earlier releases.
    ADD COLUMN states_reported_until timestamptz DEFAULT now(),
    -- The `blocked_at` for which the object store was compared.
    ADD COLUMN compared_block_at timestamptz,
    -- The start time of the Postgres server on which it was last compared. Commits can be lost only when that changes.
    ADD COLUMN compared_server_at timestamptz NOT NULL DEFAULT pg_postmaster_start_time();

-- The start time of the Postgres server that recorded it.
ALTER TABLE state_versions ADD COLUMN server_started_at timestamptz NOT NULL DEFAULT pg_postmaster_start_time();

-- The column is new and nullable, so no client needs its default.
-- squawk-ignore ban-drop-default
ALTER TABLE workspaces ALTER COLUMN states_reported_until DROP DEFAULT;

CREATE INDEX workspaces_blocked ON workspaces (id) WHERE blocked_at IS NOT NULL;

CREATE FUNCTION release_apply_marker() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM release_object(format('runs/%s/%s/last-apply.json', OLD.business_unit_id, OLD.id), NULL, 0, false);
    RETURN NULL;
END $$;

CREATE TRIGGER release_apply_marker AFTER DELETE ON workspaces
    FOR EACH ROW WHEN (OLD.applies_begun > 0) EXECUTE FUNCTION release_apply_marker();

ALTER TABLE runs
    -- When its executor last reported that the server does not accept its state.
    ADD COLUMN state_unsaved_at timestamptz,
    -- Whether its apply may have changed more than it reported, so that it blocked its workspace.
    ADD COLUMN is_apply_unknown boolean NOT NULL DEFAULT false;

-- The readiness check writes this row.
CREATE TABLE readiness_checks (
    is_only boolean PRIMARY KEY DEFAULT true CHECK (is_only),
    checked_at timestamptz NOT NULL
);
