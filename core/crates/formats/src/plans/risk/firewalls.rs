//! Whether a change admits inbound traffic from the whole internet.
//!
//! A source that is sensitive or unknown until apply does not count: it is usually the range of an office or a new network.

use serde_json::Value;

use super::Facts;

const SOURCES: [&str; 7] = [
    "cidr_blocks",
    "ipv6_cidr_blocks",
    "cidr_ipv4",
    "cidr_ipv6",
    "source_address_prefix",
    "source_address_prefixes",
    "source_ranges",
];

/// The attributes that define which traffic a rule admits, and to what.
const DESTINATIONS: [&str; 16] = [
    "protocol",
    "ip_protocol",
    "from_port",
    "to_port",
    "security_group_id",
    "destination_port_range",
    "destination_port_ranges",
    "destination_address_prefix",
    "destination_address_prefixes",
    "destination_application_security_group_ids",
    "network_security_group_name",
    "allow",
    "destination_ranges",
    "network",
    "target_tags",
    "target_service_accounts",
];

#[derive(PartialEq)]
struct Opening<'a> {
    source: &'a str,
    destination: [&'a [Value]; DESTINATIONS.len()],
}

/// Whether the resource gains a rule that is open to every address, or such a rule changes its ports or targets.
pub(super) fn opens(facts: &Facts<'_>) -> bool {
    let [before, after] = ["before", "after"].map(|side| openings(facts.resource_type, &facts.change[side]));
    after.iter().any(|opening| !before.contains(opening))
}

fn openings<'a>(resource_type: &str, resource: &'a Value) -> Vec<Opening<'a>> {
    let rules = match resource_type {
        "aws_security_group" | "aws_default_security_group" => &resource["ingress"],
        "azurerm_network_security_group" => &resource["security_rule"],
        "aws_security_group_rule"
        | "aws_vpc_security_group_ingress_rule"
        | "azurerm_network_security_rule"
        | "google_compute_firewall" => resource,
        _ => return Vec::new(),
    };
    let mut found = Vec::new();
    for rule in items(rules).iter().filter(|rule| allows_inbound(rule)) {
        let destination = DESTINATIONS.map(|name| items(&rule[name]));
        let sources = SOURCES.iter().flat_map(|name| items(&rule[name])).filter_map(Value::as_str);
        found.extend(
            sources.filter(|source| is_anywhere(source)).map(|source| Opening { source, destination }),
        );
    }
    found
}

fn allows_inbound(rule: &Value) -> bool {
    let is_excluded =
        [("type", "egress"), ("direction", "egress"), ("direction", "outbound"), ("access", "deny")]
            .iter()
            .any(|(name, value)| rule[name].as_str().is_some_and(|text| text.eq_ignore_ascii_case(value)));
    !is_excluded && rule["disabled"] != true && items(&rule["deny"]).is_empty()
}

fn is_anywhere(source: &str) -> bool {
    source.ends_with("/0") || ["*", "any", "internet"].iter().any(|name| source.eq_ignore_ascii_case(name))
}

/// A value as a list. Providers write an unset attribute as null in a plan, but as `""` or `[]` in a state.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        _ if value.is_null() || value == "" => &[],
        _ => std::slice::from_ref(value),
    }
}
