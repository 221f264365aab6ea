-- Follows days.sql. The run results of each day that has any.
SELECT day, sum(succeeded)::bigint AS succeeded, sum(failed_plans)::bigint AS failed_plans,
       sum(failed_applies)::bigint AS failed_applies
FROM days WHERE succeeded + failed_plans + failed_applies > 0 GROUP BY day
