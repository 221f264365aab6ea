//! Selects the cloud account of a stack, and registers an AWS account with access keys.

use std::collections::BTreeMap;

use plumbline_core::targets::discovery::NeededAccount;
use serde_json::{Value, json};

use super::InitArgs;
use super::questions::Questions;
use crate::api::routes;
use crate::app::App;
use crate::commands::workspaces::import::text;
use crate::failure::Usage;
use crate::input::token_from_environment;

#[derive(Default)]
pub(super) struct Accounts {
    /// The IDs of each cloud's accounts, including those in `new`.
    registered: BTreeMap<String, Vec<String>>,
    /// Requests that register AWS accounts.
    new: Vec<Value>,
}

impl Accounts {
    /// The workspace setting that links the chosen account.
    pub(super) async fn ask(
        &mut self,
        (app, args): (&App, &InitArgs),
        questions: &mut Questions,
        stack: &str,
        NeededAccount { cloud, account_id }: &NeededAccount,
    ) -> anyhow::Result<Option<Value>> {
        let (noun, list, known_by, given) = match cloud.as_str() {
            "aws" => ("AWS account", routes::LIST_AWS_ACCOUNTS, "account_id", &args.aws_account_id),
            "gcp" => ("GCP project", routes::LIST_GCP_PROJECTS, "project_id", &args.gcp_project_id),
            "azure" => (
                "Azure subscription",
                routes::LIST_AZURE_SUBSCRIPTIONS,
                "subscription_id",
                &args.azure_subscription_id,
            ),
            _ => return Ok(None),
        };
        if !self.registered.contains_key(cloud) {
            let all: Vec<Value> = app.client.call(list, []).all().await?;
            self.registered.insert(cloud.clone(), all.iter().map(|one| text(one, known_by)).collect());
        }
        let registered = self.registered.entry(cloud.clone()).or_default();
        let (field, named) = (format!("{cloud}_{known_by}"), account_id.as_deref());
        let register = format!(
            "`plumb account {cloud} create`{}",
            if cloud == "aws" { " or --store-aws-keys" } else { "" }
        );
        let given = given.as_deref().map(str::to_lowercase);
        let mut chosen = given.clone().filter(|id| named.is_none_or(|named| named == id.as_str()));
        if chosen.is_none() {
            let known = if registered.is_empty() { "none".to_owned() } else { registered.join(", ") };
            let flag = format!(
                "--{} {} (register it with {register})",
                field.replace('_', "-"),
                named.unwrap_or("ID")
            );
            chosen =
                questions.text(&format!("{stack}: ID of its {noun} (registered: {known})"), &flag, named)?;
        }
        let Some(id) = chosen else { return Ok(None) };
        if !registered.contains(&id) {
            let problem = format!("{stack}: the {noun} {id} is not registered.");
            let keys = if cloud == "aws" && args.store_aws_keys && given.as_ref() == Some(&id) {
                Some(exported_keys()?)
            } else if !questions.can_ask(&problem, &register) {
                None
            } else if cloud == "aws" {
                entered_keys(questions, &problem)?
            } else {
                app.screen.note(&format!("{problem} Use {register}, then run this again."));
                None
            };
            let Some((key, secret)) = keys else { return Ok(None) };
            self.new.push(json!({ "account_id": id, "name": id, "access_key_id": key.trim(), "secret_access_key": secret.trim() }));
            registered.push(id.clone());
        }
        Ok(Some(Value::from_iter([(field, id)])))
    }

    pub(super) async fn register(self, app: &App) -> anyhow::Result<()> {
        for body in self.new {
            let id = text(&body, "account_id");
            app.client.call(routes::CREATE_AWS_ACCOUNT, []).body(body).creates(None).send().await?;
            app.screen.note(&format!("Registered the AWS account {id}."));
        }
        Ok(())
    }
}

fn exported_keys() -> anyhow::Result<(String, String)> {
    let [key, secret] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map(token_from_environment);
    key.zip(secret)
        .ok_or_else(|| Usage::error("--store-aws-keys requires AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"))
}

fn entered_keys(questions: &Questions, problem: &str) -> anyhow::Result<Option<(String, String)>> {
    let question =
        format!("{problem} For IAM roles, skip this and use `plumb account aws create`.\nAccess key ID");
    let Some(key) = questions.hidden(&question)? else { return Ok(None) };
    Ok(questions.hidden("Secret access key")?.map(|secret| (key, secret)))
}
