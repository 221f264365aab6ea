//! Gives `get` and `init` access to private module sources: Git repositories, and S3 and Cloud Storage buckets.
//!
//! No process of the child ever has a Git credential. Its Git sends each URL to the supervisor, which mirrors the
//! repository with the matching credential. Neither uses the credentials of the executor's machine.

mod buckets;
mod failures;
mod gateway;
mod mirrors;

use std::ffi::OsString;
use std::path::Path;

use plumbline_formats::configurations;

use self::buckets::Buckets;
use self::gateway::Gateway;
use crate::child::Ended;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// The access of one command. Its files and mirrors are deleted when it is dropped.
pub(crate) struct Downloads<'a> {
    session: &'a Session,
    gateway: Gateway,
    buckets: Buckets,
}

impl<'a> Downloads<'a> {
    /// With `may_use_buckets`, the command gets the workspace's AWS and Google credentials.
    pub(crate) async fn open(session: &'a Session, may_use_buckets: bool) -> Result<Self, StepError> {
        let gateway =
            Gateway::open(session).map_err(StepError::machine("failed to configure Git for modules"))?;
        let buckets = if may_use_buckets { Buckets::open(session).await? } else { Buckets::default() };
        Ok(Self { session, gateway, buckets })
    }

    /// Must come last in the command's environment, because it replaces `PATH`.
    pub(crate) fn environment(&self) -> Vec<(OsString, OsString)> {
        [self.buckets.environment(), self.gateway.environment()].concat()
    }

    /// [`Self::environment`] for a command that has cloud credentials of its own.
    pub(crate) fn git_environment(&self) -> Vec<(OsString, OsString)> {
        self.gateway.environment()
    }

    /// Runs the command, and serves the repositories that it clones.
    pub(crate) async fn serve<T>(&self, log: &Log, command: impl Future<Output = T>) -> T {
        Box::pin(self.gateway.serve(self.session, log, command)).await
    }

    /// The host and the remedy, if the command failed to download a module.
    pub(crate) fn explain(&self, ended: &Ended) -> Option<String> {
        if ended.code == Some(0) {
            return None;
        }
        let workspace = self.session.bundle.workspace_argument.clone();
        let why = self.gateway.failure().or_else(|| failures::in_output(ended.last_lines(), &workspace))?;
        Some(self.session.secrets.redact_text(&why).unwrap_or(why))
    }
}

/// Whether a directory has a `module` block. Any module may call one in a bucket, which is not known before its download.
pub(crate) fn calls_modules(session: &Session, tool: &str, directory: &Path) -> Result<bool, StepError> {
    let (files, _) = configurations::read_files(tool, directory, &session.layout.repo)
        .map_err(StepError::machine("failed to read the root module"))?;
    // The parser lists only literal sources, and OpenTofu also accepts expressions.
    let has_block = |(name, bytes): &(String, Vec<u8>)| {
        let text = String::from_utf8_lossy(bytes);
        let is_json = Path::new(name).extension().is_some_and(|end| end == "json");
        (is_json && text.contains("\"module\""))
            || text.lines().any(|line| line.trim_start().starts_with("module"))
    };
    let has_literal = !crate::modules::read(tool, directory, &session.layout.repo)?.calls.is_empty();
    Ok(has_literal || files.iter().any(has_block))
}
