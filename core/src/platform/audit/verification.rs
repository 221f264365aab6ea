//! Verifies the chains in scope, then the checkpoints, then the copies in the object store.
//!
//! The work is a series of bounded steps that share only a `Position`, so the result does not depend on where one
//! request ends and the next begins.

use uuid::Uuid;

use super::checkpoint_walk::{CheckpointFault, CheckpointLink, CheckpointWalk, body_of};
use super::keys::{self, PublicKey};
use super::model::ChainId;
use super::position::{Mark, Position, Stage};
use super::rules::{ChainWalk, Content, Fault, Fields, Link, NO_HASH, same_json, write_raw_fields};
use super::store::{self, EntryRow};
use super::views::{
    AcknowledgedRestore, Broken, BrokenCheckpoint, CheckpointRange, CheckpointView, HeadView, Verification,
    VerificationPage,
};
use super::{AuditError, checkpoints, losses, service, signing};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::platform::access::Ctx;
use crate::platform::db::{Conn, DbError};

/// Entries read at once.
const BATCH: i64 = 1000;
/// Work per page, in entries. A checkpoint counts once for each of its heads.
const PAGE_WORK_MAX: i64 = 10_000;
/// The work of the statements that start a chain, in entries.
const CHAIN_WORK: i64 = 10;

/// Verifies the next page of the caller's scope, or the whole log if there is neither a cursor nor a limit.
#[plumbline_macros::boxed]
pub async fn verify(
    deps: &Deps,
    ctx: &Ctx,
    cursor: Option<&str>,
    limit: Option<i64>,
) -> Result<VerificationPage, AuditError> {
    service::require_reader(deps, ctx).await?;
    let at = locate(deps, service::chain_of(ctx), cursor).await?;
    let trusted = signing::trusted(deps).await?;
    let budget = match (cursor, limit) {
        (None, None) => i64::MAX,
        _ => limit.unwrap_or(PAGE_WORK_MAX).clamp(1, PAGE_WORK_MAX),
    };
    let mut page = Verifier { at, budget, broken: Vec::new(), faults: Vec::new(), restores: Vec::new() };
    while page.budget > 0 {
        match page.at.stage.clone() {
            Stage::Start => {
                let first = page.at.scope.unwrap_or(ChainId::of(None));
                page.start_chain(&deps.db.conn().await?, first).await?;
            }
            Stage::Chain { head, last } => page.check_entries(&deps.db.conn().await?, head, last).await?,
            Stage::AfterChain(chain) => match chain.0.as_u128().checked_add(1) {
                Some(next) => {
                    page.start_chain(&deps.db.conn().await?, ChainId(Uuid::from_u128(next))).await?
                }
                None => page.at.stage = Stage::Checkpoints,
            },
            Stage::Checkpoints => page.check_checkpoints(&deps.db.conn().await?, &trusted).await?,
            Stage::ObjectStore => page.check_copies(deps).await?,
            Stage::Complete => break,
        }
    }
    page.finish(deps)
}

async fn locate(deps: &Deps, scope: Option<ChainId>, cursor: Option<&str>) -> Result<Position, AuditError> {
    let conn = deps.db.conn().await?;
    let now = store::now(&conn).await?;
    let Some(cursor) = cursor else {
        let size = store::size(&conn, scope).await?;
        return Ok(Position { scope, started_at: now, size, ..Position::default() });
    };
    Position::from_cursor(&deps.keys, cursor, scope, now).ok_or(AuditError::Invalid {
        field: "cursor",
        reason: "has expired or is not valid for this business unit; start a new verification",
    })
}

/// The work and the findings of one request.
struct Verifier {
    at: Position,
    budget: i64,
    broken: Vec<Broken>,
    faults: Vec<BrokenCheckpoint>,
    restores: Vec<AcknowledgedRestore>,
}

impl Verifier {
    async fn start_chain(&mut self, conn: &Conn, from: ChainId) -> Result<(), DbError> {
        self.budget -= CHAIN_WORK;
        let next = store::first_chain(conn, from).await?;
        let Some(chain) = next.filter(|chain| self.covers(*chain)) else {
            self.at.stage = Stage::Checkpoints;
            return Ok(());
        };
        if let Some(head) = store::heads(conn, Some(chain)).await?.pop() {
            self.at.chains += 1;
            self.at.stage = Stage::Chain { head, last: (0, NO_HASH) };
        } else {
            self.report_entry(chain, 1, Fault::Head);
            self.at.stage = Stage::AfterChain(chain);
        }
        Ok(())
    }

    async fn check_entries(&mut self, conn: &Conn, head: HeadView, last: Mark) -> Result<(), DbError> {
        let rows = store::walk(conn, head.chain_id, last.0, head.sequence, BATCH.min(self.budget)).await?;
        let mut chain = ChainWalk::resume(head.chain_id, last);
        let mut buffers = Default::default();
        for row in &rows {
            self.at.entries += 1;
            self.budget -= 1;
            let link = row.link()?;
            let checked = chain.step(&link).and_then(|()| compare(&chain, &link, row, &mut buffers));
            if let Err(fault) = checked {
                self.report_entry(head.chain_id, link.sequence, fault);
            }
        }
        if rows.is_empty() {
            if let Err(fault) = chain.finish(head.sequence, head.hash) {
                self.report_entry(head.chain_id, head.sequence, fault);
            }
            self.at.stage = Stage::AfterChain(head.chain_id);
        } else {
            self.at.stage = Stage::Chain { head, last: chain.position() };
        }
        Ok(())
    }

    async fn check_checkpoints(&mut self, conn: &Conn, trusted: &[PublicKey]) -> Result<(), DbError> {
        let heads = self.reload_heads(conn).await?;
        let mut walk = CheckpointWalk::resume(self.at.checkpoint, heads, self.at.unvouched);
        let rows =
            store::checkpoints_after(conn, walk.sequence(), checkpoints::BATCH.min(self.budget)).await?;
        if rows.is_empty() {
            if let Some((sequence, fault)) = walk.finish() {
                self.report_checkpoint(sequence, fault.to_string());
            }
            self.at.stage = Stage::ObjectStore;
            return Ok(());
        }
        let mut moved = Vec::new();
        for row in &rows {
            let before = walk.heads().to_vec();
            let signed = keys::judge(trusted, &row.key_id, &row.body, &row.signature);
            let checked = walk.step(&CheckpointLink {
                sequence: row.sequence,
                hash: row.hash,
                body: &row.body,
                signed,
            });
            self.at.checkpoint = Some((row.sequence, row.hash));
            if checked != Err(CheckpointFault::Content) {
                self.at.readable = self.at.checkpoint;
            }
            if let Err(fault) = checked {
                self.report_checkpoint(row.sequence, fault.to_string());
            }
            moved.extend(
                walk.heads()
                    .iter()
                    .filter(|head| self.covers(head.chain_id) && !names(&before, head))
                    .cloned(),
            );
            self.budget -= i64::try_from(walk.heads().len().max(1)).unwrap_or(PAGE_WORK_MAX);
        }
        self.at.unvouched = walk.finish().map(|(sequence, _)| sequence);
        // The newest heads are not enough: the next checkpoint would sign a rewritten chain as it finds it.
        let hashes = store::hashes_at(conn, &moved).await?;
        for (head, hash) in moved.iter().zip(hashes) {
            if hash != Some(head.hash) {
                self.at.is_contradicted = true;
                self.report_entry(head.chain_id, head.sequence, Fault::Checkpoint);
            }
        }
        Ok(())
    }

    /// The heads of all chains do not fit in a cursor, so they are read again and compared with their digest.
    async fn reload_heads(&mut self, conn: &Conn) -> Result<Vec<HeadView>, DbError> {
        let Some((sequence, hash)) = self.at.readable else { return Ok(Vec::new()) };
        let row = store::checkpoints_after(conn, sequence - 1, 1).await?.pop();
        let body = row.filter(|row| Sha256Digest::of(&row.body) == hash).and_then(|row| body_of(&row.body));
        if body.is_none() {
            self.at.readable = None;
            self.report_checkpoint(sequence, CheckpointFault::Content.to_string());
        }
        Ok(body.map(|body| body.heads).unwrap_or_default())
    }

    async fn check_copies(&mut self, deps: &Deps) -> Result<(), AuditError> {
        for CheckpointRange { first, last } in losses::unacknowledged_losses(deps).await? {
            let reason = format!(
                "{} (numbers {first} to {last}), so entries were lost; if the database was restored, run \
                 `plumb admin after-restore`",
                CheckpointFault::Lost
            );
            self.report_checkpoint(first, reason);
        }
        // Read last, so that every restore that accounted for a loss is shown.
        self.restores = store::restores(&deps.db.conn().await?).await?;
        self.at.stage = Stage::Complete;
        Ok(())
    }

    fn finish(self, deps: &Deps) -> Result<VerificationPage, AuditError> {
        let Self { at, broken, faults, restores, .. } = self;
        let is_complete = matches!(at.stage, Stage::Complete);
        let sequence = at.checkpoint.map_or(0, |(sequence, _)| sequence);
        let ok = is_complete && at.broken_checkpoints == 0 && !at.is_contradicted;
        let checkpoint =
            (sequence > 0 || at.broken_checkpoints > 0).then_some(CheckpointView { sequence, ok, faults });
        let ok = ok && at.broken_entries == 0;
        let percent = at.entries.saturating_add(sequence).saturating_mul(100) / at.size;
        Ok(VerificationPage {
            found: Verification { ok, chains: at.chains, entries: at.entries, broken, checkpoint },
            restores,
            progress_percent: if is_complete { 100 } else { percent.min(99) },
            next_cursor: if is_complete { None } else { Some(at.to_cursor(&deps.keys)?) },
        })
    }

    fn covers(&self, chain: ChainId) -> bool {
        self.at.scope.is_none_or(|own| own == chain)
    }

    fn report_entry(&mut self, chain_id: ChainId, sequence: i64, fault: Fault) {
        if self.at.broken_entries < Verification::BROKEN_MAX {
            self.at.broken_entries += 1;
            self.broken.push(Broken { chain_id, sequence, reason: fault.to_string() });
        }
    }

    fn report_checkpoint(&mut self, sequence: i64, reason: String) {
        if self.at.broken_checkpoints < CheckpointView::FAULTS_MAX {
            self.at.broken_checkpoints += 1;
            self.faults.push(BrokenCheckpoint { sequence, reason });
        }
    }
}

/// Whether the heads, which are ordered by chain, include this one.
fn names(heads: &[HeadView], head: &HeadView) -> bool {
    heads.binary_search_by_key(&head.chain_id, |it| it.chain_id).is_ok_and(|at| heads[at] == *head)
}

/// Refuses an entry whose searchable columns say something else than what was hashed. The bytes are made again from the
/// columns, in buffers that are used again and again; only those that come out differently are read.
fn compare(
    chain: &ChainWalk,
    link: &Link<'_>,
    row: &EntryRow,
    [details, bytes]: &mut [String; 2],
) -> Result<(), Fault> {
    let has_details = row.details().is_some_and(|fields| write_raw_fields(&fields, details).is_ok());
    let (content, created_at) = (row.content(chain.id(), details), row.created_at());
    content.write(link.sequence, created_at, bytes);
    if has_details && bytes.as_bytes() == link.canonical {
        return Ok(());
    }
    let fields = chain.read(link)?;
    let is_same = fields.created_at == created_at
        && says_the_same(&fields, &content)
        && row.details().is_some_and(|details| same_json(&fields.details, &details));
    if is_same { Ok(()) } else { Err(Fault::Columns) }
}

/// Whether the columns that people search say what was hashed, time and details aside.
fn says_the_same(fields: &Fields<'_>, columns: &Content<'_>) -> bool {
    fields.action == columns.action
        && fields.resource_type == columns.resource_type
        && fields.resource_id == columns.resource_id
        && fields.business_unit_id == columns.business_unit_id
        && fields.user_id == columns.user_id
        && fields.workspace_id == columns.workspace_id
        && fields.run_id == columns.run_id
}
