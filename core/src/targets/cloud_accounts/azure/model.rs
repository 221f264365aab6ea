//! Azure subscriptions as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{AzureSubscriptionId, BusinessUnitId};
use crate::platform::secrets::SecretText;
use crate::targets::cloud_accounts::MaskedSecret;
use crate::targets::workspaces::present;

/// The editable settings of an Azure subscription, excluding the client secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AzureFields {
    /// The Microsoft Entra tenant of the service principal.
    pub tenant_id: String,
    /// The application (client) ID of the service principal.
    pub client_id: String,
    /// Display name.
    pub name: String,
    /// Free-form description.
    pub description: Option<String>,
    /// The default Azure location.
    pub default_location: String,
    /// Storage account for new state versions of the subscription's workspaces; used with `state_container`.
    pub state_storage_account: Option<String>,
    /// The blob container in the state storage account.
    pub state_container: Option<String>,
    /// The audience of the federated credential that trusts this installation, usually
    /// `api://AzureADTokenExchange`. Excludes `client_secret`.
    pub oidc_audience: Option<String>,
}

/// A registered Azure subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AzureSubscription {
    /// The Plumbline ID.
    pub id: AzureSubscriptionId,
    /// The owning business unit.
    pub business_unit_id: BusinessUnitId,
    /// The Azure subscription ID.
    pub subscription_id: String,
    /// The editable settings.
    #[serde(flatten)]
    pub fields: AzureFields,
    /// The service principal's secret.
    pub client_secret: MaskedSecret,
    /// Incremented on every update; used for `ETag` and `If-Match`.
    pub version: i32,
    /// When it was registered.
    pub created_at: DateTime<Utc>,
    /// When it was last updated.
    pub updated_at: DateTime<Utc>,
}

/// A request to register an Azure subscription.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of AzureSubscription")]
pub struct NewAzureSubscription {
    pub subscription_id: String,
    pub tenant_id: String,
    pub client_id: String,
    #[schema(value_type = Option<String>, format = Password)]
    pub client_secret: Option<SecretText>,
    pub name: String,
    pub description: Option<String>,
    #[serde(default = "eastus")]
    pub default_location: String,
    pub state_storage_account: Option<String>,
    pub state_container: Option<String>,
    pub oidc_audience: Option<String>,
}

fn eastus() -> String {
    "eastus".into()
}

impl NewAzureSubscription {
    /// Id, changeable fields and secret, still to be checked.
    pub(super) fn split(self) -> (String, AzureFields, Option<SecretText>) {
        let fields = AzureFields {
            tenant_id: self.tenant_id,
            client_id: self.client_id,
            name: self.name,
            description: self.description,
            default_location: self.default_location,
            state_storage_account: self.state_storage_account,
            state_container: self.state_container,
            oidc_audience: self.oidc_audience,
        };
        (self.subscription_id, fields, self.client_secret)
    }
}

/// A subscription update. Omitted fields are unchanged; `null` clears a field. The subscription ID is immutable.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of AzureSubscription")]
pub struct AzureSubscriptionChange {
    pub tenant_id: Option<String>,
    pub client_id: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>, format = Password)]
    pub client_secret: Option<Option<SecretText>>,
    pub name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub description: Option<Option<String>>,
    pub default_location: Option<String>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub state_storage_account: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub state_container: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub oidc_audience: Option<Option<String>>,
}

impl AzureSubscriptionChange {
    /// What the subscription would be after the edit, and what becomes of its secret; still to be checked.
    pub(super) fn over(self, now: AzureFields) -> (AzureFields, Option<Option<SecretText>>) {
        let fields = AzureFields {
            tenant_id: self.tenant_id.unwrap_or(now.tenant_id),
            client_id: self.client_id.unwrap_or(now.client_id),
            name: self.name.unwrap_or(now.name),
            description: self.description.unwrap_or(now.description),
            default_location: self.default_location.unwrap_or(now.default_location),
            state_storage_account: self.state_storage_account.unwrap_or(now.state_storage_account),
            state_container: self.state_container.unwrap_or(now.state_container),
            oidc_audience: self.oidc_audience.unwrap_or(now.oidc_audience),
        };
        (fields, self.client_secret)
    }
}

/// The result of a connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AzureTest {
    /// Whether the test passed.
    pub ok: bool,
    /// The reason, if the test failed.
    pub detail: Option<String>,
    /// The subscription's display name in Azure.
    pub subscription_name: Option<String>,
}
