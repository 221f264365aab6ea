-- The same body for the same reason is kept once, also when a person has decided on it before: then it waits again.
INSERT INTO quarantined_states AS q (id, business_unit_id, workspace_id, reason, serial, lineage, lock_id, md5, sha256,
                                     size_bytes, key, run_id, created_by, store_id, base_version_id)
VALUES ($3, $1, $2, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, (
    -- A lock's holder has continued every version until it lost the lock, and a file that the database has lost continues the
    -- last version that the database knows.
    SELECT CASE WHEN $7 = lost_lock_id THEN lost_lock_version_id
                WHEN $4 = 'restored' THEN head_version_id
                ELSE (SELECT base_state_version_id FROM runs WHERE id = $12) END
    FROM tfstates WHERE workspace_id = $2))
ON CONFLICT (workspace_id, sha256, reason) DO UPDATE SET
    -- An expired row's own body may be gone by now: it gets the one that has just come.
    key = CASE WHEN q.expired_at IS NULL THEN q.key ELSE excluded.key END,
    store_id = CASE WHEN q.expired_at IS NULL THEN q.store_id ELSE excluded.store_id END, expired_at = NULL,
    resolved_at = NULL, resolved_by = NULL, resolution = NULL
RETURNING q.id, q.key
