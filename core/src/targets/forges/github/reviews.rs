//! Review summaries and inline comments on GitHub. They are read with GraphQL: that takes one request, and the REST API
//! does not say whether a summary was edited.

use chrono::{DateTime, Utc};
use reqwest::Method;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::Github;
use crate::targets::forges::wire::{self, Dated};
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

impl Github {
    /// The texts of the latest submitted reviews.
    pub(super) async fn review_texts(&self, number: i64) -> Result<Vec<Dated>, ForgeError> {
        let reviews = match self.query_pull::<Nodes<Review>>(REVIEWS, number, "reviews").await {
            // Plans and the commands in the conversation must not depend on the GraphQL API.
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                tracing::warn!(error = %why, "failed to read the reviews of a pull request");
                return Ok(Vec::new());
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
        let (http, own_id) = (self.http().await?, id & !(SUMMARY_BIT | INLINE_BIT));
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
