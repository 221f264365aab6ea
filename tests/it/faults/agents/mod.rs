//! Kills and cuts in a pool, with the real agent program, executors and Terraform. `../README.md` describes the checks.

mod installation;
mod link;
mod script;

use std::collections::BTreeMap;

use futures::future::join_all;
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use installation::Installation;
use script::{APPLYING, BEGIN, Fault, Phase, Script, WRITE};

/// Concurrent installations, because much of a fault is waiting for a retry.
const INSTALLATIONS: u64 = 4;
/// For each installation. Lost and repeated responses are additional.
const KILLS_AND_CUTS: usize = 50;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_200_random_kills_and_cuts_no_apply_starts_twice_and_no_state_is_lost() {
    let first = plumbline_test_support::soak::seed(0);
    let played = join_all((first..first + INSTALLATIONS).map(|seed| Box::pin(play_seed(seed)))).await;
    let mut hits = BTreeMap::<Fault, usize>::new();
    for fault in played.concat() {
        *hits.entry(fault).or_default() += 1;
    }
    println!("{hits:?}");
    assert!(Fault::all().all(|fault| hits.contains_key(&fault)), "a kind of fault is missing");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_disconnected_apply_is_replaced_only_before_it_begins_and_its_late_state_is_quarantined() {
    let mut installation = Box::pin(Installation::start("scripted".into())).await;
    for (point, fault, quarantined) in [
        (BEGIN, Fault::LongCut, 0),
        (APPLYING, Fault::LongCut, 0),
        (APPLYING, Fault::MistakenConfirmation, 1),
    ] {
        let apply = Phase { at_launch: None, strikes: vec![(point, fault)] };
        Box::pin(installation.play(&Script { plan: Phase::default(), apply })).await;
        assert_eq!(installation.promoted, quarantined, "{fault:?}");
    }
    Box::pin(installation.finish()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_that_never_reached_the_server_is_recovered_from_the_host() {
    let mut installation = Box::pin(Installation::start("unsaved".into())).await;
    Box::pin(installation.play(&Script::default())).await;
    for fault in Fault::all().filter(|fault| fault.kills_executor()) {
        let apply = Phase { at_launch: None, strikes: vec![(WRITE, fault)] };
        Box::pin(installation.play(&Script { plan: Phase::default(), apply })).await;
    }
    assert_eq!(installation.promoted, 3);
    Box::pin(installation.finish()).await;
}

/// Returns the faults that hit.
async fn play_seed(seed: u64) -> Vec<Fault> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut installation = Box::pin(Installation::start(format!("seed {seed}"))).await;
    while installation.hits.iter().filter(|fault| fault.is_kill_or_cut()).count() < KILLS_AND_CUTS {
        Box::pin(installation.play(&Script::draw(&mut random))).await;
    }
    // The workspace must still be usable.
    Box::pin(installation.play(&Script::default())).await;
    Box::pin(installation.finish()).await;
    std::mem::take(&mut installation.hits)
}
