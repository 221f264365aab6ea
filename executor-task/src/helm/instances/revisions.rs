//! Edits a revision in Helm's storage, for what no command of Helm can change.
//!
//! Helm 3 and 4 store a revision as gzipped JSON in base64, which its Secret encodes again.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use plumbline_formats::releases::{Manifest, Object};
use serde_json::{Value, json};

use super::Attempt;
use crate::error::StepError;

/// A revision as Helm stores it. It holds secrets.
#[derive(Clone)]
pub(super) struct StoredRevision<'a> {
    attempt: Attempt<'a>,
    secret: String,
    pub(super) record: Value,
}

impl<'a> StoredRevision<'a> {
    pub(super) async fn get(attempt: Attempt<'a>, revision: u32) -> Result<Self, StepError> {
        let secret = format!("sh.helm.release.v1.{}.v{revision}", attempt.order.release.name);
        let stored = attempt.api.get(attempt.target("v1", "Secret"), &secret).await?.unwrap_or_default();
        let record = stored["data"]["release"].as_str().and_then(decode);
        let record = record
            .ok_or_else(|| StepError::Permanent(format!("Secret {secret} is not a readable Helm release")))?;
        Ok(Self { attempt, secret, record })
    }

    /// `edit` returns whether it changed the object.
    pub(super) fn edit_manifest(&mut self, edit: impl Fn(&mut Object) -> bool) -> Result<(), StepError> {
        let text = self.record["manifest"].as_str().unwrap_or_default();
        let text = Manifest::rewrite(text, &self.attempt.order.release.namespace, edit);
        self.record["manifest"] = text.map_err(|error| StepError::Permanent(error.to_string()))?.into();
        Ok(())
    }

    pub(super) async fn save(&self) -> Result<(), StepError> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
        let compressed =
            encoder.write_all(self.record.to_string().as_bytes()).and_then(|()| encoder.finish());
        let compressed = compressed.map_err(StepError::machine("failed to compress the Helm release"))?;
        let patch = json!({
            "metadata": { "labels": { "status": self.record["info"]["status"] } },
            "data": { "release": BASE64.encode(BASE64.encode(compressed)) },
        });
        self.attempt.api.merge_patch(self.attempt.target("v1", "Secret"), &self.secret, &patch).await?;
        Ok(())
    }
}

fn decode(stored: &str) -> Option<Value> {
    let compressed = BASE64.decode(BASE64.decode(stored).ok()?).ok()?;
    let record: Value = serde_json::from_reader(GzDecoder::new(compressed.as_slice())).ok()?;
    record["info"].is_object().then_some(record)
}
