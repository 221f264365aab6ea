//! How the admin edits grants, rules and the team.

use serde_json::{Value, json};

use super::operations::{Operation, Outcome, User};
use super::policies::{Allow, Grantee, Kind, Policy, Right, Selector, Terms};
use super::world::{World, id_of};

/// Policies of one kind.
const POLICIES_MAX: usize = 2;

impl World<'_> {
    pub async fn add_policy(&mut self, operation: Operation, policy: Policy) -> Outcome {
        let kind = policy.terms.kind();
        if self.model.policies.ids(kind).len() == POLICIES_MAX {
            return Outcome::Skipped;
        }
        let mut new = settings(policy.terms);
        match (kind, policy.selector) {
            (Kind::ApprovalRule, Selector::All) => {}
            (Kind::ApprovalRule, Selector::Environment(name)) => new["environment"] = json!(name),
            (_, Selector::All) => new["selector"] = json!({ "names": ["*"] }),
            (_, Selector::Environment(name)) => new["selector"] = json!({ "environments": [name] }),
            (_, Selector::Name(name)) => new["selector"] = json!({ "names": [name] }),
            (_, Selector::Tag) => new["selector"] = json!({ "tags": { "team": "web" } }),
        }
        match policy.terms {
            Terms::Grant { to: Grantee::Team, .. } => new["team"] = json!("web"),
            Terms::Grant { to: Grantee::User(user), .. } => new["user"] = json!(self.accounts[&user].email),
            _ => new["name"] = json!(format!("rule-{}", self.next_version())),
        }
        if new["allow"] == json!([]) {
            new.as_object_mut().unwrap().remove("allow");
        }
        let Ok(created) = self.call(operation.post(Right::Administer, collection(kind)), new).await else {
            return Outcome::Refused;
        };
        self.model.policies.all.insert(id_of(&created["id"]).to_string(), policy);
        Outcome::Done
    }

    /// Keeps the selector and the grantee.
    pub async fn edit_policy(&mut self, operation: Operation, mut terms: Terms) -> Outcome {
        let Some(id) = self.model.policies.ids(terms.kind()).pop() else { return Outcome::Skipped };
        let mut method = "PATCH";
        if let (Terms::Grant { to, .. }, Terms::Grant { to: kept, .. }) =
            (&mut terms, self.model.policies.all[&id].terms)
        {
            (*to, method) = (kept, "PUT");
        }
        let path = format!("{}/{id}", collection(terms.kind()));
        let result = self.call(operation.request(Right::Administer, method, &path), settings(terms)).await;
        if result.is_ok() {
            self.model.policies.all.get_mut(&id).unwrap().terms = terms;
        }
        Outcome::of(&result)
    }

    pub async fn delete_policy(&mut self, kind: Kind) -> Outcome {
        let Some(id) = self.model.policies.ids(kind).into_iter().next() else { return Outcome::Skipped };
        self.as_admin("DELETE", &format!("{}/{id}", collection(kind)), None).await;
        self.model.policies.all.remove(&id);
        Outcome::Done
    }

    pub async fn toggle_member(&mut self, user: User) -> Outcome {
        let team = &mut self.model.policies.team;
        let joins = team.insert(user) || !team.remove(&user);
        let path = format!("{}/members/{}", self.team, self.accounts[&user].id);
        self.as_admin(if joins { "PUT" } else { "DELETE" }, &path, None).await;
        Outcome::Done
    }
}

fn collection(kind: Kind) -> &'static str {
    match kind {
        Kind::Grant => "grants",
        Kind::ApprovalRule => "approval-rules",
        Kind::AutoApplyRule => "auto-apply-rules",
        Kind::RepairRule => "drift-repair-rules",
    }
}

/// The fields that creating and editing have in common.
fn settings(terms: Terms) -> Value {
    match terms {
        Terms::Grant { rights, .. } => json!({ "rights": rights }),
        Terms::ApprovalRule { risk_min, approvers, not_author } => {
            json!({ "risk_min": risk_min, "approvers_min": approvers, "not_author": not_author })
        }
        Terms::AutoApplyRule { max_risk, allow } => {
            let entries: &[&str] = match allow {
                Allow::Ordinary => &[],
                Allow::Hooks => &["*", "terragrunt_hook"],
                Allow::Inputs => &["terraform_data:input"],
                Allow::Cautions => &["*", "acme_widget", "aws_db_instance:deletion_protection"],
            };
            json!({ "max_risk": max_risk, "allow": entries })
        }
        Terms::RepairRule => json!({ "resource_types": ["terraform_data"], "attributes": ["input"] }),
    }
}
