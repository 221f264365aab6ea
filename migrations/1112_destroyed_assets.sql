-- Whether an apply deleted or replaced the asset. Such a row does not expire while the cloud still lists the asset.
ALTER TABLE released_assets ADD COLUMN is_destroyed boolean NOT NULL DEFAULT false;
