//! GCP projects as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, GcpProjectId};
use crate::platform::secrets::SecretText;
use crate::targets::cloud_accounts::MaskedSecret;
use crate::targets::workspaces::present;

/// The editable settings of a GCP project, excluding the service account key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GcpFields {
    /// Display name.
    pub name: String,
    /// Free-form description.
    pub description: Option<String>,
    /// The default region of the Google provider.
    pub default_region: String,
    /// Cloud Storage bucket for new state versions of the project's workspaces.
    pub state_bucket: Option<String>,
    /// The object name prefix in the state bucket.
    pub state_prefix: Option<String>,
    /// The workload identity provider that trusts this installation, in the form
    /// `projects/<number>/locations/global/workloadIdentityPools/<pool>/providers/<provider>`. Excludes a key.
    pub workload_identity_provider: Option<String>,
}

/// A registered GCP project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GcpProject {
    /// The Plumbline ID.
    pub id: GcpProjectId,
    /// The owning business unit.
    pub business_unit_id: BusinessUnitId,
    /// The GCP project ID.
    pub project_id: String,
    /// The email of the service account that runs use. Read from the key if there is one.
    pub client_email: String,
    /// The editable settings.
    #[serde(flatten)]
    pub fields: GcpFields,
    /// The service account key. `masked_tail` is the end of its `private_key_id`.
    pub service_account_json: MaskedSecret,
    /// Incremented on every update; used for `ETag` and `If-Match`.
    pub version: i32,
    /// When it was registered.
    pub created_at: DateTime<Utc>,
    /// When it was last updated.
    pub updated_at: DateTime<Utc>,
}

/// How a caller would have runs get in, beside the pool's provider; nothing is checked yet.
pub(super) struct WishedAccess {
    /// What becomes of the key; `None`: it stays.
    pub key: Option<Option<SecretText>>,
    /// The service account, where a caller names it.
    pub client_email: Option<String>,
}

/// A request to register a GCP project.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of GcpProject")]
pub struct NewGcpProject {
    pub project_id: String,
    /// The contents of a service account key file (JSON).
    #[schema(value_type = Option<String>, format = Password)]
    pub service_account_json: Option<SecretText>,
    /// The service account to impersonate. Required with `workload_identity_provider`.
    pub client_email: Option<String>,
    pub name: String,
    pub description: Option<String>,
    #[serde(default = "us_central1")]
    pub default_region: String,
    pub state_bucket: Option<String>,
    pub state_prefix: Option<String>,
    pub workload_identity_provider: Option<String>,
}

fn us_central1() -> String {
    "us-central1".into()
}

impl NewGcpProject {
    /// Id, changeable fields and way in, still to be checked.
    pub(super) fn split(self) -> (String, GcpFields, WishedAccess) {
        let fields = GcpFields {
            name: self.name,
            description: self.description,
            default_region: self.default_region,
            state_bucket: self.state_bucket,
            state_prefix: self.state_prefix,
            workload_identity_provider: self.workload_identity_provider,
        };
        let access = WishedAccess { key: Some(self.service_account_json), client_email: self.client_email };
        (self.project_id, fields, access)
    }
}

/// A project update. Omitted fields are unchanged; `null` clears a field. The project ID is immutable.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of GcpProject")]
pub struct GcpProjectChange {
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>, format = Password)]
    pub service_account_json: Option<Option<SecretText>>,
    pub client_email: Option<String>,
    pub name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub description: Option<Option<String>>,
    pub default_region: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub state_bucket: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub state_prefix: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub workload_identity_provider: Option<Option<String>>,
}

impl GcpProjectChange {
    /// What the project would be after the edit, and its way in; still to be checked.
    pub(super) fn over(self, now: GcpFields) -> (GcpFields, WishedAccess) {
        let fields = GcpFields {
            name: self.name.unwrap_or(now.name),
            description: self.description.unwrap_or(now.description),
            default_region: self.default_region.unwrap_or(now.default_region),
            state_bucket: self.state_bucket.unwrap_or(now.state_bucket),
            state_prefix: self.state_prefix.unwrap_or(now.state_prefix),
            workload_identity_provider: self
                .workload_identity_provider
                .unwrap_or(now.workload_identity_provider),
        };
        (fields, WishedAccess { key: self.service_account_json, client_email: self.client_email })
    }
}

/// The result of a connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GcpTest {
    /// Whether the test passed.
    pub ok: bool,
    /// The reason, if the test failed.
    pub detail: Option<String>,
    /// The service account that owns the key.
    pub client_email: Option<String>,
}
