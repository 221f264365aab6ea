//! Helm values from variables. Other variables have no effect in a Helm workspace.

use std::io::{Cursor, Read as _};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_core::formats::protocol::Variable;
use plumbline_core::formats::releases::ReleaseName;
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use plumbline_test_support::executor::world::Finished;

use super::world::{HelmFixture, Plan, SETTINGS};
use crate::executor::variables::variable;

const OBJECTS: &str = r#"
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {pin: {{ quote .Values.db.pin }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  url: "db://{{ .Values.db.pin }}@host"
  header: {{ print "user:" .Values.db.pin | b64enc }}
  typed: {{ list .Values.text .Values.count .Values.users | toJson | quote }}
"#;

/// Every log, notice and stored artifact, with the plan file unpacked.
fn outputs(finished: &Finished) -> String {
    let mut all = finished.fake.all_logs().into_bytes();
    let told = finished.fake.told();
    all.extend(serde_json::to_vec(&told.notices).unwrap());
    told.artifacts.values().for_each(|artifact| all.extend_from_slice(artifact));
    let mut package = zip::ZipArchive::new(Cursor::new(told.artifacts["plan_file"].clone())).unwrap();
    for index in 0..package.len() {
        package.by_index(index).unwrap().read_to_end(&mut all).unwrap();
    }
    String::from_utf8_lossy(&all).into_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn variables_set_chart_values_and_a_rotated_secret_is_a_change_that_no_output_reveals() {
    for helm in helms() {
        let files = [
            ("plumbline.yaml", SETTINGS),
            ("prod.yaml", "text: file\nusers: [a, b]\n"),
            ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
            ("chart/templates/objects.yaml", OBJECTS),
        ];
        let mut shop = HelmFixture::with(helm, &files);
        shop.helm_ok(&["install", "web", "chart", "--set=db.pin=canary-1", "--create-namespace"]);
        shop.world.bundle.variables = vec![
            variable("helm:count", "3", false, true),
            variable("helm:db.pin", "canary-2", true, false),
            variable("helm:text", "007", false, false),
            variable("helm:users[1]", "c", false, false),
            variable("text", "terraform", false, false),
        ];

        let planned = shop.plan().await;

        let plan = Plan::of(&planned);
        plan.assert_counts([0, 2, 0]);
        plan.assert_line(&["data.url"]);
        let shown = outputs(&planned) + &outputs(&shop.applied(&planned).await);
        for value in ["canary-1", "canary-2"] {
            for form in [value.to_owned(), STANDARD.encode(value), STANDARD.encode(format!("user:{value}"))] {
                assert!(!shown.contains(&form), "{form}: {shown}");
            }
        }
        let data = &shop.object("configmap", "web")["data"];
        assert_eq!([&data["url"], &data["typed"]], ["db://canary-2@host", r#"["007",3,["a","c"]]"#]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn variables_of_the_workspace_are_reported_as_unused_and_reach_no_hook() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    shop.world.commit(&[("plumbline.yaml", &format!("{SETTINGS}hooks:\n  pre_plan: [env]\n"))]);
    let own = |key| Variable { warn_if_unused: true, ..variable(key, "1", false, false) };
    shop.world.bundle.variables = vec![own("replicas"), variable("shared", "1", false, false)];
    shop.world.bundle.environment_variables = vec![own("HELM_DEBUG")];

    let logs = shop.plan().await.fake.all_logs();

    assert!(logs.contains("no effect in a Helm workspace (replicas, HELM_DEBUG)"), "{logs}");
    assert!(logs.contains("TF_IN_AUTOMATION=1") && !logs.contains("HELM_DEBUG=1"), "{logs}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_value_is_a_notice_if_another_workspace_applied_it_or_a_generated_secret_replaces_it() {
    const TEMPLATE: &str = "chart/templates/secret.yaml";
    let Some(helm) = one_helm() else { return };
    let secret = |filter: &str| {
        let head = "apiVersion: v1\nkind: Secret\nmetadata: {name: login}\nstringData:\n";
        [head, "  pin: {{ .Values.pin | ", filter, " | quote }}\n"].concat()
    };
    let fixed = secret("default \"unset\"");
    let files = [
        ("plumbline.yaml", SETTINGS),
        ("prod.yaml", "tag: v1\n"),
        ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
        (TEMPLATE, fixed.as_str()),
    ];
    let mut shop = HelmFixture::with(helm, &files);
    let (values, description) =
        ("--set=pin=canary-1,dsn=db://app:canary-2@host", "--description=Applied by Plumbline");
    shop.helm_ok(&["install", "web", "chart", values, description, "--create-namespace"]);
    let warns = |finished: &Finished| {
        let notices = serde_json::to_string(&finished.fake.told().notices).unwrap();
        ["dropped_values", "'helm:pin' --secret", "'helm:dsn' --secret"].map(|part| notices.contains(part))
    };

    assert_eq!(warns(&shop.plan().await), [true; 3], "another workspace applied it");

    shop.world.commit(&[(TEMPLATE, &secret("required \"no pin\""))]);
    let failed = shop.world.run().await;
    assert!(failed.fake.told().plan_done.is_none());
    assert_eq!(warns(&failed), [true; 3], "the chart cannot be rendered");

    shop.world.bundle.release = Some(ReleaseName { namespace: shop.namespace.clone(), name: "web".into() });
    shop.world.commit(&[(TEMPLATE, &fixed)]);
    assert_eq!(warns(&shop.plan().await), [false; 3], "an ordinary removal");

    shop.world.commit(&[(TEMPLATE, &secret("default (randAlphaNum 20)"))]);
    assert_eq!(warns(&shop.plan().await), [true; 3], "a generated value replaces it");
}
