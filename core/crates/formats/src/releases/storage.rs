//! The sizes of a release's volumes: what its chart requests, and what the cluster has.
//!
//! A claim cannot shrink, and a StatefulSet's claim templates cannot change. So that Helm can still upgrade and roll back,
//! a [`Pin`] writes the live size into a manifest, and an annotation there keeps the chart's own request.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::claims::{template_of, templates};
use super::estimate::amount;
use super::fields::name;
use super::manifest::Manifest;
use super::objects::{Object, ObjectKey};

/// Annotates a claim, until an upgrade is verified, with the request before it. Returning to that is a rollback.
pub const PREVIOUS_REQUEST: &str = "plumbline.io/previous-storage-request";
const REQUEST: &str = "/spec/resources/requests/storage";

/// A storage quantity, such as `10Gi`. Sizes compare by their bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Size(Value);

/// A claim of a chart, or a claim template of one of its StatefulSets.
pub struct Volume<'a> {
    /// The claim or the StatefulSet, as rendered.
    pub object: &'a Object,
    /// What the chart requests.
    pub requested: Size,
    /// What the installed revision requested, or the revision before an unverified growth.
    pub previous: Option<Size>,
    /// The size in the live claim or template.
    pub live: Option<Size>,
    /// Its live claims.
    pub claims: Vec<&'a Value>,
    template: Option<&'a str>,
}

/// The size that a manifest must have for a volume.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Pin {
    key: ObjectKey,
    template: Option<String>,
    size: Size,
}

impl Size {
    /// What a claim or a claim template requests.
    pub fn of(claim: &Value) -> Option<Self> {
        Self::parse(claim.pointer(REQUEST)?)
    }

    fn parse(value: &Value) -> Option<Self> {
        amount(value).map(|_| Self(value.clone()))
    }
}

impl PartialEq for Size {
    fn eq(&self, other: &Self) -> bool {
        self.partial_cmp(other) == Some(Ordering::Equal)
    }
}

impl PartialOrd for Size {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        amount(&self.0)?.round().partial_cmp(&amount(&other.0)?.round())
    }
}

impl std::fmt::Display for Size {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0.to_string().trim_matches('"'))
    }
}

impl<'a> Volume<'a> {
    /// The volumes of `wanted`. `live` has its StatefulSets and the claims beside them.
    pub fn all(wanted: &'a Manifest, installed: &Manifest, live: &'a [Value]) -> Vec<Self> {
        let live = Vec::from_iter(live.iter().filter_map(|body| Some((ObjectKey::of(body, "")?, body))));
        let volume = |object: &'a Object, template: Option<&'a str>| {
            let is_claim = |key: &ObjectKey, claim: &Value| match template_of(&object.body, claim) {
                Some((from, _)) => {
                    key.is_claim() && key.namespace == object.key.namespace && template == Some(name(from))
                }
                None => *key == object.key && template.is_none(),
            };
            let claims =
                Vec::from_iter(live.iter().filter(|(key, body)| is_claim(key, body)).map(|(_, body)| *body));
            let last = installed.resources().find(|last| last.key == object.key);
            let unverified = claims.iter().find_map(|claim| annotated_size(claim, PREVIOUS_REQUEST));
            let previous = unverified.or_else(|| requested(&last?.body, template));
            let live =
                live.iter().find(|(key, _)| *key == object.key).and_then(|(_, body)| size(body, template));
            Some(Self {
                object,
                requested: requested(&object.body, template)?,
                previous,
                live,
                claims,
                template,
            })
        };
        let mut found = Vec::new();
        for object in wanted.resources() {
            if object.key.is_claim() {
                found.extend(volume(object, None));
            } else if object.key.is_stateful_set() {
                found.extend(templates(&object.body).filter_map(|one| volume(object, Some(name(one)))));
            }
        }
        found
    }

    /// Whether the request was raised.
    pub fn grows(&self) -> bool {
        self.previous.as_ref().is_some_and(|previous| self.requested > *previous)
    }

    /// A claim that a lowered request would have to shrink, with its size.
    pub fn shrunk_claim(&self) -> Option<(&'a str, Size)> {
        let is_lowered = self.requested < *self.previous.as_ref()?;
        self.sizes().find(|(_, size)| is_lowered && *size > self.requested)
    }

    /// Describes the first claim whose size or StorageClass is not the requested one.
    pub fn difference(&self) -> Option<String> {
        let describe = |claim: &str, has: &str, wanted: &str| {
            format!("PersistentVolumeClaim {claim} has {has}, but the chart requests {wanted}")
        };
        if let Some((claim, size)) = self.sizes().find(|(_, size)| *size != self.requested) {
            return Some(describe(claim, &size.to_string(), &self.requested.to_string()));
        }
        // Helm cannot adopt a claim of another class, but a StatefulSet reuses one.
        self.claims.iter().find_map(|claim| {
            let wanted = template_of(&self.object.body, claim)?.0["spec"]["storageClassName"].as_str()?;
            let class = claim["spec"]["storageClassName"].as_str().filter(|class| *class != wanted)?;
            Some(describe(name(claim), &format!("the StorageClass {class}"), wanted))
        })
    }

    /// Pins this volume to a size.
    pub fn pin(&self, size: &Size) -> Pin {
        Pin { key: self.object.key.clone(), template: self.template.map(str::to_owned), size: size.clone() }
    }

    fn sizes(&self) -> impl Iterator<Item = (&'a str, Size)> {
        self.claims.iter().filter_map(|&claim| Some((name(claim), Size::of(claim)?)))
    }
}

impl Pin {
    /// Writes the sizes into an object of a manifest. Returns whether it changed.
    pub fn apply(pins: &[Self], object: &mut Object) -> bool {
        let mut has_changed = false;
        for pin in pins {
            for body in object.with_nulls.iter_mut().chain([&mut object.body]) {
                let request = requested(body, pin.template.as_deref());
                if let Some(request) = request.filter(|_| pin.resize(&object.key, body)) {
                    let annotations = &mut body["metadata"]["annotations"];
                    // Anything but a map is left for the API server to reject.
                    if annotations.is_null() || annotations.is_object() {
                        annotations[annotation(pin.template.as_deref())] = request.to_string().into();
                    }
                    has_changed = true;
                }
            }
        }
        has_changed
    }

    /// Writes the size into the body of the object with this key. Returns whether it changed.
    pub fn resize(&self, key: &ObjectKey, body: &mut Value) -> bool {
        let pointer = pointer(body, self.template.as_deref()).filter(|_| *key == self.key);
        let field = pointer.and_then(|pointer| body.pointer_mut(&pointer));
        let field = field.filter(|field| Size::parse(field).is_some_and(|size| size != self.size));
        field.map(|field| field.clone_from(&self.size.0)).is_some()
    }
}

fn pointer(body: &Value, template: Option<&str>) -> Option<String> {
    let Some(template) = template else { return Some(REQUEST.into()) };
    let position = templates(body).position(|one| name(one) == template)?;
    Some(format!("/spec/volumeClaimTemplates/{position}{REQUEST}"))
}

fn size(body: &Value, template: Option<&str>) -> Option<Size> {
    Size::parse(body.pointer(&pointer(body, template)?)?)
}

fn requested(body: &Value, template: Option<&str>) -> Option<Size> {
    annotated_size(body, &annotation(template)).or_else(|| size(body, template))
}

fn annotation(template: Option<&str>) -> String {
    format!("requested-storage.plumbline.io/{}", template.unwrap_or("claim"))
}

fn annotated_size(body: &Value, annotation: &str) -> Option<Size> {
    Size::parse(&body["metadata"]["annotations"][annotation])
}
