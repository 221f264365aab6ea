//! S3: the protocol over a directory, and moto where it is installed.

use plumbline_core::platform::ports::BlobError;
use plumbline_test_support::store::object_stores::s3::{opened, start_s3s_fs, with_keys};
use plumbline_test_support::store::object_stores::{BUCKET, Store};
use tokio::net::TcpListener;

/// The same, opened with the credentials given, below a prefix.
pub async fn s3s_fs_prefix() -> Store {
    start_s3s_fs("s3s-fs below a prefix", Some("states/of/a-unit/"), opened).await
}

pub async fn moto(url: &str, bucket: &str) -> Store {
    let made = reqwest::Client::new().put(format!("{url}/{bucket}")).send().await.unwrap();
    assert!(made.status().is_success(), "moto has no bucket: {}", made.status());
    Store::in_bucket("moto below a prefix", url, bucket, Some("states"), opened)
        .await
        .taking_any_credentials()
}

#[tokio::test]
async fn a_write_that_races_with_another_operation_can_be_retried() {
    const RACED: &str = "<Error><Code>ConditionalRequestConflict</Code><Message>retry</Message></Error>";
    let router =
        axum::Router::new().fallback(async |_body: bytes::Bytes| (http::StatusCode::CONFLICT, RACED));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });

    let store = with_keys(&url, BUCKET, None, true);
    let written = store.put("states/raced", bytes::Bytes::from_static(b"{}"), "application/json").await;

    assert!(
        matches!(&written, Err(BlobError::Unavailable(why)) if why.contains("ConditionalRequestConflict")),
        "{written:?}"
    );
}
