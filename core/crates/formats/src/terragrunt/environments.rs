//! How environment variables select the state of a unit.

use std::collections::{BTreeMap, BTreeSet};

use super::configs::Evaluator;
use super::{Files, PathPattern, Unit};
use crate::configurations::is_location_setting;
use crate::evaluation::{UNKNOWN, Value, split_symbol};

/// What `get_env` returns.
#[derive(Clone, Copy)]
pub(super) enum Environment<'r> {
    /// Other variables have their default or any value.
    Given(&'r BTreeMap<String, String>),
    /// Each variable is a symbol.
    Symbolic,
}

/// The values that units expect in environment variables. Defaults can be credentials.
#[derive(Default)]
pub struct Expectations {
    values: BTreeMap<String, BTreeSet<String>>,
    /// The paths that contain a symbol.
    reads: BTreeSet<PathPattern>,
}

impl Expectations {
    /// Adds a unit, and returns the variables whose values are part of its state's location.
    pub fn add(&mut self, files: &mut dyn Files<'_>, directory: &str) -> Vec<String> {
        let mut evaluator = Evaluator::new(files, directory, Environment::Symbolic);
        let Unit { reads, variables, location, .. } = evaluator.run();
        for (name, values) in evaluator.progress.expected {
            self.values.entry(name).or_default().extend(values);
        }
        self.reads.extend(reads.into_iter().filter(|path| path.known().is_none()));
        variables.into_keys().filter(|name| location.contains(symbol(name).as_text())).collect()
    }

    /// A variable's defaults, the texts that it is compared with, and the keys of the maps that it indexes.
    pub fn values(&self, name: &str) -> BTreeSet<String> {
        self.values.get(&name.to_lowercase()).cloned().unwrap_or_default()
    }

    /// The files that units read because a variable has this value.
    pub fn reads(&self, name: &str, value: &str) -> Vec<PathPattern> {
        let symbol = symbol(name);
        let fill = |path: &PathPattern| {
            let path = path.0.replace(symbol.as_text(), value);
            let pieces = path.split(UNKNOWN).map(|piece| split_symbol(piece).map_or(piece, |(_, rest)| rest));
            PathPattern(Vec::from_iter(pieces).join("\0"))
        };
        self.reads.iter().filter(|path| path.0.contains(symbol.as_text())).map(fill).collect()
    }
}

impl Unit {
    /// Whether both are known to use the same state.
    pub fn shares_state_with(&self, other: &Self) -> bool {
        !self.location.contains(UNKNOWN) && self.location == other.location
    }

    /// Whether two evaluations differ in the state's location, or in the files from which an unknown part may come.
    pub fn differs_in_state_from(&self, other: &Self) -> bool {
        self.location != other.location || (self.location.contains(UNKNOWN) && self.reads != other.reads)
    }
}

impl Evaluator<'_, '_> {
    pub(super) fn get_env(&mut self, name: &Value, default: Option<&Value>) -> Value {
        if let Environment::Given(given) = self.environment
            && let Some(value) = name.known().and_then(|name| given.get(name))
        {
            self.unit.is_default |= default.and_then(Value::known) == Some(value);
            return Value::text(value);
        }
        for name in name.options().iter().filter_map(Value::known) {
            *self.unit.variables.entry(name.to_owned()).or_default() |= default.is_none();
        }
        if let (Environment::Symbolic, Some(name)) = (self.environment, name.known()) {
            self.progress.expect(&symbol(name), default.unwrap_or(&Value::Null));
            return symbol(name);
        }
        Value::either(default.cloned().into_iter().chain([Value::unknown()]))
    }
}

/// Every possible value of the settings that locate the state.
pub(super) fn location(layers: &[Value]) -> String {
    let mut parts = Vec::new();
    let config = layers.iter().rev().find_map(|layer| layer.get("remote_state")?.get("config"));
    for config in config.into_iter().flat_map(Value::options) {
        parts.extend(matches!(config, Value::Text(_)).then(|| config.as_text()));
        let settings = config.members().filter(|(name, _)| is_location_setting(name));
        parts.extend(settings.flat_map(|(_, value)| value.options()).map(Value::as_text));
    }
    let generated = layers.iter().filter_map(|layer| layer.get("generate")).flat_map(Value::members);
    for text in generated.filter_map(|(_, block)| block.get("contents")).flat_map(Value::texts) {
        let lines = text.split_once("backend \"").map_or("", |(_, block)| block).lines();
        let settings = lines.filter_map(|line| line.split_once('='));
        parts.extend(settings.filter(|(name, _)| is_location_setting(name.trim())).map(|(_, value)| value));
    }
    let extra = layers
        .iter()
        .filter_map(|layer| layer.get("terraform")?.get("extra_arguments"))
        .flat_map(Value::members);
    let arguments = extra.filter_map(|(_, block)| block.get("arguments")).flat_map(Value::texts);
    parts.extend(arguments.filter(|argument| argument.starts_with("-backend-config=")));
    parts.join("\n")
}

/// The name is in lower case, so that the symbol survives `lower`.
fn symbol(name: &str) -> Value {
    Value::symbol(&name.to_lowercase())
}
