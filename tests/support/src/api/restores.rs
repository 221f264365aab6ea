//! Recovery after a database restore.

use http::StatusCode;
use serde_json::{Value, json};

use crate::plane::{ADMIN_EMAIL, TestPlane};

/// Runs the whole recovery as the CLI does, and returns its findings.
pub async fn recover(plane: &TestPlane) -> Vec<Value> {
    let token = plane.login(ADMIN_EMAIL).await;
    let (mut findings, mut next) = (Vec::new(), json!({}));
    while !next.is_null() {
        let (status, _, page) = plane.call("POST", "/api/v1/admin/after-restore", token.as_str(), next).await;
        assert_eq!(status, StatusCode::OK, "{page}");
        findings.extend(page["findings"].as_array().unwrap().iter().cloned());
        next = page["next"].clone();
    }
    findings
}
