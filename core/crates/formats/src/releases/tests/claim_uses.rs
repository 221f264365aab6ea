use serde_json::{Value, json};

use crate::releases::{
    Action, ClaimUse, Evidence, History, LiveRelease, Manifest, ReleaseName, WantedRelease,
};

/// Its UID is its name.
pub(super) fn object(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    let metadata = json!({ "name": name, "namespace": "team", "uid": name });
    json!({ "apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec })
}

pub(super) fn manifest(objects: &[&Value]) -> Manifest {
    Manifest::parse(json!({ "kind": "List", "items": objects }).to_string().as_bytes(), "team").unwrap()
}

fn claim(name: &str) -> Value {
    object("v1", "PersistentVolumeClaim", name, &json!({}))
}

fn owned(mut object: Value, owner: &Value) -> Value {
    object["metadata"]["ownerReferences"] =
        json!([{ "kind": owner["kind"], "uid": owner["metadata"]["uid"] }]);
    object
}

fn pod(claim: &str, mounted: &str) -> Value {
    json!({ "containers": [{ "name": "m", "volumeMounts": [{ "name": mounted, "mountPath": "/d" }] }],
            "volumes": [{ "name": "d", "persistentVolumeClaim": { "claimName": claim } }] })
}

fn set(template: &str, mounted: &str, replicas: u32) -> Value {
    let spec = json!({ "replicas": replicas, "template": { "spec": pod("other", mounted) },
                       "volumeClaimTemplates": [{ "metadata": { "name": template } }] });
    object("apps/v1", "StatefulSet", "db", &spec)
}

/// What an upgrade does to each claim in use.
fn results(last: &Value, next: &[&Value], others: &[&Value]) -> Vec<&'static str> {
    let history = br#"[{"revision":1,"updated":"2026-01-01T00:00:00Z","status":"deployed","chart":"c"}]"#;
    let (history, installed, hooks) =
        (History::parse(history).unwrap(), manifest(&[last]), Manifest::default());
    let live = LiveRelease {
        history: &history,
        manifest: &installed,
        hooks: &hooks,
        objects: std::slice::from_ref(last),
    };
    let release = ReleaseName { namespace: "team".into(), name: "app".into() };
    let mut plan = Evidence::default()
        .plan(&release, Some(WantedRelease { chart: "c", manifest: &manifest(next) }), live)
        .unwrap();
    let uses = ClaimUse::find(&installed, &[&[last], others].concat());
    plan.add_collected_claims(&uses);
    let result = |one: &ClaimUse| match plan.changes.iter().find(|change| change.key == one.key) {
        Some(change) if change.action == Action::Delete => "deleted",
        _ if one.is_abandoned_by(&plan) => "abandoned",
        _ => "used",
    };
    uses.iter().map(result).collect()
}

#[test]
fn a_claim_of_a_workload_without_pods_must_stay_mounted_in_a_serving_container() {
    let web = |name, pod: Value| {
        object("apps/v1", "Deployment", name, &json!({ "replicas": 0, "template": { "spec": pod } }))
    };
    let mut backup =
        object("batch/v1", "Job", "backup", &json!({ "template": { "spec": pod("data", "d") } }));
    backup["spec"]["template"]["spec"]["restartPolicy"] = "Never".into();
    let mut moved = pod("data", "d");
    moved["containers"][0]["volumeMounts"][0]["subPath"] = "v2".into();
    assert_eq!(
        results(&web("web", pod("data", "d")), &[&web("web", moved)], &[&claim("data")]),
        ["abandoned"]
    );
    for (next, expected) in [
        (web("renamed", pod("data", "d")), "used"),
        (web("web", pod("new", "d")), "abandoned"),
        (web("web", pod("data", "scratch")), "abandoned"),
    ] {
        let others = [&claim("data"), &claim("unrelated")];
        assert_eq!(results(&web("web", pod("data", "d")), &[&next, &backup], &others), [expected], "{next}");
    }
}

#[test]
fn a_stateful_set_may_scale_down_but_not_rename_or_unmount_its_template() {
    let claims = ["data-db-0", "data-db-1", "data-db-2"].map(claim);
    let after = |replicas, next: Value| results(&set("data", "data", replicas), &[&next], &claims.each_ref());
    assert_eq!(after(2, set("data", "data", 1)), ["used"; 2]);
    assert_eq!(after(2, set("data", "scratch", 2)), ["abandoned"; 2]);
    assert_eq!(after(0, set("new", "new", 0)), ["abandoned"; 3]);
}

#[test]
fn the_claims_of_a_custom_resource_are_found_through_owner_references() {
    let database = |name, spec: Value| object("example.com/v1", "Database", name, &spec);
    let last = database("main", json!({ "existingClaim": "mounted" }));
    let shard = owned(object("example.com/v1", "Shard", "shard", &json!({})), &last);
    let others = [
        &shard,
        &owned(set("data", "data", 0), &shard),
        &owned(object("v1", "Pod", "pod", &pod("mounted", "d")), &shard),
        &claim("data-db-0"),
        &claim("mounted"),
        &owned(claim("owned"), &shard),
    ];
    assert_eq!(results(&last, &[&last], &others), ["used"; 3]);
    assert_eq!(results(&last, &[&database("main", json!({}))], &others), ["used", "abandoned", "used"]);
    assert_eq!(
        results(&last, &[&database("new", json!({}))], &others),
        ["abandoned", "abandoned", "deleted"]
    );
}
