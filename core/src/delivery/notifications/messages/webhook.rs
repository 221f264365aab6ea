//! A message for a program: JSON whose fields `docs/reference/notifications.md` names, and its signature.

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use sha2::Sha256;
use uuid::Uuid;

use crate::delivery::notifications::model::{RuleDecision, UploadFacts};
use crate::delivery::notifications::{Notice, ServiceNotice};
use crate::formats::links;
use crate::formats::notices::Notices;
use crate::formats::runs::run_url;

/// Rises when a field changes its meaning or goes away; new ones may come at any time.
const VERSION: u32 = 1;

/// What happened, for programs.
pub fn render(notice: &Notice, triggered_by: Option<&str>, public_url: &str) -> Value {
    let mut body = json!(notice);
    body["version"] = json!(VERSION);
    body["run"]["triggered_by"] =
        json!(notice.run.triggered_by.map(|id| json!({ "id": id, "name": triggered_by })));
    body["run"]["url"] = json!(run_url(public_url, notice.run.id));
    body["run"]["html_url"] = json!(links::run(public_url, notice.run.id));
    body
}

/// Adds a run's notices to the body of its event.
pub(crate) fn add_notices(body: &mut Value, list: &Notices) {
    body["run"]["notices"] = json!(list.notices);
    body["run"]["notices_omitted"] = json!(list.notices_omitted);
}

/// Adds what a rule decided about the run.
pub(crate) fn add_decision(body: &mut Value, decision: &RuleDecision) {
    body["run"]["automatic_approval"] = json!(decision.automatic_approval);
    body["run"]["automatic_refusal"] = json!(decision.automatic_refusal);
}

/// Adds a run's uncommitted code.
pub(crate) fn add_upload(body: &mut Value, upload: &UploadFacts) {
    body["run"]["upload"] = json!(upload);
}

/// The body for an event of an instance or a rollout.
pub(crate) fn render_service(notice: &ServiceNotice, public_url: &str) -> Value {
    let mut body = json!(notice);
    body["version"] = json!(VERSION);
    if let Some(instance) = &notice.instance {
        body["instance"]["html_url"] = json!(links::instance(public_url, instance.id));
    }
    body
}

/// What somebody sends who tries it: no run, no workspace.
pub(crate) fn render_test(id: Uuid, business_unit: &str) -> Value {
    json!({ "version": VERSION, "id": id, "event": "test", "business_unit": business_unit })
}

/// What proves that a body is ours and from when it is: `v1=` and HMAC-SHA256 over time, dot and body, in hex. The time,
/// in seconds, is signed too, so that nobody can send an old message again as a new one.
pub fn signature(secret: &str, timestamp: i64, body: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).expect("HMAC takes keys of any length");
    mac.update(format!("{timestamp}.").as_bytes());
    mac.update(body.as_bytes());
    ["v1=", &hex::encode(mac.finalize().into_bytes())].concat()
}
