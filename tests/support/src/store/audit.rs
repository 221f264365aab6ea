//! A caller that can read the audit log.

use plumbline_core::formats::ids::SessionId;
use plumbline_core::platform::access::{Actor, Credential, Ctx, Role, Scope};

pub fn auditor(scope: Scope) -> Ctx {
    Ctx {
        actor: Actor::System,
        credential: Credential::Session(SessionId(uuid::Uuid::nil())),
        scope,
        unit_archived: false,
        role: Role::Admin,
        is_superadmin: scope == Scope::All,
        traceparent: None,
        now: chrono::DateTime::UNIX_EPOCH,
    }
}
