//! What keeps a pull request on GitHub from being applied: its stack, conflicts, reviews and checks.

use super::responses::{self, CheckRun, CheckRuns, Permission, Pull, Statuses, WorkflowRun, WorkflowRuns};
use super::rulesets::Rule;
use super::{Github, app};
use crate::formats::text::percent_encode;
use crate::targets::forges::obstacles::{self, Check, Review, Verdict};
use crate::targets::forges::{ForgeError, ForgePullRequest, wire};

pub(super) const STACKED: &str =
    "it is not at the bottom of its stack; merge the pull requests below it first";
const CHECKS_UNREADABLE: &str =
    "its check runs cannot be read; use a GitHub App with read access to checks, or a classic token";

impl Github {
    pub(super) async fn find_obstacles(
        &self,
        pull: &ForgePullRequest,
        own_prefix: &str,
        required_checks_only: bool,
    ) -> Result<Vec<String>, ForgeError> {
        let sha = wire::commit_id(&pull.head_sha)?;
        let current = self.computed_pull(pull.number).await?;
        if current.head.sha != sha {
            return Ok(vec![obstacles::HEAD_CHANGED.into()]);
        }
        let mut found: Vec<String> = match current.mergeable {
            Some(true) => Vec::new(),
            Some(false) => vec![obstacles::CONFLICTS.into()],
            None => vec![obstacles::NOT_COMPUTED.into()],
        };
        found.extend(current.is_above_others().then(|| STACKED.to_owned()));
        let rules = obstacles::known(self.rules(&pull.base_branch).await, &mut found)?;
        let drops_others = required_checks_only && rules.is_some();
        let rules = rules.unwrap_or_default();
        if obstacles::known(self.needs_update(pull.number, &current, &rules).await, &mut found)? == Some(true)
        {
            found.push(obstacles::BEHIND.into());
        }
        found.extend(self.review_obstacles(pull, &sha, &rules).await?);
        let path = format!("{}/commits/{sha}/status", self.repository);
        let mut checks = self.http().await?.all_in::<Statuses, Check>(&path).await?;
        match self.check_runs(&sha).await? {
            Some(runs) => checks.extend(runs),
            None => found.push(CHECKS_UNREADABLE.into()),
        }
        let (required, is_complete) = self.required_checks(&pull.base_branch, &rules).await?;
        obstacles::require(&mut checks, &required, drops_others && is_complete, |one, name| one == name);
        found.extend(obstacles::of_checks(&checks, own_prefix));
        Ok(found)
    }

    async fn computed_pull(&self, number: i64) -> Result<Pull, ForgeError> {
        for pause in obstacles::MERGEABLE_PAUSES {
            let pull = self.pull(number).await?;
            if pull.mergeable.is_some() {
                return Ok(pull);
            }
            tokio::time::sleep(pause).await;
        }
        self.pull(number).await
    }

    /// A review's `author_association` hides private members and includes readers, so each permission is requested.
    async fn reviews(&self, number: i64, sha: &str) -> Result<Vec<Review>, ForgeError> {
        let http = self.http().await?;
        let mut reviews = self.verdicts(number, sha).await?;
        for review in &mut reviews {
            let login = percent_encode(&review.reviewer.login);
            let path = format!("{}/collaborators/{login}/permission", self.repository);
            review.can_write = match http.get::<Permission>(&path).await {
                Err(ForgeError::NotFound(_)) => false,
                access => matches!(access?.permission.as_str(), "write" | "admin"),
            };
        }
        Ok(reviews)
    }

    async fn review_obstacles(
        &self,
        pull: &ForgePullRequest,
        sha: &str,
        rules: &[Rule],
    ) -> Result<Vec<String>, ForgeError> {
        let reviews = self.reviews(pull.number, sha).await?;
        let mut found = obstacles::of_reviews(&reviews, &pull.author);
        if found.is_empty() {
            let given =
                reviews.iter().filter(|one| one.can_write && one.verdict == Verdict::Approved).count();
            let unmet =
                obstacles::known(self.unmet_review_rule(pull.number, rules, given).await, &mut found)?;
            found.extend(unmet.flatten());
        }
        if obstacles::known(self.has_blocking_thread(pull.number, rules).await, &mut found)? == Some(true) {
            found.push(obstacles::UNRESOLVED.into());
        }
        Ok(found)
    }

    /// The check runs of a commit; `None` if the credential may not read them.
    async fn check_runs(&self, sha: &str) -> Result<Option<Vec<Check>>, ForgeError> {
        let path = format!("{}/commits/{sha}/check-runs?filter=latest", self.repository);
        let Some(runs) = self.list_if_permitted::<CheckRuns, CheckRun>(app::CHECKS, &path).await? else {
            return Ok(None);
        };
        let mut workflows = None;
        if runs.iter().any(|run| run.may_be_outdated(&runs)) {
            let path = format!("{}/actions/runs?head_sha={sha}", self.repository);
            workflows = self.list_if_permitted::<WorkflowRuns, WorkflowRun>(app::ACTIONS, &path).await?;
        }
        Ok(Some(responses::newest_checks(runs, &workflows.unwrap_or_default())))
    }

    async fn list_if_permitted<P, T>(
        &self,
        permissions: app::Permissions,
        path: &str,
    ) -> Result<Option<Vec<T>>, ForgeError>
    where
        P: serde::de::DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        // A public repository needs no permission, so the main token may still work.
        let http = self.preferred_http(permissions).await?;
        match http.all_in::<P, T>(path).await {
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                tracing::warn!(error = %why, "failed to read the checks of a commit");
                Ok(None)
            }
            other => other.map(Some),
        }
    }
}
