//! What a unit gives its module, and which programs it starts.

use crate::configurations::{Argument, Assigned, Program};
use crate::evaluation::{UNKNOWN, Value};

/// What a unit gives its module, and which programs it starts. Its texts can hold credentials.
#[derive(Default)]
pub struct Provisions {
    /// Its `inputs`, and the `TF_VAR_` variables of `extra_arguments`.
    pub inputs: Assigned,
    /// Whether it may set variables that are not in `inputs`.
    pub has_unknown_inputs: bool,
    /// The name and content of each file of a `generate` block. Unknown parts are U+FFFD.
    pub generated: Vec<(String, String)>,
    /// The programs of hooks and `run_cmd` that the standard executor image may lack.
    pub programs: Vec<(Program, &'static str)>,
    /// `iam_role`, if it is known.
    pub iam_role: Option<String>,
    /// The backend type of `remote_state`, if it is known.
    pub backend: Option<String>,
    /// The `profile` in the `config` of `remote_state`.
    pub backend_profile: Argument,
    /// The known texts in the `config` of `remote_state`.
    pub backend_settings: serde_json::Map<String, serde_json::Value>,
}

impl std::fmt::Debug for Provisions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Provisions").finish_non_exhaustive()
    }
}

impl Provisions {
    /// Adds one file of the merged configuration. Later ones win.
    pub(super) fn add(&mut self, layer: &Value) {
        if let Some(inputs) = layer.get("inputs") {
            self.has_unknown_inputs |= !matches!(inputs, Value::Map { is_open: false, .. });
            self.inputs.extend(inputs.members().map(|(name, value)| (name.clone(), literal(value))));
        }
        for (_, block) in members(layer.get("generate")) {
            let name = block.get("path").map(text).unwrap_or_default();
            self.generated.retain(|(other, _)| *other != name);
            self.generated.push((name, text(block.get("contents").unwrap_or(&Value::Error))));
        }
        for (_, block) in members(layer.get("terraform")).flat_map(|(_, blocks)| blocks.members()) {
            match block.get("execute") {
                Some(Value::List(words)) => self.add_command(words, "a Terragrunt hook"),
                Some(_) => self.programs.push((Program::Unknown, "a Terragrunt hook")),
                None => {}
            }
            let mut arguments = block.get("arguments").into_iter().flat_map(Value::texts);
            self.has_unknown_inputs |= arguments.any(|word| word == "-var" || word.starts_with("-var="));
            let named = members(block.get("env_vars")).filter_map(|(name, _)| name.strip_prefix("TF_VAR_"));
            self.inputs.extend(named.map(|name| (name.to_owned(), None)));
        }
        let known = |value: &Value| value.known().map(str::to_owned);
        self.iam_role = layer.get("iam_role").map_or(self.iam_role.take(), known);
        let backend = layer.get("remote_state").and_then(|block| block.get("backend"));
        self.backend = backend.map_or(self.backend.take(), known);
        if let Some(config) = layer.get("remote_state").and_then(|block| block.get("config")) {
            let settings = config.members().filter_map(|(name, value)| Some((name.clone(), literal(value)?)));
            self.backend_settings = settings.collect();
            self.backend_profile = Argument::new(config.get("profile").map(text));
        }
    }

    pub(super) fn add_command(&mut self, words: &[Value], origin: &'static str) {
        let words =
            Vec::from_iter(words.iter().map(text).skip_while(|word| word.starts_with("--terragrunt-")));
        let programs = Program::of_arguments(|index| words.get(index.parse::<usize>().ok()?).cloned());
        self.programs.extend(programs.into_iter().map(|program| (program, origin)));
    }
}

fn members(value: Option<&Value>) -> impl Iterator<Item = (&String, &Value)> {
    value.into_iter().flat_map(Value::members)
}

fn text(value: &Value) -> String {
    value.as_text().replace(UNKNOWN, "\u{fffd}")
}

fn literal(value: &Value) -> Option<serde_json::Value> {
    value.known().map(|text| text.replace("${", "$${").into())
}
