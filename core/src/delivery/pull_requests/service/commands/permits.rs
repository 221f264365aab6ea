//! What the author of a command or review may do in each workspace of a pull request, and what was left out for it.

use std::collections::{BTreeSet, HashMap};

use crate::delivery::pull_requests::model::PullRequestWorkspace;
use crate::delivery::repositories::tracked::Tracked;
use crate::formats::ids::{RepositoryId, WorkspaceId};
use crate::platform::access::{AccessError, Ctx};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::{Held, Operation};
use crate::platform::selectors::{self, Subject};
use crate::targets::pools::admission::{self, Untrusted};

/// Workspaces that one reply names.
const NAMED_MAX: usize = 10;

/// One user's current role and grants.
pub(super) struct Permits {
    pub(super) ctx: Ctx,
    held: Held,
    /// Empty unless grants add to the role.
    subjects: HashMap<WorkspaceId, Subject>,
    /// Listed workspaces of other repositories, which a public comment must not name.
    foreign: Vec<WorkspaceId>,
    left_out: Vec<(WorkspaceId, Operation)>,
    pool_refusals: BTreeSet<String>,
}

impl Permits {
    /// Grants count only for these workspaces, which the caller has locked.
    pub(super) async fn load(
        query: &impl Query,
        ctx: Ctx,
        repository: RepositoryId,
        workspaces: &[Tracked],
    ) -> Result<Self, DbError> {
        let held = Held::load(query, &ctx).await?;
        let mut subjects = HashMap::new();
        if !held.granted().is_empty() {
            let ids = Vec::from_iter(workspaces.iter().map(|one| one.id));
            subjects = selectors::store::subjects(query, &ids).await?;
        }
        let foreign = workspaces.iter().filter(|one| one.repository_id.is_some_and(|id| id != repository));
        Ok(Self {
            ctx,
            held,
            subjects,
            foreign: foreign.map(|one| one.id).collect(),
            left_out: Vec::new(),
            pool_refusals: BTreeSet::new(),
        })
    }

    /// Refuses a user whose role does not allow the operation and who has no grant.
    pub(super) fn require_any(&self, operation: Operation) -> Result<(), AccessError> {
        if self.held.granted().is_empty() { self.ctx.require(operation.permission()) } else { Ok(()) }
    }

    pub(super) fn allows(&self, id: WorkspaceId, operation: Operation) -> bool {
        match self.subjects.get(&id) {
            Some(subject) => self.held.allows(subject, operation),
            None => self.ctx.require(operation.permission()).is_ok(),
        }
    }

    /// Like [`Self::allows`], and remembers a refusal for the reply.
    pub(super) fn admit(&mut self, id: WorkspaceId, operation: Operation) -> bool {
        let is_allowed = self.allows(id, operation);
        if !is_allowed && !self.left_out.iter().any(|(known, _)| *known == id) {
            self.left_out.push((id, operation));
        }
        is_allowed
    }

    /// Removes the workspaces whose agent pool plans no forks, and remembers why for the reply.
    pub(super) async fn admit_fork(
        &mut self,
        query: &impl Query,
        rows: &mut Vec<PullRequestWorkspace>,
    ) -> Result<(), DbError> {
        let ids = Vec::from_iter(rows.iter().map(|row| row.workspace_id));
        for (id, pool) in admission::of_workspaces(query, ids).await? {
            if let Some(reason) = pool.refusal(Untrusted::Fork) {
                rows.retain(|row| row.workspace_id != id);
                self.pool_refusals.insert(format!("Workspaces were left out because {reason}."));
            }
        }
        Ok(())
    }

    pub(super) fn has_left_out(&self) -> bool {
        !self.left_out.is_empty()
    }

    /// What was left out, and why.
    pub(super) async fn reply(&self, query: &impl Query) -> Result<Option<String>, DbError> {
        let mut sentences = Vec::from_iter(self.missing_grants(query).await?);
        sentences.extend(self.pool_refusals.iter().cloned());
        Ok((!sentences.is_empty()).then(|| sentences.join(" ")))
    }

    /// The sentence that names the workspaces that [`Self::admit`] refused.
    async fn missing_grants(&self, query: &impl Query) -> Result<Option<String>, DbError> {
        if self.left_out.is_empty() {
            return Ok(None);
        }
        let mut named = Vec::new();
        for (id, operation) in self.left_out.iter().take(NAMED_MAX) {
            let found = selectors::store::locate(query, *id).await?;
            let name = found
                .filter(|_| !self.foreign.contains(id))
                .map_or_else(|| "a workspace".to_owned(), |found| found.name);
            named.push(format!("{name} (needs {})", operation.as_str()));
        }
        named.sort();
        if self.left_out.len() > NAMED_MAX {
            named.push(format!("and {} more", self.left_out.len() - NAMED_MAX));
        }
        Ok(Some(format!("Left out because you have no grant there: {}.", named.join(", "))))
    }
}
