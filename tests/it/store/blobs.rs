//! The conformance suite of object stores: every bullet holds on every store.

use std::io::Write as _;
use std::time::Duration;

use bytes::Bytes;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::Presigned;
use plumbline_core::platform::adapters::DirectoryStore;
use plumbline_core::platform::ports::{BlobError, BlobStore, PartWriter, UploadTerms, holds};
use plumbline_test_support::polling::{ensure, poll};
use plumbline_test_support::store::object_stores::Store;
use plumbline_test_support::store::state_client::send_signed;
use reqwest::StatusCode;

use super::object_stores;

const MINUTE: Duration = Duration::from_secs(60);

fn terms(bytes: &[u8]) -> UploadTerms {
    UploadTerms {
        size_bytes: bytes.len() as u64,
        sha256: Sha256Digest::of(bytes),
        content_type: "application/json".into(),
    }
}

async fn send(request: &Presigned, body: &[u8]) -> (StatusCode, Bytes) {
    send_signed(request, body.to_vec()).await
}

#[tokio::test]
async fn an_object_is_written_once_and_read_whole() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        let key = "states/unit/workspace/one.tfstate";
        assert_eq!(blobs.head(key).await.unwrap(), None, "{name}");
        assert!(matches!(blobs.get(key).await, Err(BlobError::NotFound(_))), "{name}");
        blobs.put(key, Bytes::from_static(b"one"), "application/json").await.unwrap();
        // Our own earlier success, its answer lost.
        blobs.put(key, Bytes::from_static(b"one"), "application/json").await.unwrap();
        let other = blobs.put(key, Bytes::from_static(b"two"), "application/json").await;
        assert!(matches!(other, Err(BlobError::Conflict(_))), "{name}: {other:?}");
        assert_eq!(blobs.get(key).await.unwrap(), "one", "{name}");
        let head = blobs.head(key).await.unwrap().unwrap();
        assert_eq!(head.size_bytes, 3, "{name}");
        match head.sha256 {
            Some(known) => assert_eq!(known, Sha256Digest::of(b"one"), "{name}"),
            None => {
                eprintln!("{name}: HEAD tells no digest, so `holds` reads the object");
                assert!(["moto", "fake", "azurite"].iter().any(|server| store.is(server)), "{name}");
            }
        }
    }
}

#[tokio::test]
async fn a_replacement_creates_or_overwrites_an_object() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        for text in ["one", "two"] {
            blobs.replace("runs/unit/it/marker", text.into(), "text/plain").await.unwrap();
            assert_eq!(blobs.get("runs/unit/it/marker").await.unwrap(), text, "{name}");
        }
    }
}

#[tokio::test]
async fn a_store_lists_the_keys_after_a_given_one() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        for key in ["a/3", "a/1", "a/2", "ab/4"] {
            blobs.put(key, Bytes::from_static(b"x"), "text/plain").await.unwrap();
        }
        assert_eq!(blobs.list_after("a", None).await.unwrap().unwrap(), ["a/1", "a/2", "a/3"], "{name}");
        assert_eq!(blobs.list_after("a", Some("a/1")).await.unwrap().unwrap(), ["a/2", "a/3"], "{name}");
        assert_eq!(blobs.list_after("none", None).await.unwrap(), Some(Vec::new()), "{name}");
    }
}

#[tokio::test]
async fn deleting_is_idempotent() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        blobs.put("a/b", Bytes::from_static(b"x"), "text/plain").await.unwrap();
        blobs.delete("a/b").await.unwrap();
        blobs.delete("a/b").await.unwrap();
        assert_eq!(blobs.head("a/b").await.unwrap(), None, "{name}");
    }
}

#[tokio::test]
async fn a_part_of_an_object_is_read_alone() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        blobs.put("letters", Bytes::from_static(b"abcdef"), "text/plain").await.unwrap();
        blobs.put("empty", Bytes::new(), "text/plain").await.unwrap();
        for (part, expected) in
            [(0..6, "abcdef"), (2..4, "cd"), (5..6, "f"), (4..99, "ef"), (6..9, ""), (9..9, ""), (3..3, "")]
        {
            let read = blobs.get_part("letters", part.clone()).await;
            let read = read.unwrap_or_else(|error| panic!("{name}: {part:?}: {error}"));
            assert_eq!(read, expected, "{name}: {part:?}");
        }
        assert_eq!(blobs.get_part("empty", 0..9).await.unwrap(), "", "{name}");
        let absent = blobs.get_part("absent", 0..9).await;
        assert!(matches!(absent, Err(BlobError::NotFound(_))), "{name}: {absent:?}");
    }
}

#[tokio::test]
async fn an_empty_object_and_a_large_one_are_kept() {
    let large = Bytes::from(vec![b'x'; 9 << 20]);
    for Store { name, blobs, .. } in &object_stores::all().await {
        blobs.put("empty", Bytes::new(), "text/plain").await.unwrap();
        assert_eq!(blobs.get("empty").await.unwrap(), "", "{name}");
        blobs.put("large", large.clone(), "text/plain").await.unwrap();
        assert!(blobs.get("large").await.unwrap() == large, "{name}");
    }
}

pub async fn write_whole(blobs: &dyn BlobStore, key: &str, bytes: Bytes) -> Result<(), BlobError> {
    let mut writer = blobs.begin_parts(key, "text/plain").await?;
    writer.write(bytes).await?;
    writer.finish().await
}

/// Pieces of uneven lengths, some of them longer than a part of any store, all of them begun and written.
pub async fn in_pieces(blobs: &dyn BlobStore, key: &str, bytes: &Bytes) -> Box<dyn PartWriter> {
    let mut writer = blobs.begin_parts(key, "application/json").await.unwrap();
    let mut rest = bytes.clone();
    for length in [1, 0, 700_001, 11 << 20, 5 << 20].into_iter().cycle() {
        let piece = rest.split_to(rest.len().min(length));
        writer.write(piece).await.unwrap();
        if rest.is_empty() {
            break;
        }
    }
    writer
}

pub fn varied(length: usize) -> Bytes {
    Bytes::from(Vec::from_iter(0..251_u8).repeat(length.div_ceil(251))).slice(..length)
}

#[tokio::test]
async fn an_object_in_pieces_appears_whole_when_it_is_finished_and_is_written_once() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        for length in [0, 1, 5 << 20, (10 << 20) + 1, 23 << 20] {
            let (key, bytes) = (format!("pieces/{length}"), varied(length));
            let writer = in_pieces(&**blobs, &key, &bytes).await;
            assert_eq!(blobs.head(&key).await.unwrap(), None, "{name}: it has its key before it is finished");
            writer.finish().await.unwrap();
            assert!(blobs.get(&key).await.unwrap() == bytes, "{name}: {length}");

            let head = blobs.head(&key).await.unwrap().unwrap();
            assert_eq!(head.size_bytes, length as u64, "{name}");
            let sha256 = Sha256Digest::of(&bytes);
            assert!(head.sha256.is_none_or(|known| known == sha256), "{name}: {head:?}");
            assert!(holds(&**blobs, &key, length as u64, sha256).await.unwrap(), "{name}: {length}");
            let other = Sha256Digest::of(b"other");
            assert!(!holds(&**blobs, &key, length as u64, other).await.unwrap(), "{name}: {length}");

            in_pieces(&**blobs, &key, &bytes).await.finish().await.unwrap();
            blobs.put(&key, bytes.clone(), "application/json").await.unwrap();
            let longer = in_pieces(&**blobs, &key, &varied(length + 1)).await.finish().await;
            assert!(matches!(longer, Err(BlobError::Conflict(_))), "{name}: {length}: {longer:?}");
            let other = in_pieces(&**blobs, &key, &vec![b'x'; length.max(1)].into()).await.finish().await;
            assert!(matches!(other, Err(BlobError::Conflict(_))), "{name}: {length}: {other:?}");
            assert!(blobs.get(&key).await.unwrap() == bytes, "{name}: {length}");
        }
    }
}

#[tokio::test]
async fn an_object_in_pieces_that_is_given_up_was_never_there() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        for length in [3, 12 << 20] {
            in_pieces(&**blobs, "given/up", &varied(length)).await.abort().await.unwrap();
            assert_eq!(blobs.head("given/up").await.unwrap(), None, "{name}");
            drop(in_pieces(&**blobs, "given/up", &varied(length)).await);
            assert_eq!(blobs.head("given/up").await.unwrap(), None, "{name}");
        }
        let written = in_pieces(&**blobs, "given/up", &varied(7)).await.finish().await;
        written.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(blobs.get("given/up").await.unwrap() == varied(7), "{name}");
    }
}

#[tokio::test]
async fn two_writers_in_pieces_leave_the_object_of_one() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        let (one, two) = (varied(11 << 20), Bytes::from(vec![b'x'; 11 << 20]));
        let (first, second) =
            (in_pieces(&**blobs, "contended", &one).await, in_pieces(&**blobs, "contended", &two).await);
        second.finish().await.unwrap();
        let late = first.finish().await;
        assert!(matches!(late, Err(BlobError::Conflict(_))), "{name}: {late:?}");
        assert!(blobs.get("contended").await.unwrap() == two, "{name}");
    }
}

#[tokio::test]
async fn a_missing_store_is_never_an_empty_one() {
    for store in &object_stores::all().await {
        let Store { name, missing, .. } = store;
        let is_missing = |result: Result<(), BlobError>| {
            assert!(matches!(result, Err(BlobError::StoreMissing { .. })), "{name}: {result:?}");
        };
        is_missing(missing.get("a").await.map(drop));
        is_missing(missing.get_part("a", 0..1).await.map(drop));
        is_missing(missing.get_part("a", 0..0).await.map(drop));
        is_missing(missing.head("a").await.map(drop));
        is_missing(missing.delete("a").await);
        for length in [1, 12 << 20] {
            let written = write_whole(&**missing, "b", varied(length)).await;
            // See below.
            if !store.is("s3s-fs") {
                is_missing(written);
            }
        }
        let put = missing.put("a", Bytes::from_static(b"x"), "text/plain").await;
        if put.is_ok() {
            // Nothing is lost by it; what must never happen is that a missing bucket reads as an empty one.
            eprintln!("{name}: a write makes a missing bucket");
            assert!(store.is("s3s-fs"), "{name}");
        } else {
            is_missing(put);
        }
    }
}

#[tokio::test]
async fn keys_that_are_no_plain_paths_are_refused() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        for key in [
            "",
            "/a",
            "a/",
            "a//b",
            "../a",
            "a/../b",
            "a/./b",
            "a b",
            "a\0b",
            "ä",
            "a?b",
            "a%2e",
            "~incoming/x",
        ] {
            assert!(matches!(blobs.get(key).await, Err(BlobError::Refused(_))), "{name}: {key:?}");
            let put = blobs.put(key, Bytes::from_static(b"x"), "text/plain").await;
            assert!(matches!(put, Err(BlobError::Refused(_))), "{name}: {key:?}: {put:?}");
            let parts = write_whole(&**blobs, key, Bytes::from_static(b"x")).await;
            assert!(matches!(parts, Err(BlobError::Refused(_))), "{name}: {key:?}: {parts:?}");
            assert!(blobs.presign_get(key, MINUTE).await.is_err(), "{name}: {key:?}");
        }
    }
}

#[tokio::test]
async fn thirty_two_writers_of_one_key_leave_the_object_of_one() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        if let Some(server) = ["s3s-fs", "moto"].into_iter().find(|server| store.is(server)) {
            // Unlike S3, both check the condition and then write, without a lock. Plumbline's writers of one key
            // write the same bytes, which the next test covers.
            eprintln!("SKIP: {server}: If-None-Match is not atomic");
            continue;
        }
        let writes = (0..32).map(|number: u8| {
            let blobs = blobs.clone();
            tokio::spawn(async move {
                blobs
                    .put("raced", Bytes::from(vec![number; 1000]), "text/plain")
                    .await
                    .is_ok()
                    .then_some(number)
            })
        });
        let mut winners = Vec::new();
        for write in writes.collect::<Vec<_>>() {
            winners.extend(write.await.unwrap());
        }
        let kept = blobs.get("raced").await.unwrap();
        assert_eq!(kept.len(), 1000, "{name}");
        assert!(kept.iter().all(|byte| *byte == kept[0]), "{name}: two writes were mixed");
        assert_eq!(winners, [kept[0]], "{name}");
    }
}

#[tokio::test]
async fn thirty_two_writers_of_the_same_bytes_all_succeed() {
    for Store { name, blobs, .. } in &object_stores::all().await {
        let bytes = Bytes::from(vec![b'x'; 100_000]);
        let write = || blobs.put("agreed", bytes.clone(), "text/plain");
        for written in futures::future::join_all((0..32).map(|_| write())).await {
            assert!(written.is_ok(), "{name}: {written:?}");
        }
        assert!(blobs.get("agreed").await.unwrap() == bytes, "{name}");
    }
}

#[tokio::test]
async fn a_signed_upload_takes_exactly_the_announced_bytes() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        let (key, bytes) = ("uploads/x", b"the state".as_slice());
        if !store.signs_uploads {
            // Nobody asks: uploads go through the platform's own store.
            let refused = blobs.presign_put(key, &terms(bytes), MINUTE).await;
            assert!(matches!(refused, Err(BlobError::Refused(_))), "{name}: {refused:?}");
            continue;
        }
        let request = blobs.presign_put(key, &terms(bytes), MINUTE).await.unwrap();
        let (status, _) = send(&request, b"not state").await;
        if status.is_success() {
            // Whoever commits an upload asks `holds`, never the status alone.
            eprintln!("{name}: a signed upload took other bytes of the same length");
            assert!(store.is("moto"), "{name}: the digest is not checked");
        }
        assert!(!holds(&**blobs, key, 9, Sha256Digest::of(bytes)).await.unwrap(), "{name}");

        let (status, body) = send(&request, bytes).await;
        assert!(status.is_success(), "{name}: {status} {body:?}");
        let (status, _) = send(&request, bytes).await;
        assert!(status.is_success(), "{name}: a repeated upload: {status}");
        assert!(holds(&**blobs, key, 9, Sha256Digest::of(bytes)).await.unwrap(), "{name}");
        assert!(!holds(&**blobs, key, 8, Sha256Digest::of(bytes)).await.unwrap(), "{name}");
        assert_eq!(blobs.get(key).await.unwrap(), bytes, "{name}");
    }
}

#[tokio::test]
async fn a_signed_upload_cannot_be_turned_to_another_key_or_digest() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        if !store.signs_uploads {
            continue;
        }
        if store.is("moto") {
            eprintln!("SKIP: moto: it does not check signatures");
            continue;
        }
        let bytes = b"the state".as_slice();
        let request = blobs.presign_put("uploads/x", &terms(bytes), MINUTE).await.unwrap();
        let moved = Presigned { url: request.url.replace("uploads/x", "uploads/y"), ..request.clone() };
        assert_eq!(send(&moved, bytes).await.0, StatusCode::FORBIDDEN, "{name}");
        let digest = |bytes: &[u8]| terms(bytes).sha256;
        let mut forged = request.clone();
        forged.url = forged.url.replace(&digest(bytes).to_string(), &digest(b"not state").to_string());
        if let Some(checksum) = forged.headers.get_mut("x-amz-checksum-sha256") {
            use base64::Engine as _;
            *checksum = base64::engine::general_purpose::STANDARD.encode(digest(b"not state").0);
        }
        assert_eq!(send(&forged, b"not state").await.0, StatusCode::FORBIDDEN, "{name}");
        assert!(!send(&request, b"longer than announced").await.0.is_success(), "{name}");
    }
}

#[tokio::test]
async fn a_signed_download_gives_the_object_until_it_expires() {
    for store in &object_stores::all().await {
        let Store { name, blobs, .. } = store;
        blobs.put("d/x", Bytes::from_static(b"content"), "application/json").await.unwrap();
        let request = blobs.presign_get("d/x", MINUTE).await.unwrap();
        assert!(request.headers.is_empty(), "{name}: a redirect can carry no headers");
        assert_eq!(send(&request, b"").await, (StatusCode::OK, Bytes::from_static(b"content")), "{name}");
        if store.is("moto") {
            eprintln!("SKIP: moto: it does not check signatures");
            continue;
        }
        let brief = blobs.presign_get("d/x", Duration::from_secs(1)).await.unwrap();
        poll(MINUTE / 2, Duration::from_millis(100), || async {
            // Google says that a request with an old signature is a bad one.
            let is_refused =
                matches!(send(&brief, b"").await.0, StatusCode::FORBIDDEN | StatusCode::BAD_REQUEST);
            ensure(is_refused, &format!("{name}: an expired URL is still good"))
        })
        .await;
        assert_eq!(send(&request, b"").await.0, StatusCode::OK, "{name}: a longer one is");
    }
}

#[tokio::test]
async fn a_directory_that_loses_its_root_says_so() {
    let store = plumbline_test_support::store::object_stores::directory().await;
    let root = tempfile::tempdir().unwrap();
    let lost = DirectoryStore::new(root.path().join("gone"), "http://localhost", [1; 32]);
    drop(store);
    use plumbline_core::platform::ports::BlobStore as _;
    let put = lost.put("a/b", Bytes::from_static(b"x"), "text/plain").await;
    assert!(matches!(put, Err(BlobError::StoreMissing { .. })), "{put:?}");
    assert!(!root.path().join("gone").exists(), "a write brought the root back");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_in_a_directory_exists_throughout_its_replacements() {
    let root = tempfile::tempdir().unwrap();
    let store = DirectoryStore::new(root.path(), "http://localhost", [1; 32]);
    let replace = async |byte: u8| {
        store.replace("runs/unit/it/marker", Bytes::from(vec![byte]), "text/plain").await.unwrap();
        store.get("runs/unit/it/marker").await.unwrap()
    };

    futures::future::join_all((0..32).map(replace)).await;

    assert_eq!(replace(99).await, [99][..]);
}

#[tokio::test]
async fn a_directory_is_removed_with_its_last_object() {
    let root = tempfile::tempdir().unwrap();
    let store = DirectoryStore::new(root.path(), "http://localhost", [1; 32]);
    let entries = |path: &str| std::fs::read_dir(root.path().join(path)).unwrap().count();
    let (plan, log) = ("runs/unit/run/1/plan", "runs/unit/run/logs/1");
    for key in [plan, log] {
        store.put(key, Bytes::from_static(b"x"), "text/plain").await.unwrap();
    }

    store.delete(plan).await.unwrap();
    assert_eq!((entries("runs/unit/run"), entries("runs/unit/run/logs")), (1, 1));
    store.delete(log).await.unwrap();
    assert_eq!(entries("runs/unit"), 0);
}

#[tokio::test]
async fn a_directory_describes_an_object_that_is_deleted_while_it_is_read() {
    let root = tempfile::tempdir().unwrap();
    let path = root.path().join("lock");
    // A named pipe orders the steps: the store opens the object, it is deleted, and only then are its bytes read.
    nix::unistd::mkfifo(&path, nix::sys::stat::Mode::S_IRWXU).unwrap();
    std::thread::spawn(move || {
        let mut pipe = std::fs::File::options().write(true).open(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        pipe.write_all(b"one").unwrap();
    });
    let store = DirectoryStore::new(root.path(), "http://localhost", [1; 32]);

    let head = store.head("lock").await.unwrap().unwrap();

    assert_eq!((head.size_bytes, head.sha256), (3, Some(Sha256Digest::of(b"one"))));
    assert_eq!(store.head("lock").await.unwrap(), None);
}
