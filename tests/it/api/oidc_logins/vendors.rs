//! Sign-in with default settings against npm's `oidc-provider`, configured with the scopes and claims of each vendor.

use std::collections::BTreeMap;
use std::process::Command;

use http::{StatusCode, header};
use plumbline_test_support::idp::{CLIENT_ID, CLIENT_SECRET};
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::server_process::ServerProcess;
use serde_json::{Value, json};
use url::Url;

use super::{Browser, CALLBACK, OidcFixture};

/// The path of the module, which [`SERVER`] imports.
const MODULE: &str = "PLUMBLINE_TEST_OIDC_PROVIDER";
/// Entra ID identifies groups by object ID.
const ENTRA_GROUP: &str = "5f0c2a4e-7b1d-4c39-9e86-3d2b8a6f1c70";

/// Serves one issuer per vendor on one port. Each has one account, named after the vendor.
const SERVER: &str = r"
import { createServer } from 'node:http';
const { default: Provider } = await import(process.env.PLUMBLINE_TEST_OIDC_PROVIDER);
const { port, client, vendors } = JSON.parse(process.argv[1]);
const handlers = {};
for (const { name, path, scopes, id_token, userinfo } of vendors) {
  const claims = (use) => ({ sub: name, ...(use === 'id_token' ? id_token : userinfo) });
  const provider = new Provider(`http://127.0.0.1:${port}${path}`, {
    clients: [client],
    scopes: ['openid'],
    claims: scopes,
    conformIdTokenClaims: false,
    findAccount: () => ({ accountId: name, claims }),
  });
  handlers[name] = provider.callback();
}
createServer((request, response) => {
  const name = request.url.split('/')[1];
  request.originalUrl = request.url;
  request.url = request.url.slice(name.length + 1);
  handlers[name](request, response);
}).listen(port, '127.0.0.1');
";

/// `scopes` maps each supported scope to the claims that it releases. `requested` and `role` are the expected results.
fn vendors() -> Vec<Value> {
    vec![
        json!({
            "name": "okta", "path": "/okta", "requested": "openid email profile groups", "role": "operator",
            "scopes": { "email": ["email", "email_verified"], "profile": ["name"], "groups": ["groups"] },
            "id_token": { "email": "okta@plumbline.test", "groups": ["Everyone", "Engineers"] },
            "userinfo": { "email": "okta@plumbline.test", "email_verified": true, "name": "Ada" },
        }),
        json!({
            "name": "entra", "path": "/entra", "requested": "openid email profile", "role": "admin",
            "scopes": { "email": ["email", "xms_edov"], "profile": ["groups"] },
            "id_token": { "email": "entra@plumbline.test", "xms_edov": true, "groups": [ENTRA_GROUP] },
            "userinfo": { "email": "entra@plumbline.test" },
        }),
        json!({
            "name": "google", "path": "/google", "requested": "openid email profile", "role": "viewer",
            "scopes": { "email": ["email", "email_verified"], "profile": ["hd"] },
            "id_token": { "email": "google@plumbline.test", "email_verified": true, "hd": "plumbline.test" },
            "userinfo": { "email": "google@plumbline.test", "email_verified": true },
        }),
        json!({
            "name": "keycloak", "path": "/keycloak", "requested": "openid email profile", "role": "operator",
            "scopes": { "email": ["email", "email_verified"], "profile": ["groups"], "roles": ["realm_access"] },
            "id_token": { "email": "keycloak@plumbline.test", "email_verified": true, "groups": ["/engineers"] },
            "userinfo": { "email": "keycloak@plumbline.test", "email_verified": true },
        }),
        json!({
            "name": "auth0", "path": "/auth0/", "requested": "openid email profile", "role": "viewer",
            "scopes": { "email": ["email", "email_verified"], "profile": ["updated_at"] },
            "id_token": {
                "email": "auth0@plumbline.test", "email_verified": true, "updated_at": "2024-05-01T12:00:00.000Z",
            },
            "userinfo": { "email": "auth0@plumbline.test", "email_verified": true },
        }),
    ]
}

/// Submits the provider's login and consent forms. Returns the path and query of the callback.
async fn authorize(mut url: Url, account: &str) -> String {
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let login = format!("prompt=login&login={account}");
    let mut cookies: BTreeMap<String, String> = BTreeMap::new();
    for form in [None, Some(login.as_str()), None, Some("prompt=consent"), None] {
        let request = match form {
            Some(form) => http
                .post(url.clone())
                .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
                .body(form.to_owned()),
            None => http.get(url.clone()),
        };
        let cookie = cookies.values().map(String::as_str).collect::<Vec<_>>().join("; ");
        let response = request.header(header::COOKIE, cookie).send().await.unwrap();
        assert_eq!(response.status(), StatusCode::SEE_OTHER, "{url}");
        for set in response.headers().get_all(header::SET_COOKIE) {
            let pair = set.to_str().unwrap().split(';').next().unwrap();
            cookies.insert(pair.split('=').next().unwrap().to_owned(), pair.to_owned());
        }
        url = url.join(response.headers()[header::LOCATION].to_str().unwrap()).unwrap();
    }
    format!("{}?{}", url.path(), url.query().unwrap())
}

#[tokio::test]
async fn default_settings_sign_in_at_a_real_provider_with_the_claims_of_each_vendor() {
    if std::env::var(MODULE).is_err() {
        eprintln!("SKIP: {MODULE} is not set");
        return;
    }
    let world = OidcFixture::start().await;
    let operator = json!({ "default": "operator" });
    world
        .map(json!({ "engineers": operator, "/engineers": operator, ENTRA_GROUP: { "default": "admin" } }))
        .await;

    let (port, vendors) = (reserved_port(), vendors());
    let callback = format!("{}{CALLBACK}", world.plane.deps.public_url);
    let client =
        json!({ "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET, "redirect_uris": [callback] });
    let configuration = json!({ "port": port, "client": client, "vendors": vendors }).to_string();
    let mut node = Command::new("node");
    node.args(["--input-type=module", "--eval", SERVER, configuration.as_str()]);
    let (_server, origin) = ServerProcess::spawn(node, port).await;

    for vendor in vendors {
        let (name, path) = (vendor["name"].as_str().unwrap(), vendor["path"].as_str().unwrap());
        world.set("auth.oidc.issuer", json!(format!("{origin}{path}"))).await;
        let mut browser = Browser::default();
        let url = Url::parse(&browser.leave(&world, "").await).unwrap();
        // oidc-provider ignores unknown scopes, which most of the vendors reject.
        let scope = url.query_pairs().find(|(key, _)| key == "scope").unwrap().1.into_owned();
        assert_eq!(vendor["requested"], scope, "{name}");

        let back = authorize(url, name).await;
        let sent = browser.get(&world.plane, &back).await;
        assert!(sent.location().contains("#code="), "{name}: {}", sent.location());
        let (status, _, tokens) = world.trade(json!({ "code": sent.code() })).await;
        assert_eq!(status, StatusCode::OK, "{name}: {tokens}");
        let (token, unit) = (tokens["access_token"].as_str().unwrap(), [("x-business-unit", "default")]);
        let me = world.plane.call_with("GET", "/api/v1/me", token, None, &unit).await.2;
        assert_eq!((&me["email"], &me["role"]), (&vendor["id_token"]["email"], &vendor["role"]), "{name}");
    }
}
