//! Computes the [`Effect`] of a plan: a keyed digest of everything that determines what applying it does.
//!
//! Every value is length-prefixed, so different inputs never concatenate to the same bytes. Members of the plan JSON
//! count unless they are listed as ignored: an unknown member can prevent a match but cannot cause one.

use std::collections::BTreeMap;

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use sha2::Sha256;

use super::decode::{PlanUnreadable, decode};
use super::redaction::Scrub;
use crate::digest::{Sha256Digest, Sha256Hasher};
use crate::protocol::Effect;

const ADDRESSES_MAX: usize = 500;
const ADDRESS_CHARS_MAX: usize = 200;
const PART_DIGEST_BYTES: usize = 8;
const JSON_DEPTH_MAX: usize = 256;

const RESOURCE_CHANGES: &str = "resource changes";
/// The part of an effect that covers its outputs.
pub const OUTPUTS_PART: &str = "outputs";
/// Members of the plan JSON that differ between runs, or that also describe resources which the plan leaves alone.
const IGNORED: [&str; 6] =
    ["timestamp", "terraform_version", "prior_state", "planned_values", "relevant_attributes", "checks"];

type Members<'a> = BTreeMap<String, &'a RawValue>;

/// Collects the parts of an [`Effect`].
pub struct EffectBuilder {
    mac: Hmac<Sha256>,
    parts: BTreeMap<&'static str, Sha256Hasher>,
    /// An address has several changes if it has deposed objects.
    changes: BTreeMap<String, Vec<Sha256Digest>>,
}

impl EffectBuilder {
    /// Starts an effect under a workspace's HMAC key.
    pub fn new(key: &str) -> Self {
        let mac = Hmac::<Sha256>::new_from_slice(key.as_bytes()).expect("HMAC takes keys of any length");
        Self { mac, parts: BTreeMap::new(), changes: BTreeMap::new() }
    }

    /// Appends a value to the part with this display name. The order of values within a part counts.
    pub fn add(&mut self, part: &'static str, value: impl AsRef<[u8]>) {
        write(self.parts.entry(part).or_default(), value.as_ref());
    }

    /// Records a change of the resource at `address`. The order of changes does not count.
    pub fn add_change(&mut self, address: String, change: Sha256Digest) {
        self.changes.entry(address).or_default().push(change);
    }

    /// Adds the unredacted output of `terraform show -json`. Drift counts only for a refresh-only plan, which does nothing
    /// but record it.
    pub fn add_plan(&mut self, json: &[u8], is_refresh_only: bool) -> Result<(), PlanUnreadable> {
        let text = decode(json)?;
        self.add_members(&text, is_refresh_only).map_err(|error| PlanUnreadable::unfit(&error))
    }

    /// Returns the effect. `scrub` removes secrets from the addresses that name its parts.
    pub fn finish(mut self, scrub: Scrub<'_>) -> Effect {
        let mut addresses = BTreeMap::<String, Sha256Hasher>::new();
        self.parts.entry(RESOURCE_CHANGES).or_default();
        for (index, (address, mut changes)) in std::mem::take(&mut self.changes).into_iter().enumerate() {
            changes.sort_unstable();
            let changes: Vec<u8> = changes.iter().flat_map(|change| change.0).collect();
            self.add(RESOURCE_CHANGES, &address);
            self.add(RESOURCE_CHANGES, &changes);
            if index < ADDRESSES_MAX {
                let scrubbed = scrub(&address).unwrap_or(address);
                let name = scrubbed.chars().filter(|one| !one.is_control()).take(ADDRESS_CHARS_MAX).collect();
                write(addresses.entry(name).or_default(), &changes);
            }
        }
        let sign = |name: &str, content: Sha256Hasher| {
            let mac = self.mac.clone().chain_update(content.finish().0).chain_update(name);
            Sha256Digest(mac.finalize().into_bytes().into())
        };
        let short = |digest: Sha256Digest| hex::encode(&digest.0[..PART_DIGEST_BYTES]);
        let mut parts = BTreeMap::new();
        for (name, content) in addresses {
            let digest = sign(&name, content);
            parts.insert(name, short(digest));
        }
        let mut all = Sha256Hasher::default();
        for (name, content) in &self.parts {
            let digest = sign(name, content.clone());
            all.update(&digest.0);
            parts.insert((*name).to_owned(), short(digest));
        }
        Effect { digest: sign("", all), parts }
    }

    fn add_members(&mut self, plan: &str, is_refresh_only: bool) -> serde_json::Result<()> {
        self.parts.entry(OUTPUTS_PART).or_default();
        for (name, value) in serde_json::from_str::<Members<'_>>(plan)? {
            match name.as_str() {
                ignored if IGNORED.contains(&ignored) => {}
                "resource_drift" if !is_refresh_only => {}
                "resource_changes" | "resource_drift" => self.add_resources(value)?,
                "output_changes" => self.add_outputs(value)?,
                "configuration" => self.add("configuration", digest(value)?.0),
                "variables" => self.add("variables", digest(value)?.0),
                // Terraform evaluates these concurrently, so their order is not stable.
                "deferred_changes" | "action_invocations" | "deferred_action_invocations" => {
                    let mut digests = items(value)?.into_iter().map(digest).collect::<Result<Vec<_>, _>>()?;
                    digests.sort_unstable();
                    self.add(RESOURCE_CHANGES, &name);
                    self.add(RESOURCE_CHANGES, digests.iter().flat_map(|one| one.0).collect::<Vec<u8>>());
                }
                _ => {
                    self.add(RESOURCE_CHANGES, &name);
                    self.add(RESOURCE_CHANGES, digest(value)?.0);
                }
            }
        }
        Ok(())
    }

    fn add_resources(&mut self, resources: &RawValue) -> serde_json::Result<()> {
        for item in items(resources)? {
            let Resource { address, previous_address, change } = serde_json::from_str(item.get())?;
            if !change.is_no_op() || previous_address.is_some_and(|previous| previous != address) {
                self.add_change(address, digest(item)?);
            }
        }
        Ok(())
    }

    fn add_outputs(&mut self, outputs: &RawValue) -> serde_json::Result<()> {
        for (name, change) in serde_json::from_str::<Option<Members<'_>>>(outputs.get())?.unwrap_or_default()
        {
            if !serde_json::from_str::<Change>(change.get())?.is_no_op() {
                self.add(OUTPUTS_PART, name);
                self.add(OUTPUTS_PART, digest(change)?.0);
            }
        }
        Ok(())
    }
}

#[derive(Deserialize)]
struct Resource {
    address: String,
    previous_address: Option<String>,
    change: Change,
}

#[derive(Deserialize)]
struct Change {
    #[serde(default)]
    actions: Vec<String>,
    importing: Option<IgnoredAny>,
}

impl Change {
    fn is_no_op(&self) -> bool {
        self.actions == ["no-op"] && self.importing.is_none()
    }
}

fn items(list: &RawValue) -> serde_json::Result<Vec<&RawValue>> {
    Ok(serde_json::from_str::<Option<Vec<&RawValue>>>(list.get())?.unwrap_or_default())
}

fn write(hasher: &mut Sha256Hasher, bytes: &[u8]) {
    hasher.update(&(bytes.len() as u64).to_be_bytes());
    hasher.update(bytes);
}

fn digest(json: &RawValue) -> serde_json::Result<Sha256Digest> {
    let mut hasher = Sha256Hasher::default();
    write_canonical(&mut hasher, json, JSON_DEPTH_MAX)?;
    Ok(hasher.finish())
}

/// Hashes JSON with sorted keys and without whitespace. Scalars keep their text, because parsing rounds large numbers.
fn write_canonical(hasher: &mut Sha256Hasher, json: &RawValue, depth: usize) -> serde_json::Result<()> {
    let Some(depth) = depth.checked_sub(1) else {
        return Err(<serde_json::Error as serde::de::Error>::custom("nested too deeply"));
    };
    let text = json.get();
    if text.starts_with('{') {
        let members: Members<'_> = serde_json::from_str(text)?;
        write(hasher, b"{");
        hasher.update(&(members.len() as u64).to_be_bytes());
        for (name, member) in members {
            write(hasher, name.as_bytes());
            write_canonical(hasher, member, depth)?;
        }
    } else if text.starts_with('[') {
        write(hasher, b"[");
        for item in items(json)? {
            write_canonical(hasher, item, depth)?;
        }
        write(hasher, b"]");
    } else {
        write(hasher, text.as_bytes());
    }
    Ok(())
}
