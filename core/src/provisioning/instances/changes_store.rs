//! SQL for an instance's name, protection, size and inputs.

use serde_json::json;

use super::definitions_store::Definition;
use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query as _, Tx};
use crate::provisioning::catalog::{AcceptedFindings, InputLayers};

/// The unique index that a name in use violates.
pub(super) const NAME_INDEX: &str = "instances_name";

const SET_NAME: &str = "UPDATE instances SET name = $2 WHERE id = $1";

pub(super) async fn set_name(tx: &Tx<'_>, id: InstanceId, name: &str) -> Result<(), DbError> {
    tx.execute(SET_NAME, &[&id, &name]).await?;
    Ok(())
}

const SET_PROTECTION: &str = "UPDATE instances SET is_protected = $2 WHERE id = $1";

pub(super) async fn set_protection(tx: &Tx<'_>, id: InstanceId, is_protected: bool) -> Result<(), DbError> {
    tx.execute(SET_PROTECTION, &[&id, &is_protected]).await.map(drop)
}

const POSTPONE_EXPIRY: &str = "
    UPDATE instances SET expires_at = plumbline_now() + interval '24 hours', expiry_warning_at = plumbline_now()
    WHERE id = $1 AND expires_at <= plumbline_now()";

/// Gives an expired instance a day and a new warning, so that the next sweep does not delete it.
pub(super) async fn postpone_expiry(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(POSTPONE_EXPIRY, &[&id]).await.map(drop)
}

// A failed instance has nothing to return to, and its proven definition has the previous size.
const BEGIN_CHANGE: &str = "
    UPDATE instances SET size = $2, inputs = $3, default_inputs = $4, held_reason = NULL, kept_version = $5, upgraded_at = NULL,
        previous_inputs = CASE status WHEN 'ready' THEN inputs END,
        previous_settings = CASE status WHEN 'ready' THEN jsonb_build_object(
            'size', size, 'defaults', default_inputs, 'was_unrevertable', previous_settings ? 'is_unrevertable') END,
        proven_definition = CASE status WHEN 'ready' THEN proven_definition END
    WHERE id = $1";

/// Sets the size and inputs, and keeps the current ones for [`revert`].
pub(super) async fn begin(
    tx: &Tx<'_>,
    id: InstanceId,
    size: &str,
    inputs: &InputLayers,
    kept: Option<(Definition, &AcceptedFindings)>,
) -> Result<(), DbError> {
    let kept = kept.map(|(definition, accepted)| {
        let mut kept = json!(definition);
        kept["accepted_findings"] = json!(accepted);
        kept
    });
    tx.execute(BEGIN_CHANGE, &[&id, &size, &json!(inputs.given), &json!(inputs.defaults), &kept])
        .await
        .map(drop)
}

const SET_LAYERS: &str = "
    UPDATE instances SET inputs = $2, default_inputs = $3, proven_definition = jsonb_set(proven_definition, '{defaults}', $3)
    WHERE id = $1";

/// Changes only which of the installed inputs are defaults.
pub(super) async fn set_layers(tx: &Tx<'_>, id: InstanceId, inputs: &InputLayers) -> Result<(), DbError> {
    tx.execute(SET_LAYERS, &[&id, &json!(inputs.given), &json!(inputs.defaults)]).await.map(drop)
}

const KEEP: &str = "
    UPDATE instances SET previous_inputs = NULL, previous_settings = NULL, kept_version = NULL
    WHERE id = $1 AND num_nonnulls(previous_inputs, previous_settings, kept_version) > 0";

/// Makes the current size and inputs final: no later failure reverts them.
pub(super) async fn keep(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(KEEP, &[&id]).await.map(drop)
}

const REVERT: &str = "
    UPDATE instances SET size = coalesce($2, previous_settings ->> 'size'), inputs = coalesce(previous_inputs, inputs),
        default_inputs = coalesce(previous_settings -> 'defaults', default_inputs), previous_inputs = NULL,
        previous_settings = CASE WHEN $3 THEN jsonb_build_object(
            'installed', jsonb_build_object('size', size, 'inputs', inputs, 'defaults', default_inputs))
            WHEN previous_settings -> 'was_unrevertable' = 'true' THEN jsonb_build_object('is_unrevertable', true) END,
        kept_version = NULL
    WHERE id = $1 AND ($2 IS NOT NULL OR previous_settings ? 'size')";

/// `false` if no change was in progress. `size` is the previous one, if the task has it.
/// A change that `is_installed` is kept for [`undo_revert`].
pub(super) async fn revert(
    tx: &Tx<'_>,
    id: InstanceId,
    size: Option<&str>,
    is_installed: bool,
) -> Result<bool, DbError> {
    Ok(tx.execute(REVERT, &[&id, &size, &is_installed]).await? == 1)
}

// The proven definition has the previous size.
const UNDO_REVERT: &str = "
    UPDATE instances SET size = previous_settings #>> '{installed,size}', inputs = previous_settings #> '{installed,inputs}',
        default_inputs = previous_settings #> '{installed,defaults}', proven_definition = NULL,
        previous_settings = jsonb_build_object('is_unrevertable', true)
    WHERE id = $1 AND previous_settings ? 'installed'";

/// Returns to the reverted change. `false` if that was never installed.
pub(super) async fn undo_revert(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.execute(UNDO_REVERT, &[&id]).await? == 1)
}

// A retry then installs the definition of the failed apply.
const KEEP_FAILED: &str = "
    UPDATE instances SET previous_inputs = NULL, previous_settings = jsonb_build_object('is_unrevertable', true),
        kept_version = NULL, proven_definition = attempted_definition
    WHERE id = $1";

/// Keeps the size and inputs of a failed change, and leaves the instance out of rollouts until it is repaired.
pub(super) async fn keep_failed(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(KEEP_FAILED, &[&id]).await.map(drop)
}

const SET_UNREVERTABLE: &str =
    "UPDATE instances SET previous_settings = jsonb_build_object('is_unrevertable', true) WHERE id = $1";

/// Leaves the instance out of rollouts until it is repaired.
pub(super) async fn set_unrevertable(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(SET_UNREVERTABLE, &[&id]).await.map(drop)
}
