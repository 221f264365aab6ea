//! The options that select workspaces for grants and automation rules.

use std::collections::BTreeMap;

pub(crate) use plumbline_core::platform::selectors::Selector;
use serde_json::{Value, json};

use super::workspaces::pair;
use crate::failure::Usage;

// Not a doc comment: clap would use it as the help text of the commands that flatten it.
#[derive(Debug, clap::Args)]
pub(crate) struct SelectorArgs {
    /// Select workspaces by name; * matches any characters. Repeat it to match any of several.
    #[arg(long = "workspace", value_name = "GLOB")]
    workspace_globs: Vec<String>,
    /// Select workspaces by environment; a guessed environment never matches. Repeat it to match any of several.
    #[arg(long = "environment", value_name = "ENVIRONMENT")]
    environments: Vec<String>,
    /// Select workspaces by tag. Repeat it to require several tags.
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = pair)]
    tags: Vec<(String, String)>,
    /// Select every workspace of the business unit, including future ones.
    #[arg(long, conflicts_with_all = ["workspace_globs", "environments", "tags"])]
    all_workspaces: bool,
}

impl SelectorArgs {
    /// The `selector` of a create request.
    pub(crate) fn required(&self) -> anyhow::Result<Value> {
        let missing =
            || Usage::error("select workspaces with --workspace, --environment, --tag or --all-workspaces");
        self.optional()?.ok_or_else(missing)
    }

    /// The `selector` of an update request; `None` if no option was passed.
    pub(crate) fn optional(&self) -> anyhow::Result<Option<Value>> {
        let tags = tags(&self.tags)?;
        let selector = if self.all_workspaces {
            Selector::all()
        } else {
            Selector { names: self.workspace_globs.clone(), environments: self.environments.clone(), tags }
        };
        Ok((selector != Selector::default()).then(|| json!(selector)))
    }
}

/// The values of `--tag`, as a selector holds them.
pub(super) fn tags(pairs: &[(String, String)]) -> anyhow::Result<BTreeMap<String, String>> {
    let mut tags = BTreeMap::new();
    for (key, value) in pairs {
        if tags.insert(key.to_ascii_lowercase(), value.clone()).is_some() {
            return Err(Usage::error(format!(
                "--tag {key} is given twice; a workspace has one value per tag"
            )));
        }
    }
    Ok(tags)
}
