//! Compares the responses that a release recorded with the current ones.

use aws_lc_rs::digest::{SHA256, digest};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Estate, RELEASE_0_3_0, RELEASE_0_4_0, RELEASE_0_5_0, Release, text};

/// The kinds of task that releases up to 0.6.0 stored under another kind.
const FORMER_KINDS: [(&str, &str); 5] = [
    ("module_sync", "repository_discover"),
    ("workspace_declarations", "workspace_branches"),
    ("auto_approve", "approval_carry_over"),
    ("aws_prices", "infracost_test"),
    ("self_test", "inventory_keyless_scan"),
];

impl Estate {
    /// Includes state files, logs, plans and the instance's credentials, all read with the released access token.
    pub(super) async fn responses_are_unchanged(&self) {
        let mut differences = Vec::new();
        // Newest first: the audit log was recorded last, and some of the other reads add entries to it.
        for recorded in self.responses().iter().rev() {
            let path = text(&recorded["path"]);
            let request = self.request(Method::GET, path, text(&recorded["unit"]));
            let response = request.bearer_auth(text(&self.expected["access_token"])).send().await.unwrap();
            let (status, body) = (response.status(), response.bytes().await.unwrap());
            assert_eq!(status, 200, "{path}: {}", String::from_utf8_lossy(&body));
            if let Some(expected) = recorded.get("sha256") {
                compare(path, expected, &json!(hex::encode(digest(&SHA256, &body))), &mut differences);
            } else {
                let (mut released, mut current) =
                    (recorded["json"].clone(), serde_json::from_slice(&body).unwrap());
                self.omit_intended_changes(path, &mut released, &mut current);
                compare(path, &released, &current, &mut differences);
            }
        }
        assert!(self.responses().len() > 100);
        assert!(
            differences.is_empty(),
            "changed since {}:\n{}",
            self.release.version,
            differences.join("\n")
        );
    }

    fn omit_intended_changes(&self, path: &str, released: &mut Value, current: &mut Value) {
        let is_up_to = |release: Release| self.release.last_migration <= release.last_migration;
        // Unlike 0.1.0, the reconciler deletes the plan file of a finished run. Only an apply reads it.
        if path.strip_suffix("/artifacts").is_some_and(|run| self.recorded(run)["status"] == "applied") {
            for list in [&mut *released, &mut *current] {
                retain(list, "items", |item| item["kind"] != "plan_file");
            }
        }
        // These releases lack a grant's warning about the `cloud` block.
        if path.starts_with("grants") && is_up_to(RELEASE_0_3_0) {
            for grant in objects(current) {
                retain(grant, "warnings", |warning| !text(warning).contains("cloud block"));
            }
        }
        if path.starts_with("instances") && is_up_to(RELEASE_0_4_0) {
            for instance in objects(current) {
                retain(instance, "actions", |action| action != "hold");
            }
        }
        // These releases cannot withdraw the approval of a held apply.
        if path.starts_with("runs/") && released["status"] == "applying" && is_up_to(RELEASE_0_5_0) {
            for run in [&mut *released, &mut *current] {
                run["actions"]["reject"] = Value::Null;
            }
        }
        // They called a fleet up to date without comparing it with its cluster.
        if path == "fleet" && is_up_to(RELEASE_0_5_0) {
            for service in current["services"].as_array_mut().unwrap() {
                if service["status"] == "unknown" && service["unknown"] != 0 {
                    service["status"] = "up_to_date".into();
                }
            }
        }
        if path.split('?').next() == Some("tasks") {
            for task in objects(current) {
                assert_eq!(task["kind"], task["job"]);
                if let Some((_, former)) = FORMER_KINDS.iter().find(|(kind, _)| task["kind"] == *kind) {
                    task["kind"] = json!(former);
                }
            }
        }
    }
}

/// The items of a list, or else the object itself.
fn objects(response: &mut Value) -> &mut [Value] {
    if response["items"].is_array() {
        response["items"].as_array_mut().unwrap()
    } else {
        std::slice::from_mut(response)
    }
}

fn retain(object: &mut Value, field: &str, is_kept: impl FnMut(&Value) -> bool) {
    if let Some(values) = object.get_mut(field).and_then(Value::as_array_mut) {
        values.retain(is_kept);
    }
}

/// Lists every released value that is missing or different. New fields are allowed.
fn compare(path: &str, released: &Value, current: &Value, differences: &mut Vec<String>) {
    match (released, current) {
        (Value::Object(released), Value::Object(current)) => {
            for (name, value) in released {
                match current.get(name) {
                    Some(now) => compare(&format!("{path} .{name}"), value, now, differences),
                    None => differences.push(format!("{path} .{name}: removed")),
                }
            }
        }
        (Value::Array(released), Value::Array(current)) if released.len() == current.len() => {
            for (index, (value, now)) in released.iter().zip(current).enumerate() {
                compare(&format!("{path} [{index}]"), value, now, differences);
            }
        }
        // The generator's placeholder for text that is not stored, and can change.
        (Value::String(released), Value::String(_)) if released == "<any text>" => {}
        _ if released == current => {}
        _ => differences.push(format!("{path}: was {released}, is {current}")),
    }
}
