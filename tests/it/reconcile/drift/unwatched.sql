-- What the view `probe` reads, directly or through a function, without a trigger that records its changes.
WITH reads AS (
    SELECT a.attrelid, a.attnum, a.attname
    FROM pg_depend d JOIN pg_attribute a ON (a.attrelid, a.attnum) = (d.refobjid, d.refobjsubid)
    WHERE d.refclassid = 'pg_class'::regclass
      AND d.objid IN (SELECT oid FROM pg_rewrite WHERE ev_class = 'probe'::regclass
                      UNION ALL SELECT oid FROM pg_proc WHERE starts_with(proname, 'probe_'))
)
SELECT DISTINCT event || ' ' || attrelid::regclass || CASE event WHEN 'update' THEN '.' || attname ELSE '' END
FROM reads, (VALUES ('insert', 4), ('delete', 8), ('update', 16)) AS events (event, flag)
WHERE NOT EXISTS (
    SELECT FROM pg_trigger
    WHERE tgrelid = attrelid AND tgfoid = 'record_evidence_change'::regproc AND tgtype & flag <> 0
      AND (event <> 'update' OR attnum = ANY (tgattr)))
ORDER BY 1
