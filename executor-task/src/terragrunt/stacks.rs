//! Generates the stacks that a run needs: that of its unit, and those of its upstream units.
//!
//! Invariant: committed output of a stack is removed or overwritten before Terragrunt reads a unit of that stack.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plumbline_formats::terragrunt::{
    GeneratedUnit, Origin, STACK_DIRECTORY, STACK_FILE, UNIT_FILE, Unit, VALUES_FILE,
};
use serde::Deserialize;

use super::calls::Responder;
use super::configs::Repository;
use super::process::Terragrunt;
use crate::child::Output;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::LOCK_FILE;
use crate::{git, links};

const OUTPUT_BYTES_MAX: usize = 16 << 20;
/// Terraform writes these, so a generation would not restore them.
const KEPT: [&str; 2] = [LOCK_FILE, "terraform.tfstate"];

/// The working directory of a fresh checkout. For a generated unit it is that of the stack, until [`generate_stacks`].
pub(crate) fn working_dir(session: &Session) -> Result<PathBuf, StepError> {
    let (root, wanted) = (&session.layout.repo, &session.bundle.source.working_dir);
    match origin(session) {
        Origin::Committed => git::working_dir(root, wanted),
        Origin::Generated { stack, .. } => git::working_dir(root, &stack),
        Origin::Removed => Err(not_generated(wanted)),
    }
}

/// Where the files of the run's working directory come from.
pub(crate) fn origin(session: &Session) -> Origin {
    if session.bundle.terragrunt.is_none() {
        return Origin::Committed;
    }
    let unit = own_directory(session);
    Repository::new(&session.layout.repo).evaluate(|files| Origin::of(files, &unit))
}

/// Returns the run's working directory. This can run repository code, so the supervisor must be done with Git.
pub(crate) async fn generate_stacks(
    session: &Session,
    log: &Log,
    cloned: PathBuf,
) -> Result<PathBuf, StepError> {
    let (root, wanted) = (&session.layout.repo, &session.bundle.source.working_dir);
    if session.bundle.terragrunt.is_none()
        || !links::walk(root, &[root.join(".git")])?.iter().any(|(path, _)| path.ends_with(STACK_FILE))
    {
        return Ok(cloned);
    }
    let (mut repository, own) = (Repository::new(root), own_directory(session));
    let (mut pending, mut seen, mut generated) = (vec![own.clone()], BTreeSet::new(), BTreeSet::new());
    while let Some(path) = pending.pop() {
        if !seen.insert(path.clone()) {
            continue;
        }
        let unit = repository.evaluate(|files| Unit::evaluate(files, &path));
        let stack = match &unit.origin {
            Origin::Generated { stack, .. } => Some(stack.as_str()),
            // This removes the committed copy.
            Origin::Removed => path.split(STACK_DIRECTORY).next().map(|stack| stack.trim_end_matches('/')),
            Origin::Committed => None,
        };
        if let Some(stack) = stack.filter(|stack| generated.insert((*stack).to_owned())) {
            Box::pin(generate(session, log, stack)).await?;
        }
        if !root.join(&path).join(UNIT_FILE).is_file() {
            if path == own && stack.is_some() {
                return Err(not_generated(wanted));
            }
        } else if !unit.has_all_dependencies() {
            let found = Box::pin(find(session, log, &path)).await?.remove(&path);
            pending.extend(found.unwrap_or_default().dependencies);
        }
        pending.extend(unit.dependencies.into_keys());
    }
    git::working_dir(root, wanted)
}

/// Runs `terragrunt stack generate`, which also generates the stacks below this one.
pub(super) async fn generate(session: &Session, log: &Log, stack: &str) -> Result<(), StepError> {
    let root = &session.layout.repo;
    let directory = git::working_dir(root, stack)?;
    let file = links::shown(&directory.join(STACK_FILE), root);
    log.line(&format!("Generating the units of {file}"));
    remove_output(&directory, root)?;
    let generated = run(session, log, &directory, &["stack", "generate"], Output::Log).await;
    generated.map_err(|error| error.reworded(|cause| format!("{file} cannot be generated: {cause}")))?;
    check_autoincludes(&directory, root)
}

/// Versions before 1.1 ignore `autoinclude` blocks without a warning, and would apply the values of the templates.
fn check_autoincludes(directory: &Path, root: &Path) -> Result<(), StepError> {
    let has_block = |file: &Path| {
        let text = read_left_by_child(file, OUTPUT_BYTES_MAX as u64).ok().flatten().unwrap_or_default();
        String::from_utf8_lossy(&text)
            .lines()
            .any(|line| line.split('{').next().map(str::trim) == Some("autoinclude"))
    };
    let files = links::walk(directory, &[root.join(".git")])?;
    match files.iter().find(|(path, _)| path.ends_with(STACK_FILE) && has_block(path)) {
        Some((path, _)) if !files.iter().any(|(path, _)| is_autoinclude(path)) => {
            Err(StepError::Permanent(format!(
                "this version of Terragrunt ignores the autoinclude block in {}; select 1.1 or newer in .terragrunt-version",
                links::shown(path, root)
            )))
        }
        _ => Ok(()),
    }
}

fn is_autoinclude(file: &Path) -> bool {
    file.file_name().is_some_and(|name| name.to_string_lossy().starts_with("terragrunt.autoinclude."))
}

/// The units at or below a directory, according to `terragrunt find`.
pub(super) async fn find(
    session: &Session,
    log: &Log,
    directory: &str,
) -> Result<BTreeMap<String, GeneratedUnit>, StepError> {
    #[derive(Deserialize)]
    struct Found {
        r#type: String,
        path: String,
        #[serde(default)]
        dependencies: Vec<String>,
    }
    let root = &session.layout.repo;
    let (directory, mut json) = (git::working_dir(root, directory)?, Vec::new());
    let mut keep = |bytes: &[u8]| json.extend(bytes.iter().take(OUTPUT_BYTES_MAX - json.len()));
    // Versions before 1.0 need `--hidden`, and later ones warn about it.
    let args = ["find", "--json", "--dependencies", "--hidden", "--log-level=error"];
    run(session, log, &directory, &args, Output::Reader(&mut keep)).await?;
    let found: Vec<Found> = serde_json::from_slice(&json)
        .map_err(|_| StepError::Permanent("terragrunt find printed unexpected JSON".into()))?;
    let from_root = |path: &String| {
        let path = links::normalise(&directory.join(path.trim_end_matches(UNIT_FILE)));
        Some(path.strip_prefix(root).ok()?.to_str()?.to_owned())
    };
    let units = found.iter().filter(|one| one.r#type == "unit").filter_map(|one| {
        let dependencies = one.dependencies.iter().filter_map(from_root).collect();
        Some((from_root(&one.path)?, GeneratedUnit { dependencies }))
    });
    Ok(units.collect())
}

async fn run(
    session: &Session,
    log: &Log,
    directory: &Path,
    args: &[&str],
    output: Output<'_>,
) -> Result<(), StepError> {
    let terragrunt = Terragrunt::new(session, log, directory, BTreeMap::new()).await?;
    let ended = Box::pin(terragrunt.run("plan", args, output, Responder::VersionOnly)).await?.ended;
    if ended.code == Some(0) { Ok(()) } else { Err(terragrunt.failure(&ended)) }
}

/// Terragrunt overwrites earlier output, but keeps the units, files and values that a stack no longer has.
fn remove_output(directory: &Path, root: &Path) -> Result<(), StepError> {
    let mut repository = Repository::new(root);
    let mut is_generated_values = |file: &Path| {
        let unit = links::shown(file.parent().unwrap_or(root), root);
        let text = read_left_by_child(file, OUTPUT_BYTES_MAX as u64).ok().flatten().unwrap_or_default();
        (is_autoinclude(file) || text.starts_with(b"# Auto-generated"))
            && repository.evaluate(|files| Origin::of(files, &unit)) != Origin::Committed
    };
    for (path, metadata) in links::walk(directory, &[root.join(".git")])? {
        let mut above = path.ancestors().take_while(|above| *above != directory);
        let is_output = above
            .any(|above| above.ends_with(STACK_DIRECTORY) && above.with_file_name(STACK_FILE).exists())
            || ((path.ends_with(VALUES_FILE) || is_autoinclude(&path)) && is_generated_values(&path));
        if is_output && !metadata.is_dir() && !KEPT.iter().any(|name| path.ends_with(name)) {
            std::fs::remove_file(&path)
                .map_err(StepError::machine("failed to remove the committed output of a stack"))?;
        }
    }
    Ok(())
}

/// The run's working directory from the root, with symlinks resolved if it is committed.
fn own_directory(session: &Session) -> String {
    let (root, wanted) = (&session.layout.repo, &session.bundle.source.working_dir);
    git::working_dir(root, wanted).map_or_else(|_| wanted.clone(), |real| links::shown(&real, root))
}

fn not_generated(directory: &str) -> StepError {
    StepError::Permanent(format!(
        "no unit block of its {STACK_FILE} generates the working directory {directory:?}"
    ))
}
