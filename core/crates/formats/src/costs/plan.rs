//! What a plan says about each resource that may cost something: what becomes of it, and its values before and after.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Deserialize;
use serde_json::Value;

use super::model::CostError;
use super::providers::ProviderKeys;
use super::regions::root_variable;
use crate::plans::{self, PlanUnreadable};

/// Providers whose resources nobody is billed for, as the ends of their sources.
const PROVIDERS_WITHOUT_BILLS: &[&str] = &[
    "builtin/terraform",
    "hashicorp/archive",
    "hashicorp/external",
    "hashicorp/http",
    "hashicorp/local",
    "hashicorp/null",
    "hashicorp/random",
    "hashicorp/template",
    "hashicorp/time",
    "hashicorp/tls",
];

/// A managed resource of a plan.
pub(super) struct Planned {
    pub(super) address: String,
    pub(super) previous_address: Option<String>,
    pub(super) kind: String,
    /// Where its provider works, if the plan tells.
    pub(super) region: Option<String>,
    pub(super) is_without_bills: bool,
    pub(super) fate: Fate,
    pub(super) before: Values,
    pub(super) after: Values,
    /// The arguments of its block.
    pub(super) expressions: Arc<Value>,
}

/// What becomes of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Stays,
    Appears,
    Goes,
    /// In place, or by a replacement.
    Changes,
    /// Terraform forgets it, and it lives on.
    IsForgotten,
    /// Terraform forgets it, and makes another in its place.
    IsForgottenAndMadeAnew,
    /// Terraform puts the change off, or has a word for it that we do not know.
    Open,
}

/// A resource's attributes, and the marks that Terraform keeps beside them.
#[derive(Default)]
pub(super) struct Values {
    pub(super) attributes: Value,
    /// `true` where a value is known only after the apply.
    pub(super) unknown: Value,
    /// `true` where a value must not be shown.
    pub(super) sensitive: Value,
}

#[derive(Deserialize)]
struct PlanJson {
    #[serde(default)]
    resource_changes: Vec<ResourceJson>,
    #[serde(default)]
    deferred_changes: Vec<DeferredJson>,
    #[serde(default)]
    prior_state: StateJson,
    #[serde(default)]
    configuration: ConfigurationJson,
    #[serde(default)]
    variables: Value,
}

#[derive(Deserialize)]
struct DeferredJson {
    resource_change: ResourceJson,
}

#[derive(Deserialize)]
struct ResourceJson {
    address: String,
    previous_address: Option<String>,
    #[serde(default)]
    mode: String,
    #[serde(rename = "type", default)]
    kind: String,
    #[serde(default)]
    provider_name: String,
    change: ChangeJson,
}

#[derive(Deserialize)]
struct ChangeJson {
    #[serde(default)]
    actions: Vec<String>,
    #[serde(default)]
    before: Value,
    #[serde(default)]
    after: Value,
    #[serde(default)]
    after_unknown: Value,
    #[serde(default)]
    before_sensitive: Value,
    #[serde(default)]
    after_sensitive: Value,
}

#[derive(Default, Deserialize)]
struct StateJson {
    values: Option<StateValuesJson>,
}

#[derive(Deserialize)]
struct StateValuesJson {
    root_module: Option<ModuleJson>,
}

#[derive(Deserialize)]
struct ModuleJson {
    #[serde(default)]
    resources: Vec<StateResourceJson>,
    #[serde(default)]
    child_modules: Vec<ModuleJson>,
}

#[derive(Deserialize)]
struct StateResourceJson {
    address: String,
    #[serde(default)]
    mode: String,
    #[serde(rename = "type", default)]
    kind: String,
    #[serde(default)]
    provider_name: String,
    #[serde(default)]
    values: Value,
    #[serde(default)]
    sensitive_values: Value,
}

#[derive(Default, Deserialize)]
struct ConfigurationJson {
    #[serde(default)]
    provider_config: BTreeMap<String, ProviderJson>,
    #[serde(default)]
    root_module: Value,
}

#[derive(Deserialize)]
struct ProviderJson {
    #[serde(default)]
    full_name: String,
    #[serde(default)]
    expressions: Value,
}

/// The managed resources of a plan in its order, then those that a targeted plan leaves alone.
pub(super) fn read_resources(json: &[u8]) -> Result<Vec<Planned>, CostError> {
    read_with_data(json).map(|(resources, _)| resources)
}

/// The same, and the data sources that were read during the plan.
pub(super) fn read_with_data(json: &[u8]) -> Result<(Vec<Planned>, Vec<Planned>), CostError> {
    let plan: PlanJson = serde_json::from_str(&plans::decode(json)?)
        .map_err(|error| PlanUnreadable::NotAPlan(error.to_string()))?;
    let regions = regions(&plan.configuration, &plan.variables);
    let keys = ProviderKeys::new(&plan.configuration.root_module);
    let region_of = |address: &str, provider: &str| match keys
        .of(address)
        .and_then(|key| plan.configuration.provider_config.get(key))
    {
        Some(own) if !own.expressions.is_null() => own.region(&plan.variables),
        _ => regions.get(provider).cloned().flatten(),
    };
    let deferred = plan.deferred_changes.into_iter().map(|deferred| (deferred.resource_change, true));
    let changes = plan.resource_changes.into_iter().map(|resource| (resource, false));
    let mut resources: Vec<Planned> = changes
        .chain(deferred)
        .filter(|(resource, _)| !matches!(&*resource.mode, "data" | "ephemeral"))
        .map(|(resource, is_deferred)| {
            let region = region_of(&resource.address, &resource.provider_name);
            Planned::changed(resource, is_deferred, region)
        })
        .collect();

    let mut in_state = Vec::new();
    if let Some(root) = plan.prior_state.values.and_then(|values| values.root_module) {
        collect(root, &mut in_state);
    }
    let data = in_state.extract_if(.., |resource| resource.mode == "data");
    let data = data.map(|resource| Planned::untouched(resource, None)).collect();
    let named: BTreeSet<String> = resources
        .iter()
        .flat_map(|resource| [Some(&resource.address), resource.previous_address.as_ref()])
        .flatten()
        .cloned()
        .collect();
    let untouched = in_state.into_iter().filter(|resource| !named.contains(&resource.address));
    resources.extend(untouched.map(|resource| {
        let region = region_of(&resource.address, &resource.provider_name);
        Planned::untouched(resource, region)
    }));
    resources.iter_mut().for_each(|resource| resource.expressions = keys.expressions(&resource.address));
    Ok((resources, data))
}

/// Depth is bounded: the parser refuses JSON that is nested deeper than 128 levels.
fn collect(module: ModuleJson, into: &mut Vec<StateResourceJson>) {
    into.extend(module.resources.into_iter().filter(|resource| resource.mode != "ephemeral"));
    for child in module.child_modules {
        collect(child, into);
    }
}

impl Planned {
    fn changed(resource: ResourceJson, is_deferred: bool, region: Option<String>) -> Self {
        let change = resource.change;
        let actions: Vec<&str> = change.actions.iter().map(String::as_str).collect();
        let fate = match actions[..] {
            _ if is_deferred => Fate::Open,
            ["no-op"] => Fate::Stays,
            ["create"] => Fate::Appears,
            ["delete"] => Fate::Goes,
            ["update"] | ["delete", "create"] | ["create", "delete"] => Fate::Changes,
            ["forget"] => Fate::IsForgotten,
            ["create", "forget"] | ["forget", "create"] => Fate::IsForgottenAndMadeAnew,
            _ => Fate::Open,
        };
        Self {
            address: resource.address,
            previous_address: resource.previous_address,
            is_without_bills: is_without_bills(&resource.provider_name),
            kind: resource.kind,
            region,
            fate,
            expressions: Arc::default(),
            before: Values {
                attributes: change.before,
                unknown: Value::Null,
                sensitive: change.before_sensitive,
            },
            after: Values {
                attributes: change.after,
                unknown: change.after_unknown,
                sensitive: change.after_sensitive,
            },
        }
    }

    fn untouched(resource: StateResourceJson, region: Option<String>) -> Self {
        Self {
            address: resource.address,
            previous_address: None,
            is_without_bills: is_without_bills(&resource.provider_name),
            kind: resource.kind,
            region,
            fate: Fate::Stays,
            expressions: Arc::default(),
            before: Values {
                attributes: resource.values,
                unknown: Value::Null,
                sensitive: resource.sensitive_values,
            },
            after: Values::default(),
        }
    }
}

fn is_without_bills(provider: &str) -> bool {
    PROVIDERS_WITHOUT_BILLS
        .iter()
        .any(|end| provider.strip_suffix(end).is_some_and(|host| host.is_empty() || host.ends_with('/')))
}

impl ProviderJson {
    fn region(&self, variables: &Value) -> Option<String> {
        let expression = &self.expressions["region"];
        expression["constant_value"]
            .as_str()
            .or_else(|| root_variable(expression, variables))
            .map(str::to_owned)
    }
}

/// The region of each provider. `None` where the plan does not tell, or where a provider works in several.
fn regions(configuration: &ConfigurationJson, variables: &Value) -> BTreeMap<String, Option<String>> {
    let mut regions = BTreeMap::new();
    for provider in configuration.provider_config.values() {
        let region = provider.region(variables);
        regions
            .entry(provider.full_name.clone())
            .and_modify(|known| {
                if *known != region {
                    *known = None;
                }
            })
            .or_insert(region);
    }
    regions
}
