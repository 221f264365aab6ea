//! What users do with workspaces. An edit or a promotion must show and audit the access that it gives (property 3).

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::cloud::Cloud;
use super::code::Item;
use super::kinds::WorkspaceKind;
use super::model::{Origin, Run};
use super::operations::{Action, Operation, Outcome, User, Workspace};
use super::policies::{Kind, Labels, Policy, Right, Selector};
use super::world::{World, id_of};

impl World<'_> {
    pub async fn set_size(&mut self, operation: Operation) -> Outcome {
        let size = self.next_version();
        let outcome = self.set_variable(operation, "size", size.to_string()).await;
        if outcome == Outcome::Done {
            self.model.history(operation.workspace).size = Some(size);
        }
        outcome
    }

    pub async fn set_variable(&mut self, operation: Operation, key: &'static str, value: String) -> Outcome {
        let (workspace, needs) = (operation.workspace, Right::EditVariables);
        if let Some(path) = self.variables.get(&(workspace, key)).cloned() {
            let result = self.call(operation.request(needs, "PATCH", &path), json!({ "value": value })).await;
            if key == "password" && result.is_ok() {
                self.model.history(workspace).secret_written_at = Some(self.model.tick());
            }
            return Outcome::of(&result);
        }
        let path = self.path(workspace, "/variables");
        let prefix = if self.kind(workspace) == WorkspaceKind::Helm { "helm:" } else { "" };
        let new = json!({ "key": format!("{prefix}{key}"), "value": value, "is_secret": key == "password" });
        let Ok(created) = self.call(operation.post(needs, &path), new).await else { return Outcome::Refused };
        self.variables.insert((workspace, key), format!("{path}/{}", id_of(&created["id"])));
        if key == "password" {
            self.model.history(workspace).secret_set_at = Some(self.model.tick());
        }
        Outcome::Done
    }

    pub fn tamper(&mut self, workspace: Workspace) -> Outcome {
        let content = self.next_version();
        if self.clouds.get_mut(&workspace).unwrap().tamper(content) {
            Outcome::Done
        } else {
            Outcome::Skipped
        }
    }

    pub async fn apply_on_laptop(&mut self, workspace: Workspace) -> Outcome {
        let (version, cloud) = (self.next_version(), &self.clouds[&workspace]);
        let (old, mut changed) = (cloud.value(Item::Service), cloud.clone());
        changed.hotfix(version);
        let mut tfstate = changed.tfstate(workspace);
        // Terraform's own lock would stop the laptop.
        let is_applying =
            self.model.runs_of(workspace).any(|(_, run)| run.begun_at.is_some() && run.ended_at.is_none());
        if is_applying || cloud.serial == 0 || old.content.is_none() {
            return Outcome::Skipped;
        }
        // No executor checks this state's outputs for secrets.
        tfstate["outputs"]["url"]["sensitive"] = true.into();
        let (admin, path) = (
            Operation::by_admin(workspace, Action::ApplyOnLaptop),
            format!("state/{}", self.workspaces[&workspace]),
        );
        let is_managed = self.kind(workspace) == WorkspaceKind::Managed;
        if is_managed && self.call(admin.post(Right::Administer, &path), tfstate).await.is_err() {
            return Outcome::Refused;
        }
        self.clouds.insert(workspace, changed);
        let (now, history) = (self.model.tick(), self.model.history(workspace));
        history.replaced.insert((Item::Service, old.version));
        history.laptop_writes.push(now);
        if is_managed {
            history.written_at = now;
        }
        Outcome::Done
    }

    pub async fn apply_before_merge(&self) -> Outcome {
        for workspace in Workspace::all().filter(|one| !one.is_prod) {
            self.as_admin("PATCH", &self.path(workspace, "/git"), json!({ "apply_mode": "before_merge" }))
                .await;
        }
        Outcome::Done
    }

    pub async fn lock(&mut self, operation: Operation) -> Outcome {
        let path = self.path(operation.workspace, "/lock");
        let result = self.call(operation.post(Right::Apply, &path), json!({ "reason": "incident" })).await;
        let history = self.model.history(operation.workspace);
        history.locked_by = history.locked_by.or(result.is_ok().then_some(operation.user));
        Outcome::of(&result)
    }

    pub async fn unlock(&mut self, operation: Operation) -> Outcome {
        if self.model.history(operation.workspace).locked_by.is_none() {
            return Outcome::Skipped;
        }
        let result =
            self.call(operation.post(Right::Apply, &self.path(operation.workspace, "/unlock")), None).await;
        self.model.history(operation.workspace).locked_by.take_if(|_| result.is_ok());
        Outcome::of(&result)
    }

    pub async fn unblock(&mut self, operation: Operation) -> Outcome {
        // An apply that is found to be lost later would block the workspace again.
        let is_applying = self
            .model
            .runs_of(operation.workspace)
            .any(|(_, run)| run.begun_at.is_some() && run.ended_at.is_none());
        let history = self.model.history(operation.workspace);
        if !history.is_blocked || (is_applying && history.undecided_states > 0) {
            return Outcome::Skipped;
        }
        self.discard_delivered_states(operation.workspace).await;
        let path = self.path(operation.workspace, "/unblock");
        let result = self.call(operation.post(Right::Administer, &path), json!({ "note": "checked" })).await;
        self.model.history(operation.workspace).is_blocked = result.is_err();
        Outcome::of(&result)
    }

    pub async fn accept_notice(&mut self, operation: Operation) -> Outcome {
        let has_notice = |run: &Run| run.plan.as_ref().is_some_and(|plan| plan.has(Item::Notice));
        let run = self.model.runs_of(operation.workspace).rfind(|(_, run)| has_notice(run)).map(|(id, _)| id);
        let Some(run) = run.filter(|_| !self.model.history(operation.workspace).has_accepted_notice) else {
            return Outcome::Skipped;
        };
        let body = json!({ "run_id": run, "code": "ignored_setting" });
        let result = self.call(operation.post(Right::Administer, "accepted-notices"), body).await;
        self.model.history(operation.workspace).has_accepted_notice = result.is_ok();
        Outcome::of(&result)
    }

    pub async fn relabel(&mut self, operation: Operation, edit: impl FnOnce(&mut Labels)) -> Outcome {
        let workspace = operation.workspace;
        let (mut labels, before) =
            (self.model.policies.labels[&workspace], self.model.policies.covering(workspace));
        edit(&mut labels);
        let tags = if labels.is_tagged { json!({ "team": "web" }) } else { json!({}) };
        let (path, change) =
            (self.path(workspace, ""), json!({ "name": labels.name, "tags": tags, "confirm_access": true }));
        let Ok(answer) = self.call(operation.request(Right::Administer, "PUT", &path), change).await else {
            return Outcome::Refused;
        };
        self.model.policies.labels.insert(workspace, labels);
        self.check_gains(workspace, &before, &answer, "workspace.update").await;
        Outcome::Done
    }

    pub async fn promote(&mut self, operation: Operation, confirms_access: bool) -> Outcome {
        let (source, target) = (operation.workspace, Workspace { is_prod: true, ..operation.workspace });
        // A promotion would take another stack's workspace of the same name as its target.
        let labels = &self.model.policies.labels;
        let is_namesake = |other: &Workspace| {
            other.is_prod && *other != target && labels[other].name == labels[&source].name
        };
        if !labels.contains_key(&target) && labels.keys().any(is_namesake) {
            return Outcome::Skipped;
        }
        let authors = self.model.history(source).deployed_authors.clone();
        let Some(authors) = authors.filter(|_| !source.is_prod && !self.is_busy(target)) else {
            return Outcome::Skipped;
        };
        let path = format!("environments/{}/promote", self.workspaces[&source]);
        let body = if confirms_access { json!({ "confirm_access": true }) } else { json!({}) };
        let Ok(answer) = self.call(operation.post(Right::Administer, &path), body).await else {
            return Outcome::Refused;
        };
        let origin = Origin { starter: Some(User::Admin), authors, is_pinned: true, ..Origin::default() };
        let known = self.workspaces.insert(target, id_of(&answer["workspace_id"]));
        assert!(known.is_none_or(|id| id == self.workspaces[&target]), "{target} has a second workspace");
        if known.is_none() {
            self.link_workspaces().await;
            self.note_copy(source, target).await;
            let is_carried = |policy: &Policy| {
                policy.terms.kind() != Kind::ApprovalRule
                    && matches!(policy.selector, Selector::Name(_) | Selector::Tag)
            };
            let is_confirmed =
                confirms_access || !self.model.policies.covering(target).values().any(is_carried);
            let check = "3: access reaches another environment only if the admin confirms it";
            self.model.require(is_confirmed, check, target, || answer.to_string());
            self.check_gains(target, &BTreeMap::new(), &answer, "workspace.promote").await;
        }
        let id = id_of(&answer["run_id"]);
        self.model.created(id, target, origin);
        let proven = self.model.applies(source).into_iter().rfind(|run| run.is_whole());
        self.model.run(id).lacks_promoted_variables = proven.is_some_and(|run| run.origin.has_variables);
        Outcome::Done
    }

    /// A new workspace has the labels, the pool and the plain variable of its source.
    async fn note_copy(&mut self, source: Workspace, target: Workspace) {
        self.clouds.insert(target, Cloud::default());
        self.model.policies.labels.insert(target, self.model.policies.labels[&source]);
        self.model.history(target).size = self.model.history(source).size;
        self.model.history(target).pool = self.model.history(source).pool;
        let path = self.path(target, "/variables");
        if let Some(size) = self.as_admin("GET", &path, None).await["items"].get(0) {
            self.variables.insert((target, "size"), format!("{path}/{}", id_of(&size["id"])));
        }
    }

    /// Gaining a grant or an automation rule gives access, and so does losing an approval rule.
    async fn check_gains(
        &mut self,
        workspace: Workspace,
        before: &BTreeMap<String, Policy>,
        answer: &Value,
        action: &str,
    ) {
        let after = self.model.policies.covering(workspace);
        let restricts = |policy: &Policy| policy.terms.kind() == Kind::ApprovalRule;
        let gained = after.iter().filter(|(id, policy)| !before.contains_key(*id) && !restricts(policy));
        let lost = before.iter().filter(|(id, policy)| !after.contains_key(*id) && restricts(policy));
        for (id, policy) in gained.chain(lost) {
            let audited = self.as_admin("GET", &format!("audit?action={action}&limit=1"), None).await;
            for (text, check) in [
                (answer.to_string(), "3: a workspace edit or promotion shows the access that it gives"),
                (audited.to_string(), "3: a workspace edit or promotion audits the access that it gives"),
            ] {
                self.model
                    .require(text.contains(id), check, workspace, || format!("{policy:?} is not in {text}"));
            }
        }
    }
}
