//! A viewer whose grant reads the state.

use plumbline_core::platform::access::Role;
use plumbline_test_support::cli::server::ran;
use plumbline_test_support::store::terraform_client::APPLY;
use serde_json::json;

use super::stage::{MODULE, TfCommandFixture};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_read_state_a_local_plan_works_without_the_lock_and_an_apply_does_not_start() {
    let Some(stage) = TfCommandFixture::start(MODULE).await else { return };
    stage.ok(&["init", "-input=false"]).await;
    stage.ok(&APPLY).await;
    let viewer = stage.backend.plane.user(Role::Viewer).await;
    let tf = async |arguments: &[&str]| {
        let mut command = stage.plumb(&[&["tf", "--"], arguments].concat());
        ran(command.env("PLUMB_API_KEY", &viewer).output().await.unwrap())
    };
    let plan = ["plan", "-input=false", "-no-color", "-var=value=two"];
    let refused = tf(&plan).await;
    assert!(refused.code == 1 && refused.stderr.contains("a read_state grant"), "{refused:?}");

    stage.backend.grant_to(&viewer, &["read_state"], json!({ "names": ["net"] })).await;
    let planned = tf(&plan).await;
    assert!(planned.code == 0 && planned.stdout.contains("1 to change"), "{planned:?}");
    let refused = tf(&[&APPLY[..], &["-lock=false", "-var=value=two"]].concat()).await;
    assert!(refused.code == 1 && refused.stderr.contains("but not write it"), "{refused:?}");
    assert!(refused.stdout.is_empty(), "{refused:?}");
    assert_eq!(stage.backend.versions().await.len(), 1);
}
