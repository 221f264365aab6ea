//! Custom workflows: finds the values and the state that they select, and describes everything else that they change.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{Values, shell};
use crate::states::locations::is_public_setting;
use crate::variables::environment::INPUT_PREFIX;

/// Flags that do not change what is planned or applied.
const NEUTRAL_FLAGS: [&str; 8] =
    ["auto-approve", "compact-warnings", "input", "lock", "lock-timeout", "no-color", "out", "reconfigure"];

/// What a workflow sets only to run Terragrunt unattended. A flag can also have the prefix `terragrunt-`.
const WRAPPER_VARIABLES: [&str; 5] = [
    "TERRAGRUNT_TFPATH",
    "TERRAGRUNT_NON_INTERACTIVE",
    "TG_TF_PATH",
    "TG_NON_INTERACTIVE",
    "TF_IN_AUTOMATION",
];
const WRAPPER_FLAGS: [&str; 4] = ["non-interactive", "no-color", "log-level", "`-`"];

/// Terraform puts the arguments of these variables, in this order, before those of the command line.
const ARGUMENT_VARIABLES: [&str; 2] = ["TF_CLI_ARGS_plan", "TF_CLI_ARGS"];

const WORKSPACE_VARIABLE: &str = "TF_WORKSPACE";

const AMBIGUOUS_ARGUMENT: &str = "has extra_args with spaces, quotes or shell operators, which Atlantis passed through a shell \
                                  before 0.48; check their values in the plan";

/// A stage without `steps` has the built-in ones.
#[derive(Deserialize)]
pub(super) struct Workflow {
    plan: Option<Stage>,
    apply: Option<Stage>,
    /// They are not translated, so a step that Atlantis adds to them cannot make the file invalid.
    #[serde(flatten)]
    other_stages: BTreeMap<String, IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Stage {
    steps: Option<Vec<Step>>,
}

#[derive(Deserialize)]
#[serde(try_from = "Value")]
enum Step {
    BuiltIn {
        name: String,
        extra_args: Vec<String>,
    },
    Run(String),
    /// `text` is absent if a command computes it.
    Env {
        name: String,
        text: Option<String>,
    },
}

/// What a plan command gets, with a name and a value.
#[derive(Clone, PartialEq)]
enum Input {
    File(String),
    Variable(String, String),
    Environment(String, String),
}

/// What a workflow means for a workspace.
#[derive(Default)]
pub(super) struct Translation {
    pub(super) var_files: Vec<String>,
    pub(super) backend_file: Option<String>,
    pub(super) backend_settings: BTreeMap<String, String>,
    pub(super) workspace: Option<String>,
    pub(super) values: Values,
    /// Each continues a sentence that starts with the workflow's name.
    pub(super) notes: Vec<String>,
    /// Terragrunt decides about the values and the state of a unit.
    is_unit: bool,
    environment: BTreeMap<String, String>,
    /// The variables of `env` steps that Terraform reads.
    exported: BTreeMap<String, String>,
    /// The inputs of each variable in [`ARGUMENT_VARIABLES`].
    inherited: [Vec<Input>; 2],
    /// The inputs of each plan command.
    plans: Vec<Vec<Input>>,
    flags: BTreeSet<String>,
    /// The values of `-backend-config`. `None` stands for those that are computed, absolute or secret.
    backend_configs: BTreeSet<Option<String>>,
    has_computed_var_file: bool,
    has_ambiguous_argument: bool,
}

impl Workflow {
    /// Whether it plans with Atlantis's built-in step.
    pub(super) fn has_plan_step(&self) -> bool {
        self.has_built_in("plan")
    }

    /// `environment` has the variables that Atlantis sets for every step.
    /// For a Terragrunt unit, the steps that run and configure Terragrunt need no note: every run does that.
    pub(super) fn translate(
        &self,
        environment: &[(&str, &str)],
        exists: impl Fn(&str) -> bool,
    ) -> Translation {
        let is_unit = exists(crate::terragrunt::UNIT_FILE);
        let environment = environment.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect();
        let mut found = Translation { environment, is_unit, ..Translation::default() };
        let (mut programs, mut names) = (BTreeSet::new(), BTreeSet::new());
        for stage in ["plan", "apply"] {
            let mut is_wrapped = false;
            for step in self.steps(stage).unwrap_or_default() {
                match step {
                    Step::BuiltIn { name, extra_args } => found.read_extra_args(extra_args, name == "plan"),
                    Step::Run(script) => {
                        let commands = shell::commands(script);
                        let run = Vec::from_iter(commands.iter().filter_map(|words| shell::program(words)));
                        programs.extend(run.is_empty().then(|| "a script".to_owned()));
                        let is_wrapper = |program: &str| is_unit && program.ends_with("terragrunt");
                        is_wrapped |= commands.iter().any(|words| {
                            shell::program(words).is_some_and(is_wrapper)
                                && words.iter().any(|word| word == stage)
                        });
                        let others = run.iter().filter(|program| !is_wrapper(program));
                        programs.extend(others.map(|program| format!("`{program}`")));
                        for words in &commands {
                            let has = |command: &str| words.iter().any(|word| word == command);
                            let is_tool =
                                |program: &str| program.contains("terraform") || program.contains("tofu");
                            if has("plan") || (has("init") && shell::program(words).is_some_and(is_tool)) {
                                found.read_command(words, stage == "plan" && has("plan"));
                            }
                        }
                    }
                    Step::Env { name, text } => {
                        // The arguments in such a variable get notes of their own.
                        let is_read = text.is_some() && ARGUMENT_VARIABLES.contains(&name.as_str());
                        names.extend((!is_read).then(|| name.clone()));
                        found.set(name, text.as_deref(), stage == "plan");
                    }
                }
            }
            if !is_wrapped && !self.has_built_in(stage) {
                found
                    .notes
                    .push(format!("replaces or omits the {stage} step; Plumbline runs a plain {stage}"));
            }
        }
        found.choose_backend(|file| !is_unit && exists(file));
        let has_one_plan = found.choose_inputs();
        names.retain(|name| {
            !(found.values.environment.contains_key(name)
                || name == WORKSPACE_VARIABLE && found.workspace.is_some())
        });
        if names.remove(WORKSPACE_VARIABLE) {
            found.notes.push(format!(
                "sets {WORKSPACE_VARIABLE}, which is not translated; check the Terraform workspace"
            ));
        }
        if is_unit {
            names.retain(|name| !WRAPPER_VARIABLES.contains(&name.as_str()));
            found.flags.retain(|flag| !WRAPPER_FLAGS.iter().any(|known| flag.contains(known)));
        }
        let others = self.other_stages.keys().cloned();
        let lists = [
            ("runs", programs, "which Plumbline does not run; see hooks"),
            ("sets", names, "which is not translated; add environment variables"),
            ("passes", std::mem::take(&mut found.flags), "which is not translated"),
            ("has the stage", others.collect(), "which is not translated"),
        ];
        for (verb, items, advice) in lists.into_iter().filter(|(_, items, _)| !items.is_empty()) {
            found.notes.push(format!("{verb} {}, {advice}", Vec::from_iter(items).join(", ")));
        }
        if !has_one_plan {
            found.notes.push("plans with different var files or values; pass only the project's own, or set them on the workspace with --var-file".into());
        }
        if found.has_computed_var_file {
            found
                .notes
                .push("passes a var file whose path is computed or absolute; write a relative path, or add it to the workspace with --var-file".into());
        }
        found.notes.extend(found.has_ambiguous_argument.then(|| AMBIGUOUS_ARGUMENT.to_owned()));
        found
    }

    fn steps(&self, stage: &str) -> Option<&[Step]> {
        let stage = if stage == "plan" { &self.plan } else { &self.apply };
        stage.as_ref()?.steps.as_deref()
    }

    fn has_built_in(&self, stage: &str) -> bool {
        let is_own = |step: &Step| matches!(step, Step::BuiltIn { name, .. } if name == stage);
        self.steps(stage).is_none_or(|steps| steps.iter().any(is_own))
    }
}

impl Translation {
    /// A variable of the apply stage does not reach the plan.
    fn set(&mut self, name: &str, text: Option<&str>, is_plan_stage: bool) {
        if let Some(at) = ARGUMENT_VARIABLES.iter().position(|known| *known == name) {
            let inputs =
                self.read_arguments(&shell::commands(text.unwrap_or_default()).concat(), is_plan_stage);
            if is_plan_stage {
                self.inherited[at] = inputs;
            }
        }
        // Atlantis passes the value of an `env` step as it is.
        match text.filter(|text| name != WORKSPACE_VARIABLE || !text.contains('$')) {
            _ if !is_plan_stage || !self.reads(name) => None,
            Some(text) => self.exported.insert(name.to_owned(), text.to_owned()),
            None => {
                self.values.computed.extend(name.strip_prefix(INPUT_PREFIX).map(str::to_owned));
                self.exported.remove(name)
            }
        };
        match text.and_then(|text| shell::expand(text, &self.environment)) {
            Some(text) => self.environment.insert(name.to_owned(), text),
            None => self.environment.remove(name),
        };
    }

    /// Whether an environment variable is translated.
    fn reads(&self, name: &str) -> bool {
        !self.is_unit && (name.starts_with(INPUT_PREFIX) || name == WORKSPACE_VARIABLE)
    }

    /// What every plan command gets.
    fn implied(&self) -> Vec<Input> {
        let exported =
            self.exported.iter().map(|(name, text)| Input::Environment(name.clone(), text.clone()));
        exported.chain(self.inherited.concat()).collect()
    }

    fn read_extra_args(&mut self, entries: &[String], is_plan: bool) {
        let mut words = Vec::new();
        for (arguments, is_ambiguous) in entries.iter().map(|entry| shell::arguments(entry)) {
            words.extend(arguments);
            self.has_ambiguous_argument |= is_ambiguous;
        }
        self.read_command(&words, is_plan);
    }

    /// Only a plan reads inputs: an apply uses the saved plan.
    fn read_command(&mut self, words: &[String], is_plan: bool) {
        let own = self.read_arguments(words, is_plan);
        if is_plan {
            self.plans.push([self.implied(), own].concat());
        }
    }

    /// Records the flags that are not translated, and returns the inputs.
    fn read_arguments(&mut self, words: &[String], is_plan: bool) -> Vec<Input> {
        let mut inputs = Vec::new();
        for word in words.iter().take_while(|word| word.contains('=') && !word.starts_with('-')) {
            let name = word.split('=').next().unwrap_or_default();
            match self.assignment(word) {
                _ if !is_plan || !self.reads(name) => {}
                Some((name, text)) => inputs.push(Input::Environment(name, text)),
                None => {
                    self.values.computed.extend(name.strip_prefix(INPUT_PREFIX).map(str::to_owned));
                    self.flags.insert(name.to_owned());
                }
            }
        }
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let Some(flag) = word.strip_prefix('-').map(|flag| flag.trim_start_matches('-')) else {
                continue;
            };
            let (flag, written) =
                flag.split_once(['=', ' ']).map_or((flag, None), |(flag, rest)| (flag, Some(rest)));
            let mut argument = || written.or_else(|| words.next().map(String::as_str)).unwrap_or_default();
            match flag {
                "var-file" => match self.relative_path(argument()) {
                    Some(file) => inputs.push(Input::File(file)),
                    None => self.has_computed_var_file |= is_plan,
                },
                "var" => {
                    let written = argument();
                    match self.assignment(written) {
                        Some((name, text)) => inputs.push(Input::Variable(name, text)),
                        None => {
                            let name =
                                written.split_once('=').map(|(name, _)| name.trim_matches(['"', '\'']));
                            let name =
                                name.filter(|name| name.chars().all(|c| c.is_alphanumeric() || c == '_'));
                            self.values
                                .computed
                                .extend(name.filter(|_| is_plan && !self.is_unit).map(str::to_owned));
                            self.flags.insert(name.map_or("`-var`".into(), |name| format!("`-var {name}`")));
                        }
                    }
                }
                "upgrade" if written == Some("false") => {}
                "backend-config" => {
                    let written = argument();
                    let setting =
                        self.assignment(written).filter(|(name, text)| is_public_setting(name, text));
                    let file = self.relative_path(written).filter(|file| !file.contains('='));
                    self.backend_configs
                        .insert(file.or(setting.map(|(name, text)| format!("{name}={text}"))));
                }
                _ if NEUTRAL_FLAGS.contains(&flag) => {}
                _ => _ = self.flags.insert(format!("`-{flag}`")),
            }
        }
        inputs
    }

    /// Reads `NAME=VALUE`. `None` if it is computed. In Atlantis, `DIR` is an absolute path.
    fn assignment(&self, written: &str) -> Option<(String, String)> {
        let is_known = !self.is_unit && !written.contains("$DIR") && !written.contains("${DIR}");
        let text = shell::expand(written, &self.environment).filter(|_| is_known)?;
        text.split_once('=').map(|(name, text)| (name.to_owned(), text.to_owned()))
    }

    /// `None` if the path is computed or absolute.
    fn relative_path(&self, written: &str) -> Option<String> {
        let file = shell::expand(written, &self.environment)
            .filter(|file| !file.is_empty() && !file.starts_with(['/', '~']))?;
        Some(Vec::from_iter(file.split('/').filter(|part| !matches!(*part, "" | "."))).join("/"))
    }

    /// An import sets one backend file and one value of each setting, so none of several is chosen.
    fn choose_backend(&mut self, is_usable: impl Fn(&str) -> bool) {
        let all = self.backend_configs.iter().flatten();
        self.backend_file = match Vec::from_iter(all.clone().filter(|one| !one.contains('=')))[..] {
            [only] if is_usable(only) => Some(only.clone()),
            _ => None,
        };
        let settings = Vec::from_iter(all.filter_map(|one| one.split_once('=')));
        let is_single = |name: &str| settings.iter().filter(|(other, _)| *other == name).count() == 1;
        let single = settings.iter().filter(|(name, _)| is_single(name));
        self.backend_settings = single.map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
        let chosen = Vec::from_iter(self.backend_file.iter().chain(self.backend_settings.keys()).cloned());
        if self.backend_configs.len() > chosen.len() {
            let rest = (!chosen.is_empty()).then(|| format!(" other than {}", chosen.join(" and ")));
            self.flags.insert(format!("`-backend-config`{}", rest.unwrap_or_default()));
        }
    }

    /// The inputs of different plans, as in the branches of an `if`, are never combined: the result is then `false`.
    fn choose_inputs(&mut self) -> bool {
        // A script may plan without a visible command.
        let longest = self.plans.iter().max_by_key(|inputs| inputs.len());
        let chosen = longest.cloned().unwrap_or_else(|| self.implied());
        // A command that only mentions a plan, such as `terraform show plan`, has just the implied inputs.
        if !self.plans.iter().all(|inputs| chosen.starts_with(inputs)) {
            return false;
        }
        for input in chosen {
            match input {
                Input::File(file) => {
                    self.values.precede(&file);
                    self.var_files.retain(|earlier| *earlier != file);
                    self.var_files.push(file);
                }
                Input::Variable(name, text) => _ = self.values.variables.insert(name, (text, Vec::new())),
                Input::Environment(name, text) if name == WORKSPACE_VARIABLE => self.workspace = Some(text),
                Input::Environment(name, text) => _ = self.values.environment.insert(name, text),
            }
        }
        true
    }
}

impl TryFrom<Value> for Step {
    type Error = &'static str;

    fn try_from(step: Value) -> Result<Self, Self::Error> {
        let (name, body) = match &step {
            Value::String(name) => (name, &Value::Null),
            Value::Object(keys) if keys.len() == 1 => keys.iter().next().expect("there is one key"),
            _ => return Err("a step must be a name or a mapping with one key; check the indentation"),
        };
        match name.as_str() {
            "run" | "multienv" => scalar(body)
                .or_else(|| scalar(&body["command"]))
                .map(Self::Run)
                .ok_or("the step needs a command"),
            "env" => {
                let name = scalar(&body["name"]).ok_or("an env step needs a name")?;
                // YAML has already turned 1.10 into 1.1.
                Ok(Self::Env { name, text: scalar(&body["value"]).filter(|_| !body["value"].is_f64()) })
            }
            "init" | "plan" | "show" | "policy_check" | "apply" | "import" | "state_rm" => {
                let arguments: Option<Vec<String>> = match &body["extra_args"] {
                    Value::Array(items) => items.iter().map(scalar).collect(),
                    Value::Null if body.is_null() || body.get("extra_args").is_some() => Some(Vec::new()),
                    _ => None,
                };
                let extra_args = arguments.ok_or("the step takes only extra_args, a list of arguments")?;
                Ok(Self::BuiltIn { name: name.clone(), extra_args })
            }
            _ => Err("unknown step; use a built-in step such as init, plan or apply, or run or env"),
        }
    }
}

fn scalar(node: &Value) -> Option<String> {
    match node {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(node.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}
