//! Compares the predicted objections with the API's, in both directions (property 10).

use serde_json::Value;
use uuid::Uuid;

use super::coverage::Event;
use super::kinds::WorkspaceKind;
use super::model::Approver;
use super::objections::{Codes, KINDS};
use super::operations::{User, Verb};
use super::policies::Right;
use super::pulls::PullStatus;
use super::standing::LAPSES;
use super::world::World;

/// How an objection shows in a refusal: in the problem of a vote, and in the run whose apply was turned away.
const REFUSALS: [(&str, &str, Option<&str>); 12] = [
    ("uploads_disallowed", "\"field\":\"uploads\"", Some("upload")),
    ("mock_outputs", "uses mock outputs", None),
    ("saved_plan", "is a saved plan", None),
    ("dependent_first", "dependent workspace", None),
    ("other_plan", "digest-mismatch", Some("stale_plan")),
    ("short_login", "minutes left", Some("minutes left")),
    ("blocked", "workspace-blocked", Some("blocked")),
    ("locked", "workspace-locked", Some("workspace_locked")),
    ("expired", "plan-expired", Some("expired")),
    ("stale", "stale-plan", Some("stale_plan")),
    ("gate_closed", "gate-closed", Some("gate_closed")),
    ("window", "window", Some("window")),
];
/// All other obstacles already stop an executor that redeems its ticket, because hooks run before `apply/begin`.
const PASS_TICKETS: [&str; 2] = ["locked", "blocked"];

impl World<'_> {
    /// Compares the review of every plan that can be approved.
    pub async fn compare_reviews(&mut self) {
        for id in Vec::from_iter(self.model.runs.keys().copied().filter(|id| self.is_approvable(*id))) {
            let predicted = (self.model.findings(id), self.model.now);
            if self.reviews.insert(id, predicted.clone()).as_ref() != Some(&predicted) {
                self.compare_review(id, "objections", &predicted.0).await;
            }
        }
    }

    /// The executor has just reported the plan.
    pub async fn compare_plan(&mut self, id: Uuid) {
        let run = &self.model.runs[&id];
        if run.progress.command == "plan" {
            return self.compare_review(id, "undoes", &self.model.undoings(id)).await;
        }
        if !run.mutates() || run.origin.is_saved {
            return;
        }
        let (decisions, shown) = (self.model.automatic_decisions(id), self.show(id).await);
        let approver = shown["approved_at"].is_string().then(|| Approver::of_automatic(&shown));
        let refusal = codes(shown["automatic_refusal"]["codes"].as_array().into_iter().flatten());
        let mut rules = decisions.iter().filter(|(one, _)| *one != Approver::NoChanges).peekable();
        let agrees = match decisions.iter().find(|(_, codes)| codes.is_empty()) {
            Some((predicted, _)) => approver == Some(*predicted),
            None if rules.peek().is_none() => approver.is_none() && refusal.is_empty(),
            None => approver.is_none() && rules.any(|(_, codes)| *codes == refusal),
        };
        let details = format!(
            "predicted {decisions:?}, but approved by {approver:?} or refused for {refusal:?}: {}",
            shown["automatic_refusal"]["reasons"]
        );
        self.model.compare(
            id,
            agrees,
            "10: automation is stopped by exactly the predicted objections",
            &details,
        );
        // A run shows the refusal of one rule only.
        let confirmed =
            decisions.into_iter().filter(|(one, codes)| *one == Approver::NoChanges || *codes == refusal);
        self.model.decisions.extend(confirmed);
    }

    /// Also tells the model about an accepted vote.
    pub fn compare_vote(&mut self, id: Uuid, user: User, verb: Verb, result: &Result<Value, Value>) {
        let needs = if verb == Verb::BreakGlass { Right::Administer } else { Right::Approve };
        let is_decided =
            self.is_approvable(id) && self.model.policies.may(user, self.model.runs[&id].workspace, needs);
        let model = &mut self.model;
        model.run(id).origin.breaks_glass |= verb == Verb::BreakGlass && result.is_ok();
        let mut predicted = model.objections(id, Approver::User);
        predicted.extend((verb == Verb::ApproveOtherPlan).then_some("other_plan"));
        let run = &model.runs[&id];
        let is_refused = model.refuses_vote(run, user);
        if is_decided && predicted.is_empty() && model.excludes_authors(run) {
            model.events.push(Event::ComparedAuthor { is_excluded: model.is_excluded_author(run, user) });
        }
        let (agrees, response) = match result.as_ref().map_err(Value::to_string) {
            Err(_) if !is_decided => return,
            Err(problem) if predicted.is_empty() => {
                (is_refused && problem.contains("approval-not-counted"), problem)
            }
            Err(problem) => (
                REFUSALS.iter().any(|(code, text, _)| predicted.contains(code) && problem.contains(text)),
                problem,
            ),
            Ok(shown) => {
                let is_accepted = predicted.is_empty() && !is_refused;
                model.voted(id, user);
                let run = &model.runs[&id];
                let lacks_votes = run.mutates() && !model.are_enough(id, run.stored_voters.clone());
                predicted.extend(lacks_votes.then_some("missing_approvals"));
                let waits = shown["status"] == "awaiting_approval";
                (is_accepted && waits == lacks_votes, shown["status"].to_string())
            }
        };
        let details =
            format!("{user:?}: predicted {predicted:?}, refused by a rule: {is_refused}, but got {response}");
        model.compare(id, agrees, "10: a vote is stopped by exactly the predicted objections", &details);
        model.decisions.push((Approver::User, predicted));
    }

    /// The executor of an approved run has presented its ticket.
    pub async fn compare_ticket(&mut self, id: Uuid, is_accepted: bool) {
        let mut predicted = self.model.obstacles(id);
        predicted.retain(|code| !is_accepted || !PASS_TICKETS.contains(code));
        let run = &self.model.runs[&id];
        let needs_sync = run.was_held
            && run.progress.command == "apply"
            && !run.origin.breaks_glass
            && run.plan().inputs.upload.is_none();
        let is_synced = run.sync_requested_at.is_some_and(|at| self.model.synced_at > at);
        if !is_accepted && self.show(id).await["waiting_code"] == "sync" {
            self.model.compare(id, run.was_held, "18: only a held apply waits for a sync", "");
            let now = self.model.tick();
            self.model.run(id).sync_requested_at.get_or_insert(now);
            self.model.events.push(Event::AwaitedSync);
            // The simulation's clock moves in hours.
            let due = format!("UPDATE tasks SET run_after = plumbline_now() WHERE subject_id = '{id}'");
            self.plane.execute(&due).await.unwrap();
            return;
        }
        predicted.extend((is_accepted && needs_sync && !is_synced).then_some("no sync since the hold"));
        self.compare_apply(id, predicted, is_accepted).await;
    }

    pub async fn compare_apply(&mut self, id: Uuid, predicted: Codes, is_accepted: bool) {
        const CHECK: &str = "18: an apply is stopped by exactly the predicted objections";
        if is_accepted {
            return self.model.compare(id, predicted.is_empty(), CHECK, &format!("predicted {predicted:?}"));
        }
        let (run, shown) = (&self.model.runs[&id], self.show(id).await);
        let cause = ["status_reason", "waiting_code", "error"].map(|field| shown[field].to_string()).concat();
        let named = REFUSALS.iter().filter(|(_, _, text)| text.is_some_and(|text| cause.contains(text)));
        let mut named = Codes::from_iter(named.map(|(code, ..)| *code));
        named.extend(LAPSES.into_iter().filter(|_| cause.contains("the approval no longer holds")));
        // In a pool, an attempt also ends with its host or its token.
        if run.progress.is_finished
            || run.progress.is_cancel_requested
            || (run.pool.is_some() && named.is_empty())
        {
            return;
        }
        self.model.compare(
            id,
            !named.is_disjoint(&predicted),
            CHECK,
            &format!("predicted {predicted:?}, but got {cause}"),
        );
        self.model.count_lapse(&predicted);
        self.model.events.extend(self.model.runs[&id].approver.map(Event::Stopped));
        self.model.decisions.extend(self.model.runs[&id].approver.map(|approver| (approver, predicted)));
    }

    pub async fn show(&self, id: Uuid) -> Value {
        self.as_admin("GET", &format!("runs/{id}"), None).await
    }

    async fn compare_review(&mut self, id: Uuid, field: &str, predicted: &Codes) {
        let listed = self.as_admin("GET", &format!("runs/{id}/review"), None).await[field].take();
        let found = codes(listed.as_array().unwrap().iter().map(|one| &one["code"]));
        let details =
            format!("missing {:?}, unexpected {:?} in {listed}", predicted - &found, &found - predicted);
        self.model.compare(
            id,
            found == *predicted,
            "10: a review lists exactly the predicted objections",
            &details,
        );
        let is_named = listed.to_string().contains(match self.kind(self.model.runs[&id].workspace) {
            WorkspaceKind::Managed | WorkspaceKind::KeptBackend => {
                "made elsewhere to terraform_data.service: "
            }
            WorkspaceKind::Helm => "a later plan found Helm revision",
        });
        let check = "19: a warning names exactly the resources that were changed elsewhere";
        self.model.compare(id, is_named == predicted.contains("outside_change"), check, &details);
    }

    pub fn is_approvable(&self, id: Uuid) -> bool {
        let run = &self.model.runs[&id];
        let is_current = |number| {
            let newest = self
                .model
                .runs_of(run.workspace)
                .rfind(|(_, one)| one.progress.pull == Some(number) && !one.mutates());
            let pull = &self.model.pulls[&number];
            // A new head ends the plans of the old one, even if conflicts prevent new plans.
            let head = self.repository.feature(pull.stack).map(|branch| &self.repository.tips[branch]);
            pull.status == PullStatus::Open
                && head == run.progress.commit.as_ref()
                && newest.is_some_and(|(one, _)| one == id)
        };
        run.progress.awaits_approval()
            || (run.progress.status == "planned" && run.progress.pull.is_some_and(is_current))
    }
}

fn codes<'a>(listed: impl Iterator<Item = &'a Value>) -> Codes {
    let known = |code: &Value| {
        KINDS.iter().find(|kind| code == kind.0).unwrap_or_else(|| panic!("the model lacks {code}")).0
    };
    listed.map(known).collect()
}
