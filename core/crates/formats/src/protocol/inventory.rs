//! Inventory scans of accounts without stored credentials. Paths are relative to `/executor/v1/inventory`: `heartbeat`,
//! `identity-token`, `report` and `fail`.

use serde::{Deserialize, Serialize};

use super::{AwsCredentials, LeaseTerms};
use crate::assets::{ListingTarget, ScanPosition};
use crate::ids::{ExecutorId, TaskId};

/// Largest body of `POST report`. Encoded as base64, it still fits in a Lambda invocation.
pub const SCAN_REPORT_BYTES_MAX: usize = 4_500_000;

/// Everything that an attempt of a scan needs. The response to its ticket, instead of a run's bundle.
#[derive(Clone, Serialize, Deserialize)]
pub struct InventoryBundle {
    /// Authorises every later request, for this attempt only.
    pub token: String,
    /// The attempt.
    pub executor_id: ExecutorId,
    /// The task.
    pub task_id: TaskId,
    /// The attempt's number, from 1.
    pub attempt: i32,
    /// Heartbeat interval and time limit.
    pub lease: LeaseTerms,
    /// What to list.
    pub target: ListingTarget,
    /// Where to resume.
    pub position: ScanPosition,
    /// How to obtain credentials.
    pub access: InventoryAccess,
    /// Base URL of the listing API. `None` is the public one.
    pub endpoint: Option<String>,
    /// The business unit's slug, for the log.
    pub business_unit: String,
    /// W3C traceparent of the task.
    pub traceparent: Option<String>,
}

impl std::fmt::Debug for InventoryBundle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("InventoryBundle")
            .field("target", &self.target)
            .field("attempt", &self.attempt)
            .finish_non_exhaustive()
    }
}

/// How a scan obtains credentials. It contains none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "cloud", rename_all = "snake_case")]
pub enum InventoryAccess {
    /// Assume the plan role, with the executor's task role or an identity token.
    Aws {
        /// The role and its session.
        credentials: Box<AwsCredentials>,
        /// The Resource Explorer view, if the account has one.
        view_arn: Option<String>,
    },
    /// Present an identity token as the application's client assertion.
    Azure {
        /// The tenant's OAuth token endpoint.
        exchange_url: String,
        /// The application.
        client_id: String,
        /// The OAuth scope of Azure Resource Manager.
        scope: String,
    },
    /// Exchange an identity token, then impersonate the service account.
    Gcp {
        /// The token endpoint of the Security Token Service.
        exchange_url: String,
        /// The full resource name of the workload identity provider.
        audience: String,
        /// The service account's `generateAccessToken` URL.
        impersonation_url: String,
    },
}

/// The response to `POST report`, whose body is a [`crate::assets::ScanReport`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScanProgress {
    /// `None`: the scan has ended, and its task is finished.
    pub next: Option<ScanPosition>,
}
