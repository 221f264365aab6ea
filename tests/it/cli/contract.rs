//! The command line and the server agree on what can be called.

use plumbline_cli::{Method, ROUTES};
use plumbline_test_support::cli::contract::body_violation;
use serde_json::{Value, json};

/// A path with its parameters' names taken out: they are the server's own business.
fn shape(path: &str) -> String {
    let segments = path.split('/').map(|segment| if segment.starts_with('{') { "{}" } else { segment });
    segments.collect::<Vec<_>>().join("/")
}

/// The declared calls that an OpenAPI document does not have, by path or by method.
fn unserved(table: &[(Method, &str)], document: &Value) -> Vec<String> {
    let paths = document["paths"].as_object().expect("the server has routes");
    let is_served = |method: Method, template: &str| {
        let method = method.as_str().to_lowercase();
        paths.iter().any(|(path, item)| shape(path) == shape(template) && item.get(&method).is_some())
    };
    table
        .iter()
        .filter(|(method, template)| !is_served(*method, template))
        .map(|(method, template)| format!("{} {template}", method.as_str()))
        .collect()
}

#[test]
fn a_misspelled_or_mistyped_field_violates_the_schema() {
    let violation = |body| body_violation("POST", "/api/v1/approvals/7/reject", &body);
    assert_eq!(violation(json!({ "comment": "no" })), None);
    assert!(violation(json!({ "coment": "no" })).is_some_and(|reason| reason.contains("coment")));
    assert!(violation(json!({ "comment": 7 })).is_some());
}

#[test]
fn every_call_of_the_command_line_is_a_route_of_the_server() {
    let document = plumbline_api::openapi::document();
    let document = serde_json::to_value(document).expect("a document is JSON");

    let unserved = unserved(ROUTES, &document);

    assert!(unserved.is_empty(), "the server does not serve what plumb calls:\n{}", unserved.join("\n"));
}

#[test]
fn the_comparison_sees_a_wrong_path_and_a_wrong_method() {
    let document = json!({ "paths": { "/api/v1/runs/{run_id}": { "get": {} } } });
    let table = [
        (Method::Get, "/api/v1/runs/{id}"),
        (Method::Delete, "/api/v1/runs/{id}"),
        (Method::Get, "/api/v1/runs/{id}/steps"),
    ];

    assert_eq!(unserved(&table, &document), ["DELETE /api/v1/runs/{id}", "GET /api/v1/runs/{id}/steps"]);
}
