//! Copies the variables of a workspace or a variable set. It deletes none, and never replaces a secret.

use plumbline_core::formats::variables::environment::{check_name, is_token_for};
use plumbline_core::targets::variables::{check_room, hcl, size_of};
use serde_json::{Value, json};

use super::hcp::Object;
use super::journal::Field;
use super::report::Notes;
use super::secrets::{VARIABLE_SETS, WORKSPACES};
use super::settings::{PLAN_ARGUMENTS, var_files};
use super::{Migration, checks};
use crate::api::routes;
use crate::api::views::Variable;

/// What is compared instead of a secret's value, which neither side returns.
const SECRET: &str = "secret";

#[derive(Clone, Copy)]
pub(super) enum Owner {
    Workspace,
    Set,
}

/// What an owner's variables count toward its limits, without the stored secrets' values, which are unknown.
#[derive(Clone, Copy)]
struct Usage {
    count: i64,
    bytes: i64,
}

impl Usage {
    fn with(self, key: &str, value: &str) -> Self {
        Self { count: self.count + 1, bytes: self.bytes + size_of(key, value.len()) }
    }

    fn add(&mut self, key: &str, value: &str) -> anyhow::Result<()> {
        let after = self.with(key, value);
        check_room(after.count, after.bytes)?;
        *self = after;
        Ok(())
    }
}

impl Migration<'_> {
    /// `id` is the owner's ID in Plumbline, or empty if a dry run would create it. `name` is its name in the source.
    pub(super) async fn copy_variables(
        &mut self,
        owner: Owner,
        (id, name): (&str, &str),
        variables: &[Object],
        notes: &mut Notes,
    ) -> anyhow::Result<()> {
        let list = match owner {
            Owner::Workspace => routes::LIST_WORKSPACE_VARIABLES,
            Owner::Set => routes::LIST_SET_VARIABLES,
        };
        let mut stored: Vec<Variable> =
            if id.is_empty() { Vec::new() } else { self.app.client.call(list, [id]).all().await? };
        let mut usage = Usage { count: 0, bytes: 0 };
        for it in &stored {
            usage = usage.with(&it.key, it.value.as_deref().unwrap_or_default());
        }
        for variable in variables {
            let (category, key) = (variable.text("category"), variable.text("key"));
            if category == "env" && PLAN_ARGUMENTS.contains(&key) && !variable.is("sensitive") {
                let (_, has_others) = var_files(variable.text("value"));
                notes
                    .not_copied
                    .extend(has_others.then(|| format!("the arguments in {key} other than -var-file")));
                continue;
            }
            if let Some(reason) = refusal(category, key, &self.args.host) {
                notes.not_copied.push(reason);
                continue;
            }
            let at = stored.iter().position(|it| it.key == key && category_of(it) == category);
            let copy = at.map(|at| stored.remove(at));
            let result =
                Box::pin(self.copy_variable(owner, (id, name), (variable, copy), &mut usage, notes)).await;
            notes.attempted(result);
        }
        for copy in stored {
            // No copied value equals `true`, so this is a conflict, and the user decides.
            let removed = Field::new(id, &label(category_of(&copy), &copy.key), Value::Null, json!(true));
            if self.journal.knows(&removed) {
                self.journal.needs_copy(notes, &removed)?;
            }
        }
        Ok(())
    }

    async fn copy_variable(
        &mut self,
        owner: Owner,
        (id, name): (&str, &str),
        (variable, mut copy): (&Object, Option<Variable>),
        usage: &mut Usage,
        notes: &mut Notes,
    ) -> anyhow::Result<()> {
        let (kind, get, create, update) = match owner {
            Owner::Workspace => (
                WORKSPACES,
                routes::GET_WORKSPACE_VARIABLE,
                routes::CREATE_WORKSPACE_VARIABLE,
                routes::UPDATE_WORKSPACE_VARIABLE,
            ),
            Owner::Set => (
                VARIABLE_SETS,
                routes::GET_SET_VARIABLE,
                routes::CREATE_SET_VARIABLE,
                routes::UPDATE_SET_VARIABLE,
            ),
        };
        let (category, key) = (variable.text("category"), variable.text("key"));
        let (is_secret, is_hcl) = (variable.is("sensitive"), variable.is("hcl") && category == "terraform");
        let label = label(category, key);
        let stored_form = |text: &str| if is_hcl { hcl::terminated(text) } else { text.to_owned() };
        let source = compared(is_secret, &stored_form(variable.text("value")), is_hcl);
        let target =
            |it: &Variable| compared(it.is_secret, it.value.as_deref().unwrap_or_default(), it.is_hcl);
        let client = &self.app.client;
        let mut call = client.call(create, [id]).creates(None);
        // An update names the version that was compared, so that it cannot overwrite a concurrent edit.
        if let Some(variable_id) = copy.as_ref().filter(|it| target(it) != source).map(|it| it.id.clone()) {
            let document = client.call(get, [id, variable_id.as_str()]).send().await?;
            call = client.call(update, [id, variable_id.as_str()]).if_match(&document);
            copy = Some(document.read()?);
        }
        let field = Field::new(id, &label, source, copy.as_ref().map_or(Value::Null, target));
        let value =
            if is_secret { self.secrets.find((kind, name), variable) } else { Some(variable.text("value")) };
        let Some(value) = value.map(stored_form) else {
            if self.journal.needs_copy(notes, &field)? {
                self.secrets.mark_missing((kind, name), variable);
                notes.problems.push(format!("{label} is sensitive; supply its value with --secrets"));
            }
            return Ok(());
        };
        if is_secret && copy.as_ref().is_some_and(|it| it.is_secret) {
            let scope = if kind == WORKSPACES { "--workspace" } else { "--variable-set" };
            let env = if category == "env" { " --env" } else { "" };
            let owner = self.app.named(id).await;
            notes.kept.push(format!(
                "the stored secret of {label}; to replace it, run: plumb var set {key}{env} --secret {scope} {owner} \
                 --value-file FILE"
            ));
        }
        let change = json!({ "value": value, "is_secret": is_secret, "is_hcl": is_hcl });
        let mut new = change.clone();
        new["category"] = json!(category);
        new["key"] = json!(key);
        new["description"] =
            json!(Some(variable.text("description")).filter(|text| !text.is_empty() && copy.is_none()));
        let (checked, body) = match copy {
            Some(_) => (checks::variable(&new), change),
            None => (checks::variable(&new).and_then(|()| usage.add(key, &value)), new),
        };
        self.journal.copy(notes, field.checked(checked), call.fields(body)).await.map(drop)
    }
}

fn category_of(variable: &Variable) -> &str {
    variable.category.as_deref().unwrap_or("terraform")
}

pub(super) fn label(category: &str, key: &str) -> String {
    if category == "env" { format!("the environment variable {key}") } else { format!("the variable {key}") }
}

fn compared(is_secret: bool, value: &str, is_hcl: bool) -> Value {
    if is_secret { json!(SECRET) } else { json!([value, is_hcl]) }
}

/// Why a variable has no use in Plumbline.
fn refusal(category: &str, key: &str, host: &str) -> Option<String> {
    if category != "env" {
        return None;
    }
    if key.starts_with("TFC_") {
        return Some(format!(
            "{key}, a setting of HCP Terraform; for dynamic credentials, see `plumb account`"
        ));
    }
    if key == "TFE_PARALLELISM" {
        return Some(format!("{key}, a setting of HCP Terraform; pass --parallelism to a run"));
    }
    // A workspace with its own token gets no alias.
    if key == "TFE_TOKEN" || is_token_for(key, host) {
        return Some(format!("{key}, with which runs would still read states and modules from {host}"));
    }
    check_name(key).err().map(|reason| format!("{key}: {reason}"))
}
