//! The request that creates a run.

use plumbline_core::delivery::runs::remote::RemoteRequest;
use plumbline_core::delivery::runs::{RunOptions, RunVariable};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::targets::variables::{VariableCategory, VariableValue};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::requests::{Input, is_set};
use super::{ids, not_supported};
use crate::problem::Problem;

/// `pytfe` repeats the type and the relationships among the attributes.
const REPEATED: [&str; 3] = ["type", "workspace", "configuration-version"];

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Attributes {
    message: Option<String>,
    variables: Option<Vec<Variable>>,
    target_addrs: Option<Vec<String>>,
    replace_addrs: Option<Vec<String>>,
    refresh: Option<bool>,
    refresh_only: Option<bool>,
    is_destroy: Option<bool>,
    plan_only: Option<bool>,
    save_plan: Option<bool>,
    auto_apply: Option<bool>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

#[derive(Deserialize)]
struct Variable {
    key: String,
    value: VariableValue,
}

/// Refuses every option that is set and unknown: the run would do something other than the client expects.
pub(super) fn read(workspace_id: WorkspaceId, input: Input<Attributes>) -> Result<RemoteRequest, Problem> {
    let upload = input.related("configuration-version").map(|id| ids::parse(ids::CONFIGURATION_VERSION, id));
    let asked = input.attributes;
    let mut others = asked.others.iter().filter(|(name, _)| !REPEATED.contains(&name.as_str()));
    if let Some((name, _)) = others.find(|(_, value)| is_set(value)) {
        return Err(unsupported(name));
    }
    // Clients do not mark secrets. The use case unmasks what the uploaded code declares as not sensitive.
    let variables = asked.variables.into_iter().flatten().map(|Variable { key, value }| RunVariable {
        key,
        category: VariableCategory::Terraform,
        value,
        is_secret: true,
        is_hcl: true,
    });
    Ok(RemoteRequest {
        workspace_id,
        upload: upload.transpose()?,
        message: asked.message.filter(|message| !message.is_empty()),
        variables: variables.collect(),
        options: RunOptions {
            targets: asked.target_addrs.unwrap_or_default(),
            replace: asked.replace_addrs.unwrap_or_default(),
            refresh_only: asked.refresh_only == Some(true),
            refresh: asked.refresh.filter(|refreshes| !refreshes),
            ..RunOptions::default()
        },
        is_destroy: asked.is_destroy == Some(true),
        is_plan_only: asked.plan_only == Some(true),
        is_saved: asked.save_plan == Some(true),
        is_auto_queued: false,
        is_auto_approved: asked.auto_apply == Some(true),
    })
}

fn unsupported(attribute: &str) -> Problem {
    let option = match attribute {
        "allow-config-generation" => "-generate-config-out",
        "invoke-action-addrs" => "-invoke",
        "policy-paths" => "-policies",
        other => other,
    };
    not_supported(format!("Remote runs do not support {option}. Start the run without it."))
}
