//! Custom workflows: finds their var files and backend file, and describes everything else that they change.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::shell;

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

/// The stages by name. A stage without `steps` has the built-in ones.
#[derive(Deserialize)]
pub(super) struct Workflow(BTreeMap<String, Stage>);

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
        extra_args: String,
    },
    Run(String),
    /// `text` is absent if a command computes it.
    Env {
        name: String,
        text: Option<String>,
    },
}

/// What a workflow means for a workspace.
#[derive(Default)]
pub(super) struct Translation {
    pub(super) var_files: Vec<String>,
    pub(super) backend_file: Option<String>,
    /// Each continues a sentence that starts with the workflow's name.
    pub(super) notes: Vec<String>,
    environment: BTreeMap<String, String>,
    /// The var files of each variable in [`ARGUMENT_VARIABLES`].
    inherited: [Vec<String>; 2],
    /// The var files of each plan command.
    plans: Vec<Vec<String>>,
    flags: BTreeSet<String>,
    /// The values of `-backend-config`. `None` stands for settings, and for computed or absolute paths.
    backend_files: BTreeSet<Option<String>>,
    has_computed_var_file: bool,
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
        let mut found = Translation { environment, ..Translation::default() };
        let (mut programs, mut names) = (BTreeSet::new(), BTreeSet::new());
        for stage in ["plan", "apply"] {
            let mut is_wrapped = false;
            for step in self.steps(stage).unwrap_or_default() {
                match step {
                    Step::BuiltIn { name, extra_args } => {
                        found.read_command(&shell::commands(extra_args).concat(), name == "plan");
                    }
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
                        for words in commands.iter().filter(|words| words.iter().any(|word| word == "plan")) {
                            found.read_command(words, stage == "plan");
                        }
                    }
                    Step::Env { name, text } => {
                        names.insert(name.clone());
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
        found.choose_backend_file(|file| !is_unit && exists(file));
        if is_unit {
            names.retain(|name| !WRAPPER_VARIABLES.contains(&name.as_str()));
            found.flags.retain(|flag| !WRAPPER_FLAGS.iter().any(|known| flag.contains(known)));
        }
        let others = self.0.keys().filter(|stage| !["plan", "apply"].contains(&stage.as_str())).cloned();
        let lists = [
            ("runs", programs, "which Plumbline does not run; see hooks"),
            ("sets", names, "which is not translated; add environment variables"),
            ("passes", std::mem::take(&mut found.flags), "which is not translated"),
            ("has the stage", others.collect(), "which is not translated"),
        ];
        for (verb, items, advice) in lists.into_iter().filter(|(_, items, _)| !items.is_empty()) {
            found.notes.push(format!("{verb} {}, {advice}", Vec::from_iter(items).join(", ")));
        }
        found.choose_var_files();
        if found.has_computed_var_file {
            found
                .notes
                .push("passes a var file whose path is computed or absolute; write a relative path, or add it to the workspace with --var-file".into());
        }
        found
    }

    fn steps(&self, stage: &str) -> Option<&[Step]> {
        self.0.get(stage)?.steps.as_deref()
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
            let written = self.read_arguments(&shell::commands(text.unwrap_or_default()).concat());
            if is_plan_stage {
                self.inherited[at] = self.expand(&written);
            }
        }
        match text.and_then(|text| shell::expand(text, &self.environment)) {
            Some(text) => self.environment.insert(name.to_owned(), text),
            None => self.environment.remove(name),
        };
    }

    /// Only a plan reads var files: an apply uses the saved plan.
    fn read_command(&mut self, words: &[String], is_plan: bool) {
        let written = self.read_arguments(words);
        if is_plan {
            let files = [self.inherited.concat(), self.expand(&written)].concat();
            self.plans.push(files);
        }
    }

    /// Records the flags that are not translated, and returns the var files as written.
    fn read_arguments(&mut self, words: &[String]) -> Vec<String> {
        let mut files = Vec::new();
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let Some(flag) = word.strip_prefix('-').map(|flag| flag.trim_start_matches('-')) else {
                continue;
            };
            let (flag, argument) =
                flag.split_once(['=', ' ']).map_or((flag, None), |(flag, rest)| (flag, Some(rest)));
            if flag == "var-file" {
                let file = argument.or_else(|| words.next().map(String::as_str));
                files.push(file.unwrap_or_default().to_owned());
            } else if flag == "backend-config" {
                let written = argument.or_else(|| words.next().map(String::as_str));
                let file = self.relative_path(written.unwrap_or_default());
                self.backend_files.insert(file.filter(|file| !file.contains('=')));
            } else if !NEUTRAL_FLAGS.contains(&flag) {
                self.flags.insert(format!("`-{flag}`"));
            }
        }
        files
    }

    fn expand(&mut self, written: &[String]) -> Vec<String> {
        let mut files = Vec::new();
        for file in written {
            match self.relative_path(file) {
                Some(file) => files.push(file),
                None => self.has_computed_var_file = true,
            }
        }
        files
    }

    /// `None` if the path is computed or absolute.
    fn relative_path(&self, written: &str) -> Option<String> {
        let file = shell::expand(written, &self.environment)
            .filter(|file| !file.is_empty() && !file.starts_with(['/', '~']))?;
        Some(Vec::from_iter(file.split('/').filter(|part| !matches!(*part, "" | "."))).join("/"))
    }

    /// An import sets one backend file, so none of several is chosen.
    fn choose_backend_file(&mut self, is_usable: impl Fn(&str) -> bool) {
        let files = Vec::from_iter(self.backend_files.iter().flatten());
        self.backend_file = match files[..] {
            [only] if is_usable(only) => Some(only.clone()),
            _ => None,
        };
        if self.backend_files.len() > usize::from(self.backend_file.is_some()) {
            let rest = self.backend_file.as_ref().map(|file| format!(" other than {file}"));
            self.flags.insert(format!("`-backend-config`{}", rest.unwrap_or_default()));
        }
    }

    /// The var files of different plans, as in the branches of an `if`, are never combined.
    fn choose_var_files(&mut self) {
        // A script may plan without a visible command.
        let longest = self.plans.iter().max_by_key(|files| files.len());
        let chosen = longest.cloned().unwrap_or_else(|| self.inherited.concat());
        // A command that only mentions a plan, such as `terraform show plan`, has just the inherited files.
        if !self.plans.iter().all(|files| chosen.starts_with(files)) {
            self.notes.push("plans with different var files; pass only the project's own, or set them on the workspace with --var-file".into());
            return;
        }
        for file in chosen {
            self.var_files.retain(|earlier| *earlier != file);
            self.var_files.push(file);
        }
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
                Ok(Self::Env { name, text: scalar(&body["value"]) })
            }
            "init" | "plan" | "show" | "policy_check" | "apply" | "import" | "state_rm" => {
                let arguments: Option<Vec<String>> = match &body["extra_args"] {
                    Value::Array(items) => items.iter().map(scalar).collect(),
                    Value::Null if body.is_null() || body.get("extra_args").is_some() => Some(Vec::new()),
                    _ => None,
                };
                // Atlantis joins the arguments and passes them to a shell.
                let extra_args =
                    arguments.ok_or("the step takes only extra_args, a list of arguments")?.join(" ");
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
