//! What a catalog file does to each existing instance. Pure. The diff shows this plan, and an apply carries it out.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::{CatalogChange, InputLayers, Resolver, Service, Target, placed, targets};
use crate::formats::catalog::VolumePolicy;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, InstanceId};
use crate::formats::shapes::differences;
use crate::formats::text::words;

/// Instances that a group names.
const NAMES_MAX: usize = 100;
/// Groups with a reason of their own. A reason can quote an input, so each instance could have another.
const GROUPS_MAX: usize = 1_000;

/// The changes that result from applying a catalog file.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = CatalogChange)]
pub struct CatalogPlan {
    /// The changes to services.
    #[serde(flatten)]
    pub change: CatalogChange,
    /// The effects on existing instances, by service. An instance can be in several groups.
    pub instances: Vec<InstanceGroup>,
}

words! {
    /// What a catalog does to an instance.
    InstanceEffect {
        /// Its size or inputs do not match the service. It is not upgraded until they do.
        Held => "held",
        /// Its service is removed. It keeps running without upgrades.
        Retired => "retired",
        /// What happens to its volume claims at deletion changes.
        VolumePolicy => "volume_policy",
        /// It is upgraded.
        Upgrade => "upgrade",
        /// Its endpoint and outputs are read again.
        Refresh => "refresh",
    }
}

/// Instances on which a catalog has the same effect.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstanceGroup {
    /// Service name.
    pub service: String,
    /// The effect.
    pub effect: InstanceEffect,
    /// Its cause or extent, as text.
    pub reason: String,
    /// Number of instances.
    pub count: i64,
    /// The oldest 100, as `business unit/name`.
    pub names: Vec<String>,
}

/// An instance that is not deleted.
pub(super) struct Member {
    pub(super) id: InstanceId,
    pub(super) unit: BusinessUnitId,
    pub(super) name: String,
    pub(super) service: String,
    pub(super) size: String,
    pub(super) inputs: InputLayers,
    pub(super) held_reason: Option<String>,
    pub(super) has_operator_hold: bool,
    pub(super) is_changed_elsewhere: bool,
    pub(super) refused_digest: Option<Vec<u8>>,
    pub(super) is_ready: bool,
    /// Of the installed definition. `None` during an installation and after a failed one.
    pub(super) digest: Option<Vec<u8>>,
    pub(super) release: String,
    pub(super) namespace: Option<String>,
    pub(super) endpoint: Option<String>,
    /// Where its outputs were read from, if that is recorded.
    pub(super) outputs: Option<Value>,
}

/// An instance that the rollout will upgrade.
pub(crate) struct Upgrade {
    pub(crate) id: InstanceId,
    pub(crate) unit: BusinessUnitId,
    pub(crate) service: String,
    pub(crate) inputs: Map<String, Value>,
}

#[derive(Default)]
pub(crate) struct Plan {
    pub(crate) upgrades: Vec<Upgrade>,
    /// The instances whose hold begins, changes or ends.
    pub(super) holds: Vec<(InstanceId, Option<String>)>,
    /// The instances that need an upgrade only for their defaults, which the digest does not cover.
    pub(super) with_new_defaults: Vec<InstanceId>,
    pub(super) refreshes: Vec<InstanceId>,
    pub(super) groups: BTreeMap<(String, u8, String), InstanceGroup>,
}

/// A service of the file.
struct Edit<'a> {
    before: Option<&'a Service>,
    after: &'a Service,
    is_changed: bool,
    resolver: Resolver<'a>,
    targets: BTreeMap<&'a str, (Target, Sha256Digest)>,
}

impl Plan {
    /// `before` includes retired services.
    pub(super) fn of(
        before: &BTreeMap<String, Service>,
        after: &BTreeMap<String, Service>,
        members: &[Member],
    ) -> Self {
        let edits = BTreeMap::from_iter(after.iter().map(|(name, after)| {
            let (before, resolver) = (before.get(name), Resolver::of(after));
            (
                name,
                Edit { before, after, is_changed: before != Some(after), resolver, targets: targets(after) },
            )
        }));
        let mut plan = Self::default();
        for member in members {
            match edits.get(&member.service) {
                Some(edit) => plan.add(edit, member),
                None => plan.count(member, InstanceEffect::Retired, "they keep running, without upgrades"),
            }
        }
        plan
    }

    fn add(&mut self, edit: &Edit<'_>, member: &Member) {
        let policy = edit.after.volumes.unwrap_or_default();
        if edit.before.is_some_and(|before| before.volumes.unwrap_or_default() != policy) {
            let reason = match policy {
                VolumePolicy::Delete => "deletion or expiry will delete their volume claims",
                VolumePolicy::Retain => "deletion or expiry will retain their volume claims",
            };
            self.count(member, InstanceEffect::VolumePolicy, reason);
        }
        let resolved = edit.resolver.resolve(&member.size, &member.inputs).map_err(|why| why.to_string());
        if let Err(why) = &resolved {
            self.count(member, InstanceEffect::Held, why);
        }
        if resolved.as_ref().err() != member.held_reason.as_ref() {
            self.holds.push((member.id, resolved.clone().err()));
        }
        let Some((target, digest)) = edit.targets.get(member.size.as_str()) else { return };
        let is_installed = member.digest.as_deref() == Some(digest.0.as_slice());
        // An installation in progress reads the outputs of the previous catalog.
        let is_unsettled = member.digest.is_none();
        if (is_installed || is_unsettled) && edit.changes_outputs()
            || is_installed && edit.differs_from(member)
        {
            self.refreshes.push(member.id);
            self.count(member, InstanceEffect::Refresh, "the endpoint or outputs change");
        }
        let Some(resolved) = resolved.ok().filter(|_| member.is_ready) else { return };
        let mut changed = Vec::new();
        differences(&json!(member.inputs.defaults), &json!(resolved.defaults), "", &mut changed);
        let mut reason = format!("to version {}", target.version());
        if !changed.is_empty() {
            reason = format!("{reason}, adding or removing the defaults of {}", changed.join(", "));
        }
        let secrets = edit.new_secrets();
        if !secrets.is_empty() {
            reason = format!("{reason}, with a new random value for the secrets {}", secrets.join(", "));
        }
        if member.is_changed_elsewhere {
            reason = format!("{reason}, reverting changes that were made elsewhere");
        }
        if is_installed {
            if changed.is_empty() || !edit.is_changed {
                return;
            }
            self.with_new_defaults.push(member.id);
        }
        if member.has_operator_hold {
            self.count(member, InstanceEffect::Held, "a catalog operator holds them");
        } else if !edit.is_changed && member.refused_digest.as_deref() == Some(digest.0.as_slice()) {
            self.count(member, InstanceEffect::Held, "their upgrade was refused");
        } else if edit.is_changed || !is_unsettled {
            // Otherwise it is busy with its own change, which is no effect of the file.
            self.count(member, InstanceEffect::Upgrade, &reason);
        }
        let (service, inputs) = (member.service.clone(), resolved.merged());
        self.upgrades.push(Upgrade { id: member.id, unit: member.unit, service, inputs });
    }

    fn count(&mut self, member: &Member, effect: InstanceEffect, reason: &str) {
        let mut key = (member.service.clone(), effect as u8, reason.to_owned());
        if effect == InstanceEffect::Held
            && self.groups.len() >= GROUPS_MAX
            && !self.groups.contains_key(&key)
        {
            key.2 = "other reasons".to_owned();
        }
        let group = self.groups.entry(key).or_insert_with_key(|(service, _, reason)| InstanceGroup {
            service: service.clone(),
            effect,
            reason: reason.clone(),
            count: 0,
            names: Vec::new(),
        });
        group.count += 1;
        if group.names.len() < NAMES_MAX {
            group.names.push(member.name.clone());
        }
    }
}

impl<'a> Edit<'a> {
    /// A secret that is named after an output keeps that output's value.
    fn new_secrets(&self) -> Vec<&str> {
        let is_new = |name: &&str| {
            self.before.is_some_and(|it| !it.secrets.contains_key(*name) && !it.outputs.contains_key(*name))
        };
        self.after.secrets.keys().map(String::as_str).filter(is_new).collect()
    }

    fn changes_outputs(&self) -> bool {
        let outputs = |service: &'a Service| {
            let of_module = service.terraform.as_ref().map(|it| (&it.endpoint_output, &it.outputs));
            (&service.endpoint, &service.outputs, of_module)
        };
        self.before.is_some_and(|before| outputs(before) != outputs(self.after))
    }

    /// Whether a release missed an earlier edit of the endpoint or outputs, because it had another version then.
    fn differs_from(&self, member: &Member) -> bool {
        let (Some(namespace), Some(outputs)) = (&member.namespace, &member.outputs) else { return false };
        let endpoint = self.after.endpoint.as_ref().map(|text| placed(text, &member.release, namespace));
        endpoint != member.endpoint || *outputs != json!(self.after.outputs)
    }
}
