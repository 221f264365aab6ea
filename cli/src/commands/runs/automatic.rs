//! What an auto-apply rule, a drift repair rule or a schedule decided about a run.

use serde::Deserialize;

/// The fields of a run.
#[derive(Deserialize)]
pub(super) struct Automatic {
    automatic_approval: Option<Approval>,
    automatic_refusal: Option<Refusal>,
}

#[derive(Deserialize)]
struct Approval {
    kind: String,
    rule: String,
}

#[derive(Deserialize)]
struct Refusal {
    rule: String,
    reasons: Vec<String>,
    #[serde(default)]
    is_schedule: bool,
}

impl Automatic {
    /// The rule or schedule that approved the run.
    pub(super) fn approver(&self) -> Option<String> {
        let Approval { kind, rule } = self.automatic_approval.as_ref()?;
        let kind = match kind.as_str() {
            "auto_apply" => "auto-apply rule".into(),
            "drift_repair" => "drift repair rule".into(),
            other => other.replace('_', " "),
        };
        Some(format!("{kind} \"{rule}\""))
    }

    /// The decision as a phrase; `None` if no rule covers the run.
    pub(super) fn describe(&self) -> Option<String> {
        if let Some(approver) = self.approver() {
            return Some(format!("given by {approver}"));
        }
        let Refusal { rule, reasons, is_schedule } = self.automatic_refusal.as_ref()?;
        let kind = if *is_schedule { "schedule" } else { "rule" };
        Some(format!("not given by {kind} \"{rule}\": {}", reasons.join("; ")))
    }
}
