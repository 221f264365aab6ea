//! Which notices can be accepted.

use std::collections::BTreeSet;

use crate::formats::fields::InvalidField;
use crate::formats::notices::{CHECK_FAILED, Notice, Notices};

/// The summaries of a run's notices with this code, if they can be accepted.
pub(super) fn acceptable<'a>(list: &'a Notices, code: &str) -> Result<BTreeSet<&'a str>, InvalidField> {
    let found = Vec::from_iter(list.notices.iter().filter(|notice| notice.code == code));
    let reason = match found.first() {
        None => {
            let codes = BTreeSet::from_iter(list.notices.iter().map(|notice| notice.code.as_str()));
            let codes = if codes.is_empty() { "none".to_owned() } else { Vec::from_iter(codes).join(", ") };
            let reason = format!("the run has no notice with this code; its codes: {codes}");
            return Err(InvalidField::new("code", reason));
        }
        Some(notice) if notice.doubts_plan() => {
            "this notice puts the plan in doubt, so a user must review each plan"
        }
        Some(_) if found.iter().copied().any(Notice::is_error) => "an error cannot be accepted",
        Some(notice) if !notice.is_caveat() => {
            "this notice is advisory, and does not stop automatic approvals"
        }
        // Terraform gives every failed check block the same summary.
        Some(_) if code == CHECK_FAILED => {
            "accepting it would accept every failed check block; fix or remove the check instead"
        }
        Some(_) if list.may_omit(code) => {
            "the run omitted notices that may have this code; resolve some of them first"
        }
        Some(_) => return Ok(found.iter().map(|notice| notice.summary.as_str()).collect()),
    };
    Err(InvalidField::new("code", reason))
}
