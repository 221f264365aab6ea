-- The change made elsewhere that the run's plan started from, unless a user had already decided about it.
ALTER TABLE runs ADD COLUMN outside_change jsonb;
