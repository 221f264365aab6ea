-- Continues the CTEs of this folder: stores, as version $1, the evidence of at most $2 workspaces that have none.
INSERT INTO workspace_evidence (workspace_id, version, subjects, drift, health, last_run)
SELECT w.id, $1, ARRAY[w.id, w.business_unit_id] || d.upstreams || h.upstreams, jsonb_strip_nulls(to_jsonb(d)),
       jsonb_strip_nulls(to_jsonb(h)) - '{id,upstreams}'::text[], (SELECT to_jsonb(l) FROM live_last_run l WHERE l.id = w.id)
FROM (SELECT id, business_unit_id FROM workspaces
      WHERE id NOT IN (SELECT workspace_id FROM workspace_evidence) LIMIT $2) w
-- OFFSET keeps the join order.
CROSS JOIN LATERAL (SELECT * FROM live_drift WHERE id = w.id OFFSET 0) d
CROSS JOIN LATERAL (SELECT * FROM live_health WHERE id = w.id OFFSET 0) h
