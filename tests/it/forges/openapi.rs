//! Checks the fake GitHub, and the requests that the adapter sends it, against GitHub's OpenAPI descriptions.

use std::collections::BTreeMap;
use std::path::Path;

use jsonschema::{Draft, Validator};
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::targets::forges::{MergeProgress, StatusState};
use plumbline_test_support::forges::hosted::server::GRAPHQL;
use plumbline_test_support::forges::hosted::{Exchange, Fault, Hosted};
use plumbline_test_support::forges::{Host as _, items, text};
use serde_json::{Value, json};

use super::adapters::open;
use super::conformance::{OWN_PREFIX, conforms, connect, plane};
use super::hosted::tests::cause_every_event;

/// The newest version of GitHub Enterprise Server in both packages.
const FILE: &str = "ghes-3.19.json";
const JSON_SCHEMA: &str = "content/application~1json/schema";

#[tokio::test]
async fn requests_and_responses_match_githubs_description() {
    let Some(mut description) = Description::load("PLUMBLINE_TEST_GITHUB_OPENAPI", FILE) else { return };
    let (plane, mut exchanges) = (plane().await, Vec::new());
    for is_app in [false, true] {
        let fake = Hosted::start(ForgeKind::Github).await;
        let secret = if is_app { fake.install_app() } else { fake.secret().await };
        fake.set_page_size(1);
        conforms(&fake, &secret).await;

        let forge = connect(&plane, &fake, &secret).await;
        let pull = forge.pull_request(1).await.unwrap();
        fake.set_check_run(&pull.head_sha, "build", StatusState::Success);
        fake.set_check_run(&pull.head_sha, "test", StatusState::Pending);
        forge.obstacles(&pull, OWN_PREFIX).await.unwrap();
        for fault in [Fault::RateLimit, Fault::SecondaryRateLimit] {
            fake.set_fault(Some(fault));
            forge.is_private().await.unwrap_err();
        }
        exchanges.extend(fake.requests());
    }
    assert!(exchanges.iter().any(|exchange| exchange.reply.headers.contains_key("link")));
    for exchange in exchanges.iter().filter(|exchange| exchange.call.path != GRAPHQL) {
        description.check_exchange(exchange);
    }
}

#[tokio::test]
async fn asynchronous_merges_match_the_description_of_github_com() {
    let description = Description::load("PLUMBLINE_TEST_GITHUB_OPENAPI", "api.github.com.json");
    let Some(mut description) = description else { return };
    let (plane, fake) = (plane().await, Hosted::start(ForgeKind::Github).await);
    let forge = connect(&plane, &fake, &fake.secret().await).await;
    open(&fake, "a").await;
    fake.stack(&[1]);
    let pull = forge.pull_request(1).await.unwrap();

    fake.queue(|queue| queue.is_enabled = true);
    assert_eq!(forge.request_merge(&pull).await, Ok(MergeProgress::Queued));
    // An earlier request is still pending, and then fails because of its method.
    fake.queue(|queue| (queue.is_enabled, queue.request) = (false, Some(json!({}))));
    fake.forbid_merge_commits();
    assert_eq!(forge.request_merge(&pull).await, Ok(MergeProgress::Merged));
    open(&fake, "b").await;
    fake.stack(&[2]);
    fake.close(2).await;
    let closed = forge.request_merge(&forge.pull_request(2).await.unwrap()).await.unwrap_err();
    assert!(closed.to_string().ends_with("400 (Closed)"), "{closed}");

    for exchange in fake.requests().iter().filter(|exchange| exchange.call.path.contains("merge-async")) {
        description.check_exchange(exchange);
    }
}

#[tokio::test]
async fn deliveries_match_githubs_description() {
    let Some(mut description) = Description::load("PLUMBLINE_TEST_GITHUB_WEBHOOKS_OPENAPI", FILE) else {
        return;
    };
    let fake = Hosted::start(ForgeKind::Github).await;
    cause_every_event(&fake).await;

    for delivery in fake.deliveries("secret") {
        let payload: Value = serde_json::from_str(&delivery.body).unwrap();
        let name =
            format!("{}-{}", delivery.headers["x-github-event"].to_str().unwrap(), text(&payload["action"]));
        let name = name.trim_end_matches('-').replace('_', "-");
        description.check(&format!("/webhooks/{name}/post/requestBody/{JSON_SCHEMA}"), &payload);
    }
    assert_eq!(description.validators.len(), 11);
}

struct Description {
    document: Value,
    /// By the JSON pointer of their schema.
    validators: BTreeMap<String, Validator>,
}

impl Description {
    fn load(variable: &str, file: &str) -> Option<Self> {
        let Some(directory) = std::env::var_os(variable) else {
            eprintln!("SKIP: {variable} is not set; `make test-all` sets it");
            return None;
        };
        let document =
            serde_json::from_slice(&std::fs::read(Path::new(&directory).join(file)).unwrap()).unwrap();
        Some(Self { document, validators: BTreeMap::new() })
    }

    fn check_exchange(&mut self, Exchange { call, reply }: &Exchange) {
        let operation = self.operation(&call.method, &call.segments());
        for (name, value) in &call.query {
            let schema = self.parameter(&operation, name);
            self.check(&schema, &serde_json::from_str(value).unwrap_or_else(|_| json!(value)));
        }
        if call.method != "GET" {
            self.check(&format!("{operation}/requestBody/{JSON_SCHEMA}"), &call.body);
        }
        let response = format!("{operation}/responses/{}", reply.status);
        // Most operations do not list the errors that all of them can return, such as rate limits.
        let is_general_error = reply.status >= 400 && self.document.pointer(&response).is_none();
        let response =
            if is_general_error { "/components/responses/forbidden".into() } else { self.follow(response) };
        self.check(&format!("{response}/{JSON_SCHEMA}"), &reply.body);
        for name in ["limit", "remaining", "reset"] {
            let value = serde_json::from_str(&reply.headers[format!("x-ratelimit-{name}").as_str()]).unwrap();
            self.check(&format!("/components/headers/x-rate-limit-{name}/schema"), &value);
        }
        if reply.headers.contains_key("link") {
            self.parameter(&operation, "page");
            // The description omits the header for this one operation, although it is paged.
            let is_declared = self.document.pointer(&format!("{response}/headers/Link")).is_some();
            assert!(is_declared || call.path.ends_with("/status"), "{operation} has no Link header");
        }
    }

    fn check(&mut self, pointer: &str, instance: &Value) {
        if !self.validators.contains_key(pointer) {
            let schema = self.inline(self.at(pointer));
            let options = jsonschema::options().with_draft(Draft::Draft202012).should_validate_formats(true);
            self.validators.insert(pointer.into(), options.build(&schema).unwrap());
        }
        let errors = self.validators[pointer].iter_errors(instance);
        let errors: Vec<String> = errors.map(|error| format!("{}: {error}", error.instance_path())).collect();
        assert!(errors.is_empty(), "{pointer}: {errors:#?}");
    }

    /// The pointer of the operation whose path matches with the fewest placeholders.
    fn operation(&self, method: &str, segments: &[&str]) -> String {
        let fits = |template: &&String| {
            let parts: Vec<&str> = template.split('/').skip(1).collect();
            parts.len() == segments.len()
                && parts.iter().zip(segments).all(|(part, segment)| part.starts_with('{') || part == segment)
        };
        let templates = self.at("/paths").as_object().unwrap().keys().filter(fits);
        let template = templates.min_by_key(|template| template.matches('{').count());
        let template = template.unwrap_or_else(|| panic!("GitHub has no path {segments:?}"));
        format!("/paths/{}/{}", template.replace('/', "~1"), method.to_lowercase())
    }

    /// The pointer of a parameter's schema.
    fn parameter(&self, operation: &str, name: &str) -> String {
        let count = items(&self.at(operation)["parameters"]).len();
        let mut parameters = (0..count).map(|index| self.follow(format!("{operation}/parameters/{index}")));
        let found = parameters.find(|pointer| self.at(pointer)["name"] == name);
        found.unwrap_or_else(|| panic!("{operation} has no parameter {name}")) + "/schema"
    }

    /// A schema without references, and with `nullable` of OpenAPI 3.0 translated to JSON Schema.
    fn inline(&self, schema: &Value) -> Value {
        if let Some(reference) = schema["$ref"].as_str() {
            return self.inline(self.at(&reference[1..]));
        }
        let inlined = match schema {
            Value::Object(fields) => {
                fields.iter().map(|(name, value)| (name.clone(), self.inline(value))).collect()
            }
            Value::Array(values) => values.iter().map(|value| self.inline(value)).collect(),
            other => other.clone(),
        };
        if schema["nullable"] == true { json!({ "anyOf": [{ "type": "null" }, inlined] }) } else { inlined }
    }

    fn follow(&self, pointer: String) -> String {
        let target = self.at(&pointer)["$ref"].as_str();
        target.map_or(pointer, |reference| reference[1..].to_owned())
    }

    fn at(&self, pointer: &str) -> &Value {
        self.document.pointer(pointer).unwrap_or_else(|| panic!("the description has no {pointer}"))
    }
}
