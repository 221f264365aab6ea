//! SQL of what a business unit already supplies.

use std::collections::BTreeSet;

use tokio_postgres::types::Json;

use super::supplies::{Supplied, Supplies};
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::{DbError, Query, from_row};

const VARIABLES: &str = "
    SELECT coalesce(v.workspace_id, a.workspace_id), unnest(coalesce(v.assigned_names, ARRAY[v.key])), v.category = 'env'
    FROM variables v
    LEFT JOIN variable_sets s ON s.id = v.variable_set_id
    LEFT JOIN variable_set_workspaces a ON a.variable_set_id = s.id AND NOT s.all_workspaces
    WHERE v.business_unit_id = $1 AND (s.id IS NULL OR s.all_workspaces OR a.workspace_id IS NOT NULL)";
const AWS_ACCOUNTS: &str =
    "SELECT account_id, aws_profile_name FROM aws_accounts WHERE business_unit_id = $1";
const GCP_PROJECTS: &str = "SELECT project_id FROM gcp_projects WHERE business_unit_id = $1";
const AZURE_SUBSCRIPTIONS: &str =
    "SELECT subscription_id FROM azure_subscriptions WHERE business_unit_id = $1";
const WORKSPACES: &str = "
    SELECT w.id, coalesce(w.state_aws_account_id, nullif(w.aws_account_id, 'global')) AS aws_account_id,
           nullif(w.region, 'global') AS region, w.gcp_project_id, w.azure_subscription_id, w.executor_profile,
           w.pool_id IS NOT NULL AS has_pool,
           w.build_command IS NOT NULL AS has_build_command, w.programs,
           ARRAY(SELECT jsonb_object_keys(w.aws_profiles)) AS aws_profiles, w.state_mode = 'external' AS keeps_backend,
           ARRAY(SELECT u.name::text FROM workspaces u
                 WHERE u.business_unit_id = $1 AND u.id = ANY (w.depends_on)) AS depends_on,
           EXISTS (SELECT 1 FROM tfstates t WHERE t.workspace_id = w.id AND t.head_serial IS NOT NULL) AS has_state
    FROM workspaces w WHERE w.business_unit_id = $1 AND w.repo_url = $2";

impl Supplies {
    pub(in crate::targets::discovery) async fn load(
        query: &impl Query,
        unit: BusinessUnitId,
        repo_url: &str,
    ) -> Result<Self, DbError> {
        let mut all = Self::default();
        for row in query.query(VARIABLES, &[&unit]).await? {
            all.variables.entry(row.get(0)).or_default().add(row.get(1), row.get(2));
        }
        all.aws_accounts =
            query.query(AWS_ACCOUNTS, &[&unit]).await?.iter().map(|row| (row.get(0), row.get(1))).collect();
        all.gcp_projects = query.query(GCP_PROJECTS, &[&unit]).await?.iter().map(|row| row.get(0)).collect();
        all.azure_subscriptions =
            query.query(AZURE_SUBSCRIPTIONS, &[&unit]).await?.iter().map(|row| row.get(0)).collect();
        for row in query.query(WORKSPACES, &[&unit, &repo_url]).await? {
            let supplied = from_row!(Supplied {
                aws_account_id,
                region,
                gcp_project_id,
                azure_subscription_id,
                aws_profiles: BTreeSet::from_iter(row.get::<_, Vec<String>>("aws_profiles")),
                executor_profile,
                has_pool,
                has_build_command,
                programs: row.try_get::<_, Json<_>>("programs")?.0,
                keeps_backend,
                has_state,
                depends_on,
                ..row
            });
            all.workspaces.insert(row.get("id"), supplied);
        }
        Ok(all)
    }
}
