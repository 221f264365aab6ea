//! Checking a catalog's file, without a server; watching the fleet.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use plumbline_test_support::instances::seeds;
use plumbline_test_support::polling::eventually;
use serde_json::json;

#[tokio::test]
async fn a_file_is_checked_without_a_server_and_what_is_wrong_is_named_with_its_place() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("catalog.yaml");
    let nobody = Plumb::new("http://127.0.0.1:9");
    let text = seeds::catalog_file();
    for (text, code, said) in [
        (text.clone(), 0, "The catalog is valid: 1 services."),
        (text.replace("1.0.0", "latest"), 1, "services.web.helm.version must be an exact version"),
        (
            text.replace("additionalProperties: false", "additionalProperties: true"),
            1,
            "must specify additionalProperties",
        ),
    ] {
        std::fs::write(&file, text).unwrap();
        let mut command = nobody.command(&["catalog", "validate", file.to_str().unwrap()]);
        let ran = ran(command.env_remove("PLUMB_SERVER").output().await.unwrap());
        assert_eq!(ran.code, code, "{ran:?}");
        assert!(format!("{}{}", ran.stdout, ran.stderr).contains(said), "{ran:?}");
    }
}

#[tokio::test]
async fn a_watch_shows_each_change_once_until_ctrl_c() {
    let fleet = |behind: u32| {
        let status = if behind == 0 { "up_to_date" } else { "rolling" };
        let service = json!({ "service_type": "web", "rollout": { "state": "rolling" }, "status": status,
            "instances": {}, "behind": behind, "in_flight": 0 });
        Reply::json(&json!({ "services": [service], "unknown_releases": [], "unseen_clusters": [] }))
    };
    let server = FakeServer::start().await;
    server.on("GET", "/fleet", [1, 1, 0].map(fleet));
    let plumb = Plumb::signed_in(&server).await;
    let child = plumb.command(&["fleet", "status", "--watch"]).spawn().unwrap();
    eventually("it has shown three looks", || server.asked("GET", "/fleet").len() > 3).await;
    kill(Pid::from_raw(child.id().unwrap().cast_signed()), Signal::SIGINT).unwrap();
    let ran = ran(child.wait_with_output().await.unwrap());
    let shown = ["rolling", "up to date", "\x1b"].map(|text| ran.stdout.matches(text).count());
    assert_eq!((ran.code, shown), (130, [1, 1, 0]), "{ran:?}");
}

#[tokio::test]
async fn the_plan_names_held_instances_and_counts_the_others() {
    let names: Vec<String> = (1..=7).map(|number| format!("blue/db{number}")).collect();
    let group = |effect: &str| json!({ "service": "db", "effect": effect, "reason": "why", "count": 7, "names": names });
    let groups = ["held", "volume_policy", "retired", "refresh"].map(group);
    let server = FakeServer::start().await;
    server.on(
        "POST",
        "/catalog/diff",
        [Reply::json(&json!({ "version": 1, "services": [], "instances": groups }))],
    );
    let plumb = Plumb::signed_in(&server).await;
    let file = plumb.config().join("catalog.yaml");
    std::fs::write(&file, "services: {}").unwrap();
    // `apply` stops at its confirmation.
    for (command, code) in [("diff", 0), ("apply", 2)] {
        let ran = plumb.run(&["catalog", command, file.to_str().unwrap()]).await;
        let parts =
            ["db, held (7): why", "blue/db7", "volume policy (7)", "retired (7)", "blue/db5 and 2 more"];
        assert!(ran.code == code && parts.iter().all(|part| ran.stdout.contains(part)), "{ran:?}");
    }
    let applied = json!({ "version": 1, "services": [], "instances": [group("retired")] });
    server.on("POST", "/catalog/diff", [Reply::json(&applied)]);
    assert_eq!(plumb.run(&["catalog", "apply", file.to_str().unwrap()]).await.code, 0);
}
