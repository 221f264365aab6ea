//! EC2 resource IDs, whose prefix determines the resource type in the ARN.

use super::letters_reversed;

/// Hexadecimal digits of a current ID. Such an ID is unique across regions; the older 8 digits are not.
const LONG_ID_DIGITS: usize = 17;

/// ARN resource types by ID prefix.
const TYPES: &[(&str, &str)] = &[
    ("acl", "network-acl"),
    ("cgw", "customer-gateway"),
    ("dopt", "dhcp-options"),
    ("eigw", "egress-only-internet-gateway"),
    ("eipalloc", "elastic-ip"),
    ("eni", "network-interface"),
    ("fl", "vpc-flow-log"),
    ("i", "instance"),
    ("igw", "internet-gateway"),
    ("lgw-vpc-assoc", "local-gateway-route-table-vpc-association"),
    ("lt", "launch-template"),
    ("nat", "natgateway"),
    ("pcx", "vpc-peering-connection"),
    ("rtb", "route-table"),
    ("sfr", "spot-fleet-request"),
    ("sg", "security-group"),
    ("sgr", "security-group-rule"),
    ("sir", "spot-instances-request"),
    ("snap", "snapshot"),
    ("subnet", "subnet"),
    ("tgw-attach", "transit-gateway-attachment"),
    ("tgw-rtb", "transit-gateway-route-table"),
    // After the prefixes that start with it.
    ("tgw", "transit-gateway"),
    ("vae", "verified-access-endpoint"),
    ("vagr", "verified-access-group"),
    ("vai", "verified-access-instance"),
    ("vatp", "verified-access-trust-provider"),
    ("vgw", "vpn-gateway"),
    ("vol", "volume"),
    ("vpc", "vpc"),
    ("vpce-svc", "vpc-endpoint-service"),
    ("vpce", "vpc-endpoint"),
    ("vpn", "vpn-connection"),
];

/// Terraform types, without their prefix, that are named differently from the ARN resource type of their ID.
const RENAMED: [&str; 9] = [
    "eip",
    "flow_log",
    "security_group_egress",
    "security_group_ingress",
    "spot_instance_request",
    "transit_gateway_connect",
    "transit_gateway_peering_attachment",
    "transit_gateway_vpc_attachment",
    "vpc_dhcp_options",
];

/// The ARN resource type of an ID.
pub(super) fn type_of(id: &str) -> Option<&'static str> {
    let has_prefix = |prefix: &str| id.strip_prefix(prefix).is_some_and(|rest| rest.starts_with('-'));
    TYPES.iter().find(|(prefix, _)| has_prefix(prefix)).map(|(_, name)| *name)
}

/// [`type_of`], if the ID is that of the resource itself. `aws_ec2_instance_state` has the ID of an instance and is none.
pub(super) fn own_type(kind: &str, id: &str) -> Option<&'static str> {
    let name = type_of(id)?;
    let (_, stem) = kind.split_once('_')?;
    let stem =
        ["ec2_", "ebs_", "default_"].iter().find_map(|prefix| stem.strip_prefix(prefix)).unwrap_or(stem);
    (RENAMED.contains(&stem) || letters_reversed(stem).eq(letters_reversed(name))).then_some(name)
}

/// Whether an ARN's resource ends with an ID that no other region has.
pub(super) fn is_unique(resource: &str) -> bool {
    let digits = resource.rsplit_once('-').map_or("", |(_, digits)| digits);
    digits.len() == LONG_ID_DIGITS && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}
