//! The parts of `terragrunt render --json` that a run uses. Never the inputs: they can hold mocks even when those are off.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use plumbline_formats::notices::{DISABLED_DEPENDENCY, IGNORED_SETTING, Notice, UNUSED_SETTING};
use plumbline_formats::terragrunt::mocks::MARKER;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::record::Role;
use super::shim::Outputs;

/// AWS allows no longer session of a role that another role assumed.
const SESSION_SECONDS_MAX: i32 = 3600;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Rendered {
    pub(super) terraform: TerraformBlock,
    pub(super) dependency: BTreeMap<String, Dependency>,
    pub(super) dependencies: Option<Dependencies>,
    pub(super) terraform_version_constraint: String,
    terraform_binary: String,
    pub(super) errors: Option<IgnoredAny>,
    iam_role: String,
    iam_assume_role_duration: Option<i32>,
    iam_assume_role_session_name: String,
    iam_web_identity_token: String,
    exclude: Option<Exclude>,
    /// The whole document, only for comparisons.
    #[serde(skip)]
    pub(super) all: Value,
}

#[derive(Deserialize)]
struct Exclude {
    #[serde(rename = "if")]
    condition: bool,
    actions: Option<Vec<String>>,
    no_run: Option<bool>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct TerraformBlock {
    pub(super) source: Option<String>,
    pub(super) before_hook: BTreeMap<String, HookBlock>,
    pub(super) after_hook: BTreeMap<String, HookBlock>,
    error_hook: BTreeMap<String, IgnoredAny>,
    extra_arguments: BTreeMap<String, ExtraArguments>,
}

#[derive(Deserialize)]
pub(super) struct HookBlock {
    pub(super) commands: Option<Vec<String>>,
    pub(super) execute: Vec<String>,
    #[serde(rename = "if")]
    pub(super) condition: Option<bool>,
    pub(super) working_dir: Option<String>,
    pub(super) suppress_stdout: Option<bool>,
    run_on_error: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Dependencies {
    pub(super) paths: Option<Vec<String>>,
}

#[derive(Deserialize)]
pub(super) struct ExtraArguments {
    commands: Option<Vec<String>>,
    pub(super) arguments: Option<Vec<String>>,
    pub(super) required_var_files: Option<Vec<String>>,
    pub(super) optional_var_files: Option<Vec<String>>,
    pub(super) env_vars: Option<BTreeMap<String, Value>>,
}

impl TerraformBlock {
    pub(super) fn extra_arguments_for(
        &self,
        command: &str,
    ) -> impl Iterator<Item = (&String, &ExtraArguments)> {
        self.extra_arguments
            .iter()
            .filter(move |(_, block)| block.commands.iter().flatten().any(|one| one == command))
    }
}

#[derive(Deserialize)]
pub(super) struct Dependency {
    config_path: String,
    enabled: Option<bool>,
    /// `skip_outputs`.
    pub(super) skip: Option<bool>,
    pub(super) mock_outputs: Option<Value>,
    mock_outputs_allowed_terraform_commands: Option<Vec<String>>,
    mock_outputs_merge_strategy_with_state: Option<String>,
    mock_outputs_merge_with_state: Option<bool>,
}

impl Dependency {
    pub(super) fn is_enabled(&self) -> bool {
        self.enabled != Some(false)
    }

    /// The upstream unit's directory. `config_path` may name its file.
    pub(super) fn unit(&self, dependent: &Path) -> PathBuf {
        let path = dependent.join(&self.config_path);
        let mut path = path.canonicalize().unwrap_or(path);
        if path.is_file() {
            path.pop();
        }
        path
    }

    /// The keys of each value that Terragrunt takes from the mocks if they are allowed.
    pub(super) fn mocked(&self, outputs: Option<&Outputs>) -> Vec<Vec<&str>> {
        let outputs = outputs.filter(|outputs| !outputs.is_empty() && self.skip != Some(true));
        let unset = if self.mock_outputs_merge_with_state == Some(true) { "shallow" } else { "no_merge" };
        let strategy = self.mock_outputs_merge_strategy_with_state.as_deref().unwrap_or(unset);
        let mut found = Vec::new();
        if !self.is_enabled() || (outputs.is_some() && strategy == "no_merge") {
            return found;
        }
        for (name, mock) in self.mock_outputs.iter().filter_map(Value::as_object).flatten() {
            let real = outputs.and_then(|outputs| outputs.get(name)).map(|output| &output["value"]);
            if real.is_none() || strategy != "shallow" {
                add_missing(vec![name.as_str()], mock, real, &mut found);
            }
        }
        found
    }

    /// Whether the unedited block allows mocks for a plan, or for `command`.
    pub(super) fn allows_mocks_for(&self, command: &str) -> bool {
        let allowed = self.mock_outputs_allowed_terraform_commands.as_deref().unwrap_or_default();
        allowed.is_empty() || allowed.iter().any(|one| one == "plan" || one == command)
    }

    /// An empty list allows every command, and an included file can add to the list.
    fn allows_mocks(&self) -> bool {
        let allowed = self.mock_outputs_allowed_terraform_commands.as_deref().unwrap_or_default();
        self.mock_outputs.is_some() && (allowed.is_empty() || allowed.iter().any(|command| command != MARKER))
    }
}

/// A deep merge adds to maps. Any other real value wins, even `null`.
fn add_missing<'a>(keys: Vec<&'a str>, mock: &'a Value, real: Option<&Value>, found: &mut Vec<Vec<&'a str>>) {
    match (mock, real) {
        (_, None) => found.push(keys),
        (Value::Object(mocks), Some(Value::Object(real))) => {
            for (key, mock) in mocks {
                add_missing([keys.as_slice(), &[key.as_str()]].concat(), mock, real.get(key), found);
            }
        }
        _ => {}
    }
}

impl Rendered {
    /// The error quotes nothing, because inputs can be secret.
    pub(super) fn parse(json: &str) -> Result<Self, String> {
        let unexpected = |error: serde_json::Error| {
            format!("terragrunt render wrote unexpected JSON at column {}", error.column())
        };
        Ok(Self {
            all: serde_json::from_str(json).map_err(unexpected)?,
            ..serde_json::from_str(json).map_err(unexpected)?
        })
    }

    /// Whether Terragrunt skips this command: in `run --all` or, with `no_run`, also in the unit itself.
    pub(super) fn excludes(&self, command: &str, is_one_of_all: bool) -> bool {
        let covers =
            |action: &String| ["all", "all_except_output", command].contains(&action.to_lowercase().as_str());
        self.exclude.as_ref().is_some_and(|block| {
            block.condition
                && (is_one_of_all || block.no_run == Some(true))
                && block.actions.iter().flatten().any(covers)
        })
    }

    /// The `-lock-timeout` and `-parallelism` arguments of a command.
    pub(super) fn limits(&self, command: &str) -> Vec<String> {
        let blocks = self.terraform.extra_arguments_for(command);
        let sorted =
            blocks.filter_map(|(_, block)| super::arguments::sort(block.arguments.as_ref()?, false).ok());
        sorted.flat_map(|arguments| arguments.limits).collect()
    }

    /// Fails unless the mocks of every dependency are off.
    pub(super) fn require_no_mocks(&self) -> Result<(), String> {
        match self.dependency.iter().find(|(_, one)| one.is_enabled() && one.allows_mocks()) {
            Some((name, _)) => Err(format!(
                "the mock outputs of the dependency {name:?} cannot be turned off; declare it in a .hcl file of the \
                 repository"
            )),
            None => Ok(()),
        }
    }

    /// `iam_role`, if it is set.
    pub(super) fn role(&self) -> Result<Option<Role>, String> {
        if self.iam_role.is_empty() {
            return Ok(None);
        }
        if !self.iam_web_identity_token.is_empty() {
            return Err(
                "iam_web_identity_token is not supported; link an AWS account that may assume iam_role"
                    .into(),
            );
        }
        Ok(Some(Role {
            arn: self.iam_role.clone(),
            session_name: Some(self.iam_assume_role_session_name.clone()).filter(|name| !name.is_empty()),
            duration_seconds: self.iam_assume_role_duration.unwrap_or(i32::MAX).min(SESSION_SECONDS_MAX),
        }))
    }

    /// What the unit asks for and a run of `tool` does not do. `command` is `apply` or `destroy`.
    pub(super) fn notices(&self, tool: &str, command: &str) -> Vec<Notice> {
        let block = &self.terraform;
        let has =
            |commands: &Option<Vec<String>>, wanted: &str| commands.iter().flatten().any(|one| one == wanted);
        let notice = |is_harmless: bool, what: &str| {
            let code = if is_harmless { UNUSED_SETTING } else { IGNORED_SETTING };
            Notice::warning(code, format!("The run ignores {what}"))
        };
        // Error handling acts only after a command has failed.
        let error_hooks = block.error_hook.keys().map(|name| notice(true, &format!("error_hook {name:?}")));
        let mut ignored = Vec::from_iter(error_hooks);
        ignored.extend(self.errors.map(|_| notice(true, "the errors block")));
        for (name, hook) in &block.after_hook {
            if hook.run_on_error == Some(true)
                && (has(&hook.commands, command) || has(&hook.commands, "plan"))
            {
                ignored.push(notice(true, &format!("run_on_error of after_hook {name:?}")));
            }
        }
        let binary = Path::new(&self.terraform_binary).file_name();
        if let Some(binary) = binary.filter(|binary| *binary != tool) {
            let what = format!("terraform_binary = {binary:?}: it uses {tool}, the workspace's tool");
            ignored.push(notice(false, &what));
        }
        let disabled =
            self.dependency.iter().filter(|(_, one)| !one.is_enabled() && one.mock_outputs.is_some());
        let constants = disabled.map(|(name, _)| {
            let summary =
                format!("The dependency {name:?} is disabled, so its mock_outputs are applied as constants");
            Notice::warning(DISABLED_DEPENDENCY, summary)
        });
        ignored.into_iter().chain(constants).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn with_dependency(enabled: Option<bool>, allowed: &Value) -> Rendered {
        let dependency = json!({
            "config_path": "../vpc", "enabled": enabled, "mock_outputs": { "id": "mock" },
            "mock_outputs_allowed_terraform_commands": allowed,
        });
        serde_json::from_value(json!({ "dependency": { "vpc": dependency } })).unwrap()
    }

    #[test]
    fn mocks_are_off_only_if_the_list_holds_nothing_but_the_marker() {
        for off in [json!([MARKER]), json!([MARKER, MARKER])] {
            assert_eq!(with_dependency(None, &off).require_no_mocks(), Ok(()));
        }
        for on in [json!(null), json!([]), json!([MARKER, "plan"])] {
            assert!(with_dependency(Some(true), &on).require_no_mocks().is_err(), "{on}");
        }
        let disabled = with_dependency(Some(false), &json!(null));
        assert_eq!(disabled.require_no_mocks(), Ok(()));
        assert_eq!(disabled.notices("tofu", "apply")[0].code, "disabled_dependency");
    }

    #[test]
    fn mocks_supply_skipped_outputs_and_what_a_merge_adds() {
        let outputs = json!({ "tags": { "value": { "team": null } } });
        let strategy = "mock_outputs_merge_strategy_with_state";
        for (setting, value, expected) in [
            ("skip", json!(false), ""),
            ("skip", json!(true), "id tags"),
            ("mock_outputs_merge_with_state", json!(true), "id"),
            (strategy, json!("shallow"), "id"),
            (strategy, json!("deep_map_only"), "id tags.env"),
        ] {
            let mocks = json!({ "id": 1, "tags": { "env": 1, "team": 1 } });
            let block = json!({ "config_path": "../vpc", "mock_outputs": mocks, setting: value });
            let dependency: Dependency = serde_json::from_value(block).unwrap();
            let found = dependency.mocked(outputs.as_object());
            assert_eq!(Vec::from_iter(found.iter().map(|keys| keys.join("."))).join(" "), expected);
            assert_eq!(dependency.mocked(Some(&Outputs::new())).len(), 2);
        }
    }

    #[test]
    fn settings_without_effect_are_named() {
        let rendered = json!({
            "terraform": { "error_hook": { "page": {} } },
            "errors": {}, "terraform_binary": "/bin/tofu", "iam_role": "arn", "iam_assume_role_duration": 7200,
        });
        let rendered: Rendered = serde_json::from_value(rendered).unwrap();
        let caveats = |tool| Vec::from_iter(rendered.notices(tool, "apply").iter().map(Notice::is_caveat));
        assert_eq!(caveats("tofu"), [false, false]);
        assert_eq!(caveats("terraform"), [false, false, true]);
        assert_eq!(rendered.role().unwrap().unwrap().duration_seconds, 3600);
    }

    #[test]
    fn an_exclude_block_without_no_run_holds_only_for_a_run_of_all_units() {
        for (condition, action, no_run, expected) in [
            (true, "Apply", true, [true, true]),
            (true, "all_except_output", false, [false, true]),
            (true, "destroy", true, [false, false]),
            (false, "all", true, [false, false]),
        ] {
            let block = json!({ "exclude": { "if": condition, "actions": [action], "no_run": no_run } });
            let rendered = Rendered::parse(&block.to_string()).unwrap();
            assert_eq!([false, true].map(|of_all| rendered.excludes("apply", of_all)), expected, "{block}");
        }
    }
}
