-- Only the sweep that sets the pointer cancels its object's removal. The copy of a concurrent sweep is removed.
WITH step AS (
    UPDATE run_steps SET log_blob_id = $4
    WHERE run_id = $1 AND position = $2 AND attempt = $3 AND log_blob_id IS NULL AND log_bytes = $7
      -- A process that was suspended must not point to an object whose removal may have started.
      AND EXISTS (SELECT FROM object_removals WHERE key = $6 AND released_at > plumbline_now() + interval '1 hour')
    RETURNING run_id
),
kept AS (DELETE FROM object_removals USING step WHERE key = $6),
chunks AS (DELETE FROM log_chunks USING step WHERE log_chunks.run_id = $1 AND position = $2)
INSERT INTO blobs (id, business_unit_id, key, size_bytes, sha256, content_type, committed_at)
SELECT $4, $5, $6, $7, $8, 'text/plain; charset=utf-8', plumbline_now() FROM step
