//! Normalised keys that match listed assets to resources in states.
//!
//! A resource claims an asset only through an identifier that is unique in its cloud, never through a bare name. A resource
//! that only configures another one, such as a bucket policy, is an attachment and claims nothing.

mod aws;
mod azure;
mod ec2;
mod gcp;
mod identifiers;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use serde::Serialize;
use sha2::{Digest, Sha256};
use uuid::Uuid;

pub use self::gcp::DnsZones;
pub use self::identifiers::Identifiers;
use super::{AssetProvider, ListedAsset, ListingTarget};
use crate::ids::WorkspaceId;

/// Digest of a normalised identifier. Equal keys denote the same cloud object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
pub struct AssetKey(pub Uuid);

/// The region of assets that have none.
const GLOBAL: &str = "global";

/// GCP project IDs by project number.
pub type ProjectIds = HashMap<String, String>;

/// What identifies an asset, and where it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssetIdentity {
    /// The exact key.
    pub key: AssetKey,
    /// Type and ID without account and region. A listed asset whose loose key equals that of a resource, while their
    /// exact keys differ, might be that resource. Resources have one only if their location, or on GCP their
    /// service, is inferred.
    pub loose_key: Option<AssetKey>,
    /// ARN, Azure resource ID or GCP full resource name; for a resource that has none, its ID or else its address.
    pub asset_id: String,
    /// Such as `ec2:instance`; the Terraform type for a resource that no cloud lists.
    pub asset_type: String,
    /// The cloud.
    pub provider: AssetProvider,
    /// AWS account ID, Azure subscription ID in lower case, or GCP project ID.
    pub account_id: Option<String>,
    /// Region or location; `global` for global resources.
    pub region: Option<String>,
}

/// Where a workspace deploys to. Locates resources whose identifiers do not.
#[derive(Clone, Debug, Default)]
pub struct WorkspaceAccounts {
    /// `None` for a workspace in the `global` account.
    pub aws_account_id: Option<String>,
    /// `None` for `global`.
    pub region: Option<String>,
    /// The linked subscription.
    pub azure_subscription_id: Option<String>,
    /// The linked project.
    pub gcp_project_id: Option<String>,
}

/// A managed resource in the resource index.
#[derive(Clone, Copy, Debug)]
pub struct ManagedResource<'a> {
    /// The workspace whose state has it.
    pub workspace_id: WorkspaceId,
    /// Its address.
    pub address: &'a str,
    /// Its Terraform type.
    pub kind: &'a str,
    /// Provider source address, or the bare name in old states.
    pub provider: &'a str,
    /// Its `id` attribute.
    pub id: Option<&'a str>,
    /// Its `arn` attribute.
    pub arn: Option<&'a str>,
    /// Further attributes.
    pub identifiers: &'a Identifiers,
}

/// The assets that a resource manages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The resource's own asset. An attachment's key matches no listed asset.
    pub identity: AssetIdentity,
    /// Assets that belong to it, such as its root volume.
    pub parts: Vec<AssetKey>,
}

/// The identity of a listed asset. An identifier of unknown form matches no resource.
pub fn identify_listed(asset: &ListedAsset, target: &ListingTarget, projects: &ProjectIds) -> AssetIdentity {
    let provider = target.source.provider();
    let parsed = match provider {
        AssetProvider::Aws => aws::listed(asset, target),
        AssetProvider::Azure => azure::identify(&asset.id),
        AssetProvider::Gcp => gcp::listed(&asset.id, projects),
    };
    let mut identity = parsed.unwrap_or_else(|| AssetIdentity {
        key: AssetKey::of(&["unknown", &target.account_id, &asset.id]),
        loose_key: None,
        asset_id: asset.id.clone(),
        asset_type: "unknown".into(),
        provider,
        account_id: None,
        region: None,
    });
    if let Some(kind) = asset.asset_type.as_deref().and_then(non_empty) {
        identity.asset_type =
            if provider == AssetProvider::Azure { kind.to_lowercase() } else { kind.into() };
    }
    if let Some(region) = asset.region.as_deref().and_then(non_empty) {
        identity.region = Some(region.to_lowercase());
    }
    identity.account_id.get_or_insert_with(|| target.account_id.to_lowercase());
    identity
}

/// `None` for providers without cloud objects.
pub fn identify_managed(
    resource: &ManagedResource<'_>,
    accounts: &WorkspaceAccounts,
    projects: &ProjectIds,
) -> Option<Claim> {
    let (mut claim, account) = match AssetProvider::of_resource(resource.provider, resource.kind)? {
        AssetProvider::Aws => (aws::managed(resource, accounts), &accounts.aws_account_id),
        AssetProvider::Azure => (azure::managed(resource), &accounts.azure_subscription_id),
        AssetProvider::Gcp => (gcp::managed(resource, accounts, projects), &accounts.gcp_project_id),
    };
    if claim.identity.account_id.is_none() {
        claim.identity.account_id = account.as_deref().map(str::to_lowercase);
    }
    Some(claim)
}

impl AssetProvider {
    /// The cloud of a Terraform resource, whichever registry its provider comes from. `None` for other providers.
    pub fn of_resource(provider: &str, kind: &str) -> Option<Self> {
        // The oldest states name no provider.
        let name = provider.rsplit('/').next().and_then(non_empty).or_else(|| kind.split('_').next())?;
        match name {
            "aws" | "awscc" => Some(Self::Aws),
            "azurerm" | "azapi" => Some(Self::Azure),
            "google" | "google-beta" => Some(Self::Gcp),
            _ => None,
        }
    }
}

impl AssetKey {
    /// Keys are stored: changing the fields of a kind of asset resets its `first_seen`.
    fn of(fields: &[&str]) -> Self {
        let mut hasher = Sha256::new();
        for field in fields {
            hasher.update(field.as_bytes());
            hasher.update([0_u8]);
        }
        let digest = hasher.finalize();
        Self(Uuid::from_bytes(std::array::from_fn(|at| digest[at])))
    }
}

impl ManagedResource<'_> {
    /// The identity of a resource that no listing can contain.
    fn unlisted(&self, provider: AssetProvider) -> AssetIdentity {
        // An attachment must not be displayed under the identifier of the asset that it is attached to.
        let id = self.id.filter(|id| !id.starts_with("arn:") && !id.starts_with('/'));
        AssetIdentity {
            key: AssetKey::of(&["resource", &self.workspace_id.to_string(), self.address]),
            loose_key: None,
            asset_id: id.unwrap_or(self.address).into(),
            asset_type: self.kind.into(),
            provider,
            account_id: None,
            region: None,
        }
    }
}

fn non_empty(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// A type name from its end, without case and separators: Terraform's `nat_gateway` is the `natgateway` of ARNs.
fn letters_reversed(name: &str) -> impl Iterator<Item = u8> {
    name.bytes().rev().filter(u8::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase())
}
