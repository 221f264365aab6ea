//! The covered resource types: parents that list their members, and the child resources that manage those members.

use serde_json::Value;

use super::members::{self as read, Member};

/// The key of a child that manages all members. Its own drift shows what was added.
pub(super) const ALL: &str = "*";

/// One attribute of a parent that lists members.
pub(super) struct Kind {
    pub(super) parents: &'static [&'static str],
    pub(super) attribute: &'static str,
    /// Reads the attribute. The second argument is the whole parent.
    pub(super) members: fn(&Value, &Value) -> Vec<Member>,
    pub(super) children: &'static [Child],
}

/// A resource type, its attribute with the `id` of one or more parents, and the keys of the members that it manages.
pub(super) type Child = (&'static str, &'static str, fn(&Value) -> Vec<String>);

const SECURITY_GROUPS: &[&str] = &["aws_security_group", "aws_default_security_group"];
const NETWORK_ACLS: &[&str] = &["aws_network_acl", "aws_default_network_acl"];

fn all(_: &Value) -> Vec<String> {
    vec![ALL.to_owned()]
}

fn only(applies: bool, keys: Vec<String>) -> Vec<String> {
    if applies { keys } else { Vec::new() }
}

pub(super) const KINDS: &[Kind] = &[
    Kind {
        parents: SECURITY_GROUPS,
        attribute: "ingress",
        members: |rules, group| read::group_rules(rules, group, "from"),
        children: &[
            ("aws_security_group_rule", "security_group_id", |rule| {
                only(rule["type"] == "ingress", read::group_rule_keys(rule))
            }),
            ("aws_vpc_security_group_ingress_rule", "security_group_id", read::group_rule_keys),
            ("aws_vpc_security_group_rules_exclusive", "security_group_id", all),
        ],
    },
    Kind {
        parents: SECURITY_GROUPS,
        attribute: "egress",
        members: |rules, group| read::group_rules(rules, group, "to"),
        children: &[
            ("aws_security_group_rule", "security_group_id", |rule| {
                only(rule["type"] == "egress", read::group_rule_keys(rule))
            }),
            ("aws_vpc_security_group_egress_rule", "security_group_id", read::group_rule_keys),
            ("aws_vpc_security_group_rules_exclusive", "security_group_id", all),
        ],
    },
    Kind {
        parents: NETWORK_ACLS,
        attribute: "ingress",
        members: |rules, _| read::acl_rules(rules, "from"),
        children: &[("aws_network_acl_rule", "network_acl_id", |rule| {
            only(rule["egress"] != true, read::key(rule, &["rule_number"]))
        })],
    },
    Kind {
        parents: NETWORK_ACLS,
        attribute: "egress",
        members: |rules, _| read::acl_rules(rules, "to"),
        children: &[("aws_network_acl_rule", "network_acl_id", |rule| {
            only(rule["egress"] == true, read::key(rule, &["rule_number"]))
        })],
    },
    Kind {
        parents: &["aws_route_table", "aws_default_route_table"],
        attribute: "route",
        members: |routes, _| read::routes(routes),
        children: &[("aws_route", "route_table_id", |route| {
            let destinations =
                ["destination_cidr_block", "destination_ipv6_cidr_block", "destination_prefix_list_id"];
            read::key(route, &destinations)
        })],
    },
    Kind {
        parents: &["aws_ec2_managed_prefix_list"],
        attribute: "entry",
        members: |entries, _| read::blocks(entries, &["cidr"]),
        children: &[("aws_ec2_managed_prefix_list_entry", "prefix_list_id", |entry| {
            read::key(entry, &["cidr"])
        })],
    },
    Kind {
        parents: &["aws_iam_role"],
        attribute: "inline_policy",
        members: |policies, _| read::inline_policies(policies),
        children: &[
            ("aws_iam_role_policy", "role", |policy| read::key(policy, &["name"])),
            ("aws_iam_role_policies_exclusive", "role_name", all),
        ],
    },
    Kind {
        parents: &["aws_iam_role"],
        attribute: "managed_policy_arns",
        members: |arns, _| read::names(arns),
        children: &[
            ("aws_iam_role_policy_attachment", "role", |attachment| read::key(attachment, &["policy_arn"])),
            ("aws_iam_policy_attachment", "roles", |attachment| read::key(attachment, &["policy_arn"])),
            ("aws_iam_role_policy_attachments_exclusive", "role_name", all),
        ],
    },
    Kind {
        parents: &["aws_s3_bucket"],
        attribute: "policy",
        members: read::statements,
        children: &[("aws_s3_bucket_policy", "bucket", all)],
    },
    Kind {
        parents: &["aws_s3_bucket"],
        attribute: "grant",
        members: |grants, _| read::bucket_grants(grants),
        // The provider does not revert a grant that was added to a canned ACL.
        children: &[
            ("aws_s3_bucket_acl", "bucket", |acl| read::canned_grants(acl).unwrap_or_else(|| all(acl))),
            ("aws_s3_bucket", "id", |bucket| read::canned_grants(bucket).unwrap_or_default()),
        ],
    },
    Kind {
        parents: &["aws_sqs_queue"],
        attribute: "policy",
        members: read::statements,
        children: &[("aws_sqs_queue_policy", "queue_url", all)],
    },
    Kind {
        parents: &["aws_sns_topic"],
        attribute: "policy",
        members: read::statements,
        children: &[("aws_sns_topic_policy", "arn", all)],
    },
    Kind {
        parents: &[
            "aws_kms_key",
            "aws_kms_external_key",
            "aws_kms_replica_key",
            "aws_kms_replica_external_key",
        ],
        attribute: "policy",
        members: read::statements,
        children: &[("aws_kms_key_policy", "key_id", all)],
    },
    Kind {
        parents: &["aws_secretsmanager_secret"],
        attribute: "policy",
        members: read::statements,
        children: &[("aws_secretsmanager_secret_policy", "secret_arn", all)],
    },
    Kind {
        parents: &["aws_api_gateway_rest_api"],
        attribute: "policy",
        members: read::statements,
        children: &[
            ("aws_api_gateway_rest_api_policy", "rest_api_id", all),
            ("aws_api_gateway_rest_api", "id", |api| {
                let definition = api["body"].as_str().unwrap_or_default();
                only(definition.contains("x-amazon-apigateway-policy"), all(api))
            }),
        ],
    },
    // The ID of an Azure child starts with that of its parent.
    Kind {
        parents: &["azurerm_network_security_group"],
        attribute: "security_rule",
        members: |rules, _| read::blocks(rules, &["name"]),
        children: &[("azurerm_network_security_rule", "id", |rule| read::key(rule, &["name"]))],
    },
    Kind {
        parents: &["azurerm_route_table"],
        attribute: "route",
        members: |routes, _| read::blocks(routes, &["name"]),
        children: &[("azurerm_route", "id", |route| read::key(route, &["name"]))],
    },
    Kind {
        parents: &["azurerm_key_vault"],
        attribute: "access_policy",
        members: |policies, _| read::blocks(policies, &["object_id", "application_id"]),
        children: &[("azurerm_key_vault_access_policy", "key_vault_id", |policy| {
            read::key(policy, &["object_id", "application_id"])
        })],
    },
];

/// One spelling of a parent's ID, also of the ARN of a KMS key and of the ID of an Azure child.
pub(super) fn parent_id(id: &str) -> String {
    let id = id.to_lowercase();
    if id.starts_with("/subscriptions/") {
        return id.split('/').take(9).collect::<Vec<_>>().join("/");
    }
    id.rsplit(":key/").next().unwrap_or_default().to_owned()
}

/// Whether an attribute of a resource type is examined for unmanaged additions.
pub(in crate::plans::drift) fn lists_members(resource_type: &str, attribute: &str) -> bool {
    KINDS.iter().any(|kind| kind.attribute == attribute && kind.parents.contains(&resource_type))
}

/// The resource types in which unmanaged additions are found.
pub fn parent_types() -> Vec<&'static str> {
    KINDS.iter().flat_map(|kind| kind.parents).copied().collect()
}
