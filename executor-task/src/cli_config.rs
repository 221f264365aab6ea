//! The Terraform CLI configuration: the operator's own or their provider mirror, and blocks for the public registries
//! and for this installation.

use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use plumbline_formats::text_files;
use serde_json::Value;

use crate::child::Ended;
use crate::error::StepError;
use crate::host_cache::HostCache;
use crate::isolation::reachable_by_others;
use crate::logs::Log;
use crate::provider_cache::{Mirrors, ProviderCache, Registry};
use crate::session::Session;
use crate::{provider_mirror, tfe_hosts};

/// Writes the configuration that every call of the tool reads. Without one, even an empty one, the tool would read what a
/// plan's code may have left in its home directory.
pub(crate) fn write(session: &Session) -> Result<(), StepError> {
    let config = of_operator(session)?;
    let blocks: String =
        Registry::not_in(&config, &session.settings).iter().map(Registry::direct_block).collect();
    save(session, &config, &blocks)
}

/// Like [`write`], but `plan` and `show` start these providers from these directories.
pub(crate) fn write_with_overrides(
    session: &Session,
    providers: &[(String, PathBuf)],
) -> Result<(), StepError> {
    let mut config = of_operator(session)?;
    if config.contains("dev_overrides") || config.trim_start().starts_with('{') {
        return Err(StepError::Permanent("PLUMBLINE_CLI_CONFIG has dev_overrides, or is JSON".into()));
    }
    let block = dev_overrides(providers);
    let is_line_start = |at: &usize| config[..*at].rsplit('\n').next().is_some_and(|it| it.trim().is_empty());
    let existing = config.match_indices("provider_installation").map(|(at, _)| at).find(is_line_start);
    // A configuration has one such block, in which the overrides must come first.
    match existing.and_then(|at| Some(at + config[at..].find('{')? + 1)) {
        Some(at) => config.insert_str(at, &format!("\n{block}")),
        None => config += &format!("\nprovider_installation {{\n{block}}}\n"),
    }
    save(session, &config, "")
}

/// The block that starts each provider from its directory.
pub(crate) fn dev_overrides(providers: &[(String, PathBuf)]) -> String {
    let line = |(source, directory): &(String, PathBuf)| {
        format!("    {} = {}\n", Value::from(source.as_str()), Value::from(directory.display().to_string()))
    };
    format!("  dev_overrides {{\n{}  }}\n", String::from_iter(providers.iter().map(line)))
}

/// Runs `init` in `directory` with a configuration that directs the public registries to the host cache and the provider cache.
pub(crate) async fn with_provider_cache(
    session: &Session,
    log: &Log,
    directory: &Path,
    init: impl Future<Output = Result<Ended, StepError>>,
) -> Result<Ended, StepError> {
    if !session.settings.caches_providers {
        return init.await;
    }
    let config = of_operator(session)?;
    let registries = Registry::not_in(&config, &session.settings);
    let host_cache = HostCache::of(session, log).filter(|_| can_add_mirrors(session, directory));
    let cache = match ProviderCache::start(session, log, registries.clone(), host_cache.clone()).await {
        Ok(cache) => cache,
        Err(error) => {
            tracing::warn!(%error, "failed to start the provider cache");
            return init.await;
        }
    };
    let mirrors =
        host_cache.map(|host| Mirrors::select(session, &host, &registries, directory)).unwrap_or_default();
    save(session, &provider_mirror::with_methods(&config, &mirrors.methods()), &cache.host_blocks())?;
    let ended = init.await?;
    write(session)?;
    if ended.code == Some(0) {
        cache.keep_on_host().await;
        Box::pin(mirrors.keep_installed(session, directory, log)).await?;
    }
    Ok(ended)
}

/// The hosts that the configuration directs to this installation.
pub(crate) fn served_hosts(session: &Session) -> Result<Vec<String>, StepError> {
    Ok(hosts_beside(session, &of_operator(session)?))
}

/// A configuration has one `provider_installation` block, and that block turns off Terraform's implied mirrors.
fn can_add_mirrors(session: &Session, directory: &Path) -> bool {
    let home = &session.layout.home;
    let mut implied = vec![directory.join("terraform.d/plugins"), home.join(".terraform.d/plugins")];
    for data in [home.join(".local/share").as_path(), Path::new("/usr/local/share"), Path::new("/usr/share")]
    {
        implied.extend([data.join("terraform/plugins"), data.join("opentofu/plugins")]);
    }
    session.settings.cli_config.is_none() && !implied.iter().any(|path| path.exists())
}

fn hosts_beside(session: &Session, operator: &str) -> Vec<String> {
    let variables = &session.bundle.environment_variables;
    session.bundle.tfe.as_ref().map(|tfe| tfe_hosts::select(tfe, variables, operator)).unwrap_or_default()
}

fn save(session: &Session, operator: &str, registries: &str) -> Result<(), StepError> {
    let (path, hosts) = (session.cli_config(), hosts_beside(session, operator));
    let own = tfe_hosts::blocks(&hosts, &session.settings.callback_url, &session.bundle.run_password);
    // Other users of the machine must not read the run's password.
    let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&path);
    file.and_then(|mut file| file.write_all([operator, registries, &own].concat().as_bytes()))
        .and_then(|()| session.isolation.share(&path))
        .map_err(StepError::machine("failed to write the Terraform CLI configuration"))
}

fn of_operator(session: &Session) -> Result<String, StepError> {
    if let Some(path) = &session.settings.cli_config {
        let bytes = std::fs::read(path).map_err(StepError::machine("failed to read PLUMBLINE_CLI_CONFIG"))?;
        let text = text_files::decode(&bytes)
            .map_err(|error| StepError::Permanent(format!("PLUMBLINE_CLI_CONFIG is {error}")))?;
        return Ok(text.into_owned());
    }
    let Some(mirror) = &session.settings.provider_mirror else { return Ok(String::new()) };
    if session.isolation.uid().is_some() && !reachable_by_others(&mirror.join("x")) {
        return Err(StepError::Permanent(format!(
            "the run's OS user cannot access the provider mirror {}: run `chmod o+x` on it and its parents",
            mirror.display()
        )));
    }
    provider_mirror::cli_config(mirror).map_err(StepError::machine("the provider mirror cannot be read"))
}
