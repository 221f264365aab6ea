//! The stacks that a pull request adds, moves and removes, as plain data.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::formats::ids::WorkspaceId;
use crate::formats::text::words;
use crate::targets::changes::{NewStack, Relocation};

words! {
    /// What a pull request does to a stack.
    ProposalKind {
        /// The stack is new.
        Added => "added",
        /// Its directory, files or project settings change.
        Moved => "moved",
        /// Its code is deleted.
        Removed => "removed",
    }
}

words! {
    /// What happens to the resources of a removed stack.
    RemovalChoice {
        /// They are destroyed, once that plan is approved.
        Destroy => "destroy",
        /// They remain, and are no longer managed.
        Keep => "keep",
    }
}

/// A stack that a pull request adds, moves or removes. The merge makes that permanent.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StackProposal {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// What the pull request does to the stack.
    pub kind: ProposalKind,
    /// The working directory; for a move, the new one.
    pub directory: String,
    /// The working directory before a move. It equals `directory` if only other settings change.
    pub moved_from: Option<String>,
    /// For a removal, what a user has chosen by comment.
    pub choice: Option<RemovalChoice>,
    /// Whether the workspace gets no credentials or shared secrets until an admin confirms it.
    pub is_unconfirmed: bool,
}

/// A proposal and its workspace. The field names are those of `sql/proposals.sql`.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Proposal {
    #[serde(flatten)]
    pub(crate) shown: StackProposal,
    /// An addition without one gets it at the next sync.
    pub(crate) stack: Option<NewStack>,
    pub(crate) relocation: Option<Relocation>,
    /// A commit with the code of a removed stack.
    pub(crate) commit_sha: Option<String>,
    /// Whether the choice has been carried out.
    pub(crate) is_settled: bool,
    /// What the settings were derived from, until the workspace is confirmed or accepted.
    pub(crate) source: Option<Value>,
    pub(crate) working_dir: String,
    /// Differs from `working_dir` if an abandoned stack was renamed after the apply of `commit_sha`.
    pub(crate) code_dir: String,
    /// For an unconfirmed stack, the nearest opted-in workspace of its environment.
    pub(crate) sibling: Option<String>,
    pub(crate) branch: String,
    pub(crate) is_listed: bool,
    /// False if no branch has had the stack.
    pub(crate) is_linked: bool,
    pub(crate) is_opted_in: bool,
    /// Whether deleting the workspace would lose nothing but plans.
    pub(crate) is_unused: bool,
}

impl Proposal {
    pub(crate) fn id(&self) -> WorkspaceId {
        self.shown.workspace_id
    }

    pub(crate) fn is(&self, kind: ProposalKind) -> bool {
        self.shown.kind == kind
    }

    pub(crate) fn has_choice(&self, choice: RemovalChoice) -> bool {
        self.shown.choice == Some(choice)
    }

    /// Whether a user can still choose. After the merge, a workspace that was opted in again is in use.
    pub(crate) fn takes_choice(&self, is_open: bool) -> bool {
        self.is(ProposalKind::Removed) && self.is_listed && !self.is_settled && (is_open || !self.is_opted_in)
    }
}
