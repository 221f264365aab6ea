//! The object stores that the conformance suite runs on, each behind real HTTP.

mod azure;
mod fake_azure;
mod fake_gcs;
pub mod gcs;
mod s3;
mod shelf;

use plumbline_test_support::again::run_again;
use plumbline_test_support::server_process::ServerProcess;
use plumbline_test_support::store::object_stores::s3::s3s_fs;
use plumbline_test_support::store::object_stores::{Store, directory};

/// The URLs of running moto and azurite servers. If they are set, [`all`] returns these two stores.
const MOTO_URL: &str = "PLUMBLINE_TEST_MOTO_URL";
const AZURITE_URL: &str = "PLUMBLINE_TEST_AZURITE_URL";

/// The stores under test: a directory and in-process servers for S3, Azure and Google, or else the third-party emulators.
pub async fn all() -> Vec<Store> {
    if let (Ok(moto), Ok(azurite)) = (std::env::var(MOTO_URL), std::env::var(AZURITE_URL)) {
        let bucket = format!("test-{}", uuid::Uuid::new_v4().simple());
        return vec![s3::moto(&moto, &bucket).await, azure::azurite(&azurite, &bucket).await];
    }
    vec![
        directory().await,
        s3s_fs().await,
        s3::s3s_fs_prefix().await,
        azure::fake().await,
        gcs::fake().await.0,
    ]
}

#[tokio::test]
async fn the_conformance_suite_passes_on_moto_and_azurite() {
    const AZURITE: &str = "--silent --disableTelemetry --skipApiVersionCheck --inMemoryPersistence \
        --blobHost 127.0.0.1 --blobPort {port}";
    let servers =
        tokio::join!(ServerProcess::moto(), ServerProcess::start("PLUMBLINE_TEST_AZURITE", AZURITE));
    let (Some((_moto, moto)), Some((_azurite, azurite))) = servers else { return };
    let suite = ["store::blobs::", "store::blob_faults::"];
    let passed = run_again(&suite, &[(MOTO_URL, &moto), (AZURITE_URL, &azurite)]).await;
    assert!(passed >= 23, "only {passed} tests ran");
}
