//! Claims that stay pending, and Jobs that expire.

use plumbline_test_support::executor::helm::world::helms;
use serde_json::Value;

use super::assert_contains;
use crate::executor::helm::world::HelmFixture;

const HOOK: &str = r#"
apiVersion: batch/v1
kind: Job
metadata: {name: after-{{ .Release.Revision }}, annotations: {helm.sh/hook: "post-install,post-upgrade"}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: m, image: "tool:1"}]}}}
"#;
const RING: &str = include_str!("../../../../fixtures/cases/helm/ring/chart/templates/all.yaml");

#[tokio::test(flavor = "multi_thread")]
async fn a_pending_claim_of_a_cron_job_blocks_neither_the_install_nor_a_rollback_and_hooks_still_wait() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        // Without its StatefulSet, whose stuck pod no rollback would replace.
        let backup = &RING[RING.find("{{- if .Values.backup }}").unwrap()..];
        shop.world.commit(&[
            ("chart/templates/backup.yaml", backup),
            ("chart/templates/hook.yaml", HOOK),
            ("prod.yaml", "{ tag: v1, backup: true }"),
        ]);
        let log = shop.applied(&shop.plan().await).await.fake.all_logs();
        assert_contains(&log, &["Not waiting for PersistentVolumeClaim", "The cluster matches the plan."]);
        assert_eq!(shop.object("pvc", "backups")["status"]["phase"], "Pending");
        assert_eq!(shop.object("job", "after-1")["status"]["succeeded"], 1);

        shop.world.commit(&[
            ("prod.yaml", "{ tag: never-ready, backup: true }"),
            ("plumbline.yaml", &shop.read("plumbline.yaml").replace("60s", "10s")),
        ]);
        let error = failed_apply(&shop).await;
        assert!(error.contains("not ready: Deployment web") && !error.contains("backups"), "{error}");
        assert_eq!(shop.statuses(), ["superseded", "failed", "deployed"]);
        assert_eq!(shop.object("job", "after-2"), Value::Null);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_expires_at_once_decides_the_apply_and_one_without_a_result_fails_it() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["ring"]);
        // The hook keeps Helm running while the Job expires.
        shop.world.commit(&[("values.yaml", "job: fails"), ("chart/templates/hook.yaml", HOOK)]);
        assert_contains(&failed_apply(&shop).await, &["Job migrate-1: Failed=True"]);
        shop.kubectl(&["wait", "--for=delete", "job/migrate-1"]);

        shop.world.commit(&[("values.yaml", "job: works")]);
        let log = shop.applied(&shop.plan().await).await.fake.all_logs();
        assert_contains(&log, &["The cluster matches the plan."]);

        shop.world.commit(&[("values.yaml", "job: never-ready")]);
        let running = shop.start_apply(&shop.plan().await);
        running.until("the Job exists", |_| !shop.object("job", "migrate-3").is_null()).await;
        shop.kubectl(&["delete", "job/migrate-3"]);
        let error = running.finish().await.fake.told().failed.clone().expect("the apply failed").error;
        assert_contains(&error, &["Job migrate-3: result not observed"]);
    }
}

async fn failed_apply(shop: &HelmFixture) -> String {
    shop.apply(&shop.plan().await).await.fake.told().failed.clone().expect("the apply failed").error
}
