//! The parts of a Helm plan's effect. They come from the package and the rendered manifests, because the plan JSON masks
//! the data of Secrets.

use std::collections::BTreeMap;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::plans::EffectBuilder;
use plumbline_formats::releases::{Action, Manifest, Part, ReleasePlan};
use serde_json::json;

use super::archive::Contents;
use super::package::Reviewed;

/// Adds the release, its current revision, the chart and the values.
pub(super) fn add_package(effect: &mut EffectBuilder, contents: &Contents, reviewed: &Reviewed) {
    let revision = reviewed.latest.as_ref().map(ToString::to_string);
    effect.add("release", json!([reviewed.release, revision]).to_string());
    effect.add("options", json!(reviewed.patience).to_string());
    for (path, content) in &contents.files {
        effect.add("chart", path);
        effect.add("chart", content.0);
    }
    for values in &contents.values {
        effect.add("values", values.0);
    }
}

/// Adds the rendered objects and what happens to each object. Live objects do not count: their versions keep changing.
pub(super) fn add_objects(effect: &mut EffectBuilder, plan: &ReleasePlan, rendered: Option<&Manifest>) {
    let mut resources = BTreeMap::new();
    // Tests are not installed, and often have random names.
    for object in rendered.into_iter().flat_map(Manifest::objects).filter(|object| object.part != Part::Test)
    {
        let body = Sha256Digest::of(object.body.to_string().as_bytes());
        effect.add("manifests", body.0);
        if !matches!(object.part, Part::Hook { .. }) {
            resources.insert(&object.key, body.0);
        }
    }
    for change in plan.changes.iter().filter(|change| change.action != Action::Keep) {
        let body = resources.get(&change.key).copied().unwrap_or_default();
        let action = format!("{:?}", change.action);
        effect.add_change(change.key.to_string(), Sha256Digest::of_both(&body, action.as_bytes()));
    }
}
