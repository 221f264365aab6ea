-- Whether every workspace of the business unit can read the outputs, in addition to those in state_consumers.
ALTER TABLE workspaces ADD COLUMN shares_outputs_with_unit boolean NOT NULL DEFAULT false;
