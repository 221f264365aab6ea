//! Every kind of task, with its stored name, class, subject and retry policy.

use serde::{Deserialize, Serialize};

use super::TaskClass;
use crate::platform::access::Permission;

/// The row that a task's `subject_id` refers to, if it must be locked before the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Run,
    Instance,
    InventoryScope,
    Other,
}

macro_rules! kinds {
    ($(
        $(#[$doc:meta])*
        $kind:ident => $word:literal, $class:ident, $subject:ident, $attempts:literal, $replay:expr;
    )*) => {
        /// Type of background task.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema,
        )]
        #[serde(rename_all = "snake_case")]
        pub enum TaskKind {
            $($(#[$doc])* $kind,)*
        }

        impl TaskKind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            /// The word in the database and on the wire.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$kind => $word,)* }
            }

            /// `None` for an unknown word.
            pub fn parse(word: &str) -> Option<Self> {
                match word { $($word => Some(Self::$kind),)* _ => None }
            }

            /// Which cap the task counts against, and who runs it, unless whoever queues it says otherwise.
            pub fn class(self) -> TaskClass {
                match self { $(Self::$kind => TaskClass::$class,)* }
            }

            pub(crate) fn subject(self) -> Subject {
                match self { $(Self::$kind => Subject::$subject,)* }
            }

            pub(super) fn attempts_max(self) -> i32 {
                match self { $(Self::$kind => $attempts,)* }
            }

            /// The permission needed to replay a dead letter. `None`: it cannot be replayed, because a new run,
            /// instance operation or scan repeats the work.
            pub(super) fn replay_needs(self) -> Option<Permission> {
                use Permission::*;
                match self { $(Self::$kind => $replay,)* }
            }
        }
    };
}

// Columns: stored name, class, subject, maximum attempts, permission to replay.
kinds! {
    /// The plan phase of a run, in an executor.
    RunPlan => "run_plan", Executor, Run, 3, None;
    /// The apply phase of a run, in an executor.
    // The limit counts attempts before the apply starts. A started apply is never repeated.
    RunApply => "run_apply", Executor, Run, 3, None;
    /// Install what was ordered from the catalog.
    InstanceProvision => "instance_provision", Executor, Instance, 5, None;
    /// Bring an instance to what the catalog says now.
    InstanceUpgrade => "instance_upgrade", Executor, Instance, 3, None;
    /// See whether an instance is healthy after its upgrade.
    InstanceVerify => "instance_verify", Executor, Instance, 3, None;
    /// Remove an instance.
    InstanceDeprovision => "instance_deprovision", Executor, Instance, 5, None;
    /// See what an upgrade would change of an instance.
    InstancePreview => "instance_preview", Executor, Instance, 2, None;
    /// Look into a repository for directories that could become workspaces.
    RepositoryDiscover => "repository_discover", Short, Other, 2, Some(AdministerWorkspaces);
    /// List the branches of a workspace's repository.
    WorkspaceBranches => "workspace_branches", Short, Other, 2, Some(ReplayTasks);
    /// Import directories of a repository as workspaces.
    WorkspaceImport => "workspace_import", Short, Other, 2, Some(AdministerWorkspaces);
    /// Look at a repository with one Git credential.
    GitCredentialTest => "git_credential_test", Short, Other, 2, Some(AdministerGitCredentials);
    /// Ask AWS who the credentials of a registered account are.
    AwsAccountTest => "aws_account_test", Short, Other, 2, Some(AdministerCloudAccounts);
    /// Ask Azure whether a registered subscription's service principal gets in.
    AzureSubscriptionTest => "azure_subscription_test", Short, Other, 2, Some(AdministerCloudAccounts);
    /// Ask Google whether the key of a registered project works.
    GcpProjectTest => "gcp_project_test", Short, Other, 2, Some(AdministerCloudAccounts);
    /// Ask a registered cluster whether its kubeconfig gets in.
    ClusterTest => "cluster_test", Short, Other, 2, Some(AdministerCloudAccounts);
    /// Ask Slack who the unit's bot is.
    SlackTest => "slack_test", Short, Other, 2, Some(AdministerIntegrations);
    /// Ask Infracost whether it takes the unit's key.
    InfracostTest => "infracost_test", Short, Other, 2, Some(AdministerIntegrations);
    /// Look at a policy that was saved, before runs evaluate it.
    PolicyCheck => "policy_check", Short, Other, 2, Some(AdministerGates);
    /// Evaluate policies over a plan, without consequences.
    PolicyTest => "policy_test", Short, Other, 2, Some(PlanRuns);
    /// Run the unit tests of a policy.
    PolicyVerify => "policy_verify", Short, Other, 2, Some(PlanRuns);
    /// Send a test message to a channel that the unit has set up.
    ChannelTest => "channel_test", Short, Other, 2, Some(AdministerIntegrations);
    /// Tell one channel what became of a run.
    Notification => "notification", Short, Other, 8, Some(ReplayTasks);
    /// Fetch the public keys of an issuer of CI systems' tokens.
    IssuerKeys => "issuer_keys", Short, Other, 2, Some(AdministerKeys);
    /// List the releases of a cluster, and compare them with its instances.
    ReleaseScan => "release_scan", Short, Other, 2, Some(AdministerCloudAccounts);
    /// Bring the index of resources to the newest version of a workspace's state.
    StateIndex => "state_index", Short, Other, 2, Some(ReplayTasks);
    /// Read a repository's branches and pull request list, and start runs for changed workspaces.
    RepositorySync => "repository_sync", Short, Other, 3, Some(ReplayTasks);
    /// Read one pull request, start its plans and execute its comment commands.
    PullRequestSync => "pull_request_sync", Short, Other, 3, Some(ReplayTasks);
    /// Publish the comment and commit statuses of a pull request.
    ForgeReport => "forge_report", Short, Other, 8, Some(ReplayTasks);
    /// Compare a plan with those approved in pull requests, and approve it if one is equivalent.
    ApprovalCarryOver => "approval_carry_over", Short, Other, 8, Some(ReplayTasks);
    /// Start or release the runs of workspaces that depend on one whose run has ended.
    DependencyCheck => "dependency_check", Short, Other, 8, Some(ReplayTasks);
    /// Add a repository's recently merged pull requests to the changelog.
    ChangelogSync => "changelog_sync", Short, Other, 3, Some(AdministerIntegrations);
    /// Start a business unit's due drift checks and inventory scans.
    ScanDispatch => "scan_dispatch", Short, Other, 3, Some(ReplayTasks);
    /// List the assets of an inventory scope with the account's stored credentials.
    // More attempts, because clouds throttle listings.
    InventoryScan => "inventory_scan", Short, InventoryScope, 5, None;
    /// List the assets of an inventory scope whose account has no stored credentials, in an executor.
    InventoryKeylessScan => "inventory_keyless_scan", Executor, InventoryScope, 3, None;
    /// Compare a business unit's cloud listings with its states.
    InventoryClassify => "inventory_classify", Short, Other, 3, Some(ReplayTasks);
    /// Publish a module's new tags.
    ModuleSync => "module_sync", Short, Other, 2, Some(AdministerWorkspaces);
    /// Read what a workspace's code declares.
    WorkspaceDeclarations => "workspace_declarations", Short, Other, 2, Some(ReplayTasks);
    /// Cast the vote of `terraform apply -auto-approve`.
    AutoApprove => "auto_approve", Short, Other, 8, Some(ReplayTasks);
    /// Download the prices of one AWS offer in one region.
    AwsPrices => "aws_prices", Short, Other, 2, Some(AdministerIntegrations);
    /// Check in an executor what every run needs.
    SelfTest => "self_test", Executor, Other, 3, None;
}

impl TaskKind {
    /// Whether the task changes infrastructure. A freeze holds such tasks, and they fail after a restore.
    pub(crate) fn changes_infrastructure(self) -> bool {
        matches!(
            self,
            Self::RunApply | Self::InstanceProvision | Self::InstanceUpgrade | Self::InstanceDeprovision
        )
    }
}
