//! Collects the stacks' required variables, and the decisions about states that no check or upload has made.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_core::targets::discovery::{NeedInput, NeededState, NeededVariable};
use serde_json::{Value, json};

use super::InitArgs;
use super::questions::{Questions, prompt};
use super::stacks::Stack;
use crate::app::App;
use crate::commands::runs;
use crate::failure::Usage;

pub(super) const STATE_CHOICES: [&str; 3] = ["keep", "later", "empty"];

pub(super) struct Answers<'a> {
    args: &'a InitArgs,
    /// The values of `--secret-var`.
    exported: BTreeMap<String, String>,
    /// The variables of flags that no stack has needed so far.
    unused: BTreeSet<String>,
    /// The last value that was typed, by name and secrecy. It is only a default, because environments differ.
    typed: BTreeMap<(String, bool), String>,
}

impl<'a> Answers<'a> {
    pub(super) fn new(args: &'a InitArgs) -> anyhow::Result<Self> {
        let exported = args.exported_names.iter().map(|name| runs::secret("--secret-var", name));
        let exported = exported.collect::<anyhow::Result<BTreeMap<_, _>>>()?;
        let unused = exported.keys().chain(args.vars.iter().map(|(name, _)| name)).cloned().collect();
        Ok(Self { args, exported, unused, typed: BTreeMap::new() })
    }

    pub(super) fn collect(
        mut self,
        app: &App,
        questions: &mut Questions,
        stacks: &mut [Stack],
    ) -> anyhow::Result<()> {
        self.states(questions, stacks)?;
        for stack in stacks.iter_mut().filter(|stack| stack.is_answerable()) {
            for input in stack.inputs() {
                let NeedInput::Variable(variable) = &input else { continue };
                if !variable.is_environment
                    && !self.has_flag(&variable.name)
                    && stack.uploads.value(&variable.name).is_some()
                {
                    stack.resolve(&input);
                } else if let Some(body) = self.variable(questions, &stack.name, variable)? {
                    stack.variables.push(body);
                    stack.resolve(&input);
                }
            }
        }
        // One stack suffices for a first plan. The needs of the others are listed after it.
        if stacks.iter().any(Stack::is_complete) {
            questions.missing.clear();
        }
        let unused = self.unused.iter().map(|name| {
            format!("{name} was not set, because no stack lacks a value for it. Use `plumb var set`.")
        });
        app.screen.warn_all(unused);
        Ok(())
    }

    /// One question for the backends that can be kept, and one for the others.
    fn states(&self, questions: &mut Questions, stacks: &mut [Stack]) -> anyhow::Result<()> {
        let mut open = BTreeMap::<bool, Vec<_>>::new();
        for stack in stacks.iter_mut().filter(|stack| stack.is_answerable()) {
            let Some(state) = stack.needed_state() else { continue };
            let is_checked = stack.checked().is_some_and(|status| state.can_keep || status != "unchecked");
            if stack.uploads.tfstate.is_some() {
                stack.resolve(&NeedInput::State(state));
            } else if is_checked || !stack.uploads.backend_config.is_empty() {
                keep(stack, state);
            } else {
                open.entry(state.can_keep).or_default().push((stack, state));
            }
        }
        for (can_keep, group) in open {
            let places = String::from_iter(group.iter().map(|(stack, _)| {
                let place = stack.candidate["backend"]["location"].as_str().unwrap_or("another location");
                format!("{} has its state in {place}.\n", stack.name)
            }));
            let (start, choices) = if can_keep {
                ("`keep` it there, adopt", &STATE_CHOICES[..])
            } else {
                ("Adopt", &STATE_CHOICES[1..])
            };
            let question =
                format!("{places}{start} it `later`, or start `empty` (only if nothing is deployed)?");
            let choice = questions.choose(&question, ("--state", self.args.state.as_deref()), choices)?;
            for (stack, state) in group {
                match choice.as_deref() {
                    Some("keep") if can_keep => keep(stack, state),
                    Some("empty") => {
                        stack.starts_empty = true;
                        stack.resolve(&NeedInput::State(state));
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }

    fn has_flag(&self, name: &str) -> bool {
        self.exported.contains_key(name) || self.args.vars.iter().any(|(key, _)| key == name)
    }

    fn variable(
        &mut self,
        questions: &mut Questions,
        stack: &str,
        variable: &NeededVariable,
    ) -> anyhow::Result<Option<Value>> {
        let NeededVariable { name, is_environment, mut is_secret, is_hcl } = variable.clone();
        self.unused.remove(&name);
        let argument = self.args.vars.iter().rfind(|(key, _)| *key == name);
        let value = match (self.exported.get(&name), argument) {
            (_, Some(_)) if is_secret => {
                return Err(Usage::error(format!(
                    "{name} is a secret, and other users of this machine can see arguments; export it and pass --secret-var {name}"
                )));
            }
            (Some(value), _) | (None, Some((_, value))) => Some(value.clone()),
            (None, None) => self.ask(questions, stack, variable)?,
        };
        let category = if is_environment { "env" } else { "terraform" };
        is_secret |= self.exported.contains_key(&name);
        Ok(value.map(|value| json!({ "key": name, "value": value, "category": category, "is_hcl": is_hcl, "is_secret": is_secret })))
    }

    fn ask(
        &mut self,
        questions: &mut Questions,
        stack: &str,
        variable: &NeededVariable,
    ) -> anyhow::Result<Option<String>> {
        let NeededVariable { name, is_secret, is_hcl, .. } = variable;
        let question = format!("{stack}: value of {name}{}", if *is_hcl { " (HCL)" } else { "" });
        let flag = if *is_secret { format!("--secret-var {name}") } else { format!("--var {name}=VALUE") };
        if !questions.can_ask(&question, &flag) {
            return Ok(None);
        }
        let key = (name.clone(), *is_secret);
        let answer = match (is_secret, self.typed.get(&key)) {
            (true, Some(_)) => questions.hidden_or(&question, "Enter repeats the last value")?,
            (true, None) => questions.hidden(&question)?,
            (false, last) => prompt(&question, last.map_or("Enter skips", String::as_str))?,
        };
        self.typed.extend(answer.map(|value| (key.clone(), value)));
        Ok(self.typed.get(&key).cloned())
    }
}

fn keep(stack: &mut Stack, state: NeededState) {
    let checked = stack.candidate["variant"]["backend_config"].as_object().into_iter().flatten();
    let checked = checked.filter_map(|(name, value)| Some(format!("{name}={}", value.as_str()?)));
    let config = Vec::from_iter(
        state.backend_file.iter().cloned().chain(checked).chain(stack.uploads.backend_config.clone()),
    );
    stack.candidate["state_mode"] = json!("external");
    // Otherwise the import completes the backend block.
    if stack.is_imported() || !stack.uploads.backend_config.is_empty() {
        stack.settings.extend((!config.is_empty()).then(|| ("backend_config".to_owned(), json!(config))));
        stack.settings.insert("state_mode".into(), json!("external"));
    }
    if !stack.lacks_account {
        stack.resolve(&NeedInput::State(state));
    }
}
