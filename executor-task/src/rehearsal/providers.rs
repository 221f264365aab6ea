//! Runs one plan with another version of a provider, through `dev_overrides`. The code and its lock file stay as they are.

use std::path::{Path, PathBuf};

use plumbline_formats::configurations::{VersionConstraint, parse_literals, read_files};
use plumbline_formats::protocol::rehearsals::{Findings, RehearsalKind, Upgrade};
use plumbline_formats::protocol::usage::UsageReport;
use semver::Version;
use serde_json::{Map, Value, json};

use super::plans::Plan;
use super::{Failure, Stack};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Clean;
use crate::terraform::{LOCK_FILE, PROVIDERS_DIRECTORY};
use crate::tools::architecture;
use crate::{cli_config, links};

pub(super) struct ProviderSwitch {
    /// The directory of each new package, by the address in the lock file.
    packages: Vec<(String, PathBuf)>,
    _installed: Clean,
}

/// The addresses and versions that the upgrade covers in the lock file. An override of another address would have no effect.
pub(super) fn locked(stack: &Stack<'_>, upgrade: &Upgrade) -> Result<Vec<(String, String)>, StepError> {
    let usage = UsageReport::read(None, stack.initialized.lock_file.as_deref())
        .ok_or_else(|| StepError::Permanent(format!("{LOCK_FILE} cannot be read")))?;
    let covered = usage.dependencies.into_iter().filter(|provider| upgrade.covers(&provider.source));
    Ok(covered.map(|provider| (provider.source, provider.version.unwrap_or_default())).collect())
}

impl ProviderSwitch {
    /// `init` in an empty directory verifies the package as usual.
    pub(super) async fn install(stack: &Stack<'_>, upgrade: &Upgrade, log: &Log) -> Result<Self, StepError> {
        let (installed, version) = (stack.session.clean()?, &upgrade.version);
        let (mut required, mut packages) = (Map::new(), Vec::new());
        for (source, _) in locked(stack, upgrade)? {
            required.insert(format!("p{}", required.len()), json!({ "source": source, "version": version }));
            let package = format!("{PROVIDERS_DIRECTORY}/{source}/{version}/linux_{}", architecture());
            packages.push((source, installed.home().join(package)));
        }
        let file = installed.home().join("main.tf.json");
        std::fs::write(&file, json!({ "terraform": { "required_providers": required } }).to_string())
            .and_then(|()| stack.session.isolation.share(&file))
            .map_err(StepError::machine("failed to write the provider's requirement"))?;
        stack.terraform.install_providers(log, installed.home()).await?;
        Ok(Self { packages, _installed: installed })
    }

    /// The old packages are absent during the plan, which is the only proof of the version that ran.
    pub(super) async fn plan(&self, stack: &Stack<'_>, log: &Log) -> Result<Plan, Failure> {
        cli_config::write_with_overrides(stack.session, &self.packages)?;
        self.rename_packages(stack, "", "-replaced")?;
        let planned = Plan::create(stack, log).await;
        self.rename_packages(stack, "-replaced", "")?;
        cli_config::write(stack.session)?;
        planned.map_err(Failure::Plan)
    }

    fn rename_packages(&self, stack: &Stack<'_>, from: &str, to: &str) -> Result<(), StepError> {
        for (source, _) in &self.packages {
            let (namespace, name) = source.rsplit_once('/').unwrap_or_default();
            let path = stack.terraform.path(PROVIDERS_DIRECTORY).join(namespace);
            let path = links::resolve(&path, &stack.session.layout.repo)?.unwrap_or(path);
            std::fs::rename(path.join(format!("{name}{from}")), path.join(format!("{name}{to}"))).map_err(
                |error| StepError::Permanent(format!("the installed provider cannot be moved: {error}")),
            )?;
        }
        Ok(())
    }
}

/// Adds the `required_providers` entries and `provider` blocks that exclude the version.
pub(super) fn list_constraints(
    stack: &Stack<'_>,
    upgrade: &Upgrade,
    version: &Version,
    findings: &mut Findings,
) {
    let root = &stack.session.layout.repo;
    for directory in &stack.initialized.modules {
        for (name, bytes) in read_files(stack.terraform.tool_name(), directory, root).unwrap_or_default().0 {
            let file = parse_literals(&name, &bytes).unwrap_or_default();
            let required = blocks(&file["terraform"]).flat_map(|block| blocks(&block["required_providers"]));
            for (local, entry) in
                required.chain(blocks(&file["provider"])).filter_map(Value::as_object).flatten()
            {
                let source =
                    entry["source"].as_str().map_or_else(|| format!("hashicorp/{local}"), str::to_lowercase);
                if let Some(text) = entry.as_str().or(entry["version"].as_str())
                    && upgrade.covers(&source)
                    && excludes(text, version)
                {
                    let place = shown(stack, &directory.join(&name));
                    findings.add(RehearsalKind::Constraint, format!("version = \"{text}\""), Some(place));
                }
            }
        }
    }
}

pub(super) fn excludes(constraint: &str, version: &Version) -> bool {
    VersionConstraint::parse(constraint).is_some_and(|constraint| !constraint.allows(version))
}

/// A path as users know it: in the repository, or in a downloaded module.
pub(super) fn shown(stack: &Stack<'_>, path: &Path) -> String {
    let root = &stack.session.layout.repo;
    if let Ok(downloaded) = path.strip_prefix(stack.terraform.path(".terraform/modules")) {
        return format!("module.{}", downloaded.display());
    }
    let copied = stack.terraform.record().and_then(|record| {
        let (copy, source) = &record.source;
        Some(source.join(path.strip_prefix(root.join(copy)).ok()?))
    });
    Some(links::shown(copied.as_deref().unwrap_or(path), root))
        .filter(|it| !it.is_empty())
        .unwrap_or_else(|| ".".into())
}

/// The JSON syntax has one block without a list.
fn blocks(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter()
}
