//! SQL of the release of a Helm run.

use serde_json::{Value, json};

use crate::formats::ids::RunId;
use crate::formats::releases::ReleaseName;
use crate::platform::db::{DbError, Query};

const REPORT: &str = "UPDATE runs SET helm_release = $2 WHERE id = $1";

/// Stores the release that an executor is about to plan or apply.
pub(crate) async fn set_release(
    query: &impl Query,
    run: RunId,
    release: &ReleaseName,
) -> Result<(), DbError> {
    query.execute(REPORT, &[&run, &json!(release)]).await.map(drop)
}

const REPORTED: &str = "SELECT helm_release FROM runs WHERE id = $1";

/// `None` if no executor has reported a release, or it has another format.
pub(crate) async fn find_release(query: &impl Query, run: RunId) -> Result<Option<ReleaseName>, DbError> {
    Ok(super::optional(&query.query_one(REPORTED, &[&run]).await?, "helm_release"))
}

const SET_INSTALLED: &str = "UPDATE runs SET helm_installed = $2 WHERE id = $1";

/// Stores the revision that the apply installed.
pub(crate) async fn set_installed(query: &impl Query, run: RunId, revision: &Value) -> Result<(), DbError> {
    query.execute(SET_INSTALLED, &[&run, revision]).await.map(drop)
}

const SET_DIFFERENCES: &str = "UPDATE runs SET apply_differences = $2 WHERE id = $1";

/// Stores how the cluster differs from the plan after the apply.
pub(crate) async fn set_differences(
    query: &impl Query,
    run: RunId,
    differences: &[String],
) -> Result<(), DbError> {
    query.execute(SET_DIFFERENCES, &[&run, &differences]).await.map(drop)
}
