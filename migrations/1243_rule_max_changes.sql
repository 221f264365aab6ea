-- A rule with a time window stores its limit in `max_changes`, like any other.
-- squawk-ignore ban-drop-constraint
ALTER TABLE auto_apply_rules DROP CONSTRAINT auto_apply_rules_max_changes_check;
UPDATE auto_apply_rules SET max_changes = window_max_changes WHERE max_changes = -1;
ALTER TABLE auto_apply_rules ADD CONSTRAINT auto_apply_rules_max_changes_check CHECK (max_changes >= 0) NOT VALID;
-- squawk-ignore ban-drop-column
ALTER TABLE auto_apply_rules DROP COLUMN window_max_changes;
