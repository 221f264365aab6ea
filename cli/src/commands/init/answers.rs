//! Collects what the stacks need from flags and questions, and stores it after the import.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use plumbline_core::targets::discovery::{NeedInput, NeededAccount, NeededState, NeededVariable};
use serde_json::{Value, json};

use super::accounts::Accounts;
use super::questions::Questions;
use super::stacks::Stack;
use super::{InitArgs, PLANS_MAX};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::variables::{Owner, checks};
use crate::commands::{runs, workspaces};
use crate::failure::Usage;

pub(super) const STATE_CHOICES: [&str; 3] = ["keep", "later", "empty"];

/// One write to a workspace.
enum Answer {
    Variable(Value),
    Settings(Value),
    EmptyState,
}

pub(super) struct Answers<'a> {
    app: &'a App,
    args: &'a InitArgs,
    /// The values of `--secret-var`.
    exported: BTreeMap<String, String>,
    /// The variables of flags that no stack has needed so far.
    unused: BTreeSet<String>,
    accounts: Accounts,
    /// In the order of the stacks.
    all: Vec<Vec<Answer>>,
}

impl<'a> Answers<'a> {
    pub(super) fn new(app: &'a App, args: &'a InitArgs) -> anyhow::Result<Self> {
        let exported = args.exported_names.iter().map(|name| runs::secret("--secret-var", name));
        let exported = exported.collect::<anyhow::Result<BTreeMap<_, _>>>()?;
        let unused = exported.keys().chain(args.vars.iter().map(|(name, _)| name)).cloned().collect();
        Ok(Self { app, args, exported, unused, accounts: Accounts::default(), all: Vec::new() })
    }

    /// Flags apply to every stack. Questions are only about those that would be planned.
    pub(super) async fn collect(
        &mut self,
        questions: &mut Questions,
        stacks: &[Stack],
    ) -> anyhow::Result<()> {
        let (mut asked, mut is_any_complete) = (0, false);
        for stack in stacks {
            questions.is_muted = self.args.no_plan || !stack.is_answerable || asked >= PLANS_MAX;
            asked += usize::from(!questions.is_muted);
            let answers = self.ask(questions, stack).await?;
            is_any_complete |= stack.is_answerable && answers.iter().all(Option::is_some);
            self.all.push(answers.into_iter().flatten().collect());
        }
        questions.is_muted = false;
        // One stack suffices for a first plan. The needs of the others are listed after it.
        if is_any_complete {
            questions.missing.clear();
        }
        let unused = self.unused.iter().map(|name| {
            format!("{name} was not set, because no stack lacks a value for it. Use `plumb var set`.")
        });
        runs::warn(&self.app.screen, unused);
        Ok(())
    }

    /// Returns whether there was anything to store.
    pub(super) async fn store(self, stacks: &[Stack]) -> anyhow::Result<bool> {
        let has_answers = self.all.iter().any(|answers| !answers.is_empty());
        self.accounts.register(self.app).await?;
        for (stack, answers) in stacks.iter().zip(self.all) {
            let Some(id) = &stack.workspace_id else { continue };
            for answer in answers {
                let stored = Box::pin(store_answer(self.app, id, answer)).await;
                let done = stored.with_context(|| format!("cannot set up {}", stack.name))?;
                self.app.screen.note(&format!("{}: {done}", stack.name));
            }
        }
        Ok(has_answers)
    }

    /// `None` for each need that remains.
    async fn ask(&mut self, questions: &mut Questions, stack: &Stack) -> anyhow::Result<Vec<Option<Answer>>> {
        let (mut answers, mut accounts) = (Vec::new(), BTreeMap::<&String, &NeededAccount>::new());
        for input in &stack.inputs {
            match input {
                NeedInput::Variable(variable) => {
                    answers.push(self.variable(questions, &stack.name, variable)?)
                }
                NeedInput::Account(account) => accounts.extend([(&account.cloud, account)]),
                NeedInput::State(state) => {
                    let choice = self.state_choice(questions, stack, state)?;
                    // Without a choice, the error also names the accounts that the default needs.
                    if state.can_keep
                        && choice.as_deref().map_or(!questions.is_muted, |choice| choice == "keep")
                    {
                        accounts.extend(state.accounts.iter().map(|account| (&account.cloud, account)));
                    }
                    answers.push(match choice.as_deref() {
                        Some("keep") if state.can_keep => {
                            let files = state.backend_file.as_ref().map(|file| [file]);
                            Some(Answer::Settings(
                                json!({ "state_mode": "external", "backend_config": files }),
                            ))
                        }
                        Some("empty") => Some(Answer::EmptyState),
                        _ => None,
                    });
                }
            }
        }
        for account in accounts.into_values() {
            let link = self.accounts.ask((self.app, self.args), questions, &stack.name, account).await?;
            answers.push(link.map(Answer::Settings));
        }
        Ok(answers)
    }

    fn state_choice(
        &self,
        questions: &mut Questions,
        stack: &Stack,
        state: &NeededState,
    ) -> anyhow::Result<Option<String>> {
        let place = stack.candidate["backend"]["location"].as_str().unwrap_or("another location");
        let (keep, choices) = match state.can_keep {
            true => ("`keep` it there, ", &STATE_CHOICES[..]),
            false => ("", &STATE_CHOICES[1..]),
        };
        let question = format!(
            "{} has its state in {place}: {keep}adopt it `later`, or start `empty` (only if nothing is deployed)?",
            stack.name
        );
        questions.choose(&question, ("--state", self.args.state.as_deref()), choices)
    }

    fn variable(
        &mut self,
        questions: &mut Questions,
        stack: &str,
        variable: &NeededVariable,
    ) -> anyhow::Result<Option<Answer>> {
        let name = &variable.name;
        self.unused.remove(name);
        let question = format!("{stack}: value of {name}{}", if variable.is_hcl { " (HCL)" } else { "" });
        let (exported, secret_flag) = (self.exported.get(name), format!("--secret-var {name}"));
        let value = match (exported, self.args.vars.iter().rfind(|(key, _)| key == name)) {
            (_, Some(_)) if variable.is_secret => {
                return Err(Usage::error(format!(
                    "{name} is a secret, and other users of this machine can see arguments; export it and pass {secret_flag}"
                )));
            }
            (Some(value), _) | (None, Some((_, value))) => Some(value.clone()),
            (None, None) if !variable.is_secret => {
                questions.text(&question, &format!("--var {name}=VALUE"), None)?
            }
            (None, None) if questions.can_ask(&question, &secret_flag) => questions.hidden(&question)?,
            (None, None) => None,
        };
        let category = if variable.is_environment { "env" } else { "terraform" };
        let is_secret = variable.is_secret || exported.is_some();
        Ok(value.map(|value| {
            Answer::Variable(json!({
                "key": name, "value": value, "category": category, "is_hcl": variable.is_hcl, "is_secret": is_secret,
            }))
        }))
    }
}

/// Returns what it did.
async fn store_answer(app: &App, id: &str, answer: Answer) -> anyhow::Result<String> {
    match answer {
        Answer::Variable(mut body) => {
            for advice in checks::check(app, &Owner::Workspace(id.to_owned()), vec![body.clone()]).await? {
                if let Some(wrong) = advice.warnings.iter().find(|warning| warning.code == "wrong_type") {
                    anyhow::bail!("{}: {}", body["key"], wrong.message);
                }
                if advice.is_secret {
                    body["is_secret"] = true.into();
                }
            }
            let done = format!(
                "set the {} {}",
                if body["is_secret"] == true { "secret" } else { "variable" },
                body["key"]
            );
            app.client.call(routes::CREATE_WORKSPACE_VARIABLE, [id]).body(body).creates(None).send().await?;
            Ok(done)
        }
        Answer::Settings(body) => {
            let fields = given(body);
            let changes = Vec::from_iter(fields.iter().map(|(name, value)| format!("{name} to {value}")));
            let current = workspaces::get(app, id).await?;
            let call = app.client.call(routes::UPDATE_WORKSPACE, [id]).if_match(&current).body(fields.into());
            workspaces::writes::report(app, call.send().await?)?;
            Ok(format!("set {}", changes.join(", ")))
        }
        Answer::EmptyState => {
            let file = tempfile::NamedTempFile::new()?;
            workspaces::adopt::store_empty(app, id, file.path()).await?;
            Ok("stored an empty state, so an apply creates every resource".to_owned())
        }
    }
}
