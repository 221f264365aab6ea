-- Postgres records what a function reads only if its body is not a string. Creates such a copy of each function that the
-- view `probe` calls, directly or not.
DO $$
DECLARE
    callee pg_proc;
BEGIN
    LOOP
        SELECT p.* INTO callee FROM pg_depend d JOIN pg_proc p ON p.oid = d.refobjid AND d.refclassid = 'pg_proc'::regclass
        WHERE to_regproc('probe_' || p.proname) IS NULL
          AND d.objid IN (SELECT oid FROM pg_rewrite WHERE ev_class = 'probe'::regclass
                          UNION ALL SELECT oid FROM pg_proc WHERE starts_with(proname, 'probe_'));
        EXIT WHEN NOT FOUND;
        EXECUTE format('CREATE FUNCTION probe_%s(%s) RETURNS %s BEGIN ATOMIC %s; END', callee.proname,
                       pg_get_function_arguments(callee.oid), pg_get_function_result(callee.oid), callee.prosrc);
    END LOOP;
END $$
