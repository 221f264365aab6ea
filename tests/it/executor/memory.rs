//! An executor near its memory limit. A directory of files stands in for the cgroup.

use std::path::Path;

use plumbline_core::formats::protocol::{AttemptFailed, FailureKind};
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory, waiting_stack};

const LIMIT_MIB: u64 = 1000;

fn hold(cgroup: &Path, anonymous_mib: u64) {
    let limit = LIMIT_MIB << 20;
    std::fs::write(cgroup.join("memory.max"), limit.to_string()).unwrap();
    std::fs::write(cgroup.join("memory.swap.max"), "0").unwrap();
    let stat = format!("inactive_file {limit}\ninactive_anon {}\n", anonymous_mib << 20);
    std::fs::write(cgroup.join("memory.stat"), stat).unwrap();
}

fn watched(main: &str, cgroup: &Path) -> ExecutorFixture {
    hold(cgroup, 900);
    let mut world = ExecutorFixture::with(&[("main.tf", main)]);
    world.environment.push(("PLUMBLINE_CGROUP_DIR".into(), cgroup.display().to_string()));
    world.environment.push(("PLUMBLINE_STOP_GRACE_SECONDS".into(), "100".into()));
    world
}

fn memory_failure(finished: &Finished) -> AttemptFailed {
    let failed = finished.fake.told().failed.clone().expect("a report");
    assert_eq!(failed.kind, FailureKind::Permanent);
    let error = &failed.error;
    assert!(
        error.contains("out of memory (limit: 1000 MiB)") && error.contains("executor profile"),
        "{error}"
    );
    failed
}

#[tokio::test]
async fn a_plan_that_fits_runs_and_an_apply_near_the_limit_is_interrupted_with_its_state() {
    let signs = open_directory();
    let world = watched(&waiting_stack(signs.path()), signs.path());
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());

    let running = world.start_apply(&planned);
    running.until("the apply is under way", |_| signs.path().join("begun").exists()).await;
    hold(signs.path(), 960);
    let finished = running.finish().await;

    assert!(memory_failure(&finished).is_state_whole);
    assert!(!finished.fake.told().states.is_empty());
}

#[tokio::test]
async fn a_program_that_keeps_growing_is_killed_before_the_supervisor() {
    let signs = open_directory();
    let mut world = watched("", signs.path());
    let tools = world.scratch("tools");
    let plan = format!("trap '' INT; touch {}/begun; exec sleep 600", signs.path().display());
    fake_tool::write(&tools, "1.99.0", &plan);
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.display().to_string()));
    world.bundle.tool.version = Some("1.99.0".into());
    let running = world.start().await;
    running.until("the plan is under way", |_| signs.path().join("begun").exists()).await;
    hold(signs.path(), 995);
    let finished = running.finish().await;

    memory_failure(&finished);
    assert!(finished.fake.log_of("Terraform Plan").contains("which used the most memory"));
}
