WITH scanned AS (
    SELECT i.id, i.health, unready.reason, i.has_wanted_pods, wanting.name IS NOT NULL AS wants_pods,
           $7::text[] IS NULL OR checked.name IS NOT NULL AS is_checked
    FROM instances i
    LEFT JOIN unnest($3::text[], $4::text[]) AS unready (name, reason) ON unready.name = i.namespace || '/' || i.release_name
    LEFT JOIN unnest($6::text[]) AS wanting (name) ON wanting.name = i.namespace || '/' || i.release_name
    LEFT JOIN unnest($7) AS checked (name) ON checked.name = i.namespace || '/' || i.release_name
    -- The scan says nothing about an instance that changed after it began. Pods restart while a task works on them.
    WHERE i.cluster_id = $1 AND i.status = 'ready' AND greatest(i.status_changed_at, i.health_checked_at) < $2
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    FOR NO KEY UPDATE OF i SKIP LOCKED
), observed AS (
    SELECT id, wants_pods, is_checked, found.reason, (health = 'down') <> (found.reason IS NOT NULL) AS is_changed
    FROM scanned, LATERAL (
        SELECT coalesce(scanned.reason, CASE WHEN has_wanted_pods AND NOT wants_pods THEN 'no workload is running' END)
    ) AS found (reason)
), confirmed AS (
    UPDATE instances i
    SET health = CASE WHEN observed.reason IS NOT NULL THEN 'down' WHEN is_checked THEN 'healthy' ELSE 'unknown' END,
        health_reason = observed.reason, health_checked_at = $2, has_wanted_pods = i.has_wanted_pods OR observed.wants_pods
    FROM observed WHERE i.id = observed.id AND NOT observed.is_changed
), remembered AS (
    UPDATE instances i SET has_wanted_pods = true
    FROM observed WHERE i.id = observed.id AND observed.is_changed AND observed.wants_pods
)
SELECT id, reason, is_checked FROM observed WHERE is_changed ORDER BY id LIMIT $5
