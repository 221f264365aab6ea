//! What the API server refuses: names that are none, fields that never change, workloads that select other pods.
//!
//! Only what charts get wrong in practice; a real cluster checks every field.

use serde_json::Value;

use crate::failure::Failure;
use crate::kinds::{Kind, built_in};

const NAME_CHARS_MAX: usize = 253;
/// Of a Secret's or ConfigMap's data together, as in a real cluster: a release that is too large fails here, too.
const DATA_BYTES_MAX: usize = 1 << 20;

/// Members that map names to text. A number among them is what charts get wrong most.
const TEXT_MAPS: [&str; 5] = [
    "/metadata/annotations",
    "/metadata/labels",
    "/spec/selector/matchLabels",
    "/spec/template/metadata/annotations",
    "/spec/template/metadata/labels",
];

/// Checks what a typed server could not even read. The rest of the crate writes into these levels without looking.
pub(crate) fn check_shape(object: &Value) -> Result<(), Failure> {
    if !object.is_object() || !object["metadata"].is_object() {
        return Err(Failure::bad_request("an object needs metadata, and both are objects of JSON"));
    }
    for part in ["spec", "status"] {
        if !object[part].is_object() && !object[part].is_null() {
            return Err(Failure::bad_request(format!("{part} is no object of JSON")));
        }
    }
    let holds_data = matches!(object["kind"].as_str(), Some("ConfigMap" | "Secret"));
    let maps = TEXT_MAPS.iter().copied().chain(holds_data.then_some("/data"));
    for (place, map) in maps.filter_map(|place| Some((place, object.pointer(place)?))) {
        let is_text = |value: &Value| value.is_string() || value.is_null();
        let is_good = map.is_null() || map.as_object().is_some_and(|map| map.values().all(is_text));
        if !is_good {
            let field = place.trim_start_matches('/').replace('/', ".");
            return Err(Failure::bad_request(format!(
                "{field} maps names to strings, and has something else"
            )));
        }
    }
    Ok(())
}

/// Checks an object that is about to be written over `old`, or to be made.
pub(crate) fn check(kind: &Kind, old: Option<&Value>, new: &Value) -> Result<(), Failure> {
    let name = new["metadata"]["name"].as_str().unwrap_or_default();
    let refuse = |field: &str, why: &str| Err(Failure::invalid(kind, name, field, why));
    if !is_name(kind, name) {
        return refuse(
            "metadata.name",
            "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must \
             start and end with an alphanumeric character",
        );
    }
    if !built_in().contains(kind) {
        return Ok(());
    }
    for field in unchangeable(&kind.kind) {
        let path = field.replace('/', ".");
        let of = |object: &Value| object.pointer(field).cloned();
        if old.is_some_and(|old| of(old) != of(new)) {
            return refuse(path.trim_start_matches('.'), "field is immutable");
        }
    }
    if matches!(kind.kind.as_str(), "Deployment" | "StatefulSet" | "DaemonSet") && !selects_its_pods(new) {
        return refuse("spec.template.metadata.labels", "`selector` does not match template `labels`");
    }
    if matches!(kind.kind.as_str(), "Secret" | "ConfigMap") && data_bytes(new) > DATA_BYTES_MAX {
        return refuse("data", "Too long: must have at most 1048576 bytes");
    }
    Ok(())
}

fn is_name(kind: &Kind, name: &str) -> bool {
    if kind.group == "rbac.authorization.k8s.io" {
        return !name.is_empty() && !matches!(name, "." | "..") && !name.contains(['/', '%']);
    }
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    name.len() <= NAME_CHARS_MAX
        && name.split('.').all(|label| {
            let bytes = label.as_bytes();
            bytes.iter().all(|&byte| is_plain(byte) || byte == b'-')
                && bytes.first().is_some_and(|&byte| is_plain(byte))
                && bytes.last().is_some_and(|&byte| is_plain(byte))
        })
}

fn unchangeable(kind: &str) -> &'static [&'static str] {
    match kind {
        "Deployment" | "DaemonSet" | "ReplicaSet" => &["/spec/selector"],
        "StatefulSet" => &[
            "/spec/selector",
            "/spec/serviceName",
            "/spec/podManagementPolicy",
            "/spec/volumeClaimTemplates",
        ],
        "Job" => &["/spec/selector", "/spec/template", "/spec/completions"],
        "PersistentVolumeClaim" => &["/spec/accessModes", "/spec/storageClassName", "/spec/volumeMode"],
        "RoleBinding" | "ClusterRoleBinding" => &["/roleRef"],
        "Secret" => &["/type"],
        _ => &[],
    }
}

fn selects_its_pods(workload: &Value) -> bool {
    let labels = &workload["spec"]["template"]["metadata"]["labels"];
    let selector = &workload["spec"]["selector"];
    match selector["matchLabels"].as_object() {
        Some(wanted) => wanted.iter().all(|(name, value)| &labels[name] == value),
        None => selector["matchExpressions"].is_array(),
    }
}

fn data_bytes(object: &Value) -> usize {
    let bytes = |value: &Value| value.as_str().map_or(0, str::len);
    let plain: usize = object["data"].as_object().into_iter().flatten().map(|(_, value)| bytes(value)).sum();
    // Base64 takes four bytes for three.
    if object["kind"] == "Secret" { plain / 4 * 3 } else { plain }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn kind(name: &str) -> &'static Kind {
        crate::kinds::built_in().iter().find(|kind| kind.kind == name).unwrap()
    }

    #[test]
    fn names_are_lower_case_words() {
        for (name, is_good) in
            [("web-1.a", true), ("", false), ("Web", false), ("-a", false), ("a..b", false)]
        {
            let object = json!({ "metadata": { "name": name } });
            assert_eq!(check(kind("ConfigMap"), None, &object).is_ok(), is_good, "{name}");
        }
        let role = json!({ "metadata": { "name": "system:Reader" } });
        assert_eq!(check(kind("Role"), None, &role), Ok(()));
    }

    #[test]
    fn a_selector_never_changes_and_selects_the_workload_s_own_pods() {
        let deployment = |selected: &str, label: &str| {
            json!({ "metadata": { "name": "web" }, "spec": {
                "selector": { "matchLabels": { "app": selected } },
                "template": { "metadata": { "labels": { "app": label } } },
            }})
        };
        let (old, new) = (deployment("a", "a"), deployment("b", "b"));
        assert_eq!(check(kind("Deployment"), None, &old), Ok(()));
        assert!(check(kind("Deployment"), None, &deployment("a", "b")).is_err());
        assert!(check(kind("Deployment"), Some(&old), &new).is_err());
    }
}
