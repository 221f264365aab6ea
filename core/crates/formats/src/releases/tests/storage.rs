use serde_json::{Value, json};

use super::claim_uses::{manifest, object};
use crate::releases::Manifest;
use crate::releases::storage::{PREVIOUS_REQUEST, Pin, Size, Volume};

fn claim(name: &str, size: &str) -> Value {
    object("v1", "PersistentVolumeClaim", name, &json!({ "resources": { "requests": { "storage": size } } }))
}

fn set(size: &str) -> Value {
    object("apps/v1", "StatefulSet", "db", &json!({ "volumeClaimTemplates": [claim("data", size)] }))
}

#[test]
fn a_lower_request_is_a_shrink_unless_it_undoes_an_unverified_growth() {
    for (wanted, unverified, expected) in [
        ("10Gi", None, (true, false)),
        ("5120Mi", None, (false, false)),
        ("5G", None, (false, true)),
        ("2Gi", Some("2Gi"), (false, false)),
        ("1Gi", Some("2Gi"), (false, true)),
    ] {
        let mut live = [claim("data-db-0", "5Gi"), set("5Gi")];
        live[0]["metadata"]["annotations"] = json!({ PREVIOUS_REQUEST: unverified });
        let next = manifest(&[&set(wanted)]);
        let volume = Volume::all(&next, &manifest(&[&set("5Gi")]), &live).remove(0);
        assert_eq!((volume.grows(), volume.shrunk_claim().is_some()), expected, "{wanted}");
    }
}

#[test]
fn a_manifest_that_is_pinned_twice_keeps_the_request_of_its_chart_and_its_other_documents() {
    let other = "\n---\n# Source: c/b.yaml\n{apiVersion: v1, kind: ConfigMap, metadata: {name: b}}\n";
    let mut text = format!("---\n# Source: c/a.yaml\n{}{other}", claim("data", "1Gi"));
    let parse = |text: &str| Manifest::parse(text.as_bytes(), "team").unwrap();
    for size in ["2Gi", "3Gi"] {
        let (before, live) = (parse(&text), [claim("data", size)]);
        let pins = [Volume::all(&before, &before, &live)[0].pin(&Size::of(&live[0]).unwrap())];
        text = Manifest::rewrite(&text, "team", |object| Pin::apply(&pins, object)).unwrap();
        let after = parse(&text);
        assert_eq!(Size::of(&after.objects()[0].body), Size::of(&live[0]));
        let difference = format!("PersistentVolumeClaim data has {size}, but the chart requests 1Gi");
        assert_eq!(Volume::all(&after, &after, &live)[0].difference(), Some(difference));
    }
    assert!(text.starts_with("# Source: c/a.yaml\n") && text.ends_with(other), "{text}");
}

#[test]
fn a_reused_claim_of_another_class_differs_unless_the_chart_leaves_the_class_open() {
    let mut live = [claim("data-db-0", "1Gi")];
    live[0]["spec"]["storageClassName"] = json!("slow");
    let differs = "PersistentVolumeClaim data-db-0 has the StorageClass slow, but the chart requests fast";
    for (class, expected) in [(None, None), (Some("slow"), None), (Some("fast"), Some(differs))] {
        let mut set = set("1Gi");
        set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] = json!(class);
        let chart = manifest(&[&set]);
        assert_eq!(Volume::all(&chart, &chart, &live)[0].difference().as_deref(), expected);
    }
}
