//! Holds the plans of the workspaces that wait for a review or a comment.

use super::identities;
use super::permits::Permits;
use crate::delivery::pull_requests::model::PullRequestWorkspace;
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::store;
use crate::formats::text::abridge;
use crate::platform::db::DbError;
use crate::platform::grants::Operation;
use crate::targets::workspaces::plan_starts::PlanStart;

/// Workspaces that the notice names for each reason.
const NAMES_MAX: usize = 5;

impl Session<'_, '_> {
    /// Removes the rows that may not be planned unasked.
    pub(crate) async fn hold(&self, rows: &mut Vec<PullRequestWorkspace>) -> Result<(), DbError> {
        let mut reviewers = Vec::new();
        if rows.iter().any(|row| self.plan_start(row) == PlanStart::AfterReview) {
            let reviews = self.seen.reviews.iter().flatten();
            // In a public repository, anybody can approve.
            for review in reviews.filter(|one| one.is_at_head && one.reviewer.id != self.seen.pull.author.id)
            {
                if let Ok(ctx) = identities::caller(self.tx, self.repository, &review.reviewer).await? {
                    reviewers.push(Permits::load(self.tx, ctx, self.repository.id, &self.workspaces).await?);
                }
            }
        }
        rows.retain(|row| match self.plan_start(row) {
            PlanStart::Automatic => true,
            PlanStart::AfterReview => {
                reviewers.iter().any(|one| one.allows(row.workspace_id, Operation::Plan))
            }
            PlanStart::OnRequest => false,
        });
        Ok(())
    }

    /// Sets the pull request's notice if a plan is still held.
    pub(crate) async fn explain_holds(&self) -> Result<Option<String>, DbError> {
        if self.workspaces.iter().all(|one| one.plan_start == PlanStart::Automatic) {
            return Ok(None);
        }
        let rows = store::workspaces_of(self.tx, self.id).await?;
        let reasons = [
            (
                PlanStart::AfterReview,
                "Waiting until a linked user who may plan approves this commit in a review",
            ),
            (PlanStart::OnRequest, "Planned only on request"),
        ];
        let sentences = Vec::from_iter(reasons.iter().filter_map(|(start, reason)| {
            let held = rows.iter().filter(|row| row.plan_run_id.is_none() && self.plan_start(row) == *start);
            let names = Vec::from_iter(held.map(|row| format!("`{}`", row.name)));
            (!names.is_empty()).then(|| format!("{reason}: {}.", abridge(&names, NAMES_MAX)))
        }));
        if sentences.is_empty() {
            return Ok(None);
        }
        let notice = sentences.join(" ");
        store::set_notice(self.tx, self.id, &notice).await?;
        Ok(Some(notice))
    }

    fn plan_start(&self, row: &PullRequestWorkspace) -> PlanStart {
        let workspace = self.workspaces.iter().find(|one| one.id == row.workspace_id);
        workspace.map_or(PlanStart::Automatic, |one| one.plan_start)
    }
}
