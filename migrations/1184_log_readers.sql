-- The phase whose log a client of the HCP Terraform API is waiting for, and when it last asked.
ALTER TABLE runs ADD COLUMN log_awaited_phase text, ADD COLUMN log_awaited_at timestamptz;
