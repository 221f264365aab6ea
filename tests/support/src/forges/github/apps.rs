//! The GitHub App of the fake: its assertions, its installation tokens and their permissions.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{TimeDelta, Utc};
use serde_json::{Value, json};

use super::{error, not_found, objects};
use crate::fake_github::{APP_ID, INSTALLATION_ID};
use crate::forges::hosted::model::Model;
use crate::forges::hosted::server::{Call, Reply};
use crate::forges::items;

const ASSERTION_SECONDS_MAX: i64 = 600;

/// Handles the routes below `/app`, which take the App's assertion in place of a token.
pub(super) fn answer(model: &mut Model, call: &Call, assertion: &str, path: &[&str]) -> Reply {
    if is_valid(model, assertion) != Some(true) {
        return error(401, "A JSON web token could not be decoded");
    }
    match (call.method.as_str(), path) {
        ("GET", []) => Reply::new(200, objects::app(model)),
        ("POST", ["installations", id, "access_tokens"]) if id.parse() == Ok(INSTALLATION_ID) => {
            let name = model.path.rsplit('/').next().unwrap();
            if items(&call.body["repositories"]).iter().any(|wanted| wanted != name) {
                return error(422, "A repository does not exist or is not accessible to the installation");
            }
            let all =
                objects::same("checks contents issues pull_requests repository_hooks statuses", "write");
            let permissions = call.body.get("permissions").cloned().unwrap_or(all);
            let token = format!("ghs_plantedInstallationToken{}", model.next_id());
            model.app_tokens.insert(token.clone(), permissions.clone());
            let expires_at = objects::time(Utc::now() + TimeDelta::hours(1));
            Reply::new(201, json!({ "token": token, "expires_at": expires_at, "permissions": permissions }))
        }
        _ => not_found(),
    }
}

/// Whether a token with these permissions may make the request.
pub(super) fn permits(permissions: &Value, call: &Call) -> bool {
    let needed = match call.segments()[..] {
        ["user"] => return false,
        ["repos", _, _, "pulls", _, "merge" | "merge-async", ..] | ["repos", _, _, "branches", ..] => {
            "contents"
        }
        ["repos", _, _, "issues", "comments", _, "reactions"] => "issues",
        ["repos", _, _, "pulls" | "issues", ..] => "pull_requests",
        ["repos", _, _, "commits", _, "check-runs"] => "checks",
        ["repos", _, _, "commits" | "statuses", ..] => "statuses",
        ["repos", _, _, "actions", ..] => "actions",
        ["repos", _, _, "hooks", ..] => "repository_hooks",
        _ => return true,
    };
    permissions[needed] == "write" || (permissions[needed] == "read" && call.method == "GET")
}

fn is_valid(model: &Model, assertion: &str) -> Option<bool> {
    let (signed, signature) = assertion.rsplit_once('.')?;
    let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &model.app_key);
    key.verify(signed.as_bytes(), &URL_SAFE_NO_PAD.decode(signature).ok()?).ok()?;
    let claims: Value =
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(signed.split_once('.')?.1).ok()?).ok()?;
    let (now, issued, expires) = (Utc::now().timestamp(), claims["iat"].as_i64()?, claims["exp"].as_i64()?);
    Some(claims["iss"] == APP_ID && issued <= now && now < expires && expires <= now + ASSERTION_SECONDS_MAX)
}
