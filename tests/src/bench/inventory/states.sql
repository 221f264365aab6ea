-- Gives each workspace named stack-N an indexed state of 80 resources. No state is stored in the object store.
INSERT INTO tfstates (workspace_id, business_unit_id, generation, head_version_id, head_serial, head_lineage, head_key,
                      head_size_bytes, head_md5, head_sha256, head_resource_count)
SELECT id, business_unit_id, 1, gen_random_uuid(), 1, name, 'states/' || id, 2, decode(md5(name), 'hex'), sha256(name::bytea), 80
FROM workspaces WHERE name LIKE 'stack-%';

INSERT INTO state_versions (id, business_unit_id, workspace_id, serial, lineage, generation, md5, sha256, size_bytes, key,
                            resource_count)
SELECT head_version_id, business_unit_id, workspace_id, head_serial, head_lineage, generation, head_md5, head_sha256,
       head_size_bytes, head_key, head_resource_count
FROM tfstates WHERE head_version_id IS NOT NULL;

INSERT INTO state_indexes (workspace_id, business_unit_id, version_id, indexed_at, format)
SELECT workspace_id, business_unit_id, id, plumbline_now(), 3 FROM state_versions;
