-- What stands before `claim.sql` for short tasks. Postgres sets up every part of a statement each time, also what never
-- runs: the budget of launches would make their claim a quarter slower.
WITH budget AS NOT MATERIALIZED (SELECT $2 AS room),
