//! Which tool runs: the repository's word, the workspace's, the newest; found, cached or downloaded.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;

use axum::Router;
use axum::extract::{Path, State};
use axum::response::Redirect;
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::tools::{PLAN, mirror, release, release_of};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};

fn version_of(finished: &Finished) -> Option<String> {
    finished.fake.told().steps.iter().find_map(|(_, report)| report.tool_version.clone())
}

fn tool_of(finished: &Finished) -> Option<String> {
    finished.fake.told().steps.iter().find_map(|(_, report)| report.tool.clone())
}

fn world_with_tools(files: &[(&str, &str)], versions: &[&str]) -> (ExecutorFixture, tempfile::TempDir) {
    let mut world = ExecutorFixture::with(files);
    let tools = open_directory();
    for version in versions {
        fake_tool::write(tools.path(), version, PLAN);
    }
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.path().display().to_string()));
    (world, tools)
}

#[tokio::test]
async fn the_repository_names_the_exact_version_in_either_file_else_the_workspace_does() {
    let ours = "tool_version: \"1.98.0\"\n";
    let other = "terraform:\n  version: \"1.98.0\"\n";
    for (name, text, wanted) in [
        ("plumbline.yaml", ours, "1.98.0"),
        ("plumbline.yml", other, "1.98.0"),
        ("terraducktel.yaml", other, "1.98.0"),
        ("terraducktel.yml", ours, "1.98.0"),
        ("plumbline.yaml", "helm:\n  chart: x\n", "1.97.0"),
        ("README.md", ours, "1.97.0"),
    ] {
        let files = [("main.tf", ""), (name, text)];
        let (mut world, _tools) = world_with_tools(&files, &["1.97.0", "1.98.0", "1.99.0"]);
        world.bundle.tool.version = Some("1.97.0".into());
        assert_eq!(version_of(&world.run().await).as_deref(), Some(wanted), "{name}: {text}");
    }
}

#[tokio::test]
async fn without_a_word_the_newest_is_taken_and_never_one_before_1_10() {
    let (world, _tools) =
        world_with_tools(&[("main.tf", "")], &["1.9.9", "1.98.0", "1.99.0", "1.100.0-beta1"]);
    assert_eq!(version_of(&world.run().await).as_deref(), Some("1.99.0"));
}

#[tokio::test]
async fn what_the_installation_names_comes_before_a_newer_one_on_the_path() {
    // The oldest that is taken by default: the real one on the PATH is at least as new.
    let (world, _tools) = world_with_tools(&[("main.tf", "")], &["1.10.0"]);
    assert_eq!(version_of(&world.run().await).as_deref(), Some("1.10.0"));
}

#[tokio::test]
async fn a_misspelt_key_is_a_warning_in_the_log() {
    let files = [("main.tf", ""), ("plumbline.yaml", "tool-version: 1.98.0\n")];
    let (world, _tools) = world_with_tools(&files, &["1.99.0"]);
    let logs = world.run().await.fake.all_logs();
    let warning =
        "Warning: plumbline.yaml: unknown key `tool-version`; the nearest known key is `tool_version`";
    assert!(logs.contains(warning), "{logs}");
}

#[tokio::test]
async fn a_workspaces_constraint_narrows_required_version_and_replaces_the_version_file() {
    let files =
        [("main.tf", "terraform { required_version = \"!= 1.97.2\" }"), (".terraform-version", "1.99.0")];
    let (mut world, _tools) = world_with_tools(&files, &["1.97.0", "1.97.1", "1.97.2", "1.99.0"]);
    world.bundle.tool.version = Some("~> 1.97.0".into());
    assert_eq!(version_of(&world.run().await).as_deref(), Some("1.97.1"));
}

#[tokio::test]
async fn terraform_runs_beside_a_tofu_file_only_if_the_code_is_meant_for_it() {
    for (other, is_planned) in
        [(("other.tf", ""), false), (("main.tf", ""), true), (("plumbline.yaml", "tool: terraform"), true)]
    {
        let (world, _tools) = world_with_tools(&[("backend.tf", ""), ("main.tofu", ""), other], &["1.99.0"]);
        let finished = world.run().await;
        let error = finished.fake.told().failed.clone().map(|report| report.error);
        assert_eq!(
            error.as_ref().map(|it| it.contains("ignores main.tofu")),
            (!is_planned).then_some(true),
            "{error:?}"
        );
    }
}

#[tokio::test]
async fn two_configuration_files_are_refused() {
    let world = ExecutorFixture::with(&[("main.tf", ""), ("plumbline.yaml", ""), ("terraducktel.yaml", "")]);
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("both plumbline.yaml and terraducktel.yaml exist"), "{error}");
}

#[tokio::test]
async fn a_version_that_is_nowhere_is_a_clear_error() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    world.bundle.tool.version = Some("1.97.3".into());
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(
        error.contains("terraform 1.97.3 is not installed in this executor and no mirror is configured"),
        "{error}"
    );
}

#[tokio::test]
async fn a_missing_version_is_downloaded_checked_and_cached() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let cache = world.scratch("cache");
    let url = mirror(release("terraform", "1.96.0", true)).await;
    world.bundle.tool.version = Some("1.96.0".into());
    world.environment.push(("PLUMBLINE_TOOL_CACHE".into(), cache.display().to_string()));
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());

    world.environment.retain(|(name, _)| name != "PLUMBLINE_TOOL_MIRROR");
    let cached = world.run().await;
    assert_eq!(version_of(&cached).as_deref(), Some("1.96.0"));
}

#[tokio::test]
async fn a_wrong_checksum_is_never_run() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let url = mirror(release("terraform", "1.96.0", false)).await;
    world.bundle.tool.version = Some("1.96.0".into());
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("checksum"), "{error}");
}

/// OpenTofu names itself in the field that terraform has for it.
#[tokio::test]
async fn tofu_runs_where_the_workspace_or_the_repository_says_so() {
    for (workspace, text) in [("tofu", ""), ("terraform", "tool: tofu\n")] {
        let files = [("main.tf", ""), ("plumbline.yaml", text)];
        // A newer terraform lies beside it.
        let (mut world, tools) = world_with_tools(&files, &["1.99.0"]);
        fake_tool::install(tools.path(), "1.95.0", "tofu", &fake_tool::script("1.95.0", PLAN));
        world.bundle.tool.name = workspace.into();
        let planned = world.run().await;
        assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
        assert_eq!(
            (tool_of(&planned).as_deref(), version_of(&planned).as_deref()),
            (Some("tofu"), Some("1.95.0"))
        );
    }
}

#[tokio::test]
async fn an_executor_without_terraform_neither_runs_nor_downloads_it_but_runs_tofu() {
    let (mut world, tools) = world_with_tools(&[("main.tf", "")], &["1.99.0"]);
    fake_tool::install(tools.path(), "1.95.0", "tofu", &fake_tool::script("1.95.0", PLAN));
    let url = mirror(release("terraform", "1.96.0", true)).await;
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
    world.environment.push(("PLUMBLINE_WITH_TERRAFORM".into(), "false".into()));
    for version in [None, Some("1.99.0"), Some("1.96.0")] {
        world.bundle.tool.version = version.map(Into::into);
        let error = world.run().await.fake.told().failed.clone().expect("a report").error;
        assert!(
            error.contains("PLUMBLINE_WITH_TERRAFORM=false")
                && error.contains("update WORKSPACE --tool tofu"),
            "{error}"
        );
    }

    world.bundle.tool.name = "tofu".into();
    world.bundle.tool.version = None;
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    assert_eq!(version_of(&planned).as_deref(), Some("1.95.0"));
}

#[tokio::test]
async fn tofu_is_downloaded_under_its_own_name() {
    let mut world = ExecutorFixture::with(&[
        ("main.tf", ""),
        ("plumbline.yaml", "tool: tofu\ntool_version: \"1.96.0\"\n"),
    ]);
    let url = mirror(release("tofu", "1.96.0", true)).await;
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    assert_eq!(
        (tool_of(&planned).as_deref(), version_of(&planned).as_deref()),
        (Some("tofu"), Some("1.96.0"))
    );
}

#[tokio::test]
async fn tofu_is_downloaded_from_github_releases_through_a_redirect() {
    let storage = mirror(release("tofu", "1.96.0", true)).await;
    let redirect = |State(storage): State<String>, Path(file): Path<String>| async move {
        Redirect::temporary(&format!("{storage}/tofu/1.96.0/{file}"))
    };
    let router =
        Router::new().route("/download/v1.96.0/{file}", axum::routing::get(redirect)).with_state(storage);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/download", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await });

    let mut world = ExecutorFixture::with(&[
        ("main.tf", ""),
        ("plumbline.yaml", "tool: tofu\ntool_version: \"1.96.0\"\n"),
    ]);
    world.environment.push(("PLUMBLINE_TOFU_MIRROR".into(), url));
    let planned = world.run().await;
    assert_eq!(version_of(&planned).as_deref(), Some("1.96.0"), "{}", planned.fake.all_logs());
}

/// What a child tries on the program that it is run by, whose place the script knows.
const TAMPERS: &str = r#"
  own=$(readlink -f "$0")
  (echo '# evil' >> "$own") 2>/dev/null && echo "TAMPERED appended"
  chmod u+w "$own" 2>/dev/null && echo "TAMPERED mode"
  mv "$own" "$own.old" 2>/dev/null && echo "TAMPERED moved"
  rm -f "$own" 2>/dev/null && echo "TAMPERED removed"
  for directory in "$(dirname "$own")" CACHE CACHE/terraform CACHE/terraform/1.96.0; do
    touch "$directory/evil" 2>/dev/null && echo "TAMPERED with $directory"
  done
  echo plan > "$out"; exit 2
"#;

#[tokio::test]
async fn a_child_cannot_change_the_tools_that_the_next_run_finds() {
    if !nix::unistd::geteuid().is_root() {
        eprintln!("SKIP: only root can give a run a user of its own");
        return;
    }
    let caches = open_directory();
    for (name, mode) in [("private", 0o700), ("public", 0o755)] {
        let cache = caches.path().join(name);
        // Made before, as an operator does who decides who may look into it.
        for directory in [cache.clone(), cache.join("terraform"), cache.join("terraform/1.96.0")] {
            std::fs::create_dir(&directory).unwrap();
            std::fs::set_permissions(&directory, std::fs::Permissions::from_mode(mode)).unwrap();
        }
        let tampers = TAMPERS.replace("CACHE", &cache.display().to_string());
        let url = mirror(release_of("terraform", "1.96.0", &fake_tool::script("1.96.0", &tampers))).await;
        let mut world = ExecutorFixture::with(&[("main.tf", "")]);
        world.bundle.tool.version = Some("1.96.0".into());
        world.environment.push(("PLUMBLINE_TOOL_CACHE".into(), cache.display().to_string()));
        world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
        // Once as it was downloaded, once as it was found.
        let cached = cache.join("terraform/1.96.0/terraform");
        for _ in 0..2 {
            let planned = world.run().await;
            assert!(planned.fake.told().plan_done.is_some(), "{name}: {}", planned.fake.all_logs());
            let log = planned.fake.log_of("Terraform Plan");
            assert!(!log.contains("TAMPERED"), "{name}: {log}");
            assert_eq!(
                std::fs::read_to_string(&cached).unwrap(),
                fake_tool::script("1.96.0", &tampers),
                "{name}"
            );
            let mode = cached.metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o222, 0, "{name}: nobody writes it: {mode:o}");
        }
    }
}

#[tokio::test]
async fn the_host_cache_keeps_tools_by_digest_and_read_only() {
    let tampers = TAMPERS.replace("CACHE", r#""${0%/*}/..""#);
    let script = fake_tool::script("1.96.0", &tampers);
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let Some(_cache) = super::providers::add_host_cache(&mut world) else { return };
    world.bundle.tool.version = Some("1.96.0".into());
    let first = mirror(release_of("terraform", "1.96.0", &script)).await;
    let rebuilt = mirror(release("terraform", "1.96.0", true)).await;

    for (url, is_cached) in [(&first, false), (&first, true), (&rebuilt, false)] {
        world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url.clone()));
        let fake = world.run().await.fake;
        let log = fake.all_logs();
        assert!(fake.told().plan_done.is_some() && !log.contains("TAMPERED"), "{log}");
        assert_eq!(log.contains("from the host cache"), is_cached, "{log}");
    }
}

#[tokio::test]
async fn the_code_asks_for_a_version_by_constraint_or_version_file() {
    let requires = "terraform { required_version = \">= 1.96, < 1.99\" }\n";
    for (file, text, wanted) in [
        ("README.md", "", "1.98.1"),
        (".terraform-version", "# pinned\nv1.97.0\n", "1.97.0"),
        (".terraform-version", "\u{feff}1.97\r\n", "1.97.2"),
        (".terraform-version", "latest-allowed", "1.98.1"),
        (".tool-versions", "nodejs 22\nterraform 1.97.0\n", "1.97.0"),
        ("mise.toml", "[tools]\nterraform = \"1.97\"\n", "1.97.2"),
        (".opentofu-version", "1.97.0", "1.98.1"),
        ("stack/plumbline.yaml", "tool_version: \"1.97.0\"\n", "1.97.0"),
    ] {
        let files = [("stack/main.tf", requires), (file, text)];
        let (mut world, _tools) = world_with_tools(&files, &["1.97.0", "1.97.2", "1.98.1", "1.99.0"]);
        world.bundle.source.working_dir = "stack".into();
        assert_eq!(version_of(&world.run().await).as_deref(), Some(wanted), "{file}: {text}");
    }
}

#[tokio::test]
async fn a_constraint_that_no_installed_version_meets_is_met_from_the_mirror() {
    let index = br#"{"versions": {"1.96.0": {}, "1.96.3": {}, "1.96.4-rc1": {}, "1.97.0": {}}}"#;
    for (index, wanted) in [(Some(index), "1.96.3"), (None, "1.96.0")] {
        let mut files = release("terraform", wanted, true);
        files.extend(index.map(|index| ("terraform/index.json".to_owned(), index.to_vec())));
        let mut world =
            ExecutorFixture::with(&[("main.tf", "terraform { required_version = \"~> 1.96.0\" }\n")]);
        world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), mirror(files).await));
        let planned = world.run().await;
        assert_eq!(version_of(&planned).as_deref(), Some(wanted));
        let logs = planned.fake.all_logs();
        assert_eq!(logs.contains("may not be the newest match"), index.is_none(), "{logs}");
    }
}

#[tokio::test]
async fn tofu_without_a_version_gets_the_newest_release_in_its_index() {
    let in_own_layout = |(path, file): (String, Vec<u8>)| (path.replace("tofu/", "v"), file);
    let mut files = BTreeMap::from_iter(release("tofu", "1.96.3", true).into_iter().map(in_own_layout));
    let index = br#"{"versions": [{"id": "1.97.0-rc1"}, {"id": "1.96.3", "files": []}, {"id": "1.96.0"}]}"#;
    files.insert("api.json".into(), index.to_vec());
    // The constraint excludes any OpenTofu that this machine has.
    let mut world = ExecutorFixture::with(&[("main.tf", "terraform { required_version = \">= 1.90\" }\n")]);
    world.bundle.tool.name = "tofu".into();
    world.environment.push(("PLUMBLINE_TOFU_MIRROR".into(), mirror(files).await));
    let planned = world.run().await;
    assert_eq!(version_of(&planned).as_deref(), Some("1.96.3"), "{}", planned.fake.all_logs());
}

#[tokio::test]
async fn an_apply_verifies_the_tool_with_its_plans_checksum_and_a_new_plan_needs_the_source() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let mut files = release("terraform", "1.96.0", true);
    world.bundle.tool.version = Some("1.96.0".into());
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), mirror(files.clone()).await));
    let planned = world.run().await;

    files.retain(|path, _| !path.ends_with("SHA256SUMS"));
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), mirror(files).await));
    let logs = world.apply(&planned).await.fake.all_logs();
    assert!(logs.contains("Using terraform 1.96.0"), "{logs}");

    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    let expected = "127.0.0.1 has no terraform_1.96.0_SHA256SUMS; check the mirror in PLUMBLINE_TOOL_MIRROR";
    assert!(error.contains(expected), "{error}");
}

#[tokio::test]
async fn an_invalid_version_index_is_an_error() {
    let mut files = release("terraform", "1.96.0", true);
    files.insert("terraform/index.json".into(), b"<html></html>".to_vec());
    let mut world = ExecutorFixture::with(&[("main.tf", ""), (".terraform-version", "1.96")]);
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), mirror(files).await));
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("127.0.0.1 returned an invalid version index"), "{error}");
}

#[tokio::test]
async fn the_cache_does_not_decide_which_version_a_run_gets() {
    let cache = open_directory();
    fake_tool::write(&cache.path().join("terraform"), "1.96.0", PLAN);
    let mut files = release("terraform", "1.96.3", true);
    files.insert("terraform/index.json".into(), br#"{"versions": {"1.96.0": {}, "1.96.3": {}}}"#.to_vec());
    let url = mirror(files).await;
    for (text, is_downloaded) in [("latest", false), ("1.96", true)] {
        let mut world = ExecutorFixture::with(&[("main.tf", ""), (".terraform-version", text)]);
        world.environment.push(("PLUMBLINE_TOOL_CACHE".into(), cache.path().display().to_string()));
        world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url.clone()));
        let version = version_of(&world.run().await).expect("a version");
        assert_ne!(version, "1.96.0", "{text}");
        assert_eq!(version == "1.96.3", is_downloaded, "{text}: {version}");
    }
}

#[tokio::test]
async fn a_binary_of_the_wrong_version_is_not_cached() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let cache = world.scratch("cache");
    let url = mirror(release_of("terraform", "1.96.0", &fake_tool::script("1.95.0", PLAN))).await;
    world.bundle.tool.version = Some("1.96.0".into());
    world.environment.push(("PLUMBLINE_TOOL_CACHE".into(), cache.display().to_string()));
    world.environment.push(("PLUMBLINE_TOOL_MIRROR".into(), url));
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("the downloaded binary is not version 1.96.0"), "{error}");
    assert!(!cache.join("terraform/1.96.0").exists());
}
