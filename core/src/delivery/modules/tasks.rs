//! The task that publishes a module's new tags.
//!
//! A repository that cannot be read is a result and not a failure: polls repeat, and each failure would be a dead letter.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::archives::{self, Archive};
use super::rules::{self, Candidate, Comparison};
use super::{RegistryModule, TagProblem, TagProblemKind, requests, store, version_store};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::repositories::RepoUrl;
use crate::platform::access::Actor;
use crate::platform::adapters::{BareClone, Git, GitError, GitLogin};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::DbError;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::git_credentials::{self, GitCredentialError, uses};
use crate::targets::workspaces::tasks::git as git_failure;

/// Tags that one task tries to publish. It queues another task for the rest.
const VERSIONS_PER_TASK: usize = 20;
/// A task starts no further tag after this long.
const WORK_TIME_MAX: Duration = Duration::from_secs(180);
/// Version tags of one module.
const TAGS_MAX: usize = 5000;

/// A module's repository, with its tags' commits by name.
struct Remote {
    url: RepoUrl,
    login: Option<GitLogin>,
    tags: BTreeMap<String, String>,
}

/// Compares the tags with the published versions, and publishes new ones. A poll leaves publishing to another task.
#[plumbline_macros::boxed]
pub async fn sync(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (id, is_poll) = (task.subject_id, task.payload["is_poll"] == true);
    // Read before the tags: a version that another task publishes later would look as if its tag were deleted.
    let conn = deps.db.conn().await.map_err(database)?;
    let progress = store::find_progress(&conn, id).await.map_err(database)?;
    let module = store::find(&conn, Some(task.business_unit_id), id).await.map_err(database)?;
    let published = version_store::list(&conn, id).await.map_err(database)?;
    drop(conn);
    let (Some(module), Some((sync_requests, known))) = (module, progress) else {
        return Ok(json!({ "error": "the module was removed" }));
    };
    let remote = match open(deps, task, &module, is_poll).await {
        Ok(remote) => remote,
        Err(failure) => {
            finish(deps, &module, sync_requests, Err(failure.why()), false).await.map_err(database)?;
            return Ok(json!({ "error": failure.why() }));
        }
    };

    let Comparison { candidates, mut problems } =
        rules::compare(&module.tag_prefix, &remote.tags, &published, &known);
    let (began, mut tried) = (Instant::now(), 0_usize);
    for candidate in candidates.iter().take(if is_poll { 0 } else { VERSIONS_PER_TASK }) {
        problems.retain(|problem| problem.tag != candidate.tag);
        problems.extend(Box::pin(publish(deps, &module, &remote, candidate)).await.map_err(database)?);
        tried += 1;
        if began.elapsed() > WORK_TIME_MAX {
            break;
        }
    }
    problems.sort_by(|one, other| one.tag.cmp(&other.tag));
    // Retries alone wait for the next poll, or a tag that keeps failing would keep the task going.
    let continues = candidates[tried..].iter().any(|candidate| is_poll || !candidate.is_retry);
    finish(deps, &module, sync_requests, Ok(problems.as_slice()), continues).await.map_err(database)?;
    Ok(json!({ "tried": tried, "remaining": candidates.len() - tried }))
}

async fn open(
    deps: &Deps,
    task: &ClaimedTask,
    module: &RegistryModule,
    is_poll: bool,
) -> Result<Remote, FailedAttempt> {
    let url = RepoUrl::parse(&module.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))?;
    let login = if is_poll {
        poll_login(deps, task, &url).await?
    } else {
        git_credentials::tasks::login(deps, task, &url).await?
    };
    let mut tags = Git::new(deps).tag_commits(&url, login.as_ref()).await.map_err(git_failure)?;
    tags.retain(|tag, _| rules::version_text(&module.tag_prefix, tag).is_some());
    if tags.len() > TAGS_MAX {
        return Err(FailedAttempt::Permanent(format!("the module has more than {TAGS_MAX} version tags")));
    }
    Ok(Remote { url, login, tags })
}

/// As for a repository's polls, this use of the credential is not audited.
async fn poll_login(
    deps: &Deps,
    task: &ClaimedTask,
    url: &RepoUrl,
) -> Result<Option<GitLogin>, FailedAttempt> {
    let conn = deps.db.conn().await.map_err(database)?;
    let found = uses::find(&conn, deps, task.business_unit_id, url).await;
    drop(conn);
    match found {
        Ok(Some(opened)) => git_credentials::tasks::log_in(deps, opened).await.map(Some).map_err(git_failure),
        Ok(None) => Ok(None),
        Err(GitCredentialError::Db(error)) => Err(database(error)),
        Err(error) => Err(FailedAttempt::Permanent(format!("the Git credential cannot be used: {error}"))),
    }
}

/// Publishes one tag, or returns why it could not be published.
async fn publish(
    deps: &Deps,
    module: &RegistryModule,
    remote: &Remote,
    candidate: &Candidate,
) -> Result<Option<TagProblem>, DbError> {
    let problem = |kind: TagProblemKind, why: &str| {
        Some(candidate.problem(kind, format!("The tag could not be published: {why}.")))
    };
    let downloaded = version_store::find_other_download(&deps.db.conn().await?, module, candidate).await?;
    if let Some((commit, path)) = downloaded {
        let why = format!(
            "before the module was removed, version {} was downloaded from the directory {path:?} of commit {commit}. \
             Tag a new version",
            candidate.version
        );
        return Ok(problem(TagProblemKind::Failed, &why));
    }
    let Archive { bytes, contents } = match build(deps, module, remote, candidate).await {
        Ok(Some(archive)) => archive,
        Ok(None) => {
            return Ok(problem(TagProblemKind::Empty, "the module's directory has no Terraform files"));
        }
        Err(GitError::Refused(why) | GitError::HostKey(why)) => {
            return Ok(problem(TagProblemKind::Failed, &why));
        }
        Err(GitError::Unavailable(why)) => return Ok(problem(TagProblemKind::Unavailable, &why)),
    };
    let (unit, sha256) = (module.business_unit_id, Sha256Digest::of(&bytes));
    // Terraform recognizes an archive by the extension in its URL.
    let key = format!("modules/{unit}/{}/{sha256}.tar.gz", module.id);
    let size_bytes = i64::try_from(bytes.len()).unwrap_or(i64::MAX);
    version_store::announce(&deps.db.conn().await?, module.id, &key).await?;
    if let Err(error) = deps.blobs.put(&key, bytes.into(), "application/gzip").await {
        tracing::error!(blob.key = key, %error, "failed to store a module archive");
        return Ok(problem(TagProblemKind::Unavailable, "the object store failed; see the server log"));
    }

    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if version_store::insert(&tx, module.id, candidate, (key.as_str(), size_bytes), &contents).await? {
        let details = json!({
            "name": module.name,
            "provider": module.provider,
            "version": candidate.version.to_string(),
            "tag": candidate.tag,
            "commit_sha": candidate.commit_sha,
            "sha256": sha256.to_string(),
        });
        let entry =
            Entry::new(Some(unit), Actor::System, Action::ModulePublish, "module", module.id, details);
        audit::service::record(&tx, &entry).await?;
    }
    tx.commit().await?;
    Ok(None)
}

async fn build(
    deps: &Deps,
    module: &RegistryModule,
    remote: &Remote,
    candidate: &Candidate,
) -> Result<Option<Archive>, GitError> {
    let git = Git::new(deps);
    let Candidate { tag, commit_sha, .. } = candidate;
    let clone = BareClone::open_tag(&git, &remote.url, tag, commit_sha, remote.login.as_ref()).await?;
    Box::pin(archives::build(&clone, &module.path, deps.limits.git_output_bytes_max)).await
}

async fn finish(
    deps: &Deps,
    module: &RegistryModule,
    sync_requests: i64,
    result: Result<&[TagProblem], &str>,
    continues: bool,
) -> Result<(), DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let continues = store::synced(&tx, module.id, sync_requests, result).await? && continues;
    if continues {
        requests::sync(&tx, deps.ids, module.business_unit_id, module.id).await?;
    }
    tx.commit().await?;
    if continues {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(())
}
