//! The `inventory_classify` task: streams a business unit's resources and listings through the classifier, and writes the
//! rows that changed. It runs in the worker and calls no cloud.

use std::collections::HashSet;
use std::time::Duration;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::classifier::{Classified, Classifier, Context, StateGap};
use super::store::classification as store;
use crate::Deps;
use crate::formats::assets::AssetKey;
use crate::formats::ids::{BusinessUnitId, CloudAssetId, IdSource};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt, NewTask, TaskKind};

/// Changed rows are written when their JSON reaches this size.
const BATCH_BYTES: usize = 512 << 10;
/// How long a classification waits for the one before it.
const BUSY_DELAY: Duration = Duration::from_secs(2);

/// Queues a classification, unless the unit has never registered a cloud account. Wake the worker after the commit.
pub async fn request(tx: &Tx<'_>, ids: IdSource, unit: BusinessUnitId) -> Result<(), DbError> {
    if store::exists(tx, unit).await? {
        let kind = TaskKind::InventoryClassify;
        tasks::service::enqueue(tx, ids, &NewTask::new(kind, unit, unit, kind.as_str().to_owned())).await?;
    }
    Ok(())
}

/// Whether the classification may be wrong for a reason that does not request one, such as a deleted workspace.
pub(crate) async fn is_outdated(query: &impl Query, unit: BusinessUnitId) -> Result<bool, DbError> {
    store::is_outdated(query, unit).await
}

/// The task.
#[plumbline_macros::boxed]
pub async fn run(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let unit = task.business_unit_id;
    let done = deps.db.transaction(async |tx| classify(tx, deps.ids, unit).await).await;
    done.map_err(tasks::service::database)?
        .ok_or_else(|| FailedAttempt::Postponed("another classification is in progress".into(), BUSY_DELAY))
}

/// `None` if another classification holds the lock.
async fn classify(tx: &Tx<'_>, ids: IdSource, unit: BusinessUnitId) -> Result<Option<Value>, DbError> {
    if !store::begin(tx, unit).await? {
        return Ok(None);
    }
    let scopes = store::published_scopes(tx, unit).await?;
    let context = Context {
        workspaces: store::state_owners(tx, unit).await?,
        rules: super::store::ignore_rules::of_unit(tx, unit).await?,
        projects: store::project_ids(tx, unit).await?,
        previous: store::previous(tx, unit).await?,
        released: store::released(tx, unit).await?,
    };
    let mut classifier = Classifier::new(&context);
    store::each_resource(tx, unit, |resource, status| classifier.add_resource(resource, status)).await?;
    let mut writer = Writer::new(tx, ids, unit, &context);
    for (scope_id, generation, target) in &scopes {
        let mut position = None;
        while let Some(assets) = store::next_assets(tx, *scope_id, *generation, &mut position).await? {
            for asset in assets {
                if let Some(row) = classifier.classify((*scope_id, target), asset) {
                    writer.add(&row).await?;
                }
            }
        }
    }
    for row in classifier.into_unlisted() {
        writer.add(&row).await?;
    }
    let (assets, changed) = writer.finish().await?;
    let has_pending = context.workspaces.values().any(|workspace| workspace.gap == Some(StateGap::Pending));
    store::finish(tx, unit, has_pending).await?;
    Ok(Some(json!({ "assets": assets, "changed": changed })))
}

/// Writes the difference between the previous rows and the new ones.
struct Writer<'a> {
    tx: &'a Tx<'a>,
    ids: IdSource,
    unit: BusinessUnitId,
    context: &'a Context,
    seen: HashSet<AssetKey>,
    released: Vec<AssetKey>,
    /// Comma-separated JSON objects.
    batch: String,
    changed: usize,
}

impl<'a> Writer<'a> {
    fn new(tx: &'a Tx<'a>, ids: IdSource, unit: BusinessUnitId, context: &'a Context) -> Self {
        let (seen, released, batch, changed) = Default::default();
        Self { tx, ids, unit, context, seen, released, batch, changed }
    }

    async fn add(&mut self, row: &Classified) -> Result<(), DbError> {
        self.seen.insert(row.key);
        let json = serde_json::to_string(row).map_err(|error| DbError::Row(error.to_string()))?;
        let digest = Sha256::digest(&json);
        let fingerprint = i64::from_be_bytes(std::array::from_fn(|at| digest[at]));
        let previous = self.context.previous.get(&row.key);
        if previous.is_some_and(|previous| previous.fingerprint == fingerprint) {
            return Ok(());
        }
        if row.workspace_id.is_none() && previous.is_some_and(|previous| previous.workspace_id.is_some()) {
            self.released.push(row.key);
        }
        self.changed += 1;
        let (id, separator): (CloudAssetId, _) =
            (self.ids.mint(), if self.batch.is_empty() { "" } else { "," });
        self.batch += &format!(r#"{separator}{{"id":"{id}","fingerprint":{fingerprint},{}"#, &json[1..]);
        if self.batch.len() >= BATCH_BYTES {
            self.flush().await?;
        }
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), DbError> {
        store::release(self.tx, self.unit, &std::mem::take(&mut self.released)).await?;
        store::put(self.tx, self.unit, &["[", &self.batch, "]"].concat()).await?;
        self.batch.clear();
        Ok(())
    }

    /// Returns the numbers of classified and of changed assets.
    async fn finish(mut self) -> Result<(usize, usize), DbError> {
        self.flush().await?;
        let mut gone = Vec::new();
        for (key, previous) in &self.context.previous {
            if !self.seen.contains(key) && !self.context.keeps(*key) {
                gone.push(*key);
                self.released.extend(previous.workspace_id.map(|_| *key));
            }
        }
        store::release(self.tx, self.unit, &self.released).await?;
        store::delete(self.tx, self.unit, &gone).await?;
        let changed = self.changed + gone.len();
        if changed > 0 {
            store::recount(self.tx, self.unit).await?;
        }
        Ok((self.seen.len(), changed))
    }
}
