//! The archive of the plan's working directory, and the path at which it is restored.

use std::io::Read as _;

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::RunCommand;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_test_support::git::git;
use plumbline_test_support::polling::eventually;

const STACK: &str = "resource \"terraform_data\" \"one\" { input = file(\"content.txt\") }\n";

fn error_of(finished: &Finished) -> String {
    let told = finished.fake.told();
    assert!(!told.apply_begun && told.states.is_empty());
    told.failed.clone().expect("a report").error
}

fn with_hook(hook: &str) -> ExecutorFixture {
    let configuration = format!("hooks:\n  pre_plan:\n    - {hook}\n");
    ExecutorFixture::with(&[("main.tf", STACK), ("content.txt", "text"), ("plumbline.yaml", &configuration)])
}

#[tokio::test]
async fn the_archive_has_generated_files_but_no_provider_and_no_secret() {
    let mut world = with_hook(
        "mkdir -p .terraform/providers; echo pro''vider-binary > .terraform/providers/p; echo ge''nerated > g",
    );
    world.commit(&[("variables.tf", "variable \"word\" {}\n")]);
    world.secret("word", "a-secret-variable");
    world.bundle.environment.insert("AWS_SECRET_ACCESS_KEY".into(), "a-cloud-credential".into());
    world.bundle.run_password = "a-state-password".into();
    let planned = world.run().await;

    let archive = planned.fake.told().artifacts["working_directory"].clone();
    let mut content = Vec::new();
    flate2::read::GzDecoder::new(&archive[..]).read_to_end(&mut content).unwrap();
    let content = String::from_utf8_lossy(&content);
    assert!(content.contains("generated\n"));
    for absent in
        ["provider-binary", "a-secret-variable", "a-cloud-credential", "a-state-password", "run-token"]
    {
        assert!(!content.contains(absent), "{absent}");
    }
}

#[tokio::test]
async fn a_replaced_or_damaged_archive_applies_nothing() {
    let world = with_hook("'true'");
    let planned = world.run().await;
    let whole = planned.fake.told().objects["working_directory"].clone();
    let cut = whole.slice(..whole.len() / 2);
    planned.fake.told().objects.insert("working_directory".into(), cut.clone());
    let error = error_of(&world.apply(&planned).await);
    assert!(error.contains("working_directory differs from the approved artifact"), "{error}");

    planned.fake.told().plan_done.as_mut().unwrap().working_directory_sha256 = Some(Sha256Digest::of(&cut));
    let error = error_of(&world.apply(&planned).await);
    assert!(error.contains("cannot be restored") && error.contains("start a new run"), "{error}");
}

#[tokio::test]
async fn an_oversized_checkout_and_a_generated_link_out_of_it_fail_the_plan() {
    for (hook, wanted) in [
        (
            "truncate -s 5G huge.img",
            "the limit is 4 GiB, or 1 GiB compressed, and its largest file is huge.img",
        ),
        ("ln -s \"$HOME\" home", "home links to a path outside the repository"),
    ] {
        let error = error_of(&with_hook(hook).run().await);
        assert!(error.contains(wanted), "{error}");
    }
}

/// The first run stops in its hook until the second has ended or says that it waits.
async fn overlap(adjust: impl FnOnce(&mut ExecutorFixture)) -> String {
    let signs = open_directory();
    let hook =
        "pwd -P; if grep -q text content.txt; then touch S/begun; until [ -e S/go ]; do sleep 0.05; done; fi";
    let mut world = with_hook(&format!("'{}'", hook.replace("S/", &format!("{}/", signs.path().display()))));
    world.bundle.command = RunCommand::Plan;
    git(&world.repo(), &["checkout", "-q", "-b", "other"]);
    world.commit(&[("content.txt", "other")]);
    adjust(&mut world);
    let first = world.start().await;
    eventually("the first run is in its hook", || signs.path().join("begun").exists()).await;
    world.bundle.run_id = uuid::Uuid::now_v7().into();
    world.bundle.source.branch = "other".into();
    let second = world.start().await;
    let has_met =
        |fake: &FakeCallback| fake.all_logs().contains("Waiting for") || fake.told().plan_done.is_some();
    second.until("the second run has ended or waits", has_met).await;
    std::fs::write(signs.path().join("go"), "").unwrap();

    let (first, second) = (first.finish().await.fake, second.finish().await.fake);
    assert_eq!(first.log_of("Before Plan"), second.log_of("Before Plan"), "one path");
    assert!(first.log_of("Terraform Plan").contains("\"text\""), "{}", first.all_logs());
    assert!(second.log_of("Terraform Plan").contains("\"other\""), "{}", second.all_logs());
    second.log_of("Git Clone")
}

#[tokio::test]
async fn overlapping_runs_have_one_path_and_their_own_files() {
    let is_root = nix::unistd::geteuid().is_root();
    let may_mount = |user: &str| {
        let command =
            format!("{user} unshare --user --map-current-user --mount --keep-caps mount --rbind /tmp /tmp");
        std::process::Command::new("sh").args(["-c", &command]).output().unwrap().status.success()
    };
    assert_eq!(overlap(|_| {}).await.contains("Waiting for"), !may_mount(""));
    if is_root {
        let waited = overlap(|world| world.run_as(65_534)).await.contains("Waiting for");
        assert_eq!(waited, !may_mount("setpriv --reuid=65534 --regid=65534 --clear-groups"));
    }
    let without = overlap(|world| world.environment.push(("PLUMBLINE_ISOLATION".into(), "off".into()))).await;
    assert!(without.contains("Waiting for another run of this workspace"), "{without}");
}

#[tokio::test]
async fn large_files_are_fetched_with_git_lfs_unless_they_are_excluded() {
    if !std::process::Command::new("git").args(["lfs", "version"]).output().unwrap().status.success() {
        eprintln!("SKIP: git-lfs is not installed");
        return;
    }
    let world = ExecutorFixture::with(&[("main.tf", STACK)]);
    git(&world.repo(), &["lfs", "install", "--local"]);
    git(&world.repo(), &["lfs", "track", "*.txt"]);
    let excluded = (".lfsconfig", "[lfs]\nfetchexclude = unused.txt\n");
    world.commit(&[("content.txt", "large-content"), ("unused.txt", "other"), excluded]);
    assert!(git(&world.repo(), &["show", "HEAD:content.txt"]).starts_with("version "));

    let planned = world.run().await;

    assert!(
        planned.fake.log_of("Terraform Plan").contains("\"large-content\""),
        "{}",
        planned.fake.all_logs()
    );
    assert!(planned.fake.log_of("Git Clone").contains("Warning: unused.txt: excluded by .lfsconfig"));
    assert!(world.apply(&planned).await.fake.told().apply_done);
}
