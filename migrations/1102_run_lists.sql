-- The first line of the commit's message. Null if the executor did not report it.
ALTER TABLE runs ADD COLUMN commit_subject text;

-- The filters of the run list.
CREATE INDEX runs_by_trigger ON runs (business_unit_id, trigger_source, id DESC);
CREATE INDEX runs_by_user ON runs (business_unit_id, triggered_by, id DESC) WHERE triggered_by IS NOT NULL;
