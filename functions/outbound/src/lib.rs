//! Short tasks that reach addresses which a tenant chose. It may not launch anything, or reach private addresses
//! outside the networks that the deployment lists.
//!
//! The worker hands over a task that it has claimed, and settles it with the answer: in the same process on one
//! machine, by an invocation on AWS.

mod asking;
mod aws_accounts;
mod azure_subscriptions;
mod channels;
mod clusters;
mod gcp_projects;
mod integrations;
mod inventory;
mod policies;
mod releases;

use std::time::Duration;

use plumbline_core::Deps;
use plumbline_core::delivery::{changelog, modules, prices, pull_requests, repository_syncs};
use plumbline_core::formats::ids::TaskId;
use plumbline_core::identity::ci_logins;
use plumbline_core::platform::adapters::Git;
use plumbline_core::platform::db;
use plumbline_core::platform::tasks::{self, ClaimedTask, FailedAttempt, Lease, TaskError, TaskKind};
use plumbline_core::targets::{discovery, git_credentials, workspaces};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Logs an error at startup if `git` cannot be run. The function still starts, because other tasks do not need it.
pub async fn check_git(deps: &Deps) {
    if let Err(error) = Git::new(deps).check_installed().await {
        tracing::error!(%error, "git cannot be run; every task that reads a repository will fail");
    }
}

/// Does a claimed task and gives its result. Only an inventory scan finishes its own task.
#[plumbline_macros::boxed]
pub async fn handle(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    db::invocation(dispatch(deps, task)).await
}

async fn dispatch(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    match task.kind {
        TaskKind::ModuleSync => modules::tasks::sync(deps, task).await,
        TaskKind::RepositoryDiscover => discovery::tasks::look(deps, task).await,
        TaskKind::WorkspaceImport => discovery::tasks::import(deps, task).await,
        TaskKind::WorkspaceDeclarations => discovery::declarations::read(deps, task).await,
        TaskKind::WorkspaceBranches => workspaces::tasks::branches(deps, task).await,
        TaskKind::GitCredentialTest => git_credentials::tasks::test(deps, task).await,
        TaskKind::AwsAccountTest => aws_accounts::test(deps, task).await,
        TaskKind::AzureSubscriptionTest => azure_subscriptions::test(deps, task).await,
        TaskKind::GcpProjectTest => gcp_projects::test(deps, task).await,
        TaskKind::ClusterTest => clusters::test(deps, task).await,
        TaskKind::SlackTest => integrations::slack(deps, task).await,
        TaskKind::InfracostTest => integrations::infracost(deps, task).await,
        TaskKind::AwsPrices => prices::downloads::run(deps, task).await,
        TaskKind::PolicyCheck => policies::check(deps, task).await,
        TaskKind::PolicyTest => policies::test(deps, task).await,
        TaskKind::PolicyVerify => policies::verify(task).await,
        TaskKind::ChannelTest => channels::test(deps, task).await,
        TaskKind::Notification => channels::notify(deps, task).await,
        TaskKind::IssuerKeys => ci_logins::tasks::fetch_keys(deps, task).await,
        TaskKind::ReleaseScan => releases::scan(deps, task).await,
        TaskKind::RepositorySync => repository_syncs::observation::observe(deps, task).await,
        TaskKind::PullRequestSync => pull_requests::observation::observe(deps, task).await,
        TaskKind::ForgeReport => pull_requests::publishing::publish(deps, task).await,
        TaskKind::ChangelogSync => changelog::tasks::sync(deps, task).await,
        TaskKind::InventoryScan => Box::pin(inventory::scan(deps, task)).await,
        TaskKind::RunPlan
        | TaskKind::RunApply
        | TaskKind::InventoryKeylessScan
        | TaskKind::SelfTest
        | TaskKind::InstanceProvision
        | TaskKind::InstanceUpgrade
        | TaskKind::InstanceVerify
        | TaskKind::InstancePreview
        | TaskKind::InstanceDeprovision => {
            Err(FailedAttempt::Permanent("this task kind must run in an executor".into()))
        }
        TaskKind::StateIndex
        | TaskKind::ApprovalCarryOver
        | TaskKind::AutoApprove
        | TaskKind::DependencyCheck
        | TaskKind::ScanDispatch
        | TaskKind::InventoryClassify => {
            Err(FailedAttempt::Permanent("this task kind must run in the worker".into()))
        }
    }
}

/// Names a claimed task: what an invocation carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskReference {
    /// The task.
    pub task_id: TaskId,
    /// The attempt.
    pub lease_token: i64,
}

/// What became of it: what an invocation answers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TaskAnswer {
    /// The result.
    Done(Value),
    /// Trying again may work.
    Retry(String),
    /// The same, but not before this long from now.
    RetryAfter(String, Duration),
    /// Trying again will give the same.
    Permanent(String),
    /// The work was not begun.
    NotBegun(String),
    /// The work must wait for this long.
    Postponed(String, Duration),
}

impl From<Result<Value, FailedAttempt>> for TaskAnswer {
    fn from(ended: Result<Value, FailedAttempt>) -> Self {
        match ended {
            Ok(result) => Self::Done(result),
            Err(FailedAttempt::Retry(why)) => Self::Retry(why),
            Err(FailedAttempt::RetryAfter(why, after)) => Self::RetryAfter(why, after),
            Err(FailedAttempt::Permanent(why)) => Self::Permanent(why),
            Err(FailedAttempt::NotBegun(why)) => Self::NotBegun(why),
            Err(FailedAttempt::Postponed(why, delay)) => Self::Postponed(why, delay),
        }
    }
}

impl From<TaskAnswer> for Result<Value, FailedAttempt> {
    fn from(answer: TaskAnswer) -> Self {
        match answer {
            TaskAnswer::Done(result) => Ok(result),
            TaskAnswer::Retry(why) => Err(FailedAttempt::Retry(why)),
            TaskAnswer::RetryAfter(why, after) => Err(FailedAttempt::RetryAfter(why, after)),
            TaskAnswer::Permanent(why) => Err(FailedAttempt::Permanent(why)),
            TaskAnswer::NotBegun(why) => Err(FailedAttempt::NotBegun(why)),
            TaskAnswer::Postponed(why, delay) => Err(FailedAttempt::Postponed(why, delay)),
        }
    }
}

/// Does the task that the reference names, if the attempt still holds it.
#[plumbline_macros::boxed]
pub async fn invoke(deps: &Deps, reference: TaskReference) -> Result<TaskAnswer, TaskError> {
    let lease = Lease { task_id: reference.task_id, token: reference.lease_token };
    // The transaction ends before the work begins: no network call inside one.
    let task = deps.db.transaction(async |tx| tasks::service::lock_held(tx, lease).await).await?;
    Ok(handle(deps, &task).await.into())
}
