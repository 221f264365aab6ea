//! GKE and AKS kubeconfigs get their tokens from the workspace's cloud account, without their plugins.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::{Json, Router};
use plumbline_core::formats::protocol::{ClusterAccess, TokenFile};
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_test_support::fake_services::FakeServices;
use serde_json::{Value, json};

const AKS_SERVER: &str = "6dae42f8-4368-4678-94ff-3960e28e3630";
const GKE_SCOPES: &str =
    "https://www.googleapis.com/auth/cloud-platform https://www.googleapis.com/auth/userinfo.email";
const PROVIDER: &str = "projects/1/locations/global/workloadIdentityPools/pool/providers/runs";
const SECRET: &str = "client-secret-value";

/// Microsoft Entra ID, Google STS and IAM Credentials. Each access token ends with the number of its request.
async fn token_endpoints() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let requests = Arc::new(AtomicUsize::new(0));
    let router = Router::new().fallback(move |uri: Uri, headers: HeaderMap, body: Bytes| {
        let token = format!("access-token-{}", requests.fetch_add(1, Ordering::SeqCst));
        let response = match grant(uri.path(), &headers, &body, &token) {
            Some(granted) => (StatusCode::OK, Json(granted)),
            None => (StatusCode::BAD_REQUEST, Json(json!({ "error": "invalid_client" }))),
        };
        async move { response }
    });
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

fn grant(path: &str, headers: &HeaderMap, body: &[u8], token: &str) -> Option<Value> {
    let form: BTreeMap<String, String> = url::form_urlencoded::parse(body).into_owned().collect();
    let field = |name: &str| form.get(name).map_or("", String::as_str);
    match path {
        "/tenant/oauth2/v2.0/token" => (field("grant_type") == "client_credentials"
            && field("client_id") == "client"
            && field("scope") == format!("{AKS_SERVER}/.default")
            && (field("client_secret") == SECRET || field("client_assertion").contains(".Azure.")))
        .then(|| json!({ "token_type": "Bearer", "expires_in": 3599, "access_token": token })),
        "/v1/token" => (field("audience") == format!("//iam.googleapis.com/{PROVIDER}")
            && field("subject_token").contains(".Gcp."))
        .then(|| json!({ "token_type": "Bearer", "expires_in": 3599, "access_token": "federated" })),
        "/v1/projects/-/serviceAccounts/runs@example.com:generateAccessToken" => {
            let scopes = json!(Vec::from_iter(GKE_SCOPES.split(' ')));
            (headers.get("authorization")? == "Bearer federated"
                && serde_json::from_slice::<Value>(body).ok()?["scope"] == scopes)
                .then(|| json!({ "accessToken": token, "expireTime": "2100-01-01T00:00:00Z" }))
        }
        _ => None,
    }
}

/// Plans with a tool that runs `script`, in which `$file` is the kubeconfig's token file.
async fn plan(
    exec: Value,
    account: &[(&str, &str)],
    token_files: Vec<TokenFile>,
    google_oauth: Option<&str>,
    script: &str,
) -> Finished {
    let (mut world, tools) = (ExecutorFixture::with(&[("main.tf", "")]), open_directory());
    let find = r#"file=$(sed -n 's/.*"user":{"tokenFile":"\([^"]*\)"}.*/\1/p' "$KUBECONFIG")"#;
    fake_tool::write(tools.path(), "1.99.0", &format!("{find}\n{script}\necho plan > \"$out\"; exit 2"));
    world.bundle.environment.extend(account.iter().map(|(name, value)| ((*name).into(), (*value).into())));
    world.bundle.token_files = token_files;
    world.bundle.cluster = Some(ClusterAccess {
        kubeconfig: json!({ "users": [{ "name": "u", "user": { "exec": exec } }] }).to_string(),
        default_namespace: "default".into(),
        eks: None,
    });
    let (url, tool_dirs) = (token_endpoints().await, tools.path().display().to_string());
    let settings = [
        ("PLUMBLINE_TOOL_DIRS", tool_dirs.as_str()),
        ("PLUMBLINE_EKS_TOKEN_SECONDS", "1"),
        ("PLUMBLINE_AZURE_LOGIN_ENDPOINT", url.as_str()),
        ("PLUMBLINE_GOOGLE_STS_ENDPOINT", url.as_str()),
        ("PLUMBLINE_GOOGLE_IAM_CREDENTIALS_ENDPOINT", url.as_str()),
        ("PLUMBLINE_GOOGLE_OAUTH_ENDPOINT", google_oauth.unwrap_or(&url)),
    ];
    world.environment.extend(settings.map(|(name, value)| (name.into(), value.into())));
    world.run().await
}

fn kubelogin(mode: &str) -> Value {
    let args = ["get-token", "--login", mode, "--server-id", AKS_SERVER, "--client-id", "someone-else"];
    json!({ "command": "kubelogin", "args": args })
}

/// Prints the token, which must be masked, and whether it is an access token.
const SHOW: &str = r#"cat "$file"; echo; grep -q access-token "$file" && echo AUTHENTICATED"#;

#[track_caller]
fn assert_authenticated(planned: &Finished) {
    let logs = planned.fake.all_logs();
    assert!(logs.contains("AUTHENTICATED") && !logs.contains("access-token"), "{logs}");
}

#[tokio::test]
async fn a_gke_kubeconfig_uses_the_projects_key_or_workload_identity() {
    let exec = json!({ "command": "gke-gcloud-auth-plugin" });
    let google = FakeServices::start("", "", "").await;
    google.expect_google_scope(GKE_SCOPES);
    let (key, oauth) = (google.service_account("payments"), format!("{}/google", google.url));
    let account = [("GOOGLE_CREDENTIALS", key.as_str())];
    assert_authenticated(&plan(exec.clone(), &account, Vec::new(), Some(&oauth), SHOW).await);

    let identity = TokenFile::Gcp {
        workload_identity_provider: PROVIDER.into(),
        client_email: "runs@example.com".into(),
    };
    assert_authenticated(&plan(exec, &[], vec![identity], None, SHOW).await);
}

#[tokio::test]
async fn an_aks_kubeconfig_uses_the_subscriptions_secret_or_workload_identity_in_any_login_mode() {
    let account = [("ARM_TENANT_ID", "tenant"), ("ARM_CLIENT_ID", "client"), ("ARM_CLIENT_SECRET", SECRET)];
    assert_authenticated(
        &plan(kubelogin("azurecli"), &account[..2], vec![TokenFile::Azure], None, SHOW).await,
    );

    let await_renewal = r#"first=$(cat "$file"); while [ "$(cat "$file")" = "$first" ]; do
        [ "$SECONDS" -lt 60 ] || exit 1; sleep 0.1; done"#;
    let script = format!("{await_renewal}\n{SHOW}");
    assert_authenticated(&plan(kubelogin("devicecode"), &account, Vec::new(), None, &script).await);
}

#[tokio::test]
async fn a_rejected_account_fails_the_run_with_the_clouds_reason() {
    let account =
        [("ARM_TENANT_ID", "tenant"), ("ARM_CLIENT_ID", "client"), ("ARM_CLIENT_SECRET", "expired-value")];
    let planned = plan(kubelogin("spn"), &account, Vec::new(), None, SHOW).await;
    let error = planned.fake.told().failed.clone().expect("a report").error;
    assert!(error.contains("got no cluster token") && error.contains("invalid_client"), "{error}");
}
