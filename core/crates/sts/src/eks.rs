//! The token of an EKS cluster: a signed request that asks AWS "who am I", which the cluster sends. It names the cluster in a
//! signed header, so it opens no other.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, Utc};
use plumbline_formats::protocol::AwsKeys;
use plumbline_formats::text::percent_encode;

use crate::endpoint::SERVICE;
use crate::request::BODY;
use crate::signature::{Request, signature};
use crate::transport::host;

/// What EKS asks for; it takes the token for a quarter of an hour all the same.
const LIFETIME: Duration = Duration::from_secs(60);

/// A token for the cluster of this name in this region.
pub fn eks_token(keys: &AwsKeys, region: &str, cluster_name: &str, at: DateTime<Utc>) -> String {
    let signed =
        signature(keys, SERVICE, region, at, &[("x-k8s-aws-id", cluster_name)], Request::Presigned(LIFETIME));
    // Input that cannot be signed yields an unsigned token, which the cluster rejects.
    let query = signed.into_iter().flatten().map(|(name, value)| [name, &percent_encode(&value)].join("="));
    let url = format!("https://{}/?{BODY}&{}", host(SERVICE, region), query.collect::<Vec<_>>().join("&"));
    format!("k8s-aws-v1.{}", URL_SAFE_NO_PAD.encode(url))
}
