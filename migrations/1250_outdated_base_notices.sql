-- Runs that were superseded for an outdated base, and have only the error to show it.
UPDATE runs r SET notices = r.notices || jsonb_build_object('notices_omitted', 0, 'notices', jsonb_build_array(
    jsonb_build_object('code', 'outdated_base', 'severity', 'error', 'summary', r.error, 'count', 1)))
WHERE r.status_reason = 'superseded' AND starts_with(r.error, 'the target branch has changed this workspace''s inputs')
  AND NOT r.notices @> '[{"notices": [{"code": "outdated_base", "severity": "error"}]}]'
  AND NOT EXISTS (SELECT FROM run_steps s
                  WHERE s.run_id = r.id AND s.notices @> '{"notices": [{"code": "outdated_base", "severity": "error"}]}');
