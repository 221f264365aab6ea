//! Infracost: how it is called, and what its answer says about a plan's resources.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::catalogue::Catalogue;
use super::decimal::Decimal;
use super::estimate::{Side, assemble};
use super::free::is_free;
use super::model::{BILLED_BY_USE, CostError, CostReport, Price};
use super::plan::{Planned, read_resources};
use crate::text::truncate;

/// Where prices are asked for. Said always, so that nothing else can say another place: the key would go there.
const PRICES_URL: &str = "https://pricing.api.infracost.io";
/// Longest error text that is shown, in characters.
const ERROR_CHARS_MAX: usize = 500;

/// The arguments that price the plan in a file, as written by `terraform show -json`.
///
/// It must run in an empty directory of ours: it reads settings from a file `.env` there.
pub fn arguments(plan_file: &str) -> [&str; 6] {
    ["breakdown", "--path", plan_file, "--format", "json", "--no-color"]
}

/// Checks the output of `infracost --version`. Version 2 is another program, whose `breakdown` prints no such JSON.
pub fn check_version(stdout: &[u8]) -> Result<(), CostError> {
    let output = String::from_utf8_lossy(stdout);
    if output.split_whitespace().any(|word| word.trim_start_matches('v').starts_with("0.10.")) {
        return Ok(());
    }
    Err(CostError::Infracost(format!(
        "Plumbline requires Infracost 0.10, but `infracost --version` printed \"{}\"; install 0.10 on the executor",
        short(&output)
    )))
}

/// The environment beside the key, which goes into `INFRACOST_API_KEY`. No report is uploaded to Infracost Cloud.
/// Infracost still receives the price queries and a usage event with resource counts by type and a project name.
pub fn environment(currency: &str) -> [(&'static str, &str); 8] {
    [
        ("INFRACOST_CURRENCY", currency),
        ("INFRACOST_PRICING_API_ENDPOINT", PRICES_URL),
        ("INFRACOST_ENABLE_CLOUD", "false"),
        ("INFRACOST_ENABLE_CLOUD_UPLOAD", "false"),
        ("INFRACOST_ENABLE_DASHBOARD", "false"),
        ("INFRACOST_SKIP_UPDATE_CHECK", "true"),
        ("INFRACOST_DISABLE_ENVFILE", "true"),
        ("INFRACOST_PRICING_CACHE_DISABLED", "true"),
    ]
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AnswerJson {
    version: String,
    currency: String,
    projects: Vec<ProjectJson>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ProjectJson {
    #[serde(default)]
    metadata: MetadataJson,
    past_breakdown: Option<BreakdownJson>,
    breakdown: BreakdownJson,
    #[serde(default)]
    summary: SummaryJson,
}

#[derive(Default, Deserialize)]
struct MetadataJson {
    /// Why the project was left out. Its costs are 0 then, and so is the exit code.
    #[serde(default)]
    errors: Vec<ErrorJson>,
}

#[derive(Deserialize)]
struct ErrorJson {
    message: String,
}

#[derive(Deserialize)]
struct BreakdownJson {
    resources: Vec<ResourceJson>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct SummaryJson {
    /// What Infracost knows to be free.
    #[serde(default)]
    no_price_resource_counts: BTreeMap<String, u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ResourceJson {
    name: String,
    monthly_cost: Option<Decimal>,
    #[serde(default)]
    cost_components: Vec<ComponentJson>,
    #[serde(default)]
    subresources: Vec<ResourceJson>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ComponentJson {
    name: String,
    monthly_cost: Option<Decimal>,
    #[serde(default)]
    price_not_found: bool,
}

/// Reads how a call of Infracost ended. `exit_code` is `None` if a signal ended it. The plan says which resources there
/// are; the answer says what they cost.
/// The catalog's `free` types also apply to resources that Infracost does not know.
pub fn estimate(
    plan: &[u8],
    exit_code: Option<i32>,
    stdout: &[u8],
    stderr: &[u8],
    catalogue: Option<&Catalogue>,
) -> Result<CostReport, CostError> {
    if exit_code != Some(0) {
        let words = short(&String::from_utf8_lossy(stderr));
        let how = exit_code.map_or("the process was killed".to_owned(), |code| format!("exit code {code}"));
        return Err(CostError::Infracost(if words.is_empty() { how } else { format!("{how}: {words}") }));
    }
    let answer: AnswerJson =
        serde_json::from_slice(stdout).map_err(|error| CostError::Infracost(error.to_string()))?;
    if !answer.version.starts_with("0.") {
        return Err(CostError::Infracost(format!("unsupported output format {}", answer.version)));
    }
    let [project] = &answer.projects[..] else {
        return Err(CostError::Infracost(format!("expected 1 project, found {}", answer.projects.len())));
    };
    if let Some(error) = project.metadata.errors.first() {
        return Err(CostError::Infracost(short(&error.message)));
    }
    let resources = read_resources(plan)?;
    Ok(assemble(&answer.currency, "Infracost".into(), &resources, prices(project, catalogue)))
}

fn short(text: &str) -> String {
    truncate(text.trim(), ERROR_CHARS_MAX)
}

/// Looks resources up by address. Infracost leaves out what it takes for free, and what it does not know.
fn prices(project: &ProjectJson, catalogue: Option<&Catalogue>) -> impl Fn(&Planned, Side) -> Price {
    let by_address = |breakdown: &BreakdownJson| -> BTreeMap<String, Price> {
        breakdown.resources.iter().map(|resource| (resource.name.clone(), resource.price())).collect()
    };
    let past = project.past_breakdown.as_ref().map(by_address).unwrap_or_default();
    let planned = by_address(&project.breakdown);
    let free = project.summary.no_price_resource_counts.clone();
    move |resource, side| {
        let prices = match side {
            Side::Before => &past,
            Side::After => &planned,
        };
        let former = || resource.previous_address.as_ref().and_then(|address| prices.get(address));
        match prices.get(&resource.address).or_else(former) {
            Some(price) => price.clone(),
            None if free.contains_key(&resource.kind) || is_free(&resource.kind) => Price::Free,
            None if catalogue.is_some_and(|catalogue| catalogue.is_free(&resource.kind)) => Price::Free,
            None => Price::Missing(format!("Infracost has no price for this {}", resource.kind)),
        }
    }
}

impl ResourceJson {
    fn price(&self) -> Price {
        if let Some(component) = self.find(&|component| component.price_not_found) {
            return Price::Missing(format!("Infracost found no price for {}", component.name));
        }
        let is_by_use = self.find(&|component| component.monthly_cost.is_none()).is_some();
        let remarks = if is_by_use { vec![BILLED_BY_USE.to_owned()] } else { Vec::new() };
        Price::Monthly(self.monthly_cost.unwrap_or_default(), remarks)
    }

    /// The first such line of its bill. Depth is bounded by the parser.
    fn find(&self, is_wanted: &dyn Fn(&ComponentJson) -> bool) -> Option<&ComponentJson> {
        let own = self.cost_components.iter().find(|component| is_wanted(component));
        own.or_else(|| self.subresources.iter().find_map(|resource| resource.find(is_wanted)))
    }
}
