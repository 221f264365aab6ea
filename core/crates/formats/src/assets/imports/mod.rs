//! Terraform `import` blocks for listed assets.
//!
//! An asset whose Terraform type or import ID is not certain becomes a comment. The output does not depend on the order of
//! the candidates, and `terraform fmt` leaves it unchanged.

mod syntax;
mod table;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashSet};

use serde::{Deserialize, Serialize};

use self::table::Target;
use super::AssetProvider;

/// The region of resources that a provider in any region can manage.
const GLOBAL: &str = "global";
const HEADER: &str = "\
# Add these blocks to a root module, then generate the configuration of their resources:
#   terraform plan -generate-config-out=generated.tf
# Review generated.tf, which often needs corrections, and commit both files.
";
const SEVERAL_PROVIDERS: &str = "
# Warning: these resources are in several accounts or regions. Move each group to a root module
# with the matching provider configuration, or set `provider` in its blocks.
";

/// An asset to import.
#[derive(Clone, Copy, Debug)]
pub struct Candidate<'a> {
    /// ARN, Azure resource ID or GCP full resource name.
    pub asset_id: &'a str,
    /// The cloud.
    pub provider: AssetProvider,
    /// Its account, if known.
    pub account_id: Option<&'a str>,
    /// Its region, if known.
    pub region: Option<&'a str>,
    /// Its `Name` tag.
    pub name: Option<&'a str>,
    /// Set if it must not be imported, for example because a workspace manages it.
    pub obstacle: Option<&'a str>,
}

/// Generated `import` blocks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ImportBlocks {
    /// Terraform configuration. Skipped assets appear as comments.
    pub hcl: String,
    /// Assets that have a block.
    pub imports: Vec<ImportBlock>,
    /// Assets without a block.
    pub skipped: Vec<SkippedImport>,
}

/// One `import` block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ImportBlock {
    /// The asset's ARN.
    pub asset_id: String,
    /// The resource address in `to`.
    pub address: String,
    /// The import ID in `id`.
    pub import_id: String,
}

/// An asset for which no `import` block was generated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SkippedImport {
    /// The asset's ARN or resource ID.
    pub asset_id: String,
    /// Why it was skipped.
    pub reason: String,
}

/// Writes the blocks. `taken` has the `type.name` addresses that are already in use.
pub fn generate(candidates: &[Candidate<'_>], taken: &HashSet<String>) -> ImportBlocks {
    let mut sorted: Vec<&Candidate<'_>> = candidates.iter().collect();
    sorted.sort_by_key(|candidate| candidate.asset_id);
    sorted.dedup_by_key(|candidate| candidate.asset_id);

    let mut assigned: HashSet<String> = HashSet::new();
    let mut groups: BTreeMap<Location<'_>, Vec<ImportBlock>> = BTreeMap::new();
    let mut skipped = Vec::new();
    for candidate in sorted {
        let asset_id = candidate.asset_id.to_owned();
        match candidate.target() {
            Ok(target) => {
                let name = candidate.name.and_then(syntax::name).or_else(|| syntax::name(target.name));
                let base = format!("{}.{}", target.kind, name.as_deref().unwrap_or("imported"));
                let address =
                    free_address(&base, |address| taken.contains(address) || assigned.contains(address));
                assigned.insert(address.clone());
                let block = ImportBlock { asset_id, address, import_id: target.id };
                groups.entry(candidate.location()).or_default().push(block);
            }
            Err(reason) => skipped.push(SkippedImport { asset_id, reason }),
        }
    }
    let hcl = render(&groups, &skipped);
    ImportBlocks { hcl, imports: groups.into_values().flatten().collect(), skipped }
}

/// The provider configuration that an asset needs.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Location<'a> {
    account_id: Option<&'a str>,
    region: Option<&'a str>,
}

impl<'a> Candidate<'a> {
    /// The error is the reason for skipping the asset.
    fn target(&self) -> Result<Target<'a>, String> {
        match (self.obstacle, self.provider) {
            (Some(obstacle), _) => Err(obstacle.to_owned()),
            (None, AssetProvider::Aws) => table::target_of(self.asset_id),
            (None, AssetProvider::Azure | AssetProvider::Gcp) => {
                Err("only AWS resources are supported; write its import block manually".to_owned())
            }
        }
    }

    fn location(&self) -> Location<'a> {
        Location { account_id: self.account_id, region: self.region }
    }
}

/// `base`, or the first of `base_2`, `base_3`… that is not in use.
fn free_address(base: &str, is_used: impl Fn(&str) -> bool) -> String {
    let (mut address, mut number) = (base.to_owned(), 1);
    while is_used(&address) {
        number += 1;
        address = format!("{base}_{number}");
    }
    address
}

fn render(groups: &BTreeMap<Location<'_>, Vec<ImportBlock>>, skipped: &[SkippedImport]) -> String {
    let mut hcl = HEADER.to_owned();
    let accounts: BTreeSet<_> = groups.keys().map(|location| location.account_id).collect();
    let regions: BTreeSet<_> =
        groups.keys().filter_map(|location| location.region).filter(|region| *region != GLOBAL).collect();
    if accounts.len() > 1 || regions.len() > 1 {
        hcl.push_str(SEVERAL_PROVIDERS);
    }
    for (location, blocks) in groups {
        let account =
            location.account_id.map_or("an unknown account".to_owned(), |id| format!("account {id}"));
        let region = match location.region {
            Some(GLOBAL) => "any region".to_owned(),
            Some(region) => format!("region {region}"),
            None => "an unknown region".to_owned(),
        };
        hcl.push('\n');
        hcl.push_str(&syntax::comment(&format!("Requires an aws provider for {account} and {region}.")));
        for ImportBlock { address, import_id, .. } in blocks {
            let id = syntax::string(import_id);
            hcl.push_str(&format!("\nimport {{\n  to = {address}\n  id = {id}\n}}\n"));
        }
    }
    for SkippedImport { asset_id, reason } in skipped {
        hcl.push('\n');
        hcl.push_str(&syntax::comment(&format!("Skipped {asset_id}")));
        hcl.push_str(&syntax::comment(&format!("  {reason}")));
    }
    hcl
}
