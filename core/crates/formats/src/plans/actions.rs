//! What Terraform does to one resource.

use crate::text::words;

words! {
    /// Planned action, derived from Terraform's `actions` list.
    PlanAction {
        /// It stays as it is.
        NoOp => "no_op",
        /// A data source is read; nothing changes.
        Read => "read",
        /// It is created.
        Create => "create",
        /// It is changed in place.
        Update => "update",
        /// It is destroyed.
        Delete => "delete",
        /// It is destroyed and created, in whatever order.
        Replace => "replace",
        /// It leaves the state; the real thing stays.
        Forget => "forget",
        /// A new one is created; the old one stays, but leaves the state.
        CreateAndForget => "create_and_forget",
        /// An action that we do not know.
        Unknown => "unknown",
    }
}

impl PlanAction {
    /// Reads the list. A data source that leaves the state is no change: there is nothing to destroy.
    pub fn of<'a>(mode: Option<&str>, actions: impl IntoIterator<Item = &'a str>) -> Self {
        let actions: Vec<&str> = actions.into_iter().collect();
        let is_data = mode == Some("data");
        match actions[..] {
            ["no-op"] => Self::NoOp,
            ["delete"] if is_data => Self::NoOp,
            [] if is_data => Self::Read,
            ["read"] => Self::Read,
            ["create"] => Self::Create,
            ["update"] => Self::Update,
            ["delete"] => Self::Delete,
            ["delete", "create"] | ["create", "delete"] => Self::Replace,
            ["forget"] => Self::Forget,
            ["create", "forget"] | ["forget", "create"] => Self::CreateAndForget,
            _ => Self::Unknown,
        }
    }
}
