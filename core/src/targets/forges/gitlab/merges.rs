//! Merges on GitLab. The merge endpoint bypasses a merge train and restarts its pipelines.

use reqwest::Method;
use serde_json::{Value, json};

use super::Gitlab;
use super::readiness::{self, Mergeability, Version};
use super::responses::Project;
use crate::targets::forges::{ForgeError, ForgePullRequest};

/// How the system note starts that is the only record of a removal.
const REMOVAL_NOTE: &str = "removed this merge request from the merge train";
/// A removal for this reason concerns the previous head.
const PUSHED: &str = "source branch was updated";

impl Gitlab {
    pub(super) async fn merge_options(&self, pull: &ForgePullRequest) -> Result<Value, ForgeError> {
        let current: Mergeability = self.http.get(&self.path(pull.number, "")).await?;
        let mut body = json!({ "sha": pull.head_sha });
        if let Some(squashes) = current.squash_on_merge {
            body["squash"] = squashes.into();
        }
        Ok(body)
    }

    /// The path of a merge request in its train; `None` if the project has no merge trains.
    pub(super) async fn train_path(&self, number: i64) -> Result<Option<String>, ForgeError> {
        let project: Project = self.http.get(&self.project).await?;
        let path = format!("{}/merge_trains/merge_requests/{number}", self.project);
        Ok((project.merge_trains_enabled == Some(true)).then_some(path))
    }

    pub(super) async fn enqueue(&self, pull: &ForgePullRequest, train_path: &str) -> Result<(), ForgeError> {
        // Adding the same commit again would repeat the failure, or overrule the user who removed it.
        if self.was_removed(pull).await? {
            return Err(ForgeError::Refused(
                "it was removed from the merge train; push a fix, or add it to the train again".into(),
            ));
        }
        let options = self.merge_options(pull).await?;
        self.http.write(Method::POST, train_path, options).await
    }

    async fn was_removed(&self, pull: &ForgePullRequest) -> Result<bool, ForgeError> {
        let versions: Vec<Version> = self.http.all(&self.path(pull.number, "/versions")).await?;
        let Some(since) = readiness::head_since(versions, &pull.head_sha) else { return Ok(false) };
        let notes = self.notes(pull.number, "desc").await?.items;
        Ok(notes
            .into_iter()
            .filter(|note| note.system && note.created_at >= since)
            .filter_map(|note| note.body)
            .any(|body| body.starts_with(REMOVAL_NOTE) && !body.contains(PUSHED)))
    }
}
