//! The attributes that name a resource instance in its cloud, without those that are marked as sensitive.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::scanner::Copied;
use crate::formats::assets::Identifiers;

/// Longest identifier, in bytes, which is the limit of an ARN. A longer one is omitted: a prefix could match another asset.
const IDENTIFIER_BYTES_MAX: usize = 2_048;
/// Longest text of any other kind; a longer one is cut.
const TEXT_LENGTH_MAX: usize = 512;
/// Attributes that name a resource in its cloud, besides `id` and `arn`.
const NAMES: [&str; 8] =
    ["name", "bucket", "display_name", "self_link", "fqdn", "dns_name", "public_ip", "private_ip"];
/// Maps in which people give names of their own, under `Name` or `name`.
const LABELS: [&str; 2] = ["tags", "labels"];

/// Which attributes of an instance are sensitive, in whole or in part.
#[derive(Debug, Default)]
pub(super) enum Sensitive {
    #[default]
    Nothing,
    /// Attributes, each with the field of its blocks if only that is sensitive.
    These(BTreeSet<(String, Option<String>)>),
    /// The list could not be read.
    Everything,
}

/// How the cloud calls an instance.
#[derive(Debug, Default)]
pub(super) struct Identity {
    pub(super) id: Option<String>,
    pub(super) arn: Option<String>,
    pub(super) names: BTreeMap<String, String>,
    /// Input of [`Identifiers::select`].
    pub(super) candidates: Vec<(String, String)>,
    /// Whether the attributes were too large to read.
    pub(super) is_oversized: bool,
    pub(super) is_tainted: bool,
}

impl Sensitive {
    /// A list of paths, each a list of steps: `[{"type":"get_attr","value":"password"}, …]`.
    pub(super) fn read(value: &Copied<'_>) -> Self {
        #[derive(Deserialize)]
        struct Step {
            value: Value,
        }
        let Copied::Whole(json) = value else { return Self::Everything };
        let Ok(paths) = serde_json::from_slice::<Option<Vec<Vec<Step>>>>(json) else {
            return Self::Everything;
        };
        let mut names = BTreeSet::new();
        for path in paths.unwrap_or_default() {
            let mut steps = path.into_iter().map(|step| step.value);
            let Some(Value::String(name)) = steps.next() else { return Self::Everything };
            names.insert((name, steps.find_map(|step| step.as_str().map(str::to_owned))));
        }
        if names.is_empty() { Self::Nothing } else { Self::These(names) }
    }

    fn covers(&self, attribute: &str) -> bool {
        self.covers_field(attribute, None)
    }

    /// Without a field: whether any part of the attribute is sensitive.
    fn covers_field(&self, attribute: &str, field: Option<&str>) -> bool {
        match self {
            Self::Nothing => false,
            Self::These(names) => {
                let from = names.range((attribute.to_owned(), None::<String>)..);
                let mut marks = from.take_while(|(name, _)| name == attribute);
                marks.any(|(_, marked)| marked.is_none() || field.is_none() || marked.as_deref() == field)
            }
            Self::Everything => true,
        }
    }
}

impl Identity {
    pub(super) fn read(attributes: &[u8], sensitive: &Sensitive) -> Self {
        let Ok(attributes) = serde_json::from_slice::<BTreeMap<String, &RawValue>>(attributes) else {
            return Self::default();
        };
        let string = |raw: &RawValue| serde_json::from_str::<String>(raw.get()).ok();
        // What is hidden under one name is not shown under another.
        let hidden: BTreeSet<String> = attributes
            .iter()
            .filter(|(name, _)| sensitive.covers(name))
            .filter_map(|(_, raw)| string(raw))
            .collect();
        let known = |value: String| (!value.is_empty() && !hidden.contains(&value)).then(|| text(&value));
        let open = |name: &str| attributes.get(name).filter(|_| !sensitive.covers(name));
        let value_of = |name: &str| open(name).and_then(|raw| string(raw)).and_then(known);
        let mut names = BTreeMap::new();
        names.extend(NAMES.iter().filter_map(|name| Some(((*name).to_owned(), value_of(name)?))));
        for label in LABELS {
            if !sensitive.covers(label) {
                // As flat attributes have them.
                let flat = ["Name", "name"].map(|key| [label, ".", key].concat());
                names.extend(flat.into_iter().filter_map(|name| value_of(&name).map(|value| (name, value))));
            }
            let Some(map) = open(label) else { continue };
            let map: BTreeMap<String, Option<String>> = serde_json::from_str(map.get()).unwrap_or_default();
            for (key, value) in map {
                if let (true, Some(value)) = (key.eq_ignore_ascii_case("name"), value.and_then(known)) {
                    names.insert([label, ".", &key].concat(), value);
                }
            }
        }
        let is_whole = |value: &String| {
            (1..=IDENTIFIER_BYTES_MAX).contains(&value.len())
                && !value.contains('\0')
                && !hidden.contains(value)
        };
        let [id, arn] = ["id", "arn"].map(|name| open(name).and_then(|raw| string(raw)).filter(is_whole));
        let mut candidates = Vec::new();
        for (name, raw) in attributes.iter().filter(|(name, _)| Identifiers::needs(name)) {
            let value: Value = serde_json::from_str(raw.get()).unwrap_or_default();
            candidates.extend(Identifiers::candidates(name, &value).into_iter().filter(|(path, value)| {
                // Providers mark single fields of a block, such as the encryption key of a boot disk.
                let field = path.get(name.len() + 1..);
                is_whole(value) && !sensitive.covers_field(name, field)
            }));
        }
        Self { id, arn, names, candidates, is_oversized: false, is_tainted: false }
    }
}

/// No text column can hold NUL.
pub(super) fn text(value: &str) -> String {
    value.chars().filter(|char| *char != '\0').take(TEXT_LENGTH_MAX).collect()
}
