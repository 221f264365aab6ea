-- Applies that were lost before the column existed.
UPDATE runs SET is_apply_unknown = true WHERE status_reason = 'lost' AND apply_begun_at IS NOT NULL AND NOT is_apply_unknown;
