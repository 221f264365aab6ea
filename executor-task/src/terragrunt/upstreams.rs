//! The outputs of the units that a unit depends on. Each is read once, however often Terragrunt asks.
//!
//! Plumbline supplies those of a workspace whose state it stores: the backend in that unit's configuration is outdated. All
//! others are read from their backend, by the real tool with this run's credentials.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plumbline_formats::plans::secrets_in_state;
use plumbline_formats::protocol::units::{UnitOutputs, UnitRequest, UpstreamUnit, outputs_digest};
use serde_json::{Value, json};

use super::shim::{Call, Outputs, Read, Reply};
use crate::error::StepError;
use crate::links;
use crate::session::Session;

/// Terragrunt takes a unit without outputs for one that was never applied.
const PLACEHOLDER: &str = "plumbline_placeholder";

/// What is known of the upstream units, by their directories.
#[derive(Default)]
pub(super) struct Upstreams {
    units: BTreeMap<PathBuf, Upstream>,
    /// The values of sensitive outputs. As inputs they are no longer sensitive to Terraform.
    pub(super) secrets: BTreeSet<String>,
    /// Whether Terragrunt may replace missing outputs, which a placeholder would prevent.
    pub(super) allows_mocks: bool,
}

struct Upstream {
    workspace: Option<String>,
    is_managed: bool,
    /// See [`UpstreamUnit::lineages`].
    lineages: Vec<String>,
    /// See [`UpstreamUnit::redacted_outputs`].
    redacted_outputs: Vec<String>,
    read: Option<Read>,
}

impl Upstreams {
    /// The reply to a call in the directory of an upstream unit.
    pub(super) async fn reply(
        &mut self,
        session: &Session,
        unit: &Path,
        call: Call,
        tool: &Path,
    ) -> Result<Reply, StepError> {
        let upstream = match self.units.remove(unit) {
            Some(known) => known,
            None => ask(session, unit, None).await?,
        };
        let upstream = self.units.entry(unit.to_owned()).or_insert(upstream);
        let found = call.read.as_ref().and_then(|read| read.lineage.as_ref());
        if found.is_some_and(|lineage| !upstream.lineages.is_empty() && !upstream.lineages.contains(lineage))
        {
            return Err(StepError::Permanent(format!(
                "Terragrunt reads another state than the one that {} has pinned. Give both workspaces the same Terraform \
                 workspace name and the environment variables that select the state, or correct --depends-on",
                self.describe(unit, &session.layout.repo)
            )));
        }
        if upstream.read.is_none() && upstream.workspace.is_some() && call.read.is_some() {
            // With this, the server notices when the outputs change.
            ask(session, unit, call.read.as_ref()).await?;
        }
        upstream.read = upstream.read.take().or(call.read);
        let args = Vec::from_iter(call.args.iter().map(String::as_str).filter(|arg| *arg != "-no-color"));
        match (args.as_slice(), &upstream.read) {
            (["init", ..], Some(_)) => Ok(Reply::Print(String::new())),
            (["output", "-json"], Some(read)) => {
                let mut marked = read.outputs.clone();
                for name in &upstream.redacted_outputs {
                    if let Some(Value::Object(output)) = marked.get_mut(name) {
                        output.insert("sensitive".into(), true.into());
                    }
                }
                let state = json!({ "version": 4, "outputs": marked, "resources": [] }).to_string();
                let secrets = secrets_in_state(state.as_bytes()).ok_or_else(|| {
                    let unit = links::shown(unit, &session.layout.repo);
                    StepError::Permanent(format!("the outputs of the unit {unit} cannot be read"))
                })?;
                session.secrets.add_many(&secrets);
                self.secrets.extend(secrets);
                Ok(Reply::Print(Value::Object(printed(read, self.allows_mocks)).to_string()))
            }
            (["output", "-json"], None) => Ok(Reply::Read(tool.to_owned())),
            _ if upstream.is_managed => Err(StepError::Permanent(format!(
                "Plumbline stores the state of {}, which can be read only with a dependency block",
                self.describe(unit, &session.layout.repo)
            ))),
            _ => Ok(Reply::Forward(tool.to_owned())),
        }
    }

    /// The units in which Terragrunt called Terraform.
    pub(super) fn directories(&self) -> impl Iterator<Item = &Path> {
        self.units.keys().map(PathBuf::as_path)
    }

    /// The units that were read and have no state.
    pub(super) fn unapplied(&self) -> impl Iterator<Item = &Path> {
        let is_empty = |upstream: &Upstream| upstream.read.as_ref().is_some_and(|read| !read.has_state);
        self.units.iter().filter(move |(_, upstream)| is_empty(upstream)).map(|(unit, _)| unit.as_path())
    }

    /// Whether a unit was read and has no outputs.
    pub(super) fn has_empty(&self) -> bool {
        self.units.values().filter_map(|upstream| upstream.read.as_ref()).any(|read| read.outputs.is_empty())
    }

    /// `None` if the unit was not read.
    pub(super) fn outputs(&self, unit: &Path) -> Option<&Outputs> {
        Some(&self.units.get(unit)?.read.as_ref()?.outputs)
    }

    /// The unit's workspace, or else its directory.
    pub(super) fn describe(&self, unit: &Path, root: &Path) -> String {
        match self.units.get(unit).and_then(|upstream| upstream.workspace.as_ref()) {
            Some(name) => format!("the workspace {name}"),
            None => format!("the unit {}", links::shown(unit, root)),
        }
    }
}

async fn ask(session: &Session, unit: &Path, found: Option<&Read>) -> Result<Upstream, StepError> {
    let directory = links::shown(unit, &session.layout.repo);
    let request = UnitRequest {
        directory: if directory.is_empty() { ".".into() } else { directory },
        outputs_sha256: found.map(|read| outputs_digest(&read.outputs)),
    };
    let UpstreamUnit { workspace, outputs, lineages, redacted_outputs } =
        session.callback.post("upstream-unit", &request).await?;
    let read = match outputs {
        UnitOutputs::InBackend => None,
        UnitOutputs::NoState => Some(Read { outputs: Outputs::new(), has_state: false, lineage: None }),
        UnitOutputs::Shared(outputs) => Some(Read { outputs, has_state: true, lineage: None }),
        UnitOutputs::Refused(reason) => return Err(StepError::Permanent(reason)),
    };
    Ok(Upstream { workspace, is_managed: read.is_some(), lineages, redacted_outputs, read })
}

fn printed(read: &Read, allows_mocks: bool) -> Outputs {
    let mut outputs = read.outputs.clone();
    if outputs.is_empty() && read.has_state && !allows_mocks {
        outputs.insert(PLACEHOLDER.into(), json!({ "sensitive": false, "type": "bool", "value": true }));
    }
    outputs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_applied_unit_without_outputs_gets_the_placeholder() {
        let empty = |has_state| Read { outputs: Outputs::new(), has_state, lineage: None };
        assert!(printed(&empty(true), false).contains_key(PLACEHOLDER));
        assert!(printed(&empty(true), true).is_empty());
        assert!(printed(&empty(false), false).is_empty());
    }
}
