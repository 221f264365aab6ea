//! Review summaries and inline comments on GitHub. They are read with GraphQL: that takes one request, and the REST API
//! does not say whether a summary was edited. If GitHub refuses the query, the REST API is used.

use chrono::{DateTime, SecondsFormat, Utc};
use reqwest::Method;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::responses::PullReview;
use super::{Github, app};
use crate::formats::text::percent_encode;
use crate::targets::forges::obstacles;
use crate::targets::forges::wire::{self, Dated, IssueComment};
use crate::targets::forges::{Account, Comment, ForgeError};

/// Comments, reviews and inline comments are numbered separately. These bits keep their IDs apart.
const SUMMARY_BIT: i64 = 1 << 51;
const INLINE_BIT: i64 = 1 << 52;

const REVIEWS: &str = "query($owner: String!, $name: String!, $number: Int!) {
    repository(owner: $owner, name: $name) { pullRequest(number: $number) { reviews(last: 100) { nodes {
        fullDatabaseId submittedAt ...text comments(last: 100) { nodes { fullDatabaseId ...text } }
    } } } }
}
fragment text on Comment {
    body lastEditedAt author { __typename login ... on User { databaseId } ... on Bot { databaseId } }
}";
const ADD_REACTION: &str =
    "mutation($id: ID!) { addReaction(input: { subjectId: $id, content: EYES }) { clientMutationId } }";

#[derive(Deserialize)]
struct Nodes<T> {
    nodes: Vec<Option<T>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Review {
    /// Null while the review is pending.
    submitted_at: Option<DateTime<Utc>>,
    comments: Nodes<Text>,
    #[serde(flatten)]
    summary: Text,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Text {
    full_database_id: Option<String>,
    body: String,
    last_edited_at: Option<DateTime<Utc>>,
    author: Option<Author>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Author {
    #[serde(rename = "__typename")]
    kind: String,
    login: String,
    database_id: Option<i64>,
}

#[derive(Deserialize)]
struct Node {
    node_id: String,
}

#[derive(Deserialize)]
struct InlineComment {
    pull_request_review_id: Option<i64>,
    #[serde(flatten)]
    comment: IssueComment,
}

impl Github {
    /// The latest verdict of each user, whose access is not known yet.
    pub(super) async fn verdicts(
        &self,
        number: i64,
        head_sha: &str,
    ) -> Result<Vec<obstacles::Review>, ForgeError> {
        let reviews = self.listed_reviews(number).await?;
        Ok(obstacles::latest(reviews.into_iter().filter_map(|review| review.into_model(head_sha))))
    }

    /// The texts of the latest submitted reviews.
    pub(super) async fn review_texts(&self, number: i64) -> Result<Vec<Dated>, ForgeError> {
        let (http, field) = (self.http().await?, "/repository/pullRequest/reviews");
        let reviews = match http.graphql::<Nodes<Review>>(REVIEWS, self.pull_variables(number), field).await {
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                tracing::warn!(error = %why, "failed to read the reviews of a pull request with GraphQL");
                return self.listed_review_texts(number).await;
            }
            other => other?,
        };
        let mut texts = Vec::new();
        for review in reviews.nodes.into_iter().flatten() {
            let Some(at) = review.submitted_at else { continue };
            texts.extend(review.summary.into_model(SUMMARY_BIT, at));
            texts.extend(
                review
                    .comments
                    .nodes
                    .into_iter()
                    .flatten()
                    .filter_map(|text| text.into_model(INLINE_BIT, at)),
            );
        }
        Ok(texts)
    }

    /// Reacts to a comment of any kind.
    pub(super) async fn add_reaction(&self, number: i64, id: i64) -> Result<(), ForgeError> {
        let (http, own_id) = (self.preferred_http(app::REACTING).await?, id & !(SUMMARY_BIT | INLINE_BIT));
        if id & SUMMARY_BIT != 0 {
            let review: Node =
                http.get(&format!("{}/pulls/{number}/reviews/{own_id}", self.repository)).await?;
            return http
                .graphql::<IgnoredAny>(ADD_REACTION, json!({ "id": review.node_id }), "")
                .await
                .map(drop);
        }
        let kind = if id & INLINE_BIT == 0 { "issues" } else { "pulls" };
        let path = format!("{}/{kind}/comments/{own_id}/reactions", self.repository);
        http.write(Method::POST, &path, json!({ "content": "eyes" })).await
    }

    async fn listed_reviews(&self, number: i64) -> Result<Vec<PullReview>, ForgeError> {
        self.http().await?.all(&format!("{}/pulls/{number}/reviews", self.repository)).await
    }

    /// [`Self::review_texts`] from the REST API. Maintainers can edit another user's summary without a trace there, so
    /// every summary counts as edited: its command is answered, but not executed.
    async fn listed_review_texts(&self, number: i64) -> Result<Vec<Dated>, ForgeError> {
        let mut reviews = self.listed_reviews(number).await?;
        let since = wire::review_commands_since();
        reviews.retain(|review| review.submitted_at.is_some_and(|at| at >= since));
        if reviews.is_empty() {
            return Ok(Vec::new());
        }
        let path = format!(
            "{}/pulls/{number}/comments?since={}",
            self.repository,
            percent_encode(&since.to_rfc3339_opts(SecondsFormat::Secs, true))
        );
        let mut texts = Vec::new();
        for InlineComment { pull_request_review_id, comment } in self.http().await?.all(&path).await? {
            let review = reviews.iter().find(|review| Some(review.id) == pull_request_review_id);
            let Some(at) = review.and_then(|review| review.submitted_at) else { continue };
            // Submitting a review updates its pending comments.
            let is_edited = comment.updated_at > at.max(comment.created_at);
            let comment = Comment::from(comment);
            texts.push((at, Comment { id: comment.id | INLINE_BIT, is_edited, ..comment }));
        }
        texts.extend(reviews.into_iter().filter_map(|review| {
            let (author, body) = (wire::account(review.user), wire::text(review.body));
            Some((
                review.submitted_at?,
                Comment { id: review.id | SUMMARY_BIT, author, body, is_edited: true },
            ))
        }));
        Ok(texts)
    }
}

impl Text {
    fn into_model(self, bit: i64, submitted_at: DateTime<Utc>) -> Option<Dated> {
        let author = self.author.and_then(|author| {
            Some(Account {
                id: author.database_id?,
                is_bot: author.kind == "Bot",
                login: wire::text(author.login),
            })
        });
        let comment = Comment {
            id: self.full_database_id?.parse::<i64>().ok()? | bit,
            author: author.unwrap_or_else(wire::ghost),
            body: wire::text(self.body),
            // Only its author can edit a pending review.
            is_edited: self.last_edited_at.is_some_and(|at| at >= submitted_at),
        };
        Some((submitted_at, comment))
    }
}
