use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, Request};
use tower::ServiceExt as _;

use crate::{Files, router, serves};

const BUILT: &[(&str, &[u8])] = &[
    ("assets/app-1a.js", b"script"),
    ("assets/app-1a.js.gz", b"compressed script"),
    ("assets/font-2b.woff2", b"font"),
    ("csp.txt", b"default-src 'none'; script-src 'self'\n"),
    ("favicon.svg", b"icon"),
    ("index.html", b"page"),
];

struct Reply {
    status: u16,
    headers: HeaderMap,
    body: String,
}

async fn send(router: Router, method: &str, path: &str, headers: &[(&str, &str)]) -> Reply {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let (parts, body) = router.oneshot(request.body(Body::empty()).unwrap()).await.unwrap().into_parts();
    let body = String::from_utf8(to_bytes(body, usize::MAX).await.unwrap().to_vec()).unwrap();
    Reply { status: parts.status.as_u16(), headers: parts.headers, body }
}

async fn get(path: &str, headers: &[(&str, &str)]) -> Reply {
    send(router(Files::Embedded(BUILT)), "GET", path, headers).await
}

#[tokio::test]
async fn every_page_gets_the_index() {
    for path in ["/", "/index.html", "/auth/oidc-finish", "/api-reference", "/u/a/services/web.v2?tab=a.js"] {
        let reply = get(path, &[]).await;
        assert_eq!((reply.status, reply.body.as_str()), (200, "page"), "{path}");
        assert_eq!(reply.headers["content-type"], "text/html; charset=utf-8");
        assert_eq!(reply.headers["cache-control"], "no-cache");
    }
}

#[tokio::test]
async fn the_paths_of_other_functions_are_not_pages() {
    for path in ["/api", "/api/v2", "/executor/v9", "/.well-known/x", "/metrics", "/blobs/a", "/objects/a"] {
        assert!(!serves(path), "{path}");
        assert_eq!(get(path, &[]).await.status, 404, "{path}");
    }
}

#[tokio::test]
async fn missing_and_internal_files_are_not_found_and_not_cached() {
    for path in ["/assets/old.js", "/assets", "/assets/", "/favicon.ico", "/csp.txt", "/assets/app-1a.js.gz"]
    {
        let reply = get(path, &[]).await;
        assert_eq!(reply.status, 404, "{path}");
        assert_eq!(reply.headers["cache-control"], "no-store");
    }
}

#[tokio::test]
async fn pages_files_and_errors_have_the_security_headers() {
    for path in ["/", "/favicon.svg", "/assets/app-1a.js", "/assets/old.js"] {
        let headers = get(path, &[]).await.headers;
        assert_eq!(headers["content-security-policy"], "default-src 'none'; script-src 'self'", "{path}");
        assert_eq!(headers["x-content-type-options"], "nosniff");
        assert_eq!(headers["referrer-policy"], "same-origin");
    }
}

#[tokio::test]
async fn assets_are_immutable_and_compressed_for_clients_that_accept_gzip() {
    for (accepted, is_compressed) in
        [("gzip, br", true), ("br, GZIP; q=0.5", true), ("gzip;q=0", false), ("br", false), ("", false)]
    {
        let reply = get("/assets/app-1a.js", &[("accept-encoding", accepted)]).await;
        assert_eq!(reply.body, if is_compressed { "compressed script" } else { "script" }, "{accepted}");
        assert_eq!(reply.headers.contains_key("content-encoding"), is_compressed);
        assert_eq!(reply.headers["content-type"], "text/javascript; charset=utf-8");
        assert_eq!(reply.headers["cache-control"], "public, max-age=31536000, immutable");
        assert_eq!(reply.headers["vary"], "accept-encoding");
    }
    let font = get("/assets/font-2b.woff2", &[("accept-encoding", "gzip")]).await;
    assert_eq!((font.body.as_str(), font.headers.contains_key("content-encoding")), ("font", false));
}

#[tokio::test]
async fn only_get_and_head_are_allowed() {
    let console = router(Files::Embedded(BUILT));
    let head = send(console.clone(), "HEAD", "/runs/1", &[]).await;
    assert_eq!((head.status, head.body.as_str()), (200, ""));
    assert_eq!(send(console, "POST", "/runs/1", &[]).await.status, 405);
}

#[tokio::test]
async fn the_index_is_not_modified_until_it_is_rebuilt() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(directory.path().join(name), text).unwrap();
    let console = router(Files::Directory(directory.path().to_owned()));
    write("csp.txt", "default-src 'none'");
    write("index.html", "first");
    let first = send(console.clone(), "GET", "/", &[]).await;
    let known = [("if-none-match", first.headers["etag"].to_str().unwrap())];

    let unchanged = send(console.clone(), "GET", "/runs/1", &known).await;
    assert_eq!((unchanged.status, unchanged.body.as_str()), (304, ""));

    write("index.html", "second");
    let changed = send(console, "GET", "/", &known).await;
    assert_eq!((changed.status, changed.body.as_str()), (200, "second"));
}

#[tokio::test]
async fn no_file_outside_the_directory_and_no_hidden_file_is_served() {
    let parent = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(parent.path().join("dist/assets")).unwrap();
    for name in ["outside.txt", "dist/.hidden", "dist/csp.txt", "dist/inside.txt"] {
        std::fs::write(parent.path().join(name), "text").unwrap();
    }
    let console = router(Files::Directory(parent.path().join("dist")));
    assert_eq!(send(console.clone(), "GET", "/inside.txt", &[]).await.status, 200);
    for path in ["/../outside.txt", "/assets/../../outside.txt", "/assets/%2e%2e/csp.txt", "/.hidden"] {
        assert_eq!(send(console.clone(), "GET", path, &[]).await.status, 404, "{path}");
    }
}

#[tokio::test]
async fn without_a_console_or_its_policy_a_page_says_how_to_get_it() {
    const WITHOUT_POLICY: &[(&str, &[u8])] = &[("index.html", b"page")];
    for files in [Files::Embedded(&[]), Files::Embedded(WITHOUT_POLICY)] {
        let reply = send(router(files), "GET", "/", &[]).await;
        assert!(reply.body.contains("without the web console") && reply.body.contains("make up"));
        assert_eq!(reply.headers["content-type"], "text/plain; charset=utf-8");
    }
}
