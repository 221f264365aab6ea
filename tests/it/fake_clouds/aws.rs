//! The Tagging API (JSON 1.1 protocol) and Resource Explorer (REST-JSON).

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use axum::response::{IntoResponse as _, Response};
use chrono::NaiveDateTime;
use plumbline_core::formats::assets::ListedAsset;
use serde_json::{Value, json};

use super::{Clouds, ERROR_MESSAGE, Fault, Request, json, page_size};

pub(super) const GET_RESOURCES: &str = "ResourceGroupsTaggingAPI_20170126.GetResources";
const EXPLORER: &str = "resource-explorer-2";

pub(super) fn get_resources(clouds: &mut Clouds, request: &Request) -> Result<Response, Fault> {
    let (region, input) = (signed_region(clouds, request, "tagging")?, request.json()?);
    if clouds.settings.denied_region == Some(region) {
        return Err(Fault::Denied);
    }
    let all = clouds.aws.get(region).cloned().unwrap_or_default();
    let size = page_size(&input["ResourcesPerPage"], 50, 100)?;
    let page = clouds.page(region, all, input["PaginationToken"].as_str(), size)?;
    let mappings = page.assets.iter().map(|asset| json!({ "ResourceARN": asset.id, "Tags": tags(asset) }));
    let mappings: Vec<Value> = mappings.collect();
    // The last page has an empty token.
    Ok(json(
        200,
        json!({ "ResourceTagMappingList": mappings, "PaginationToken": page.next.unwrap_or_default() }),
    ))
}

pub(super) fn get_view(clouds: &mut Clouds, request: &Request) -> Result<Response, Fault> {
    let input = view_input(clouds, request)?;
    let properties = if clouds.settings.view_omits_tags { json!([]) } else { json!([{ "Name": "tags" }]) };
    Ok(json(
        200,
        json!({ "View": { "ViewArn": input["ViewArn"], "IncludedProperties": properties }, "Tags": {} }),
    ))
}

/// The view covers every account.
pub(super) fn list_resources(clouds: &mut Clouds, request: &Request) -> Result<Response, Fault> {
    let input = view_input(clouds, request)?;
    let account =
        input["Filters"]["FilterString"].as_str().and_then(|filter| filter.strip_prefix("accountid:"));
    let all =
        clouds.aws.values().flatten().filter(|asset| account.is_none_or(|id| id == arn_part(&asset.id, 4)));
    let all: Vec<ListedAsset> = all.cloned().collect();
    let size = page_size(&input["MaxResults"], 100, 1_000)?;
    let page = clouds.page(EXPLORER, all, input["NextToken"].as_str(), size)?;
    let resource = |asset: &ListedAsset| {
        json!({
            "Arn": asset.id, "OwningAccountId": arn_part(&asset.id, 4), "Region": asset.region,
            "ResourceType": asset.asset_type, "Service": arn_part(&asset.id, 2),
            "Properties": if asset.tags.is_empty() { json!([]) } else { json!([{ "Name": "tags", "Data": tags(asset) }]) },
        })
    };
    let mut output = json!({ "ViewArn": input["ViewArn"] });
    if !page.assets.is_empty() {
        output["Resources"] = page.assets.iter().map(resource).collect();
    }
    // As documented: no token if the maximum page size was requested.
    if let Some(next) = page.next.filter(|_| size < 1_000) {
        output["NextToken"] = next.into();
    }
    Ok(json(200, output))
}

pub(super) fn tagging_error(fault: Fault) -> Response {
    let (status, code) = match fault {
        Fault::ExpiredCredentials => (400, "ExpiredTokenException"),
        Fault::Denied => (400, "AccessDeniedException"),
        Fault::Throttled => (400, "ThrottledException"),
        Fault::Unavailable => (500, "InternalServiceException"),
        Fault::ExpiredToken => (400, "PaginationTokenExpiredException"),
        _ => (400, "InvalidParameterException"),
    };
    json(status, json!({ "__type": format!("com.amazonaws.tagging#{code}"), "Message": ERROR_MESSAGE }))
}

pub(super) fn explorer_error(fault: Fault) -> Response {
    let (status, code) = match fault {
        Fault::ExpiredCredentials => (403, "ExpiredTokenException"),
        Fault::Denied => (403, "AccessDeniedException"),
        Fault::Throttled => (429, "ThrottlingException"),
        Fault::Unavailable => (500, "InternalServerException"),
        _ => (400, "ValidationException"),
    };
    let header = [("x-amzn-errortype", format!("{code}:http://errors.invalid/"))];
    (header, json(status, json!({ "Message": ERROR_MESSAGE }))).into_response()
}

/// A view can be used only in its own region.
fn view_input(clouds: &Clouds, request: &Request) -> Result<Value, Fault> {
    let (region, input) = (signed_region(clouds, request, EXPLORER)?, request.json()?);
    let is_in_region = input["ViewArn"].as_str().is_some_and(|arn| arn_part(arn, 3) == region);
    if is_in_region { Ok(input) } else { Err(Fault::InvalidInput) }
}

/// The region of a request that is signed for `service` and addressed to its regional host.
fn signed_region<'a>(clouds: &Clouds, request: &'a Request, service: &str) -> Result<&'a str, Fault> {
    let [key_id, _, region, signed_service, "aws4_request"] =
        authorization_field(request, "Credential=").split('/').collect::<Vec<_>>()[..]
    else {
        return Err(Fault::Denied);
    };
    let keys = clouds.settings.aws_keys.iter().find(|keys| keys.access_key_id() == key_id);
    let is_valid = signed_service == service
        && request.header("host") == format!("{service}.{region}.amazonaws.com")
        && keys.is_none_or(|keys| {
            keys.session_token().unwrap_or_default() == request.header("x-amz-security-token")
                && signature(keys, request, service, region) == authorization_field(request, "Signature=")
        });
    if is_valid { Ok(region) } else { Err(Fault::Denied) }
}

/// Signs the request again, as it arrived.
fn signature(keys: &Credentials, request: &Request, service: &str, region: &str) -> String {
    let at = NaiveDateTime::parse_from_str(request.header("x-amz-date"), "%Y%m%dT%H%M%SZ").unwrap();
    let identity = keys.clone().into();
    let params = SigningParams::builder().identity(&identity).region(region).name(service);
    let params =
        params.time(at.and_utc().into()).settings(SigningSettings::default()).build().unwrap().into();
    // The signer adds these itself.
    let names = authorization_field(request, "SignedHeaders=").split(';');
    let names = names.filter(|name| !["x-amz-date", "x-amz-security-token"].contains(name));
    let headers = names.map(|name| (name, request.header(name)));
    let url = format!("https://{}{}", request.header("host"), request.uri);
    let signable = SignableRequest::new("POST", &url, headers, SignableBody::Bytes(request.body.as_bytes()));
    let (_, signature) = sign(signable.unwrap(), &params).unwrap().into_parts();
    signature
}

fn authorization_field<'a>(request: &'a Request, name: &str) -> &'a str {
    let rest = request.header("authorization").split_once(name).map_or("", |(_, rest)| rest);
    rest.split(',').next().unwrap_or_default()
}

fn arn_part(arn: &str, index: usize) -> &str {
    arn.split(':').nth(index).unwrap_or_default()
}

fn tags(asset: &ListedAsset) -> Value {
    asset.tags.iter().map(|(key, value)| json!({ "Key": key, "Value": value })).collect()
}
