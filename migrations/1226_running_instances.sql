ALTER TABLE instances
    -- The Helm revision, chart and workloads that its last operation left, and how the cluster differs from them.
    ADD COLUMN installation jsonb,
    ADD COLUMN outdated_pods text,
    ADD COLUMN changed_elsewhere text,
    ADD COLUMN degraded text,
    -- Its health when the rollout began to upgrade it, and when that upgrade was complete.
    ADD COLUMN health_before text,
    ADD COLUMN upgraded_at timestamptz,
    ADD COLUMN down_since timestamptz,
    -- What the change in progress installs, if it keeps an earlier version than the catalog's.
    ADD COLUMN kept_version jsonb;

CREATE INDEX instances_upgraded ON instances (service) WHERE upgraded_at IS NOT NULL;

ALTER TABLE services
    ADD COLUMN wait_seconds integer NOT NULL DEFAULT 0,
    -- Scan rules by resource.
    ADD COLUMN accepted_findings jsonb NOT NULL DEFAULT '{}';

-- Those of the previewed file, by service.
ALTER TABLE previews ADD COLUMN accepted_findings jsonb;
ALTER TABLE preview_results ADD COLUMN unaccepted jsonb;

ALTER TABLE ordered_runs ADD COLUMN gate_terms jsonb;
