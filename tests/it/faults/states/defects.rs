//! Defects planted into the running service, each of which a checker must find. Nothing of the product knows of them:
//! they stand between clients and the service, in the test's own database, or in its object store.

use std::collections::BTreeMap;
use std::sync::Mutex;

use bytes::Bytes;
use plumbline_core::platform::db::{Param, Query as _, Row};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::store::state_client::md5_of;
use serde_json::json;
use uuid::Uuid;

use super::history::{Operation, Who};
use super::servers::{Draft, Reply, Server};
use super::world::{Asked, StateFaultFixture};

/// What is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defect {
    NoIdCheck,
    NoGenerationInCommits,
    NoSerialCheck,
    LockNotIdempotent,
    UnlockOfAnotherAccepted,
    PendingUploadDropped,
    LineageUnchecked,
    WriteWithoutLockAccepted,
    HeadNotMoved,
    StaleReadCache,
    BodyDeleted,
    AuditEntryMissing,
    ForceUnlockOfTheLiving,
    QuarantinedDropped,
    ErrorForRefusal,
    GenerationStays,
    LockOfStoppedStays,
    LiveHolderRefused,
    BodyAltered,
}

/// A defect in place.
pub struct Planted {
    defect: Defect,
    /// Reads that are answered from memory, by workspace.
    cache: Mutex<BTreeMap<usize, Reply>>,
}

impl Planted {
    pub fn new(defect: Defect) -> Self {
        Self { defect, cache: Mutex::default() }
    }

    /// What is done to the database and to the object stores.
    pub async fn plant(&self, plane: &TestPlane, servers: &[Server; 2]) {
        let on_tfstates = |body: &str| {
            format!(
                "CREATE FUNCTION planted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body} RETURN NEW; END $$;
                 CREATE TRIGGER a_planted BEFORE UPDATE ON tfstates FOR EACH ROW EXECUTE FUNCTION planted()"
            )
        };
        let sql = match self.defect {
            Defect::HeadNotMoved => on_tfstates(
                "IF OLD.head_version_id IS DISTINCT FROM NEW.head_version_id THEN
                     NEW.head_version_id := OLD.head_version_id; NEW.head_serial := OLD.head_serial;
                     NEW.head_lineage := OLD.head_lineage; NEW.head_key := OLD.head_key;
                     NEW.head_size_bytes := OLD.head_size_bytes; NEW.head_md5 := OLD.head_md5;
                     NEW.head_sha256 := OLD.head_sha256;
                 END IF;",
            ),
            Defect::GenerationStays => {
                on_tfstates("IF OLD.lock_id IS NULL THEN NEW.generation := OLD.generation; END IF;")
            }
            Defect::LockOfStoppedStays => on_tfstates(
                "IF OLD.lock_executor_id IS NOT NULL AND NEW.lock_id IS NULL AND NEW.generation > OLD.generation THEN
                     RETURN OLD;
                 END IF;",
            ),
            Defect::AuditEntryMissing => "
                CREATE FUNCTION planted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    IF NEW.action = 'state.unlock' THEN RETURN NULL; END IF;
                    RETURN NEW;
                END $$;
                CREATE TRIGGER a_planted BEFORE INSERT ON audit_entries FOR EACH ROW EXECUTE FUNCTION planted()"
                .into(),
            Defect::QuarantinedDropped => "
                CREATE FUNCTION planted() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
                    DELETE FROM quarantined_states WHERE id = NEW.id;
                    RETURN NEW;
                END $$;
                CREATE TRIGGER a_planted AFTER INSERT ON quarantined_states FOR EACH ROW EXECUTE FUNCTION planted()"
                .into(),
            Defect::BodyDeleted => {
                servers.iter().for_each(|server| server.store.lose_bodies());
                return;
            }
            _ => return,
        };
        plane.db().conn().await.unwrap().batch(&sql).await.unwrap();
    }

    /// Serves a call as a service with the defect would.
    pub async fn serve(&self, world: &StateFaultFixture, asked: &mut Asked, server: u8) -> Option<Reply> {
        let place = asked.workspace;
        match (self.defect, asked.operation.clone()) {
            (Defect::NoIdCheck, Operation::Write { lock: Some(_), .. })
            | (Defect::WriteWithoutLockAccepted, Operation::Write { lock: None, .. }) => {
                if let Some(id) = persons_lock(world, place).await.filter(|_| is_persons(asked)) {
                    let path = asked.draft.uri.split('?').next().unwrap().to_owned();
                    asked.draft.uri = format!("{path}?ID={id}");
                }
            }
            (Defect::NoGenerationInCommits, Operation::Commit { upload, .. }) => {
                const TAKE_OVER: &str = "
                    UPDATE state_uploads u SET generation = t.generation, lock_id = t.lock_id FROM tfstates t
                    WHERE t.workspace_id = u.workspace_id AND t.lock_id IS NOT NULL AND u.id = $1";
                execute(world, TAKE_OVER, &[&upload]).await;
            }
            (Defect::NoSerialCheck, Operation::Write { state, .. }) => {
                const LOWER: &str =
                    "UPDATE tfstates SET head_serial = $2 - 1 WHERE workspace_id = $1 AND head_serial >= $2";
                execute(world, LOWER, &[&world.workspaces[place], &state.serial]).await;
            }
            (Defect::LineageUnchecked, Operation::Write { .. }) => {
                const ACCEPT: &str = "UPDATE tfstates SET accept_next_lineage = true WHERE workspace_id = $1";
                execute(world, ACCEPT, &[&world.workspaces[place]]).await;
            }
            (Defect::LockNotIdempotent, Operation::Lock { id }) => {
                let held = persons_lock(world, place).await;
                if held.as_ref() == Some(&id) {
                    return Some(reply(423, &json!({ "ID": id })));
                }
            }
            (Defect::UnlockOfAnotherAccepted, Operation::Unlock { .. }) => {
                if let Some(id) = persons_lock(world, place).await.filter(|_| is_persons(asked)) {
                    give_body(&mut asked.draft, json!({ "ID": id }).to_string().into());
                }
            }
            (Defect::PendingUploadDropped, Operation::Unlock { id }) => {
                const DROP: &str =
                    "UPDATE state_uploads SET status = 'abandoned' WHERE status = 'pending' AND lock_id = $1";
                execute(world, DROP, &[&id]).await;
            }
            (Defect::ForceUnlockOfTheLiving, Operation::ForceUnlock) => {
                const FORGET: &str = "UPDATE tfstates SET lock_executor_id = NULL WHERE workspace_id = $1";
                execute(world, FORGET, &[&world.workspaces[place]]).await;
            }
            // One of the processes caches its first read.
            (Defect::StaleReadCache, Operation::Read) if server.is_multiple_of(2) => {
                let known = self.cache.lock().unwrap().get(&place).cloned();
                if let Some(known) = known {
                    return Some(known);
                }
                let fresh = world.route(&asked.draft, server).await?;
                self.cache.lock().unwrap().insert(place, fresh.clone());
                return Some(fresh);
            }
            (Defect::LiveHolderRefused, Operation::Write { is_next: true, .. }) => {
                return Some(reply(409, &json!({ "type": "urn:plumbline:problem:state-refused" })));
            }
            (Defect::ErrorForRefusal, _) => {
                let served = world.route(&asked.draft, server).await?;
                return Some(if served.status == 409 { reply(500, &json!({})) } else { served });
            }
            (Defect::BodyAltered, Operation::Write { .. }) => {
                let altered = [asked.draft.body.as_ref(), b"\n"].concat();
                give_body(&mut asked.draft, altered.into());
            }
            _ => {}
        }
        world.route(&asked.draft, server).await
    }
}

fn is_persons(asked: &Asked) -> bool {
    matches!(asked.who, Who::Person(_))
}

fn reply(status: u16, body: &serde_json::Value) -> Reply {
    Reply { status, location: None, body: body.to_string().into() }
}

fn give_body(draft: &mut Draft, body: Bytes) {
    draft.content_md5 = Some(md5_of(&body));
    draft.body = body;
}

async fn query(world: &StateFaultFixture, sql: &str, params: &[&dyn Param]) -> Option<Row> {
    world.plane.db().conn().await.unwrap().query_opt(sql, params).await.unwrap()
}

async fn execute(world: &StateFaultFixture, sql: &str, params: &[&dyn Param]) {
    world.plane.db().conn().await.unwrap().execute(sql, params).await.unwrap();
}

async fn persons_lock(world: &StateFaultFixture, place: usize) -> Option<String> {
    const HELD: &str = "SELECT lock_id FROM tfstates WHERE workspace_id = $1 AND lock_user_id IS NOT NULL";
    let workspace: Uuid = world.workspaces[place];
    query(world, HELD, &[&workspace]).await?.get(0)
}
