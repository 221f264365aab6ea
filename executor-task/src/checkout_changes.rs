//! The files that Plumbline changes in a checkout for the whole run. Git does not report them, and a plan that may read them
//! names them.

mod readers;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use plumbline_formats::configurations::read_files;
use plumbline_formats::notices::{CHECKOUT_CHANGED, Notice};

use crate::child::{Output, Program};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::{LOCK_FILE, Terraform};
use crate::{environment, links};

/// A process runs one attempt.
static CHANGED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// A notice's summary has room for these.
const NAMED_FILES_MAX: usize = 5;
/// The owners and inode numbers in Git's index change when the checkout is handed over or restored. Its top
/// belongs to the supervisor, and Git refuses a repository of another user.
const GIT_CONFIG: &str = "[core]\n\tcheckStat = minimal\n\ttrustctime = false\n\texcludesFile = ~/.gitignore\n[safe]\n\tdirectory = *\n";
/// Runs Git in each path's directory, which may be in a submodule. Untracked paths are skipped.
const HIDE: &str = r#"for path; do
  cd "${path%/*}" && git --literal-pathspecs ls-files -z -- "${path##*/}" | git update-index -z --assume-unchanged --stdin || exit
done"#;

/// Records a file or directory that Plumbline has added, rewritten or removed.
pub(crate) fn record(path: &Path) {
    CHANGED.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned());
}

/// Configures the child's Git in its new home directory, and makes it ignore the files that Plumbline adds.
pub(crate) fn configure_git(home: &Path) -> io::Result<()> {
    std::fs::write(home.join(".gitconfig"), GIT_CONFIG)?;
    std::fs::write(home.join(".gitignore"), "zz_plumbline_*override.tf\n")
}

/// Marks the recorded paths as unchanged in Git's index. Git runs as the child, which owns the repository's configuration.
pub(crate) async fn hide_from_git(session: &Session, log: &Log) -> Result<(), StepError> {
    // Downloaded modules are not part of the repository.
    let is_downloaded = |path: &PathBuf| path.to_string_lossy().contains("/.terraform/modules/");
    let paths: Vec<OsString> =
        changed().into_iter().filter(|path| !is_downloaded(path)).map(Into::into).collect();
    // Uploaded code has no commit to differ from.
    if paths.is_empty() || session.bundle.upload.is_some() {
        return Ok(());
    }
    let program = Program {
        path: "/bin/sh".into(),
        args: ["-c", HIDE, "sh"].into_iter().map(OsString::from).chain(paths).collect(),
        directory: session.layout.repo.clone(),
        environment: environment::complete(session, Vec::new()),
        isolation: session.isolation,
        has_network: true,
    };
    let ended = program.run(log, Output::Log, &session.stop).await?;
    ended.check_stopped(false)?;
    if ended.code != Some(0) {
        let summary = format!("Git reports the files that Plumbline changed as modified: {}", names(session));
        log.warning(Notice::warning(CHECKOUT_CHANGED, summary));
    }
    Ok(())
}

/// Names the changed files: in a notice if one of the modules may read them, otherwise in the log.
pub(crate) fn report(session: &Session, terraform: &Terraform<'_>, modules: &[PathBuf], log: &Log) {
    // The copy of a linked lock file has the same content.
    let changed = Vec::from_iter(changed().into_iter().filter(|path| !path.ends_with(LOCK_FILE)));
    if changed.is_empty() {
        return;
    }
    let may_read = |module: &PathBuf| {
        let files = read_files(terraform.tool_name(), module, &session.layout.repo).unwrap_or_default().0;
        let scope = readers::Scope { root: terraform.directory(), module };
        files.iter().any(|(_, bytes)| scope.may_read(&String::from_utf8_lossy(bytes), &changed))
    };
    let summary = format!("Plumbline changed {} in this run's checkout", names(session));
    if modules.iter().any(may_read) {
        let summary = format!("{summary}; a hash or archive that includes them differs from a local plan");
        log.warning(Notice::warning(CHECKOUT_CHANGED, summary).remedy(
            "Exclude these files from hashes and archives. Pass terraform.workspace to modules as a variable, and \
             delete committed state files",
        ));
    } else {
        log.line(&summary);
    }
}

fn changed() -> BTreeSet<PathBuf> {
    CHANGED.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

fn names(session: &Session) -> String {
    let changed = changed();
    let shown = changed.iter().take(NAMED_FILES_MAX).map(|path| links::shown(path, &session.layout.repo));
    let names = shown.collect::<Vec<_>>().join(", ");
    match changed.len().saturating_sub(NAMED_FILES_MAX) {
        0 => names,
        more => format!("{names} and {more} more files"),
    }
}
