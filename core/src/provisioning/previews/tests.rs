use serde_json::{Value, json};

use super::Shape;

fn shape(release: &str, actions: &[&str], before: Value, after: Value) -> Shape {
    let address = format!("Deployment of-{}/{release}", release.len());
    let change = json!({ "actions": actions, "before": before, "after": after });
    let plan = json!({ "resource_changes": [{ "address": address, "change": change }] });
    Shape::of(&plan, release, Some(&format!("of-{}", release.len())))
}

#[test]
fn names_and_values_make_no_difference_and_places_and_actions_do() {
    let pods = |image: &str, replicas: u8| json!({ "pods": [{ "image": image }], "replicas": replicas });
    let seen = [shape("blue-web-1", &["update"], pods("a", 1), pods("b", 1))];
    assert_eq!(seen[0].lines(), ["update Deployment {namespace}/{release}: pods[0].image"]);
    for (actions, replicas, is_seen) in [
        (&["update"][..], 3, true),
        (&["no-op"], 3, true),
        (&["update"], 2, false),
        (&["delete", "create"], 3, false),
        (&["something new"], 3, false),
    ] {
        let other = shape("red-web-2", actions, pods("c", 3), pods("d", replicas));
        assert_eq!(other.is_among(&seen, 1), is_seen, "{other:?}");
        assert_eq!(other.is_among(&seen, 2), is_seen, "{other:?}");
    }
    let whole = [shape("web-3", &["update"], pods("a", 1), pods("b", 2))];
    assert_eq!([1, 2].map(|attempt| seen[0].is_among(&whole, attempt)), [false, true]);
}

#[test]
fn long_shapes_are_cut_and_still_told_apart() {
    let long = |last: &str| {
        let fields = (0..300).map(|n| (format!("a{n}"), 1)).chain([(last.to_owned(), 1)]);
        shape("web-1", &["update"], json!({}), fields.collect())
    };
    assert_eq!(long("y").lines().len(), 201);
    assert_ne!(long("y"), long("z"));
}
