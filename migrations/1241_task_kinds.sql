-- Five kinds of task were stored under another kind, with a marker in their payload.
-- The lock keeps a task from being queued or finished in the old form while the rows are rewritten.
LOCK TABLE tasks IN ACCESS EXCLUSIVE MODE;

WITH renamed (old_kind, marker, value, kind) AS (
    VALUES ('repository_discover', 'read', '"module_tags"'::jsonb, 'module_sync'),
           ('workspace_branches', 'read', '"declarations"', 'workspace_declarations'),
           ('approval_carry_over', 'auto_approve', 'true', 'auto_approve'),
           ('infracost_test', 'aws_prices', 'true', 'aws_prices'),
           ('inventory_keyless_scan', 'self_test', 'true', 'self_test')
), live AS (
    UPDATE tasks t SET kind = r.kind, payload = t.payload - r.marker
    FROM renamed r WHERE t.kind = r.old_kind AND t.payload -> r.marker = r.value
    RETURNING t.id, t.kind
), finished AS (
    UPDATE finished_tasks t SET kind = r.kind, payload = t.payload - r.marker
    FROM renamed r WHERE t.kind = r.old_kind AND t.payload -> r.marker = r.value
    RETURNING t.id, t.kind
)
UPDATE executors SET kind = 'self_test'
WHERE task_id IN (SELECT id FROM live WHERE kind = 'self_test' UNION ALL SELECT id FROM finished WHERE kind = 'self_test');

-- A task in the old form would get the wrong handler.
ALTER TABLE tasks ADD CONSTRAINT tasks_no_kind_marker CHECK (
    kind <> ALL ('{repository_discover,workspace_branches,approval_carry_over,infracost_test,inventory_keyless_scan}')
    OR NOT payload ?| '{read,auto_approve,aws_prices,self_test}') NOT VALID;
