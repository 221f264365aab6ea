//! The documents by which clients find out what there is: versions, groups, resources, and the stub of an OpenAPI description.

use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse as _, Response};
use serde_json::{Value, json};

use crate::kinds::{self, Kind};
use crate::store::Contents;
use crate::target;

/// The version that this server passes for. Charts look at it (`kubeVersion`, `.Capabilities`).
const VERSION: (&str, &str, &str) = ("1", "33", "v1.33.1");
const VERBS: [&str; 8] = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];

/// What clients ask for who want all groups and resources in one document. It is also the type of that document.
const WHOLE: &str = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/// Whether the client reads all groups and resources from one document.
fn wants_whole(headers: &HeaderMap) -> bool {
    headers
        .get(header::ACCEPT)
        .and_then(|accept| accept.to_str().ok())
        .is_some_and(|accept| accept.contains(WHOLE))
}

/// The answer with the document at a path; `None` if it is none of these.
pub(crate) fn answer(path: &str, headers: &HeaderMap, contents: &Contents) -> Option<Response> {
    let is_whole = wants_whole(headers) && matches!(path, "/api" | "/apis");
    let document = document(path, is_whole, contents)?;
    let content_type = if is_whole { WHOLE } else { "application/json" };
    Some(([(header::CONTENT_TYPE, content_type)], document.to_string()).into_response())
}

fn document(path: &str, is_whole: bool, contents: &Contents) -> Option<Value> {
    let segments: Vec<&str> = path.trim_matches('/').split('/').collect();
    let kinds = || kinds::built_in().iter().cloned().chain(target::defined(contents));
    let in_group = |group: &str| kinds().filter(|kind| kind.group == group).collect::<Vec<_>>();
    match segments.as_slice() {
        ["version"] => {
            let (major, minor, git) = VERSION;
            Some(json!({ "major": major, "minor": minor, "gitVersion": git, "platform": "linux/amd64" }))
        }
        ["api"] if is_whole => Some(whole(&in_group(""))),
        ["apis"] if is_whole => {
            Some(whole(&kinds().filter(|kind| !kind.group.is_empty()).collect::<Vec<_>>()))
        }
        ["api"] => Some(json!({ "kind": "APIVersions", "versions": ["v1"] })),
        ["apis"] => {
            let groups: Vec<Value> =
                groups(&kinds().collect::<Vec<_>>()).iter().map(|group| group_entry(group)).collect();
            Some(json!({ "kind": "APIGroupList", "apiVersion": "v1", "groups": groups }))
        }
        ["apis", group] => {
            let kinds = in_group(group);
            let mut entry = group_entry(kinds.first()?);
            entry["kind"] = json!("APIGroup");
            entry["apiVersion"] = json!("v1");
            Some(entry)
        }
        ["api", "v1"] => Some(resource_list(&in_group(""))),
        ["apis", group, version] => {
            let kinds = in_group(group);
            (kinds.first()?.version == *version).then(|| resource_list(&kinds))
        }
        ["openapi", "v3"] => Some(openapi_index(&kinds().collect::<Vec<_>>())),
        ["openapi", "v3", "api", "v1"] => Some(openapi(&in_group(""))),
        ["openapi", "v3", "apis", group, _] => Some(openapi(&in_group(group))),
        _ => None,
    }
}

/// One kind of each group but the core's, in order.
fn groups(kinds: &[Kind]) -> Vec<&Kind> {
    let mut groups: Vec<&Kind> = Vec::new();
    for kind in kinds {
        if !kind.group.is_empty() && groups.iter().all(|known| known.group != kind.group) {
            groups.push(kind);
        }
    }
    groups
}

fn group_entry(kind: &Kind) -> Value {
    let version = json!({ "groupVersion": kind.api_version(), "version": kind.version });
    json!({ "name": kind.group, "versions": [version], "preferredVersion": version })
}

fn resource_list(kinds: &[Kind]) -> Value {
    let resources: Vec<Value> = kinds
        .iter()
        .map(|kind| {
            json!({
                "name": kind.plural, "singularName": kind.singular(), "namespaced": kind.is_namespaced,
                "kind": kind.kind, "verbs": VERBS, "shortNames": kind.short_names, "categories": categories(kind),
            })
        })
        .collect();
    let version = kinds.first().map(Kind::api_version);
    json!({ "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": version, "resources": resources })
}

fn categories(kind: &Kind) -> &'static [&'static str] {
    if kind.is_in_all() { &["all"] } else { &[] }
}

/// All groups with all their resources at once, which saves clients a dozen requests.
fn whole(kinds: &[Kind]) -> Value {
    let resource = |kind: &Kind| {
        json!({
            "resource": kind.plural, "singularResource": kind.singular(), "verbs": VERBS,
            "scope": if kind.is_namespaced { "Namespaced" } else { "Cluster" },
            "responseKind": { "group": kind.group, "version": kind.version, "kind": kind.kind },
            "shortNames": kind.short_names, "categories": categories(kind),
        })
    };
    let mut items: Vec<Value> = Vec::new();
    for first in kinds {
        if items.iter().any(|item| item["metadata"]["name"] == first.group) {
            continue;
        }
        let resources: Vec<Value> =
            kinds.iter().filter(|kind| kind.group == first.group).map(resource).collect();
        let versions = json!([{ "version": first.version, "freshness": "Current", "resources": resources }]);
        items.push(json!({ "metadata": { "name": first.group }, "versions": versions }));
    }
    json!({ "kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2", "metadata": {}, "items": items })
}

fn openapi_index(kinds: &[Kind]) -> Value {
    let mut paths = json!({ "api/v1": { "serverRelativeURL": "/openapi/v3/api/v1" } });
    for group in groups(kinds) {
        let path = format!("apis/{}", group.api_version());
        paths[&path] = json!({ "serverRelativeURL": format!("/openapi/v3/{path}") });
    }
    json!({ "paths": paths })
}

/// No schemas. It says that the server checks fields itself, so that clients do not ask for schemas to do it.
fn openapi(kinds: &[Kind]) -> Value {
    let mut paths = json!({});
    for kind in kinds {
        let root = if kind.group.is_empty() { "/api" } else { "/apis" };
        let place = if kind.is_namespaced { "/namespaces/{namespace}" } else { "" };
        let path = format!("{root}/{}{place}/{}/{{name}}", kind.api_version(), kind.plural);
        paths[path] = json!({ "patch": {
            "parameters": [
                { "name": "dryRun", "in": "query", "schema": { "type": "string" } },
                { "name": "fieldValidation", "in": "query", "schema": { "type": "string" } },
            ],
            "responses": {},
            "x-kubernetes-group-version-kind": { "group": kind.group, "version": kind.version, "kind": kind.kind },
        }});
    }
    json!({ "openapi": "3.0.0", "info": { "title": "Kubernetes", "version": VERSION.2 }, "paths": paths })
}
