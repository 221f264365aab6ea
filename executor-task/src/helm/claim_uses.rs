//! Reads the claims beside a release, what mounts them, and the owners of both. [`ClaimUse`] has the rules.

use std::collections::BTreeSet;

use plumbline_formats::releases::{
    ClaimDeletion, ClaimUse, Manifest, Object, ObjectKey, Operation, ReleasePlan, claims_of, expected_claims,
};
use serde_json::Value;

use super::api::{Api, ApiError, Target};

/// The longest chain of owner references that is followed.
const OWNER_DEPTH_MAX: usize = 8;
/// An operator's workload has no pod while it is scaled to 0.
const MOUNTING_KINDS: [(&str, &str); 3] =
    [("v1", "Pod"), ("apps/v1", "StatefulSet"), ("apps/v1", "Deployment")];

/// The claims that a release uses.
#[derive(Default)]
pub(super) struct ClaimUses {
    pub(super) found: Vec<ClaimUse>,
    /// A list that the API server refused. Helm needs none of them, and only the claims of custom resources are missed.
    gap: Option<ApiError>,
}

impl ClaimUses {
    /// `live` has the objects of `installed` that exist.
    pub(super) async fn read(api: &Api<'_>, installed: &Manifest, live: &[Value]) -> Result<Self, ApiError> {
        let may_use = |object: &&Object| object.key.reports_readiness() || object.key.group == "batch";
        let namespaces = installed.resources().filter(may_use).map(|object| object.key.namespace.as_deref());
        let (mut uses, mut related) = (Self::default(), Vec::new());
        for namespace in BTreeSet::from_iter(namespaces.flatten()).into_iter().map(Some) {
            match api.list(Target { api_version: "v1", kind: "PersistentVolumeClaim", namespace }, "").await {
                Err(error) if error.code() == Some(403) => {
                    uses.gap = Some(error);
                    let here =
                        installed.resources().filter(|object| object.key.namespace.as_deref() == namespace);
                    related.extend(here.flat_map(ClaimUse::declared_claims));
                }
                Ok(claims) if claims.is_empty() => {}
                claims => related.extend(uses.with_users(api, namespace, claims?, live).await?),
            }
        }
        uses.found = ClaimUse::find(installed, &Vec::from_iter(related.iter().chain(live)));
        Ok(uses)
    }

    /// One sentence for each claim that an upgrade stops using, and one if that cannot be checked.
    pub(super) fn abandoned(&self, plan: &ReleasePlan) -> Vec<String> {
        let abandoned = self.found.iter().filter(|one| one.is_abandoned_by(plan));
        let abandoned = abandoned.map(|one| format!("the upgrade would stop using {} and its data", one.key));
        let removed = plan.changes.iter().find(|change| change.key.is_custom() && change.after.is_none());
        let unchecked = removed.zip(self.gap.as_ref()).filter(|_| plan.operation == Operation::Upgrade);
        let unchecked = unchecked.map(|(change, error)| {
            format!("the upgrade removes {}, whose volume claims cannot be checked: {error}", change.key)
        });
        abandoned.chain(unchecked).collect()
    }

    /// Owners are listed by kind, so that the number of requests does not grow with the namespace.
    async fn with_users(
        &mut self,
        api: &Api<'_>,
        namespace: Option<&str>,
        mut found: Vec<Value>,
        live: &[Value],
    ) -> Result<Vec<Value>, ApiError> {
        for (api_version, kind) in MOUNTING_KINDS {
            found.extend(
                self.list(api, Target { api_version, kind, namespace }).await?.into_iter().filter(has_claims),
            );
        }
        let mut followed = 0;
        for _ in 0..OWNER_DEPTH_MAX {
            let known = BTreeSet::from_iter(found.iter().chain(live).map(uid));
            let owners =
                found[followed..].iter().filter_map(|one| one["metadata"]["ownerReferences"].as_array());
            let owners =
                Vec::from_iter(owners.flatten().filter(|owner| !known.contains(&owner["uid"].as_str())));
            let wanted = BTreeSet::from_iter(owners.iter().map(|owner| owner["uid"].as_str()));
            let kinds =
                owners.iter().filter_map(|owner| owner["apiVersion"].as_str().zip(owner["kind"].as_str()));
            let mut next = Vec::new();
            for (api_version, kind) in BTreeSet::from_iter(kinds) {
                next.extend(self.list(api, Target { api_version, kind, namespace }).await?);
            }
            next.retain(|owner| wanted.contains(&uid(owner)));
            followed = found.len();
            found.extend(next);
        }
        Ok(found)
    }

    async fn list(&mut self, api: &Api<'_>, target: Target<'_>) -> Result<Vec<Value>, ApiError> {
        match api.list(target, "").await {
            Err(error @ ApiError::Status { .. }) => {
                self.gap = Some(error);
                Ok(Vec::new())
            }
            listed => listed,
        }
    }
}

/// Names the claims that a StatefulSet retains beyond its replicas. A set that is scaled to 0 is only paused.
pub(super) fn scaled_away(key: &ObjectKey, set: &Value, live: &[Value]) -> Option<String> {
    let replicas = set["spec"]["replicas"].as_u64().filter(|replicas| *replicas > 0)?;
    let used = expected_claims(set);
    let claims = claims_of(set, live).into_iter().map(|claim| &claim["metadata"]);
    let unused = claims
        .filter(|claim| {
            claim["namespace"].as_str() == key.namespace.as_deref() && claim["deletionTimestamp"].is_null()
        })
        .filter(|claim| !used.iter().any(|it| it["metadata"]["name"] == claim["name"]));
    let names = Vec::from_iter(unused.filter_map(|claim| claim["name"].as_str())).join(", ");
    (!names.is_empty() && !ClaimDeletion::of(set).when_scaled).then(|| {
        format!(
            "scaling {key} to {replicas} leaves volume claims unused: {names}; \
             they keep their data for a later scale-up until you delete them with kubectl"
        )
    })
}

fn has_claims(object: &Value) -> bool {
    let pod = object.pointer("/spec/template/spec").unwrap_or(&object["spec"]);
    let mut volumes = pod["volumes"].as_array().into_iter().flatten();
    object["spec"]["volumeClaimTemplates"].is_array()
        || volumes.any(|volume| volume["persistentVolumeClaim"].is_object())
}

fn uid(object: &Value) -> Option<&str> {
    object["metadata"]["uid"].as_str()
}
