use std::os::unix::fs::PermissionsExt as _;

use plumbline_core::delivery::runs::has_changes;
use plumbline_test_support::executor::helm::world::{helms, one_helm, tool_dirs};
use plumbline_test_support::executor::world::open_directory;

use super::world::{DEPLOYMENT, HelmFixture, Plan, SETTINGS};

#[tokio::test(flavor = "multi_thread")]
async fn a_deployment_that_never_gets_ready_goes_back_to_what_it_was() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        shop.install();
        shop.world.commit(&[
            ("prod.yaml", "tag: never-ready\n"),
            ("plumbline.yaml", &SETTINGS.replace("60s", "10s")),
        ]);
        let planned = shop.plan().await;
        let applied = shop.apply(&planned).await;
        let told = applied.fake.told();
        let failed = told.failed.as_ref().expect("a report");
        assert!(failed.error.starts_with("helm upgrade failed: "), "{}", failed.error);
        let (_, waiting) = failed.error.split_once("not ready: ").expect(&failed.error);
        assert!(waiting.starts_with("Deployment web (") && waiting.contains("pod web-"), "{waiting}");
        assert!(waiting.contains("Pending, not ready"), "{waiting}");
        assert!(failed.is_state_whole && !told.apply_done);
        assert_eq!(shop.image(), "web:v1");
        assert_eq!(shop.statuses(), ["superseded", "failed", "deployed"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_release_is_a_change_even_if_every_object_is_as_it_should_be() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        shop.install();
        // Fails after it has given everything: only the release itself knows.
        assert!(
            !shop
                .helm(&[
                    "upgrade",
                    "web",
                    "chart",
                    "--values=prod.yaml",
                    "--set=tag=never-ready",
                    "--wait",
                    "--timeout=1s"
                ])
                .status
                .success()
        );
        shop.world.commit(&[("prod.yaml", "tag: never-ready\n")]);
        let plan = Plan::of(&shop.plan().await);
        plan.assert_counts([0, 0, 0]);
        assert!(plan.text.contains("status: failed -> deployed"), "{}", plan.text);
        assert!(has_changes(Some(&plan.summary)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_release_whose_helm_was_killed_is_recovered_by_the_next_apply() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        for (tag, left) in [("v1", "pending-install"), ("v2", "pending-upgrade")] {
            shop.world.commit(&[("prod.yaml", "tag: never-ready\n"), ("plumbline.yaml", SETTINGS)]);
            let planned = shop.plan().await;
            let mut running = shop.start_apply(&planned);
            running
                .until("helm is at work", |_| shop.statuses().last().is_some_and(|status| status == left))
                .await;
            running.child.kill().unwrap();
            running.child.wait().unwrap();
            assert_eq!(shop.statuses().last().map(String::as_str), Some(left));

            // It waits as long for the killed one as it may take itself.
            shop.world.commit(&[
                ("prod.yaml", &format!("tag: {tag}\n")),
                ("plumbline.yaml", &SETTINGS.replace("60s", "10s")),
            ]);
            let planned = shop.plan().await;
            let plan = Plan::of(&planned);
            assert!(plan.text.contains(&format!("status: {left} -> deployed")), "{}", plan.text);
            let applied = shop.applied(&planned).await;
            assert_eq!(applied.fake.log_of("Helm Upgrade").matches("Helm was interrupted at").count(), 1);
            assert_eq!(shop.image(), format!("web:{tag}"));
            assert_eq!(shop.statuses().last().map(String::as_str), Some("deployed"));
        }
    }
}

/// Whatever code it ends with: 2 means "there are changes" to some plugins of helm.
#[tokio::test(flavor = "multi_thread")]
async fn a_helm_that_fails_is_never_a_plan_without_changes() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm.clone());
    shop.install();
    for (command, code) in [("package", 1), ("history", 2), ("get", 1), ("upgrade", 1), ("upgrade", 2)] {
        let tools = open_directory();
        let script =
            format!("#!/bin/sh\n[ \"$1\" = {command} ] && exit {code}\nexec {} \"$@\"\n", helm.display());
        std::fs::write(tools.path().join("helm"), script).unwrap();
        std::fs::set_permissions(tools.path().join("helm"), std::fs::Permissions::from_mode(0o755)).unwrap();
        let broken = tool_dirs(&tools.path().join("helm"));
        shop.world.environment = vec![("PLUMBLINE_TOOL_DIRS".into(), broken)];
        let error = shop.refused().await;
        assert!(
            error.contains(&format!("helm {command}")) && error.contains(&format!("exit code {code}")),
            "{error}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn objects_of_somebody_else_are_named_before_anything_is_changed() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        shop.install();
        shop.world.commit(&[("plumbline.yaml", "helm: {release_name: other, chart: chart}\n")]);
        shop.world.commit(&[(
            "chart/templates/deployment.yaml",
            &DEPLOYMENT.replace("{{ .Release.Name }}", "web"),
        )]);
        let error = shop.refused().await;
        // 3 and 4 find it while they render; what they let through is found in the comparison.
        let is_named =
            error.contains("exists and cannot be imported") || error.contains("already in the cluster");
        assert!(is_named && error.contains("web"), "{error}");
    }
}
