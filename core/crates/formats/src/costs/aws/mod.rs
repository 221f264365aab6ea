//! Prices a plan with AWS's public on-demand list prices.
//!
//! A rule turns a resource into quantities of products, without knowing a price. A product has a price only if exactly one of
//! AWS's SKUs matches it, and a resource has one only if all its products do.

mod compute;
mod databases;
mod metered;
mod products;
mod resource;
mod services;
mod support;
mod table;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use chrono::NaiveDate;
use serde::{Deserialize, Serialize};

pub use self::resource::{Bill, Part};
use self::resource::{ByKind, Resource};
pub use self::table::{
    GLOBAL, Gaps, PUBLIC_URL, PriceTable, TableReader, file_path, index_path, is_region, lists_region, offers,
};
use super::estimate::{Side, assemble};
use super::model::Price;
use super::plan::{Fate, Planned, read_with_data};
use super::{CostError, CostReport, Decimal, free};

/// The keys that a plan needs, by region.
pub type Wanted = BTreeMap<String, BTreeSet<String>>;

/// The body of `POST plan/prices`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceRequest {
    pub regions: Wanted,
}

/// The response to that request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Quotes {
    /// By region and offer, the tables that exist, with only the wanted keys.
    pub tables: Vec<PriceTable>,
    /// The regions and offers that AWS does not list.
    pub unlisted: Vec<(String, String)>,
    /// Those that have no table because their download has failed.
    pub failed: Vec<(String, String)>,
    /// Whether the server fetches missing tables.
    pub is_downloading: bool,
}

/// The bills of a plan's resources.
pub struct AwsPlan {
    resources: Vec<Planned>,
    /// Before and after the apply, by address. A free resource has none.
    bills: BTreeMap<String, [Option<Bill>; 2]>,
}

impl AwsPlan {
    /// `today` decides which versions are in extended support.
    pub fn read(plan: &[u8], today: NaiveDate) -> Result<Self, CostError> {
        let (mut resources, data) = read_with_data(plan)?;
        let images = data.iter().filter(|one| one.kind == "aws_ami");
        let mut all = ByKind::from([(compute::IMAGES, images.collect())]);
        resources.iter().for_each(|one| all.entry(&one.kind).or_default().push(one));
        let mut bills = BTreeMap::<_, [Option<Bill>; 2]>::new();
        for planned in resources.iter().filter(|one| !one.is_without_bills) {
            // A deposed object has the address of its successor, and only a side before the apply.
            let sides = bills.entry(planned.address.clone()).or_default();
            for (side, absent) in [(Side::Before, Fate::Appears), (Side::After, Fate::Goes)] {
                if planned.fate != absent && sides[side as usize].is_none() {
                    sides[side as usize] = bill(planned, side, &all, today);
                }
            }
        }
        // The plan leaves a group or a service alone if only its template changes.
        for resource in resources.iter_mut().filter(|one| one.fate == Fate::Stays) {
            if matches!(bills.get(&resource.address), Some([Some(before), Some(after)]) if !before.charges_like(after))
            {
                resource.fate = Fate::Changes;
            }
        }
        Ok(Self { resources, bills })
    }

    /// The bill of a resource after the apply.
    pub fn bill(&self, address: &str) -> Option<&Bill> {
        self.bills.get(address)?[Side::After as usize].as_ref()
    }

    pub fn wanted(&self) -> Wanted {
        let mut wanted = Wanted::new();
        for part in self.bills.values().flatten().flatten().flat_map(|bill| &bill.parts) {
            wanted.entry(part.region.clone()).or_default().insert(part.key.clone());
        }
        wanted.retain(|region, _| is_region(region));
        wanted
    }

    pub fn estimate(&self, quotes: &Quotes) -> CostReport {
        let used = quotes.tables.iter().filter(|table| !table.prices.is_empty());
        let date = used.map(|table| table.published_on).min().map(|date| format!(" of {date}"));
        let source = format!("AWS on-demand list prices{}", date.unwrap_or_default());
        assemble("USD", source, &self.resources, |resource, side| {
            match self.bills.get(&resource.address).and_then(|sides| sides[side as usize].as_ref()) {
                Some(bill) => quotes.total(bill).unwrap_or_else(Price::Missing),
                None => Price::Free,
            }
        })
    }
}

impl Quotes {
    fn total(&self, bill: &Bill) -> Result<Price, String> {
        bill.fault.clone().map_or(Ok(()), Err)?;
        let (mut total, mut remarks) = (Decimal::ZERO, bill.remarks.clone());
        for part in &bill.parts {
            let price = self.find(part)?;
            let expected = part.product.expected.filter(|_| [GLOBAL, "us-east-1"].contains(&&*part.region));
            if let Some(expected) = expected.filter(|expected| expected.parse() != Ok(price)) {
                remarks.push(format!(
                    "the price of a {} is {price} instead of the expected {expected}",
                    part.product.name
                ));
            }
            total =
                total + price.times_fraction(part.units, part.divisor).ok_or("its quantity is too large")?;
        }
        Ok(Price::Monthly(total, remarks))
    }

    fn find(&self, Part { product, region, key, .. }: &Part) -> Result<Decimal, String> {
        let table = self.tables.iter().find(|table| table.region == *region && table.offer == product.offer);
        let Some(table) = table else {
            let offer = product.offer;
            let is_in = |list: &[(String, String)]| list.iter().any(|one| one.0 == *region && one.1 == offer);
            return Err(if is_in(&self.unlisted) {
                format!("AWS lists no {offer} prices for {region}")
            } else if !self.is_downloading {
                format!("the {offer} prices for {region} are not imported")
            } else if is_in(&self.failed) {
                format!(
                    "the download of the {offer} prices for {region} has failed; `plumb doctor` names the cause"
                )
            } else {
                format!("the {offer} prices for {region} are not downloaded yet")
            });
        };
        let name = Vec::from_iter(key.split('|').filter(|word| !word.is_empty())).join(", ");
        match table.prices.get(key) {
            Some(Some(price)) => Ok(*price),
            Some(None) => Err(format!("several AWS products in {region} match {name}")),
            None => Err(format!("no AWS product in {region} matches {name}")),
        }
    }
}

/// `None` if the resource is free.
fn bill(planned: &Planned, side: Side, all: &ByKind<'_>, today: NaiveDate) -> Option<Bill> {
    use products::{
        ALARM, DASHBOARD, KEY, LOAD_BALANCER, NAT_GATEWAY, PUBLIC_ADDRESS, SECRET, VPC_ATTACHMENT, ZONE,
    };
    let bill = RefCell::default();
    let resource = Resource { planned, side, all, today, bill: &bill };
    let result = match planned.kind.strip_prefix("aws_").unwrap_or_default() {
        "instance" => compute::instance(resource),
        "autoscaling_group" => compute::autoscaling_group(resource),
        "ebs_volume" => compute::volume(resource),
        "ecs_service" => compute::ecs_service(resource),
        "eks_cluster" => compute::eks_cluster(resource),
        "eks_node_group" => compute::node_group(resource),
        "db_instance" => databases::db_instance(resource),
        "rds_cluster" => databases::rds_cluster(resource),
        "rds_cluster_instance" => databases::rds_cluster_instance(resource),
        "elasticache_cluster" => databases::cache_cluster(resource),
        "elasticache_replication_group" => databases::replication_group(resource),
        "dynamodb_table" => databases::dynamodb_table(resource),
        "opensearch_domain" | "elasticsearch_domain" => databases::search_domain(resource),
        "lb" | "alb" => services::load_balancer(resource),
        "elb" => services::metered(resource, &LOAD_BALANCER, &["Load Balancer"], 1),
        "nat_gateway" => services::metered(resource, &NAT_GATEWAY, &[], 1),
        "ec2_transit_gateway_vpc_attachment" => services::metered(resource, &VPC_ATTACHMENT, &[], 1),
        "vpc_endpoint" => services::vpc_endpoint(resource),
        "vpn_connection" => services::vpn_connection(resource),
        "cloudwatch_metric_alarm" => services::metric_alarm(resource),
        "kms_key" => services::kms_key(resource),
        "kms_replica_key" | "kms_external_key" => services::monthly(resource, &KEY),
        "secretsmanager_secret" => services::monthly(resource, &SECRET),
        "route53_zone" => services::monthly(resource, &ZONE),
        "wafv2_web_acl" => services::web_acl(resource),
        other => {
            match other {
                "eip" => resource.hourly(&PUBLIC_ADDRESS, &[], 1),
                "cloudwatch_dashboard" => resource.monthly(&DASHBOARD, &[], 1),
                "cloudwatch_composite_alarm" => {
                    resource.monthly(&ALARM, &["CW:CompositeAlarmMonitorUsage"], 1)
                }
                "efs_file_system" if resource.get("throughput_mode").text() != Some("provisioned") => {
                    resource.note_usage()
                }
                "api_gateway_stage" if !resource.get("cache_cluster_enabled").is_true() => {}
                "autoscaling_schedule" | "appautoscaling_scheduled_action" => {
                    resource.remark("the capacity that it schedules is not included");
                }
                _ if free::is_free(&planned.kind) => {}
                _ if metered::is_metered(other) => resource.note_usage(),
                _ => bill.borrow_mut().fault = Some(format!("AWS prices do not cover {}", planned.kind)),
            }
            Ok(())
        }
    };
    let mut bill: Bill = bill.into_inner();
    bill.fault = bill.fault.or(result.err());
    (!bill.parts.is_empty() || !bill.remarks.is_empty() || bill.fault.is_some()).then_some(bill)
}
