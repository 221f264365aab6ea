//! Lists the assets of a cloud account page by page, for `outbound` and for executors.
//!
//! Invariants: every call is read-only, follows no redirect and is bounded in time and size. A response of an unexpected
//! shape is an error, never an empty listing. Errors contain the cloud's error code, but no other response text.

mod aws;
mod cloud_asset;
mod error;
mod reply;
mod resource_explorer;
mod resource_graph;
mod tagging;

use std::time::Duration;

use plumbline_formats::assets::{ListingPage, ListingSource, ListingTarget};
use plumbline_formats::protocol::AwsKeys;

use cloud_asset::CloudAsset;
pub use error::ListError;
use resource_explorer::ResourceExplorer;
use resource_graph::ResourceGraph;
use tagging::Tagging;

/// Time limit of one request.
const TIMEOUT: Duration = Duration::from_secs(40);
/// The shortest pauses before the retries of a throttled request.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_millis(200), Duration::from_millis(800)];
/// Longer waits are left to the caller. This is the quota window of Azure Resource Graph.
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// The shortest wait that a caller is asked for.
const WAIT_MIN: Duration = Duration::from_secs(10);
/// The longest wait that a caller is asked for. Page tokens of the Tagging API expire after 15 minutes.
const WAIT_MAX: Duration = Duration::from_secs(600);

/// The credentials for a listing.
pub enum Access {
    /// For the Tagging API and Resource Explorer.
    Aws {
        /// Keys of a user or role session in the listed account.
        keys: AwsKeys,
        /// Required for Resource Explorer.
        view_arn: Option<String>,
    },
    /// An Azure or Google access token.
    Bearer(String),
}

/// Lists one target.
pub struct Lister(Api);

enum Api {
    Tagging(Tagging),
    ResourceExplorer(ResourceExplorer),
    ResourceGraph(ResourceGraph),
    CloudAsset(CloudAsset),
}

impl Lister {
    /// `endpoint` replaces the cloud's base URL; `None` is the public one.
    pub fn new(target: &ListingTarget, access: Access, endpoint: Option<&str>) -> Result<Self, ListError> {
        let account_id = target.account_id.as_str();
        Ok(Self(match (target.source, access) {
            (ListingSource::TaggingApi, Access::Aws { keys, .. }) => {
                Api::Tagging(Tagging::new(&target.region, keys, endpoint)?)
            }
            (ListingSource::ResourceExplorer, Access::Aws { keys, view_arn }) => {
                let view_arn = view_arn.unwrap_or_default();
                Api::ResourceExplorer(ResourceExplorer::new(account_id, view_arn, keys, endpoint)?)
            }
            (ListingSource::ResourceGraph, Access::Bearer(token)) => {
                Api::ResourceGraph(ResourceGraph::new(account_id, token, endpoint)?)
            }
            (ListingSource::CloudAsset, Access::Bearer(token)) => {
                Api::CloudAsset(CloudAsset::new(account_id, token, endpoint)?)
            }
            _ => return Err(ListError::Refused("the credentials are for another cloud".into())),
        }))
    }

    /// The page at `cursor`; `None` is the first. A throttled request is retried twice if the cloud asks for a short wait.
    pub async fn page(&mut self, cursor: Option<&str>) -> Result<ListingPage, ListError> {
        let mut pauses = RETRY_PAUSES.into_iter();
        loop {
            let page = match &mut self.0 {
                Api::Tagging(api) => api.page(cursor).await,
                Api::ResourceExplorer(api) => api.page(cursor).await,
                Api::ResourceGraph(api) => api.page(cursor).await,
                Api::CloudAsset(api) => api.page(cursor).await,
            };
            let Err(ListError::Throttled { reason, wait }) = page else { return page };
            match pauses.next() {
                Some(pause) if wait <= PAUSE_MAX => tokio::time::sleep(wait.max(pause)).await,
                _ => return Err(ListError::Throttled { reason, wait: wait.clamp(WAIT_MIN, WAIT_MAX) }),
            }
        }
    }
}

/// The clouds use an empty string for an absent value.
fn non_empty(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}
