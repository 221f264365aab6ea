//! Notifications as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Channel, Event};
use crate::delivery::auto_apply::{AutomaticApproval, AutomaticRefusal};
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::ids::{InstanceId, RunId, UserId, WorkspaceId};
use crate::formats::plans::{DriftType, PlanDrift, ResourceDrift};
use crate::formats::protocol::RunCommand;

/// Resources that a drift notification names.
const DRIFTED_RESOURCES_MAX: usize = 10;

/// What a run's feature says when it moves a run.
#[derive(Clone, Copy, Debug)]
pub(crate) enum News<'a> {
    /// A person must decide on its plan.
    AwaitingApproval,
    /// Its plan was approved by nobody.
    AutoApproved,
    /// It has found new drift.
    Drifted,
    /// It is over.
    Ended {
        /// Its last status.
        to: RunStatus,
        /// Why, for programs.
        reason: Option<EndReason>,
        /// Why, for people.
        error: Option<&'a str>,
    },
}

/// What happened to a run, as it was then.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// The same on every channel and at every attempt: by it a receiver tells a repetition.
    pub id: Uuid,
    /// What.
    pub event: Event,
    /// When.
    pub occurred_at: DateTime<Utc>,
    /// The slug of the unit.
    pub business_unit: String,
    /// Where.
    pub workspace: WorkspaceFacts,
    /// To which run.
    pub run: RunFacts,
    /// What a drift check found. Only `drifted` can have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drift: Option<DriftFacts>,
}

/// The result of a drift check that found new drift.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriftFacts {
    /// Modified resources, new or not.
    pub modified: u32,
    /// Deleted resources, new or not.
    pub deleted: u32,
    /// Mismatched resources, new or not.
    pub mismatch: u32,
    /// Resources that the previous report did not count, or counted as another kind.
    pub new_count: u32,
    /// The first of those resources.
    pub new_resources: Vec<DriftedResource>,
}

impl DriftFacts {
    /// Names the first of the new findings.
    pub fn new(found: &PlanDrift, new_count: u32, new: &[&ResourceDrift]) -> Self {
        let named = new.iter().take(DRIFTED_RESOURCES_MAX).map(|finding| DriftedResource {
            address: finding.address.clone(),
            drift_type: finding.drift_type,
            attributes: finding.attributes.clone(),
        });
        let [modified, deleted, mismatch] = found.counts();
        Self { modified, deleted, mismatch, new_count, new_resources: named.collect() }
    }
}

/// A resource that a drift notification names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriftedResource {
    /// Resource address.
    pub address: String,
    /// Kind of drift.
    pub drift_type: DriftType,
    /// Paths of the attributes that differ.
    pub attributes: Vec<String>,
}

/// What a message says of a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkspaceFacts {
    /// Its id.
    pub id: WorkspaceId,
    /// What people call it.
    pub name: String,
    /// Such as `prod`.
    pub environment: String,
    /// Its directory, without account and region; `None` for the root of the repository.
    pub path: Option<String>,
    /// Such as `eu-west-1`; `None` if it is global.
    pub region: Option<String>,
}

/// What a message says of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunFacts {
    /// Its id.
    pub id: RunId,
    /// What it is for.
    pub command: RunCommand,
    /// The branch.
    pub branch: String,
    /// The commit, once it is known.
    pub commit_sha: Option<String>,
    /// Who asked for it; `None` is Plumbline itself.
    pub triggered_by: Option<UserId>,
    /// What its plan counts; `None` without a readable plan.
    pub plan: Option<PlannedCounts>,
    /// Whether there was nothing to apply, and nothing was started for it.
    pub apply_skipped: bool,
    /// Why it ended so.
    pub reason: Option<EndReason>,
    /// The step that failed.
    pub failed_step: Option<String>,
    /// What it said, or what the person said who ended the run: short, without secrets.
    pub error: Option<String>,
}

/// What a plan would do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedCounts {
    /// Resources to create.
    pub add: u32,
    /// Resources to change.
    pub change: u32,
    /// Resources to destroy.
    pub destroy: u32,
    /// Resources that somebody has changed outside.
    #[serde(default)]
    pub drift: u32,
}

impl std::fmt::Display for PlannedCounts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "+{} ~{} -{}", self.add, self.change, self.destroy)
    }
}

/// What happened to a service instance or to a service's rollout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ServiceNotice {
    /// The same on every channel and at every attempt, so that receivers can deduplicate.
    pub id: Uuid,
    /// The event.
    pub event: Event,
    /// When it occurred.
    pub occurred_at: DateTime<Utc>,
    /// Slug of the business unit that is notified.
    pub business_unit: String,
    /// Name of the catalog service.
    pub service_type: String,
    /// For a halted rollout, the instance that halted it.
    pub instance: Option<InstanceFacts>,
}

/// What a notification reports about an instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InstanceFacts {
    /// Instance ID.
    pub id: InstanceId,
    /// Instance name, which defaults to the release name. For a halted rollout, `business unit/name`.
    pub name: String,
    /// Size name.
    pub size: String,
    /// Endpoint for connecting to the instance.
    pub endpoint: Option<String>,
    /// When the TTL expires.
    pub expires_at: Option<DateTime<Utc>>,
    /// What failed. Only `instance_failed` has it.
    pub failure: Option<InstanceFailure>,
    /// The cause of the failure.
    pub error: Option<String>,
}

/// The kind of an `instance_failed` event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum InstanceFailure {
    /// The installation failed permanently.
    Provision,
    /// An upgrade or its health check failed permanently.
    Upgrade,
    /// A resize was refused or failed permanently.
    Resize,
    /// A workload is not ready.
    Down,
}

/// What a rule decided about a run. It is stored beside the [`Errand`] in the task's payload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RuleDecision {
    pub(crate) automatic_approval: Option<AutomaticApproval>,
    pub(crate) automatic_refusal: Option<AutomaticRefusal>,
}

/// The uncommitted code of a run.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct UploadFacts {
    pub(crate) id: Uuid,
    pub(crate) sha256: String,
    pub(crate) uploaded_by_name: Option<String>,
}

/// The payload of a task: one message on one channel.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Errand {
    /// Where it goes.
    pub integration: Channel,
    /// The event of a run. A task without either notice tests the channel.
    #[serde(default)]
    pub notice: Option<Notice>,
    /// The event of an instance or a rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_notice: Option<ServiceNotice>,
}

/// How a host that takes mail is spoken to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encryption {
    /// Encrypted if the host offers it. A password is never sent without.
    IfOffered,
    /// In the clear until both agree to encrypt; nothing is sent before that.
    StartTls,
    /// From the first byte.
    Tls,
}
