//! Finds the repositories of one owner that have recently updated pull requests.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{SecondsFormat, Utc};
use serde::Deserialize;

use super::{DIALECT, Github};
use crate::formats::text::percent_encode;
use crate::targets::forges::{ForgeError, wire};

const PAGES_MAX: usize = 3;

#[derive(Deserialize)]
struct Found {
    total_count: usize,
    incomplete_results: bool,
    items: Vec<Item>,
}

#[derive(Deserialize)]
struct Item {
    repository_url: String,
}

impl Github {
    pub(super) async fn search_activity(&self, window: Duration) -> Result<Option<Vec<String>>, ForgeError> {
        let owner = self.full_name().split('/').next().unwrap_or_default();
        let since = (Utc::now() - window).to_rfc3339_opts(SecondsFormat::Secs, true);
        let query = percent_encode(&format!("is:pr user:{owner} updated:>={since}"));
        let (http, size) = (self.polling_http().await?, DIALECT.page_size);
        let mut paths = BTreeSet::new();
        for page in 1..=PAGES_MAX {
            let found: Found = http
                .get(&format!("/search/issues?q={query}&sort=updated&per_page={size}&page={page}"))
                .await?;
            if found.incomplete_results || found.total_count > PAGES_MAX * size {
                break;
            }
            for item in found.items {
                let Some((_, path)) = item.repository_url.split_once("/repos/") else { return Ok(None) };
                paths.insert(wire::text(path.to_lowercase()));
            }
            if found.total_count <= page * size {
                return Ok(Some(paths.into_iter().collect()));
            }
        }
        Ok(None)
    }
}
