//! Team changes that follow from a change to a user: a single sign-on, or joining or leaving a business unit.

use std::collections::BTreeMap;

use serde_json::json;

use super::members_store::{self as store, Joined};
use super::{GroupsClaim, rules};
use crate::formats::ids::{TeamId, UserId};
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};

/// A user's teams before a change. The caller holds the lock on the user's row.
#[derive(Debug)]
pub(crate) struct Snapshot {
    user: UserId,
    teams: BTreeMap<TeamId, Joined>,
}

impl Snapshot {
    pub(crate) async fn take(tx: &Tx<'_>, user: UserId) -> Result<Self, DbError> {
        Ok(Self { user, teams: store::of_user(tx, user).await? })
    }

    /// An audit entry for each team that the user has joined or left since. `source` names the cause.
    pub(crate) async fn changes(
        self,
        tx: &Tx<'_>,
        actor: &Actor,
        email: &str,
        source: &str,
    ) -> Result<Vec<Entry>, DbError> {
        let after = store::of_user(tx, self.user).await?;
        let mut entries = Vec::new();
        for (action, teams, except) in
            [(Action::TeamMemberRemove, &self.teams, &after), (Action::TeamMemberAdd, &after, &self.teams)]
        {
            for (id, team) in teams.iter().filter(|(id, _)| !except.contains_key(*id)) {
                let details = json!({
                    "name": team.name, "user_id": self.user, "email": email, "source": source, "groups": team.groups,
                });
                entries.push(Entry::new(Some(team.unit), actor.clone(), action, "team", id, details));
            }
        }
        Ok(entries)
    }
}

/// Replaces the user's groups with those of a single sign-on. Groups that it does not confirm are removed.
pub(crate) async fn confirm_groups(tx: &Tx<'_>, user: UserId, claim: GroupsClaim<'_>) -> Result<(), DbError> {
    let (status, groups) = rules::read_claim(claim);
    store::replace_groups(tx, user, status, &groups).await
}
