//! The installation's object store, and the routes through which clients reach it.

use std::sync::Arc;

use anyhow::Context as _;
use axum::Router;
use axum::body::Bytes;
use plumbline_core::platform::ports::BlobStore;
use plumbline_core::platform::secrets::{Domain, Keyring};
use plumbline_runtime::{Environment, cloud_store, s3_store};
use plumbline_s3::{RelayKey, S3Store};

use crate::{directory, objects, signed_urls};

type SignerAt = Box<dyn Fn(&str) -> Arc<dyn BlobStore> + Send + Sync>;

pub(crate) struct Store {
    pub(crate) objects: Arc<dyn BlobStore>,
    /// Presigns for clients that reach the server at the given URL.
    pub(crate) signer_at: SignerAt,
    /// Serves signed URLs. Empty for Amazon S3, which serves its own.
    pub(crate) router: Router,
}

impl Store {
    pub(crate) async fn from_environment(environment: &Environment, keys: &Keyring) -> anyhow::Result<Self> {
        if let Some(objects) = without_urls(environment)? {
            let router = signed_urls::router(Arc::clone(&objects), keys.every_key(Domain::Blobs)?);
            let (key, fixed_url) = (*keys.key(Domain::Blobs)?, environment.find_url("PLUMBLINE_BLOBS_URL")?);
            let signer_at: SignerAt = Box::new(move |url| {
                let url = fixed_url.clone().unwrap_or_else(|| [url, signed_urls::PATH].concat());
                Arc::new(signed_urls::signer(&url, key))
            });
            return Ok(Self { objects, signer_at, router });
        }
        let store = bucket(environment).await?;
        let objects: Arc<dyn BlobStore> = Arc::new(store.clone());
        let Some(endpoint) = environment.find_url("PLUMBLINE_BLOBS_ENDPOINT")? else {
            let signer_at: SignerAt = Box::new(move |_| Arc::new(store.clone()));
            return Ok(Self { objects, signer_at, router: Router::new() });
        };
        // The store's secret, because replicas disagree about the root key while it is rotated.
        let key = RelayKey::new(environment.find("PLUMBLINE_BLOBS_SECRET_ACCESS_KEY").unwrap_or_default());
        let name = environment.find("PLUMBLINE_BLOBS").unwrap_or_default().trim_start_matches("s3://");
        let router = objects::router(format!("{endpoint}/{name}"), key.clone())?;
        let signer_at: SignerAt = Box::new(move |url| {
            Arc::new(store.clone().relayed_by([url, objects::PATH].concat(), key.clone()))
        });
        Ok(Self { objects, signer_at, router })
    }
}

/// An object of the store in `PLUMBLINE_BLOBS`.
pub async fn read_object(environment: &Environment, key: &str) -> anyhow::Result<Bytes> {
    Ok(match without_urls(environment)? {
        Some(objects) => objects.get(key).await?,
        None => bucket(environment).await?.get(key).await?,
    })
}

/// The store, if the server must sign its URLs.
fn without_urls(environment: &Environment) -> anyhow::Result<Option<Arc<dyn BlobStore>>> {
    match directory::root(environment) {
        Some(root) => Ok(Some(Arc::new(directory::without_urls(&root)))),
        None => Ok(cloud_store(environment)?),
    }
}

async fn bucket(environment: &Environment) -> anyhow::Result<S3Store> {
    let store = Box::pin(s3_store(environment)).await?;
    store.context("PLUMBLINE_BLOBS is invalid: it names no bucket or directory")
}
