-- The release that the last successful Helm apply installed, as {"namespace", "name"}. Null after a destroy, after a change of
-- cluster, and if the executor did not report it.
ALTER TABLE workspaces ADD COLUMN helm_release jsonb;

-- One sentence per difference between a Helm plan and the cluster after its apply.
ALTER TABLE runs ADD COLUMN apply_differences text[] NOT NULL DEFAULT '{}';
