//! What each role and each API key may do. The one table of permissions; routes and use cases name a permission, never
//! a role.

use serde::Serialize;

use super::model::{Capability, Credential, Ctx, Role, Scope};
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};

/// An action that a caller may be allowed to perform.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Permission {
    /// See workspaces, runs, steps, plan summaries.
    Read,
    /// See the queue.
    ReadTasks,
    /// See raw logs and plan texts, which may hold what redaction missed.
    ReadLogs,
    /// Download raw state, outputs and unredacted artifacts.
    ReadState,
    /// Trigger and cancel runs that only plan.
    PlanRuns,
    /// Trigger and cancel runs that change something, approve and reject.
    ApplyRuns,
    /// Say something about runs, and take it back.
    CommentRuns,
    /// Run one of the unit's finished or dead tasks again.
    ReplayTasks,
    /// Write state by hand, lock and unlock one's own lock.
    WriteState,
    /// Take somebody's lock away, roll back, promote or discard quarantined state, resolve a blocked workspace.
    AdministerState,
    /// Create, change, import and delete workspaces.
    AdministerWorkspaces,
    /// See the unit's Git credentials, without their secrets.
    ReadGitCredentials,
    /// Store, edit, delete and test the unit's Git credentials.
    AdministerGitCredentials,
    /// Register, change and remove cloud accounts and clusters, and try their credentials.
    AdministerCloudAccounts,
    /// Write variables of a workspace.
    WriteWorkspaceVariables,
    /// Write variables of the unit, and variable sets.
    AdministerVariables,
    /// Read the unit's audit log with all details, export it and verify it.
    ReadAudit,
    /// Make, rotate and revoke API keys of the unit.
    AdministerKeys,
    /// Waive findings, write policies and approval rules.
    AdministerGates,
    /// Let a run go on in spite of policies, budget and approval rules.
    BreakGlass,
    /// See the unit's people, make and invite new ones, give and take their memberships.
    AdministerUsers,
    /// Order, change and delete instances from the catalog.
    OrderInstances,
    /// See in the clear what lets into the unit's instances.
    RevealOutputs,
    /// See how the unit's integrations are set up, secrets masked.
    ReadIntegrations,
    /// Set up the unit's integrations.
    AdministerIntegrations,
    /// See the platform's tunables.
    ReadRuntimeConfig,
    /// Create and change business units, change tunables and the secret that tokens are signed with, verify every audit
    /// chain.
    AdministerPlatform,
    /// List the unit's audit log, without client addresses and other restricted details.
    ViewAudit,
}

impl Permission {
    /// Every permission.
    pub const ALL: &[Self] = &[
        Self::Read,
        Self::ReadTasks,
        Self::ReadLogs,
        Self::ReadState,
        Self::PlanRuns,
        Self::ApplyRuns,
        Self::CommentRuns,
        Self::ReplayTasks,
        Self::WriteState,
        Self::AdministerState,
        Self::AdministerWorkspaces,
        Self::ReadGitCredentials,
        Self::AdministerGitCredentials,
        Self::AdministerCloudAccounts,
        Self::WriteWorkspaceVariables,
        Self::AdministerVariables,
        Self::ReadAudit,
        Self::AdministerKeys,
        Self::AdministerGates,
        Self::BreakGlass,
        Self::AdministerUsers,
        Self::OrderInstances,
        Self::RevealOutputs,
        Self::ReadIntegrations,
        Self::AdministerIntegrations,
        Self::ReadRuntimeConfig,
        Self::AdministerPlatform,
        Self::ViewAudit,
    ];

    /// The least role that has the permission; `None` means superadmins only.
    pub(crate) fn least_role(self) -> Option<Role> {
        match self {
            Self::Read | Self::ViewAudit => Some(Role::Viewer),
            Self::ReadTasks
            | Self::ReadLogs
            | Self::ReadState
            | Self::PlanRuns
            | Self::ApplyRuns
            | Self::CommentRuns
            | Self::ReplayTasks
            | Self::ReadIntegrations
            | Self::ReadGitCredentials
            | Self::WriteWorkspaceVariables
            | Self::OrderInstances
            | Self::RevealOutputs
            | Self::WriteState => Some(Role::Operator),
            Self::AdministerState
            | Self::AdministerWorkspaces
            | Self::AdministerVariables
            | Self::AdministerGitCredentials
            | Self::AdministerCloudAccounts
            | Self::AdministerKeys
            | Self::AdministerUsers
            | Self::AdministerGates
            | Self::BreakGlass
            | Self::AdministerIntegrations
            | Self::ReadRuntimeConfig
            | Self::ReadAudit => Some(Role::Admin),
            Self::AdministerPlatform => None,
        }
    }

    /// The least capability of an API key that has the permission, if its owner's role has it, too; `None` means that
    /// no key has it: people, keys and units are for people.
    pub(crate) fn least_capability(self) -> Option<Capability> {
        match self {
            Self::Read => Some(Capability::Read),
            Self::ReadTasks
            | Self::ReadLogs
            | Self::PlanRuns
            | Self::CommentRuns
            | Self::ReadIntegrations => Some(Capability::Plan),
            // State holds secrets in the clear, and a plan of ours does not need a key that reads it.
            Self::ReadState
            | Self::ApplyRuns
            | Self::ReplayTasks
            | Self::WriteState
            | Self::OrderInstances
            | Self::RevealOutputs => Some(Capability::Apply),
            // What lets into other systems is an admin's matter, also without the secret; and what a variable says, every
            // later run does.
            Self::AdministerState
            | Self::WriteWorkspaceVariables
            | Self::AdministerVariables
            | Self::AdministerWorkspaces
            | Self::AdministerIntegrations
            | Self::AdministerGates
            | Self::ReadGitCredentials
            | Self::AdministerGitCredentials
            | Self::AdministerCloudAccounts
            | Self::ReadRuntimeConfig
            | Self::ViewAudit
            | Self::ReadAudit => Some(Capability::Admin),
            // An emergency has a person behind it.
            Self::BreakGlass | Self::AdministerKeys | Self::AdministerUsers | Self::AdministerPlatform => {
                None
            }
        }
    }

    /// Whether it writes in a business unit, which an archived one does not allow. People and units themselves are
    /// not in a unit.
    fn writes_in_unit(self) -> bool {
        match self {
            Self::PlanRuns
            | Self::ApplyRuns
            | Self::CommentRuns
            | Self::ReplayTasks
            | Self::WriteState
            | Self::OrderInstances
            | Self::AdministerState
            | Self::AdministerWorkspaces
            | Self::AdministerIntegrations
            | Self::AdministerGitCredentials
            | Self::AdministerCloudAccounts
            | Self::WriteWorkspaceVariables
            | Self::AdministerVariables
            | Self::AdministerGates
            | Self::BreakGlass
            | Self::AdministerKeys => true,
            Self::Read
            | Self::ReadIntegrations
            | Self::ReadGitCredentials
            | Self::ReadRuntimeConfig
            | Self::ReadTasks
            | Self::ReadLogs
            | Self::ReadState
            | Self::RevealOutputs
            | Self::ReadAudit
            | Self::ViewAudit
            | Self::AdministerUsers
            | Self::AdministerPlatform => false,
        }
    }
}

/// Why a caller may not do something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccessError {
    /// The caller's role is too low.
    #[error("this action requires the {} role; your role is {}", .needs.map_or("superadmin", Role::as_str), .has.as_str())]
    Forbidden {
        /// The least role that would do; `None` is superadmin.
        needs: Option<Role>,
        /// The caller's role.
        has: Role,
    },
    /// The API key does not go so far.
    #[error("this action requires an API key with the {} capability; this key has {}", .needs.as_str(), .has.as_str())]
    KeyForbidden {
        /// The least capability that would do.
        needs: Capability,
        /// The key's.
        has: Capability,
    },
    /// No API key does this.
    #[error("API keys cannot perform this action; sign in as a user")]
    KeysForbidden,
    /// The API key reaches only some workspaces, and this concerns more than one of them.
    #[error("a workspace-scoped API key cannot perform actions on the whole business unit")]
    KeyConfined,
    /// Creating something needs exactly one business unit.
    #[error("this action requires a single business unit; specify it in the X-Business-Unit header")]
    UnitRequired,
    /// Only a person can do this.
    #[error("this action requires a user account")]
    PersonRequired,
    /// Nothing is written in an archived unit.
    #[error("the business unit is archived and read-only; a superadmin can unarchive it")]
    UnitArchived,
}

/// Everything that decides a permission, apart from grants.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Authority {
    pub(crate) role: Role,
    pub(crate) is_superadmin: bool,
    /// `None` for a session.
    pub(crate) capability: Option<Capability>,
    pub(crate) unit_archived: bool,
}

impl Authority {
    pub(crate) fn require(self, permission: Permission) -> Result<(), AccessError> {
        if let Some(has) = self.capability {
            let needs = permission.least_capability().ok_or(AccessError::KeysForbidden)?;
            if has < needs {
                return Err(AccessError::KeyForbidden { needs, has });
            }
        }
        let allowed = match permission.least_role() {
            _ if self.is_superadmin => true,
            Some(least) => self.role >= least,
            None => false,
        };
        if !allowed {
            return Err(AccessError::Forbidden { needs: permission.least_role(), has: self.role });
        }
        if self.unit_archived && permission.writes_in_unit() {
            return Err(AccessError::UnitArchived);
        }
        Ok(())
    }
}

impl Ctx {
    /// Refuses unless the caller has the permission in the request's scope.
    pub fn require(&self, permission: Permission) -> Result<(), AccessError> {
        self.authority().require(permission)
    }

    pub(crate) fn authority(&self) -> Authority {
        let capability = match self.credential {
            Credential::Key { capability, .. } => Some(capability),
            Credential::Session(_) => None,
        };
        let Self { role, is_superadmin, unit_archived, .. } = *self;
        Authority { role, is_superadmin, capability, unit_archived }
    }

    /// The permissions that the caller has in the request's scope.
    pub fn permissions(&self) -> Vec<Permission> {
        Permission::ALL.iter().copied().filter(|permission| self.require(*permission).is_ok()).collect()
    }

    /// The one unit of the request.
    pub fn unit(&self) -> Result<BusinessUnitId, AccessError> {
        match self.scope {
            Scope::One(unit) => Ok(unit),
            Scope::All => Err(AccessError::UnitRequired),
        }
    }

    /// The only workspaces that the caller reaches; `None` is all of the scope.
    pub fn workspaces(&self) -> Option<&[WorkspaceId]> {
        match &self.credential {
            Credential::Key { workspaces, .. } => workspaces.as_deref(),
            Credential::Session(_) => None,
        }
    }

    /// The same as a parameter of a statement that filters with `($1::uuid[] IS NULL OR workspace_id = ANY ($1))`.
    pub fn workspaces_param(&self) -> Option<Vec<uuid::Uuid>> {
        self.workspaces().map(|ids| ids.iter().map(|id| id.0).collect())
    }

    /// Whether the caller reaches the workspace, if it is of the scope.
    pub fn reaches(&self, workspace: WorkspaceId) -> bool {
        self.workspaces().is_none_or(|ids| ids.contains(&workspace))
    }

    /// Refuses API keys, whatever they may do.
    pub fn require_session(&self) -> Result<(), AccessError> {
        match self.credential {
            Credential::Session(_) => Ok(()),
            Credential::Key { .. } => Err(AccessError::KeysForbidden),
        }
    }

    /// The person behind the request.
    pub fn person(&self) -> Result<UserId, AccessError> {
        self.actor.user_id().ok_or(AccessError::PersonRequired)
    }
}
