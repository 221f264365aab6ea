//! A fake GitHub Enterprise or GitLab with one repository, served on one loopback port.
//!
//! Branches change only through this API: `git push` is refused. Webhook deliveries are not sent; tests take them from
//! [`Hosted::deliveries`] and may repeat, shuffle or drop them.

mod actions;
mod host;
pub mod model;
pub mod repository;
pub mod server;
mod vendors;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use aws_lc_rs::signature::KeyPair as _;
use http::HeaderMap;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::{AppKey, GitSecret};
use plumbline_core::targets::forges::StatusState;

use self::model::{Check, Model, PullChange};
use self::server::{Call, Reply, api_root};
use super::{ALICE, Files, github, gitlab, state_word};
use crate::certificates::{read_rsa_key, write_rsa_key};
use crate::fake_github::{APP_ID, INSTALLATION_ID};

/// The API token of [`super::PLUMBLINE`].
pub const TOKEN: &str = "plantedForgeToken0123456789";
/// How long a primary rate limit lasts.
pub const RATE_LIMIT_SECONDS: i64 = 600;
/// How long GitHub's secondary rate limit lasts.
pub const SECONDARY_RATE_LIMIT_SECONDS: i64 = 90;

/// A failure of the API. Git keeps working.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Every request gets 503.
    Outage,
    /// The quota is used up.
    RateLimit,
    /// Quota is left, but requests came too fast. GitLab has only one kind of limit.
    SecondaryRateLimit,
    /// The next write is performed but answered with 502. The fault then clears.
    LostResponse,
    /// Git refuses every login, and the API works.
    GitRefused,
}

/// An API request and its response.
#[derive(Clone, Debug)]
pub struct Exchange {
    pub call: Call,
    pub reply: Reply,
}

/// A webhook request.
#[derive(Clone, Debug)]
pub struct Delivery {
    pub headers: HeaderMap,
    pub body: String,
}

/// A running fake; it stops when dropped. [`super::Host`] has the actions that Gitea offers too.
pub struct Hosted {
    model: Arc<Mutex<Model>>,
    server: tokio::task::JoinHandle<()>,
}

impl Hosted {
    pub async fn start(kind: ForgeKind) -> Self {
        assert!(matches!(kind, ForgeKind::Github | ForgeKind::Gitlab), "there is no fake of {kind}");
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let model = Arc::new(Mutex::new(Model::new(kind, origin)));
        Self { server: tokio::spawn(server::serve(listener, Arc::clone(&model))), model }
    }

    pub fn api_url(&self) -> String {
        let model = self.model();
        format!("{}{}", model.origin, api_root(model.kind))
    }

    /// Installs a GitHub App and returns its credential.
    pub fn install_app(&self) -> GitSecret {
        let file = tempfile::NamedTempFile::new().unwrap();
        write_rsa_key(file.path());
        let key = read_rsa_key(file.path());
        self.model().app_key = key.public_key().as_ref().to_vec();
        GitSecret::GithubApp(AppKey {
            app_id: APP_ID.into(),
            installation_id: INSTALLATION_ID,
            api_url: self.api_url(),
            private_key: std::fs::read_to_string(file.path()).unwrap(),
        })
    }

    /// Replaces the last commit of a branch, and returns the new commit's ID.
    pub fn force_push(&self, pusher: &str, branch: &str, files: &Files<'_>) -> String {
        let mut model = self.model();
        let parent = format!("{}^", model.branches[branch]);
        model.commit(pusher, branch, &parent, files)
    }

    /// Replaces a branch with one commit on top of the default branch.
    pub fn rebase(&self, pusher: &str, branch: &str, files: &Files<'_>) {
        let mut model = self.model();
        let parent = model.branches[super::MAIN].clone();
        model.commit(pusher, branch, &parent, files);
    }

    /// The files of a commit by path, after merging it into `base` if that is given.
    pub fn files(&self, commit: &str, base: Option<&str>) -> BTreeMap<String, String> {
        let model = self.model();
        let merged =
            base.map(|base| model.git.merged_tree(base, commit).expect("the commits do not conflict"));
        model.git.files(merged.as_deref().unwrap_or(commit))
    }

    /// Also closes the pull requests from or into the branch.
    pub fn delete_branch(&self, branch: &str) {
        self.model().push(ALICE, branch, None);
    }

    pub fn reopen(&self, number: i64) {
        self.model().change(ALICE, number, &PullChange::Reopened);
    }

    pub fn retarget(&self, number: i64, base: &str) {
        let mut model = self.model();
        let pull = model.pull_mut(number);
        let (from, from_sha) = (std::mem::replace(&mut pull.base, base.into()), pull.base_sha.clone());
        model.change(ALICE, number, &PullChange::Retargeted { from, from_sha });
    }

    /// Sets a check run on GitHub, or a CI job on GitLab.
    pub fn set_check_run(&self, sha: &str, name: &str, state: StatusState) {
        self.add_check(sha, name, state, true);
    }

    /// Sets a commit status that has a link.
    pub fn set_linked_check(&self, sha: &str, context: &str, state: StatusState, url: &str) {
        self.add_check(sha, context, state, false);
        url.clone_into(&mut self.model().checks.last_mut().unwrap().url);
    }

    /// While this is set, the forge reports that it has not computed mergeability yet.
    pub fn set_computing(&self, is_computing: bool) {
        self.model().is_computing = is_computing;
    }

    /// Caps the pages of all lists.
    pub fn set_page_size(&self, size: usize) {
        self.model().page_size_max = size;
    }

    /// `None` clears the fault.
    pub fn set_fault(&self, fault: Option<Fault>) {
        self.model().fault = fault;
    }

    /// Takes the API requests since the last call.
    pub fn requests(&self) -> Vec<Exchange> {
        std::mem::take(&mut self.model().exchanges)
    }

    /// Takes the webhook deliveries since the last call, oldest first, authenticated with `secret`.
    pub fn deliveries(&self, secret: &str) -> Vec<Delivery> {
        let mut model = self.model();
        let sign =
            if model.kind == ForgeKind::Github { github::events::headers } else { gitlab::events::headers };
        let deliveries = model.outbox.drain(..).map(|(event, payload)| {
            let body = payload.to_string();
            let mut headers = HeaderMap::new();
            for (name, value) in sign(event, &body, secret) {
                headers.insert(name, value.parse().unwrap());
            }
            headers.insert("content-type", "application/json".parse().unwrap());
            Delivery { headers, body }
        });
        deliveries.collect()
    }

    fn add_check(&self, sha: &str, context: &str, state: StatusState, is_run: bool) {
        let mut model = self.model();
        let (sha, context, state) =
            (sha.to_owned(), context.to_owned(), state_word(model.kind, state).to_owned());
        let branch = if model.kind == ForgeKind::Gitlab { gitlab::branch_of(&model, &sha) } else { None };
        let branch = branch.unwrap_or_default();
        model.add_check(Check { sha, context, state, branch, is_run, ..Check::default() });
    }

    fn model(&self) -> MutexGuard<'_, Model> {
        self.model.lock().unwrap()
    }
}

impl Drop for Hosted {
    fn drop(&mut self) {
        self.server.abort();
    }
}
