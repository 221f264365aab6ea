WITH sources AS (
    UPDATE instances SET refresh_at = plumbline_now() WHERE id IN (
        SELECT i.id FROM instances i
        WHERE i.cluster_id = $1 AND i.status = 'ready' AND i.refresh_at IS NULL AND i.live_at < $2
          AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
          AND EXISTS (SELECT 1 FROM jsonb_each_text(i.secret_versions) AS secret
                      WHERE $3::jsonb ->> (i.namespace || '/' || secret.key) IS DISTINCT FROM secret.value)
        FOR NO KEY UPDATE OF i SKIP LOCKED)
    RETURNING id
), copies AS (
    UPDATE delivered_secrets SET due_at = plumbline_now() WHERE id IN (
        SELECT d.id FROM delivered_secrets d JOIN catalog_namespaces n ON n.id = d.namespace_id
        WHERE n.cluster_id = $1 AND d.due_at IS NULL AND d.written_at < $2
          AND $3::jsonb ->> (n.namespace || '/' || d.name) IS DISTINCT FROM d.resource_version
        FOR NO KEY UPDATE OF d SKIP LOCKED)
    RETURNING id
)
SELECT EXISTS (SELECT 1 FROM sources) OR EXISTS (SELECT 1 FROM copies)
