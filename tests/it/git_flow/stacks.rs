//! Pull requests that add, move and remove stacks.

mod added;
mod moved;
mod next_steps;
mod removed;

use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, NewPull, Verdict};
use serde_json::json;

use super::harness::{Flow, WORKSPACES};

const MODES: [&str; 2] = ["after_merge", "before_merge"];
const ADMIN: &str = "carol";

impl Flow {
    /// Bob is an operator.
    pub(super) async fn in_mode(mode: &str) -> Self {
        let flow = Self::github().await;
        flow.link(BOB, Role::Operator).await;
        flow.link(ADMIN, Role::Admin).await;
        for name in WORKSPACES {
            flow.configure(name, json!({ "apply_mode": mode })).await;
        }
        flow
    }

    /// Opens a pull request that the forge allows to be applied.
    pub(super) async fn propose(&self, branch: &str, files: &[(&str, Option<&str>)]) -> i64 {
        self.forge.commit(ALICE, branch, files).await;
        let number = self.forge.open(NewPull::of(branch)).await;
        self.forge.review(BOB, number, Verdict::Approve).await;
        self.settle().await;
        number
    }

    /// Approves or applies as the comment says.
    async fn accept(&self, number: i64, mode: &str) {
        self.follow(number, if mode == "before_merge" { "apply" } else { "approve" }).await;
    }
}
