//! The attributes besides `id` and `arn` that the resource index keeps for matching.

use std::collections::HashSet;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{aws, gcp};
use crate::assets::AssetProvider;

/// Attributes that locate a resource whose `id` does not.
const LOCATORS: [&str; 4] = ["region", "owner_id", "project", "self_link"];

const INSTANCE_PARTS: &[&str] = &[
    "root_block_device.volume_id",
    "ebs_block_device.volume_id",
    "primary_network_interface_id",
    "spot_instance_id",
];
const VPC_PARTS: &[&str] = &["default_security_group_id", "default_route_table_id", "default_network_acl_id"];
/// The Tagging API lists a cluster a second time, under this ID.
const CLUSTER_PARTS: &[&str] = &["cluster_resource_id"];
const AZURE_VM_PARTS: &[&str] = &["os_disk.id", "os_disk.name"];

/// By Terraform type, the attributes that name assets which are created and deleted with the resource.
const PARTS: &[(&str, &[&str])] = &[
    ("aws_ami_copy", &["ebs_block_device.snapshot_id"]),
    ("aws_ami_from_instance", &["ebs_block_device.snapshot_id"]),
    ("aws_default_vpc", VPC_PARTS),
    ("aws_docdb_cluster", CLUSTER_PARTS),
    ("aws_dynamodb_table", &["replica.arn"]),
    ("aws_ec2_transit_gateway", &["association_default_route_table_id"]),
    ("aws_efs_mount_target", &["network_interface_id"]),
    ("aws_eks_cluster", &["vpc_config.cluster_security_group_id"]),
    ("aws_elasticache_replication_group", &["member_clusters"]),
    ("aws_instance", INSTANCE_PARTS),
    ("aws_key_pair", &["key_pair_id"]),
    ("aws_nat_gateway", &["network_interface_id"]),
    ("aws_neptune_cluster", CLUSTER_PARTS),
    ("aws_rds_cluster", CLUSTER_PARTS),
    ("aws_security_group_rule", &["security_group_rule_id"]),
    ("aws_spot_instance_request", INSTANCE_PARTS),
    ("aws_vpc", VPC_PARTS),
    ("aws_vpc_endpoint", &["network_interface_ids"]),
    ("aws_vpn_connection", &["transit_gateway_attachment_id"]),
    ("awscc_ec2_key_pair", &["key_pair_id"]),
    ("awscc_ec2_vpc", &["default_security_group", "default_network_acl"]),
    ("awscc_ec2_vpc_endpoint", &["network_interface_ids"]),
    ("azurerm_linux_virtual_machine", AZURE_VM_PARTS),
    ("azurerm_private_endpoint", &["network_interface.id"]),
    ("azurerm_virtual_machine", &["storage_os_disk.managed_disk_id"]),
    ("azurerm_windows_virtual_machine", AZURE_VM_PARTS),
    ("google_compute_instance", &["boot_disk.source"]),
    ("google_compute_instance_from_template", &["boot_disk.source"]),
    ("google_kms_crypto_key", &["primary.name"]),
    // Google lists these under their name or their number.
    ("google_dns_managed_zone", &["managed_zone_id"]),
    ("google_service_account", &["unique_id"]),
];

/// The paths of [`LOCATORS`] and [`PARTS`], and the blocks that contain them.
static PATHS: LazyLock<HashSet<&'static str>> = LazyLock::new(|| {
    let paths = PARTS.iter().flat_map(|(_, paths)| paths.iter().copied()).chain(LOCATORS);
    paths.flat_map(|path| [path, path.split_once('.').map_or(path, |(block, _)| block)]).collect()
});

/// Attributes that matching needs besides `id` and `arn`. Stored in `resources.identifiers`, and empty for most resources.
/// Increase `INDEX_FORMAT` when more is extracted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Identifiers {
    /// The resource's ARN or self link, if an attribute other than `id` and `arn` has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// AWS account or GCP project, if the identifier lacks it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// AWS region, if the identifier lacks it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// IDs of the assets that belong to the resource.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<String>,
}

impl Identifiers {
    /// Whether a resource of some type needs the attribute. A state can list attributes before their resource's type.
    pub fn needs(attribute: &str) -> bool {
        attribute.ends_with("_arn") || PATHS.contains(attribute)
    }

    /// The values in a needed attribute, each with its path: `region`, or `boot_disk.source` for a field of a block.
    pub fn candidates(attribute: &str, value: &Value) -> Vec<(String, String)> {
        let mut found = Vec::new();
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for item in items {
            let Some(block) = item.as_object() else {
                found.extend(scalar(item).map(|text| (attribute.to_owned(), text)));
                continue;
            };
            // The provider also records volumes that were attached later, by hand or by Kubernetes. Those outlive the instance.
            if attribute == "ebs_block_device" && item["delete_on_termination"].as_bool() == Some(false) {
                continue;
            }
            for (field, value) in block {
                let path = [attribute, ".", field].concat();
                if PATHS.contains(path.as_str()) {
                    found.extend(scalar(value).map(|text| (path, text)));
                }
            }
        }
        found
    }

    /// Selects from a resource's [`candidates`](Self::candidates) those that its type needs.
    pub fn select(
        provider: AssetProvider,
        kind: &str,
        (id, arn): (Option<&str>, Option<&str>),
        candidates: &[(String, String)],
    ) -> Self {
        let get = |name: &str| candidates.iter().find(|(path, _)| path == name).map(|(_, text)| text.clone());
        let mut selected = Self::default();
        if let Some((_, paths)) = PARTS.iter().find(|(owner, _)| *owner == kind) {
            let parts = candidates.iter().filter(|(path, _)| paths.contains(&path.as_str()));
            selected.parts = parts.map(|(_, text)| text.clone()).collect();
        }
        match provider {
            AssetProvider::Aws => {
                if arn.is_none() {
                    let own = candidates.iter().find(|(path, _)| aws::is_own_arn_attribute(kind, path));
                    selected.link = own.map(|(_, text)| text.clone());
                }
                if (arn.is_none() && !selected.parts.is_empty()) || aws::lacks_location(kind, id, arn) {
                    (selected.account, selected.region) = (get("owner_id"), get("region"));
                }
            }
            AssetProvider::Gcp if id.is_some_and(|id| !id.starts_with("projects/")) => {
                selected.link = get("self_link").filter(|link| link.contains("/projects/"));
                selected.account = get("project").filter(|_| gcp::template(kind).is_some());
            }
            AssetProvider::Azure | AssetProvider::Gcp => {}
        }
        selected
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}
