//! An instance's encrypted values: its outputs, and the secrets generated for it.

use std::collections::{BTreeMap, BTreeSet};

use rand::distr::{Alphanumeric, SampleString as _};
use serde_json::json;

use super::InstanceError;
use super::store::{self, StoredInstance};
use crate::formats::ids::InstanceId;
use crate::formats::protocol::Operation;
use crate::platform::db::Tx;
use crate::platform::secrets::{Domain, Keyring, Place, SealError};

const OUTPUTS: &str = "outputs_sealed";
const SECRETS: &str = "secrets_sealed";

/// Plaintext values by name.
type Named = BTreeMap<String, String>;

/// Returns all secrets of a locked instance, after generating those of `names` that it lacks.
///
/// Only an installation stores new secrets: a preview must not fix one that the catalog has not declared yet.
pub(super) async fn ensure(
    tx: &Tx<'_>,
    keys: &Keyring,
    found: &StoredInstance,
    names: BTreeSet<String>,
    operation: Operation,
) -> Result<Named, InstanceError> {
    let id = found.instance.id;
    let mut secrets = open(keys, id, SECRETS, found.secrets_sealed.as_deref())?;
    let missing: Vec<String> = names.into_iter().filter(|name| !secrets.contains_key(name)).collect();
    if missing.is_empty() {
        return Ok(secrets);
    }
    let mut outputs = open_outputs(keys, found)?;
    for name in missing {
        // The instance's data may depend on a password that its chart generated earlier.
        let adopted = outputs.remove(&name).filter(|output| !output.is_empty());
        let length = found.service.secrets.get(&name).copied().unwrap_or_default().length;
        secrets.insert(name, adopted.unwrap_or_else(|| generate(length)));
    }
    if matches!(operation, Operation::Provision | Operation::Upgrade) {
        store::set_secrets(tx, id, &seal(keys, id, SECRETS, &secrets)?).await?;
    }
    Ok(secrets)
}

/// `None` if there are no outputs.
pub(super) fn seal_outputs(
    keys: &Keyring,
    id: InstanceId,
    outputs: &Named,
) -> Result<Option<String>, SealError> {
    (!outputs.is_empty()).then(|| seal(keys, id, OUTPUTS, outputs)).transpose()
}

pub(super) fn open_outputs(keys: &Keyring, found: &StoredInstance) -> Result<Named, SealError> {
    open(keys, found.instance.id, OUTPUTS, found.outputs_sealed.as_deref())
}

fn generate(length: u16) -> String {
    Alphanumeric.sample_string(&mut rand::rng(), usize::from(length))
}

fn place(id: InstanceId, column: &'static str) -> Place {
    Place { table: "instances", column, row: id.0 }
}

fn seal(keys: &Keyring, id: InstanceId, column: &'static str, values: &Named) -> Result<String, SealError> {
    keys.seal(Domain::Instances, place(id, column), &json!(values).to_string())
}

fn open(
    keys: &Keyring,
    id: InstanceId,
    column: &'static str,
    sealed: Option<&str>,
) -> Result<Named, SealError> {
    let Some(sealed) = sealed else { return Ok(Named::new()) };
    let text = keys.open(Domain::Instances, place(id, column), sealed)?;
    serde_json::from_str(text.expose())
        .map_err(|_| SealError::Unreadable("invalid instance outputs or secrets"))
}
