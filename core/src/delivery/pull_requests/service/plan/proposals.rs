//! Applies a repository's directory rules to a pull request: proposes a workspace for each new root module, accepts the
//! proposals at the merge, and deletes those that the pull request no longer calls for.

use serde_json::{Value, json};

use crate::delivery::directory_rules::{self, DirectoryRule, RuleWorkspace};
use crate::delivery::pull_requests::model::{DirectoryKind, Seen, UnplannedDirectory};
use crate::delivery::pull_requests::rules::run_ids;
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::store::{self, dropped_approvals};
use crate::delivery::repositories::Repository;
use crate::delivery::repositories::requests::pull_sync_task;
use crate::delivery::runs::batches::Batch;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{IdSource, PullRequestId, WorkspaceId};
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks;
use crate::targets::changes::Impact;
use crate::targets::discovery;
use crate::targets::forges::ForgePullRequest;
use crate::targets::workspaces::backends::{self, Backend, StateMode};
use crate::targets::workspaces::proposals::{self, Proposal};
use crate::targets::workspaces::selections::Selections;
use crate::targets::workspaces::{guesses, patterns};

/// Most workspaces that one pull request creates.
const PROPOSALS_MAX: usize = 20;
/// Allowance for the forge's clock when a merge is compared with the time of a rule.
const CLOCK_SKEW: chrono::TimeDelta = chrono::TimeDelta::minutes(5);
const MAY_BE_MOVE: &str =
    "a workspace's directory is removed too; if this is its move, update that workspace's directory instead";
const ADDED: Impact = Impact { base_fingerprint: None, is_removed: false };

/// The pull request's proposals, to be locked and then passed to [`conclude`].
#[derive(Default)]
pub(crate) struct Outcome {
    kept: Vec<Proposal>,
    obsolete: Vec<Proposal>,
}

impl Outcome {
    pub(crate) fn ids(&self) -> impl Iterator<Item = WorkspaceId> {
        self.kept.iter().chain(&self.obsolete).map(|one| one.id)
    }
}

/// A locked pull request whose workspaces are not locked yet.
pub(crate) struct Proposer<'a, 't> {
    pub(crate) tx: &'a Tx<'t>,
    pub(crate) batch: &'a mut Batch,
    pub(crate) repository: &'a Repository,
    pub(crate) id: PullRequestId,
}

impl Proposer<'_, '_> {
    /// Creates the missing proposals, and adds the proposals of an open pull request to its affected workspaces.
    pub(crate) async fn prepare(
        &mut self,
        seen: &mut Seen,
        has_new_status: bool,
    ) -> Result<Outcome, DbError> {
        let (tx, id, pull) = (self.tx, self.id, &seen.pull);
        let mut entries = match (pull.status, &mut seen.changes) {
            (PullRequestStatus::Open, Some(changes)) => std::mem::take(&mut changes.unplanned),
            (PullRequestStatus::Merged, _) if has_new_status => match seen.merged_directories.take() {
                Some(found) => found,
                None => store::directories::stored(tx, id).await?,
            },
            (PullRequestStatus::Closed, _) if has_new_status => {
                return Ok(Outcome { kept: Vec::new(), obsolete: proposals::of_pull_request(tx, id).await? });
            }
            _ => return Ok(Outcome::default()),
        };
        let mut outcome = Outcome { kept: Vec::new(), obsolete: proposals::of_pull_request(tx, id).await? };
        let rules = if entries.is_empty() {
            Vec::new()
        } else {
            directory_rules::store::list(tx, self.repository.id).await?
        };
        let may_hide_move = !rules.is_empty() && self.removes_a_workspace(seen, &entries).await?;
        for entry in &mut entries {
            let rule = rules.iter().find(|rule| patterns::covers(&rule.pattern, &entry.directory));
            // Ignoring a move would orphan its workspace.
            let ignoring = rule.filter(|rule| rule.workspace.is_none() && entry.moved_from.is_none());
            entry.ignored_by = ignoring.map(|rule| rule.pattern.clone());
            entry.rule_obstacle = None;
            // A move, or a directory that already exists, may have state.
            let is_new =
                entry.is_new && entry.kind == DirectoryKind::Terraform && entry.workspace_id.is_none();
            if let Some((rule, wanted)) = rule.and_then(|rule| Some((rule, rule.workspace.as_ref()?)))
                && is_new
            {
                entry.rule_obstacle = if may_hide_move {
                    Some(MAY_BE_MOVE.into())
                } else {
                    self.propose(pull, entry, (rule, wanted), &mut outcome).await?
                };
            }
        }
        store::directories::set(tx, id, &entries, &rules).await?;
        let impacts = Vec::from_iter(outcome.kept.iter().map(|one| (one.id, ADDED)));
        if let Some(changes) = &mut seen.changes {
            changes.impacts.extend(impacts);
            changes.unplanned = entries;
        } else if !impacts.is_empty() {
            store::put_workspaces(tx, self.repository.business_unit_id, id, &impacts).await?;
        }
        Ok(outcome)
    }

    /// Whether a workspace loses its directory without a recognized move. A new workspace could then duplicate its resources.
    async fn removes_a_workspace(
        &self,
        seen: &Seen,
        entries: &[UnplannedDirectory],
    ) -> Result<bool, DbError> {
        let is_lost = |id: WorkspaceId| !entries.iter().any(|entry| entry.workspace_id == Some(id));
        Ok(match &seen.changes {
            Some(changes) => changes.impacts.iter().any(|(id, impact)| impact.is_removed && is_lost(*id)),
            None => {
                let rows = store::workspaces_of(self.tx, self.id).await?;
                rows.iter().any(|row| row.is_removed && is_lost(row.workspace_id))
            }
        })
    }

    /// Keeps or creates the proposal of one directory, or else returns why there is none.
    async fn propose(
        &mut self,
        pull: &ForgePullRequest,
        entry: &UnplannedDirectory,
        (rule, wanted): (&DirectoryRule, &RuleWorkspace),
        outcome: &mut Outcome,
    ) -> Result<Option<String>, DbError> {
        let (tx, repository, directory) = (self.tx, self.repository, entry.directory.as_str());
        let (unit, is_merged) = (repository.business_unit_id, pull.status == PullRequestStatus::Merged);
        let mut existing = proposals::ordinary(tx, unit, (repository.id, &repository.url), directory).await?;
        if !existing.is_empty() {
            // Another pull request with this directory was merged first.
            existing.retain(|(_, branch)| is_merged && branch.as_ref() == Some(&pull.base_branch));
            let impacts = Vec::from_iter(existing.iter().map(|(id, _)| (*id, ADDED)));
            store::put_workspaces(tx, unit, self.id, &impacts).await?;
            return Ok(Some("a workspace for it has just been created".into()));
        }
        if let Some(why) = obstacle(pull, rule, wanted, outcome.kept.len()) {
            return Ok(Some(why));
        }
        let source = json!([repository.url, wanted]);
        let is_current = |one: &Proposal| one.directory == directory && one.source == source;
        if let Some(at) = outcome.obsolete.iter().position(is_current) {
            outcome.kept.push(outcome.obsolete.remove(at));
            return Ok(None);
        }
        // An old pull request is first seen when somebody comments on it. Its code may have been applied elsewhere.
        if is_merged && pull.merged_at.is_none_or(|at| at + CLOCK_SKEW < rule.updated_at) {
            return Ok(Some("the rule was set after the merge".into()));
        }
        let name = proposals::free_name(tx, unit, self.id, directory).await?;
        let settings = match wanted.settings(&name, &repository.url, directory) {
            Ok(settings) if settings.tf_working_dir() == directory => settings,
            _ => return Ok(Some("its path is not a valid working directory".into())),
        };
        let proposal = Proposal { id: self.batch.ids.mint(), name, directory: directory.to_owned(), source };
        let sets = wanted.variable_set_ids.clone();
        proposals::insert(tx, (unit, self.id), &proposal, &settings, sets, &rule.pattern).await?;
        if wanted.keep_backend {
            let backend = Backend { state_mode: StateMode::External, ..Backend::default() };
            backends::store(tx, proposal.id, &backend).await?;
        }
        let mut details = json!({ "is_proposed": true, "rule": rule.pattern, "settings": wanted });
        if discovery::contradicts(&rule.pattern, directory, &wanted.environment) {
            guesses::mark(tx, proposal.id).await?;
            details["environment_guessed"] = true.into();
        }
        Selections::of_unit(tx, unit).await?.since(tx, proposal.id, None).await?.add_to(&mut details);
        self.batch.record(audit_entry(repository, pull, Action::WorkspaceCreate, &proposal, details));
        outcome.kept.push(proposal);
        Ok(None)
    }
}

fn obstacle(
    pull: &ForgePullRequest,
    rule: &DirectoryRule,
    wanted: &RuleWorkspace,
    count: usize,
) -> Option<String> {
    Some(if wanted.branch.as_ref() != Some(&pull.base_branch) {
        "the rule is for another target branch".into()
    } else if rule.broken_field.is_some() {
        "a cloud account or variable set of the rule was deleted".into()
    } else if pull.is_fork && pull.status != PullRequestStatus::Merged {
        "a pull request from a fork creates its workspaces only when it is merged".into()
    } else if count >= PROPOSALS_MAX {
        format!("a pull request creates at most {PROPOSALS_MAX} workspaces")
    } else {
        return None;
    })
}

/// Deletes the obsolete proposals and, after a merge, accepts the others.
pub(crate) async fn conclude(session: &mut Session<'_, '_>, outcome: Outcome) -> Result<(), DbError> {
    let (tx, id, repository, seen) = (session.tx, session.id, session.repository, session.seen);
    let (unit, pull) = (repository.business_unit_id, &seen.pull);
    if !outcome.obsolete.is_empty() {
        let why = "another workspace has replaced the one that was planned";
        let ids = Vec::from_iter(outcome.obsolete.iter().map(|one| one.id));
        let mut rows = store::workspaces_of(tx, id).await?;
        rows.retain(|row| ids.contains(&row.workspace_id));
        dropped_approvals::record(tx, id, ids, why).await?;
        session.batch.supersede(tx, run_ids(&rows), "the proposed workspace was deleted").await?;
    }
    for one in &outcome.obsolete {
        dropped_approvals::pass_on(tx, id, one.id, &one.directory).await?;
        proposals::delete(tx, one.id).await?;
        let details = json!({ "is_proposed": true });
        session.batch.record(audit_entry(repository, pull, Action::WorkspaceDelete, one, details));
    }
    if pull.status != PullRequestStatus::Merged || outcome.kept.is_empty() {
        return Ok(());
    }
    let selections = Selections::of_unit(tx, unit).await?;
    for mut one in outcome.kept {
        let before = selections.locate(tx, one.id).await?;
        // A proposal reserves no name.
        one.name = proposals::free_name(tx, unit, id, &one.directory).await?;
        proposals::accept(tx, one.id, repository.id, &one.name).await?;
        let mut details = json!({ "is_proposed": false });
        selections.since(tx, one.id, before.as_ref()).await?.add_to(&mut details);
        session.batch.record(audit_entry(repository, pull, Action::WorkspaceUpdate, &one, details));
    }
    // Other pull requests may add the same directories.
    request_syncs(tx, session.deps.ids, repository).await
}

/// Queues a sync of the open pull requests whose directories must be examined again. Wake the worker after the commit.
pub(crate) async fn request_syncs(
    tx: &Tx<'_>,
    ids: IdSource,
    repository: &Repository,
) -> Result<(), DbError> {
    let outdated = store::directories::outdated(tx, repository.id, None).await?;
    let syncs =
        Vec::from_iter(outdated.into_iter().map(|id| pull_sync_task(repository.business_unit_id, id)));
    if !syncs.is_empty() {
        tasks::service::enqueue_all(tx, ids, &syncs).await?;
    }
    Ok(())
}

fn audit_entry(
    repository: &Repository,
    pull: &ForgePullRequest,
    action: Action,
    proposal: &Proposal,
    mut details: Value,
) -> Entry {
    details["name"] = json!(proposal.name);
    details["tf_working_dir"] = json!(proposal.directory);
    details["repository"] = json!(repository.key);
    details["pull_request"] = json!(pull.number);
    Entry::new(Some(repository.business_unit_id), Actor::System, action, "workspace", proposal.id, details)
        .in_workspace(proposal.id)
}
