use plumbline_core::delivery::gates::{GateKind, GateMode, GateModes, Severity, Verdict};
use plumbline_core::delivery::runs::has_changes;
use plumbline_core::formats::protocol::PolicyText;
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use serde_json::json;

use super::world::{HelmFixture, Plan};

#[tokio::test(flavor = "multi_thread")]
async fn a_release_goes_from_its_first_plan_to_its_end() {
    for helm in helms() {
        let mut shop = HelmFixture::start(helm);
        let first = shop.plan().await;
        let plan = Plan::of(&first);
        plan.assert_counts([2, 0, 0]);
        let heading = format!("{} will be installed\n", shop.address("Release", "web"));
        assert!(plan.text.starts_with(&heading), "{}", plan.text);
        plan.assert_line(&["  chart: web-1.0.0"]);
        plan.assert_line(&[&format!("  namespace: {} will be created", shop.namespace)]);
        assert!(shop.object("namespace", &shop.namespace).is_null(), "a plan changes nothing");
        let applied = shop.applied(&first).await;
        assert_eq!(shop.image(), "web:v1");

        let again = Plan::of(&shop.plan().await);
        assert!(!has_changes(Some(&again.summary)), "{}", again.text);

        shop.world.commit(&[("prod.yaml", "tag: v2\npassword: hunter3hunter3\n")]);
        let second = shop.plan().await;
        let plan = Plan::of(&second);
        plan.assert_counts([0, 2, 0]);
        let image = "spec.template.spec.containers[web].image: \"web:v1\" -> \"web:v2\"";
        let password = "data.password: \"(sensitive value)\" -> \"(sensitive value, changed)\"";
        assert!(plan.text.contains(image) && plan.text.contains(password), "{}", plan.text);
        let updated = shop.applied(&second).await;
        assert_eq!(shop.image(), "web:v2");
        for finished in [&applied, &updated] {
            let log = finished.fake.log_of("Helm Upgrade");
            assert!(log.trim_end().ends_with("The cluster matches the plan."), "{log}");
        }
        for finished in [&first, &second, &applied, &updated] {
            let told = finished.fake.told();
            let shown =
                ["plan_text", "plan_json", "plan_json_redacted"].map(|kind| told.artifacts[kind].to_vec());
            let shown = String::from_utf8(shown.concat()).unwrap();
            assert!(!shown.contains("hunter") && !shown.contains("aHVudGVy"), "{shown}");
        }

        shop.destroy();
        let end = shop.plan().await;
        let plan = Plan::of(&end);
        plan.assert_counts([0, 0, 2]);
        shop.applied(&end).await;
        assert!(shop.object("deployment", "web").is_null() && shop.statuses().is_empty());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_reviewed_is_installed_whatever_the_repository_says_by_then() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        let planned = shop.plan().await;
        shop.world.commit(&[("prod.yaml", "tag: v2\n"), ("chart/templates/deployment.yaml", "")]);
        shop.applied(&planned).await;
        assert_eq!(shop.image(), "web:v1");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_release_that_others_moved_after_the_plan_is_left_alone() {
    let Some(helm) = one_helm() else { return };
    let shop = HelmFixture::start(helm);
    shop.install();
    shop.world.commit(&[("prod.yaml", "tag: v2\n")]);
    let planned = shop.plan().await;
    shop.helm_ok(&["upgrade", "web", "chart", "--set=tag=v3"]);
    let refused = shop.apply(&planned).await;
    let told = refused.fake.told();
    let error = &told.failed.as_ref().expect("a report").error;
    assert!(
        error.contains(
            "from revision 1 (web-1.0.0, deployed) to revision 2 (web-1.0.0, deployed): plan again"
        ),
        "{error}"
    );
    assert!(!told.apply_begun);
    assert_eq!(shop.image(), "web:v3");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_others_changed_by_hand_is_shown_and_set_right() {
    for helm in helms() {
        let shop = HelmFixture::start(helm);
        shop.install();
        shop.patch("deployment", "web", &json!({ "spec": { "replicas": 5 } }));
        let planned = shop.plan().await;
        let plan = Plan::of(&planned);
        assert!(plan.text.contains("spec.replicas: 5 -> 2"), "{}", plan.text);
        assert_eq!((plan.summary.change, plan.summary.drift), (1, 1));
        shop.applied(&planned).await;
        assert_eq!(shop.object("deployment", "web")["spec"]["replicas"], 2);
    }
}

const NO_UNLIMITED: &str = "package main
import rego.v1
deny contains msg if {
  some object in input.manifests
  object.kind == \"Deployment\"
  some container in object.spec.template.spec.containers
  not container.resources.limits.memory
  msg := sprintf(\"%s has no limit\", [object.metadata.name])
}
";

#[tokio::test(flavor = "multi_thread")]
async fn policies_judge_the_rendered_objects_and_the_budget_is_not_in_the_way() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    let enforce = GateMode::Enforce;
    shop.world.bundle.gates.modes = GateModes { scan: GateMode::Off, policy: enforce, budget: enforce };
    let policy = |rego: &str| PolicyText {
        name: "limits".into(),
        version: 1,
        severity: Severity::Block,
        rego: rego.into(),
    };
    for (rego, verdict) in
        [(NO_UNLIMITED, Verdict::Violated), (&NO_UNLIMITED.replace("memory", "cpu"), Verdict::Passed)]
    {
        shop.world.bundle.gates.policies.own = vec![policy(rego)];
        let planned = shop.plan().await;
        let told = planned.fake.told();
        let gates = &told.plan_done.as_ref().unwrap().gates;
        let said = |gate: GateKind| gates.iter().find(|result| result.gate == gate).unwrap().verdict;
        assert_eq!(
            [GateKind::Scan, GateKind::Policy, GateKind::Budget].map(said),
            [Verdict::Off, verdict, Verdict::Passed],
            "{}",
            planned.fake.all_logs()
        );
    }
}
