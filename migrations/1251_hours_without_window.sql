-- Other hours only add to a window, and could stay behind when it was removed.
UPDATE approval_rules SET other_hours = '[]' WHERE window_days IS NULL AND other_hours <> '[]';
