//! Where executors run, by `PLUMBLINE_LAUNCHER`: `ecs` (the default), `docker`, `kubernetes`, or `local` for child
//! processes.

use std::path::PathBuf;

use anyhow::Context as _;
use plumbline_containers::{KubernetesLauncher, RelayLauncher};
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::ports::Launcher;
use plumbline_core::platform::profiles::{InvalidProfiles, Profiles, VARIABLE};
#[cfg(feature = "aws")]
use plumbline_ecs::EcsLauncher;

/// What executors of this machine find in their environment, if it is set here.
const HANDED_ON: [&str; 2] = ["PLUMBLINE_LOCAL_REPOS_ROOT", "PLUMBLINE_TOOL_CACHE"];

/// The launcher that the environment names.
pub async fn from_environment() -> anyhow::Result<Box<dyn Launcher>> {
    match std::env::var("PLUMBLINE_LAUNCHER").as_deref() {
        Ok("local") => Ok(Box::new(local()?.with_profiles(&profiles()?)?)),
        Ok("docker") => Ok(Box::new(RelayLauncher::from_environment()?)),
        Ok("kubernetes") => Ok(Box::new(KubernetesLauncher::from_environment()?)),
        #[cfg(not(feature = "aws"))]
        Ok("ecs") | Err(_) => {
            anyhow::bail!(
                "PLUMBLINE_LAUNCHER is `ecs`, which this build lacks: set `docker`, `kubernetes` or `local`"
            )
        }
        #[cfg(feature = "aws")]
        Ok("ecs") | Err(_) => {
            Ok(Box::new(EcsLauncher::from_environment().await?.with_profiles(&profiles()?)?))
        }
        Ok(other) => anyhow::bail!(
            "PLUMBLINE_LAUNCHER is {other:?}; it must be `ecs`, `docker`, `kubernetes` or `local`"
        ),
    }
}

fn profiles() -> Result<Profiles, InvalidProfiles> {
    Profiles::parse(&std::env::var(VARIABLE).unwrap_or_default())
}

fn local() -> anyhow::Result<LocalLauncher> {
    const DIRECTORY: &str = "PLUMBLINE_EXECUTOR_DIRECTORY";
    let program = LocalLauncher::find_program(std::env::var("PLUMBLINE_EXECUTOR_PROGRAM").ok().as_deref())?;
    let directory = std::env::var(DIRECTORY).map(PathBuf::from);
    let directory = directory.with_context(|| format!("PLUMBLINE_LAUNCHER=local requires {DIRECTORY}"))?;
    std::fs::create_dir_all(&directory).with_context(|| format!("cannot create {DIRECTORY}"))?;
    let handed_on =
        HANDED_ON.iter().filter_map(|name| Some(((*name).to_owned(), std::env::var(name).ok()?))).collect();
    Ok(LocalLauncher::new(program, directory, handed_on))
}
