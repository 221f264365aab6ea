//! When a pull request's plan starts. A plan runs the pull request's code with the workspace's credentials.

use crate::formats::text::words;

words! {
    /// When a pull request is planned. A comment by a user who may plan always starts the plan.
    #[derive(Default)]
    PlanStart {
        /// For every new commit.
        #[default]
        Automatic => "automatic",
        /// Once another user who may plan has approved the commit in a review.
        AfterReview => "after_review",
        /// Only for a comment.
        OnRequest => "on_request",
    }
}
