//! SQL of imports.

use serde_json::json;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::imports::{Existing, Findings};
use super::variants::Variant;
use super::{Links, Settings};
use crate::formats::ids::{BusinessUnitId, ClusterId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// What all workspaces of one import share.
pub(super) struct Import<'a> {
    pub unit: BusinessUnitId,
    pub created_by: Option<UserId>,
    pub repo_url: &'a str,
    pub repo_ref: &'a str,
}

/// Inserts those that are not there yet and returns their ids.
pub(super) async fn import(
    tx: &Tx<'_>,
    import: &Import<'_>,
    new: &[(WorkspaceId, Settings)],
    findings: &[Findings],
) -> Result<Vec<WorkspaceId>, DbError> {
    fn column<'a>(new: &'a [(WorkspaceId, Settings)], of: impl Fn(&'a Settings) -> &'a str) -> Vec<&'a str> {
        new.iter().map(|(_, settings)| of(settings)).collect()
    }
    let link = |of: fn(&Links) -> &Option<String>| -> Vec<Option<String>> {
        new.iter().map(|(_, settings)| of(settings.links()).clone()).collect()
    };
    let ids: Vec<WorkspaceId> = new.iter().map(|(id, _)| *id).collect();
    let clusters: Vec<Option<Uuid>> =
        new.iter().map(|(_, settings)| settings.links().cluster_id.map(Uuid::from)).collect();
    let rows = tx
        .query(
            include_str!("sql/import.sql"),
            &[
                &ids,
                &import.unit,
                &import.created_by,
                &import.repo_url,
                &import.repo_ref,
                &column(new, Settings::name),
                &column(new, |settings| settings.kind().as_str()),
                &column(new, Settings::environment),
                &column(new, Settings::aws_account_id),
                &column(new, Settings::region),
                &column(new, Settings::tf_working_dir),
                &link(|links| &links.azure_subscription_id),
                &link(|links| &links.gcp_project_id),
                &new.iter().map(|(_, settings)| json!(settings.var_files())).collect::<Vec<_>>(),
                &new.iter().map(|(_, settings)| settings.terraform_workspace()).collect::<Vec<_>>(),
                &column(new, |settings| settings.tool().as_str()),
                &clusters,
                &new.iter().map(|(_, settings)| settings.tool_version()).collect::<Vec<_>>(),
                &findings.iter().map(|found| json!(found.backend)).collect::<Vec<_>>(),
                &findings.iter().map(|found| found.is_environment_guessed).collect::<Vec<_>>(),
                &findings.iter().map(|found| json!(found.variant)).collect::<Vec<_>>(),
            ],
        )
        .await?;
    Ok(rows.iter().map(|row| row.get("id")).collect())
}

const REGISTERED_CLUSTERS: &str = "SELECT id FROM clusters WHERE business_unit_id = $1 AND id = ANY ($2)";

pub(super) async fn registered_clusters(
    query: &impl Query,
    unit: BusinessUnitId,
    ids: Vec<ClusterId>,
) -> Result<Vec<ClusterId>, DbError> {
    Ok(query.query(REGISTERED_CLUSTERS, &[&unit, &ids]).await?.iter().map(|row| row.get("id")).collect())
}

const LIST_EXISTING: &str = "
    SELECT id, name, repo_url = $2 AS is_of_repository, aws_account_id, region, environment, tf_working_dir, var_files,
           terraform_workspace, coalesce(variant, '{}') AS variant, backend_config
    FROM workspaces WHERE business_unit_id = $1 AND instance_id IS NULL AND proposed_by IS NULL ORDER BY id";

pub(super) async fn list_existing(
    query: &impl Query,
    unit: BusinessUnitId,
    repo_url: &str,
) -> Result<Vec<(WorkspaceId, Existing)>, DbError> {
    let read = |row: &Row| {
        let workspace = from_row!(Existing {
            name,
            is_of_repository,
            aws_account_id,
            region,
            environment,
            tf_working_dir,
            var_files: serde_json::from_value(row.get("var_files"))
                .map_err(|_| DbError::Row("workspaces.var_files is not a list of paths".into()))?,
            terraform_workspace,
            variant: row.try_get::<_, Json<Variant>>("variant")?.0,
            backend_config,
            ..row
        });
        Ok((row.get("id"), workspace))
    };
    query.query(LIST_EXISTING, &[&unit, &repo_url]).await?.iter().map(read).collect()
}
