-- The content of the object that names the workspace beside its states.
ALTER TABLE tfstates ADD COLUMN written_names text;

CREATE FUNCTION release_state_names() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM release_object(format('states/%s/%s.json', OLD.business_unit_id, OLD.workspace_id), NULL, 0, false);
    RETURN NULL;
END $$;

CREATE TRIGGER release_state_names AFTER DELETE ON tfstates
    FOR EACH ROW WHEN (OLD.written_names IS NOT NULL) EXECUTE FUNCTION release_state_names();
