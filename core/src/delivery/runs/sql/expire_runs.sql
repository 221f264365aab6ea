-- Removes the details of the runs $1 with their objects. $2 names the steps whose summary is part of a
-- plan's record. It follows `run_objects`.
expired AS (
    UPDATE runs SET details_expired_at = plumbline_now() WHERE id = ANY ($1) RETURNING id, workspace_id, command, status
), steps AS (
    -- Verdicts and apply decisions read these steps, also of old runs.
    SELECT s.run_id, s.position,
        (s.status = 'failed' OR s.notices -> 'notices' <> '[]' OR s.summary ? 'chart_directory'
         OR r.command <> 'drift' AND s.name = ANY ($2) AND (s.started_at IS NOT NULL OR s.summary IS NOT NULL)
         OR r.status <> 'applied' AND s.phase = 'apply' AND s.started_at IS NOT NULL) IS TRUE AS is_kept
    FROM expired r JOIN run_steps s ON s.run_id = r.id
    WHERE s.run_id = ANY ($1)
), kept_steps AS (
    UPDATE run_steps s
    SET log_blob_id = NULL, log_bytes = 0, log_truncated = s.log_truncated OR s.log_bytes > 0, notices = without_details(s.notices)
    FROM steps WHERE steps.is_kept AND s.run_id = ANY ($1) AND (s.run_id, s.position) = (steps.run_id, steps.position)
), other_steps AS (
    DELETE FROM run_steps s
    USING steps WHERE NOT steps.is_kept AND s.run_id = ANY ($1) AND (s.run_id, s.position) = (steps.run_id, steps.position)
), chunks AS (
    DELETE FROM log_chunks WHERE run_id = ANY ($1)
), progress AS (
    DELETE FROM apply_progress WHERE run_id = ANY ($1)
), touched AS (
    -- They name what a failed apply may have left outside the state, and explain the history of a state version's resources.
    DELETE FROM touched_resources WHERE run_id = ANY (ARRAY(
        SELECT r.id FROM expired r
        WHERE r.status = 'applied'
          AND (SELECT true FROM state_versions v WHERE v.workspace_id = r.workspace_id AND v.run_id = r.id LIMIT 1) IS NULL))
), stopped AS (
    DELETE FROM executors WHERE subject_id = ANY ($1) AND status = 'stopped'
), artifact AS (
    -- By its own ID, because compression can replace its blob concurrently. A trigger then releases the new blob.
    DELETE FROM artifacts WHERE id = ANY (ARRAY(SELECT id FROM artifacts WHERE blob_id = ANY (ARRAY(SELECT id FROM run_objects))))
)
DELETE FROM blobs WHERE id = ANY (ARRAY(SELECT id FROM run_objects))
