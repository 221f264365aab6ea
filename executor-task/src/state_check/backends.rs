//! Evaluates the backend of one stack.

use std::collections::BTreeMap;
use std::path::Path;

use plumbline_formats::configurations::{Backend, parse_literals, read_files};
use plumbline_formats::protocol::state_checks::{Layout, Located, Probe};
use serde_json::Value;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::session::Session;
use crate::terragrunt::survey;
use crate::{git, links, modules};

const FILE_BYTES_MAX: u64 = 1 << 20;

/// A backend without its key. Stacks with the same connection share one listing. It can hold credentials.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Connection {
    pub(super) kind: String,
    settings: BTreeMap<String, String>,
    /// Terragrunt's `iam_role`.
    pub(super) role: Option<String>,
}

impl Connection {
    /// The first of these settings that has a value.
    pub(super) fn get(&self, names: &[&str]) -> Option<&str> {
        names
            .iter()
            .filter_map(|name| self.settings.get(*name))
            .map(String::as_str)
            .find(|value| !value.is_empty())
    }

    /// A setting that becomes part of a URL.
    pub(super) fn require_name(&self, name: &str) -> Result<&str, StepError> {
        let is_valid =
            |value: &&str| value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
        self.get(&[name]).filter(is_valid).ok_or_else(|| {
            StepError::Permanent(format!(
                "the backend has no valid `{name}`; pass it to the check with --backend-config {name}=VALUE"
            ))
        })
    }
}

pub(super) async fn locate(
    session: &Session,
    probe: &Probe,
    defaults: &BTreeMap<String, String>,
    log: &Log,
) -> Result<(Connection, Located), StepError> {
    let evaluated =
        if probe.is_unit { of_unit(session, probe, log).await } else { of_module(session, probe) };
    // A backend that a script generates, or that cannot be evaluated, is searched for like an empty block.
    let (mut connection, gap) = match super::or_reason(session, evaluated)? {
        Ok(connection) => (connection, None),
        Err(why) => (Connection { kind: "s3".into(), settings: BTreeMap::new(), role: None }, Some(why)),
    };
    let mut used = defaults.clone();
    used.retain(|name, _| !probe.is_unit && connection.get(&[name]).is_none());
    connection.settings.extend(used.clone());
    let workspace_prefix =
        connection.settings.remove("workspace_key_prefix").unwrap_or_else(|| "env:".into());
    let name = |setting| connection.require_name(setting);
    let (bucket, layout) = match connection.kind.as_str() {
        "s3" => (name("bucket").ok().map(|name| format!("s3://{name}")), Layout::S3 { workspace_prefix }),
        "gcs" => (Some(format!("gs://{}", name("bucket")?)), Layout::Gcs),
        "azurerm" => (
            Some(format!("azurerm://{}/{}", name("storage_account_name")?, name("container_name")?)),
            Layout::Azure,
        ),
        other => return Err(StepError::Permanent(format!("the `{other}` backend cannot be listed"))),
    };
    let key = connection.settings.remove(layout.key_setting()).filter(|key| !key.is_empty());
    Ok((connection, Located { bucket, layout, key, defaults: used, gap }))
}

async fn of_unit(session: &Session, probe: &Probe, log: &Log) -> Result<Connection, StepError> {
    let unit = Box::pin(survey::backend_of(session, log, &probe.directory, &probe.variables)).await?;
    let Backend { kind, settings } = Backend::new(&unit.kind, &Value::Object(unit.settings));
    Ok(Connection { kind, settings, role: unit.role.map(|role| role.arn) })
}

fn of_module(session: &Session, probe: &Probe) -> Result<Connection, StepError> {
    let root = &session.layout.repo;
    let directory = git::working_dir(root, &probe.directory)?;
    let tool = if probe.is_tofu { "tofu" } else { "terraform" };
    let module = modules::read(tool, &directory, root)?;
    let Backend { kind, mut settings } =
        module.backend.ok_or_else(|| StepError::Permanent("its code has no backend".into()))?;
    if let Some(name) = &probe.backend_file {
        let bytes = links::resolve(&directory.join(name), root)?
            .and_then(|path| read_left_by_child(&path, FILE_BYTES_MAX).ok()?);
        let parsed = bytes.and_then(|bytes| parse_literals(name, &bytes).ok());
        let parsed =
            parsed.ok_or_else(|| StepError::Permanent(format!("the backend file {name} cannot be read")))?;
        settings.extend(Backend::new(&kind, &parsed).settings);
    }
    if let Some(name) =
        computed_settings(tool, &directory, root, &kind).into_iter().find(|name| !settings.contains_key(name))
    {
        return Err(StepError::Permanent(format!(
            "the backend's `{name}` is an expression, which only a plan evaluates"
        )));
    }
    Ok(Connection { kind, settings, role: None })
}

/// OpenTofu accepts variables in a `backend` block.
fn computed_settings(tool: &str, directory: &Path, root: &Path, kind: &str) -> Vec<String> {
    let (files, _) = read_files(tool, directory, root).unwrap_or_default();
    let parsed = Vec::from_iter(files.iter().filter_map(|(name, bytes)| parse_literals(name, bytes).ok()));
    let blocks = Vec::from_iter(
        parsed
            .iter()
            .filter_map(|file| file["terraform"].as_array())
            .flatten()
            .map(|block| &block["backend"][0][kind]),
    );
    let names = [
        "bucket",
        "key",
        "prefix",
        "workspace_key_prefix",
        "storage_account_name",
        "container_name",
        "endpoint",
        "endpoints",
    ];
    let is_computed = |value: &Value| value.is_null() || value.get("s3").is_some_and(Value::is_null);
    names
        .into_iter()
        .filter(|name| blocks.iter().any(|block| block.get(name).is_some_and(is_computed)))
        .map(str::to_owned)
        .collect()
}
