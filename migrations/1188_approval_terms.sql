-- Users can vote while the rule's window is closed.
ALTER TABLE approval_rules ADD COLUMN early_votes boolean NOT NULL DEFAULT false;

-- Unlike `allow`, each of these lists only narrows or only widens a rule.
ALTER TABLE auto_apply_rules ADD COLUMN limits text[] NOT NULL DEFAULT '{}', ADD COLUMN waivers text[] NOT NULL DEFAULT '{}';

-- The command that an admin has let the schedule approve. It no longer counts if an older release changes `command`.
ALTER TABLE schedules ADD COLUMN approved_command text;

ALTER TABLE runs
    -- The approval rules and their counts when the run was approved.
    ADD COLUMN rules_at_approval jsonb,
    -- Why an approved apply waits for a time window, and until when.
    ADD COLUMN window_reason text,
    ADD COLUMN window_opens_at timestamptz;

CREATE INDEX runs_not_begun ON runs (plan_expires_at) WHERE status = 'applying' AND apply_begun_at IS NULL;
