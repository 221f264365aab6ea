//! Installing providers from a signed registry, against a control plane that has no download cache.

use std::os::unix::fs::PermissionsExt as _;

use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::RunCommand;
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::providers::{Published, local_provider_mirror};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_tests::registry::ARCHITECTURE;

use super::encryption::with_tofu;

/// Gives the next executors an empty host cache. `None` where runs cannot have their own users.
pub(crate) fn add_host_cache(world: &mut ExecutorFixture) -> Option<tempfile::TempDir> {
    if !nix::unistd::geteuid().is_root() {
        eprintln!("SKIP: only root can give a run a user of its own");
        return None;
    }
    let cache = tempfile::tempdir().unwrap();
    std::fs::set_permissions(cache.path(), std::fs::Permissions::from_mode(0o755)).unwrap();
    world.environment.push(("PLUMBLINE_HOST_CACHE".into(), cache.path().display().to_string()));
    Some(cache)
}

fn lock_of(planned: &Finished) -> String {
    let log = planned.fake.all_logs();
    let told = planned.fake.told();
    assert!(told.plan_done.is_some(), "{log}");
    String::from_utf8(told.artifacts["lock_file"].to_vec()).unwrap()
}

#[tokio::test]
async fn a_plan_from_the_host_cache_applies_on_a_host_with_an_empty_cache() {
    let Some(published) = Published::start().await else { return };
    let mut world = published.world();
    let Some(_cache) = add_host_cache(&mut world) else { return };
    let cold = lock_of(&world.run().await);

    let warm = world.run().await;
    assert_eq!(lock_of(&warm), cold, "an approval must carry over");
    assert_eq!(published.registry.provider_bytes(), published.size_bytes, "{}", world.executor_log());
    let _empty = add_host_cache(&mut world);
    let applied = world.apply(&warm).await.fake;

    let log = applied.all_logs();
    assert!(applied.told().apply_done, "{log}");
    assert_eq!(published.registry.provider_bytes(), 2 * published.size_bytes);
}

#[tokio::test]
async fn the_lock_file_decides_whether_the_host_cache_is_used() {
    let Some(published) = Published::start().await else { return };
    let mut world = published.world();
    let Some(_cache) = add_host_cache(&mut world) else { return };
    let complete = lock_of(&world.run().await);
    let only_zh: String = complete.split_inclusive('\n').filter(|line| !line.contains("h1:")).collect();
    let only_h1: String = complete.split_inclusive('\n').filter(|line| !line.contains("zh:")).collect();

    for lock in [&complete, &only_zh, &only_h1] {
        world.commit(&[(".terraform.lock.hcl", lock.as_str())]);
        assert_eq!(lock_of(&world.run().await), complete);
        assert_eq!(published.registry.provider_bytes(), published.size_bytes);
    }
    let other = only_zh.replace(&published.sha256.to_string(), &"0".repeat(64));
    world.commit(&[(".terraform.lock.hcl", other.as_str())]);
    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("a provider does not match"), "{error}");
}

#[tokio::test]
async fn the_host_cache_serves_neither_an_unsigned_nor_a_replaced_package() {
    let Some(published) = Published::start().await else { return };
    let mut world = published.world();
    let Some(cache) = add_host_cache(&mut world) else { return };
    let sums = published.registry.file("archive.sums");
    let signed = std::fs::read(&sums).unwrap();
    published.break_signature();
    world.run().await;
    assert_eq!(std::fs::read_dir(cache.path()).unwrap().count(), 0);
    std::fs::write(sums, signed).unwrap();
    lock_of(&world.run().await);

    std::fs::remove_file(published.registry.file("archive.sums.sig")).unwrap();
    let replaced = published.registry.publish("archive", &published.program, 1).unwrap();

    let error = world.run().await.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("the next attempt uses the registry"), "{error}");
    assert!(lock_of(&world.run().await).contains(&format!("zh:{replaced}")));
}

#[tokio::test]
async fn show_skips_the_hash_only_of_a_provider_that_the_run_cannot_modify() {
    for (mode, is_skipped) in [(0o755, true), (0o777, false)] {
        let lock = "provider \"r.test/a/b\" {\n  version = \"1.0.0\"\n}\n";
        let mut world = ExecutorFixture::with(&[("main.tf", ""), (".terraform.lock.hcl", lock)]);
        let Some(root) = add_host_cache(&mut world) else { return };
        let program = fake_tool::install(
            root.path(),
            &format!("r.test/a/b/1.0.0/linux_{ARCHITECTURE}"),
            "provider",
            "",
        );
        std::fs::set_permissions(program, std::fs::Permissions::from_mode(mode)).unwrap();
        let path = root.path().display().to_string();
        let first = format!(
            "[ $1 = init ] && mkdir -p .terraform && ln -s {path} .terraform/providers; grep dev_overrides $TF_CLI_CONFIG_FILE >&2"
        );
        let script = fake_tool::script_that_says(&first, "1.99.0", r#"echo plan > "$out""#);
        fake_tool::install(root.path(), "1.99.0", "terraform", &script);
        world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), path));
        world.bundle.command = RunCommand::Plan;

        let planned = world.run().await;

        lock_of(&planned);
        let skips =
            [names::PLAN, names::DERIVE].map(|step| planned.fake.log_of(step).contains("dev_overrides"));
        assert_eq!(skips, [false, is_skipped]);
    }
}

#[tokio::test]
async fn the_lock_file_is_the_same_with_the_provider_cache_on_and_off() {
    let Some(published) = Published::start().await else { return };
    let mut world = published.world();

    let on = world.run().await.fake;
    assert!(on.told().plan_done.is_some(), "{}", on.all_logs());
    assert_eq!(published.registry.provider_bytes(), published.size_bytes);
    world.environment.push(("PLUMBLINE_PROVIDER_CACHE".into(), "off".into()));
    let off = world.run().await.fake;

    let [on, off] =
        [on, off].map(|fake| String::from_utf8(fake.told().artifacts["lock_file"].to_vec()).unwrap());
    assert!(on.contains(&format!("zh:{}", published.sha256)), "{on}");
    assert_eq!(on, off);
}

#[tokio::test]
async fn terraform_rejects_a_bad_signature_and_a_wrong_archive() {
    let Some(published) = Published::start().await else { return };
    let world = published.world();
    let (sums, registry) = (published.registry.file("archive.sums"), &published.registry);
    let signed = std::fs::read(&sums).unwrap();

    published.break_signature();
    let unsigned = world.run().await.fake;
    std::fs::write(sums, signed).unwrap();
    std::fs::copy(registry.file("module.zip"), registry.file("archive.zip")).unwrap();
    let replaced = world.run().await.fake;

    for (fake, reason) in [(unsigned, "invalid signature"), (replaced, "incorrect checksum")] {
        let log = Vec::from_iter(fake.log_of(names::INIT).split_whitespace()).join(" ");
        assert!(fake.told().failed.is_some() && log.contains(reason), "{log}");
    }
}

#[tokio::test]
async fn a_provider_in_the_operators_mirror_is_not_downloaded() {
    let Some(published) = Published::start().await else { return };
    let mirror = open_directory();
    let package =
        mirror.path().join(format!("registry.terraform.io/acme/archive/1.0.0/linux_{ARCHITECTURE}"));
    std::fs::create_dir_all(&package).unwrap();
    std::fs::copy(&published.program, package.join("terraform-provider-archive_v1.0.0")).unwrap();
    let mut world = published.world();
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.path().display().to_string()));

    let fake = world.run().await.fake;

    assert!(fake.told().plan_done.is_some(), "{}", fake.all_logs());
    assert_eq!(published.registry.provider_bytes(), 0);
}

#[tokio::test]
async fn an_apply_refuses_a_provider_that_changed_since_the_plan() {
    let Some(published) = Published::start().await else { return };
    let world = published.world();
    let planned = world.run().await;
    std::fs::remove_file(published.registry.file("archive.sums.sig")).unwrap();
    published.registry.publish("archive", "/bin/true".as_ref(), 0).unwrap();

    let error = world.apply(&planned).await.fake.told().failed.clone().expect("a report").error;

    assert!(error.contains("a provider changed since the plan"), "{error}");
}

#[tokio::test]
async fn opentofu_applies_with_a_provider_of_terraforms_registry() {
    let code = "terraform {\nrequired_providers {\nlocal = { source = \"registry.terraform.io/hashicorp/local\" }\n}\n}\n\
                resource \"local_file\" \"it\" {\nfilename = \"it\"\ncontent = \"\"\n}\n";
    let (Some(mirror), Some(mut world)) = (local_provider_mirror(), with_tofu(&[("main.tf", code)])) else {
        return;
    };
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.path().display().to_string()));
    let fake = world.approve(&world.run().await);
    fake.bundle.lock().unwrap().tool.name = "tofu".into();

    let applied = world.start_against(fake).finish().await.fake;

    assert!(applied.told().apply_done, "{}", applied.all_logs());
}
