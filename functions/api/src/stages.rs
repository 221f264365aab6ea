//! API Gateway stages. `lambda_http` puts a named stage before the request's path, where no route would match it.

use axum::Router;
use axum::http::Uri;
use lambda_http::Request;
use lambda_http::request::RequestContext;
use lambda_http::tower::util::MapRequest;

/// Serves the routes under any stage. Not a layer of the router: those run after the route has been chosen.
pub fn any_stage(router: Router) -> MapRequest<Router, fn(Request) -> Request> {
    MapRequest::new(router, strip_stage as fn(Request) -> Request)
}

fn strip_stage(mut request: Request) -> Request {
    if let Some(uri) = uri_without_stage(&request) {
        *request.uri_mut() = uri;
    }
    request
}

/// `None` if the path does not start with a named stage.
fn uri_without_stage(request: &Request) -> Option<Uri> {
    let Some(RequestContext::ApiGatewayV2(context)) = request.extensions().get::<RequestContext>() else {
        return None;
    };
    let stage = context.stage.as_deref().filter(|stage| *stage != "$default")?;
    let target = request.uri().path_and_query()?.as_str();
    let rest = target.strip_prefix('/')?.strip_prefix(stage).filter(|rest| rest.starts_with('/'))?;
    let mut parts = request.uri().clone().into_parts();
    parts.path_and_query = Some(rest.parse().ok()?);
    Uri::from_parts(parts).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::strip_stage;

    #[test]
    fn a_named_stage_is_not_part_of_the_path() {
        for (stage, path) in
            [("$default", "/api/v1/runs"), ("prod", "/api/v1/runs"), ("prod", "/prod/api/v1/runs")]
        {
            let event = json!({
                "version": "2.0",
                "routeKey": "$default",
                "rawPath": path,
                "rawQueryString": "limit=1",
                "headers": { "host": "plumbline.test" },
                "requestContext": {
                    "stage": stage,
                    "http": { "method": "GET", "path": path, "protocol": "HTTP/1.1", "sourceIp": "127.0.0.1" },
                    "timeEpoch": 0,
                },
                "isBase64Encoded": false,
            });
            let request = strip_stage(lambda_http::request::from_str(&event.to_string()).expect("an event"));
            assert_eq!(
                request.uri().to_string(),
                "https://plumbline.test/api/v1/runs?limit=1",
                "{stage} {path}"
            );
        }
    }
}
