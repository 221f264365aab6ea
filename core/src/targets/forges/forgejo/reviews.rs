//! Review summaries and inline comments on Forgejo and Gitea. They share their IDs with the conversation's comments.

use chrono::{DateTime, SecondsFormat, Utc};
use serde::Deserialize;

use super::Forgejo;
use crate::formats::text::percent_encode;
use crate::targets::forges::ForgeError;
use crate::targets::forges::wire::{self, Dated, IssueComment};

/// The inline comments of each review take one request, so only those of the latest reviews are read.
const COMMENTED_REVIEWS_MAX: usize = 30;

#[derive(Deserialize)]
struct Review {
    id: i64,
    state: String,
    comments_count: usize,
}

/// An entry of the timeline. A review's own times say neither when it was submitted nor whether it was edited.
#[derive(Deserialize)]
struct Event {
    #[serde(rename = "type")]
    kind: String,
    review_id: Option<i64>,
    #[serde(flatten)]
    comment: IssueComment,
}

impl Forgejo {
    /// The texts of submitted reviews.
    pub(super) async fn review_texts(&self, number: i64) -> Result<Vec<Dated>, ForgeError> {
        let path = format!("{}/pulls/{number}/reviews", self.repository);
        let mut reviews: Vec<Review> = self.http.all(&path).await?;
        reviews.retain(|review| matches!(review.state.as_str(), "APPROVED" | "REQUEST_CHANGES" | "COMMENT"));
        if reviews.is_empty() {
            return Ok(Vec::new());
        }
        let mut events = self.recent_events(number).await?;
        let mut texts: Vec<Dated> = Vec::new();
        let mut commented: Vec<(i64, Option<DateTime<Utc>>)> = Vec::new();
        for review in reviews {
            // Saving a pending review adds an entry too; the last one is the submission.
            let index =
                events.iter().rposition(|event| event.kind == "review" && event.review_id == Some(review.id));
            let summary = index.map(|index| events.remove(index).comment);
            if review.comments_count > 0 {
                commented.push((review.id, summary.as_ref().map(|summary| summary.created_at)));
            }
            texts.extend(summary.map(|summary| (summary.created_at, summary.into())));
        }
        // A reply joins the review of its thread, however old that is.
        for (id, submitted_at) in commented.into_iter().rev().take(COMMENTED_REVIEWS_MAX) {
            for comment in self.http.get::<Vec<IssueComment>>(&format!("{path}/{id}/comments")).await? {
                let at = submitted_at.map_or(comment.created_at, |at| at.max(comment.created_at));
                texts.push((at, comment.into()));
            }
        }
        Ok(texts)
    }

    async fn recent_events(&self, number: i64) -> Result<Vec<Event>, ForgeError> {
        let since = percent_encode(&wire::review_commands_since().to_rfc3339_opts(SecondsFormat::Secs, true));
        // Without `page` the list is complete. Pages are filtered after paging, so their end cannot be recognised.
        let path = format!("{}/issues/{number}/timeline?since={since}", self.repository);
        Ok(self.http.get::<Option<Vec<Event>>>(&path).await?.unwrap_or_default())
    }
}
