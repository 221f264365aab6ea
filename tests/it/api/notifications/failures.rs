//! Receivers that are busy, dead or silent: messages come later, runs come first.

use std::time::Duration;

use aws_lc_rs::hmac;
use http::StatusCode;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::receiver::{Posted, Receiver, Reply};
use serde_json::json;

use super::{Office, SIGNING};

/// What a receiver does who wants to be sure: as the guide says.
fn is_signed(posted: &Posted) -> bool {
    let signed = format!("{}.{}", posted.header("x-plumbline-timestamp"), posted.body);
    let Some(signature) = posted.header("x-plumbline-signature").strip_prefix("v1=") else { return false };
    let key = hmac::Key::new(hmac::HMAC_SHA256, SIGNING.as_bytes());
    hmac::verify(&key, signed.as_bytes(), &hex::decode(signature).unwrap()).is_ok()
}

const REFUSED: &str = "127.0.0.1 cannot be reached: Connection refused (os error 111)";

#[tokio::test]
async fn a_message_that_is_not_taken_comes_again_later_with_the_same_id_and_a_signature() {
    let office = Office::open().await;
    office.set_webhook("awaiting_approval").await;
    office.receiver.next([Reply::Status(StatusCode::SERVICE_UNAVAILABLE), Reply::Later(90)]);
    office.world.planned().await;
    let mut came = Vec::new();
    // The second wait would be a minute, but the receiver has asked for more.
    for (wait, expected) in [(0, 1), (0, 0), (10, 1), (60, 0), (30, 1), (7200, 0)] {
        office.world.plane.advance(Duration::from_secs(wait)).await;
        office.work().await;
        let posted = office.receiver.take();
        assert_eq!(posted.len(), expected, "after {wait} s more: {posted:?}");
        came.extend(posted);
    }
    assert!(came.iter().all(is_signed), "{came:?}");
    let tampered = Posted { body: came[0].body.replace("net", "not"), ..came[0].clone() };
    assert!(!is_signed(&tampered));
    let id = came[0].json()["id"].clone();
    assert!(came.iter().all(|one| one.json()["id"] == id && *one.header("x-plumbline-delivery") == id));
    assert_eq!(came[0].header("x-plumbline-event"), "awaiting_approval");
    assert_eq!(office.messages("done").await.len(), 1);
}

#[tokio::test]
async fn what_never_arrives_is_a_dead_letter_that_says_why_and_can_be_sent_again() {
    let office = Office::open().await;
    let port = reserved_port();
    let url = format!("http://127.0.0.1:{port}/hunter2");
    office.set("notification", json!({ "webhook_url": url })).await;
    office.world.planned().await;
    for wait in [10, 60, 300, 900, 1800, 3600, 7200] {
        office.work().await;
        let waiting = office.messages("queued").await;
        assert_eq!(waiting[0]["last_error"], REFUSED, "{waiting:?}");
        office.world.plane.advance(Duration::from_secs(wait)).await;
    }
    office.work().await;
    let dead = office.messages("dead").await;
    assert_eq!(dead.len(), 1, "{dead:?}");
    assert_eq!((&dead[0]["attempts"], &dead[0]["last_error"]), (&json!(8), &json!(REFUSED)));

    let back = Receiver::start_on(port).await;
    let path = format!("tasks/{}/replay", dead[0]["id"].as_str().unwrap());
    let (status, answer) = office.world.post(&path, json!({})).await;
    assert_eq!(status, StatusCode::ACCEPTED, "{answer}");
    office.work().await;
    let came = back.take();
    assert_eq!((came.len(), &came[0].json()["event"]), (1, &json!("awaiting_approval")));
}

#[tokio::test]
async fn a_refusal_is_final_and_tells_nothing_of_what_the_receiver_said() {
    let office = Office::open().await;
    office.set_webhook("awaiting_approval").await;
    office.receiver.next([Reply::Status(StatusCode::GONE)]);
    office.world.planned().await;
    office.work().await;
    let dead = office.messages("dead").await;
    assert_eq!(dead[0]["last_error"], "127.0.0.1 rejected the message (410 Gone)");
}

#[tokio::test]
async fn a_receiver_that_never_answers_keeps_no_run_waiting() {
    let office = Office::open().await;
    let world = &office.world;
    office.set_webhook("awaiting_approval,applied").await;
    office.receiver.next([Reply::Never]);
    let run = world.planned().await;
    assert_eq!(office.receiver.take().len(), 0, "whoever reports a plan calls no receiver");

    // While a worker waits for the receiver, the run goes on to its end.
    let applied = async {
        office.receiver.wait_for(1).await;
        assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
        let executor = FakeExecutor::start(&world.plane).await;
        assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    };
    let work = office.work();
    tokio::pin!(work);
    tokio::select! {
        biased;
        () = &mut work => panic!("the worker did not wait for the receiver"),
        () = applied => {}
    }
    assert_eq!(world.status(&run).await, "applied");
    // The message is given up for now, and the next one is not kept waiting by it.
    work.await;
    assert_eq!(office.messages("queued").await[0]["last_error"], "the request to 127.0.0.1 timed out");
    let came = office.receiver.take();
    assert_eq!((came.len(), &came[0].json()["event"]), (1, &json!("applied")));
}
