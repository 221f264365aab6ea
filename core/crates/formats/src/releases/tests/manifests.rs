use serde_json::json;

use crate::releases::{Manifest, ManifestError, Part};

fn parse(text: &str) -> Result<Manifest, ManifestError> {
    Manifest::parse(text.as_bytes(), "team")
}

#[test]
fn documents_are_read_as_kubernetes_reads_them() {
    let manifest = parse(
        "---\n# Source: app/templates/empty.yaml\n---\n# Source: app/templates/all.yaml\n\
         apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one, labels: null}\ndata:\n  text: |\n    ---a\n  twice: 1\n  twice: 2\n\
         --- # the next\nkind: List\napiVersion: v1\nitems:\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: two, namespace: other}}\n\
         - {apiVersion: v1, kind: Namespace, metadata: {name: three}}\n",
    )
    .unwrap();
    let keys: Vec<String> = manifest.objects().iter().map(|object| object.key.to_string()).collect();
    assert_eq!(keys, ["ConfigMap team/one", "ConfigMap other/two", "Namespace three"]);
    let one = &manifest.objects()[0];
    assert_eq!(one.template.as_deref(), Some("app/templates/all.yaml"));
    assert_eq!(one.body["metadata"], json!({ "name": "one" }));
    assert_eq!(one.body["data"], json!({ "text": "---a\n", "twice": 2 }));
}

#[test]
fn merge_keys_give_what_an_object_does_not_say_itself() {
    let manifest = parse(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one}\ndefaults: &it {a: 1, b: 2}\ndata: {<<: *it, b: 3}\n",
    );
    assert_eq!(manifest.unwrap().objects()[0].body["data"], json!({ "a": 1, "b": 3 }));
}

#[test]
fn scalars_have_the_types_that_kubernetes_gives_them() {
    let manifest =
        parse("apiVersion: v1\nkind: Pod\nmetadata: {name: one}\nspec: {hostPID: yes, mode: 0644}\n");
    assert_eq!(manifest.unwrap().objects()[0].body["spec"], json!({ "hostPID": true, "mode": 420 }));
}

#[test]
fn what_cannot_be_read_is_named_and_not_quoted() {
    let secret = "hunter2hunter2";
    for (text, part) in [
        (
            format!("# Source: app/templates/secret.yaml\nkind: Secret\ndata: {{a: {secret}"),
            "app/templates/secret.yaml",
        ),
        (format!("kind: Secret\nstringData: {{a: {secret}}}"), "document 1"),
        (format!("- {secret}"), "document 1"),
    ] {
        let error = parse(&text).map(|_| ()).unwrap_err().to_string();
        assert!(error.contains(part) && !error.contains(secret), "{error}");
    }
}

#[test]
fn one_object_twice_is_an_error_unless_a_hook_makes_the_first() {
    let account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: web}\n";
    let twice = parse(&format!("{account}---\n{account}"));
    assert!(matches!(twice, Err(ManifestError::Twice { .. })));
    let hook =
        account.replace("name: web", "name: web, annotations: {helm.sh/hook: 'pre-install, pre-upgrade'}");
    let manifest = parse(&format!("{hook}---\n{account}")).unwrap();
    assert_eq!(manifest.resources().count(), 1);
    let events = vec!["pre-install".to_owned(), "pre-upgrade".to_owned()];
    assert_eq!(manifest.objects()[0].part, Part::Hook { events });
}

#[test]
fn values_of_secrets_are_known_in_the_clear() {
    let manifest = parse(
        "apiVersion: v1\nkind: Secret\nmetadata: {name: one}\ndata: {a: aHVudGVyMmh1bnRlcjI=, b: bWU=}\nstringData: {c: other-other-other}\n",
    );
    assert_eq!(manifest.unwrap().secret_values(), ["hunter2hunter2", "other-other-other"]);
}

#[test]
fn only_the_crds_directory_at_the_top_of_a_chart_holds_definitions() {
    let object = |name: &str| format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}");
    for (source, part) in [
        ("app/crds/a.yaml", Part::Definition),
        ("app/crds/templates/a.yaml", Part::Definition),
        ("app/charts/templates/charts/db/crds/a.yaml", Part::Definition),
        ("app/templates/crds/a.yaml", Part::Resource),
        ("app/templates/charts/crds/a.yaml", Part::Resource),
        ("app/charts/crds/templates/a.yaml", Part::Resource),
        ("crds/templates/a.yaml", Part::Resource),
    ] {
        let text = format!("---\n# Source: {source}\n---\n{}\n---\n{}\n", object("a"), object("b"));
        let parts: Vec<Part> =
            parse(&text).unwrap().objects().iter().map(|object| object.part.clone()).collect();
        assert_eq!(parts, [part.clone(), part], "{source}");
    }
}
