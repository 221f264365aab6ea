//! Reports the planned commit's author, and the commits since the last apply. A history that cannot be read is reported as
//! unknown, and does not fail the run.

use std::time::Duration;

use plumbline_formats::protocol::batches::BatchedReport;
use plumbline_formats::protocol::code::{COMMITS_MAX, CodeReport, CommitHistory, ListedCommit};
use plumbline_formats::repositories::is_commit_id;

use super::{Checkout, Git, read, with_remote};
use crate::child::Output;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Session, StopSignal};

const DEPTHS: [u32; 2] = [64, 1024];
const TIME_MAX: Duration = Duration::from_secs(15);

/// Like [`read`], it must precede any repository code.
pub(super) async fn report(
    session: &Session,
    log: &Log,
    commit: &str,
    author: Option<&str>,
) -> Result<(), StepError> {
    let applied_commit = session.bundle.applied_commit.clone().filter(|applied| is_commit_id(applied));
    let history = match &applied_commit {
        Some(applied) => history(session, log, commit, applied).await?,
        None => None,
    };
    let other_paths = other_paths(session, log, commit).await.unwrap_or_else(|_| vec![String::new()]);
    let author = author.map(|name| redacted(session, name));
    let report = CodeReport { author, applied_commit, history, other_paths }.bounded();
    session.callback.backlog.report(BatchedReport::Code(report)).await
}

async fn history(
    session: &Session,
    log: &Log,
    commit: &str,
    applied: &str,
) -> Result<Option<CommitHistory>, StepError> {
    let bundle = &session.bundle;
    let mut tips = vec![commit];
    tips.extend(bundle.merge.as_ref().map(|merge| merge.base_commit.as_str()));
    if tips == [applied] {
        return Ok(Some(CommitHistory::default()));
    }
    log.line(&format!("Listing the commits since the last apply, which used {applied}"));
    let found = in_scratch(session, log, async |git, stop| git.compare(&tips, applied, stop).await).await?;
    if found.is_none() {
        log.line("The commits since the last apply are unknown; the run continues");
    }
    Ok(found)
}

/// Runs Git in a new repository with the checkout's objects, because the checkout is archived for the apply. `None` if
/// that fails or takes too long.
pub(super) async fn in_scratch<T>(
    session: &Session,
    log: &Log,
    work: impl AsyncFn(&Git<'_>, &StopSignal) -> Option<T>,
) -> Result<Option<T>, StepError> {
    let directory = tempfile::tempdir_in(&session.layout.ours)
        .map_err(StepError::machine("failed to create a Git directory"))?;
    let (stop, _timer) = session.stop.within(TIME_MAX);
    let work = async |git: &Git<'_>| {
        let created = git.output_until(&["init", "--quiet", "--template=", "."], &[], &stop).await;
        Ok(if created.is_some() && git.borrow_checkout().is_ok() { work(git, &stop).await } else { None })
    };
    let (source, scratch) = (&session.bundle.source, directory.path());
    let found =
        with_remote(session, log, source, &session.git_access, scratch, Checkout::Branch, work).await?;
    session.stop.check()?;
    Ok(found)
}

async fn other_paths(session: &Session, log: &Log, commit: &str) -> Result<Vec<String>, StepError> {
    let mut paths = Vec::new();
    if session.layout.repo.join(".gitmodules").exists() {
        let listing = read(session, log, &["ls-tree", "-r", "-d", "-z", "HEAD"]).await?;
        let listing = String::from_utf8_lossy(&listing);
        let submodules = listing.split('\0').filter(|entry| entry.starts_with("160000 "));
        paths.extend(submodules.filter_map(|entry| Some(entry.split_once('\t')?.1.to_owned())));
    }
    if session.bundle.merge.is_some() {
        let merged = read(session, log, &["diff-tree", "-r", "--name-only", "-z", commit, "HEAD"]).await?;
        paths.extend(String::from_utf8_lossy(&merged).split_terminator('\0').map(str::to_owned));
    }
    Ok(paths)
}

fn redacted(session: &Session, text: &str) -> String {
    session.secrets.redact_text(text).unwrap_or_else(|| text.to_owned())
}

impl Git<'_> {
    /// `None` if a commit is gone, the server does not serve commits by ID, or they are too far apart.
    async fn compare(&self, tips: &[&str], applied: &str, stop: &StopSignal) -> Option<CommitHistory> {
        let (not_applied, all) = (format!("^{applied}"), [tips, &[applied]].concat());
        let new = [tips, &[not_applied.as_str()]].concat();
        let lost = [[applied, "--not"].as_slice(), tips].concat();
        for depth in DEPTHS {
            let depth = format!("--depth={depth}");
            let mut fetch = vec!["fetch", "--no-tags", "--no-auto-maintenance", "--quiet", &depth];
            // Git cannot fetch partially from a path.
            fetch.extend((self.remote.protocol != "file").then_some("--filter=tree:0"));
            fetch.extend(["--", self.remote.url.as_str()]);
            self.output_until(&fetch, &all, stop).await?;
            // A commit at which the fetch was cut off appears to have no parent.
            let cut_off = self.output_until(&["rev-list", "--max-parents=0"], &new, stop).await?
                + &self.output_until(&["rev-list", "--max-parents=0"], &lost, stop).await?;
            if !cut_off.is_empty() {
                continue;
            }
            let total = self.output_until(&["rev-list", "--count"], &new, stop).await?;
            let missing = self.output_until(&["rev-list", "--count"], &lost, stop).await?;
            let limit = format!("--max-count={COMMITS_MAX}");
            let list = ["log", "--date-order", "--format=%H%x00%an%x00%s", &limit];
            let listed = self.output_until(&list, &new, stop).await?;
            return Some(CommitHistory {
                commits: listed.lines().filter_map(|line| self.listed_commit(line)).collect(),
                total: total.trim().parse().ok()?,
                missing: missing.trim().parse().ok()?,
            });
        }
        None
    }

    /// Uses the checkout's objects without changing them. Otherwise a server that cannot filter would send every file again.
    fn borrow_checkout(&self) -> std::io::Result<()> {
        let (checkout, own) = (self.session.layout.repo.join(".git"), self.into.join(".git"));
        if checkout.join("shallow").exists() {
            std::fs::copy(checkout.join("shallow"), own.join("shallow"))?;
        }
        let objects = checkout.join("objects");
        std::fs::write(own.join("objects/info/alternates"), objects.as_os_str().as_encoded_bytes())
    }

    fn listed_commit(&self, line: &str) -> Option<ListedCommit> {
        let mut parts = line.split('\0');
        let sha = parts.next()?.to_owned();
        let mut text = || parts.next().map(|text| redacted(self.session, text));
        Some(ListedCommit { sha, author: text(), subject: text() })
    }

    /// The output of a command, if it succeeds in time.
    pub(super) async fn output_until(
        &self,
        command: &[&str],
        commits: &[&str],
        stop: &StopSignal,
    ) -> Option<String> {
        let mut output = Vec::new();
        let mut keep = |bytes: &[u8]| output.extend_from_slice(bytes);
        let args = [command, commits].concat();
        let ended = self.execute_until(&args, Output::Reader(&mut keep), stop).await.ok()?;
        (ended.code == Some(0)).then(|| String::from_utf8_lossy(&output).into_owned())
    }
}
