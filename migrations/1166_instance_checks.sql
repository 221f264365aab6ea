ALTER TABLE instances
    -- The schema defaults that are installed beside `inputs`, which has only what users set.
    ADD COLUMN default_inputs jsonb NOT NULL DEFAULT '{}',
    -- The size and defaults to return to, with `previous_inputs`, while a change is in progress.
    ADD COLUMN previous_settings jsonb,
    -- Why the size or inputs do not match the catalog.
    ADD COLUMN held_reason text,
    ADD COLUMN is_protected boolean NOT NULL DEFAULT false,
    -- What an executor saw last. Cluster scans compare with it.
    ADD COLUMN live jsonb NOT NULL DEFAULT '{}',
    ADD COLUMN secret_versions jsonb NOT NULL DEFAULT '{}',
    ADD COLUMN live_at timestamptz,
    ADD COLUMN lost_claims text[] NOT NULL DEFAULT '{}',
    ADD COLUMN refresh_at timestamptz,
    ADD COLUMN refresh_error text,
    -- Whether the previous status was `ready`: a cancelled deletion returns to it.
    ADD COLUMN was_ready boolean NOT NULL DEFAULT false,
    -- Whether an uninstall may have removed something.
    ADD COLUMN removal_begun boolean NOT NULL DEFAULT false,
    ADD COLUMN removal_mode text;

UPDATE instances SET removal_begun = cluster_id IS NOT NULL, was_ready = installed_version IS NOT NULL WHERE status = 'deleting';
-- Not at once: servers and executors of the previous release, which may still run, cannot refresh.
UPDATE instances SET refresh_at = plumbline_now() + interval '1 hour' WHERE status = 'ready' AND cluster_id IS NOT NULL;
UPDATE instances i SET held_reason = 'size: ' || i.size || ' is no longer offered'
FROM service_sizes z WHERE (z.service, z.name) = (i.service, i.size) AND NOT z.is_offered AND i.status <> 'deleted';

CREATE INDEX instances_to_refresh ON instances (refresh_at) WHERE status = 'ready' AND refresh_at IS NOT NULL;

-- The inputs to preview. Only a tenant's preview has its own target, so it allows nothing in a rollout.
ALTER TABLE preview_results ADD COLUMN inputs jsonb, ADD COLUMN target jsonb;

-- Whether upgrades to this target must match a preview.
ALTER TABLE preview_targets ADD COLUMN is_binding boolean NOT NULL DEFAULT true;
