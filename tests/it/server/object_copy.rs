//! `plumbline-server copy-objects` from a real MinIO.

use std::sync::Arc;

use bytes::Bytes;
use plumbline_core::platform::ports::BlobStore as _;
use plumbline_s3::{Keys, S3Store};
use plumbline_test_support::emulator::program::DEADLINE;
use plumbline_test_support::ports::reserved_port;
use tokio::io::AsyncReadExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;

use super::{PASSWORD, Settings, minio};

/// Above the 1,000 keys of one listing.
const SMALL_OBJECTS: usize = 1005;
/// Above the 8 MiB of one part, in both directions.
const LARGE_BYTES: usize = 9 << 20;

/// A proxy for the store that stalls a connection after 4 MiB of responses, and then notifies.
async fn stalling_proxy(store_url: &str) -> (String, Arc<Notify>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (url, stalled) = (format!("http://{}", listener.local_addr().unwrap()), Arc::new(Notify::new()));
    let (address, notify) = (store_url.trim_start_matches("http://").to_owned(), stalled.clone());
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (store, notify) = (TcpStream::connect(&address).await.unwrap(), notify.clone());
            let ((mut requests, mut to_client), (responses, mut to_store)) =
                (client.into_split(), store.into_split());
            tokio::spawn(async move { tokio::io::copy(&mut requests, &mut to_store).await });
            tokio::spawn(async move {
                if tokio::io::copy(&mut responses.take(4 << 20), &mut to_client).await.ok() == Some(4 << 20) {
                    notify.notify_one();
                    std::future::pending::<()>().await;
                }
            });
        }
    });
    (url, stalled)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_copy_keeps_the_server_from_starting_and_a_repeated_copy_completes_and_repairs_it() {
    let scratch = tempfile::Builder::new().prefix("plumbline-test-").tempdir().unwrap();
    let Some((_minio, url)) = minio(scratch.path()).await else { return };
    let bucket = S3Store::with_keys(&Keys {
        endpoint: url.clone(),
        region: "us-east-1".into(),
        bucket: "plumbline".into(),
        access_key_id: "plumbline".into(),
        secret_access_key: PASSWORD.into(),
    });
    let mut objects = vec![("a/empty".to_owned(), Bytes::new())];
    objects.extend(
        (0..SMALL_OBJECTS).map(|index| (format!("c/{}/{index}", index % 3), index.to_string().into())),
    );
    for batch in objects.chunks(16) {
        let puts = batch.iter().map(|(key, bytes)| bucket.put(key, bytes.clone(), "text/plain"));
        futures::future::try_join_all(puts).await.unwrap();
    }
    let large: Bytes = (0..=250_u8).cycle().take(LARGE_BYTES).collect();
    let mut writer = bucket.begin_parts("b/large", "text/plain").await.unwrap();
    writer.write(large.clone()).await.unwrap();
    writer.finish().await.unwrap();
    objects.push(("b/large".into(), large));
    let (settings, root) =
        (Settings::new(scratch.path(), reserved_port(), None), scratch.path().join("blobs"));
    let copy = |endpoint: &str| {
        let mut command = settings.command("copy-objects", 0);
        command.arg(&root).env("PLUMBLINE_BLOBS_ENDPOINT", endpoint);
        command.envs([("PLUMBLINE_BLOBS", "s3://plumbline"), ("PLUMBLINE_LOG", "info")]);
        command
    };

    let (proxy, stalled) = stalling_proxy(&url).await;
    let mut interrupted = copy(&proxy).spawn().unwrap();
    tokio::time::timeout(DEADLINE, stalled.notified()).await.unwrap();
    interrupted.kill().await.unwrap();
    assert!(!root.join("b/large").exists() && !root.join("~copied").exists());
    assert!(settings.refusal().await.contains("run copy-objects again"));

    assert!(copy(&url).status().await.unwrap().success());
    assert!(root.join("~copied").exists() && !root.join("~copying").exists());

    std::fs::write(root.join("c/1/7"), "8").unwrap();
    let repeated = copy(&url).output().await.unwrap();
    let log = String::from_utf8(repeated.stdout).unwrap();
    assert!(repeated.status.success(), "{log}");
    assert!(log.contains(&format!("1 written, {} unchanged", objects.len() - 1)), "{log}");
    for (key, bytes) in &objects {
        assert!(std::fs::read(root.join(key)).unwrap() == *bytes, "{key}");
    }
}
