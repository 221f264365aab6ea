//! Lets `show` start providers without hashing them again, which can take half of its time.
//!
//! This applies only to packages that `init` has checked against the lock file and that the run cannot modify: those of the
//! host cache and of an unpacked mirror. `plan` and `apply` always check the hashes themselves.

use std::path::{Path, PathBuf};

use plumbline_formats::protocol::usage::{Dependency, UsageReport};

use crate::cli_config::dev_overrides;
use crate::error::StepError;
use crate::host_cache::is_read_only_for;
use crate::session::Session;
use crate::terraform::{self, PROVIDERS_DIRECTORY};
use crate::tools::architecture;

const CONFIG_NAME: &str = "show.tfrc";

/// Writes the CLI configuration of `show`. Call it after `init`, before any code of the run can change the links.
pub(crate) fn record(session: &Session, directory: &Path) -> Result<(), StepError> {
    let Some(config) = overrides(session, directory) else { return Ok(()) };
    let path = session.layout.given.join(CONFIG_NAME);
    std::fs::write(&path, config)
        .and_then(|()| session.isolation.share(&path))
        .map_err(StepError::machine("failed to write the Terraform CLI configuration"))
}

/// The configuration that [`record`] wrote. `None` if the run has replaced a provider since, so that `show` rejects it.
pub(crate) fn cli_config(session: &Session, directory: &Path) -> Option<PathBuf> {
    let path = session.layout.given.join(CONFIG_NAME);
    (std::fs::read_to_string(&path).ok()? == overrides(session, directory)?).then_some(path)
}

fn overrides(session: &Session, directory: &Path) -> Option<String> {
    // Older versions load the backend in `show`, which may need the usual configuration.
    if session.bundle.external.is_some() || session.settings.cli_config.is_some() {
        return None;
    }
    let uid = session.isolation.uid()?;
    let lock = terraform::read_lock_file(directory).ok()?;
    let verified = |provider: Dependency| -> Option<(String, PathBuf)> {
        let Dependency { source, version, .. } = provider;
        let package = format!("{source}/{}/linux_{}", version?, architecture());
        let real = directory.join(PROVIDERS_DIRECTORY).join(&package).canonicalize().ok()?;
        (real.ends_with(&package) && is_protected(uid, &real)).then_some((source, real))
    };
    let providers = Vec::from_iter(
        UsageReport::read(None, lock.as_deref())?.dependencies.into_iter().filter_map(verified),
    );
    (!providers.is_empty()).then(|| format!("provider_installation {{\n{}}}\n", dev_overrides(&providers)))
}

fn is_protected(uid: u32, path: &Path) -> bool {
    is_read_only_for(uid, path)
        && std::fs::read_dir(path)
            .into_iter()
            .flatten()
            .flatten()
            .all(|found| is_protected(uid, &found.path()))
}
