//! The real executor lists buckets: S3 behind a server that verifies signatures, and a fake Cloud Storage.

use std::collections::BTreeSet;

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use plumbline_core::formats::protocol::Variable;
use plumbline_core::formats::protocol::state_checks::{Probe, StateCheck, StateReport};
use plumbline_core::formats::variables::files;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::ExecutorFixture;
use plumbline_test_support::fake_services::{FakeServices, TOKEN};
use plumbline_test_support::store::object_stores::s3::serve_s3s_to;
use serde_json::{Value, json};

const KEY_ID: &str = "AKIA0123456789ABCDEF";
const SECRET_KEY: &str = "not-a-secret-access-key";
const STATE: &str = r#"{"version": 4, "terraform_version": "1.11.4", "serial": 1, "lineage": "l", "outputs": {},
    "resources": [{"mode": "managed", "type": "terraform_data", "name": "db", "instances": []}]}"#;
/// The buckets of the AWS account, with their regions.
const BUCKETS: [(&str, &str); 2] = [("states", "eu-west-1"), ("states-us", "us-east-2")];
/// The keys in each bucket, with the encoding that the AWS SDKs send and sign.
const KEYS: [(&str, &str); 6] = [
    ("app", "app"),
    ("~ada/app", "~ada/app"),
    ("all*/app", "all%2A/app"),
    ("prod//app", "prod//app"),
    ("my app+db", "my%20app%2Bdb"),
    ("zürich/app", "z%C3%BCrich/app"),
];

async fn serve(router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    url
}

fn error(status: StatusCode, code: &str) -> Response {
    (status, format!("<Error><Code>{code}</Code></Error>")).into_response()
}

fn listing<'k>(keys: impl Iterator<Item = &'k str>) -> Response {
    let contents = String::from_iter(keys.map(|key| format!("<Contents><Key>{key}</Key></Contents>")));
    format!("<ListBucketResult>{contents}<IsTruncated>false</IsTruncated></ListBucketResult>").into_response()
}

/// S3 in all regions. s3s verifies each signature, but has no regions, and its files cannot have every key as their name.
async fn s3(verifier: String, uri: Uri, headers: HeaderMap) -> Response {
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let verified = client.get(format!("{verifier}{uri}")).headers(headers.clone()).send().await.unwrap();
    if verified.status() == StatusCode::FORBIDDEN {
        return (StatusCode::FORBIDDEN, verified.text().await.unwrap()).into_response();
    }
    let (path, query) = (&uri.path()[1..], uri.query().unwrap_or_default());
    let (name, key) = path.split_once('/').unwrap_or((path, ""));
    let Some((_, region)) = BUCKETS.into_iter().find(|(bucket, _)| *bucket == name) else {
        let bucket = |(name, region)| match query {
            "" => format!("<Bucket><Name>{name}</Name></Bucket>"),
            _ => format!("<Bucket><Name>{name}</Name><BucketRegion>{region}</BucketRegion></Bucket>"),
        };
        let all = BUCKETS.map(bucket).concat();
        return format!("<ListAllMyBucketsResult><Buckets>{all}</Buckets></ListAllMyBucketsResult>")
            .into_response();
    };
    if !headers["authorization"].to_str().unwrap().contains(&format!("/{region}/s3/")) {
        error(StatusCode::MOVED_PERMANENTLY, "PermanentRedirect")
    } else if key.is_empty() {
        listing(KEYS.into_iter().map(|(key, _)| key))
    } else if KEYS.iter().any(|(_, encoded)| *encoded == key) {
        STATE.into_response()
    } else {
        error(StatusCode::NOT_FOUND, "NoSuchKey")
    }
}

/// Checks one root module with this backend.
async fn check(
    kind: &str,
    settings: &str,
    variables: &[(&str, &str)],
    endpoints: &[(&str, &str)],
) -> StateReport {
    let code = format!("terraform {{\nbackend \"{kind}\" {{\n{settings}\n}}\n}}\n");
    let mut world = ExecutorFixture::with(&[("app/main.tf", &code)]);
    world.bundle.environment_variables.extend(variables.iter().map(|(key, value)| Variable {
        key: (*key).into(),
        value: (*value).into(),
        is_secret: false,
        is_hcl: false,
        warn_if_unused: false,
    }));
    world.environment.extend(endpoints.iter().map(|(name, url)| ((*name).into(), (*url).into())));
    let fake = FakeCallback::start(world.bundle.clone()).await;
    let probes = BTreeSet::from([Probe { directory: "app".into(), ..Probe::default() }]);
    fake.told().settings = Some(json!({ "state_check": StateCheck { probes, ..StateCheck::default() } }));
    let finished = world.start_against(fake).finish().await;
    let report = finished.fake.told().state_report.take();
    report.unwrap_or_else(|| panic!("no report: {}", world.executor_log()))
}

async fn check_s3(settings: &str, secret_key: &str) -> StateReport {
    let scratch = tempfile::tempdir().unwrap();
    let verifier = serve_s3s_to(scratch.path().to_owned(), KEY_ID, SECRET_KEY).await;
    for (name, _) in BUCKETS {
        std::fs::create_dir(scratch.path().join(name)).unwrap();
    }
    let url =
        serve(Router::new().fallback(move |uri: Uri, headers: HeaderMap| s3(verifier.clone(), uri, headers)))
            .await;
    let variables = [
        ("AWS_ACCESS_KEY_ID", KEY_ID),
        ("AWS_SECRET_ACCESS_KEY", secret_key),
        ("AWS_REGION", "eu-west-1"),
        ("AWS_ENDPOINT_URL", url.as_str()),
    ];
    check("s3", settings, &variables, &[]).await
}

/// Why the backend's states may be missing from the report.
fn gap(report: &StateReport) -> Option<&str> {
    report.backends[0].1.as_ref().unwrap().gap.as_deref()
}

#[tokio::test]
async fn states_with_special_characters_in_their_keys_are_read() {
    let report = check_s3(r#"bucket = "states""#, SECRET_KEY).await;
    let expected = BTreeSet::from(KEYS.map(|(key, _)| format!("s3://states/{key}")));
    assert_eq!(BTreeSet::from_iter(report.samples.into_keys()), expected);

    let report = check_s3(r#"bucket = "states""#, "another-secret-access-key").await;
    assert_eq!(gap(&report), Some("states could not be listed: SignatureDoesNotMatch"));
}

#[tokio::test]
async fn the_search_for_state_buckets_lists_each_in_its_own_region() {
    let report = check_s3("", SECRET_KEY).await;

    assert_eq!(gap(&report), None);
    for (name, _) in BUCKETS {
        assert!(report.samples.contains_key(&format!("s3://{name}/app")), "{report:?}");
    }
}

const STATE_ACCOUNT: &str = "states@example.iam.gserviceaccount.com";

/// IAM Credentials and Cloud Storage. Only [`STATE_ACCOUNT`] may read the bucket, and [`TOKEN`] may impersonate it.
async fn google(uri: Uri, headers: HeaderMap, body: Bytes) -> Response {
    let is_bearer = |token: &str| headers["authorization"] == format!("Bearer {token}");
    if let Some(call) = uri.path().strip_prefix("/v1/projects/-/serviceAccounts/") {
        let has_scope = serde_json::from_slice::<Value>(&body).unwrap()["scope"][0].is_string();
        if has_scope && is_bearer(TOKEN) && call == format!("{STATE_ACCOUNT}:generateAccessToken") {
            return json!({ "accessToken": "state-token" }).to_string().into_response();
        }
        let denial =
            json!({ "error": { "message": "Permission 'iam.serviceAccounts.getAccessToken' denied" } });
        return (StatusCode::FORBIDDEN, denial.to_string()).into_response();
    }
    match uri.path() {
        _ if !is_bearer("state-token") => error(StatusCode::FORBIDDEN, "AccessDenied"),
        "/states" => listing(["app/default.tfstate"].into_iter()),
        "/states/app/default.tfstate" => STATE.into_response(),
        _ => error(StatusCode::NOT_FOUND, "NoSuchKey"),
    }
}

#[tokio::test]
async fn a_gcs_backend_is_listed_with_its_own_identity() {
    let (url, oauth) = (serve(Router::new().fallback(google)).await, FakeServices::start("", "", "").await);
    oauth.expect_google_scope(
        "https://www.googleapis.com/auth/cloud-platform https://www.googleapis.com/auth/userinfo.email",
    );
    let oauth_url = format!("{}/google", oauth.url);
    let endpoints = [
        ("PLUMBLINE_GOOGLE_IAM_CREDENTIALS_ENDPOINT", url.as_str()),
        ("PLUMBLINE_GOOGLE_OAUTH_ENDPOINT", oauth_url.as_str()),
    ];
    let location =
        format!("bucket = \"states\"\nprefix = \"app\"\nstorage_custom_endpoint = \"{url}/storage/v1/\"");
    let key = oauth.service_account("payments");
    let (own_key, file) = (("GOOGLE_BACKEND_CREDENTIALS", key.as_str()), files::encode(key.as_bytes()));
    let impersonates = |account: &str| format!("impersonate_service_account = \"{account}\"");
    let in_variables = vec![
        ("GOOGLE_CREDENTIALS", r#"{"private_key": "of the providers"}"#),
        ("file:GOOGLE_BACKEND_CREDENTIALS", file.as_str()),
        ("GOOGLE_BACKEND_IMPERSONATE_SERVICE_ACCOUNT", STATE_ACCOUNT),
    ];

    for (setting, variables, reason) in [
        (impersonates(STATE_ACCOUNT), vec![own_key], None),
        (String::new(), in_variables, None),
        (String::new(), vec![own_key, ("GOOGLE_OAUTH_ACCESS_TOKEN", "state-token")], None),
        (String::new(), vec![own_key], Some("AccessDenied")),
        (impersonates("other@example.com"), vec![own_key], Some("failed to impersonate other@example.com")),
    ] {
        let report = check("gcs", &format!("{location}\n{setting}"), &variables, &endpoints).await;
        match reason {
            None => assert!(report.samples.contains_key("gs://states/app/default.tfstate"), "{report:?}"),
            Some(reason) => assert!(gap(&report).is_some_and(|gap| gap.contains(reason)), "{report:?}"),
        }
    }
}
