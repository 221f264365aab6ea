//! Which definition an instance has installed, is installing, and can return to.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query as _, Tx};
use crate::provisioning::catalog::{OutputSource, Target};

/// What the catalog specified for one size at some time. Placeholders are not replaced, so it contains no secret.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Definition {
    /// The digest of `target`, in hex.
    pub(super) digest: String,
    pub(super) target: Target,
    pub(super) outputs: BTreeMap<String, OutputSource>,
}

// The attempt's definition is pinned, because the catalog can change while it runs. Until it succeeds the installed digest is
// unknown, since a killed helm or terraform does not roll back: the instance is behind every definition, even its previous one.
const BEGIN_INSTALL: &str = "
    UPDATE instances
    SET previous_digest = installed_digest, installed_digest = NULL, installing_digest = decode($2, 'hex'),
        installing_version = $3, attempted_definition = $4
    WHERE id = $1";

pub(super) async fn begin_install(
    tx: &Tx<'_>,
    id: InstanceId,
    definition: &Definition,
) -> Result<(), DbError> {
    let version = match &definition.target {
        Target::Chart(chart) => &chart.version,
        Target::Module(module) => &module.version,
    };
    tx.execute(BEGIN_INSTALL, &[&id, &definition.digest, version, &json!(definition)]).await?;
    Ok(())
}

const UNDO_BEGIN: &str = "UPDATE instances SET installed_digest = previous_digest WHERE id = $1";

/// The latest attempt changed nothing. If an earlier attempt of the task began, the installed digest stays unknown.
pub(super) async fn undo_begin(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(UNDO_BEGIN, &[&id]).await?;
    Ok(())
}

const PROVE: &str = "UPDATE instances SET proven_definition = attempted_definition WHERE id = $1";

/// The definition that was installed last is healthy.
pub(super) async fn prove(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(PROVE, &[&id]).await?;
    Ok(())
}
