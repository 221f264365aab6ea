//! Carries `archive_file` outputs that are written outside the checkout, such as `/tmp/function.zip`, to the apply.
//!
//! They travel inside the checkout. The paths come from the plan, so only the child reads and writes them.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::BufReader;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_state_proxy::digests;
use serde::Deserialize;
use serde_json::Value;

use crate::child::{Output, Program};
use crate::error::StepError;
use crate::links;
use crate::logs::Log;
use crate::session::Session;

/// Below the working directory; each file is stored under its absolute path.
const STORE: &str = ".terraform/plumbline-outside";
/// A targeted plan also lists data sources that it did not read.
const TAKE: &str = r#"[ -f "$1" ] && [ -O "$1" ] || exit 0; mkdir -p "${2%/*}" && mv -f "$1" "$2""#;
const PUT: &str = r#"mkdir -p "${2%/*}/" && cp -p "$1" "$2""#;

/// Any level of a plan's prior state.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Level {
    #[serde(alias = "prior_state", alias = "root_module")]
    values: Option<Box<Level>>,
    child_modules: Vec<Level>,
    resources: Vec<Resource>,
}

#[derive(Deserialize)]
struct Resource {
    mode: String,
    r#type: String,
    #[serde(default)]
    values: Attributes,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Attributes {
    output_path: Value,
    output_base64sha256: Value,
}

/// Moves the outputs that the plan wrote outside the checkout into it.
pub(crate) async fn collect(
    session: &Session,
    directory: &Path,
    plan_json: &Path,
    log: &Log,
) -> Result<(), StepError> {
    let root = &session.layout.repo;
    let file = File::open(plan_json).map_err(StepError::machine("failed to read the plan"))?;
    let plan = serde_json::from_reader(BufReader::new(file))
        .map_err(|_| StepError::Permanent("the plan's prior state cannot be read".into()))?;
    let (mut outputs, mut pending) = (BTreeMap::new(), vec![plan]);
    while let Some(Level { values, child_modules, resources }) = pending.pop() {
        pending.extend(values.map(|level| *level).into_iter().chain(child_modules));
        for resource in resources.into_iter().filter(|one| one.mode == "data" && one.r#type == "archive_file")
        {
            let path =
                resource.values.output_path.as_str().map(|path| links::normalise(&directory.join(path)));
            outputs.extend(path.map(|path| (path, resource.values.output_base64sha256)));
        }
    }
    for (path, planned) in outputs.into_iter().filter(|(path, _)| !path.starts_with(root)) {
        let stored = directory.join(STORE).join(path.strip_prefix("/").unwrap_or(&path));
        as_child(session, TAKE, &path, &stored, log).await?;
        let Some(stored) = links::resolve(&stored, root)?.filter(|stored| stored.is_file()) else { continue };
        let found = digests(&stored).map_err(StepError::machine("an archive_file output cannot be read"))?;
        if planned != STANDARD.encode(found.sha256.0) {
            let path = path.display();
            return Err(StepError::Transient(format!(
                "{path} was overwritten during the plan; set its output_path below path.module"
            )));
        }
    }
    Ok(())
}

/// Files that were put back. Dropping it removes those of the run's own user, which the next run could not replace.
pub(crate) struct Restored {
    paths: Vec<PathBuf>,
    uid: Option<u32>,
}

impl Drop for Restored {
    fn drop(&mut self) {
        for path in &self.paths {
            if path.symlink_metadata().is_ok_and(|file| Some(file.uid()) == self.uid) {
                let _ = std::fs::remove_file(path);
            }
        }
    }
}

/// Puts the collected files back. The checkout must have been handed to the child.
pub(crate) async fn restore(session: &Session, directory: &Path, log: &Log) -> Result<Restored, StepError> {
    let mut restored = Restored { paths: Vec::new(), uid: session.isolation.uid() };
    let Some(store) = links::resolve(&directory.join(STORE), &session.layout.repo)? else {
        return Ok(restored);
    };
    for (stored, _) in links::walk(&store, &[])?.into_iter().filter(|(_, metadata)| metadata.is_file()) {
        let path = Path::new("/").join(stored.strip_prefix(&store).unwrap_or(&stored));
        as_child(session, PUT, &stored, &path, log).await?;
        log.line(&format!("Restored {}", path.display()));
        restored.paths.push(path);
    }
    Ok(restored)
}

async fn as_child(
    session: &Session,
    script: &str,
    from: &Path,
    to: &Path,
    log: &Log,
) -> Result<(), StepError> {
    let program = Program {
        path: "/bin/sh".into(),
        args: ["-c".as_ref(), script.as_ref(), "sh".as_ref(), from, to].map(OsString::from).into(),
        directory: session.layout.home.clone(),
        environment: session.plain_environment(),
        isolation: session.isolation,
        has_network: false,
    };
    let ended = program.run(log, Output::Log, &session.stop).await?;
    ended.check_stopped(false)?;
    if ended.code == Some(0) {
        return Ok(());
    }
    let (from, to) = (from.display(), to.display());
    Err(StepError::Permanent(format!(
        "{from} cannot be copied to {to}; set the archive's output_path below path.module"
    )))
}
