//! The object store and the waker.

use std::path::Path;
use std::sync::Arc;

use plumbline_core::platform::adapters::{DirectoryStore, NoWaker};
use plumbline_core::platform::ports::{BlobError, BlobStore, Waker};
use plumbline_core::platform::secrets::{Domain, Keyring, SecretText};
use plumbline_object_store::{AzureAccess, AzurePlace, AzureStore, GcsAccess, GcsPlace, GcsStore};
use plumbline_s3::{S3Credentials, S3Place, S3Store};
use plumbline_sqs::SqsWaker;

use crate::environment::{AZURE_LOGIN_ENDPOINT, Environment, SettingError};

const BLOBS: &str = "PLUMBLINE_BLOBS";
const EXPECTED: &str = "must be s3://bucket, azblob://account/container, gs://bucket or file:///directory";
const WAKER: &str = "PLUMBLINE_WAKER";

/// The object store, if it is a bucket.
pub async fn s3_store(environment: &Environment) -> Result<Option<S3Store>, SettingError> {
    let Some(bucket) = place(environment)?.strip_prefix("s3://").filter(|bucket| !bucket.is_empty()) else {
        return Ok(None);
    };
    let (key_id, secret) = ("PLUMBLINE_BLOBS_ACCESS_KEY_ID", "PLUMBLINE_BLOBS_SECRET_ACCESS_KEY");
    let endpoint = environment.find_url("PLUMBLINE_BLOBS_ENDPOINT")?;
    let store = if endpoint.is_some() || environment.find(key_id).or(environment.find(secret)).is_some() {
        let credentials = S3Credentials {
            access_key_id: environment.get(key_id, "the access key of the object store")?.to_owned(),
            secret_access_key: SecretText::new(
                environment.get(secret, "the secret key of the object store")?,
            ),
            session_token: None,
        };
        let region = environment.find("PLUMBLINE_BLOBS_REGION").or(environment.find("AWS_REGION"));
        let region = region.unwrap_or("us-east-1").to_owned();
        S3Store::open(&S3Place { bucket: bucket.to_owned(), region, prefix: None, endpoint }, &credentials)
            .map_err(|_| {
                SettingError::wrong(BLOBS, "the bucket or PLUMBLINE_BLOBS_REGION is not a valid name")
            })?
    } else {
        S3Store::from_environment(bucket).await
    };
    Ok(Some(match environment.find("PLUMBLINE_BLOBS_KMS_KEY") {
        Some(key_id) => store.encrypted_with(key_id),
        None => store,
    }))
}

/// The object store, if it is in Azure Blob Storage or Google Cloud Storage. Neither signs upload URLs.
pub fn cloud_store(environment: &Environment) -> Result<Option<Arc<dyn BlobStore>>, SettingError> {
    let Some((scheme @ ("azblob" | "gs"), name)) = place(environment)?.split_once("://") else {
        return Ok(None);
    };
    let meaning = "the storage account key, client secret or service account key of the object store";
    let secret = SecretText::new(environment.get("PLUMBLINE_BLOBS_CREDENTIAL", meaning)?);
    let endpoint = environment.find_url("PLUMBLINE_BLOBS_ENDPOINT")?;
    let invalid = |error: BlobError| SettingError::wrong(BLOBS, error.to_string());
    if scheme == "gs" {
        let place = GcsPlace { bucket: name.to_owned(), prefix: None, endpoint };
        return Ok(Some(Arc::new(
            GcsStore::open(&place, &GcsAccess::ServiceAccountKey(secret)).map_err(invalid)?,
        )));
    }
    let (account, container) = name.split_once('/').ok_or_else(|| SettingError::wrong(BLOBS, EXPECTED))?;
    let place =
        AzurePlace { account: account.to_owned(), container: container.to_owned(), prefix: None, endpoint };
    let (tenant, client) = ("PLUMBLINE_BLOBS_AZURE_TENANT_ID", "PLUMBLINE_BLOBS_AZURE_CLIENT_ID");
    let access = if environment.find(tenant).or(environment.find(client)).is_some() {
        AzureAccess::ClientSecret {
            tenant_id: environment
                .get(tenant, "the tenant of the object store's service principal")?
                .to_owned(),
            client_id: environment
                .get(client, "the client ID of the object store's service principal")?
                .to_owned(),
            client_secret: secret,
            directory_endpoint: environment.find(AZURE_LOGIN_ENDPOINT).map(str::to_owned),
        }
    } else {
        AzureAccess::AccountKey(secret)
    };
    Ok(Some(Arc::new(AzureStore::open(&place, &access).map_err(invalid)?)))
}

fn place(environment: &Environment) -> Result<&str, SettingError> {
    environment.get(BLOBS, "the object store: s3://bucket or file:///directory")
}

pub(crate) async fn blob_store(
    environment: &Environment,
    keys: &Keyring,
    public_url: &str,
) -> Result<Arc<dyn BlobStore>, SettingError> {
    if let Some(store) = s3_store(environment).await? {
        return Ok(Arc::new(store));
    }
    if let Some(store) = cloud_store(environment)? {
        return Ok(store);
    }
    let place = place(environment)?;
    let Some(directory) = place.strip_prefix("file://").map(Path::new).filter(|path| path.is_absolute())
    else {
        return Err(SettingError::wrong(BLOBS, EXPECTED));
    };
    if !directory.is_dir() {
        return Err(SettingError::wrong(BLOBS, "the directory does not exist"));
    }
    let key = keys.key(Domain::Blobs).map_err(|_| {
        SettingError::wrong(BLOBS, "a directory store requires PLUMBLINE_KEY_BLOBS to sign URLs")
    })?;
    let base_url = match environment.find("PLUMBLINE_BLOBS_URL") {
        Some(url) => url.trim_end_matches('/').to_owned(),
        None => format!("{public_url}/blobs"),
    };
    Ok(Arc::new(DirectoryStore::new(directory, base_url, *key)))
}

pub(crate) async fn waker(environment: &Environment) -> Result<Arc<dyn Waker>, SettingError> {
    match environment.find(WAKER) {
        None | Some("none") => Ok(Arc::new(NoWaker)),
        Some(setting) => match setting.strip_prefix("sqs:").filter(|url| !url.is_empty()) {
            Some(url) => Ok(Arc::new(SqsWaker::from_environment(url).await)),
            None => Err(SettingError::wrong(WAKER, "must be sqs:<queue URL> or none")),
        },
    }
}
