//! Cloud listings, and how a scanner reports them page by page. Executors send these types too.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::text::words;

/// The region of a listing that covers every region.
pub const ALL_REGIONS: &str = "all";

words! {
    /// Cloud provider of an asset.
    AssetProvider {
        /// Amazon Web Services.
        Aws => "aws",
        /// Microsoft Azure.
        Azure => "azure",
        /// Google Cloud.
        Gcp => "gcp",
    }
}

words! {
    /// The cloud API that lists the assets.
    ListingSource {
        /// AWS Resource Groups Tagging API. It lists only resources that are or were tagged.
        TaggingApi => "tagging_api",
        /// AWS Resource Explorer.
        ResourceExplorer => "resource_explorer",
        /// Azure Resource Graph.
        ResourceGraph => "resource_graph",
        /// Google Cloud Asset Inventory.
        CloudAsset => "cloud_asset",
    }
}

impl ListingSource {
    /// The cloud that it belongs to.
    pub fn provider(self) -> AssetProvider {
        match self {
            Self::TaggingApi | Self::ResourceExplorer => AssetProvider::Aws,
            Self::ResourceGraph => AssetProvider::Azure,
            Self::CloudAsset => AssetProvider::Gcp,
        }
    }
}

/// What one scan lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListingTarget {
    /// The API to call.
    pub source: ListingSource,
    /// AWS account ID, Azure subscription ID or GCP project ID.
    pub account_id: String,
    /// An AWS region for the Tagging API, otherwise [`ALL_REGIONS`].
    pub region: String,
}

/// An asset as its cloud lists it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedAsset {
    /// ARN, Azure resource ID or GCP full resource name.
    pub id: String,
    /// The cloud's name for its type. The Tagging API has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asset_type: Option<String>,
    /// Region or location, if the API reports one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Tags, or labels on GCP.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
    /// Azure's `managedBy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub managed_by: Option<String>,
}

/// One page of a listing. It can be empty and still have a next page.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListingPage {
    /// The assets.
    pub assets: Vec<ListedAsset>,
    /// `None` or an empty string ends the listing.
    pub next_cursor: Option<String>,
    /// Number of the GCP project, which resource names use interchangeably with its ID.
    #[serde(default)]
    pub project_number: Option<String>,
}

/// The page that a scan requests next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScanPosition {
    /// Identifies the position in the next [`ScanReport`].
    pub step: i32,
    /// `None` for the first page.
    pub cursor: Option<String>,
}

/// The result of requesting the page at a position. A report for any other step than the current one has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScanReport {
    /// [`ScanPosition::step`].
    pub step: i32,
    /// The result.
    pub event: ScanEvent,
}

/// What the cloud returned. Failures that a retry can cure are failed attempts of the task instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScanEvent {
    /// A page.
    Page(ListingPage),
    /// The cursor is no longer valid. The listing restarts once.
    CursorExpired,
    /// The scan cannot succeed, for this reason. Viewers see the reason.
    Failed(String),
}
