//! Checking a catalog's file, without a server; watching the fleet.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::json;

use super::server::{FakeServer, Plumb, Reply, ran};
use crate::instances::seeds;
use crate::polling::eventually;

#[tokio::test]
async fn a_file_is_checked_without_a_server_and_what_is_wrong_is_named_with_its_place() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("catalog.yaml");
    let nobody = Plumb::new("http://127.0.0.1:9");
    let text = seeds::catalog_file();
    for (text, code, said) in [
        (text.clone(), 0, "The catalog is valid: 1 services."),
        (text.replace("1.0.0", "latest"), 1, "services.web.helm.version must be an exact version"),
    ] {
        std::fs::write(&file, text).unwrap();
        let ran = nobody.run(&["catalog", "validate", file.to_str().unwrap()]).await;
        assert_eq!(ran.code, code, "{ran:?}");
        assert!(format!("{}{}", ran.stdout, ran.stderr).contains(said), "{ran:?}");
    }
}

#[tokio::test]
async fn a_watch_shows_each_change_once_until_ctrl_c() {
    let fleet = |behind: u32| {
        let service = json!({ "service_type": "web", "rollout": { "state": "rolling" }, "instances": {}, "behind": behind, "in_flight": 0 });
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
