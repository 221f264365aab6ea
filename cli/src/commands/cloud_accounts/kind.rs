//! What the commands of every kind of account do alike.

use serde_json::{Map, Value};

use crate::api::Document;
use crate::api::routes::Route;
use crate::app::App;
use crate::commands::{require_changes, trials};
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, facts};

/// One kind of account.
pub(super) struct Kind {
    pub(super) noun: &'static str,
    pub(super) list: Route<0>,
    pub(super) create: Route<0>,
    pub(super) get: Route<1>,
    pub(super) update: Route<1>,
    pub(super) delete: Route<1>,
    /// The field that people know it by, beside its id and name.
    pub(super) known_by: &'static str,
    /// Its secret fields.
    pub(super) secrets: &'static [&'static str],
    /// What is shown of one, in this order.
    pub(super) fields: &'static [&'static str],
}

impl Kind {
    pub(super) async fn list(&self, app: &App, page: PageArgs) -> anyhow::Result<Outcome> {
        let page = app.client.call(self.list, []).page(&page).send().await?;
        let table = Table::new(&["ID", "NAME", "ACCOUNT", "SECRET"]).shrinking("NAME");
        app.table(&page, table, &format!("No {}s are registered.", self.noun), |one: Value| {
            let secret = self.secrets.first().map(|name| mask(&one[*name])).unwrap_or_default();
            [text(&one, "id"), text(&one, "name"), text(&one, self.known_by), secret]
        })
    }

    pub(super) async fn show(&self, app: &App, named: &str) -> anyhow::Result<Outcome> {
        let document = self.find(app, named).await?;
        app.show(&document, |screen, one: Value| self.describe(screen, &one))
    }

    /// `number` is the provider's identifier, for the field `known_by`.
    pub(super) async fn create(
        &self,
        app: &App,
        number: Option<String>,
        mut body: Map<String, Value>,
    ) -> anyhow::Result<Outcome> {
        body.extend(number.map(|number| (self.known_by.into(), number.into())));
        let body = require_changes(body)?;
        let made = app.client.call(self.create, []).body(body).creates(None).send().await?;
        app.show(&made, |screen, one: Value| {
            screen.note(&format!("Registered {} {}.", self.noun, text(&one, "name")));
            self.describe(screen, &one)
        })
    }

    pub(super) async fn update(
        &self,
        app: &App,
        named: &str,
        body: Map<String, Value>,
    ) -> anyhow::Result<Outcome> {
        let body = require_changes(body)?;
        let document = self.find(app, named).await?;
        let id = text(&document.read()?, "id");
        let updated = app.client.call(self.update, [&id]).if_match(&document).body(body).send().await?;
        app.show(&updated, |screen, one: Value| self.describe(screen, &one))
    }

    /// Tries its credentials: asks for it, waits, and tells what was found.
    pub(super) async fn test(
        &self,
        app: &App,
        (route, asking): (Route<1>, &str),
        named: &str,
        no_wait: bool,
        fine: impl Fn(&Value) -> Vec<String>,
    ) -> anyhow::Result<Outcome> {
        let id = text(&self.find(app, named).await?.read()?, "id");
        let started = app.client.call(route, [&id]).creates(None).send().await?;
        trials::tell(app, &started, no_wait, asking, fine).await
    }

    pub(super) async fn delete(&self, app: &App, named: &str, yes: bool) -> anyhow::Result<Outcome> {
        let one: Value = self.find(app, named).await?.read()?;
        let (noun, name) = (self.noun, text(&one, "name"));
        let has_storage = one["state_bucket"].is_string() || one["state_container"].is_string();
        let warning = if has_storage {
            "Any state files that await removal stay in the account's storage, and are listed in the audit log. "
        } else {
            ""
        };
        let question = format!("{warning}Remove {noun} {name} and its stored secrets?");
        if app.declines_deletion(yes, &question).await? {
            return Ok(Outcome::Failed);
        }
        let answer = app.client.call(self.delete, [&text(&one, "id")]).send().await?;
        app.report(&answer, &format!("Removed {noun} {name}."))
    }

    /// The one with this id, number or name.
    pub(super) async fn find(&self, app: &App, named: &str) -> anyhow::Result<Document> {
        if named.parse::<uuid::Uuid>().is_ok() && self.known_by != "subscription_id" {
            return app.client.call(self.get, [named]).send().await;
        }
        let all: Vec<Value> = app.client.call(self.list, []).all().await?;
        let is_match =
            |one: &&Value| ["id", "name", self.known_by].iter().any(|field| text(one, field) == named);
        let found: Vec<String> = all.iter().filter(is_match).map(|one| text(one, "id")).collect();
        match &found[..] {
            [id] => app.client.call(self.get, [id]).send().await,
            [] => anyhow::bail!("{} `{named}` not found in this business unit", self.noun),
            several => anyhow::bail!(
                "{} {}s are named `{named}`; specify one by ID: {}",
                several.len(),
                self.noun,
                several.join(", ")
            ),
        }
    }

    pub(super) fn describe(&self, screen: &Screen, one: &Value) -> anyhow::Result<()> {
        let shown = |name: &&'static str| {
            let value = &one[*name];
            let words = match value {
                Value::Null => None,
                Value::String(text) => Some(text.clone()),
                Value::Object(_) if self.secrets.contains(name) => Some(mask(value)),
                other => Some(other.to_string()),
            };
            (*name, words)
        };
        let pairs: Vec<(&str, Option<String>)> =
            ["id", "name"].iter().chain(self.fields).chain(self.secrets).map(shown).collect();
        screen.print(&facts(&pairs))
    }
}

/// What is told of a secret.
fn mask(secret: &Value) -> String {
    match (secret["configured"].as_bool(), secret["unreadable"].as_bool(), secret["masked_tail"].as_str()) {
        (Some(true), Some(true), _) => "cannot be decrypted; set it again".into(),
        (Some(true), _, Some(tail)) => format!("…{tail}"),
        (Some(true), ..) => "set".into(),
        _ => "none".into(),
    }
}

pub(super) fn text(value: &Value, name: &str) -> String {
    value[name].as_str().unwrap_or_default().to_owned()
}
