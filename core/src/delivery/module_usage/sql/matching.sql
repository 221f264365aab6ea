-- The dependencies of the workspace `l` that match the source patterns $3, the version $4 and the kind $5. The second
-- spelling of a source is the same for a repository's HTTPS and SSH addresses.
SELECT d.kind, d.source, d.version
FROM jsonb_to_recordset(l.module_usage) AS d (kind text, source text, version text)
WHERE (cardinality($3::text[]) = 0 OR lower(d.source) LIKE ANY ($3)
       OR replace(replace(lower(d.source), '.git//', '//'), ':', '/') LIKE ANY ($3))
  AND ($4::text IS NULL OR starts_with(ltrim(d.version, 'v') || '.', rtrim(ltrim($4, 'v'), '.') || '.'))
  AND ($5::text IS NULL OR d.kind = $5)
