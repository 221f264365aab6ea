//! The local launcher, with the real executor.

use std::os::unix::fs::MetadataExt as _;
use std::sync::atomic::Ordering;
use std::time::Duration;

use plumbline_core::formats::protocol::FailureKind;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher as _};
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::{
    ExecutorFixture, is_named_by_a_process, open_directory, waiting_stack,
};
use plumbline_test_support::polling::{INTERVAL, eventually, poll};

fn request(world: &ExecutorFixture, fake: &FakeCallback) -> LaunchRequest {
    LaunchRequest {
        executor_id: world.bundle.executor_id,
        task_id: world.bundle.task_id,
        lease_token: 7,
        callback_url: fake.url.clone(),
        ticket: "ticket-ticket".into(),
    }
}

fn launcher(world: &ExecutorFixture) -> LocalLauncher {
    let root = world.repo().parent().unwrap().display().to_string();
    LocalLauncher::new(
        plumbline_tests::bin("executor-task"),
        world.scratch("executors"),
        vec![("PLUMBLINE_LOCAL_REPOS_ROOT".into(), root)],
    )
}

async fn fate(launcher: &LocalLauncher, handle: &str) -> ExecutorFate {
    launcher.describe(&[handle.to_owned()]).await.unwrap().remove(0)
}

async fn until_stopped(launcher: &LocalLauncher, handle: &str) -> String {
    poll(Duration::from_secs(120), INTERVAL, || async {
        match fate(launcher, handle).await {
            ExecutorFate::Stopped { reason } => Ok(reason),
            _ => Err(format!("{handle} still runs")),
        }
    })
    .await
}

#[tokio::test]
async fn launching_an_attempt_twice_starts_one_executor_and_a_new_launcher_finds_it() {
    let world = ExecutorFixture::with(&[("main.tf", "resource \"terraform_data\" \"one\" {}\n")]);
    let fake = FakeCallback::start(world.bundle.clone()).await;
    let (first, second) = (launcher(&world), launcher(&world));
    let request = request(&world, &fake);
    let (one, two) = tokio::join!(first.launch(&request), second.launch(&request));
    let (one, two) = (one.unwrap(), two.unwrap());
    assert_eq!(one, two);
    assert_eq!(launcher(&world).find(request.task_id, 7).await.unwrap(), Some(one.clone()));
    assert_eq!(launcher(&world).find(request.task_id, 8).await.unwrap(), None);

    until_stopped(&first, &one).await;
    assert!(fake.told().plan_done.is_some());
    assert_eq!(fate(&first, "not a handle").await, ExecutorFate::Unknown);
    assert!(matches!(fate(&first, "2147480000:1").await, ExecutorFate::Stopped { .. }));
}

#[tokio::test]
async fn stopping_asks_first_and_the_executor_reports() {
    let signs = open_directory();
    let world = ExecutorFixture::with(&[("main.tf", &waiting_stack(signs.path()))]);
    let fake = world.approve(&world.run().await);
    let launcher = launcher(&world);
    let handle = launcher.launch(&request(&world, &fake)).await.unwrap();
    eventually("the apply is under way", || signs.path().join("begun").exists()).await;
    launcher.stop(&handle, "a test").await.unwrap();
    until_stopped(&launcher, &handle).await;
    let told = fake.told();
    assert_eq!(told.failed.as_ref().map(|failed| failed.kind), Some(FailureKind::Cancelled));
    assert!(told.lock.is_none() && !told.states.is_empty());
}

#[tokio::test]
async fn an_executor_that_does_not_react_is_killed_and_nothing_of_it_stays() {
    let signs = open_directory();
    let world = ExecutorFixture::with(&[("main.tf", &waiting_stack(signs.path()))]);
    let fake = world.approve(&world.run().await);
    let launcher = launcher(&world).with_stop_grace(Duration::from_secs(2));
    let handle = launcher.launch(&request(&world, &fake)).await.unwrap();
    eventually("the apply is under way", || signs.path().join("begun").exists()).await;
    let pid = handle.split(':').next().unwrap().parse().unwrap();
    nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::Signal::SIGSTOP).unwrap();
    launcher.stop(&handle, "a test").await.unwrap();
    assert!(until_stopped(&launcher, &handle).await.contains("signal"));
    let mark = signs.path().display().to_string();
    eventually("its child is gone", || !is_named_by_a_process(&mark)).await;
}

#[tokio::test]
async fn a_killed_executor_leaves_no_file_with_a_secret_whoever_notices_it() {
    for is_watched in [true, false] {
        let signs = open_directory();
        let mut world = ExecutorFixture::with(&[("main.tf", &waiting_stack(signs.path()))]);
        world.secret("planted", "hunter2-in-a-file");
        let fake = world.approve(&world.run().await);
        let (mut watching, next) = (launcher(&world), launcher(&world));
        let handle = watching.launch(&request(&world, &fake)).await.unwrap();
        eventually("the apply is under way", || signs.path().join("begun").exists()).await;
        let attempt = world.scratch("executors").join(format!("{}-7", world.bundle.task_id));
        let place = std::fs::read_to_string(attempt.join("work-place")).map(std::path::PathBuf::from);
        let place = place.unwrap_or_else(|_| attempt.join("work"));
        assert!(place.is_dir() && std::fs::read_dir(&place).unwrap().count() > 0, "it works there");
        let pid = handle.split(':').next().unwrap().parse().unwrap();
        if !is_watched {
            // As if whoever launched it had died with it.
            watching = launcher(&world);
        }
        nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::Signal::SIGKILL).unwrap();
        if is_watched {
            until_stopped(&watching, &handle).await;
        } else {
            eventually("it is gone", || next.running().is_empty()).await;
            next.tidy();
        }
        eventually("its files are gone", || !place.exists()).await;
        eventually("its empty spool is gone", || !attempt.join("unsaved-state").exists()).await;
    }
}

#[tokio::test]
async fn unsaved_state_outlives_an_executor_that_is_killed_or_gives_up() {
    for (is_killed, file) in [(true, "state-1.json"), (false, "errored.tfstate")] {
        let signs = open_directory();
        let world = ExecutorFixture::with(&[("main.tf", &waiting_stack(signs.path()))]);
        let fake = world.approve(&world.run().await);
        let (watching, restarted) = (launcher(&world), launcher(&world));
        let handle = watching.launch(&request(&world, &fake)).await.unwrap();
        let spool = world.scratch("executors").join(format!("{}-7/unsaved-state", world.bundle.task_id));
        eventually("the apply is under way", || signs.path().join("begun").exists()).await;
        if is_killed {
            fake.is_away.store(true, Ordering::SeqCst);
            std::fs::write(signs.path().join("go"), "").unwrap();
            eventually("the state is spooled", || spool.join(file).exists()).await;
            let pid = nix::unistd::Pid::from_raw(handle.split(':').next().unwrap().parse().unwrap());
            nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGKILL).unwrap();
        } else {
            fake.refuses_states.store(true, Ordering::SeqCst);
            fake.is_lease_lost.store(true, Ordering::SeqCst);
            std::fs::write(signs.path().join("go"), "").unwrap();
        }
        for one in [watching, restarted] {
            let reason = until_stopped(&one, &handle).await;
            assert!(reason.ends_with(spool.to_str().unwrap()), "{reason}");
            one.tidy();
        }
        assert!(std::fs::read_to_string(spool.join(file)).unwrap().contains("terraform_data"));
        assert_eq!(spool.metadata().unwrap().mode() & 0o077, 0);
    }
}

#[tokio::test]
async fn a_missing_program_is_refused_for_good() {
    let world = ExecutorFixture::with(&[]);
    let fake = FakeCallback::start(world.bundle.clone()).await;
    let launcher = LocalLauncher::new("/absent/executor-task".into(), world.scratch("executors"), Vec::new());
    let refused = launcher.launch(&request(&world, &fake)).await;
    assert!(matches!(refused, Err(LaunchError::Refused(_))), "{refused:?}");
}
