//! The commands about the catalog and what was ordered from it.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let instance = json!({ "id": id('L'), "name": "shop", "service_type": "web", "size": "small", "status": "ready", "error": null,
        "health": "down", "health_reason": "no pod is ready",
        "release_name": "blue-web-1", "namespace": "services-blue", "chart_version": "1.0.0", "is_behind": true,
        "endpoint": "http://web", "expires_at": "2027-01-31T00:00:00Z", "created_at": "2020-01-31T12:00:00Z" });
    let change = json!({ "version": 3, "services": [
        { "name": "web", "change": "changed", "fields": ["helm.version"], "upgrades": 7 }] });
    let service = json!({ "name": "web", "definition": { "description": "A web server", "sizes": { "small": {} },
        "helm": { "version": "1.0.0" }, "ttl": { "default": "7d" }, "quota": 5 } });
    let group =
        json!({ "service_type": "web", "shape": ["create Job x"], "instances": 7, "examples": [id('L')] });
    let rollout = json!({ "state": "halted", "reason": "it does not start" });
    let volume = json!({ "instance_id": id('L'), "service_type": "web", "cluster": "main", "namespace": "services-blue",
        "claim": "data-0", "storage": "1Gi", "retained_at": "2020-01-31T12:00:00Z" });
    let fleet = json!({ "services": [{ "service_type": "web", "rollout": rollout, "status": "halted", "instances": { "ready": 9, "failed": 1 },
        "behind": 7, "in_flight": 0, "down": 2 }], "unknown_releases": [], "unseen_clusters": [], "retained_volumes": [volume] });
    let namespace = json!({ "id": id('L'), "cluster": "main", "namespace": "shop", "business_unit": "blue" });
    let preview = json!({ "id": id('L'), "is_pending": false, "version": "1.0.0", "inputs": {},
        "changes": ["create Job x"], "findings": [] });
    vec![
        ("GET /catalog/namespaces", 200, json!([namespace])),
        ("POST /catalog/namespaces", 200, namespace),
        ("DELETE /catalog/namespaces/L", 204, Value::Null),
        ("POST /instances/L/previews", 202, preview),
        ("POST /instances/L/refresh", 202, instance.clone()),
        ("POST /instances/L/cancel-deletion", 200, instance.clone()),
        ("POST /instances/L/withdraw", 200, instance.clone()),
        ("POST /instances/L/hold", 200, instance.clone()),
        ("DELETE /instances/L/hold", 200, instance.clone()),
        ("POST /instances/L/force-delete", 202, instance.clone()),
        ("GET /catalog", 200, json!({ "version": 3, "services": [service] })),
        ("POST /catalog/diff", 200, change.clone()),
        ("POST /catalog/previews", 202, json!({ "id": id('L'), "pending": 7, "groups": [] })),
        ("POST /catalog/scans", 202, json!({ "id": id('L'), "pending": 1, "groups": [] })),
        ("GET /catalog/previews/L", 200, json!({ "id": id('L'), "pending": 0, "groups": [group] })),
        ("PUT /catalog", 200, change),
        ("GET /catalog/versions", 200, json!([{ "catalog": "services: {}" }])),
        ("POST /catalog/web/pause", 200, json!({ "state": "paused", "reason": null })),
        ("POST /catalog/web/resume", 200, json!({ "state": "rolling", "reason": null })),
        ("GET /fleet", 200, fleet),
        ("GET /instances", 200, json!({ "items": [instance.clone()] })),
        ("POST /instances", 202, instance.clone()),
        ("GET /instances/L", 200, instance.clone()),
        ("PATCH /instances/L", 200, instance.clone()),
        ("DELETE /instances/L", 202, instance.clone()),
        ("GET /instances/L/outputs", 200, json!({ "outputs": { "user": "ada" } })),
        ("POST /instances/L/retry", 202, instance),
    ]
}

const CHANGED: &str = "SERVICE CHANGE UPGRADES FIELDS\nweb changed 7 helm.version";
const READY: &str = "Instance L\nName shop\nService web, small\nStatus ready\nHealth down: no pod is ready\nEndpoint http://web\n\
    Version 1.0.0 (outdated)\nRelease services-blue/blue-web-1\nExpires 2027-01-31 00:00 UTC\nOrdered 2020-01-31 12:00 UTC";

pub(super) fn rows() -> Vec<Row> {
    [lifecycle(), delivery_and_recovery()].concat()
}

fn lifecycle() -> Vec<Row> {
    vec![
        (
            "catalog show",
            "GET /catalog",
            Get("GET /catalog"),
            "SERVICE SIZES VERSION TTL QUOTA DESCRIPTION\nweb small 1.0.0 7d 5 A web server",
        ),
        (
            // A file that is the same on every machine.
            "catalog diff /proc/sys/kernel/ostype",
            r#"POST /catalog/diff {"catalog":"Linux\n"}"#,
            Get("POST /catalog/diff"),
            CHANGED,
        ),
        (
            "catalog apply /proc/sys/kernel/ostype --yes",
            r#"PUT /catalog {"based_on":3,"catalog":"Linux\n"}"#,
            Get("PUT /catalog"),
            CHANGED,
        ),
        (
            "catalog diff /proc/sys/kernel/ostype --fleet",
            r#"POST /catalog/previews {"catalog":"Linux\n"}"#,
            Get("GET /catalog/previews/L"),
            "web: 7 instances, such as L\ncreate Job x",
        ),
        (
            "catalog scan /proc/sys/kernel/ostype",
            r#"POST /catalog/scans {"catalog":"Linux\n"}"#,
            Get("GET /catalog/previews/L"),
            "web: passes",
        ),
        (
            "catalog export 12",
            "GET /catalog/versions?before=13",
            Get("GET /catalog/versions"),
            "services: {}",
        ),
        (
            "fleet status",
            "GET /fleet",
            Get("GET /fleet"),
            "SERVICE ROLLOUT READY DOWN OUTDATED IN FLIGHT OTHER REASON\nweb halted 9 2 7 0 1 failed it does not start\n\n\
             CLUSTER CLAIM STORAGE SERVICE INSTANCE RETAINED\nmain services-blue/data-0 1Gi web L 2020-01-31 12:00 UTC",
        ),
        (
            "fleet pause web --reason holidays",
            r#"POST /catalog/web/pause {"reason":"holidays"}"#,
            Get("POST /catalog/web/pause"),
            "web: paused",
        ),
        (
            "fleet resume web",
            r#"POST /catalog/web/resume {"reason":null}"#,
            Get("POST /catalog/web/resume"),
            "web: rolling",
        ),
        (
            "instance list --service web",
            "GET /instances?service_type=web",
            Get("GET /instances"),
            "ID NAME SERVICE SIZE STATUS HEALTH VERSION EXPIRES ENDPOINT\nL shop web small ready down 1.0.0 (outdated) 2027-01-31 00:00 UTC http://web",
        ),
        (
            "instance order web --name shop --size small --ttl 7d --input storage.size=10",
            r#"POST /instances {"inputs":{"storage":{"size":10}},"name":"shop","service_type":"web","size":"small","ttl":"7d"}"#,
            Get("POST /instances"),
            READY,
        ),
        ("instance status L", "GET /instances/L", Get("GET /instances/L"), READY),
        ("instance status shop", "GET /instances?name=shop", Get("GET /instances/L"), READY),
        (
            "instance update shop --name store --input disk.gb=5 --unset colour",
            r#"PATCH /instances/L {"inputs":{"colour":null,"disk":{"gb":5}},"name":"store"}"#,
            Get("PATCH /instances/L"),
            READY,
        ),
        ("instance outputs L", "GET /instances/L/outputs", Get("GET /instances/L/outputs"), "user ada"),
        (
            "instance retry L",
            "POST /instances/L/retry?accept_data_loss=false",
            Get("POST /instances/L/retry"),
            READY,
        ),
        ("instance extend L forever", r#"PATCH /instances/L {"ttl":null}"#, Get("PATCH /instances/L"), READY),
        (
            "instance resize L large",
            r#"PATCH /instances/L {"size":"large"}"#,
            Get("PATCH /instances/L"),
            READY,
        ),
        ("instance delete L --yes", "DELETE /instances/L", Get("DELETE /instances/L"), READY),
    ]
}

fn delivery_and_recovery() -> Vec<Row> {
    vec![
        (
            "catalog namespace list",
            "GET /catalog/namespaces",
            Get("GET /catalog/namespaces"),
            "CLUSTER NAMESPACE BUSINESS UNIT\nmain shop blue",
        ),
        (
            "catalog namespace assign shop --cluster main --to blue",
            r#"POST /catalog/namespaces {"business_unit":"blue","cluster":"main","namespace":"shop"}"#,
            Get("POST /catalog/namespaces"),
            "Assigned main/shop to blue.",
        ),
        (
            "catalog namespace unassign shop --cluster main",
            "DELETE /catalog/namespaces/L",
            Nothing,
            "Unassigned main/shop from blue.",
        ),
        ("instance list --attention", "GET /instances?attention=true", Get("GET /instances"), "ID NAME…"),
        (
            "instance order web -s small --protect --deliver-to a/b",
            r#"POST /instances {"deletion_protection":true,"deliver_to":["a/b"],"inputs":{},"service_type":"web","size":"small"}"#,
            Get("POST /instances"),
            READY,
        ),
        (
            "instance update L --size large --protect --deliver-to a/b --deliver-to c/d/e",
            r#"PATCH /instances/L {"deletion_protection":true,"deliver_to":["a/b","c/d/e"],"size":"large"}"#,
            Get("PATCH /instances/L"),
            READY,
        ),
        (
            "instance update L --unprotect --no-delivery",
            r#"PATCH /instances/L {"deletion_protection":false,"deliver_to":[]}"#,
            Get("PATCH /instances/L"),
            READY,
        ),
        (
            "instance resize L large --dry-run",
            r#"POST /instances/L/previews {"size":"large"}"#,
            Get("POST /instances/L/previews"),
            "Version 1.0.0\nChanges create Job x",
        ),
        ("instance withdraw L", "POST /instances/L/withdraw", Get("POST /instances/L/withdraw"), READY),
        (
            "instance hold L --reason audit",
            r#"POST /instances/L/hold {"reason":"audit"}"#,
            Get("POST /instances/L/hold"),
            READY,
        ),
        ("instance hold L --remove", "DELETE /instances/L/hold", Get("DELETE /instances/L/hold"), READY),
        ("instance refresh L --wait", "POST /instances/L/refresh", Get("POST /instances/L/refresh"), READY),
        (
            "instance delete L --cancel",
            "POST /instances/L/cancel-deletion",
            Get("POST /instances/L/cancel-deletion"),
            READY,
        ),
        (
            "instance delete L --yes --skip-hooks",
            r#"POST /instances/L/force-delete {"mode":"skip_hooks"}"#,
            Get("POST /instances/L/force-delete"),
            READY,
        ),
        (
            "instance delete L --yes --current-version",
            r#"POST /instances/L/force-delete {"mode":"current_version"}"#,
            Get("POST /instances/L/force-delete"),
            READY,
        ),
        (
            "instance delete L --yes --forget",
            r#"POST /instances/L/force-delete {"mode":"forget"}"#,
            Get("POST /instances/L/force-delete"),
            READY,
        ),
    ]
}
