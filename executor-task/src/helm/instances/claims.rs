//! Which PersistentVolumeClaims belong to an instance.
//!
//! A claim belongs to the instance whose label it has. The label is put only on claims that the chart creates, as objects
//! or through a StatefulSet, and on those that an operator creates with the unique release name in their name. It is never
//! overwritten.

use std::collections::BTreeSet;

use chrono::DateTime;
use plumbline_formats::catalog::VolumePolicy;
use plumbline_formats::protocol::Operation;
use plumbline_formats::protocol::RecordedClaims;
use plumbline_formats::releases::{
    ClaimDeletion, ClaimUse, History, Manifest, Object, ObjectKey, Part, claims_of, expected_claims,
    release_of,
};
use serde_json::{Value, json};

use super::{Attempt, is_terminating, name, owner, owner_references, unless_denied};
use crate::error::StepError;
use crate::helm::api::Target;

const KIND: &str = "PersistentVolumeClaim";

/// The claims that a chart creates in the release's namespace.
pub(super) struct Claims<'a> {
    attempt: Attempt<'a>,
    /// The chart's claims, and its StatefulSets that have claim templates.
    sources: Vec<&'a Object>,
}

/// The live claims that concern an instance.
#[derive(Clone)]
pub(super) struct Found {
    /// The instance's claims, including those that the credentials may not label.
    pub(super) own: Vec<Value>,
    /// The unlabelled claims of others, such as an operator, if the instance has its own namespace or they have its
    /// release name.
    pub(super) others: Vec<Value>,
}

impl<'a> Claims<'a> {
    pub(super) fn of(attempt: Attempt<'a>, manifests: &'a [Manifest]) -> Self {
        let namespace = Some(&attempt.order.release.namespace);
        let sources = manifests
            .iter()
            .flat_map(Manifest::objects)
            .filter(|object| object.part != Part::Test && object.key.namespace.as_ref() == namespace)
            .filter(|object| object.key.is_claim() || object.has_claim_templates())
            .collect();
        Self { attempt, sources }
    }

    /// Why the chart must not be installed: it would use a claim with another instance's data.
    pub(super) async fn refusal(&self, history: &History) -> Result<Option<String>, StepError> {
        let attempt = self.attempt;
        if self.sources.is_empty() {
            return Ok(None);
        }
        let Some(claims) = self.list().await? else {
            let is_provision = attempt.order.operation == Operation::Provision;
            return Ok(is_provision.then(|| denied(attempt, "list", "check for another instance's data")));
        };
        let is_new = !attempt.order.was_installed && history.latest().is_none();
        Ok(claims.iter().filter(|claim| self.is_from_chart(claim)).find_map(|claim| {
            let whose = match attempt.other_owner(claim) {
                Some(other) => format!("belongs to instance {other}"),
                None if is_new && owner(claim).is_none() && !self.has_release_name(claim) && self.predates_instance(claim) => {
                    "was not created for this instance".to_owned()
                }
                None => return None,
            };
            Some(format!(
                "the chart would use {KIND} {}/{}, which {whose}; delete the claim if its data is no longer needed, \
                 or ask a catalog admin to put {{release}} in the service's namespace or object names",
                attempt.order.release.namespace,
                name(claim)
            ))
        }))
    }

    /// Labels the claims of a chart that has any, as far as the credentials allow.
    pub(super) async fn label(&self) -> Result<(), StepError> {
        if !self.sources.is_empty() {
            self.find_and_label().await?;
        }
        Ok(())
    }

    /// Deletes the instance's claims that never got a volume. A StatefulSet would reuse them with their old size and class.
    pub(super) async fn delete_unbound(&self) -> Result<(), StepError> {
        if self.sources.is_empty() {
            return Ok(());
        }
        let Self { attempt, .. } = *self;
        for claim in self.list().await?.iter().flatten() {
            if attempt.owns(claim)
                && claim["status"]["phase"] == "Pending"
                && claim["spec"]["volumeName"].is_null()
            {
                let unchanged =
                    json!({ "preconditions": { "resourceVersion": claim["metadata"]["resourceVersion"] } });
                unless_denied(attempt.api.delete_with(target(attempt), name(claim), &unchanged).await)?;
            }
        }
        Ok(())
    }

    /// `None` if the credentials may not list claims.
    pub(super) async fn find_and_label(&self) -> Result<Option<Found>, StepError> {
        let attempt = self.attempt;
        let Some(mut claims) = self.list().await? else { return Ok(None) };
        claims.retain(|claim| attempt.other_owner(claim).is_none());
        let is_foreign =
            |object: &Value| release_of(object).is_some_and(|release| release != attempt.order.release);
        let is_candidate = |claim: &Value| !attempt.owns(claim) && self.is_from_chart(claim);
        // In a shared namespace, another release may have won the race for a StatefulSet's name.
        let mut sets = None;
        if claims
            .iter()
            .any(|claim| is_candidate(claim) || (!attempt.owns(claim) && self.has_release_name(claim)))
        {
            sets = unless_denied(attempt.api.list(attempt.target("apps/v1", "StatefulSet"), "").await)?;
        }
        let uses = |set: &Value, claim: &Value| !claims_of(set, std::slice::from_ref(claim)).is_empty();
        let is_uncontested = |claim: &Value| {
            sets.as_ref().is_some_and(|sets| !sets.iter().any(|set| is_foreign(set) && uses(set, claim)))
        };
        // The name alone proves nothing: a user's backup of a claim has it too.
        let is_generated = |claim: &Value| {
            self.is_from_chart(claim)
                || !owner_references(claim).is_empty()
                || sets.iter().flatten().any(|set| !is_foreign(set) && uses(set, claim))
        };
        let (own, mut others): (Vec<Value>, Vec<Value>) = claims.into_iter().partition(|claim| {
            let is_named = (self.has_release_name(claim) && is_generated(claim))
                || (is_candidate(claim) && is_uncontested(claim));
            attempt.owns(claim) || (is_named && !is_foreign(claim))
        });
        let labels = json!({ "metadata": { "labels": attempt.labels() } });
        for claim in &own {
            if !attempt.owns(claim) {
                patch(attempt, claim, &labels).await?;
            }
        }
        if !attempt.order.has_own_namespace {
            others.retain(|claim| self.has_release_name(claim) && !is_foreign(claim));
        }
        Ok(Some(Found { own, others }))
    }

    /// The claims according to the manifests, for credentials that may not list them. Fails if the volume policy
    /// requires a change to them.
    pub(super) fn expected(&self) -> Result<Found, StepError> {
        let mut own = Vec::new();
        for source in &self.sources {
            if self.attempt.order.volumes == VolumePolicy::Delete
                || ClaimDeletion::of(&source.body).when_deleted
            {
                return Err(StepError::Permanent(denied(self.attempt, "list", "apply the volume policy")));
            }
            if source.key.is_claim() {
                own.push(source.body.clone());
            }
            own.extend(expected_claims(&source.body));
        }
        Ok(Found { own, others: Vec::new() })
    }

    async fn list(&self) -> Result<Option<Vec<Value>>, StepError> {
        unless_denied(self.attempt.api.list(target(self.attempt), "").await)
    }

    fn is_from_chart(&self, claim: &Value) -> bool {
        self.sources.iter().any(|source| creates(source, claim))
    }

    fn has_release_name(&self, claim: &Value) -> bool {
        name(claim).contains(self.attempt.order.release.name.as_str())
    }

    /// An earlier attempt may have been killed before it labelled a claim, but it cannot have created the claim before
    /// the instance was ordered. The instance's ID contains that time.
    fn predates_instance(&self, claim: &Value) -> bool {
        let Attempt { client, order, .. } = self.attempt;
        let ordered =
            order.instance_id.0.get_timestamp().and_then(|time| i64::try_from(time.to_unix().0).ok());
        let created = claim["metadata"]["creationTimestamp"].as_str();
        let created = created.and_then(|text| DateTime::parse_from_rfc3339(text).ok());
        client.session.bundle.attempt == 1
            || created.zip(ordered).is_some_and(|(created, ordered)| created.timestamp() < ordered)
    }
}

/// As in the cluster scan, a claim is lost if it is missing, terminating or replaced, and a denied list proves no loss.
pub(super) async fn find_lost(attempt: Attempt<'_>) -> Result<BTreeSet<String>, StepError> {
    let Some(RecordedClaims { expected, lost }) = &attempt.order.claims else { return Ok(BTreeSet::new()) };
    let mut lost = BTreeSet::from_iter(lost.iter().cloned());
    if let Some(live) = unless_denied(attempt.api.list(target(attempt), "").await)? {
        let exists =
            |uid: &str| live.iter().any(|claim| claim["metadata"]["uid"] == uid && !is_terminating(claim));
        lost.extend(expected.iter().filter(|(_, uid)| !exists(uid.as_str())).map(|(claim, _)| claim.clone()));
    }
    Ok(lost)
}

/// The expected claims that the release's workloads still mount, whether or not they exist.
pub(super) fn still_expected(attempt: Attempt<'_>, manifest: &Manifest, live: &[Value]) -> Vec<ClaimUse> {
    let Some(RecordedClaims { expected, .. }) = &attempt.order.claims else { return Vec::new() };
    let recorded = Vec::from_iter(expected.iter().map(|(name, uid)| {
        let metadata = json!({ "name": name, "namespace": attempt.order.release.namespace, "uid": uid });
        json!({ "apiVersion": "v1", "kind": KIND, "metadata": metadata })
    }));
    ClaimUse::find(manifest, &Vec::from_iter(recorded.iter().chain(live)))
}

/// The claims in the release's namespace.
pub(super) fn target(attempt: Attempt<'_>) -> Target<'_> {
    attempt.target("v1", KIND)
}

/// Returns false if the credentials may not patch the claim. A claim that is gone is no error.
pub(super) async fn patch(attempt: Attempt<'_>, claim: &Value, body: &Value) -> Result<bool, StepError> {
    match attempt.api.merge_patch(target(attempt), name(claim), body).await {
        Err(error) if error.code() == Some(404) => Ok(true),
        result => unless_denied(result).map(|patched| patched.is_some()),
    }
}

/// The message for a missing permission on claims.
pub(super) fn denied(attempt: Attempt<'_>, verb: &str, purpose: &str) -> String {
    format!(
        "cannot {purpose}: the cluster's credentials need the verb {verb} on persistentvolumeclaims in namespace {}",
        attempt.order.release.namespace
    )
}

/// Whether deleting the object deletes volumes.
pub(super) fn holds_volumes(key: &ObjectKey) -> bool {
    key.group.is_empty() && [KIND, "PersistentVolume", "Namespace"].contains(&key.kind.as_str())
}

fn creates(source: &Object, claim: &Value) -> bool {
    if source.key.is_claim() {
        source.key.name == name(claim)
    } else {
        !claims_of(&source.body, std::slice::from_ref(claim)).is_empty()
    }
}
