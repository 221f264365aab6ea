//! Which PersistentVolumeClaims belong to an instance.
//!
//! A claim belongs to the instance whose label it has. The label is put only on claims that the chart creates, as objects
//! or through a StatefulSet, never on a claim that it only mounts, and it is never overwritten.

use chrono::DateTime;
use plumbline_core::formats::releases::{History, Manifest, Object, Part, claims_of, release_of};
use serde_json::{Value, json};

use super::{Attempt, INSTANCE_LABEL, name, owner};
use crate::error::StepError;
use crate::helm::api::Target;

const KIND: &str = "PersistentVolumeClaim";

/// The claims that a chart creates in the release's namespace.
pub(super) struct Claims<'a> {
    attempt: Attempt<'a>,
    /// The chart's claims, and its StatefulSets that have claim templates.
    sources: Vec<&'a Object>,
}

impl<'a> Claims<'a> {
    pub(super) fn of(attempt: Attempt<'a>, manifests: &'a [Manifest]) -> Self {
        let namespace = Some(&attempt.order.release.namespace);
        let sources = manifests
            .iter()
            .flat_map(Manifest::objects)
            .filter(|object| object.part != Part::Test && object.key.namespace.as_ref() == namespace)
            .filter(|object| is_claim(object) || has_claim_templates(object))
            .collect();
        Self { attempt, sources }
    }

    /// Why the chart must not be installed: it would use a claim with another instance's data.
    pub(super) async fn refusal(&self, history: &History) -> Result<Option<String>, StepError> {
        let attempt = self.attempt;
        let is_new = !attempt.order.was_installed && history.latest().is_none();
        Ok(self.existing().await?.iter().find_map(|claim| {
            let whose = match attempt.other_owner(claim) {
                Some(other) => format!("belongs to instance {other}"),
                None if is_new && owner(claim).is_none() && self.predates_instance(claim) => {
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

    /// Labels the chart's claims that have no owner yet.
    pub(super) async fn label(&self) -> Result<(), StepError> {
        let Attempt { api, order, .. } = self.attempt;
        let is_foreign = |object: &Value| release_of(object).is_some_and(|release| release != order.release);
        let mut claims = self.existing().await?;
        claims.retain(|claim| owner(claim).is_none() && !is_foreign(claim));
        if claims.is_empty() {
            return Ok(());
        }
        // In a shared namespace, another release may have won the race for a StatefulSet's name.
        let sets = api.list(self.attempt.target("apps/v1", "StatefulSet"), "").await?;
        let foreign: Vec<&Value> =
            sets.iter().filter(|set| is_foreign(set)).flat_map(|set| claims_of(set, &claims)).collect();
        let patch = json!({ "metadata": { "labels": self.attempt.labels() } });
        for claim in claims.iter().filter(|claim| !foreign.contains(claim)) {
            match api.merge_patch(target(self.attempt), name(claim), &patch).await {
                Err(error) if error.code() != Some(404) => return Err(error.into()),
                _ => {}
            }
        }
        Ok(())
    }

    /// The claims that have the instance's label, including those of earlier versions of the chart.
    pub(super) async fn labelled(&self) -> Result<Vec<Value>, StepError> {
        let selector = format!("{INSTANCE_LABEL}={}", self.attempt.order.instance_id);
        match self.attempt.api.list(target(self.attempt), &selector).await {
            // Credentials that may not list claims have never labelled any, and a stateless chart does not need more.
            Err(error) if error.code() == Some(403) && self.sources.is_empty() => Ok(Vec::new()),
            listed => listed.map_err(StepError::from),
        }
    }

    /// The live claims with the names that the chart uses, regardless of their owner.
    async fn existing(&self) -> Result<Vec<Value>, StepError> {
        if self.sources.is_empty() {
            return Ok(Vec::new());
        }
        let mut claims = self.attempt.api.list(target(self.attempt), "").await?;
        claims.retain(|claim| self.sources.iter().any(|source| creates(source, claim)));
        Ok(claims)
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

/// The claims in the release's namespace.
pub(super) fn target(attempt: Attempt<'_>) -> Target<'_> {
    attempt.target("v1", KIND)
}

pub(super) fn is_claim(object: &Object) -> bool {
    object.key.group.is_empty() && object.key.kind == KIND
}

fn has_claim_templates(object: &Object) -> bool {
    object.key.kind == "StatefulSet" && object.body["spec"]["volumeClaimTemplates"][0].is_object()
}

fn creates(source: &Object, claim: &Value) -> bool {
    if is_claim(source) {
        source.key.name == name(claim)
    } else {
        !claims_of(&source.body, std::slice::from_ref(claim)).is_empty()
    }
}
