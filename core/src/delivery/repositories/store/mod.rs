//! SQL of repositories.

pub(crate) mod deliveries;
pub(super) mod dependencies;
pub(super) mod moves;
pub(crate) mod tracked;

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::automation::RepositoryView;
use super::moves::Displacement;
use super::{ApplyMode, Repository};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::ForgeKind;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;

/// A repository with the progress of its syncs.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) shown: Repository,
    pub(crate) branches: BTreeMap<String, SeenBranch>,
    pub(crate) pull_requests_since: Option<DateTime<Utc>>,
    pub(crate) pull_requests_etag: Option<String>,
    /// The forge's ID of the repository, once a sync has read it.
    pub(crate) forge_id: Option<i64>,
    /// Set if that is why the last sync failed.
    pub(crate) displacement: Option<Displacement>,
    /// `show_diffs` is yet to be set from the repository's visibility.
    pub(crate) awaits_visibility: bool,
    pub(crate) sync_version: i64,
    /// When the last sync started, whether or not it succeeded.
    pub(crate) attempted_at: Option<DateTime<Utc>>,
    /// The database's time when the row was read.
    pub(crate) now: DateTime<Utc>,
}

impl Stored {
    /// Whether the last sync found another repository at this one's path.
    pub(crate) fn is_replaced(&self) -> bool {
        self.displacement == Some(Displacement::Replaced)
    }
}

/// A branch need not be read again while both values are unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SeenBranch {
    pub(crate) commit: String,
    pub(crate) settings: Sha256Digest,
}

macro_rules! select {
    ($rest:literal) => {
        concat!(
            "SELECT id, business_unit_id, key, url, forge, api_credential_id, allow_forks, trusted_bots, show_diffs, branches,
                    pull_requests_since, pull_requests_etag, awaits_visibility, sync_version, attempted_at, synced_at, last_error,
                    last_error_code, forge_id, version, created_at, plumbline_now() AS now
             FROM repositories WHERE ($1::uuid IS NULL OR business_unit_id = $1) ",
            $rest
        )
    };
}

fn stored(row: &Row) -> Result<Stored, DbError> {
    let invalid = |column: &str| DbError::Row(format!("repositories.{column} has an unknown value"));
    let shown = from_row!(Repository {
        id,
        business_unit_id,
        key,
        url,
        forge: ForgeKind::parse(row.get("forge")).ok_or_else(|| invalid("forge"))?,
        api_credential_id,
        allow_forks,
        trusted_bots,
        show_diffs,
        synced_at,
        last_error,
        version,
        created_at,
        ..row
    });
    Ok(from_row!(Stored {
        displacement: shown
            .last_error
            .as_ref()
            .and(row.get::<_, Option<&str>>("last_error_code"))
            .and_then(Displacement::parse),
        shown: shown,
        branches: serde_json::from_value(row.get("branches")).map_err(|_| invalid("branches"))?,
        pull_requests_since,
        pull_requests_etag,
        forge_id,
        awaits_visibility,
        sync_version,
        attempted_at,
        now,
        ..row
    }))
}

const FIND: &str = select!("AND id = $2");

pub(crate) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: RepositoryId,
) -> Result<Option<Stored>, DbError> {
    query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(stored).transpose()
}

const LOCK: &str = select!("AND id = $2 FOR NO KEY UPDATE");

pub(crate) async fn lock(
    tx: &Tx<'_>,
    unit: Option<BusinessUnitId>,
    id: RepositoryId,
) -> Result<Option<Stored>, DbError> {
    tx.query_opt(LOCK, &[&unit, &id]).await?.as_ref().map(stored).transpose()
}

const LIST: &str = select!("AND ($2::uuid IS NULL OR id < $2) ORDER BY id DESC LIMIT $3");

pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    page: PageRequest,
) -> Result<Vec<Repository>, DbError> {
    let rows = query.query(LIST, &[&unit, &page.cursor, &(page.limit + 1)]).await?;
    rows.iter().map(|row| Ok(stored(row)?.shown)).collect()
}

// The no-op update returns and locks an existing row.
const ENSURE: &str = "
    INSERT INTO repositories (id, business_unit_id, key, url) VALUES ($1, $2, $3, $4)
    ON CONFLICT (business_unit_id, key) DO UPDATE SET url = repositories.url RETURNING id";

/// The unit's repository with this key, created if necessary, and locked.
pub(super) async fn ensure(
    tx: &Tx<'_>,
    id: RepositoryId,
    unit: BusinessUnitId,
    key: &str,
    url: &str,
) -> Result<RepositoryId, DbError> {
    Ok(tx.query_one(ENSURE, &[&id, &unit, &key, &url]).await?.get(0))
}

// A sync that began under the old settings must start again.
const UPDATE: &str = "
    UPDATE repositories
    SET url = $2, forge = $3, api_credential_id = $4, allow_forks = $5, trusted_bots = $6, show_diffs = $7,
        pull_requests_since = CASE WHEN forge = $3 THEN pull_requests_since END,
        pull_requests_etag = CASE WHEN forge = $3 THEN pull_requests_etag END,
        forge_id = CASE WHEN forge = $3 THEN forge_id END,
        awaits_visibility = awaits_visibility AND $3 <> 'none',
        version = version + 1, sync_version = sync_version + 1
    WHERE id = $1";

pub(super) async fn update(tx: &Tx<'_>, new: &Repository) -> Result<(), DbError> {
    let (forge, bots) = (new.forge.as_str(), &new.trusted_bots);
    tx.execute(
        UPDATE,
        &[&new.id, &new.url, &forge, &new.api_credential_id, &new.allow_forks, bots, &new.show_diffs],
    )
    .await
    .map(drop)
}

const AWAIT_VISIBILITY: &str = "UPDATE repositories SET awaits_visibility = $2 WHERE id = $1";

pub(super) async fn set_awaits_visibility(
    tx: &Tx<'_>,
    id: RepositoryId,
    awaits: bool,
) -> Result<(), DbError> {
    tx.execute(AWAIT_VISIBILITY, &[&id, &awaits]).await.map(drop)
}

const CLEAR_FORGE_ID: &str =
    "UPDATE repositories SET forge_id = NULL, pull_requests_etag = NULL, last_error = NULL WHERE id = $1";

/// Lets the next sync accept the repository that is at the URL now.
pub(super) async fn clear_forge_id(tx: &Tx<'_>, id: RepositoryId) -> Result<(), DbError> {
    tx.execute(CLEAR_FORGE_ID, &[&id]).await.map(drop)
}

const DEFAULT_DIFFS: &str = "
    UPDATE repositories SET show_diffs = $2, awaits_visibility = false, version = version + (show_diffs <> $2)::int
    WHERE id = $1";

/// Sets `show_diffs` of a newly connected repository.
pub(crate) async fn default_diffs(tx: &Tx<'_>, id: RepositoryId, is_private: bool) -> Result<(), DbError> {
    tx.execute(DEFAULT_DIFFS, &[&id, &is_private]).await.map(drop)
}

/// What a sync found.
pub(crate) struct Progress<'a> {
    pub(crate) started_at: DateTime<Utc>,
    pub(crate) has_read_git: bool,
    pub(crate) has_listed_pulls: bool,
    /// The new tips of branches that were read before.
    pub(crate) new_tips: Vec<&'a str>,
    pub(crate) failed_branches: Vec<&'a str>,
    pub(crate) error: Option<&'a str>,
}

/// Stores the progress of a sync, after its listing was noted.
pub(crate) async fn synced(tx: &Tx<'_>, repository: &Stored, progress: &Progress<'_>) -> Result<(), DbError> {
    tx.execute(
        include_str!("../sql/synced.sql"),
        &[
            &repository.shown.id,
            &json!(repository.branches),
            &repository.pull_requests_since,
            &progress.started_at,
            &progress.error,
            &progress.has_read_git,
            &repository.pull_requests_etag,
            &progress.has_listed_pulls,
            &progress.new_tips,
            &repository.forge_id,
            &repository.displacement.map(Displacement::as_str),
            &progress.failed_branches,
        ],
    )
    .await
    .map(drop)
}

/// Marks the repositories whose poll is due as polled, and returns them.
pub(super) async fn claim_due(
    tx: &Tx<'_>,
    limit: i64,
) -> Result<Vec<(BusinessUnitId, RepositoryId)>, DbError> {
    let rows = tx.query(include_str!("../sql/claim_due.sql"), &[&limit]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const AFFECTING: &str = "
    SELECT p.id FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
    WHERE l.workspace_id = $1 AND p.status = 'open' ORDER BY p.id";

/// The open pull requests that affect a workspace.
pub(super) async fn open_pull_requests(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(query.query(AFFECTING, &[&workspace]).await?.iter().map(|row| row.get(0)).collect())
}

/// A repository's opt-ins for pull requests.
#[derive(Default)]
pub(super) struct OptIns {
    pub count_reviews: bool,
    pub auto_merge: bool,
    pub atlantis_commands: bool,
    pub required_checks_only: bool,
    pub non_approving_bots: Vec<String>,
    pub default_apply_mode: Option<ApplyMode>,
    /// Whether the webhook seems to have an earlier secret.
    pub is_secret_outdated: bool,
}

// Rejected deliveries are not stored, because anyone can send them. An outdated secret shows in what polls find instead.
const OPT_INS: &str = "
    SELECT r.id, r.count_reviews_since IS NOT NULL AS count_reviews, r.auto_merge, r.atlantis_commands,
      r.required_checks_only, r.non_approving_bots, r.default_apply_mode, EXISTS (
        SELECT 1 FROM unit_config c
        WHERE c.business_unit_id = r.business_unit_id AND c.key = 'webhook.secret' AND c.updated_at < r.unannounced_at
          AND c.updated_at > (SELECT max(d.created_at) FROM deliveries d WHERE d.repository_id = r.id)) AS is_secret_outdated
    FROM repositories r WHERE r.id = ANY ($1)";

pub(super) async fn list_opt_ins(
    query: &impl Query,
    ids: Vec<RepositoryId>,
) -> Result<BTreeMap<RepositoryId, OptIns>, DbError> {
    let read = |row: &Row| {
        from_row!(OptIns {
            count_reviews,
            auto_merge,
            atlantis_commands,
            required_checks_only,
            non_approving_bots,
            default_apply_mode: row.get::<_, Option<&str>>("default_apply_mode").and_then(ApplyMode::parse),
            is_secret_outdated,
            ..row
        })
    };
    Ok(query.query(OPT_INS, &[&ids]).await?.iter().map(|row| (row.get("id"), read(row))).collect())
}

const SET_OPT_INS: &str = "
    UPDATE repositories
    SET count_reviews_since = CASE WHEN $2 THEN coalesce(count_reviews_since, plumbline_now()) END, auto_merge = $3,
        atlantis_commands = $4, required_checks_only = $5, non_approving_bots = $6, default_apply_mode = $7
    WHERE id = $1";

pub(super) async fn set_opt_ins(tx: &Tx<'_>, view: &RepositoryView) -> Result<(), DbError> {
    tx.execute(
        SET_OPT_INS,
        &[
            &view.repository.id,
            &view.count_reviews,
            &view.auto_merge,
            &view.atlantis_commands,
            &view.required_checks_only,
            &view.non_approving_bots,
            &view.default_apply_mode.map(ApplyMode::as_str),
        ],
    )
    .await
    .map(drop)
}

const OPEN: &str = "SELECT id FROM pull_requests WHERE repository_id = $1 AND status = 'open'";

pub(super) async fn list_open_pull_requests(
    query: &impl Query,
    id: RepositoryId,
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(query.query(OPEN, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}
