//! Instances as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::InstanceStatus;
use crate::formats::ids::{BusinessUnitId, InstanceId, TaskId, UserId};
use crate::provisioning::catalog::Rollout;
use crate::targets::cloud_accounts::MaskedSecret;
use crate::targets::workspaces::present;

/// Something that a business unit has ordered from the catalog.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Instance {
    /// Its id.
    pub id: InstanceId,
    /// Whose it is.
    pub business_unit_id: BusinessUnitId,
    /// What it is, by its name in the catalog.
    pub service_type: String,
    /// In which size.
    pub size: String,
    /// What was asked for beside the size.
    #[schema(value_type = Object)]
    pub inputs: Map<String, Value>,
    /// Where it stands.
    pub status: InstanceStatus,
    /// Why it failed, or what goes wrong with it.
    pub error: Option<String>,
    /// The Helm release, or the name that a module is given.
    pub release_name: String,
    /// Where the release is installed; a module has none.
    pub namespace: Option<String>,
    /// The version that is installed.
    pub chart_version: Option<String>,
    /// Whether the catalog has something newer for it.
    pub is_behind: bool,
    /// Where it can be reached.
    pub endpoint: Option<String>,
    /// When it is removed by itself.
    pub expires_at: Option<DateTime<Utc>>,
    /// Who asked for it.
    pub requested_by: Option<UserId>,
    /// When.
    pub created_at: DateTime<Utc>,
    /// Since when it has its status.
    pub status_changed_at: DateTime<Utc>,
}

/// An instance, with what became of it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct InstanceDetail {
    /// The instance.
    #[serde(flatten)]
    pub instance: Instance,
    /// What one needs to get in, masked.
    pub outputs: BTreeMap<String, MaskedSecret>,
    /// What happened, newest first.
    pub events: Vec<InstanceEvent>,
}

/// Something that happened to an instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct InstanceEvent {
    /// What: `requested`, `ready`, `attempt_failed`, `upgraded` and so on.
    pub kind: String,
    /// In a sentence.
    pub message: String,
    /// By which task.
    pub task_id: Option<TaskId>,
    /// When.
    pub at: DateTime<Utc>,
}

/// What is ordered.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInstance {
    /// What, by its name in the catalog.
    pub service_type: String,
    /// In which size.
    pub size: String,
    /// How long it lives, such as `12h` or `7d`; absent: as the catalog says.
    #[serde(default)]
    pub ttl: Option<String>,
    /// What the service lets one choose.
    #[serde(default)]
    #[schema(value_type = Object)]
    pub inputs: Map<String, Value>,
}

/// An edit: what is absent stays as it is.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InstanceChange {
    /// Another size. The instance is upgraded to it at once.
    #[serde(default)]
    pub size: Option<String>,
    /// How long it lives from now on, such as `7d`; `null`: until somebody deletes it.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub ttl: Option<Option<String>>,
}

/// What one needs to get in, in the clear.
#[derive(Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RevealedOutputs {
    /// By name.
    pub outputs: BTreeMap<String, String>,
}

impl std::fmt::Debug for RevealedOutputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.outputs.keys()).finish()
    }
}

/// The instances of one service, over all business units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct FleetService {
    /// Its name in the catalog.
    pub service_type: String,
    /// Where its upgrades stand.
    pub rollout: Rollout,
    /// How many there are with each status, but for those that are gone.
    pub instances: BTreeMap<String, i64>,
    /// How many of the ready ones have something else installed than the catalog says.
    pub behind: i64,
    /// How many are being upgraded, or looked at after it.
    pub in_flight: i64,
}

/// A release where instances live that belongs to none. Nobody removes it but a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnknownRelease {
    /// The cluster, by name.
    pub cluster: String,
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub release_name: String,
    /// When it was found.
    pub first_seen_at: DateTime<Utc>,
}

/// A cluster that could not be looked at last time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnseenCluster {
    /// Its name.
    pub cluster: String,
    /// Why.
    pub error: String,
    /// When that worked last.
    pub scanned_at: Option<DateTime<Utc>>,
}

/// Everything that was ordered, as whoever runs it sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Fleet {
    /// By service.
    pub services: Vec<FleetService>,
    /// What should be looked at.
    pub unknown_releases: Vec<UnknownRelease>,
    /// Where nothing is known at the moment.
    pub unseen_clusters: Vec<UnseenCluster>,
}
