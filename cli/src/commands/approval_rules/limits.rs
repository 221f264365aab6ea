//! The options that limit an approval rule to some workspaces.
//!
//! One workspace and one environment are sent as `workspace_id` and `environment`, which every server knows. Anything else
//! is sent as `selector`.

use clap::Args;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use crate::app::App;
use crate::commands::selector::{self, Selector};
use crate::commands::workspaces::{self, pair};
use crate::failure::Usage;

#[derive(Debug, Args)]
pub(super) struct LimitArgs {
    /// Apply the rule only to this workspace (name or ID), even if it is renamed. With * for any characters, or if repeated,
    /// select workspaces by their current names instead.
    #[arg(long = "workspace", short = 'w', value_name = "WORKSPACE")]
    workspaces: Vec<String>,
    /// Apply the rule only to workspaces in this environment, even if it is a guess. Repeat it to match any of several.
    #[arg(long = "environment", value_name = "ENVIRONMENT")]
    environments: Vec<String>,
    /// Apply the rule only to workspaces with this tag. Repeat it to require several tags.
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = pair)]
    tags: Vec<(String, String)>,
}

#[derive(Debug, Default, Args)]
pub(super) struct RemovalArgs {
    /// Remove the limit to a workspace or to workspace names.
    #[arg(long, conflicts_with = "workspaces")]
    any_workspace: bool,
    /// Remove the limit to environments.
    #[arg(long, conflicts_with = "environments")]
    any_environment: bool,
    /// Remove the limit to tags.
    #[arg(long, conflicts_with = "tags")]
    any_tag: bool,
}

impl LimitArgs {
    /// The request fields that change. Each option replaces only its own limit of the `stored` selector.
    pub(super) async fn fields(
        &self,
        app: &App,
        removed: &RemovalArgs,
        stored: Option<&Selector>,
    ) -> anyhow::Result<Map<String, Value>> {
        let (mut fields, mut edited) = (Map::new(), stored.cloned().unwrap_or_default());
        if removed.any_workspace || !self.workspaces.is_empty() {
            let (id, names) = match self.workspaces.as_slice() {
                [only] if !only.contains('*') => (Some(workspaces::find_id(app, only).await?), Vec::new()),
                several if several.iter().any(|text| text.parse::<Uuid>().is_ok()) => {
                    return Err(Usage::error("specify several workspaces by name, not by ID"));
                }
                several => (None, several.to_vec()),
            };
            fields.insert("workspace_id".into(), json!(id));
            edited.names = names;
        }
        if removed.any_environment || !self.environments.is_empty() {
            let (only, several) = match self.environments.as_slice() {
                [only] => (Some(only), Vec::new()),
                several => (None, several.to_vec()),
            };
            fields.insert("environment".into(), json!(only));
            edited.environments = several;
        }
        if removed.any_tag || !self.tags.is_empty() {
            edited.tags = selector::tags(&self.tags)?;
        }
        let edited = Some(edited).filter(|edited| *edited != Selector::default());
        if edited.as_ref() != stored || removed.any_tag || !self.tags.is_empty() {
            fields.insert("selector".into(), json!(edited));
        }
        Ok(fields)
    }
}
