//! HTTP for cloud APIs without an SDK: endpoints, signed AWS requests and bounded responses. The listers and the KMS and
//! Secrets Manager clients use it too.

use std::time::Duration;

use chrono::{DateTime, Utc};
use plumbline_formats::aws::Partition;
use plumbline_formats::protocol::AwsKeys;
use plumbline_formats::text::percent_encode;
use reqwest::header::{HOST, HeaderValue};
use reqwest::{Client, RequestBuilder, Response, Url};

use crate::signature::{Request, signature};

/// The endpoint cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct EndpointError(String);

/// A base URL, with a client that follows no redirects.
#[derive(Clone, Debug)]
pub struct Endpoint {
    http: Client,
    base: Url,
}

impl Endpoint {
    /// `base` must use HTTPS unless it is on loopback. `timeout` covers a whole request, including its response body.
    pub fn new(base: &str, timeout: Duration) -> Result<Self, EndpointError> {
        let base = Url::parse(base).map_err(|_| EndpointError("must be an https:// URL".into()))?;
        let is_local = matches!(base.host_str(), Some("127.0.0.1" | "localhost" | "[::1]"));
        if base.scheme() != "https" && !(base.scheme() == "http" && is_local) {
            return Err(EndpointError("must start with https://".into()));
        }
        let mut http = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(timeout)
            .user_agent(concat!("plumbline/", env!("CARGO_PKG_VERSION")));
        if is_local {
            http = http.no_proxy();
        }
        let http =
            http.build().map_err(|error| EndpointError(format!("cannot create the HTTP client: {error}")))?;
        Ok(Self { http, base })
    }

    /// A GET request. `path` is percent-encoded and has no leading slash.
    pub fn get(&self, path: &str, query: &[(&str, &str)]) -> RequestBuilder {
        self.http.get(self.url(path, query))
    }

    /// A POST request. `path` is percent-encoded and has no leading slash.
    pub fn post(&self, path: &str, query: &[(&str, &str)]) -> RequestBuilder {
        self.http.post(self.url(path, query))
    }

    fn url(&self, path: &str, query: &[(&str, &str)]) -> Url {
        let mut url = self.base.clone();
        if !path.is_empty() {
            url.set_path(&format!("{}/{path}", self.base.path().trim_end_matches('/')));
        }
        if !query.is_empty() {
            // As in a signature. Form encoding differs for a space, `*` and `~`.
            let pair =
                |(name, value): &(&str, &str)| format!("{}={}", percent_encode(name), percent_encode(value));
            url.set_query(Some(&Vec::from_iter(query.iter().map(pair)).join("&")));
        }
        url
    }
}

/// An AWS service in one region.
#[derive(Clone, Debug)]
pub struct AwsEndpoint {
    endpoint: Endpoint,
    service: &'static str,
    region: String,
    /// Whether requests name and sign the regional host, wherever they are sent.
    signs_regional_host: bool,
}

impl AwsEndpoint {
    /// `service` is both the host prefix and the signing name. `endpoint` replaces the regional URL, for example with a VPC
    /// endpoint; requests still name and sign the regional host.
    pub fn new(
        service: &'static str,
        region: &str,
        endpoint: Option<&str>,
        timeout: Duration,
    ) -> Result<Self, EndpointError> {
        let regional = format!("https://{}", host(service, region));
        let endpoint = Endpoint::new(endpoint.unwrap_or(&regional), timeout)?;
        Ok(Self { endpoint, service, region: region.to_owned(), signs_regional_host: true })
    }

    /// Requests name and sign the URL that they are sent to, as those of the AWS SDKs do.
    pub fn signing_own_url(self) -> Self {
        Self { signs_regional_host: false, ..self }
    }

    /// A signed POST request. `None` if the keys contain characters that are not valid in a header.
    pub fn signed_post(
        &self,
        keys: &AwsKeys,
        at: DateTime<Utc>,
        path: &str,
        headers: &[(&str, &str)],
        body: String,
    ) -> Option<RequestBuilder> {
        let url = if self.signs_regional_host {
            format!("https://{}/{path}", host(self.service, &self.region))
        } else {
            self.endpoint.url(path, &[]).to_string()
        };
        let unsigned = Request::Post { url: &url, body: &body };
        let signed = signature(keys, self.service, &self.region, at, headers, unsigned)?;
        let mut request = self.post(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        with_signature(request.body(body), signed)
    }

    /// A signed GET request to S3. It signs the URL that it is sent to.
    pub fn signed_get(
        &self,
        keys: &AwsKeys,
        at: DateTime<Utc>,
        path: &str,
        query: &[(&str, &str)],
    ) -> Option<RequestBuilder> {
        let url = self.endpoint.url(path, query);
        let signed = signature(keys, self.service, &self.region, at, &[], Request::Get(url.as_str()))?;
        with_signature(self.endpoint.http.get(url), signed)
    }

    /// An unsigned POST request.
    pub(crate) fn post(&self, path: &str) -> RequestBuilder {
        let request = self.endpoint.post(path, &[]);
        if self.signs_regional_host {
            request.header(HOST, host(self.service, &self.region))
        } else {
            request
        }
    }
}

fn with_signature(request: RequestBuilder, headers: Vec<(&str, String)>) -> Option<RequestBuilder> {
    headers.into_iter().try_fold(request, |request, (name, value)| {
        let mut value = HeaderValue::from_str(&value).ok()?;
        value.set_sensitive(true);
        Some(request.header(name, value))
    })
}

/// Reads a response body. `None` if it is longer than `bytes_max`.
pub async fn read_body(response: &mut Response, bytes_max: usize) -> reqwest::Result<Option<Vec<u8>>> {
    plumbline_http::read_body(response, bytes_max).await
}

/// The regional host name of a service, which a signature covers.
pub(crate) fn host(service: &str, region: &str) -> String {
    format!("{service}.{region}.{}", Partition::of(region).domain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endpoint_is_encrypted_or_on_this_machine() {
        for (endpoint, is_fine) in [
            ("https://vpce-1.sts.eu-central-1.vpce.amazonaws.com", true),
            ("http://127.0.0.1:9", true),
            ("http://192.0.2.1", false),
            ("sts", false),
        ] {
            assert_eq!(Endpoint::new(endpoint, Duration::ZERO).is_ok(), is_fine, "{endpoint}");
        }
        let china = AwsEndpoint::new("sts", "cn-north-1", None, Duration::ZERO).expect("fine");
        assert_eq!(china.endpoint.url("", &[]).as_str(), "https://sts.cn-north-1.amazonaws.com.cn/");
        let nested = Endpoint::new("http://127.0.0.1:9/base/", Duration::ZERO).expect("fine");
        assert_eq!(
            nested.url("a:b", &[("c", "+/="), ("d", " *~")]).as_str(),
            "http://127.0.0.1:9/base/a:b?c=%2B%2F%3D&d=%20%2A~"
        );
    }
}
