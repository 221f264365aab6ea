//! Merges on GitHub. The synchronous endpoint supports neither merge queues nor stacks.

use std::time::Duration;

use reqwest::Method;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::responses::Repository;
use super::{Github, app, readiness};
use crate::formats::text::percent_encode;
use crate::targets::forges::http::Http;
use crate::targets::forges::{ForgeError, ForgePullRequest, MergeProgress, failures};

const RESULT_PAUSES: [Duration; 4] =
    [Duration::from_millis(250), Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(4)];
const QUEUE: &str = "query($owner: String!, $name: String!, $number: Int!) {
    repository(owner: $owner, name: $name) { pullRequest(number: $number) {
        id isMergeQueueEnabled isInMergeQueue
        timelineItems(
            last: 1, itemTypes: [REMOVED_FROM_MERGE_QUEUE_EVENT, PULL_REQUEST_COMMIT, HEAD_REF_FORCE_PUSHED_EVENT]
        ) { nodes { __typename ... on RemovedFromMergeQueueEvent { reason } } }
    } }
}";
const ENQUEUE: &str = "mutation($id: ID!, $sha: GitObjectID!) {
    enqueuePullRequest(input: { pullRequestId: $id, expectedHeadOid: $sha }) { clientMutationId }
}";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Queue {
    id: String,
    is_merge_queue_enabled: bool,
    pub is_in_merge_queue: bool,
    timeline_items: Value,
}

#[derive(Deserialize)]
#[serde(tag = "status", content = "details", rename_all = "lowercase")]
enum Outcome {
    Pending { uuid: String },
    Merged {},
    Enqueued {},
    Failed { message: String },
}

impl Github {
    pub(super) async fn queue(&self, number: i64) -> Result<Queue, ForgeError> {
        let http = self.http_with(app::RULES).await?;
        http.graphql(QUEUE, self.pull_variables(number), "/repository/pullRequest").await
    }

    pub(super) async fn merge_or_enqueue(
        &self,
        pull: &ForgePullRequest,
    ) -> Result<MergeProgress, ForgeError> {
        let current = self.pull(pull.number).await?;
        // GitHub would also merge the pull requests below it.
        if current.is_above_others() {
            return Err(ForgeError::Refused(readiness::STACKED.into()));
        }
        let queue = self.queue(pull.number).await?;
        if queue.is_merge_queue_enabled {
            self.enqueue(pull, &queue, current.is_stacked()).await
        } else {
            self.merge_directly(pull, current.is_stacked()).await
        }
    }

    pub(super) async fn merge_directly(
        &self,
        pull: &ForgePullRequest,
        is_stacked: bool,
    ) -> Result<MergeProgress, ForgeError> {
        let http = self.http_with(app::MERGING).await?;
        let path = format!("{}/pulls/{}/merge", self.repository, pull.number);
        let mut result = Err(ForgeError::Refused("the repository allows no merge method".into()));
        for method in http.get::<Repository>(&self.repository).await?.merge_methods() {
            let body = json!({ "sha": pull.head_sha, "merge_method": method });
            result = if is_stacked {
                self.merge_async(&http, pull.number, body).await
            } else {
                http.for_merge().write(Method::PUT, &path, body).await.map(|()| MergeProgress::Merged)
            };
            // The rules of a branch can exclude a method that the repository allows.
            let excludes_method =
                |why: &str| why.contains("merge commits") || why.contains("are not allowed");
            if !matches!(&result, Err(ForgeError::Refused(why)) if excludes_method(&why.to_lowercase())) {
                break;
            }
        }
        result
    }

    async fn enqueue(
        &self,
        pull: &ForgePullRequest,
        queue: &Queue,
        is_stacked: bool,
    ) -> Result<MergeProgress, ForgeError> {
        // Adding the same commit again would repeat the failure, or overrule the user who removed it.
        let last = &queue.timeline_items["nodes"][0];
        if last["__typename"] == "RemovedFromMergeQueueEvent" {
            let reason = failures::line(last["reason"].as_str().unwrap_or("no reason given"));
            return Err(ForgeError::Refused(format!(
                "it was removed from the merge queue ({reason}); push a fix, or add it to the queue again"
            )));
        }
        let http = self.http_with(app::MERGING).await?;
        // Only a stack needs the asynchronous endpoint, which can refuse an App and which Enterprise Server lacks.
        if is_stacked {
            let body = json!({ "sha": pull.head_sha, "merge_action": "merge_queue" });
            return self.merge_async(&http, pull.number, body).await;
        }
        let variables = json!({ "id": queue.id, "sha": pull.head_sha });
        http.graphql::<IgnoredAny>(ENQUEUE, variables, "").await.map(|_| MergeProgress::Queued)
    }

    async fn merge_async(&self, http: &Http, number: i64, body: Value) -> Result<MergeProgress, ForgeError> {
        let path = format!("{}/pulls/{number}/merge-async", self.repository);
        let mut outcome: Outcome = http.put_or_existing(&path, body).await?;
        for pause in RESULT_PAUSES {
            let Outcome::Pending { uuid } = &outcome else { break };
            let result = format!("{path}/{}", percent_encode(uuid));
            tokio::time::sleep(pause).await;
            outcome = http.get(&result).await?;
        }
        match outcome {
            Outcome::Pending { .. } => Ok(MergeProgress::Pending),
            Outcome::Merged {} => Ok(MergeProgress::Merged),
            Outcome::Enqueued {} => Ok(MergeProgress::Queued),
            Outcome::Failed { message } => {
                Err(ForgeError::Refused(format!("GitHub refused it ({})", failures::line(&message))))
            }
        }
    }
}
