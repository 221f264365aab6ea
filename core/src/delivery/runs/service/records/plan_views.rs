//! Reads the views of a plan from the object store, in pieces. Its executor made them.

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::artifacts;
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::RunId;
use crate::formats::plans::{BookUnreadable, ChangeKind, INDEX_BYTES_MAX, PlanAction, PlanIndex};
use crate::formats::protocol::ArtifactKind;
use crate::platform::db::DbError;

/// Changes that a search holds in memory at a time. Each has at most 48 KiB of attributes.
pub(in crate::delivery::runs) const SEARCHED: usize = 1_000;

/// The part of a change that says where it happens.
#[derive(Deserialize)]
struct Placed {
    address: String,
    previous_address: Option<String>,
    kind: ChangeKind,
    action: PlanAction,
}

/// The views of one plan in the object store.
pub(in crate::delivery::runs) struct Views {
    key: String,
    pub(in crate::delivery::runs) index: PlanIndex,
    /// The first bytes: of a small plan, all of them.
    start: Bytes,
}

impl Views {
    pub(in crate::delivery::runs) async fn open(deps: &Deps, key: String) -> Result<Self, RunError> {
        let start = deps.blobs.get_part(&key, 0..INDEX_BYTES_MAX).await?;
        Ok(Self { key, index: PlanIndex::read(&start).map_err(unreadable)?, start })
    }

    pub(in crate::delivery::runs) async fn read(
        &self,
        deps: &Deps,
        range: &Range<u64>,
    ) -> Result<Bytes, RunError> {
        let known = usize::try_from(range.start).ok().zip(usize::try_from(range.end).ok());
        match known {
            Some((start, end)) if end <= self.start.len() => Ok(self.start.slice(start..end)),
            _ => Ok(deps.blobs.get_part(&self.key, range.clone()).await?),
        }
    }
}

/// Every entry of the plan whose views are at `key`, with the fields of `T`.
pub(in crate::delivery::runs) async fn all_changes<T: DeserializeOwned>(
    deps: &Deps,
    key: &str,
) -> Result<Vec<T>, RunError> {
    let mut changes = Vec::new();
    visit(deps, key.to_owned(), |one| changes.push(one)).await?;
    Ok(changes)
}

async fn visit<T: DeserializeOwned>(
    deps: &Deps,
    key: String,
    mut see: impl FnMut(T),
) -> Result<(), RunError> {
    let (views, mut cursor) = (Views::open(deps, key).await?, Some(0));
    while cursor.is_some() {
        let part = views.index.page(None, cursor, SEARCHED);
        for line in part.lines(&views.read(deps, &part.range).await?) {
            see(parse(line)?);
        }
        cursor = part.next_cursor;
    }
    Ok(())
}

/// Reads every entry of a run's plan, with the fields of `T`. False if the plan has no views.
pub(crate) async fn visit_changes<T: DeserializeOwned>(
    deps: &Deps,
    id: RunId,
    see: impl FnMut(T),
) -> Result<bool, RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::PlanViews).await?;
    let Some(found) = found else { return Ok(false) };
    visit(deps, found.key, see).await.map(|()| true)
}

/// The addresses of the resources that a plan changes, before and after a move. `None` if the plan has no views.
pub(super) async fn changed_addresses(deps: &Deps, id: RunId) -> Result<Option<BTreeSet<String>>, RunError> {
    let mut addresses = BTreeSet::new();
    let add = |one: Placed| {
        if one.kind == ChangeKind::Resource && !matches!(one.action, PlanAction::NoOp | PlanAction::Read) {
            addresses.extend(one.previous_address.into_iter().chain([one.address]));
        }
    };
    Ok(visit_changes(deps, id, add).await?.then_some(addresses))
}

pub(in crate::delivery::runs) fn parse<T: DeserializeOwned>(line: &[u8]) -> Result<T, RunError> {
    serde_json::from_slice(line).map_err(|error| unreadable(error.into()))
}

/// An executor wrote it and its digest was checked: whoever reads it finds a fault of ours.
pub(in crate::delivery::runs) fn unreadable(error: BookUnreadable) -> RunError {
    DbError::Row(error.to_string()).into()
}
