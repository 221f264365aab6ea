//! What a request is about: its path, its query, its body.

use std::collections::HashMap;

use axum::http::{HeaderMap, header};
use serde_json::Value;

use crate::failure::Failure;
use crate::kinds::{self, DEFINITIONS, Kind};
use crate::protobuf;
use crate::selectors::Selector;
use crate::store::{Contents, Key};

/// What writes are called by when a client gives no name at all.
const UNKNOWN_MANAGER: &str = "unknown";

/// A resource, or one object of it.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub kind: Kind,
    /// `None` for all namespaces, and for kinds without.
    pub namespace: Option<String>,
    /// `None` for the whole resource.
    pub name: Option<String>,
    /// `status`, behind an object's name.
    pub subresource: Option<String>,
}

impl Target {
    /// Reads `/api/v1/namespaces/web/pods/a` and its kin.
    pub(crate) fn parse(path: &str, contents: &Contents) -> Result<Self, Failure> {
        let segments: Vec<&str> = path.trim_matches('/').split('/').collect();
        let (group, version, rest) = match segments.as_slice() {
            ["api", version, rest @ ..] => ("", *version, rest),
            ["apis", group, version, rest @ ..] => (*group, *version, rest),
            _ => return Err(Failure::no_such_resource()),
        };
        let (namespace, rest) = match rest {
            ["namespaces", namespace, inner @ ..] if !inner.is_empty() && !is_subresource(inner) => {
                (Some((*namespace).to_owned()), inner)
            }
            _ => (None, rest),
        };
        let (plural, name, subresource) = match rest {
            [plural] => (*plural, None, None),
            [plural, name] => (*plural, Some(*name), None),
            [plural, name, subresource] => (*plural, Some(*name), Some(*subresource)),
            _ => return Err(Failure::no_such_resource()),
        };
        let kind = find_kind(contents, |kind| {
            (kind.group.as_str(), kind.version.as_str(), kind.plural.as_str()) == (group, version, plural)
        });
        let kind = kind.ok_or_else(Failure::no_such_resource)?;
        let has_place = kind.is_namespaced == namespace.is_some() || (kind.is_namespaced && name.is_none());
        if !has_place || subresource.is_some_and(|subresource| subresource != "status") {
            return Err(Failure::no_such_resource());
        }
        let owned = |text: Option<&str>| text.map(str::to_owned);
        Ok(Self { kind, namespace, name: owned(name), subresource: owned(subresource) })
    }

    /// Where an object of this name lies.
    pub(crate) fn key(&self, name: &str) -> Key {
        let namespace = self.namespace.clone().unwrap_or_default();
        Key { resource: self.kind.resource(), namespace, name: name.to_owned() }
    }
}

/// `/namespaces/web/status` is the namespace's own, not a resource within it.
fn is_subresource(inner: &[&str]) -> bool {
    matches!(inner, ["status" | "finalize"])
}

/// The first kind that fits, of those that are built in and those that were defined.
pub(crate) fn find_kind(contents: &Contents, is_wanted: impl Fn(&Kind) -> bool) -> Option<Kind> {
    let built_in = kinds::built_in().iter().find(|kind| is_wanted(kind)).cloned();
    built_in.or_else(|| defined(contents).find(|kind| is_wanted(kind)))
}

/// The kinds that custom resource definitions add.
pub(crate) fn defined(contents: &Contents) -> impl Iterator<Item = Kind> {
    contents.list(DEFINITIONS, None).filter_map(|(_, definition)| Kind::defined_by(definition))
}

/// The parameters behind the question mark.
#[derive(Clone, Debug, Default)]
pub(crate) struct Query(pub HashMap<String, String>);

impl Query {
    pub(crate) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    pub(crate) fn is_set(&self, name: &str) -> bool {
        matches!(self.text(name), "true" | "1")
    }

    /// `None` where it is absent, empty or no number.
    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.text(name).parse().ok()
    }

    /// Whether nothing is to be kept.
    pub(crate) fn is_dry_run(&self) -> bool {
        self.text("dryRun") == "All"
    }

    pub(crate) fn selector(&self) -> Result<Selector, Failure> {
        Selector::parse(self.text("labelSelector"), self.text("fieldSelector")).map_err(Failure::bad_request)
    }

    /// Who writes: what the client says, or the first word of its user agent.
    pub(crate) fn manager(&self, headers: &HeaderMap) -> String {
        let agent = headers.get(header::USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
        let names = [self.text("fieldManager"), agent.split('/').next().unwrap_or_default(), UNKNOWN_MANAGER];
        names.into_iter().find(|name| !name.is_empty()).unwrap_or_default().to_owned()
    }
}

/// The body as JSON, whichever of the two forms of clients it has.
pub(crate) fn parse_body(body: &[u8]) -> Result<Value, Failure> {
    if body.starts_with(protobuf::MAGIC) {
        return protobuf::parse(body).map_err(|why| Failure::unsupported_media(&why));
    }
    serde_json::from_slice(body)
        .map_err(|error| Failure::bad_request(format!("the body is not JSON: {error}")))
}
