-- The last state that was adopted from another backend. It is kept beside the head because versions expire.
ALTER TABLE tfstates
    ADD COLUMN adopted_from text,
    ADD COLUMN adopted_lineage text,
    ADD COLUMN adopted_serial bigint;
