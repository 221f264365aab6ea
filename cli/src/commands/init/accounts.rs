//! Selects the cloud accounts of the stacks, each once, and registers AWS accounts with a login or with access keys.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_core::targets::discovery::{NeedInput, NeededAccount};
use serde_json::{Value, json};

use super::InitArgs;
use super::aws_logins::{Login, exported_keys};
use super::questions::Questions;
use super::source::Source;
use super::stacks::Stack;
use crate::api::routes;
use crate::app::App;
use crate::commands::workspaces::import::{rows, text};
use crate::failure::{Usage, sentence};

const UNKNOWN_EXPIRY: &str = "\nWithout the expiry, Plumbline cannot stop an apply that would outlive the keys and fail to write \
    its state. For a known expiry, use an SSO or role profile instead of exported keys, or export them with \
    `aws configure export-credentials --profile NAME --format env`.";

pub(super) struct Accounts<'a> {
    app: &'a App,
    args: &'a InitArgs,
    /// The IDs of each cloud's accounts, including those that are about to be registered.
    registered: BTreeMap<String, BTreeSet<String>>,
    /// The account of each AWS profile that was looked up on this machine. The key `None` is the current login.
    local: BTreeMap<Option<String>, Option<String>>,
    /// The accounts whose login the user agreed to upload.
    agreed: BTreeSet<String>,
    /// The accounts that were reported to keep their roles or access keys.
    kept: BTreeSet<String>,
    chosen: BTreeMap<NeededAccount, Option<String>>,
    new_logins: Vec<Login>,
    new_accounts: Vec<Value>,
}

impl<'a> Accounts<'a> {
    pub(super) fn new(app: &'a App, args: &'a InitArgs) -> Self {
        let (registered, local, agreed, kept, chosen, new_logins, new_accounts) = Default::default();
        Self { app, args, registered, local, agreed, kept, chosen, new_logins, new_accounts }
    }

    /// Adds the accounts to the stacks' settings. A second call asks only about new needs.
    pub(super) async fn link(
        &mut self,
        questions: &mut Questions,
        source: &Source,
        stacks: &mut [Stack],
    ) -> anyhow::Result<()> {
        // The stacks and their needs, by the account to look for.
        let mut users = BTreeMap::<NeededAccount, Vec<(usize, NeededAccount)>>::new();
        for (at, stack) in stacks.iter().enumerate().filter(|(_, stack)| stack.is_answerable()) {
            for need in needs(self.args, stack) {
                let given = self.args.aws_profile(stack).filter(|_| need.cloud == "aws").map(str::to_owned);
                let wanted = NeededAccount { profile: need.profile.clone().or(given), ..need.clone() };
                users.entry(wanted).or_default().push((at, need));
            }
        }
        let mut wanted = Vec::from_iter(users.keys().filter(|need| need.cloud == "aws").cloned());
        // The units of Terragrunt stacks are not known before the state check.
        wanted.extend(stacks.is_empty().then(|| aws(None, None)));
        for (stack, workspace) in stacks.iter().filter_map(|stack| Some((stack, source.workspace_of(stack)?)))
        {
            let (own, profiles) = (&workspace.aws_account_id, &workspace.aws_profiles);
            wanted.extend(profiles.iter().map(|(name, id)| aws(Some(name), Some(id))));
            wanted.extend((own != "global").then(|| aws(self.args.aws_profile(stack), Some(own))));
        }
        self.offer_logins(questions, &wanted).await?;
        for (need, users) in users {
            if !self.chosen.contains_key(&need) {
                let names = Vec::from_iter(users.iter().map(|(at, _)| stacks[*at].name.as_str())).join(", ");
                let id = self.choose(questions, &names, &need).await?;
                self.chosen.insert(need.clone(), id);
            }
            for (at, own) in users {
                assign(&mut stacks[at], &own, self.chosen[&need].as_deref());
            }
        }
        Ok(())
    }

    /// The AWS account, if the user has named exactly one.
    pub(super) fn sole_aws_account(&self) -> Option<&str> {
        let chosen =
            self.chosen.iter().filter(|(need, _)| need.cloud == "aws").filter_map(|(_, id)| id.as_ref());
        let all = BTreeSet::from_iter(chosen.chain(&self.agreed).chain(&self.args.aws_account_id));
        all.first().filter(|_| all.len() == 1).map(|id| id.as_str())
    }

    pub(super) async fn register(&mut self) -> anyhow::Result<()> {
        let App { client, screen, .. } = self.app;
        for login in self.new_logins.drain(..) {
            let saved: Value =
                client.call(routes::SAVE_AWS_LOGIN, []).fields(login.request()).send().await?.read()?;
            let until = text(&saved, "expires_at")
                .parse::<chrono::DateTime<chrono::Utc>>()?
                .format("%Y-%m-%d %H:%M UTC");
            let limit = if login.has_unknown_expiry() { "its keys expire, and at most until " } else { "" };
            screen.note(&format!(
                "The AWS account {} uses your login until {limit}{until}. `plumb init` renews it.",
                login.account_id
            ));
            screen.warn_all(saved["warning"].as_str());
        }
        for body in self.new_accounts.drain(..) {
            let id = text(&body, "account_id");
            client.call(routes::CREATE_AWS_ACCOUNT, []).body(body).creates(None).send().await?;
            screen.note(&format!("Registered the AWS account {id}."));
        }
        Ok(())
    }

    /// One question for the logins of all accounts that have no lasting credentials.
    async fn offer_logins(&mut self, questions: &Questions, wanted: &[NeededAccount]) -> anyhow::Result<()> {
        let (app, args) = (self.app, self.args);
        let is_temporary = exported_keys().is_some_and(|keys| keys.session_token.is_some());
        let is_given = args.use_aws_login || (args.store_aws_keys && is_temporary);
        if wanted.is_empty() || !(is_given || (questions.is_interactive() && !args.store_aws_keys)) {
            return Ok(());
        }
        let renewable: Value = app.client.call(routes::LIST_AWS_LOGINS, []).send().await?.read()?;
        let mut lasting = self.registered("aws").await?.clone();
        lasting.retain(|id| rows(&renewable, &["items"]).iter().all(|login| login["account_id"] != *id));
        let (mut offered, mut kept) = (BTreeMap::new(), BTreeSet::new());
        for need in wanted {
            let named = need.account_id.as_ref().or(args.aws_account_id.as_ref());
            kept.extend(named.filter(|id| lasting.contains(*id)).cloned());
            if named.is_some_and(|id| lasting.contains(id) || offered.contains_key(id)) {
                continue;
            }
            // `--store-aws-keys` covers only the exported keys, and only for the given account.
            let is_limited = is_given && !args.use_aws_login;
            let profile = need.profile.clone().filter(|_| !is_limited);
            let mut login = self.look_up(profile.clone()).await;
            if self.local[&profile].is_none() {
                if let Some((_, name)) =
                    args.aws_profiles.iter().find(|(_, name)| profile.as_ref() == Some(name))
                {
                    anyhow::bail!("the AWS profile {name} has no usable login; sign in, and run this again");
                }
                login = self.look_up(None).await;
            }
            kept.extend(
                login.as_ref().map(|login| login.account_id.clone()).filter(|id| lasting.contains(id)),
            );
            let is_wanted = |id: &String| {
                let is_named = |one: &NeededAccount| {
                    one.account_id.as_ref().or(args.aws_account_id.as_ref()).is_none_or(|named| named == id)
                };
                !lasting.contains(id)
                    && wanted.iter().any(is_named)
                    && (!is_limited || args.aws_account_id.as_ref() == Some(id))
            };
            if let Some(login) = login.filter(|login| is_wanted(&login.account_id)) {
                offered.entry(login.account_id.clone()).or_insert(login);
            }
        }
        for id in kept.into_iter().filter(|id| is_given && self.kept.insert(id.clone())) {
            app.screen.note(&format!(
                "The AWS account {id} keeps its roles or access keys, so no login is uploaded for it."
            ));
        }
        let has_none = !self.local.is_empty() && self.local.values().all(Option::is_none);
        anyhow::ensure!(!(is_given && has_none), "there is no usable AWS login; sign in, and run this again");
        let list = String::from_iter(offered.values().map(|login| format!("\n  {}", login.describe())));
        let caution = if offered.values().any(Login::has_unknown_expiry) { UNKNOWN_EXPIRY } else { "" };
        let subject = format!(
            "Your AWS login:{list}\nAll runs in that account, including those of pushes and pull requests, would act as you until \
             it expires (12 hours at most).{caution}"
        );
        if !offered.is_empty()
            && questions.consent(&subject, "Upload the login?", ("--use-aws-login", is_given))?
        {
            self.registered("aws").await?.extend(offered.keys().cloned());
            self.agreed.extend(offered.keys().cloned());
            self.new_logins.extend(offered.into_values());
        }
        Ok(())
    }

    /// Returns each login only once.
    async fn look_up(&mut self, profile: Option<String>) -> Option<Login> {
        if self.local.contains_key(&profile) {
            return None;
        }
        let found = Box::pin(Login::find(profile.as_deref())).await;
        let problem = match &found {
            Ok(Some(_)) => None,
            Ok(None) => {
                Some("none was found; export keys, or sign in with version 2 of the AWS CLI".to_owned())
            }
            Err(error) => Some(sentence(error)),
        };
        let owner = profile.as_ref().map(|name| format!(" of the profile {name}")).unwrap_or_default();
        self.app
            .screen
            .warn_all(problem.iter().map(|problem| format!("Cannot use your AWS login{owner}: {problem}")));
        let login = found.ok().flatten();
        self.local.insert(profile, login.as_ref().map(|login| login.account_id.clone()));
        login
    }

    async fn choose(
        &mut self,
        questions: &mut Questions,
        stacks: &str,
        need: &NeededAccount,
    ) -> anyhow::Result<Option<String>> {
        let (args, NeededAccount { cloud, account_id: named, profile }) = (self.args, need);
        let (noun, given, register) = match cloud.as_str() {
            "aws" => (
                "AWS account",
                &args.aws_account_id,
                "`plumb account aws create`, --use-aws-login or --store-aws-keys",
            ),
            "gcp" => ("GCP project", &args.gcp_project_id, "`plumb account gcp create`"),
            "azure" => ("Azure subscription", &args.azure_subscription_id, "`plumb account azure create`"),
            _ => return Ok(None),
        };
        let registered = self.registered(cloud).await?.clone();
        let given = given.as_deref().map(str::to_lowercase);
        let local = |profile: &Option<String>| {
            self.local.get(profile).cloned().flatten().filter(|id| cloud == "aws" && registered.contains(id))
        };
        let settled = given
            .iter()
            .cloned()
            .chain(local(profile).filter(|id| args.use_aws_login || self.agreed.contains(id)));
        let mut chosen = settled.into_iter().find(|id| named.as_ref().is_none_or(|named| named == id));
        if chosen.is_none() {
            let known = if registered.is_empty() {
                "none".to_owned()
            } else {
                Vec::from_iter(registered.clone()).join(", ")
            };
            let purpose = profile.as_ref().map(|name| format!(" for the profile {name}")).unwrap_or_default();
            let option = format!("--{cloud}-{}", key_of(cloud).replace('_', "-"));
            let flag = format!("{option} {} (register it with {register})", named.as_deref().unwrap_or("ID"));
            let default =
                named.clone().or(local(profile)).or(local(&None).filter(|_| questions.is_interactive()));
            chosen = questions.text(
                &format!("{stacks}: ID of the {noun}{purpose} (registered: {known})"),
                &flag,
                default.as_deref(),
            )?;
        }
        let Some(id) = chosen.clone().filter(|id| !registered.contains(id)) else { return Ok(chosen) };
        let problem = format!("{stacks}: the {noun} {id} is not registered.");
        let keys = if cloud == "aws" && args.store_aws_keys && given.as_ref() == Some(&id) {
            let keys = exported_keys().ok_or_else(|| {
                Usage::error("--store-aws-keys requires AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
            })?;
            anyhow::ensure!(
                keys.session_token.is_none(),
                "the exported keys are not a valid login of the AWS account {id}"
            );
            Some((keys.access_key_id, keys.secret_access_key))
        } else if !questions.can_ask(&problem, register) {
            None
        } else if cloud == "aws" {
            entered_keys(questions, &problem)?
        } else {
            self.app.screen.note(&format!("{problem} Use {register}, then run this again."));
            None
        };
        let Some((key, secret)) = keys else { return Ok(None) };
        self.new_accounts.push(json!({ "account_id": id, "name": id, "access_key_id": key.trim(), "secret_access_key": secret.trim() }));
        self.registered(cloud).await?.insert(id);
        Ok(chosen)
    }

    async fn registered(&mut self, cloud: &str) -> anyhow::Result<&mut BTreeSet<String>> {
        if !self.registered.contains_key(cloud) {
            let list = match cloud {
                "gcp" => routes::LIST_GCP_PROJECTS,
                "azure" => routes::LIST_AZURE_SUBSCRIPTIONS,
                _ => routes::LIST_AWS_ACCOUNTS,
            };
            let all: Vec<Value> = self.app.client.call(list, []).all().await?;
            self.registered
                .insert(cloud.to_owned(), all.iter().map(|one| text(one, key_of(cloud))).collect());
        }
        Ok(self.registered.entry(cloud.to_owned()).or_default())
    }
}

/// Includes the accounts of a backend that may be kept.
fn needs(args: &InitArgs, stack: &Stack) -> BTreeSet<NeededAccount> {
    let mut needs = BTreeSet::new();
    for input in stack.inputs() {
        match input {
            NeedInput::Account(account) | NeedInput::AwsProfile(account) => needs.extend([account]),
            NeedInput::State(state) if args.uses_existing_states() => {
                needs.extend([state.accounts, state.profiles].concat())
            }
            NeedInput::State(_) | NeedInput::Variable(_) | NeedInput::Upstreams { .. } => {}
        }
    }
    let cloud = match stack.uploads.backend.as_deref() {
        Some("s3") => Some("aws"),
        Some("gcs") => Some("gcp"),
        Some("azurerm") => Some("azure"),
        // Only the user knows whether a script calls AWS.
        _ => (args.use_aws_login || args.aws_account_id.is_some())
            .then_some("aws")
            .filter(|_| rows(&stack.candidate, &["needs"]).iter().any(|need| need["kind"] == "program")),
    };
    let is_lacking = |cloud: &&str| {
        let linked = stack.candidate[format!("{cloud}_{}", key_of(cloud))].as_str();
        !stack.is_imported()
            && linked.is_none_or(|id| id == "global")
            && needs.iter().all(|need| need.cloud != *cloud)
    };
    let lacking = cloud.filter(is_lacking);
    needs.extend(lacking.map(|cloud| NeededAccount { cloud: cloud.into(), account_id: None, profile: None }));
    let uses_accounts =
        !needs.is_empty() || rows(&stack.candidate, &["needs"]).iter().any(|need| need["kind"] == "account");
    if uses_accounts && needs.iter().all(|need| need.cloud == "aws") {
        needs.extend(stack.uploads.profile().map(|name| aws(Some(&name), None)));
    }
    needs
}

fn assign(stack: &mut Stack, need: &NeededAccount, id: Option<&str>) {
    let Some(id) = id else {
        stack.lacks_account = true;
        return;
    };
    let field = format!("{}_{}", need.cloud, key_of(&need.cloud));
    if let Some(profile) = &need.profile {
        stack.profiles.insert(profile.clone(), id.to_owned());
        stack.resolve(&NeedInput::AwsProfile(need.clone()));
        // Rules, the default region and the endpoints follow the workspace's own account.
        let needs_own =
            stack.lacks_account || stack.inputs().iter().any(|input| matches!(input, NeedInput::Account(_)));
        if stack.candidate[&field] == "global"
            && !needs_own
            && (profile == "default" || !stack.settings.contains_key(&field))
        {
            stack.settings.insert(field, json!(id));
        }
    } else {
        stack.settings.insert(field, json!(id));
        stack.resolve(&NeedInput::Account(need.clone()));
    }
}

fn aws(profile: Option<&str>, account_id: Option<&str>) -> NeededAccount {
    NeededAccount {
        cloud: "aws".into(),
        account_id: account_id.map(str::to_owned),
        profile: profile.map(str::to_owned),
    }
}

/// The field that has an account's ID.
fn key_of(cloud: &str) -> &'static str {
    match cloud {
        "gcp" => "project_id",
        "azure" => "subscription_id",
        _ => "account_id",
    }
}

fn entered_keys(questions: &Questions, problem: &str) -> anyhow::Result<Option<(String, String)>> {
    let question =
        format!("{problem} For IAM roles, skip this and use `plumb account aws create`.\nAccess key ID");
    let Some(key) = questions.hidden(&question)? else { return Ok(None) };
    Ok(questions.hidden("Secret access key")?.map(|secret| (key, secret)))
}
