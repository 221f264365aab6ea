//! What an integration's settings expose.

use serde_json::{Map, Value};

use super::Integration;
use crate::formats::notices::{COST_DATA_SHARED, Notice, PLAN_BESIDE_SCAN};

const BESIDE_PLAN: &str =
    "With order=beside_plan, providers run with credentials on code that failed the scan.";
const INFRACOST: &str =
    "Infracost receives the attributes that determine prices, resource counts and a project name.";

/// For the fields that a write gives.
pub fn of_fields(integration: &Integration, fields: &Map<String, Value>) -> Option<Notice> {
    let field = |owner: &Integration, name: &str| fields.get(name).filter(|_| integration.name == owner.name);
    if field(Integration::CHECKOV, "order").is_some_and(|order| order == "beside_plan") {
        return Some(Notice::warning(PLAN_BESIDE_SCAN, BESIDE_PLAN));
    }
    field(Integration::INFRACOST, "api_key")
        .filter(|key| !key.is_null())
        .map(|_| Notice::warning(COST_DATA_SHARED, INFRACOST))
}
