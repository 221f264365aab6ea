//! Creates or updates a workspace in one request, and shows the grants and rules that it gains or loses.
//!
//! Servers up to 0.3.0 accept some settings only at their own routes. They reject the whole request, which is then sent
//! in parts.

use anyhow::Context as _;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::api::views::Workspace;
use crate::api::{ApiError, Document, given, routes};
use crate::app::App;
use crate::output::Screen;

/// The settings of a write, under the API's names.
pub(super) struct Settings {
    /// Those that every server accepts.
    pub(super) basic: Map<String, Value>,
    /// Those that have their own routes.
    pub(super) separate: Map<String, Value>,
}

/// How a write changed the grants and rules that cover a workspace.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct SelectorChanges {
    gained: Vec<Selection>,
    lost: Vec<Selection>,
    carried: Vec<Selection>,
}

#[derive(Deserialize, PartialEq)]
struct Selection {
    id: String,
    summary: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Consequences {
    selectors: SelectorChanges,
    warnings: Vec<String>,
}

pub(super) async fn create(app: &App, settings: Settings) -> anyhow::Result<Document> {
    let post = |body: Value| app.client.call(routes::CREATE_WORKSPACE, []).body(body).creates(None).send();
    match post(settings.all()).await {
        Err(error) if settings.is_unknown(&error) => {
            let id = post(settings.basic.into()).await?.read::<Workspace>()?.id;
            let completed = send_separately(app, &id, settings.separate).await;
            completed.context("the workspace was created; complete it with `plumb workspace update`")
        }
        sent => report(app, sent?),
    }
}

/// Updates the version that `current` is.
pub(super) async fn update(app: &App, current: &Document, settings: Settings) -> anyhow::Result<Document> {
    let id = current.read::<Workspace>()?.id;
    let put =
        |body: Value| app.client.call(routes::UPDATE_WORKSPACE, [&id]).if_match(current).body(body).send();
    match put(settings.all()).await {
        Err(error) if settings.is_unknown(&error) => {
            if !settings.basic.is_empty() {
                put(settings.basic.into()).await?;
            }
            send_separately(app, &id, settings.separate).await
        }
        sent => report(app, sent?),
    }
}

/// Prints the grants, rules and warnings in the response to a write.
pub(crate) fn report(app: &App, document: Document) -> anyhow::Result<Document> {
    let Consequences { selectors, warnings } = document.read()?;
    selectors.note(&app.screen, "The workspace");
    app.screen.warn_all(warnings);
    Ok(document)
}

impl SelectorChanges {
    pub(super) fn note(&self, screen: &Screen, subject: &str) {
        let kept = self.carried.iter().filter(|one| !self.gained.contains(one));
        for (what, selections) in [
            ("is now covered by", Vec::from_iter(&self.gained)),
            ("stays covered in its new environment by", Vec::from_iter(kept)),
            ("is no longer covered by", Vec::from_iter(&self.lost)),
        ] {
            let lines = Vec::from_iter(selections.iter().map(|one| one.summary.as_str()));
            if !lines.is_empty() {
                screen.tell(&format!("{subject} {what}:\n  {}", lines.join("\n  ")));
            }
        }
    }
}

impl Settings {
    fn all(&self) -> Value {
        self.basic.clone().into_iter().chain(self.separate.clone()).collect()
    }

    /// Whether an older server rejected one of the separate settings. It has no code for that.
    fn is_unknown(&self, error: &anyhow::Error) -> bool {
        let Some(ApiError::Problem(problem)) = error.downcast_ref() else { return false };
        self.separate.keys().any(|name| problem.detail.contains(&format!("unknown field `{name}`")))
    }
}

async fn send_separately(app: &App, id: &str, mut backend: Map<String, Value>) -> anyhow::Result<Document> {
    let [profile, mode, uploads] =
        ["executor_profile", "execution_mode", "uploads"].map(|name| backend.remove(name));
    for (route, body) in [
        (routes::CHANGE_BACKEND, backend),
        (routes::SELECT_EXECUTOR_PROFILE, given(json!({ "profile": profile }))),
        (routes::SET_WORKSPACE_EXECUTION_MODE, given(json!({ "execution_mode": mode }))),
        (routes::SET_UPLOAD_MODE, given(json!({ "uploads": uploads }))),
    ] {
        if !body.is_empty() {
            report(app, app.client.call(route, [id]).body(body.into()).send().await?)?;
        }
    }
    super::get(app, id).await
}
