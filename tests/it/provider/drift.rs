//! Somebody changes the real thing: the next plan sees it.

use std::time::Duration;

use plumbline_core::platform::db::testing::set_clock_offset;
use plumbline_test_support::cli::server::{Plumb, ran};
use plumbline_test_support::emulator::program::DEADLINE;
use plumbline_test_support::executor::world::open_directory;
use plumbline_test_support::polling::poll;
use serde_json::{Value, json};

use super::half_way::Plane;
use super::{Mirror, world};

#[tokio::test]
async fn a_plan_after_an_outside_change_shows_drift_change_and_read_apart() {
    let Some(mirror) = Mirror::find() else { return };
    let outside = open_directory();
    let file = outside.path().join("motd");
    let mut world = world(
        &mirror,
        &format!(
            r#"
resource "plumbtest_file" "motd" {{
  path    = "{0}"
  content = "as it was drawn"
}}
data "plumbtest_program" "read_later" {{
  command    = ["cat", "{0}"]
  depends_on = [plumbtest_file.motd]
}}
output "motd" {{ value = data.plumbtest_program.read_later.output }}
"#,
            file.display()
        ),
    );
    let applied = world.apply(&world.run().await).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "as it was drawn");

    let quiet = world.run_on_state_of(&applied).await;
    let summary = quiet.fake.told().plan_done.clone().and_then(|done| done.summary).expect("a summary");
    assert_eq!((summary.change, summary.read, summary.drift, summary.no_op), (0, 0, 0, 1));

    std::fs::write(&file, "as somebody left it").unwrap();
    let drifted = world.run_on_state_of(&applied).await;
    let told = drifted.fake.told();
    let summary = told.plan_done.clone().and_then(|done| done.summary).expect("a summary");
    assert_eq!((summary.change, summary.read, summary.drift, summary.add), (1, 1, 1, 0), "{summary:?}");
    let plan: Value = serde_json::from_slice(&told.artifacts["plan_json_redacted"]).unwrap();
    let drift = &plan["resource_drift"][0]["change"];
    assert_eq!(drift["before"]["content"], json!("as it was drawn"));
    assert_eq!(drift["after"]["content"], json!("as somebody left it"));
    assert!(told.states.len() == 1, "looking writes no state");
}

#[tokio::test]
async fn a_plan_after_the_real_thing_was_removed_makes_it_again() {
    let Some(mirror) = Mirror::find() else { return };
    let outside = open_directory();
    let file = outside.path().join("motd");
    let main = format!(
        "resource \"plumbtest_file\" \"motd\" {{\n  path = \"{}\"\n  content = \"x\"\n}}\n",
        file.display()
    );
    let mut world = world(&mirror, &main);
    let applied = world.apply(&world.run().await).await;
    std::fs::remove_file(&file).unwrap();
    let gone = world.run_on_state_of(&applied).await;
    let summary = gone.fake.told().plan_done.clone().and_then(|done| done.summary).expect("a summary");
    assert_eq!((summary.add, summary.change, summary.drift), (1, 0, 1), "{summary:?}");
}

/// The run that a schedule has started last, once it is another one than before.
async fn next_run(plane: &Plane, schedule: &str, before: &str) -> String {
    poll(DEADLINE, Duration::from_millis(100), || async {
        let now = plane.session.get(&format!("schedules/{schedule}")).await;
        match now["last"]["run_id"].as_str() {
            Some(run) if run != before => Ok(run.to_owned()),
            _ => Err(format!("nothing was started: {now}")),
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_schedule_sees_what_somebody_did_behind_terraforms_back_and_that_it_was_put_back() {
    let Some(mirror) = Mirror::find() else { return };
    let outside = open_directory();
    let file = outside.path().join("motd");
    let main = format!(
        "resource \"plumbtest_file\" \"motd\" {{\n  path = \"{}\"\n  content = \"as it was drawn\"\n}}\n",
        file.display()
    );
    let plane = Plane::start(mirror, &main).await;
    let (session, workspace) = (&plane.session, format!("workspaces/{}", plane.workspace));
    let run = plane.begin("apply").await;
    plane.approve(&run).await;
    session.run(&run, "applied").await;
    let hourly = json!({ "name": "hourly", "command": "drift", "cron": "0 * * * *" });
    let schedule = session.post(&format!("{workspace}/schedules"), hourly).await["id"].clone();
    let (schedule, mut run) = (schedule.as_str().unwrap(), String::new());

    for (hours, content, status) in [
        (1, "as it was drawn", "clean"),
        (2, "as somebody left it", "drifted"),
        (3, "as it was drawn", "clean"),
    ] {
        std::fs::write(&file, content).unwrap();
        let conn = plane.emulator.deps.db.conn().await.unwrap();
        set_clock_offset(&conn, Duration::from_secs(hours * 3600)).await.unwrap();
        drop(conn);
        run = next_run(&plane, schedule, &run).await;
        let looked = session.run(&run, "planned").await;
        assert_eq!((&looked["command"], &looked["trigger_source"]), (&json!("drift"), &json!("schedule")));
        let now = session.get(&workspace).await;
        assert_eq!((&now["drift_status"], &now["is_drift_stale"]), (&json!(status), &json!(false)), "{now}");
        assert_eq!(looked["has_changes"], json!(status == "drifted"), "{looked}");
    }
    let versions = session.get(&format!("{workspace}/state-versions")).await;
    assert_eq!(versions["items"].as_array().unwrap().len(), 1, "looking writes no state");
    plane.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drift_check_tells_outside_changes_from_what_the_apply_did_and_from_a_pending_commit() {
    let Some(mirror) = Mirror::find() else { return };
    let outside = open_directory();
    let [shared, motd] = ["shared", "motd"].map(|name| outside.path().join(name));
    // Like a bucket and its versioning: the second resource changes an attribute that the first one leaves alone.
    let main = format!(
        r#"
resource "plumbtest_file" "bucket" {{
  path    = "{}"
  content = "disabled"
  lifecycle {{ ignore_changes = [content] }}
}}
resource "plumbtest_file" "versioning" {{
  path    = plumbtest_file.bucket.id
  content = "enabled"
}}
resource "plumbtest_file" "motd" {{
  path    = "{}"
  content = "as applied"
}}
"#,
        shared.display(),
        motd.display()
    );
    let plane = Plane::start(mirror, &main).await;
    plane.session.apply(&plane.workspace).await;
    let report = format!("drift/{}", plane.workspace);
    assert_eq!(plane.session.get(&report).await["drift_status"], "clean", "directly after the apply");
    let facts = &plane.emulator.facts;
    let plumb = Plumb::new(&facts.url);
    let password = std::fs::read_to_string(&facts.password_file).unwrap();
    plumb.run_with(&["login", "--email", &facts.admin_email, "--password-stdin"], &password).await;

    for (content, status, listed) in
        [("as applied", "clean", &[][..]), ("by hand", "drifted", &["~ plumbtest_file.motd"])]
    {
        std::fs::write(&motd, content).unwrap();
        if status == "drifted" {
            plane.push(&format!("{main}resource \"terraform_data\" \"pending\" {{}}\n"));
        }
        let mut command = plumb.command(&["run", "drift", &plane.workspace]);
        let checked = ran(command.env("PLUMB_BUSINESS_UNIT", "default").output().await.unwrap());
        let resources: Vec<&str> = checked.stdout.lines().skip(1).map(str::trim).collect();
        assert_eq!((checked.code, &resources[..]), (0, listed), "{checked:?}");
        let workspace = plane.session.get(&format!("workspaces/{}", plane.workspace)).await;
        assert_eq!(workspace["drift_status"], status);
    }
    let report = plane.session.get(&report).await;
    let found = report["resources"].as_array().unwrap().iter();
    let found: Value =
        found.map(|one| json!([one["address"], one["drift_type"], one["attributes"]])).collect();
    let expected = json!([
        ["plumbtest_file.bucket", "tolerated", ["content"]],
        ["plumbtest_file.motd", "modified", ["content"]],
        ["terraform_data.pending", "mismatch", []],
    ]);
    assert_eq!(found, expected);
    plane.stop().await;
}
