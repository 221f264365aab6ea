SELECT i.id, u.slug, coalesce(problems.list, '[]') AS problems, coalesce(secrets.list, '[]') AS deliveries,
    EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id AND t.kind IN ('instance_upgrade', 'instance_verify')
                                    AND NOT t.payload ?| ARRAY['refresh', 'deliver']) AS is_upgrading,
    coalesce(delivery.is_due OR i.status = 'ready' AND i.refresh_at <= plumbline_now(), false) AS is_refreshing,
    i.removal_begun OR i.status = 'deleting' AND EXISTS (
        SELECT 1 FROM workspaces w JOIN runs r ON r.workspace_id = w.id
        WHERE w.instance_id = i.id AND r.command = 'destroy' AND r.apply_begun_at IS NOT NULL
          -- The plan that follows a cancellation shows what a failed destroy has removed.
          AND r.status <> 'failed'
    ) AS may_have_destroyed
FROM instances i JOIN services s ON s.name = i.service JOIN business_units u ON u.id = i.business_unit_id,
LATERAL (
    SELECT jsonb_agg(jsonb_build_object('cluster', c.name, 'namespace', n.namespace, 'secret', d.name, 'error', d.error, 'status',
            CASE WHEN NOT d.is_wanted THEN 'removing' WHEN d.error IS NOT NULL THEN 'failed'
                 WHEN d.due_at IS NULL THEN 'delivered' ELSE 'pending' END) ORDER BY d.id) AS list
    FROM delivered_secrets d JOIN catalog_namespaces n ON n.id = d.namespace_id JOIN clusters c ON c.id = n.cluster_id
    WHERE d.instance_id = i.id
) AS secrets
