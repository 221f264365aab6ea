//! Cloud assets: what the clouds list, how a listed asset is matched to a resource in a state, and `import` blocks.

mod identity;
pub mod imports;
mod listing;
mod owners;

pub use identity::DnsZones;
pub use identity::{
    AssetIdentity, AssetKey, Claim, Identifiers, ManagedResource, ProjectIds, WorkspaceAccounts,
    identify_listed, identify_managed,
};
pub use listing::{
    ALL_REGIONS, AssetProvider, ListedAsset, ListingPage, ListingSource, ListingTarget, ScanEvent,
    ScanPosition, ScanReport,
};
pub use owners::owner_of;
