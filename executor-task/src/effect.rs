//! Gathers the effect of a plan, which decides whether the approval of another plan carries over to it.
//!
//! Nothing that differs between attempts belongs in it: no run or commit ID, credential, time or temporary path.

use std::io::{self, BufRead as _, BufReader, Read};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use plumbline_formats::digest::{Sha256Digest, Sha256Hasher};
use plumbline_formats::plans::EffectBuilder;
use plumbline_formats::protocol::{Effect, RunCommand, Variable};
use serde_json::json;

use crate::error::StepError;
use crate::files::find_left_by_child;
use crate::logs::Log;
use crate::plan::RAW_JSON;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{inputs, links, modules};

const MODULES_DIRECTORY: &str = ".terraform/modules";

/// Starts the effect if the bundle asks for one. It runs git in the clone, so no repository code may have run yet.
pub(crate) async fn begin(session: &Session, log: &Log) -> Result<Option<EffectBuilder>, StepError> {
    let bundle = &session.bundle;
    // No approval carries over to or from uploaded code.
    let (Some(settings), None) = (&bundle.effect, &session.bundle.upload) else { return Ok(None) };
    let fingerprint = inputs::fingerprint(session, log, &settings.inputs).await?;
    let mut effect = EffectBuilder::new(&settings.key);
    effect.add("files", fingerprint.0);
    effect.add("cloud target", &settings.target);
    // A plan-only run and an apply run create the same plan.
    let is_destroy = bundle.command == RunCommand::Destroy;
    effect.add("options", json!([is_destroy, bundle.options, bundle.source.working_dir]).to_string());
    for argument in session.bundle.selection.plan_arguments() {
        effect.add("options", argument);
    }
    Ok(Some(effect))
}

/// Adds what Terraform plans with. Call it after `init` and before a provider can change a module.
pub(crate) fn add_terraform(
    effect: &mut EffectBuilder,
    session: &Session,
    terraform: &Terraform<'_>,
    lock_file: Option<&[u8]>,
) -> Result<(), StepError> {
    let bundle = &session.bundle;
    effect.add("tool version", format!("{} {}", terraform.name(), terraform.version()));
    effect.add("options", json!([bundle.terraform.var_files, bundle.terraform.workspace_name]).to_string());
    if let Some(command) = &session.bundle.build_command {
        effect.add("build command", command);
    }
    for (name, version) in &session.bundle.programs {
        effect.add("programs", format!("{name} {version}"));
    }
    // The plan JSON omits ephemeral variables.
    effect.add("variables", describe(&bundle.variables));
    effect.add("environment variables", describe(&bundle.environment_variables));
    session.cloud.secret_files.add_to(effect);
    session.ignored_files.add_to(effect);
    if let Some(record) = terraform.record() {
        effect.add("terragrunt", record.effect(&session.layout.repo));
    }
    effect.add("lock file", lock_file.unwrap_or_default());
    effect.add("modules", downloaded_modules(terraform.directory(), &session.layout.repo)?.0);
    Ok(())
}

/// Adds the unredacted Terraform plan and returns the effect.
pub(crate) fn finish_terraform(mut effect: EffectBuilder, session: &Session) -> Result<Effect, StepError> {
    let json = std::fs::read(session.layout.ours.join(RAW_JSON))
        .map_err(StepError::machine("failed to read the plan"))?;
    effect
        .add_plan(&json, session.bundle.options.refresh_only)
        .map_err(|error| StepError::Permanent(format!("terraform show -json: {error}")))?;
    Ok(finish(effect, session))
}

/// Returns the effect, with the run's secrets removed from the names of its parts.
pub(crate) fn finish(effect: EffectBuilder, session: &Session) -> Effect {
    effect.finish(&|text| session.secrets.redact_text(text))
}

/// Hashes a stream without holding it in memory.
pub(crate) fn digest(content: impl Read) -> io::Result<Sha256Digest> {
    let (mut reader, mut hasher) = (BufReader::new(content), Sha256Hasher::default());
    loop {
        let chunk = reader.fill_buf()?;
        let length = chunk.len();
        if length == 0 {
            return Ok(hasher.finish());
        }
        hasher.update(chunk);
        reader.consume(length);
    }
}

fn describe(variables: &[Variable]) -> String {
    let mut fields: Vec<_> =
        variables.iter().map(|one| (&one.key, &one.value, one.is_hcl, one.is_secret)).collect();
    fields.sort_by_key(|(key, ..)| *key);
    json!(fields).to_string()
}

/// Hashes the path, type and content of every file that `init` downloaded for the working directory.
fn downloaded_modules(directory: &Path, root: &Path) -> Result<Sha256Digest, StepError> {
    match links::resolve(&directory.join(MODULES_DIRECTORY), root)? {
        // Terraform writes the manifest in random order.
        Some(top) => files_below(&top, &[directory.join(modules::MANIFEST)], &[]),
        None => Ok(Sha256Hasher::default().finish()),
    }
}

/// Hashes the path, type and content of every file below a directory, except Git's data and what is left out.
pub(crate) fn files_below(
    top: &Path,
    left_out: &[PathBuf],
    left_out_names: &[&str],
) -> Result<Sha256Digest, StepError> {
    let mut hasher = Sha256Hasher::default();
    let mut entries = links::walk(top, left_out)?;
    entries.sort_by(|one, other| one.0.cmp(&other.0));
    for (path, metadata) in entries {
        let relative = path.strip_prefix(top).unwrap_or(&path);
        if metadata.is_dir()
            || relative.iter().any(|name| name == ".git" || left_out_names.iter().any(|one| name == *one))
        {
            continue;
        }
        let (kind, content) = if metadata.is_symlink() {
            (b'l', std::fs::read_link(&path).map(|target| Sha256Digest::of(target.as_os_str().as_bytes())))
        } else {
            let file = find_left_by_child(&path).and_then(|file| file.ok_or(io::ErrorKind::NotFound.into()));
            (if metadata.mode() & 0o100 == 0 { b'f' } else { b'x' }, file.and_then(digest))
        };
        let content = content.map_err(StepError::machine("failed to read a downloaded module"))?;
        hasher.update(&Sha256Digest::of_both(&[kind], relative.as_os_str().as_bytes()).0);
        hasher.update(&content.0);
    }
    Ok(hasher.finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_downloaded_modules_count_but_git_data_and_the_manifest_do_not() {
        let scratch = tempfile::tempdir().unwrap();
        let root = scratch.path().canonicalize().unwrap();
        let after_writing = |name: &str, text: &str| {
            let path = root.join(MODULES_DIRECTORY).join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            downloaded_modules(&root, &root).unwrap()
        };
        let original = after_writing("network/run.sh", "true");
        assert_eq!(after_writing("network/.git/index", "x"), original);
        assert_eq!(after_writing("modules.json", "{}"), original);
        assert_ne!(after_writing("network/run.sh", "false"), original);
    }
}
