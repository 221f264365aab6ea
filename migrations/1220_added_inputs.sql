-- The hash of the target branch's files that become inputs by the merge: as last compared, and as planned. `compared_tip` is
-- the commit that repository syncs had handled at that comparison.
ALTER TABLE pull_request_workspaces ADD COLUMN added_inputs text, ADD COLUMN planned_inputs text, ADD COLUMN compared_tip text;
