-- An agent gets tasks only if it has the server's protocol version. An agent that reports none has version 1.
ALTER TABLE agents ADD COLUMN protocol bigint NOT NULL DEFAULT 1;

CREATE OR REPLACE VIEW pool_presence AS
SELECT p.id AS pool_id, p.business_unit_id, p.name, a.id AS agent_id, a.profiles, a.slots, a.last_seen_at,
       greatest(a.slots - x.executors, 0) AS free_slots,
       -- An agent's last sync before it exits has neither slots nor executors.
       (k.revoked_at IS NULL AND a.stopped_at IS NULL AND a.slots + x.executors > 0
        AND a.last_seen_at > plumbline_now() - interval '60 seconds') IS TRUE AS is_online,
       a.protocol
FROM agent_pools p LEFT JOIN agents a ON a.pool_id = p.id LEFT JOIN pool_tokens k ON k.id = a.token_id,
     LATERAL (SELECT count(*)::int AS executors FROM executors WHERE agent_id = a.id AND status <> 'stopped') x;
