//! Adopting a state from another backend.

use http::StatusCode;
use serde_json::{Value, json};

use super::state_client::{Backend, announce};

pub fn adoption(source: Option<&str>, body: &str) -> Value {
    let said: Value = serde_json::from_str(body).unwrap();
    let tfstate = announce(None, said["serial"].as_i64().unwrap(), said["lineage"].as_str().unwrap(), body);
    json!({ "source": source, "tfstate": tfstate })
}

impl Backend {
    /// Begins, uploads and commits; returns the last response.
    pub async fn adopt(&self, source: Option<&str>, body: &str) -> (StatusCode, Value) {
        let adoption = adoption(source, body);
        match self.begin_adoption(&adoption, body).await {
            Ok(commit) => self.post(&commit, &adoption).await,
            Err(response) => response,
        }
    }

    /// Begins and uploads; returns the path of the commit, or the response if there is nothing to upload.
    pub async fn begin_adoption(&self, adoption: &Value, body: &str) -> Result<String, (StatusCode, Value)> {
        let path = format!("{}/adoptions", self.path());
        let (status, begun) = self.post(&path, adoption).await;
        let Some(url) = begun["upload"]["request"]["url"].as_str() else { return Err((status, begun)) };
        let key = url.split('?').next().unwrap().split("/blobs/").nth(1).unwrap();
        self.plane.deps.blobs.put(key, body.to_owned().into(), "application/json").await.unwrap();
        Ok(format!("{path}/{}/commit", begun["upload"]["upload_id"].as_str().unwrap()))
    }

    pub async fn post(&self, path: &str, body: &Value) -> (StatusCode, Value) {
        let (status, _, body) = self.plane.call("POST", path, self.token.as_str(), body.clone()).await;
        (status, body)
    }
}
