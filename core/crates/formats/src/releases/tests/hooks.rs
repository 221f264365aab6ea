use serde_json::{Value, json};

use crate::plans::{Known, RiskClass, assess_plan, find_drift, read_plan, summarise};
use crate::releases::{
    Evidence, History, HookObjects, LiveRelease, Manifest, ReleaseName, ReleasePlan, SideEffects,
    WantedRelease,
};

const DEPLOYED: &str =
    r#"[{"revision":1,"updated":"2026-05-04T03:02:01Z","status":"deployed","chart":"web-1.0.0"}]"#;
const CLAIM: &str = "PersistentVolumeClaim";

fn hook(kind: &str, events: &str, policy: Option<&str>) -> Value {
    let api_version = match kind {
        "Job" => "batch/v1",
        "StatefulSet" => "apps/v1",
        "CustomResourceDefinition" => "apiextensions.k8s.io/v1",
        _ => "v1",
    };
    let mut annotations = json!({ "helm.sh/hook": events, "helm.sh/resource-policy": "keep" });
    if let Some(policy) = policy {
        annotations["helm.sh/hook-delete-policy"] = policy.into();
    }
    let metadata = json!({ "name": "data", "namespace": "team", "annotations": annotations });
    json!({ "apiVersion": api_version, "kind": kind, "metadata": metadata })
}

fn manifest(object: &Value) -> Manifest {
    Manifest::parse(object.to_string().as_bytes(), "team").unwrap()
}

/// Plans an `install`, `upgrade` or `uninstall` of a chart that is only this hook.
fn plan(operation: &str, hook: &Value, objects: &[Value], evidence: &Evidence) -> ReleasePlan {
    let (hooks, nothing, is_installed) = (manifest(hook), Manifest::default(), operation != "install");
    let history = History::parse(if is_installed { DEPLOYED } else { "[]" }.as_bytes()).unwrap();
    let last = if is_installed { &hooks } else { &nothing };
    let live = LiveRelease { history: &history, manifest: &nothing, hooks: last, objects };
    let wanted = (operation != "uninstall").then_some(WantedRelease { chart: "web-1.0.0", manifest: &hooks });
    evidence.plan(&ReleaseName { namespace: "team".into(), name: "web".into() }, wanted, live).unwrap()
}

/// The numbers of objects to create and to delete, and whether data is lost. No hook is drift.
fn outcome(plan: &ReleasePlan) -> (u32, u32, bool) {
    let json = plan.document().to_string();
    assert!(find_drift(json.as_bytes(), &|_| None).unwrap().findings.is_empty(), "{json}");
    let index = read_plan(json.as_bytes(), Known::NOTHING).unwrap().book.index;
    (index.summary.add, index.summary.destroy, index.risk.highest == RiskClass::StatefulDestroy)
}

#[test]
fn unchanged_hooks_that_run_and_new_role_bindings_are_side_effects() {
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "admins" },
    });
    for (operation, object, hooks, access_changes) in [
        ("upgrade", hook("Job", "pre-upgrade", None), 1, 0),
        ("upgrade", hook("Job", "pre-install", None), 0, 0),
        ("install", binding, 0, 1),
    ] {
        let plan = plan(operation, &object, &[], &Evidence::default());
        assert_eq!(SideEffects::of(&plan), SideEffects { hooks, access_changes }, "{object}");
    }
}

#[test]
fn an_existing_object_counts_if_an_event_of_the_operation_deletes_it() {
    let (unchanged, replaced, deleted) = ((0, 0, false), (1, 1, true), (0, 1, true));
    for (operation, kind, events, policy, expected) in [
        ("upgrade", CLAIM, "pre-install,pre-upgrade", None, replaced),
        ("upgrade", CLAIM, "post-upgrade", Some("hook-failed, Before-Hook-Creation"), replaced),
        ("upgrade", CLAIM, "pre-upgrade", Some("before-hook-creation,hook-succeeded"), deleted),
        ("upgrade", CLAIM, "pre-upgrade", Some("hook-failed"), deleted),
        ("upgrade", CLAIM, "pre-upgrade", Some(""), unchanged),
        ("upgrade", CLAIM, "pre-rollback", None, deleted),
        ("upgrade", CLAIM, "pre-install,pre-delete,test", None, unchanged),
        ("install", CLAIM, "pre-install", None, replaced),
        ("install", CLAIM, "post-delete", None, deleted),
        ("install", CLAIM, "pre-upgrade,pre-rollback", None, unchanged),
        ("uninstall", CLAIM, "pre-delete", None, replaced),
        ("uninstall", CLAIM, "pre-install,pre-upgrade", None, unchanged),
        ("upgrade", "Namespace", "pre-upgrade", None, replaced),
        ("upgrade", "PersistentVolume", "pre-upgrade", None, replaced),
        ("upgrade", "StatefulSet", "pre-upgrade", None, replaced),
        ("upgrade", "ServiceAccount", "pre-upgrade", None, (1, 1, false)),
        ("upgrade", "ServiceAccount", "pre-rollback", None, unchanged),
        ("upgrade", "CustomResourceDefinition", "pre-upgrade", None, unchanged),
        ("upgrade", "Job", "pre-upgrade", None, unchanged),
        ("upgrade", "Pod", "pre-upgrade", None, unchanged),
    ] {
        let hook = hook(kind, events, policy);
        let plan = plan(operation, &hook, std::slice::from_ref(&hook), &Evidence::default());
        assert_eq!(outcome(&plan), expected, "{operation} {hook}\n{}", plan.text());
        if operation == "upgrade" {
            let summary = summarise(plan.document().to_string().as_bytes()).unwrap();
            assert_eq!(summary.has_changes(), expected != unchanged, "{hook}");
        }
    }
}

#[test]
fn a_missing_object_counts_only_if_it_stays() {
    for (policy, added) in [(None, 1), (Some("before-hook-creation,hook-succeeded"), 0)] {
        let plan = plan("upgrade", &hook(CLAIM, "pre-upgrade", policy), &[], &Evidence::default());
        assert_eq!(outcome(&plan), (added, 0, false));
    }
}

#[test]
fn a_secret_or_config_map_holds_data_if_its_hook_does_not_restore_it() {
    for (kind, live_data, is_lost) in [
        ("Secret", json!({ "key": "bmV3ZXI=" }), false),
        ("Secret", json!({ "key": "b2xkZXI=" }), true),
        ("ConfigMap", json!({ "key": "b2xkZXI=" }), false),
        ("ConfigMap", json!({ "added": "b2xkZXI=" }), true),
    ] {
        let mut hook = hook(kind, "pre-upgrade", None);
        let mut live = hook.clone();
        (hook["data"], live["data"]) = (json!({ "key": "bmV3ZXI=" }), live_data);
        let plan = plan("upgrade", &hook, &[live], &Evidence::default());
        assert_eq!(outcome(&plan), (1, 1, is_lost), "{}", plan.text());
        let shown = format!("{}{}", plan.text(), plan.document());
        assert!(kind != "Secret" || !(shown.contains("b2xkZXI") || shown.contains("bmV3ZXI")), "{shown}");
    }
}

#[test]
fn a_replaced_stateful_set_takes_its_claims_along_if_its_retention_policy_says_so() {
    let claim = json!({ "apiVersion": "v1", "kind": CLAIM, "metadata": { "name": "disk-data-0", "namespace": "team" } });
    let evidence = Evidence { claims: vec![claim], ..Evidence::default() };
    for (policy, deleted) in [("Retain", 1), ("Delete", 2)] {
        let mut set = hook("StatefulSet", "pre-upgrade", None);
        set["spec"] = json!({
            "persistentVolumeClaimRetentionPolicy": { "whenDeleted": policy },
            "volumeClaimTemplates": [{ "metadata": { "name": "disk" } }],
        });
        assert_eq!(
            outcome(&plan("upgrade", &set, std::slice::from_ref(&set), &evidence)),
            (1, deleted, true)
        );
    }
}

#[test]
fn a_rollback_hook_is_read_only_if_helm_would_roll_back_and_is_shown_as_conditional() {
    let hook = hook(CLAIM, "post-rollback", None);
    let (hooks, history) = (manifest(&hook), History::parse(DEPLOYED.as_bytes()).unwrap());
    let objects = HookObjects::of(Some(&hooks), &hooks, &history);
    assert_eq!([true, false].map(|rolls_back| objects.to_read(rolls_back).len()), [1, 0]);

    let text = plan("upgrade", &hook, std::slice::from_ref(&hook), &Evidence::default()).text();
    assert!(text.contains("team/data will be deleted by a hook if the operation fails"), "{text}");
}

#[test]
fn a_config_map_or_role_that_is_created_again_as_it_is_does_not_count() {
    let mut role = hook("Role", "pre-upgrade", None);
    (role["apiVersion"], role["rules"]) =
        (json!("rbac.authorization.k8s.io/v1"), json!([{ "verbs": ["get"] }]));
    let mut map = hook("ConfigMap", "pre-upgrade", None);
    map["data"] = json!({ "key": "value" });
    for hook in [role, map] {
        let mut live = hook.clone();
        live["metadata"]["uid"] = "1".into();
        let counts =
            |live: &Value| outcome(&plan("upgrade", &hook, std::slice::from_ref(live), &Evidence::default()));
        assert_eq!(counts(&live), (0, 0, false), "{hook}");
        live["metadata"]["labels"] = json!({ "added": "later" });
        assert_eq!(counts(&live), (1, 1, false), "{hook}");
    }
}

#[test]
fn a_service_account_counts_unless_only_hooks_run_as_it() {
    let account = hook("ServiceAccount", "pre-upgrade", None);
    let spec = json!({ "template": { "spec": { "serviceAccountName": "data" } } });
    let mut job = hook("Job", "pre-upgrade", None);
    job["spec"] = spec.clone();
    let deployment =
        json!({ "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web" }, "spec": spec });
    let (history, nothing) = (History::parse(DEPLOYED.as_bytes()).unwrap(), Manifest::default());
    for (more, deleted) in [(String::new(), 0), (format!("---\n{deployment}\n"), 1)] {
        let chart = Manifest::parse(format!("{account}\n---\n{job}\n{more}").as_bytes(), "team").unwrap();
        let objects = std::slice::from_ref(&account);
        let live = LiveRelease { history: &history, manifest: &nothing, hooks: &chart, objects };
        let wanted = Some(WantedRelease { chart: "web-1.0.0", manifest: &chart });
        let release = ReleaseName { namespace: "team".into(), name: "web".into() };
        let plan = Evidence::default().plan(&release, wanted, live).unwrap();
        assert_eq!(summarise(plan.document().to_string().as_bytes()).unwrap().destroy, deleted, "{more}");
    }
}

#[test]
fn a_hook_is_a_command_of_the_operations_that_run_it() {
    let mut job = hook("Job", "pre-upgrade", None);
    let container = json!({ "image": "app:2", "command": ["migrate"], "args": ["--all"] });
    job["spec"] = json!({ "template": { "spec": { "containers": [container] } } });
    let upgrade = plan("upgrade", &job, &[], &Evidence::default());
    let expected = json!([{
        "resource_type": "helm_hook", "attribute": null, "source": "Job team/data (runs at pre-upgrade)",
        "text": "app:2 migrate --all",
    }]);
    assert_eq!(json!(upgrade.hook_commands()), expected);
    assert!(plan("install", &job, &[], &Evidence::default()).hook_commands().is_empty());
}

#[test]
fn a_job_that_is_no_hook_is_a_caution_of_a_known_type() {
    let job = json!({ "apiVersion": "batch/v1", "kind": "Job", "metadata": { "name": "load" } });
    let document = plan("install", &job, &[], &Evidence::default()).document();
    let (_, effects) = assess_plan(document.to_string().as_bytes()).unwrap();
    assert_eq!((effects.cautions[0].code.as_str(), effects.types[0].is_known), ("runs_code", true));
}
