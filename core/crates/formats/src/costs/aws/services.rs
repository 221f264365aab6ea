//! The rules of networks, alarms and other small services.

use super::products::{
    ALARM, ENDPOINT, GATEWAY_ENDPOINT, KEY, LOAD_BALANCER, Product, VPN, VPN_ATTACHMENT, WEB_ACL,
    WEB_ACL_RULE,
};
use super::resource::{Field, Resource};

/// A fixed hourly charge, and further ones for usage.
pub(super) fn metered(
    resource: Resource<'_>,
    product: &'static Product,
    values: &[&str],
    count: i64,
) -> Result<(), String> {
    resource.hourly(product, values, count);
    resource.note_usage();
    Ok(())
}

/// A fixed monthly charge, and further ones for requests.
pub(super) fn monthly(resource: Resource<'_>, product: &'static Product) -> Result<(), String> {
    resource.monthly(product, &[], 1);
    resource.note_usage();
    Ok(())
}

pub(super) fn load_balancer(resource: Resource<'_>) -> Result<(), String> {
    if resource.root().block("minimum_load_balancer_capacity").get("capacity_units").positive().is_some() {
        return Err("reserved capacity has no price".into());
    }
    let family = match resource.get("load_balancer_type").required_text()? {
        "application" => "Load Balancer-Application",
        "network" => "Load Balancer-Network",
        "gateway" => "Load Balancer-Gateway",
        other => return Err(format!("AWS prices do not cover the load balancer type {other}")),
    };
    metered(resource, &LOAD_BALANCER, &[family], 1)
}

pub(super) fn vpc_endpoint(resource: Resource<'_>) -> Result<(), String> {
    let product = match resource.get("vpc_endpoint_type").text().unwrap_or("Gateway") {
        "Gateway" => return Ok(()),
        "Interface" => &ENDPOINT,
        "GatewayLoadBalancer" => &GATEWAY_ENDPOINT,
        other => return Err(format!("AWS prices do not cover the endpoint type {other}")),
    };
    let subnets = resource.get("subnet_ids");
    let count = match subnets.is_set() {
        true => subnets.items().len(),
        // A set with an unknown element is unknown as a whole.
        false => {
            let count = subnets.count_references("aws_subnet.").max(1);
            resource.remark(format!(
                "its subnets are known only after the apply, and their number is assumed to be {count}"
            ));
            count
        }
    };
    metered(resource, product, &[], count.max(1) as i64)
}

pub(super) fn vpn_connection(resource: Resource<'_>) -> Result<(), String> {
    resource.hourly(&VPN_ATTACHMENT, &[], i64::from(resource.get("transit_gateway_id").is_given()));
    metered(resource, &VPN, &[], 1)
}

pub(super) fn metric_alarm(resource: Resource<'_>) -> Result<(), String> {
    let queries = resource.get("metric_query").items();
    let mut metrics =
        Vec::from_iter(queries.iter().map(|query| query.block("metric")).filter(|one| one.is_set()));
    if queries.is_empty() {
        metrics.push(resource.root());
    } else if metrics.is_empty() {
        resource.note_usage();
    }
    let is_frequent =
        |metric: &Field<'_>| metric.get("period").positive().is_some_and(|seconds| seconds < 60);
    let usage =
        if metrics.iter().any(is_frequent) { "CW:HighResAlarmMonitorUsage" } else { "CW:AlarmMonitorUsage" };
    // Anomaly detection adds an upper and a lower band.
    let has_bands = resource
        .get("comparison_operator")
        .text()
        .is_some_and(|name| name.contains("Upper") || name.contains("Lower"));
    resource.monthly(&ALARM, &[usage], metrics.len() as i64 + 2 * i64::from(has_bands));
    Ok(())
}

pub(super) fn kms_key(resource: Resource<'_>) -> Result<(), String> {
    if resource.get("enable_key_rotation").is_true() {
        resource.remark("each of its first two rotations adds the price of a key");
    }
    monthly(resource, &KEY)
}

pub(super) fn web_acl(resource: Resource<'_>) -> Result<(), String> {
    let rules = resource.get("rule").items().len();
    resource.monthly(&WEB_ACL_RULE, &[], rules as i64);
    if resource.get("rule_json").is_given() {
        resource.remark("the rules in rule_json are not included");
    }
    monthly(resource, &WEB_ACL)
}
