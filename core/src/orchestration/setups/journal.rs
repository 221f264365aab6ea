//! Commits the write of an object together with its record, unless the object was edited after the apply read it.
//!
//! Every edit appends to the audit log, whose head stays locked until the commit. A transaction that has appended therefore
//! sees all earlier edits, including those of objects without a version.

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::Mutex;
use uuid::Uuid;

use super::{Record, records, records_store as store};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::commit_hooks::{self, CommitHook};
use crate::platform::db::{Conn, DbError, Tx};
use crate::targets::variables::VariableError;

/// The edits that others have made since an apply began to read the business unit.
#[derive(Clone)]
pub struct Journal {
    unit: BusinessUnitId,
    seen: Arc<Mutex<Seen>>,
}

struct Seen {
    sequence: i64,
    /// The IDs and details of each edit.
    edits: Vec<String>,
    has_refused: bool,
}

/// What one request of an apply relies on and records.
#[derive(Default)]
pub struct Write {
    /// The IDs of the objects that must be as they were read.
    pub unedited: Vec<String>,
    pub deleted: Vec<Uuid>,
    pub written: Vec<Record>,
}

struct Hook {
    journal: Journal,
    write: Write,
    sealed: Vec<String>,
}

impl Journal {
    pub(super) async fn start(conn: &Conn, unit: BusinessUnitId) -> Result<Self, DbError> {
        let seen = Seen {
            sequence: store::audit_sequence(conn, unit).await?,
            edits: Vec::new(),
            has_refused: false,
        };
        Ok(Self { unit, seen: Arc::new(Mutex::new(seen)) })
    }

    /// Runs the request. `None` if it was rolled back because of another edit.
    pub async fn commit<T>(
        &self,
        deps: &Deps,
        write: Write,
        request: impl Future<Output = T>,
    ) -> Result<Option<T>, VariableError> {
        let hook = Hook { journal: self.clone(), sealed: records::seal(deps, &write.written)?, write };
        let response = commit_hooks::scope(Arc::new(hook), request).await;
        Ok((!self.seen.lock().await.has_refused).then_some(response))
    }
}

impl CommitHook for Hook {
    fn before_commit<'a>(&'a self, tx: &'a Tx<'_>) -> BoxFuture<'a, Result<(), DbError>> {
        Box::pin(async move {
            let (unit, mut seen) = (self.journal.unit, self.journal.seen.lock().await);
            let Some((sequence, edits)) = store::edits_before_own(tx, unit, seen.sequence).await? else {
                return Ok(());
            };
            seen.edits.extend(edits);
            if self.write.unedited.iter().any(|id| seen.edits.iter().any(|edit| edit.contains(id))) {
                seen.has_refused = true;
                return Err(DbError::TryAgain("the object was edited during the apply".into()));
            }
            seen.sequence = sequence;
            store::delete(tx, unit, &self.write.deleted).await?;
            store::upsert(tx, unit, &self.write.written, self.sealed.clone()).await
        })
    }
}
