//! The object store of a function in the server. Its presigned URLs name the server as their client reaches it.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::body::Bytes;
use plumbline_core::formats::protocol::Presigned;
use plumbline_core::platform::ports::{BlobError, BlobHead, BlobStore, PartWriter, UploadTerms};

use crate::executor_urls;
use crate::store::Store;

pub(crate) struct ServedStore {
    pub(crate) store: Arc<Store>,
    /// The server's URL, except during the request of an executor.
    pub(crate) url: String,
}

impl ServedStore {
    fn signer(&self) -> Arc<dyn BlobStore> {
        (self.store.signer_at)(executor_urls::current().as_deref().unwrap_or(&self.url))
    }
}

impl std::fmt::Debug for ServedStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ServedStore").finish_non_exhaustive()
    }
}

#[async_trait]
impl BlobStore for ServedStore {
    async fn put(&self, key: &str, bytes: Bytes, content_type: &str) -> Result<(), BlobError> {
        self.store.objects.put(key, bytes, content_type).await
    }

    async fn replace(&self, key: &str, bytes: Bytes, content_type: &str) -> Result<(), BlobError> {
        self.store.objects.replace(key, bytes, content_type).await
    }

    async fn get(&self, key: &str) -> Result<Bytes, BlobError> {
        self.store.objects.get(key).await
    }

    async fn get_part(&self, key: &str, part: Range<u64>) -> Result<Bytes, BlobError> {
        self.store.objects.get_part(key, part).await
    }

    async fn head(&self, key: &str) -> Result<Option<BlobHead>, BlobError> {
        self.store.objects.head(key).await
    }

    async fn size(&self, key: &str) -> Result<Option<u64>, BlobError> {
        self.store.objects.size(key).await
    }

    async fn list_after(
        &self,
        directory: &str,
        after: Option<&str>,
    ) -> Result<Option<Vec<String>>, BlobError> {
        self.store.objects.list_after(directory, after).await
    }

    async fn delete(&self, key: &str) -> Result<(), BlobError> {
        self.store.objects.delete(key).await
    }

    async fn begin_parts(&self, key: &str, content_type: &str) -> Result<Box<dyn PartWriter>, BlobError> {
        self.store.objects.begin_parts(key, content_type).await
    }

    async fn presign_put(
        &self,
        key: &str,
        terms: &UploadTerms,
        age: Duration,
    ) -> Result<Presigned, BlobError> {
        self.signer().presign_put(key, terms, age).await
    }

    async fn presign_staging_put(&self, key: &str, age: Duration) -> Result<Presigned, BlobError> {
        self.signer().presign_staging_put(key, age).await
    }

    async fn presign_get(&self, key: &str, age: Duration) -> Result<Presigned, BlobError> {
        self.signer().presign_get(key, age).await
    }
}
