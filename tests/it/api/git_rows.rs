//! Git flow and changelog objects for the sweeps over every route. No worker may sync them: their host does not exist.

use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

use super::tenants::Foreign;

/// By the path segment that the ID follows.
pub(super) const IDS: [(&str, &str); 4] = [
    ("repositories", "01890000-0000-7000-8000-0000000000a1"),
    ("pull-requests", "01890000-0000-7000-8000-0000000000a2"),
    ("forge-identities", "01890000-0000-7000-8000-0000000000a3"),
    ("changelog", "01890000-0000-7000-8000-0000000000a4"),
];

/// A request that connects a repository without a webhook.
pub(crate) fn connection(name: &str) -> Value {
    json!({ "url": format!("https://git.example.com/acme/{name}.git"), "forge": "forgejo", "poll_only": true })
}

/// A request that starts linking a forge account.
pub(crate) fn link() -> Value {
    json!({ "host": "git.example.com", "login": "ada" })
}

/// Makes a run that is waiting for its workspace also wait for an upstream workspace.
pub(crate) async fn hold(plane: &TestPlane, run: &str) {
    const HOLD: &str =
        "UPDATE runs SET hold_reason = 'waiting for upstream workspaces' WHERE id = $1 AND waiting";
    let run: uuid::Uuid = run.parse().unwrap();
    assert_eq!(plane.db().conn().await.unwrap().execute(HOLD, &[&run]).await.unwrap(), 1);
}

impl Foreign {
    /// Inserts the objects of [`IDS`], or restores those that a request has deleted.
    pub(super) async fn ensure_git_rows(&self) {
        const ENSURE: &str = "
            WITH repository AS (
                INSERT INTO repositories (id, business_unit_id, key, url, forge)
                VALUES ($3, $1, 'git.example.com/acme/theirs', 'https://git.example.com/acme/theirs.git', 'forgejo')
                ON CONFLICT DO NOTHING
            ), pull AS (
                INSERT INTO pull_requests (id, business_unit_id, repository_id, number, status, needs_sync)
                VALUES ($4, $1, $3, 1, 'open', false) ON CONFLICT DO NOTHING
            ), delivery AS (
                INSERT INTO deliveries (id, business_unit_id, repository_id, forge, delivery_key, event, verdict, reason)
                VALUES ($3, $1, $3, 'forgejo', 'theirs', 'ping', 'ignored', 'a ping') ON CONFLICT DO NOTHING
            ), linked AS (
                INSERT INTO forge_identities (id, business_unit_id, user_id, host, login, account)
                VALUES ($5, $1, $2, 'forge.example.com', 'theirs', 'forge.example.com/7') ON CONFLICT DO NOTHING
            )
            INSERT INTO changelog_entries (id, business_unit_id, title, author, date)
            VALUES ($6, $1, 'theirs', 'ada', plumbline_now()) ON CONFLICT (id) DO UPDATE SET deleted_at = NULL";
        let id = |text: &str| text.parse::<uuid::Uuid>().unwrap();
        let [repository, pull, identity, entry] = IDS.map(|(_, text)| id(text));
        let user = id(&self.ids["users"]);
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(ENSURE, &[&self.backend.unit, &user, &repository, &pull, &identity, &entry])
            .await
            .unwrap();
    }
}
