//! An answer of the API: the bytes as they came, and typed views of them.

use anyhow::Context as _;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// One JSON document as the server wrote it; empty for an answer without a body.
#[derive(Clone, Debug)]
pub(crate) struct Document {
    text: String,
    etag: Option<String>,
}

impl Document {
    pub(super) fn new(text: String, etag: Option<String>) -> Self {
        Self { text, etag }
    }

    /// A part of a response, as a document.
    pub(crate) fn of(part: &serde_json::Value) -> Self {
        Self::new(part.to_string(), None)
    }

    /// Names the version that this is, for an edit of it.
    pub(crate) fn etag(&self) -> Option<&str> {
        self.etag.as_deref()
    }

    /// What `--json` prints.
    pub(crate) fn text(&self) -> &str {
        self.text.trim_end()
    }

    /// Reads what people are shown from it. Fields that the view does not know are ignored.
    pub(crate) fn read<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        serde_json::from_str(&self.text).context(Unreadable)
    }
}

/// A response lacks a field, or has one of another type.
#[derive(Debug, thiserror::Error)]
#[error("cannot parse the server's response")]
pub(super) struct Unreadable;

/// One page of a list.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Page<T> {
    /// The rows. The drift summary calls them `by_workspace`.
    #[serde(alias = "by_workspace")]
    pub items: Vec<T>,
    /// Where the next page begins; `None` on the last page.
    #[serde(default)]
    pub next_cursor: Option<String>,
}
