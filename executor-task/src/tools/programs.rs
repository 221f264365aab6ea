//! What a run has first on its `PATH`: its own Terraform or OpenTofu, and the workspace's further programs.

use std::path::Path;

use semver::Version;

use super::{download, named_places, programs_at, usable};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// Finds or downloads each pinned program. An installed one counts only in a directory that is named after its version.
pub(crate) async fn provide_programs(session: &Session, log: &Log) -> Result<(), StepError> {
    plumbline_formats::programs::check(&session.bundle.programs).map_err(|reason| {
        StepError::Permanent(format!("a program of the workspace is not supported: {reason}"))
    })?;
    for (name, version) in &session.bundle.programs {
        let mut places = named_places(session, name);
        places.retain(|place| place.ends_with(Path::new(version).join(name)));
        let path = match programs_at(places).pop() {
            Some(path) => path,
            None => {
                let directory = session.layout.given.join("tools").join(name).join(version);
                let version = Version::parse(version).expect("the versions were checked");
                Box::pin(download(session, log, name, &version, directory)).await?
            }
        };
        add_to_path(session, name, &usable(session, path)?)?;
        log.line(&format!("Using {name} {version}"));
    }
    Ok(())
}

/// Lets every later command start the program by this name.
pub(crate) fn add_to_path(session: &Session, name: &str, program: &Path) -> Result<(), StepError> {
    let link = session.layout.bin.join(name);
    // A Terragrunt unit's module can require another version than was chosen first.
    let _ = std::fs::remove_file(&link);
    std::os::unix::fs::symlink(program, link)
        .map_err(StepError::machine("failed to add a program to the PATH"))
}
