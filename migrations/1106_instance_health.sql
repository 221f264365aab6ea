ALTER TABLE instances
    ADD COLUMN health text NOT NULL DEFAULT 'unknown' CHECK (health IN ('healthy', 'down', 'unknown')),
    ADD COLUMN health_reason text,
    ADD COLUMN health_checked_at timestamptz,
    -- Whether a scan has seen the release want pods since it was last installed or upgraded.
    ADD COLUMN has_wanted_pods boolean NOT NULL DEFAULT false,
    -- When the last notification that the instance is down was queued.
    ADD COLUMN down_notified_at timestamptz,
    -- installed_digest before the latest attempt began. It is restored if that attempt changed nothing.
    ADD COLUMN previous_digest bytea,
    -- What the latest attempt installs, and the last of those that was healthy. Placeholders in their values are not replaced.
    ADD COLUMN attempted_definition jsonb,
    ADD COLUMN proven_definition jsonb,
    -- When to warn that the instance expires. Null once the warning was sent.
    ADD COLUMN expiry_warning_at timestamptz;

UPDATE instances i
SET proven_definition = jsonb_build_object(
    'digest', encode(z.digest, 'hex'), 'target', z.target, 'outputs', coalesce(s.definition -> 'outputs', '{}'))
FROM service_sizes z JOIN services s ON s.name = z.service
WHERE (z.service, z.name, z.digest) = (i.service, i.size, i.installed_digest) AND i.status = 'ready' AND i.cluster_id IS NOT NULL
  AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id AND t.kind = 'instance_verify');

UPDATE instances SET expiry_warning_at = expires_at - least(interval '24 hours', (expires_at - created_at) / 4)
WHERE expires_at IS NOT NULL AND status NOT IN ('deleting', 'deleted');

CREATE INDEX instances_to_warn ON instances (expiry_warning_at) WHERE status IN ('ready', 'failed');
