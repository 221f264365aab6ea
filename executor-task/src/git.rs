//! Clones one commit with the real git, without trusting the repository: limited protocols, no configuration but
//! ours, no hooks, no prompt, credentials through a private file only.

mod base;
mod history;
mod lfs;
mod merge;
mod mirror;
mod protections;
mod submodules;

use std::ffi::OsString;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use plumbline_formats::git_access::ssh;
use plumbline_formats::git_secrets::GitSecret;
use plumbline_formats::protocol::{Merge, Source};
use plumbline_formats::repositories::{commit_subject, is_commit_id};

pub(crate) use self::base::check_base;
pub(crate) use self::mirror::clone_bare;
use crate::askpass;
use crate::child::{Ended, Output, Program};
use crate::error::StepError;
use crate::git_access::GitAccess;
use crate::isolation::Isolation;
use crate::logs::Log;
use crate::remotes::{Remote, remote};
use crate::session::{Session, StopSignal, passed_on};

/// How git and ssh say that they are not let in. Trying again would not help.
const NOT_LET_IN: [&str; 4] =
    ["could not read Username", "could not read Password", "Authentication failed", "Permission denied ("];
/// How they say that the host is another one, or is somewhere else.
const NOT_THE_HOST: [&str; 2] = ["Host key verification failed", "REMOTE HOST IDENTIFICATION HAS CHANGED"];
const NO_SUCH_REF: &str = "couldn't find remote ref";
const REDIRECTED: [&str; 4] = ["error: 301", "error: 302", "error: 307", "error: 308"];
const LOGIN_REJECTED: &str =
    "the repository rejected the Git credential; check that it is valid and has read access";
/// GitHub can reject an installation token for about five seconds after creating it.
const NEW_TOKEN_PAUSES_SECONDS: [u64; 3] = [1, 2, 3];

/// The file in `layout.ours` with the details of the planned commit.
pub(crate) const COMMIT_JSON: &str = "commit.json";

/// Where references are looked for.
const BRANCHES: &[&str] = &["refs/heads/"];
const BRANCHES_AND_TAGS: &[&str] = &["refs/heads/", "refs/tags/"];

/// How a clone chooses its commit.
#[derive(Clone, Copy)]
enum Checkout<'a> {
    /// The pinned commit, or else the tip of the branch.
    Branch,
    /// The same, but the branch may also be a tag.
    BranchOrTag,
    /// The merge of the pinned commit into a base.
    Merge(&'a Merge),
}

/// Clones the workspace's repository into `layout.repo` and returns the commit. For a pull request that is its pinned
/// head, while `HEAD` is the merge commit.
pub(crate) async fn clone(session: &Session, log: &Log) -> Result<String, StepError> {
    Box::pin(check_base(session, log)).await?;
    let (source, into) = (&session.bundle.source, &session.layout.repo);
    let checkout = session.bundle.merge.as_ref().map_or(Checkout::Branch, Checkout::Merge);
    clone_into(session, log, source, &session.git_access, into, checkout, 0).await
}

/// Makes unpacked code a Git work tree, for Terragrunt's `get_repo_root` and for scripts. It gets no commit, whose ID could
/// pass for one of the repository. Like [`read`], it must precede any repository code.
pub(crate) async fn init_without_commit(session: &Session, log: &Log) -> Result<(), StepError> {
    let remote = Remote { url: String::new(), protocol: "none", host: None };
    let (into, checkout) = (&session.layout.repo, Checkout::Branch);
    let git = Git { session, log, remote: &remote, into, checkout, answers: None, key: None };
    git.need(&["init", "--quiet", "--template=", "."]).await?;
    git.need(&["add", "--intent-to-add", "--force", "--all"]).await
}

/// Runs a local git command in the workspace's clone and returns its exact output. Git is not isolated, so no repository
/// code may have run yet.
pub(crate) async fn read(session: &Session, log: &Log, args: &[&str]) -> Result<Vec<u8>, StepError> {
    let remote = remote(&session.bundle.source, session.settings.local_repos_root.as_deref())?;
    let (into, checkout) = (&session.layout.repo, Checkout::Branch);
    let git = Git { session, log, remote: &remote, into, checkout, answers: None, key: None };
    git.output_bytes(args).await
}

/// Reports a commit in the workspace's clone with its history, and returns its subject. Like [`read`], it must precede any
/// repository code. Uploaded code has no commit.
pub(crate) async fn describe(
    session: &Session,
    log: &Log,
    commit: Option<&str>,
) -> Result<Option<String>, StepError> {
    let Some(commit) = commit else { return Ok(None) };
    let (subject, author) = details(session, log, commit).await.unwrap_or_default();
    Box::pin(history::report(session, log, commit, author.as_deref())).await?;
    Box::pin(protections::compare(session, log, commit)).await?;
    Ok(subject)
}

/// The subject and author of a commit. It also records the commit for policies, in [`COMMIT_JSON`].
async fn details(session: &Session, log: &Log, commit: &str) -> Option<(Option<String>, Option<String>)> {
    let format = "--format=%s%x00%an%x00%ae%x00%ct%x00%B";
    let output = read(session, log, &["log", "--max-count=1", format, commit, "--"]).await.ok()?;
    let output = String::from_utf8_lossy(&output);
    let mut parts = output.split('\0');
    let subject = parts.next()?;
    let author = parts.clone().next().map(str::to_owned);
    if let [name, email, seconds, message] = parts.collect::<Vec<_>>()[..] {
        let time_ns = seconds.parse::<i64>().ok().and_then(|seconds| seconds.checked_mul(1_000_000_000));
        let details = serde_json::json!({
            "sha": commit, "message": message.trim_end(), "author_name": name, "author_email": email, "time_ns": time_ns,
        });
        if let Err(error) = std::fs::write(session.layout.ours.join(COMMIT_JSON), details.to_string()) {
            log.line(&format!("Policies will not get the commit's details: {error}"));
        }
    }
    Some((commit_subject(&String::from_utf8_lossy(&session.secrets.redact(subject.as_bytes()))), author))
}

/// Clones another repository into an empty directory and returns the commit. Its branch may be a tag.
pub(crate) async fn clone_other(
    session: &Session,
    log: &Log,
    source: &Source,
    into: &Path,
) -> Result<String, StepError> {
    let access = GitAccess::open(source).await;
    // A GitHub App token is created only now, so the session does not know it yet.
    session.secrets.add(access.secrets());
    clone_into(session, log, source, &access, into, Checkout::BranchOrTag, 0).await
}

async fn clone_into(
    session: &Session,
    log: &Log,
    source: &Source,
    access: &GitAccess,
    into: &Path,
    checkout: Checkout<'_>,
    depth: usize,
) -> Result<String, StepError> {
    let fetch = async |git: &Git<'_>| Git::with_new_token(source, || git.fetch(source)).await;
    let commit = with_remote(session, log, source, access, into, checkout, fetch).await?;
    // Last, because each submodule writes its own credential files.
    let remote = remote(source, session.settings.local_repos_root.as_deref())?;
    let git = Git { session, log, remote: &remote, into, checkout, answers: None, key: None };
    git.check_out_submodules(source, depth).await?;
    Ok(commit)
}

/// Does `work` while the credential files for the source exist.
async fn with_remote<T>(
    session: &Session,
    log: &Log,
    source: &Source,
    access: &GitAccess,
    into: &Path,
    checkout: Checkout<'_>,
    work: impl AsyncFnOnce(&Git<'_>) -> Result<T, StepError>,
) -> Result<T, StepError> {
    let remote = remote(source, session.settings.local_repos_root.as_deref())?;
    access.check()?;
    let (answers, key) = (write_answers(session, access, &remote)?, write_key(session, access, &remote)?);
    let git = Git { session, log, remote: &remote, into, checkout, answers, key };
    let result = work(&git).await;
    let removed = || StepError::machine("failed to remove the Git credential file");
    if let Some(answers) = &git.answers {
        std::fs::remove_file(answers).map_err(removed())?;
    }
    if let Some(key) = &git.key {
        key.remove().map_err(removed())?;
    }
    result
}

/// The working directory, which lies in the clone even when symlinks are followed.
pub(crate) fn working_dir(repo: &Path, wanted: &str) -> Result<PathBuf, StepError> {
    let refuse = |why: &str| StepError::Permanent(format!("the working directory {wanted:?} {why}"));
    let relative = Path::new(wanted);
    let is_plain = relative.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if !is_plain || wanted.contains('\0') {
        return Err(refuse("must be a relative path inside the repository"));
    }
    let path = repo.join(relative).canonicalize().map_err(|_| refuse("does not exist in the repository"))?;
    let root = repo.canonicalize().map_err(StepError::machine("failed to read the checkout"))?;
    if !path.starts_with(&root) || path.strip_prefix(&root).is_ok_and(|inside| inside.starts_with(".git")) {
        return Err(refuse("is outside the repository"));
    }
    if !path.is_dir() {
        return Err(refuse("is not a directory"));
    }
    Ok(path)
}

/// The files with which ssh uses the unit's key. Without one it would look for the machine's own, which are no unit's.
fn write_key(
    session: &Session,
    access: &GitAccess,
    remote: &Remote,
) -> Result<Option<ssh::Files>, StepError> {
    if remote.protocol != "ssh" {
        return Ok(None);
    }
    let key = access.key().ok_or_else(|| {
        StepError::Permanent(
            "an SSH repository URL requires a Git credential; add an ssh_key credential for its host".into(),
        )
    })?;
    ssh::Files::write(&session.layout.ours, &key.private_key, &key.host_keys, None)
        .map(Some)
        .map_err(StepError::machine("failed to write the SSH key files"))
}

fn write_answers(
    session: &Session,
    access: &GitAccess,
    remote: &Remote,
) -> Result<Option<PathBuf>, StepError> {
    let (Some(login), Some(host)) = (access.login(), &remote.host) else { return Ok(None) };
    let answer = askpass::Answer {
        host: host.clone(),
        username: login.username.clone(),
        password: login.password.clone(),
    };
    let path = session.layout.ours.join("askpass.json");
    let failed = StepError::machine("failed to create the Git credential file");
    let file =
        std::fs::File::options().write(true).create_new(true).mode(0o600).open(&path).map_err(failed)?;
    serde_json::to_writer(file, &answer)
        .map_err(|_| StepError::Transient("failed to write the Git credential file".into()))?;
    Ok(Some(path))
}

struct Git<'a> {
    session: &'a Session,
    log: &'a Log,
    remote: &'a Remote,
    into: &'a Path,
    checkout: Checkout<'a>,
    answers: Option<PathBuf>,
    key: Option<ssh::Files>,
}

impl Git<'_> {
    /// Repeats `fetch` while a GitHub App's token may be too new.
    async fn with_new_token<T, F>(source: &Source, fetch: impl Fn() -> F) -> Result<T, StepError>
    where
        F: Future<Output = Result<T, StepError>>,
    {
        let has_app = source.credentials.iter().any(|one| matches!(one.secret, GitSecret::GithubApp(_)));
        let mut pauses = NEW_TOKEN_PAUSES_SECONDS.into_iter();
        loop {
            let fetched = fetch().await;
            let is_rejected = matches!(&fetched, Err(StepError::Permanent(why)) if why == LOGIN_REJECTED);
            let Some(seconds) = pauses.next().filter(|_| has_app && is_rejected) else { return fetched };
            tokio::time::sleep(Duration::from_secs(seconds)).await;
        }
    }

    async fn fetch(&self, source: &Source) -> Result<String, StepError> {
        let places: &[&str] = match self.checkout {
            // A tag by its full name is that tag: no branch can stand in for it.
            _ if source.branch.starts_with("refs/tags/") => &[""],
            Checkout::BranchOrTag => BRANCHES_AND_TAGS,
            Checkout::Branch | Checkout::Merge(_) => BRANCHES,
        };
        let branch = [places[0], &source.branch].concat();
        let check = ["check-ref-format", &branch];
        let (created, checked) =
            tokio::join!(self.need(&["init", "--quiet", "--template=", "."]), self.need(&check));
        created?;
        checked.map_err(|error| match error {
            StepError::Transient(_) => {
                StepError::Permanent(format!("{:?} is not a valid branch name", source.branch))
            }
            other => other,
        })?;
        if let Checkout::Merge(merge) = self.checkout {
            let head = source.commit.clone().unwrap_or_default();
            let merged = self.merge(&head, &branch, merge).await?;
            self.need(&["checkout", "--quiet", "--detach", &merged]).await?;
            return self.fetch_large_files().await.map(|()| head);
        }
        let by_id = Some(source.branch.as_str()).filter(|name| is_commit_id(name));
        let commit = source.commit.as_deref().or(by_id);
        match commit {
            None => self.fetch_branch(&source.branch, places).await?,
            Some(commit) if by_id.is_some() => {
                self.fetch_commit(commit, "+refs/heads/*:refs/fetched/*").await?
            }
            Some(commit) => self.fetch_commit(commit, &branch).await?,
        }
        let checked_out =
            self.need(&["checkout", "--quiet", "--detach", commit.unwrap_or("FETCH_HEAD")]).await;
        checked_out.map_err(|error| match commit {
            Some(commit) => error.reworded(|cause| {
                format!("commit {commit} cannot be checked out ({cause}); if it was removed, start a run with --branch")
            }),
            None => error,
        })?;
        self.fetch_large_files().await?;
        // A detached HEAD is the commit ID, unless Git keeps references in a reftable.
        let head = match std::fs::read_to_string(self.into.join(".git/HEAD")) {
            Ok(head) if is_commit_id(head.trim()) => head,
            Ok(_) | Err(_) => self.output(&["rev-parse", "--verify", "HEAD"]).await?,
        };
        Ok(head.trim().to_owned())
    }

    async fn fetch_branch(&self, name: &str, places: &[&str]) -> Result<(), StepError> {
        self.log.line(&format!("Cloning branch {name}"));
        for place in places {
            match self.fetch_refs(&[[place, name].concat().as_str()], Some(1)).await {
                Err(StepError::Permanent(cause)) if cause == NO_SUCH_REF => {}
                fetched => return fetched,
            }
        }
        Err(StepError::Transient(format!(
            "the repository has no branch {name:?}; specify an existing branch, refs/tags/NAME or a full commit ID"
        )))
    }

    /// Not every server gives a commit by its ID; every one gives the history of `fallback`.
    async fn fetch_commit(&self, commit: &str, fallback: &str) -> Result<(), StepError> {
        if !is_commit_id(commit) {
            return Err(StepError::Permanent("the pinned commit is not a full commit ID".into()));
        }
        self.log.line(&format!("Cloning commit {commit}"));
        match self.fetch_refs(&[commit], Some(1)).await {
            Err(StepError::Transient(_)) => self.fetch_refs(&[fallback], None).await,
            fetched => fetched,
        }
    }

    async fn fetch_refs(&self, references: &[&str], depth: Option<u32>) -> Result<(), StepError> {
        let depth = depth.map(|depth| format!("--depth={depth}"));
        let mut args =
            vec!["fetch", "--no-tags", "--no-recurse-submodules", "--no-auto-maintenance", "--quiet"];
        args.extend(depth.as_deref());
        args.extend(["--", self.remote.url.as_str()]);
        args.extend_from_slice(references);
        self.need(&args).await
    }

    async fn output(&self, args: &[&str]) -> Result<String, StepError> {
        Ok(String::from_utf8_lossy(&self.output_bytes(args).await?).into_owned())
    }

    async fn output_bytes(&self, args: &[&str]) -> Result<Vec<u8>, StepError> {
        let mut output = Vec::new();
        let mut keep = |bytes: &[u8]| output.extend_from_slice(bytes);
        self.run(args, Output::Reader(&mut keep)).await?;
        Ok(output)
    }

    async fn need(&self, args: &[&str]) -> Result<(), StepError> {
        self.run(args, Output::Log).await
    }

    /// Runs git to its end, whatever its exit code.
    async fn execute(&self, args: &[&str], output: Output<'_>) -> Result<Ended, StepError> {
        self.execute_until(args, output, &self.session.stop).await
    }

    async fn execute_until(
        &self,
        args: &[&str],
        output: Output<'_>,
        stop: &StopSignal,
    ) -> Result<Ended, StepError> {
        let settings = [
            "core.hooksPath=/dev/null",
            "core.fsmonitor=false",
            "credential.helper=",
            "submodule.recurse=false",
            "protocol.version=2",
            "transfer.fsckObjects=false",
            "advice.detachedHead=false",
            // A forge that merges a file added to a renamed directory leaves it at its path.
            "merge.directoryRenames=false",
        ];
        // A redirect could take the login along.
        let redirects = self.answers.as_ref().map(|_| "http.followRedirects=false");
        let mut all: Vec<OsString> = settings
            .into_iter()
            .chain(redirects)
            .flat_map(|setting| [OsString::from("-c"), setting.into()])
            .collect();
        all.extend(args.iter().map(OsString::from));
        let program = Program {
            path: "git".into(),
            args: all,
            directory: self.into.to_owned(),
            environment: self.environment()?,
            // Git is ours, and needs files that the child must not read.
            isolation: Isolation::Off,
            has_network: true,
        };
        let ended = program.run(self.log, output, stop).await?;
        ended.check_stopped(false)?;
        Ok(ended)
    }

    async fn run(&self, args: &[&str], output: Output<'_>) -> Result<(), StepError> {
        let ended = self.execute(args, output).await?;
        if ended.code == Some(0) {
            Ok(())
        } else if NOT_THE_HOST.iter().any(|words| ended.last_words.contains(words)) {
            Err(StepError::Permanent("the SSH host key does not match the credential's host keys".into()))
        } else if self.answers.is_some() && REDIRECTED.iter().any(|words| ended.last_words.contains(words)) {
            let why = "the Git server redirects to another URL; use the repository's exact URL";
            Err(StepError::Permanent(why.into()))
        } else if NOT_LET_IN.iter().any(|words| ended.last_words.contains(words)) {
            let why = if self.answers.is_some() || self.key.is_some() {
                LOGIN_REJECTED
            } else {
                "the repository requires authentication; add a Git credential for its host"
            };
            Err(StepError::Permanent(why.into()))
        } else if ended.last_words.contains(NO_SUCH_REF) {
            Err(StepError::Permanent(NO_SUCH_REF.into()))
        } else {
            let fatal = ended.last_lines().lines().find_map(|line| line.strip_prefix("fatal: "));
            let cause = fatal.map(|cause| format!(": {cause}")).unwrap_or_default();
            Err(StepError::Transient(format!("git {} {}{cause}", args[0], ended.describe())))
        }
    }

    fn environment(&self) -> Result<Vec<(OsString, OsString)>, StepError> {
        let ours = &self.session.layout.ours;
        let config = ours.join("gitconfig");
        // A local repository may belong to another user of this machine. A concurrent git may be reading the file.
        if !config.exists() {
            std::fs::write(&config, "[safe]\n\tdirectory = *\n")
                .map_err(StepError::machine("failed to write the Git configuration"))?;
        }
        let mut environment = passed_on();
        let mut set = |name: &str, value: OsString| environment.push((name.into(), value));
        set("HOME", ours.clone().into());
        // Its words tell failures apart, and must be the same everywhere.
        set("LC_ALL", "C".into());
        set("GIT_CONFIG_NOSYSTEM", "1".into());
        set("GIT_CONFIG_GLOBAL", config.into());
        set("GIT_TERMINAL_PROMPT", "0".into());
        set("GIT_ALLOW_PROTOCOL", self.remote.protocol.into());
        set("GIT_LFS_SKIP_SMUDGE", "1".into());
        for (field, value) in merge::IDENTITY {
            set(&format!("GIT_AUTHOR_{field}"), value.into());
            set(&format!("GIT_COMMITTER_{field}"), value.into());
        }
        // `.lfsconfig` can name an SSH server, which must not be offered this machine's keys.
        set(
            "GIT_SSH_COMMAND",
            self.key.as_ref().map_or_else(|| "/bin/false".into(), |key| key.command().into()),
        );
        set("GIT_SSH_VARIANT", "ssh".into());
        if let Some(answers) = &self.answers {
            let program =
                std::env::current_exe().map_err(StepError::machine("failed to locate the executor"))?;
            set("GIT_ASKPASS", program.into());
            set(askpass::FILE_VARIABLE, answers.clone().into());
        } else {
            set("GIT_ASKPASS", "/bin/false".into());
        }
        Ok(environment)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_working_directory_stays_in_the_clone() {
        let repo = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(repo.path().join("stacks/one")).unwrap();
        std::fs::create_dir_all(repo.path().join(".git/x")).unwrap();
        std::os::unix::fs::symlink("/etc", repo.path().join("out")).unwrap();
        for good in [".", "stacks/one", "./stacks"] {
            assert!(working_dir(repo.path(), good).is_ok(), "{good}");
        }
        for bad in ["..", "/etc", "stacks/../..", "out", "absent", ".git", ".git/x"] {
            assert!(working_dir(repo.path(), bad).is_err(), "{bad}");
        }
    }
}
