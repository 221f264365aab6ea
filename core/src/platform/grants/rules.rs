//! The decision: whether a caller may perform an operation on a workspace, and from which sources.

use uuid::Uuid;

use super::model::{Operation, Right};
use crate::platform::access::{AccessError, Authority, Role};
use crate::platform::selectors::{Selector, Subject};

/// The role and the grants of one caller in one business unit. Load it once per request.
#[derive(Clone, Debug)]
pub struct Held {
    /// `None` for a deactivated user and for a non-member.
    pub(super) authority: Option<Authority>,
    pub(super) grants: Vec<HeldGrant>,
}

/// A grant, prepared for many decisions.
#[derive(Clone, Debug)]
pub(crate) struct HeldGrant {
    id: Uuid,
    /// One bit per [`Operation`].
    operations: u8,
    selector: Selector,
}

/// What allows an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Superadmin,
    Role(Role),
    Grant(Uuid),
}

impl HeldGrant {
    pub(crate) fn new(id: Uuid, rights: &[Right], selector: Selector) -> Self {
        let operations = rights.iter().flat_map(|right| right.operations());
        Self { id, operations: operations.fold(0, |set, operation| set | bit(*operation)), selector }
    }
}

impl Held {
    /// Refuses unless the role or a matching grant allows the operation. The caller has checked that the workspace is
    /// in the business unit, and within reach of a workspace-scoped API key.
    pub fn decide(&self, subject: &Subject, operation: Operation) -> Result<(), AccessError> {
        self.decide_with(self.granted_on(subject), operation)
    }

    /// Whether [`Self::decide`] allows the operation.
    pub fn allows(&self, subject: &Subject, operation: Operation) -> bool {
        self.decide(subject, operation).is_ok()
    }

    /// Every operation that [`Self::decide`] allows, in one pass over the grants.
    pub fn operations(&self, subject: &Subject) -> Vec<Operation> {
        let granted = self.granted_on(subject);
        Operation::ALL.into_iter().filter(|operation| self.decide_with(granted, *operation).is_ok()).collect()
    }

    /// The operations that the role lacks and that a grant allows wherever its selector matches.
    pub fn granted(&self) -> Vec<Operation> {
        let anywhere = self.grants.iter().fold(0, |set, grant| set | grant.operations);
        let is_added = |operation: &Operation| {
            self.decide_with(0, *operation).is_err() && self.decide_with(anywhere, *operation).is_ok()
        };
        Operation::ALL.into_iter().filter(is_added).collect()
    }

    /// Every source that allows the operation alone. Empty if [`Self::decide`] refuses.
    pub fn sources(&self, subject: &Subject, operation: Operation) -> Vec<Source> {
        let Some(authority) = self.authority else { return Vec::new() };
        let member = Authority { is_superadmin: false, ..authority };
        let is_allowed = |authority, granted| decide(authority, granted, operation).is_ok();
        let superadmin = (authority.is_superadmin && is_allowed(authority, 0)).then_some(Source::Superadmin);
        let role = is_allowed(member, 0).then_some(Source::Role(authority.role));
        let viewer = Authority { role: Role::Viewer, ..member };
        let grants = self.grants.iter();
        let grants = grants.filter(|one| is_allowed(viewer, one.operations) && one.selector.matches(subject));
        superadmin.into_iter().chain(role).chain(grants.map(|grant| Source::Grant(grant.id))).collect()
    }

    /// Whether the grant is one of the caller's.
    pub fn has(&self, grant: Uuid) -> bool {
        self.grants.iter().any(|held| held.id == grant)
    }

    fn decide_with(&self, granted: u8, operation: Operation) -> Result<(), AccessError> {
        let no_member =
            AccessError::Forbidden { needs: operation.permission().least_role(), has: Role::Viewer };
        decide(self.authority.ok_or(no_member)?, granted, operation)
    }

    fn granted_on(&self, subject: &Subject) -> u8 {
        self.grants.iter().fold(0, |set, grant| {
            let adds = grant.operations & !set != 0;
            if adds && grant.selector.matches(subject) { set | grant.operations } else { set }
        })
    }
}

/// Whether a grant could change a decision. Otherwise grants need not be loaded.
pub(super) fn can_gain(authority: Authority, operation: Operation) -> bool {
    decide(authority, 0, operation).is_err() && decide(authority, bit(operation), operation).is_ok()
}

/// A grant raises the role to operator for its operations. An API key's capability and an archived unit still refuse.
fn decide(authority: Authority, granted: u8, operation: Operation) -> Result<(), AccessError> {
    let is_granted = granted & bit(operation) != 0;
    let role = if is_granted { authority.role.max(Role::Operator) } else { authority.role };
    Authority { role, ..authority }.require(operation.permission())
}

fn bit(operation: Operation) -> u8 {
    1 << operation as u8
}
