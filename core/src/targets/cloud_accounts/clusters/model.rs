//! Clusters as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, ClusterId};
use crate::platform::secrets::SecretText;
use crate::targets::cloud_accounts::MaskedSecret;
use crate::targets::workspaces::present;

/// The editable settings of a cluster, excluding the kubeconfig.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ClusterFields {
    /// Display name, unique in the business unit.
    pub name: String,
    /// Free-form description.
    pub description: Option<String>,
    /// The namespace for Helm releases that do not specify one.
    pub default_namespace: String,
    /// The registered AWS account whose credentials the kubeconfig's exec plugin uses.
    pub aws_account_id: Option<String>,
    /// Whether the kubeconfig may set `insecure-skip-tls-verify`.
    pub allow_insecure_tls: bool,
}

/// A registered Kubernetes cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Cluster {
    /// The Plumbline ID.
    pub id: ClusterId,
    /// The owning business unit.
    pub business_unit_id: BusinessUnitId,
    /// The API server URL from the kubeconfig.
    pub server_url: String,
    /// The editable settings.
    #[serde(flatten)]
    pub fields: ClusterFields,
    /// The kubeconfig. `masked_tail` is the end of its token, if it has one.
    pub kubeconfig: MaskedSecret,
    /// Incremented on every update; used for `ETag` and `If-Match`.
    pub version: i32,
    /// When it was registered.
    pub created_at: DateTime<Utc>,
    /// When it was last updated.
    pub updated_at: DateTime<Utc>,
}

/// A request to register a Kubernetes cluster.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of Cluster")]
pub struct NewCluster {
    pub name: String,
    pub description: Option<String>,
    /// If set, must match the server of the kubeconfig's current context.
    pub server_url: Option<String>,
    #[serde(default = "default_namespace")]
    pub default_namespace: String,
    pub aws_account_id: Option<String>,
    #[serde(default)]
    pub allow_insecure_tls: bool,
    /// The kubeconfig as YAML or JSON. Only its current context is stored.
    #[schema(value_type = String, format = Password)]
    pub kubeconfig: SecretText,
}

fn default_namespace() -> String {
    "default".into()
}

impl NewCluster {
    /// Changeable fields, kubeconfig and the server that is expected in it; still to be checked.
    pub(super) fn split(self) -> (ClusterFields, SecretText, Option<String>) {
        let fields = ClusterFields {
            name: self.name,
            description: self.description,
            default_namespace: self.default_namespace,
            aws_account_id: self.aws_account_id,
            allow_insecure_tls: self.allow_insecure_tls,
        };
        (fields, self.kubeconfig, self.server_url)
    }
}

/// A cluster update. Omitted fields are unchanged; `null` clears a field.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of Cluster")]
pub struct ClusterChange {
    pub name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub description: Option<Option<String>>,
    /// If set, must match the server of the kubeconfig's current context.
    pub server_url: Option<String>,
    pub default_namespace: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub aws_account_id: Option<Option<String>>,
    pub allow_insecure_tls: Option<bool>,
    #[schema(value_type = Option<String>, format = Password)]
    pub kubeconfig: Option<SecretText>,
}

impl ClusterChange {
    /// What the cluster would be after the edit, and what it names of secrets; still to be checked.
    pub(super) fn over(self, now: ClusterFields) -> (ClusterFields, Option<SecretText>, Option<String>) {
        let fields = ClusterFields {
            name: self.name.unwrap_or(now.name),
            description: self.description.unwrap_or(now.description),
            default_namespace: self.default_namespace.unwrap_or(now.default_namespace),
            aws_account_id: self.aws_account_id.unwrap_or(now.aws_account_id),
            allow_insecure_tls: self.allow_insecure_tls.unwrap_or(now.allow_insecure_tls),
        };
        (fields, self.kubeconfig, self.server_url)
    }
}

/// The result of a connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ClusterTest {
    /// Whether the test passed.
    pub ok: bool,
    /// The reason if the test failed, or a warning if it passed.
    pub detail: Option<String>,
    /// The name of the kubeconfig context.
    pub context: Option<String>,
    /// The Kubernetes version of the API server.
    pub server_version: Option<String>,
}
