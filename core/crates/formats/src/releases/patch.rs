//! The requests for a server-side dry run of one object. The API server merges, defaults and validates them.

use serde_json::{Map, Value, json};

use super::estimate::is_empty;
use super::lists::merge_key;
use super::objects::{MANAGED_BY, Object, ObjectKey, Part, RELEASE_NAME, RELEASE_NAMESPACE, without_nulls};
use super::secrets::settle;
use super::settings::ReleaseName;

/// How an existing object is updated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PatchType {
    /// Server-side apply, as Helm 4 does.
    Apply,
    /// A strategic merge patch, as Helm 3 sends for built-in kinds.
    Strategic,
    /// A strategic merge patch in place of Helm 4's first update of an object that Helm 3 wrote. Helm takes over the
    /// object's fields before it applies, which a dry run cannot do, so server-side apply would not remove any.
    Takeover,
    /// A JSON merge patch, for custom resources.
    Merge,
}

impl Object {
    /// The object with the release's ownership metadata, without null fields.
    pub fn submitted(&self, release: &ReleaseName) -> Value {
        self.with_ownership(self.body.clone(), release)
    }

    /// The same with null fields, as Helm submits it.
    pub fn submitted_with_nulls(&self, release: &ReleaseName) -> Value {
        self.with_ownership(self.with_nulls.as_ref().unwrap_or(&self.body).clone(), release)
    }

    fn with_ownership(&self, mut body: Value, release: &ReleaseName) -> Value {
        if self.part == Part::Definition {
            return body;
        }
        let metadata = &mut body["metadata"];
        for (field, name, value) in [
            ("labels", MANAGED_BY, "Helm"),
            ("annotations", RELEASE_NAME, &release.name),
            ("annotations", RELEASE_NAMESPACE, &release.namespace),
        ] {
            // Anything but a map is left for the server to reject.
            if metadata[field].is_null() || metadata[field].is_object() {
                metadata[field][name] = value.into();
            }
        }
        if let (Some(metadata), None) = (metadata.as_object_mut(), &self.key.namespace) {
            metadata.remove("namespace");
        }
        remove_placeholders(&mut body);
        body
    }
}

/// The patch that sets every field of `next`, and removes those that only `last` has. Other fields are left alone.
pub fn patch(patch_type: PatchType, last: Option<&Value>, next: &Value, live: &Value) -> Value {
    let (mut last, mut next) = (last.cloned().unwrap_or_default(), next.clone());
    match (patch_type, ObjectKey::of(&next, "")) {
        (PatchType::Apply, _) => return next,
        // Helm 3 sends only what changed in a custom resource, so a null that stays resets nothing.
        (PatchType::Merge, _) => (last, next) = (without_nulls(last), without_nulls(next)),
        // Helm 3 leaves the keys that were dropped from `stringData`, and Helm 4 removes them all.
        (PatchType::Takeover, Some(key)) if key.is_secret() && last.is_object() => {
            settle(&key, &mut next);
            let owned =
                helm_3_fields(live).and_then(|fields| fields["f:data"].as_object()).into_iter().flatten();
            let owned =
                owned.filter_map(|(name, _)| Some((name.strip_prefix("f:")?.to_owned(), Value::Null)));
            last["data"] = Value::Object(owned.collect());
            if next["data"].is_null() {
                next["data"] = json!({});
            }
        }
        (PatchType::Strategic | PatchType::Takeover, _) => {}
    }
    let patcher = Patcher { patch_type, kind: next["kind"].as_str().unwrap_or_default() };
    patcher.field(("", ""), &last, &next, live).unwrap_or_default()
}

/// The fields of a live object that Helm wrote without server-side apply.
pub fn helm_3_fields(live: &Value) -> Option<&Value> {
    let mut entries = live["metadata"]["managedFields"].as_array()?.iter();
    entries
        .find(|entry| entry["manager"] == "helm" && entry["operation"] == "Update")
        .map(|entry| &entry["fieldsV1"])
}

impl Object {
    /// The first list in which entries share a key and differ from those of `last`, as `env "MODE"`. Helm 3 cannot tell
    /// such entries apart.
    pub fn ambiguous_change(&self, last: &Self) -> Option<String> {
        ambiguous_change(("", ""), &last.body, &self.body)
    }
}

fn ambiguous_change(place @ (parent, field): (&str, &str), last: &Value, next: &Value) -> Option<String> {
    if last == next || last.is_null() {
        return None;
    }
    if let Value::Object(fields) = next {
        return fields.iter().find_map(|(name, value)| ambiguous_change((field, name), &last[name], value));
    }
    let (key, last, next) = (merge_key(parent, field)?, items_of(last), items_of(next));
    next.iter().find_map(|item| match [last, next].map(|items| Vec::from_iter(with_key(items, key, item))) {
        [before, after] if before == after => None,
        [before, after] if before.len().max(after.len()) > 1 => Some(format!("{field} {}", item[key])),
        [before, _] => ambiguous_change(place, before.first()?, item),
    })
}

#[derive(Clone, Copy)]
struct Patcher<'a> {
    patch_type: PatchType,
    kind: &'a str,
}

impl Patcher<'_> {
    /// `place` is the name of the parent and of the field. The items of a list have the list's place. `None` leaves the
    /// field out of the patch.
    fn field(
        self,
        place @ (parent, field): (&str, &str),
        last: &Value,
        next: &Value,
        live: &Value,
    ) -> Option<Value> {
        let is_strategic = self.patch_type != PatchType::Merge;
        Some(match next {
            // The only map that is replaced, not merged.
            Value::Object(_) if self.kind == "PodDisruptionBudget" && field == "selector" => next.clone(),
            Value::Object(fields) => {
                let removed = last.as_object().into_iter().flat_map(Map::keys);
                let mut patch: Map<_, _> = removed.map(|name| (name.clone(), Value::Null)).collect();
                for (name, value) in fields {
                    match self.field((field, name), &last[name], value, &live[name]) {
                        Some(value) => patch.insert(name.clone(), value),
                        None => patch.remove(name),
                    };
                }
                if is_strategic {
                    patch.extend(self.directive(place, last, fields));
                }
                Value::Object(patch)
            }
            Value::Array(items) => match merge_key(parent, field).filter(|_| is_strategic) {
                Some(key) => self.list(place, key, [items_of(last), items, items_of(live)])?,
                None => next.clone(),
            },
            _ => next.clone(),
        })
    }

    fn directive(
        self,
        place: (&str, &str),
        last: &Value,
        next: &Map<String, Value>,
    ) -> Option<(String, Value)> {
        // These hold one of several alternatives, and lose the fields of any other.
        if place == ("spec", "volumes") || (self.kind == "Deployment" && place == ("spec", "strategy")) {
            let set: Vec<&String> =
                next.iter().filter(|(_, value)| !value.is_null()).map(|(name, _)| name).collect();
            return (!set.is_empty()).then(|| ("$retainKeys".into(), json!(set)));
        }
        // The only list of plain values that is merged.
        let finalizers = next.get("finalizers")?.as_array().filter(|_| place.1 == "metadata")?;
        let removed: Vec<&Value> =
            last["finalizers"].as_array()?.iter().filter(|one| !finalizers.contains(one)).collect();
        (!removed.is_empty()).then(|| ("$deleteFromPrimitiveList/finalizers".into(), json!(removed)))
    }

    fn list(self, place: (&str, &str), key: &str, [last, next, live]: [&[Value]; 3]) -> Option<Value> {
        let count = |items: &[Value], like: &Value| with_key(items, key, like).count();
        // Items with the same key, such as one port for TCP and UDP, would be merged into one.
        let is_repeated = |item: &Value| count(last, item) > 1 || count(next, item) > 1;
        let is_steady =
            |item: &Value| [last, live].iter().all(|items| count(items, item) == count(next, item));
        let repeated: Vec<&Value> = last.iter().chain(next).filter(|item| is_repeated(item)).collect();
        if repeated.iter().any(|item| self.patch_type == PatchType::Takeover || !is_steady(item)) {
            // Helm 3 deletes by key, so removing one of them removes all.
            let stays = |item: &&Value| {
                self.patch_type == PatchType::Takeover || count(next, item) >= count(last, item)
            };
            return Some(
                next.iter().filter(stays).cloned().chain([json!({ "$patch": "replace" })]).collect(),
            );
        }
        let mut is_current = !repeated.is_empty() && last == next;
        let mut set = Vec::new();
        for (at, item) in next.iter().enumerate() {
            let [earlier, actual] =
                [last, live].map(|items| with_key(items, key, item).nth(count(&next[..at], item)));
            let actual = actual.unwrap_or(&Value::Null);
            is_current &= contains(actual, item);
            let mut patch = match earlier {
                Some(earlier) => self.field(place, earlier, item, actual).unwrap_or_default(),
                None => item.clone(),
            };
            // Like Helm 3, send only what differs. The server writes that to the first item with the key.
            if is_repeated(item)
                && let Value::Object(fields) = &mut patch
            {
                fields.retain(|name, value| name == key || !contains(&actual[name], value));
            }
            set.push(patch);
        }
        let removed = last.iter().filter(|earlier| count(next, earlier) == 0);
        set.extend(removed.map(|earlier| json!({ key: earlier[key], "$patch": "delete" })));
        // Any patch of the list makes the server move the items with one key together.
        (!is_current).then_some(Value::Array(set))
    }
}

fn items_of(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn with_key<'a>(items: &'a [Value], key: &str, like: &Value) -> impl Iterator<Item = &'a Value> {
    items.iter().filter(move |item| item[key] == like[key])
}

/// Whether a live value has every field of a rendered one. The server adds defaults and omits empty values.
fn contains(live: &Value, rendered: &Value) -> bool {
    match rendered {
        Value::Object(fields) => fields.iter().all(|(name, value)| contains(&live[name], value)),
        _ => live == rendered || (live.is_null() && is_empty(rendered)),
    }
}

/// Removes empty fields that a controller fills in right after every apply.
fn remove_placeholders(body: &mut Value) {
    let Value::Object(fields) = body else { return };
    if fields.contains_key("aggregationRule") {
        fields.remove("rules");
    }
    let remove_empty_bundle = |holder: Option<&mut Value>| {
        if let Some(Value::Object(holder)) = holder {
            holder.retain(|name, value| name != "caBundle" || !(value.is_null() || value == ""));
        }
    };
    for webhook in body.get_mut("webhooks").and_then(Value::as_array_mut).into_iter().flatten() {
        remove_empty_bundle(webhook.get_mut("clientConfig"));
    }
    remove_empty_bundle(body.pointer_mut("/spec/conversion/webhook/clientConfig"));
    remove_empty_bundle(body.get_mut("spec"));
}
