//! A destroy plans the commit that was applied last, and so misses a `prevent_destroy` that was committed later.

use std::path::Path;

use plumbline_formats::notices::{NEWER_PROTECTION, Notice};
use plumbline_formats::protocol::RunCommand;
use plumbline_formats::terragrunt::{Origin, UNIT_FILE};

use super::history::in_scratch;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// Warns approvers if the branch has changed that setting since `commit`. It must precede any repository code.
pub(super) async fn compare(session: &Session, log: &Log, commit: &str) -> Result<(), StepError> {
    let source = &session.bundle.source;
    if session.bundle.command != RunCommand::Destroy || source.commit.is_none() {
        return Ok(());
    }
    let branch = source.branch.as_str();
    let changed = in_scratch(session, log, async |git, stop| {
        let fetch = ["fetch", "--no-tags", "--no-auto-maintenance", "--quiet", "--depth=1", "--"];
        git.output_until(&fetch, &[git.remote.url.as_str(), branch], stop).await?;
        // Removing the code is how a destroy usually begins.
        let diff = ["diff-tree", "-r", "-z", "--name-only", "--diff-filter=d", "-Gprevent_destroy"];
        git.output_until(&diff, &[commit, "FETCH_HEAD", "--", "*.hcl", "*.tf", "*.tofu", "*.tf.json"], stop)
            .await
    });
    let summary = match Box::pin(changed).await? {
        None => format!("{branch} cannot be read, so it is not known whether it has added prevent_destroy"),
        Some(changed) => {
            let mut own = vec![source.working_dir.clone()];
            if let Origin::Generated { template, .. } = crate::terragrunt::origin(session) {
                own.extend(template);
            }
            let files = Vec::from_iter(
                changed.split_terminator('\0').filter(|file| own.iter().any(|own| !is_other_unit(file, own))),
            );
            if files.is_empty() {
                return Ok(());
            }
            format!(
                "This destroy uses an earlier commit, and {branch} has since changed prevent_destroy in {}",
                files.join(", ")
            )
        }
    };
    let remedy = format!("To destroy with the current code, start the run with --branch {branch}");
    log.warning(Notice::warning(NEWER_PROTECTION, summary).remedy(remedy));
    Ok(())
}

/// Any other file may be included, or belong to a module.
fn is_other_unit(file: &str, own: &str) -> bool {
    let file = Path::new(file);
    file.ends_with(UNIT_FILE) && !file.parent().is_some_and(|directory| Path::new(own).starts_with(directory))
}
