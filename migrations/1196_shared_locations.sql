-- Whether an admin chose this workspace among those with the same state location.
ALTER TABLE state_pins ADD COLUMN is_chosen boolean NOT NULL DEFAULT false;
-- The backend that the code declared at the import.
ALTER TABLE workspaces ADD COLUMN imported_location text;
