//! Finds or creates the workspace of each stack that a pull request adds.

use serde_json::json;

use super::{Outcome, Proposer, ignoring, taken_by};
use crate::delivery::directory_rules::DirectoryRule;
use crate::delivery::pull_requests::additions::{Addition, Branch, is_same};
use crate::delivery::pull_requests::model::{Proposal, ProposalKind};
use crate::delivery::pull_requests::service::shared::session::audit_entry;
use crate::delivery::pull_requests::store::proposals::Wanted;
use crate::delivery::pull_requests::{directories, store};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::Actor;
use crate::platform::audit::Action;
use crate::platform::db::DbError;
use crate::targets::changes::NewStack;
use crate::targets::forges::ForgePullRequest;
use crate::targets::workspaces::proposals_store::{self as workspaces, Proposed};
use crate::targets::workspaces::selections::Selections;

impl Proposer<'_, '_> {
    /// Returns the workspaces that the pull request has added earlier, and that have no stack now.
    pub(super) async fn add(
        &mut self,
        pull: &ForgePullRequest,
        added: Vec<NewStack>,
        rules: &[DirectoryRule],
        outcome: &mut Outcome,
    ) -> Result<Vec<Proposal>, DbError> {
        let is_own = |one: &&Proposal| {
            !one.is_linked && (one.is(ProposalKind::Added) || (one.stack.is_some() && one.is_listed))
        };
        let (mut earlier, retargeted): (Vec<_>, Vec<_>) =
            outcome.before.iter().filter(is_own).cloned().partition(|one| one.branch == pull.base_branch);
        let branch = store::proposals::branch(self.tx, self.repository.id, &pull.base_branch).await?;
        let (mut ids, is_merged) = (Vec::new(), pull.status == PullRequestStatus::Merged);
        for (count, stack) in added.iter().enumerate() {
            let new = Addition::new(stack.clone(), rules, pull, &branch);
            let mut entry = directories::added(stack);
            entry.ignored_by = ignoring(rules, &stack.directory);
            let is_current = |at: &usize| {
                let is_same =
                    |source| entry.ignored_by.is_none() && source == &new.source(&self.repository.url);
                earlier[*at].source.as_ref().is_none_or(is_same)
            };
            let at = new.find_in(&earlier, &added).filter(is_current);
            let own = at.map(|at| earlier[at].id());
            let twin =
                workspaces::find_twin(self.tx, self.repository.id, own, &workspaces::columns(stack)).await?;
            let owner = store::proposals::find_state_owner(self.tx, self.id, stack, is_merged).await?;
            let owner = owner.filter(|_| at.is_none_or(|at| earlier[at].is_unused));
            let found = match (twin, at) {
                (Some(twin), _) if is_merged && twin.branch.as_ref() == Some(&pull.base_branch) => {
                    outcome.twins.push(twin.id);
                    ids.push(Some(twin.id));
                    continue;
                }
                (Some(twin), _) if twin.branch.is_none() => {
                    outcome.restored.push(twin.id);
                    Err(Some(directories::retired(&twin.name)))
                }
                (Some(twin), _) => Err(Some(taken_by(&twin.name))),
                _ if let Some(first) = added[..count].iter().find(|one| is_same(one, stack)) => {
                    Err(Some(taken_by(&first.name)))
                }
                _ if let Some(name) = owner => {
                    Err(Some(format!("the new stack declares the same state as workspace {name}")))
                }
                (None, Some(at)) => Ok(earlier.remove(at).id()),
                (None, None) if entry.ignored_by.is_some() => Err(None),
                (None, None) => match new.obstacle(pull, &branch, ids.iter().flatten().count()) {
                    Some(why) => Err(Some(why)),
                    None => self
                        .insert(pull, &new, &branch, ids.iter().flatten().copied().collect())
                        .await?
                        .map_err(Some),
                },
            };
            (entry.workspace_id, entry.rule_obstacle) = (found.clone().ok(), found.err().flatten());
            outcome.wanted.extend(
                entry
                    .workspace_id
                    .map(|id| Wanted { stack: Some(new.stack), ..Wanted::new(id, ProposalKind::Added) }),
            );
            ids.push(entry.workspace_id);
            outcome.entries.push(entry);
        }
        for stack in outcome.wanted.iter_mut().flat_map(|one| &mut one.stack) {
            stack.upstream.extend(stack.new_upstream.drain(..).filter_map(|at| *ids.get(at)?));
        }
        Ok([earlier, retargeted].concat())
    }

    /// The inner error is why the settings are invalid. `others` are the pull request's other new workspaces.
    async fn insert(
        &mut self,
        pull: &ForgePullRequest,
        new: &Addition<'_>,
        branch: &Branch,
        others: Vec<WorkspaceId>,
    ) -> Result<Result<WorkspaceId, String>, DbError> {
        let (tx, repository, stack) = (self.tx, self.repository, &new.stack);
        let (id, unit, wanted): (WorkspaceId, _, _) =
            (self.batch.ids.mint(), repository.business_unit_id, new.settings(&pull.base_branch));
        let name = workspaces::free_name(tx, unit, &stack.name, others).await?;
        let proposed = Proposed {
            // The ID stands in for the directory, which a listed workspace can share until the var files are set.
            settings: match wanted.settings(&name, &repository.url, &id.to_string()) {
                Ok(settings) => settings,
                Err(invalid) => return Ok(Err(invalid.to_string())),
            },
            variable_set_ids: wanted.variable_set_ids.clone(),
            source: new.source(&repository.url),
            selector_name: new.selector_name(),
            apply_mode: branch.apply_mode(&stack.directory).as_str(),
            is_environment_guessed: new.is_environment_guessed(),
            is_unconfirmed: new.rule.is_none(),
        };
        workspaces::insert(tx, id, (unit, self.id), &proposed).await?;
        let mut details = json!({
            "is_proposed": true, "name": name, "tf_working_dir": stack.directory, "var_files": stack.var_files,
            "rule": new.rule.map(|(rule, _)| &rule.pattern), "settings": wanted,
        });
        if proposed.is_environment_guessed {
            details["environment_guessed"] = true.into();
        }
        Selections::of_unit(tx, unit).await?.since(tx, id, None).await?.add_to(&mut details);
        self.batch.record(audit_entry(
            (repository, pull),
            &Actor::System,
            Action::WorkspaceCreate,
            id,
            details,
        ));
        Ok(Ok(id))
    }
}
