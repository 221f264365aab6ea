UPDATE repositories r
SET branches = $2, pull_requests_since = $3, attempted_at = $4, synced_at = CASE WHEN $6 THEN $4 ELSE synced_at END,
    last_error = $5, last_error_code = $11, forge_id = $10, failed_branches = $12, sync_version = sync_version + 1,
    -- An update must appear in three listings (see `landing`), and a 304 shows none.
    pull_requests_etag = CASE WHEN NOT ($8 AND EXISTS (
        SELECT 1 FROM pull_requests p WHERE p.repository_id = $1 AND p.listed_update >= $3 AND p.listings < 3))
        THEN $7::text END,
    -- A delivery that is merely late is newer than the start of this sync, and so restores slow polling.
    unannounced_at = CASE WHEN EXISTS (
        SELECT 1 FROM unnest($9::text[]) AS tip (commit_sha)
        WHERE NOT EXISTS (SELECT 1 FROM deliveries d WHERE d.repository_id = $1 AND d.commit_sha = tip.commit_sha)
    ) OR ($8 AND EXISTS (
        SELECT 1 FROM pull_requests p
        WHERE p.repository_id = $1 AND p.listed_update >= $3 AND p.listings = 1
          -- Not every update has a delivery of its own, so any recent one counts.
          AND NOT EXISTS (
              SELECT 1 FROM deliveries d
              WHERE d.repository_id = $1 AND d.created_at > plumbline_now() - interval '1 hour'
                AND (d.pull_request_number = p.number OR d.verdict = 'ignored'))
    )) THEN $4 ELSE r.unannounced_at END
WHERE id = $1
