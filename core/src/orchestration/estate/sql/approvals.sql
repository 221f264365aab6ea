-- Follows days.sql. A row for each day with approvals, and one without a day for the whole period.
SELECT day, sum(by_users)::bigint AS by_users, sum(automatic)::bigint AS automatic,
       percentile_disc(0.5) WITHIN GROUP (ORDER BY seconds) AS median_seconds,
       percentile_disc(0.9) WITHIN GROUP (ORDER BY seconds) AS p90_seconds
FROM (SELECT day, 1 AS by_users, 0 AS automatic, unnest(approval_seconds) AS seconds FROM days
      UNION ALL
      SELECT day, 0, automatic, NULL FROM days WHERE automatic > 0) approved
GROUP BY ROLLUP (day) HAVING count(*) > 0
