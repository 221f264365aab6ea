//! Commit statuses on GitLab. A status is a job in one pipeline, and only a merge request's head pipeline decides
//! whether it can be merged.

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::Gitlab;
use crate::targets::forges::{CommitStatus, ForgeError, StatusState, wire};

/// GitLab cannot update a pending status, so its description must stay true.
const PENDING: &str = "Not finished. Plumbline's comment on the merge request has the details.";

/// The fields of a merge request that say where its statuses go.
#[derive(Deserialize)]
pub(super) struct Head {
    sha: Option<String>,
    target_project_id: i64,
    target_branch: String,
    head_pipeline: Option<Pipeline>,
}

#[derive(Clone, Deserialize)]
pub(super) struct Pipeline {
    pub id: i64,
    pub sha: String,
    #[serde(rename = "ref")]
    git_ref: String,
    project_id: Option<i64>,
    source: Option<String>,
}

#[derive(Deserialize)]
struct Commit {
    parent_ids: Vec<String>,
}

impl Gitlab {
    /// The head pipeline, if it tests the commit `sha` in this project. One that consists only of statuses is left out:
    /// they find it by their ref.
    pub(super) async fn deciding_pipeline(
        &self,
        head: &Head,
        sha: &str,
    ) -> Result<Option<Pipeline>, ForgeError> {
        let pipeline = head.head_pipeline.clone().filter(|pipeline| {
            head.sha.as_deref() == Some(sha)
                && pipeline.project_id.is_none_or(|id| id == head.target_project_id)
                && pipeline.source.as_deref() != Some("external")
        });
        let Some(pipeline) = pipeline else { return Ok(None) };
        if pipeline.sha == sha {
            return Ok(Some(pipeline));
        }
        // After a push, the head pipeline is that of the previous commit until a new one is created.
        if !pipeline.git_ref.starts_with("refs/merge-requests/") || pipeline.git_ref.ends_with("/head") {
            return Ok(None);
        }
        // A merged results pipeline runs on a merge of the head into the target branch.
        let path = format!("{}/repository/commits/{}", self.project, wire::commit_id(&pipeline.sha)?);
        let parents = match self.http.get::<Commit>(&path).await {
            Err(ForgeError::NotFound(_)) => Vec::new(),
            commit => commit?.parent_ids,
        };
        Ok(parents.iter().any(|parent| parent == sha).then_some(pipeline))
    }

    pub(super) async fn post_pull_status(
        &self,
        number: i64,
        status: &CommitStatus,
    ) -> Result<(), ForgeError> {
        let head: Head = self.http.get(&self.path(number, "")).await?;
        // After a fast-forward merge, the head is also the target branch's commit.
        if status.branch.as_ref() == Some(&head.target_branch) {
            return self.post_status(status, None).await;
        }
        let pipeline = self.deciding_pipeline(&head, &status.commit_sha).await?;
        // No branch of this project has a fork's commit, and GitLab needs a ref to create a pipeline.
        let branch = status.branch.clone().or_else(|| Some(format!("refs/merge-requests/{number}/head")));
        self.post_status(&CommitStatus { branch, ..status.clone() }, pipeline).await
    }

    pub(super) async fn post_status(
        &self,
        status: &CommitStatus,
        pipeline: Option<Pipeline>,
    ) -> Result<(), ForgeError> {
        let (state, description) = match status.state {
            StatusState::Pending => ("pending", PENDING),
            StatusState::Success => ("success", status.description.as_str()),
            StatusState::Failure => ("failed", status.description.as_str()),
        };
        let mut body = json!({ "state": state, "name": status.context, "description": description, "target_url": status.url });
        let mut sha = &status.commit_sha;
        if let Some(pipeline) = &pipeline {
            sha = &pipeline.sha;
            body["ref"] = pipeline.git_ref.as_str().into();
            body["pipeline_id"] = pipeline.id.into();
        } else if let Some(branch) = &status.branch {
            body["ref"] = branch.as_str().into();
        }
        let path = format!("{}/statuses/{}", self.project, wire::commit_id(sha)?);
        match self.http.write(Method::POST, &path, body).await {
            // The status is already pending.
            Err(ForgeError::Refused(why)) if why.contains("Cannot transition status") => Ok(()),
            other => other,
        }
    }
}
