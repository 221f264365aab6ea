-- Steps that reported only the `warnings` of their summary get them as notices. One that doubts the plan comes first.
UPDATE run_steps s SET notices = (
    SELECT jsonb_build_object('notices_omitted', 0, 'notices', coalesce(jsonb_agg(jsonb_build_object(
               'code', CASE WHEN w.is_unadopted THEN 'unadopted_state' ELSE 'step_warning' END,
               'severity', 'warning', 'summary', w.warning, 'count', w.repeats) ORDER BY w.is_unadopted DESC, w.number), '[]'))
    FROM (SELECT warning, warning LIKE '%Plumbline has no state for this workspace%' AS is_unadopted,
                 count(*) AS repeats, min(number) AS number
          FROM jsonb_array_elements_text(s.summary -> 'warnings') WITH ORDINALITY AS listed (warning, number)
          WHERE warning IS NOT NULL GROUP BY warning) w)
WHERE s.notices IS NULL AND jsonb_typeof(s.summary -> 'warnings') = 'array';
