-- The last lock that was taken from its holder, and the version that was current then.
ALTER TABLE tfstates
    ADD COLUMN lost_lock_id text,
    ADD COLUMN lost_lock_version_id uuid;

-- The version that its writer is known to have continued.
ALTER TABLE quarantined_states ADD COLUMN base_version_id uuid;
