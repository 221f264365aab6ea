//! Bodies and queries. Clients send empty bodies, empty types and fields of features that Plumbline lacks, so only what
//! a handler reads is checked.

use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use plumbline_core::Deps;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::body::{Query, decode, invalid_field, read_within};
use crate::problem::Problem;

/// Terraform and OpenTofu send this header with both kinds of backend. API libraries do not.
pub(super) const CLIENT_VERSION: &str = "terraform-version";
const PAGE_SIZE_DEFAULT: usize = 20;
const PAGE_SIZE_MAX: usize = 100;

/// Whether the `User-Agent` starts with this product name.
pub(super) fn is_client(headers: &HeaderMap, product: &str) -> bool {
    headers.get(header::USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(product.as_bytes()))
}

/// A JSON object with any content type. An empty body and `null` count as `{}`.
#[derive(Clone, Debug)]
pub(crate) struct Lenient<T>(pub T);

impl<T: DeserializeOwned> FromRequest<Deps> for Lenient<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, deps: &Deps) -> Result<Self, Problem> {
        let body = read_within(request.into_body(), deps.limits.body_bytes_max).await?;
        let text: &[u8] = match body.trim_ascii() {
            b"" | b"null" => b"{}",
            text => text,
        };
        decode(text).map(Self)
    }
}

/// The `data` of a JSON:API request. Missing attributes are their type's default.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Input<A> {
    #[serde(default)]
    pub attributes: A,
    #[serde(default)]
    pub relationships: Value,
}

impl<A> Input<A> {
    /// The ID in a to-one relationship.
    pub(crate) fn related(&self, name: &str) -> Option<&str> {
        self.relationships[name]["data"]["id"].as_str()
    }
}

/// Whether an attribute has a value. Clients send empty values for the settings that their user left out.
pub(super) fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(is_on) => *is_on,
        Value::Number(_) => true,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
    }
}

/// A request document with any `data`.
#[derive(Clone, Debug, Deserialize)]
pub struct Data<T> {
    #[serde(default)]
    pub data: T,
}

impl<A: DeserializeOwned + Default> FromRequest<Deps> for Input<A> {
    type Rejection = Problem;

    async fn from_request(request: Request, deps: &Deps) -> Result<Self, Problem> {
        let Lenient(document) = Lenient::<Data<Self>>::from_request(request, deps).await?;
        Ok(document.data)
    }
}

/// The query. Unknown parameters are ignored.
#[derive(Clone, Debug)]
pub(crate) struct Params(pub Vec<(String, String)>);

impl FromRequestParts<Deps> for Params {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, deps: &Deps) -> Result<Self, Problem> {
        let Query(pairs) = Query::<Vec<(String, String)>>::from_request_parts(parts, deps).await?;
        Ok(Self(pairs))
    }
}

impl Params {
    /// A parameter's value, unless it is empty.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, value)| key == name && !value.is_empty()).map(|(_, value)| value.as_str())
    }

    /// The values of a parameter that is repeated or separated by commas.
    pub(crate) fn list(&self, name: &str) -> Vec<&str> {
        let values = self.0.iter().filter(|(key, _)| key == name).flat_map(|(_, value)| value.split(','));
        values.map(str::trim).filter(|value| !value.is_empty()).collect()
    }

    /// Whether `include` names the relationship, with hyphens or underscores.
    pub(crate) fn includes(&self, name: &str) -> bool {
        self.list("include").into_iter().any(|given| given.replace('_', "-") == name.replace('_', "-"))
    }

    /// `page[number]` and `page[size]`.
    pub(crate) fn paging(&self) -> Result<Paging, Problem> {
        let number = |name: &str, default: usize| match self.get(name).map(str::parse::<usize>) {
            None | Some(Ok(0)) => Ok(default),
            Some(Ok(number)) => Ok(number),
            Some(Err(_)) => Err(invalid_field(name, "must be a positive whole number")),
        };
        let size = number("page[size]", PAGE_SIZE_DEFAULT)?.min(PAGE_SIZE_MAX);
        Ok(Paging { number: number("page[number]", 1)?, size })
    }
}

/// A numbered page. Both fields are at least 1.
#[derive(Clone, Copy, Debug)]
pub struct Paging {
    pub number: usize,
    pub size: usize,
}

impl Paging {
    /// How many items precede the page.
    pub fn offset(self) -> usize {
        (self.number - 1).saturating_mul(self.size)
    }

    /// The page's part of a whole list.
    pub fn slice<T>(self, all: Vec<T>) -> Vec<T> {
        all.into_iter().skip(self.offset()).take(self.size).collect()
    }
}
