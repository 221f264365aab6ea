//! The plan that is priced: the redacted plan, with a literal region in each provider configuration.
//!
//! Redaction masks every literal of a provider block. Infracost reads only a literal or a root variable there, and ignores
//! the environment. The only text that is copied from the unredacted plan is a region name that is not a secret.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Value, json};

use super::decimal::Decimal;
use super::model::{CostError, CostReport};
use super::providers::ProviderKeys;
use crate::notices::{ASSUMED_REGION, Notice};
use crate::plans::{self, PlanUnreadable};

/// The clouds whose prices follow the provider's region, with the region that Infracost uses if it finds none.
const CLOUDS: [(&str, &str); 2] = [("aws", "us-east-1"), ("google", "us-central1")];
const REGION_BYTES_MAX: usize = 32;

/// What the run knows about regions, apart from its plan.
pub struct RunRegions<'a> {
    /// The region in the environment of the AWS provider.
    pub aws: Option<&'a str>,
    /// The region in the environment of the Google provider.
    pub google: Option<&'a str>,
    /// Whether a text contains a secret of the run.
    pub is_secret: &'a dyn Fn(&str) -> bool,
}

/// The input of a price source.
pub struct PricedPlan {
    /// The plan as JSON.
    pub json: Vec<u8>,
    /// The resources whose region is not certain, by address.
    uncertain: BTreeMap<String, Uncertain>,
}

#[derive(Clone)]
enum Uncertain {
    /// The run's default region is assumed.
    Assumed(String),
    /// The run has no default region. Infracost uses this one.
    Unknown(&'static str),
}

#[derive(Deserialize)]
struct RawJson {
    #[serde(default)]
    configuration: RawConfigurationJson,
}

#[derive(Default, Deserialize)]
struct RawConfigurationJson {
    #[serde(default)]
    provider_config: BTreeMap<String, Value>,
}

/// A managed resource of one of [`CLOUDS`].
struct Resource {
    address: String,
    provider_key: String,
    /// The region in its attributes before the apply.
    existing_region: Option<String>,
    needs_provider_region: bool,
}

impl PricedPlan {
    /// Both arguments are the same plan, as printed by `terraform show -json`.
    pub fn new(redacted: &[u8], raw: &[u8], run: &RunRegions<'_>) -> Result<Self, CostError> {
        let mut plan: Value = parse(redacted)?;
        let mut providers = parse::<RawJson>(raw)?.configuration.provider_config;
        // A module's entry without arguments stands for an inherited configuration.
        providers.retain(|_, one| one.get("module_address").is_none() || one.get("expressions").is_some());
        let resources = resources(&plan, &providers);
        for resource in &resources {
            let implicit = || json!({ "name": resource.provider_key });
            providers.entry(resource.provider_key.clone()).or_insert_with(implicit);
        }
        let mut uncertain = BTreeMap::new();
        for (key, provider) in &providers {
            let own: Vec<&Resource> = resources.iter().filter(|one| one.provider_key == *key).collect();
            let (region, doubt) = resolve(provider, &plan["variables"], &own, run);
            write_region(&mut plan, key, region);
            if let Some(doubt) = doubt {
                let affected = own.iter().filter(|one| one.needs_provider_region);
                uncertain.extend(affected.map(|one| (one.address.clone(), doubt.clone())));
            }
        }
        Ok(Self { json: plan.to_string().into_bytes(), uncertain })
    }

    /// Adds a remark to each resource that was priced in an assumed region. Returns a notice if that affects the change
    /// in cost. A price catalog reports a missing region itself.
    pub fn annotate(&self, report: &mut CostReport, is_infracost: bool) -> Option<Notice> {
        let mut regions = BTreeSet::new();
        for resource in
            report.resources.iter_mut().filter(|one| one.after.is_some_and(|cost| cost != Decimal::ZERO))
        {
            let region = match self.uncertain.get(&resource.address) {
                Some(Uncertain::Assumed(region)) => region.as_str(),
                Some(Uncertain::Unknown(region)) if is_infracost => region,
                Some(Uncertain::Unknown(_)) | None => continue,
            };
            resource.remarks.push(format!("the provider's region is not in the plan: {region} is assumed"));
            if resource.delta != Some(Decimal::ZERO) {
                regions.insert(region);
            }
        }
        let regions = Vec::from_iter(regions).join(" and ");
        (!regions.is_empty()).then(|| {
            let summary =
                format!("The cost estimate assumes {regions}, because the plan lacks a provider's region");
            Notice::warning(ASSUMED_REGION, summary).remedy(
                "Set the provider's region to a literal, or to a root module variable that is not secret.",
            )
        })
    }
}

fn parse<T: serde::de::DeserializeOwned>(plan: &[u8]) -> Result<T, PlanUnreadable> {
    serde_json::from_str(&plans::decode(plan)?).map_err(|error| PlanUnreadable::NotAPlan(error.to_string()))
}

/// The region of a provider configuration, and why it is not certain. `variables` are redacted.
fn resolve(
    provider: &Value,
    variables: &Value,
    resources: &[&Resource],
    run: &RunRegions<'_>,
) -> (Option<String>, Option<Uncertain>) {
    let source = provider["full_name"].as_str().or(provider["name"].as_str()).unwrap_or_default();
    let cloud = cloud_of(source.rsplit('/').next().unwrap_or_default());
    let is_usable = |region: &&str| is_region(region, cloud.is_some()) && !(run.is_secret)(region);
    let expression = &provider["expressions"]["region"];
    let variable =
        || root_variable(expression, variables).filter(|_| provider.get("module_address").is_none());
    let stated = expression["constant_value"].as_str().or_else(variable).filter(is_usable);
    let (None, Some((name, fallback))) = (stated, cloud) else { return (stated.map(str::to_owned), None) };
    let default = if name == "aws" { run.aws } else { run.google }.filter(is_usable);
    // Without the argument, the provider reads its environment.
    let configured =
        default.filter(|_| expression.is_null() || expression.get("constant_value") == Some(&Value::Null));
    let existing: BTreeSet<&str> =
        resources.iter().filter_map(|one| one.existing_region.as_deref()).collect();
    // A Google resource chooses its own region, so it says nothing about its provider.
    let observed =
        existing.first().copied().filter(|_| name == "aws" && existing.len() == 1).filter(is_usable);
    match (configured.or(observed), default) {
        (Some(region), _) => (Some(region.to_owned()), None),
        (None, Some(region)) => (Some(region.to_owned()), Some(Uncertain::Assumed(region.to_owned()))),
        (None, None) => (None, Some(Uncertain::Unknown(fallback))),
    }
}

/// The value of an expression that refers only to one variable, or to one attribute of it.
pub(super) fn root_variable<'a>(expression: &Value, variables: &'a Value) -> Option<&'a str> {
    let references = expression["references"].as_array()?;
    let first = references.first()?.as_str()?;
    // Terraform also lists the parents of an attribute.
    let is_parent = |other: &Value| {
        let rest = other.as_str().and_then(|other| first.strip_prefix(other));
        rest.is_some_and(|rest| rest.starts_with('.'))
    };
    let mut path =
        first.strip_prefix("var.").filter(|_| references.iter().skip(1).all(is_parent))?.split('.');
    let value = &variables[path.next()?]["value"];
    path.fold(value, |value, name| &value[name]).as_str()
}

/// Regions of [`CLOUDS`] look like `eu-west-1` or `europe-west1`.
pub(super) fn is_region(text: &str, is_of_cloud: bool) -> bool {
    let is_name = text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
    let is_numbered = text.contains('-') && text.ends_with(|last: char| last.is_ascii_digit());
    (1..=REGION_BYTES_MAX).contains(&text.len()) && is_name && (is_numbered || !is_of_cloud)
}

/// The cloud of a provider name such as `google-beta`, or of a resource type.
fn cloud_of(name: &str) -> Option<(&'static str, &'static str)> {
    let prefix = name.split(['_', '-']).next()?;
    CLOUDS.into_iter().find(|(cloud, _)| *cloud == prefix)
}

fn resources(plan: &Value, providers: &BTreeMap<String, Value>) -> Vec<Resource> {
    let keys = ProviderKeys::new(&plan["configuration"]["root_module"]);
    let changes = plan["resource_changes"].as_array().into_iter().flatten();
    let read = |resource: &Value| {
        let (cloud, _) = cloud_of(resource["type"].as_str()?)?;
        let address = resource["address"].as_str()?;
        // The plan does not tell which provider configuration created a resource that is no longer declared.
        let key = keys.of(address)?;
        Some(Resource {
            address: address.to_owned(),
            provider_key: if providers.contains_key(key) { key } else { cloud }.to_owned(),
            existing_region: own_region(&resource["change"]["before"]).map(str::to_owned),
            needs_provider_region: own_region(&resource["change"]["after"]).is_none(),
        })
    };
    changes.filter(|resource| resource["mode"] != "data").filter_map(read).collect()
}

/// The region that Infracost prefers to the provider's: an attribute, or a part of the ARN.
pub(super) fn own_region(attributes: &Value) -> Option<&str> {
    let named = attributes["region"].as_str().filter(|region| !region.is_empty());
    named.or_else(|| attributes["arn"].as_str()?.split(':').nth(3)).filter(|region| !region.is_empty())
}

/// Replaces a provider's region expression, which may be a mask, with a literal or with nothing.
fn write_region(plan: &mut Value, key: &str, region: Option<String>) {
    let path = ["configuration", "provider_config", key, "expressions"];
    let expressions = path.into_iter().try_fold(plan, |parent, name| {
        Some(parent.as_object_mut()?.entry(name).or_insert_with(|| json!({})))
    });
    if let Some(Value::Object(expressions)) = expressions {
        match region {
            Some(region) => expressions.insert("region".into(), json!({ "constant_value": region })),
            None => expressions.remove("region"),
        };
    }
}
