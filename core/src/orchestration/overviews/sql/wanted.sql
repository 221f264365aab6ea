-- Starts a statement with the workspaces of unit $1 or NULL, among $2 or NULL, and their stored evidence of version $3.
WITH wanted AS (
    SELECT w.*, CASE WHEN s.version = $3 THEN s.last_run END AS last_run
    FROM workspaces w LEFT JOIN current_evidence s ON s.workspace_id = w.id
    -- With OR instead of CASE, a cached plan expects a few workspaces, and looks up each of thousands by index.
    WHERE CASE WHEN $1::uuid IS NULL THEN true ELSE w.business_unit_id = $1 END
      AND CASE WHEN $2::uuid[] IS NULL THEN true ELSE w.id = ANY ($2) END
),
