//! Azure: matching by resource ID, which ignores case.

use super::{AssetIdentity, AssetKey, Claim, ManagedResource};
use crate::assets::AssetProvider;

/// Endings of the types that have the ID of the resource that they configure.
const ATTACHMENTS: &[&str] = &[
    "_active_deployment",
    "_active_slot",
    "_association",
    "_customer_managed_key",
    "_network_acl",
    "_network_rule_set",
    "_network_rules",
    "_properties",
    "_sas_token",
    "_static_website",
    "_api_management_policy",
    "_api_management_product_policy",
    "_api_management_workspace_policy",
    "_app_service_source_control",
    "_app_service_source_control_slot",
    "_container_app_environment_custom_domain",
    "_eventgrid_partner_configuration",
    "_iothub_file_upload",
    "_kubernetes_cluster_deployment_safeguard",
    "_managed_redis_geo_replication",
    "_netapp_account_encryption",
    "_security_center_storage_defender",
    "_storage_blob_inventory_policy",
    "_stream_analytics_job_storage_account",
];

/// `None` unless the ID is that of one resource in a subscription.
pub(super) fn identify(id: &str) -> Option<AssetIdentity> {
    // Older versions of azapi append the API version.
    let asset_id = id.split_once('?').map_or(id, |(path, _)| path).trim_end_matches('/');
    let path = asset_id.to_lowercase();
    let subscription = path.strip_prefix("/subscriptions/")?.split('/').next()?;
    Some(AssetIdentity {
        key: AssetKey::of(&["azure", &path]),
        loose_key: None,
        asset_id: asset_id.into(),
        asset_type: resource_type(&path),
        provider: AssetProvider::Azure,
        account_id: Some(subscription.into()),
        region: None,
    })
}

pub(super) fn managed(resource: &ManagedResource<'_>) -> Claim {
    let identity = match resource.id.and_then(identify) {
        Some(identity) if !is_attachment(resource.kind, &identity) => identity,
        target => AssetIdentity {
            account_id: target.and_then(|target| target.account_id),
            ..resource.unlisted(AssetProvider::Azure)
        },
    };
    let parts = resource.identifiers.parts.iter().filter_map(|id| part(&identity.asset_id, id)).collect();
    Claim { identity, parts }
}

fn is_attachment(kind: &str, target: &AssetIdentity) -> bool {
    if kind.starts_with("azapi_") {
        return kind != "azapi_resource";
    }
    // The provider joins several IDs with `|`. Some associations are Azure resources with an ID of their own.
    target.asset_id.contains('|')
        || (ATTACHMENTS.iter().any(|end| kind.ends_with(end)) && !target.asset_type.ends_with("associations"))
}

/// `id` is a resource ID, or the name of a disk in the parent's resource group.
fn part(parent: &str, id: &str) -> Option<AssetKey> {
    let identity = identify(id).or_else(|| {
        let (group, _) = parent.rsplit_once("/providers/")?;
        identify(&[group, "/providers/microsoft.compute/disks/", id].concat())
    });
    identity.map(|identity| identity.key)
}

/// The type as Resource Graph writes it, such as `microsoft.sql/servers/databases`.
fn resource_type(path: &str) -> String {
    let Some((_, rest)) = path.rsplit_once("/providers/") else {
        let group = if path.contains("/resourcegroups/") { "/resourcegroups" } else { "" };
        return ["microsoft.resources/subscriptions", group].concat();
    };
    let mut segments = rest.split('/');
    let namespace = segments.next();
    namespace.into_iter().chain(segments.step_by(2)).collect::<Vec<_>>().join("/")
}
