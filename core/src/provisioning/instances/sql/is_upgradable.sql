-- Whether a rollout upgrades the instance `i` of the size `z`. A freeze or a task only delays the upgrade.
i.status = 'ready' AND i.installed_digest IS DISTINCT FROM z.digest AND i.held_reason IS NULL AND i.lost_claims = '{}'
AND i.operator_hold IS NULL AND i.refused_digest IS DISTINCT FROM z.digest
-- It failed on a definition that was healthy on it before. That says nothing about the version, and must not halt it.
AND (i.error IS NOT NULL AND i.attempted_definition = i.proven_definition
     AND i.proven_definition ->> 'digest' = encode(z.digest, 'hex')) IS NOT TRUE
-- Nor does a tenant's failed change that could not be reverted.
AND (i.previous_settings ? 'is_unrevertable') IS NOT TRUE
