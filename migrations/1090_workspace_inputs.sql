-- Var files, in order and relative to the working directory, and the value of terraform.workspace (NULL: "default").
ALTER TABLE workspaces ADD COLUMN var_files jsonb NOT NULL DEFAULT '[]', ADD COLUMN terraform_workspace text;

-- One directory can be deployed several times in one environment, with different inputs. They are hashed because an index
-- entry is limited to about 2,700 bytes.
DROP INDEX workspaces_identity;
CREATE UNIQUE INDEX workspaces_identity
    ON workspaces (business_unit_id, aws_account_id, region, environment, repo_url, tf_working_dir,
                   md5(var_files::text || coalesce(terraform_workspace, '')))
    WHERE instance_id IS NULL;
