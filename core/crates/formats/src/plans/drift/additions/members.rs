//! Splits the attribute of a parent into single grants. A child's key is spelled like that of the member that it manages.

use ipnet::IpNet;
use serde_json::{Value, json};

use crate::plans::drift::list;

/// The rules that AWS puts at the end of every network ACL have this number and the next one.
const DEFAULT_ACL_RULE: i64 = 32_767;
const S3_GROUPS: &str = "http://acs.amazonaws.com/groups/";

/// The attributes of a security group rule that name its peers, in the group and in all rule resources.
const PEERS: [&str; 9] = [
    "cidr_blocks",
    "ipv6_cidr_blocks",
    "prefix_list_ids",
    "security_groups",
    "source_security_group_id",
    "cidr_ipv4",
    "cidr_ipv6",
    "prefix_list_id",
    "referenced_security_group_id",
];

/// One rule, route, attachment or policy statement.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Member {
    /// What a child must manage to explain it.
    pub(super) key: String,
    /// For users. Values keep their spelling, so that secrets are still found in it.
    pub(super) text: String,
    /// Whether the cloud may have created it with the parent.
    pub(super) may_be_default: bool,
}

impl Member {
    fn new(key: String, text: String) -> Self {
        Self { key, text, may_be_default: false }
    }
}

/// The texts in a string, a number or a list, without empty ones.
pub(super) fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) if !text.is_empty() => vec![text.clone()],
        Value::Number(number) => vec![number.to_string()],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

fn fields(block: &Value, names: &[&str]) -> Vec<String> {
    names.iter().flat_map(|name| texts(&block[name])).collect()
}

fn text(block: &Value, names: &[&str]) -> String {
    fields(block, names).join(" ")
}

fn normalized(name: &str) -> String {
    name.parse::<IpNet>().map_or_else(|_| name.to_lowercase(), |network| network.trunc().to_string())
}

fn key_of(block: &Value, names: &[&str]) -> String {
    fields(block, names).iter().map(|name| normalized(name)).collect::<Vec<_>>().join(" ")
}

/// The key of a child that these attributes identify.
pub(super) fn key(child: &Value, names: &[&str]) -> Vec<String> {
    vec![key_of(child, names)]
}

pub(super) fn names(names: &Value) -> Vec<Member> {
    texts(names).into_iter().map(|name| Member::new(normalized(&name), name)).collect()
}

/// Blocks that some of their attributes identify.
pub(super) fn blocks(blocks: &Value, identity: &[&str]) -> Vec<Member> {
    let member = |block: &Value| {
        let others =
            block.as_object().into_iter().flatten().filter(|(name, _)| !identity.contains(&name.as_str()));
        let mut settings: Vec<String> = others
            .map(|(name, value)| (name, texts(value)))
            .filter(|(_, values)| !values.is_empty())
            .map(|(name, values)| format!("{name}={}", values.join(",")))
            .collect();
        settings.sort();
        settings.insert(0, text(block, identity));
        Member::new(key_of(block, identity), settings.join(" "))
    };
    list(blocks).iter().map(member).collect()
}

/// The protocol and ports of a rule, such as `tcp 22`. AWS ignores the ports of other protocols.
fn traffic(rule: &Value, icmp: [&str; 2]) -> String {
    let range = |names: [&str; 2]| names.map(|name| rule[name].as_i64().unwrap_or(-1));
    let protocol = text(rule, &["protocol", "ip_protocol"]).to_lowercase();
    let name = match protocol.as_str() {
        "-1" => "all",
        "1" => "icmp",
        "6" => "tcp",
        "17" => "udp",
        "58" => "icmpv6",
        name => name,
    };
    match (name, range(["from_port", "to_port"]), range(icmp)) {
        ("tcp" | "udp", [from, to], _) if from == to => format!("{name} {from}"),
        ("tcp" | "udp", [from, to], _) => format!("{name} {from}-{to}"),
        ("icmp" | "icmpv6", _, [kind, code]) if kind != -1 => format!("{name} type {kind} code {code}"),
        _ => name.to_owned(),
    }
}

/// One member for each peer of a security group rule.
fn group_rule(rule: &Value, group_id: &Value, direction: &str) -> Vec<Member> {
    let traffic = traffic(rule, ["from_port", "to_port"]);
    let mut peers = fields(rule, &PEERS);
    if rule["self"] == true {
        peers.extend(texts(group_id));
    }
    let note = texts(&rule["description"]).pop().map(|note| format!(" ({note})")).unwrap_or_default();
    let member = |peer: String| {
        // A group of another account is written `123456789012/sg-…`.
        let name = peer.find("/sg-").map_or(peer.as_str(), |at| &peer[at + 1..]);
        Member::new(format!("{traffic} {}", normalized(name)), format!("{traffic} {direction} {peer}{note}"))
    };
    peers.into_iter().map(member).collect()
}

pub(super) fn group_rules(rules: &Value, group: &Value, direction: &str) -> Vec<Member> {
    list(rules).iter().flat_map(|rule| group_rule(rule, &group["id"], direction)).collect()
}

pub(super) fn group_rule_keys(rule: &Value) -> Vec<String> {
    group_rule(rule, &rule["security_group_id"], "").into_iter().map(|member| member.key).collect()
}

pub(super) fn acl_rules(rules: &Value, direction: &str) -> Vec<Member> {
    let member = |rule: &Value| {
        let (number, action) = (key_of(rule, &["rule_no"]), text(rule, &["action"]).to_lowercase());
        let traffic = traffic(rule, ["icmp_type", "icmp_code"]);
        let peer = text(rule, &["cidr_block", "ipv6_cidr_block"]);
        Member::new(number.clone(), format!("rule {number}: {action} {traffic} {direction} {peer}"))
    };
    let is_default = |rule: &Value| rule["rule_no"].as_i64().is_some_and(|number| number >= DEFAULT_ACL_RULE);
    list(rules).iter().filter(|rule| !is_default(rule)).map(member).collect()
}

/// The provider omits propagated routes and those of gateway endpoints, but lists a local route that was configured.
pub(super) fn routes(routes: &Value) -> Vec<Member> {
    let mut members = blocks(routes, &["cidr_block", "ipv6_cidr_block", "destination_prefix_list_id"]);
    members.retain(|member| !member.text.ends_with(" gateway_id=local"));
    members
}

/// The provider does not say which grantee owns the bucket. The owner has full control.
pub(super) fn bucket_grants(grants: &Value) -> Vec<Member> {
    let mut members = Vec::new();
    for grant in list(grants) {
        let grantee = text(grant, &["id", "uri"]);
        for permission in texts(&grant["permissions"]) {
            let may_be_default = grant["type"] == "CanonicalUser" && permission == "FULL_CONTROL";
            let text = format!("{permission} for {grantee}");
            members.push(Member { key: text.clone(), text, may_be_default });
        }
    }
    members
}

/// The keys of the grants in a resource's canned `acl`. `None` if it has none, or the grantees are not known.
pub(super) fn canned_grants(resource: &Value) -> Option<Vec<String>> {
    let (group, permissions): (&str, &[&str]) = match resource["acl"].as_str()? {
        "" | "aws-exec-read" => return None,
        "public-read" => ("global/AllUsers", &["READ"]),
        "public-read-write" => ("global/AllUsers", &["READ", "WRITE"]),
        "authenticated-read" => ("global/AuthenticatedUsers", &["READ"]),
        "log-delivery-write" => ("s3/LogDelivery", &["READ_ACP", "WRITE"]),
        _ => ("", &[]),
    };
    Some(permissions.iter().map(|permission| format!("{permission} for {S3_GROUPS}{group}")).collect())
}

pub(super) fn inline_policies(policies: &Value) -> Vec<Member> {
    let members = |policy: &Value| {
        let (key, name) = (key_of(policy, &["name"]), text(policy, &["name"]));
        let statements = statements(&policy["policy"], &Value::Null).into_iter();
        statements.map(move |statement| Member::new(key.clone(), format!("{name}: {}", statement.text)))
    };
    list(policies).iter().flat_map(members).collect()
}

/// The statements of a policy document, without those that AWS gives a new topic or key.
pub(super) fn statements(document: &Value, parent: &Value) -> Vec<Member> {
    let Some(document) = texts(document).pop() else { return Vec::new() };
    let statements = match serde_json::from_str::<Value>(&document).map(canonical) {
        Ok(Value::Object(mut policy)) => match policy.remove("Statement") {
            Some(Value::Array(statements)) => statements,
            statement => Vec::from_iter(statement),
        },
        _ => vec![document.into()],
    };
    let added = statements.iter().filter(|statement| !is_default(statement, parent));
    added.map(|statement| Member::new(String::new(), statement.to_string())).collect()
}

fn is_default(statement: &Value, parent: &Value) -> bool {
    let arn: Vec<&str> = parent["arn"].as_str().unwrap_or_default().split(':').collect();
    match arn[..] {
        [_, _, "sns", _, account, ..] => {
            statement["Sid"] == "__default_statement_ID"
                && statement["Condition"] == json!({ "StringEquals": { "AWS:SourceOwner": account } })
        }
        [_, partition, "kms", _, account, ..] => {
            statement["Action"] == "kms:*"
                && statement["Principal"] == json!({ "AWS": format!("arn:{partition}:iam::{account}:root") })
        }
        _ => false,
    }
}

/// AWS reorders the lists in a policy, and writes a list of one item as that item.
fn canonical(value: Value) -> Value {
    match value {
        Value::Array(mut items) if items.len() == 1 => canonical(items.remove(0)),
        Value::Array(items) => {
            let mut items: Vec<Value> = items.into_iter().map(canonical).collect();
            items.sort_by_cached_key(Value::to_string);
            items.into()
        }
        Value::Object(members) => {
            let mut members: Vec<_> =
                members.into_iter().map(|(name, inner)| (name, canonical(inner))).collect();
            members.sort_by(|one, other| one.0.cmp(&other.0));
            Value::Object(members.into_iter().collect())
        }
        other => other,
    }
}
