-- When an apply that was held first asked for a sync of its repository. It begins only after a later sync.
ALTER TABLE runs ADD COLUMN sync_requested_at timestamptz;
-- The run cloned a commit that was not the tip of the last sync, so a sync may never see its inputs.
ALTER TABLE runs ADD COLUMN is_commit_unsynced boolean NOT NULL DEFAULT false;

-- What the later run that took the place of a merge's run did not apply of the merged change. Plans expire, so it is stored.
ALTER TABLE pull_request_workspaces ADD COLUMN compared_run_id uuid, ADD COLUMN omission jsonb;
