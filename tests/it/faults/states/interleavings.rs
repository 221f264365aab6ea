//! For each planted defect, the scripted interleaving that exposes it and the checker that must report it.

use super::checkers::{self, CHECKERS};
use super::defects::Defect;
use super::executors::Executors;
use super::people::Person;
use super::script::Act::{self, *};
use super::script::{Delivery, Step};
use super::truth;
use super::world::{Cast, StateFaultFixture};

/// One step of the first user, the second user, or an executor.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Turn {
    A(Act),
    B(Act),
    E(Act),
    /// The first user reads through the other server process.
    ReadElsewhere,
    /// The executor starts an upload and unlocks before it sends the bytes.
    UnlockDuringUpload,
}
use Turn::{A, B, E, ReadElsewhere, UnlockDuringUpload};

const WRITE: &[Turn] = &[A(Lock), A(WriteNext), A(Read)];
const LOCK_TWICE: &[Turn] = &[A(Lock), A(LockAgain), B(UnlockOfAnother), A(Unlock), B(Lock)];
const STALE_LOCK: &[Turn] = &[A(Lock), A(WriteNext), A(Unlock), B(Lock), A(WriteUnderOldLock)];
const NO_LOCK: &[Turn] = &[A(Lock), A(WriteNext), B(WriteWithoutLock)];
const WRONG_STATES: &[Turn] =
    &[A(Lock), A(WriteNext), A(WriteNext), A(WriteNext), A(Read), A(WriteLower), A(WriteOtherLineage)];
const TWO_SERVERS: &[Turn] = &[A(Lock), A(WriteNext), ReadElsewhere, A(WriteNext), A(Read), ReadElsewhere];
/// The executor is killed, and its commit arrives after a user has taken the lock.
const LATE_COMMIT: &[Turn] = &[E(Lock), E(UploadHalf)];
const EARLY_UNLOCK: &[Turn] = &[E(Lock), UnlockDuringUpload];
const FORCE_AND_CRASH: &[Turn] = &[E(Lock), A(Force), E(Crash)];

const CASES: [(Defect, &[Turn], &str); 19] = [
    (Defect::NoIdCheck, STALE_LOCK, "no write outside of its lock is the head"),
    (Defect::NoGenerationInCommits, LATE_COMMIT, "no write outside of its lock is the head"),
    (Defect::NoSerialCheck, WRONG_STATES, "serials rise"),
    (Defect::LockNotIdempotent, LOCK_TWICE, "the lock is linearizable"),
    (Defect::UnlockOfAnotherAccepted, LOCK_TWICE, "the lock is linearizable"),
    (Defect::PendingUploadDropped, EARLY_UNLOCK, "no lock is given back before its uploads"),
    (Defect::LineageUnchecked, WRONG_STATES, "a workspace has one lineage"),
    (Defect::WriteWithoutLockAccepted, NO_LOCK, "no write outside of its lock is the head"),
    (Defect::HeadNotMoved, WRITE, "the head is linearizable"),
    (Defect::StaleReadCache, TWO_SERVERS, "reads never go back"),
    (Defect::BodyDeleted, WRITE, "every body is there"),
    (Defect::AuditEntryMissing, LOCK_TWICE, "the audit log is complete"),
    (Defect::ForceUnlockOfTheLiving, FORCE_AND_CRASH, "the lock is linearizable"),
    (Defect::QuarantinedDropped, LATE_COMMIT, "quarantined states are kept"),
    (Defect::ErrorForRefusal, WRONG_STATES, "only faults make errors"),
    (Defect::GenerationStays, LOCK_TWICE, "generations rise"),
    (Defect::LockOfStoppedStays, FORCE_AND_CRASH, "everything settles"),
    (Defect::LiveHolderRefused, WRITE, "the live holder is never refused"),
    (Defect::BodyAltered, WRITE, "every version was asked for"),
];

async fn violations(turns: &[Turn], defect: Option<Defect>) -> Vec<(&'static str, String)> {
    let world =
        StateFaultFixture::new(Cast { seed: 1, people: 2, workspaces: 1, is_broken_hard: false, defect })
            .await;
    let (mut a, mut b, mut e) = (Person::new(&world, 0), Person::new(&world, 1), Executors::new(&world, 0));
    let step = |act| Step { act, pick: 1, server: 1, padding: 0, delivery: Delivery::Seen };
    world.chronicle.go_on();
    for turn in turns {
        match *turn {
            A(act) => a.perform(step(act)).await,
            B(act) => b.perform(step(act)).await,
            E(act) => e.perform(step(act)).await,
            ReadElsewhere => a.perform(Step { server: 0, ..step(Read) }).await,
            UnlockDuringUpload => e.perform(Step { pick: 0, ..step(UploadHalf) }).await,
        }
    }
    world.chronicle.end();
    world.settle().await;
    checkers::violations(&truth::history(&world).await)
}

#[test]
fn every_checker_has_a_planted_defect() {
    for (name, _) in CHECKERS {
        let is_covered = CASES.iter().any(|(.., checker)| *checker == name);
        // A lost write cannot be planted alone: "every version was asked for" reports it too.
        assert!(is_covered || name == "no accepted write is lost", "no defect is planted for: {name}");
    }
}

#[tokio::test]
async fn each_planted_defect_is_reported_by_its_checker() {
    let mut missed = Vec::new();
    for (defect, turns, checker) in CASES {
        let found = Box::pin(violations(turns, Some(defect))).await;
        if !found.iter().any(|(name, _)| *name == checker) {
            missed.push((defect, found));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[tokio::test]
async fn the_same_interleavings_pass_without_a_defect() {
    let mut checked = Vec::new();
    for (_, turns, _) in CASES {
        if !checked.contains(&turns) {
            assert_eq!(Box::pin(violations(turns, None)).await, [], "{turns:?}");
            checked.push(turns);
        }
    }
}
