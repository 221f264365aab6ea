-- The newest drift check or manual apply in the workspace `w` of an instance. An apply counts once it has ended.
(SELECT id, completed_at, created_at AS at FROM runs WHERE workspace_id = w.id AND command = 'drift' ORDER BY id DESC LIMIT 1)
UNION ALL
(SELECT id, completed_at, completed_at FROM runs
 WHERE workspace_id = w.id AND apply_begun_at IS NOT NULL AND completed_at IS NOT NULL AND trigger_source <> 'instance'
 ORDER BY runs.completed_at DESC LIMIT 1)
ORDER BY at DESC LIMIT 1
