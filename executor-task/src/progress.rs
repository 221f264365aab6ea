//! Follows the messages of `terraform apply -json` to know how far each resource is.

use std::collections::BTreeMap;

use plumbline_formats::progress::{
    AppliedOutput, AppliedOutputs, ApplyResult, Operations, RESOURCES_MAX, ResourceReport,
};
use plumbline_formats::protocol::TouchedResource;
use plumbline_formats::text::truncate;
use serde_json::Value;

/// Longest ID, error summary, error detail or output value.
const TEXT_CHARS_MAX: usize = 1_000;
/// All names and values of outputs together.
const OUTPUTS_BYTES_MAX: usize = 64 << 10;
/// Errors that are kept with their resources.
const ERRORS_MAX: usize = 1_000;

/// The progress of one apply.
#[derive(Default)]
pub(crate) struct Tracker {
    /// By redacted address, as the plan shows it.
    resources: BTreeMap<String, ResourceReport>,
    errors: usize,
    has_gaps: bool,
    outputs: Option<AppliedOutputs>,
}

impl Tracker {
    /// Takes one message. Returns the resource that it changed.
    pub(crate) fn take(
        &mut self,
        message: &Value,
        redact: &dyn Fn(&str) -> String,
    ) -> Option<ResourceReport> {
        let text = |pointer: &str| message.pointer(pointer).and_then(Value::as_str);
        let shown =
            |pointer: &str| text(pointer).filter(|text| !text.is_empty()).map(|text| cut(&redact(text)));
        let resource = match text("/type")? {
            kind @ ("apply_start" | "apply_complete" | "apply_errored") => {
                let action = text("/hook/action").filter(|action| !matches!(*action, "noop" | "forget"))?;
                let resource = self.resource(redact(text("/hook/resource/addr")?))?;
                let operations = if action == "delete" { &mut resource.delete } else { &mut resource.write };
                operations.id = shown("/hook/id_value").or(operations.id.take());
                count(operations, kind);
                resource
            }
            kind @ ("action_start" | "action_complete" | "action_errored") => {
                // The diagnostic of a failed action has no address.
                let error = shown("/hook/error");
                self.errors += usize::from(error.is_some());
                let has_room = self.errors <= ERRORS_MAX;
                let action = self.resource(redact(text("/hook/action/addr")?))?;
                count(&mut action.write, kind);
                if error.is_some() {
                    action.error = Some("The action failed".into());
                    action.error_detail = error.filter(|_| has_room);
                }
                action
            }
            "diagnostic" if text("/diagnostic/severity") == Some("error") => {
                let address = redact(text("/diagnostic/address")?);
                self.errors += 1;
                let has_room = self.errors <= ERRORS_MAX;
                let resource = self.resource(address).filter(|resource| resource.error.is_none())?;
                resource.error = shown("/diagnostic/summary");
                resource.error_detail = shown("/diagnostic/detail").filter(|_| has_room);
                resource
            }
            "outputs" => {
                self.outputs = Some(outputs(&message["outputs"], redact));
                return None;
            }
            _ => return None,
        };
        resource.revision = resource.revision.saturating_add(1);
        Some(resource.clone())
    }

    /// Records that a message may have been missed.
    pub(crate) fn note_gap(&mut self) {
        self.has_gaps = true;
    }

    /// What the last report says.
    pub(crate) fn into_result(self) -> ApplyResult {
        ApplyResult { is_complete: !self.has_gaps, outputs: self.outputs }
    }

    fn resource(&mut self, address: String) -> Option<&mut ResourceReport> {
        let has_room = self.resources.len() < RESOURCES_MAX || self.resources.contains_key(&address);
        if !has_room || !TouchedResource::can_tell(&address) {
            self.has_gaps = true;
            return None;
        }
        let new = |address: &String| ResourceReport { address: address.clone(), ..ResourceReport::default() };
        Some(self.resources.entry(address).or_insert_with_key(new))
    }
}

fn count(operations: &mut Operations, message_type: &str) {
    let count = match message_type {
        "apply_start" | "action_start" => &mut operations.started,
        "apply_complete" | "action_complete" => &mut operations.completed,
        _ => &mut operations.failed,
    };
    *count = count.saturating_add(1);
}

fn outputs(all: &Value, redact: &dyn Fn(&str) -> String) -> AppliedOutputs {
    let (mut outputs, mut bytes) = (AppliedOutputs::default(), 0);
    for (name, output) in all.as_object().into_iter().flatten() {
        let sensitive = output["sensitive"] != false;
        let text = (!sensitive).then(|| cut(&redact(&output["value"].to_string())));
        let output = AppliedOutput { name: cut(&redact(name)), sensitive, text };
        bytes += serde_json::json!(output).to_string().len();
        if bytes <= OUTPUTS_BYTES_MAX {
            outputs.items.push(output);
        } else {
            outputs.omitted += 1;
        }
    }
    outputs
}

/// A text within the limit and without NUL, which the server rejects.
fn cut(text: &str) -> String {
    let text = text.replace('\0', "\u{fffd}");
    let start = truncate(&text, TEXT_CHARS_MAX);
    if start.len() < text.len() { start + "…" } else { start }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn redact(text: &str) -> String {
        text.replace("hunter2", "(secret)")
    }

    fn hook(kind: &str, address: &str, action: &str, id: Option<&str>) -> Value {
        json!({ "type": kind, "hook": { "resource": { "addr": address }, "action": action, "id_value": id } })
    }

    #[test]
    fn a_replacement_keeps_the_new_id_apart_from_the_old_one() {
        let mut tracker = Tracker::default();
        let error =
            json!({ "severity": "error", "summary": "In use", "detail": "hunter2", "address": "a.b" });
        let messages = [
            hook("apply_start", "a.b", "create", None),
            hook("apply_complete", "a.b", "create", Some("new-hunter2")),
            hook("apply_start", "a.b", "delete", Some("old")),
            hook("apply_errored", "a.b", "delete", None),
            json!({ "type": "diagnostic", "diagnostic": error }),
        ];
        let reports: Vec<_> = messages.iter().filter_map(|message| tracker.take(message, &redact)).collect();
        let expected = ResourceReport {
            address: "a.b".into(),
            revision: 5,
            write: Operations { started: 1, completed: 1, failed: 0, id: Some("new-(secret)".into()) },
            delete: Operations { started: 1, completed: 0, failed: 1, id: Some("old".into()) },
            error: Some("In use".into()),
            error_detail: Some("(secret)".into()),
        };
        assert_eq!(reports.last(), Some(&expected));
        assert!(tracker.into_result().is_complete);
    }

    #[test]
    fn an_address_that_cannot_be_reported_makes_the_result_incomplete() {
        let mut tracker = Tracker::default();
        assert_eq!(tracker.take(&hook("apply_start", &"a".repeat(2_001), "create", None), &redact), None);
        assert!(!tracker.into_result().is_complete);
    }

    #[test]
    fn outputs_are_masked_redacted_and_capped() {
        let mut all = json!({
            "a": { "sensitive": true, "value": "x" }, "b": { "sensitive": false, "value": ["hunter2", 1] },
        });
        for number in 0..100 {
            all[format!("long{number}")] = json!({ "sensitive": false, "value": "x".repeat(5_000) });
        }
        let AppliedOutputs { items, omitted } = outputs(&all, &redact);
        assert_eq!([items[0].text.as_deref(), items[1].text.as_deref()], [None, Some(r#"["(secret)",1]"#)]);
        assert!(items[2].text.as_ref().unwrap().ends_with('…') && omitted > 0);
        assert_eq!(items.len() + omitted as usize, 102);
    }
}
