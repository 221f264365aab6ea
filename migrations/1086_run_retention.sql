-- Retention finds the objects of runs by key, so that it also finds those of deleted workspaces.
-- Artifacts are runs/UNIT/RUN/LEASE/KIND; logs are runs/UNIT/RUN/logs/STEP-ATTEMPT.
CREATE INDEX blobs_run_artifacts ON blobs (split_part(key, '/', 5), created_at)
    WHERE key LIKE 'runs/%' AND key NOT LIKE 'runs/%/logs/%';
CREATE INDEX blobs_run_logs ON blobs (created_at) WHERE key LIKE 'runs/%/logs/%';
