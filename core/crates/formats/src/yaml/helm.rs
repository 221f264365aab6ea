//! Converts a document to JSON as Helm and Kubernetes do.

use std::collections::HashMap;

use serde_json::{Map, Value};

use super::node::{Content, Node};
use super::{Dialect, YamlError};

impl Node {
    /// The value that Helm gives the same lines: `no` is false and `0644` is 420.
    ///
    /// [`Dialect::Strict`] refuses keys that only this conversion makes equal, such as `on` and `yes`.
    pub fn to_helm_json(&self, dialect: Dialect) -> Result<Value, YamlError> {
        match &*self.content {
            Content::Scalar(scalar) => scalar.helm().map_err(|error| error.at(self.line)),
            Content::List(items) => items.iter().map(|item| item.to_helm_json(dialect)).collect(),
            Content::Map(_) => self.to_helm_map(dialect).map(Value::Object),
        }
    }

    /// Like [`Self::to_helm_json`], for a mapping. Empty for other nodes.
    pub fn to_helm_map(&self, dialect: Dialect) -> Result<Map<String, Value>, YamlError> {
        let mut map = Map::new();
        let Content::Map(entries) = &*self.content else { return Ok(map) };
        let mut lines = HashMap::new();
        for entry in entries {
            if let Some(sources) = entry.merged() {
                // Contrary to the specification, Helm lets a merge override the keys above it.
                for source in sources.iter().rev() {
                    map.extend(source.to_helm_map(dialect)?);
                }
                continue;
            }
            let key = entry.key.helm_key().map_err(|error| error.at(entry.line))?;
            if dialect == Dialect::Strict
                && let Some(first) = lines.insert(key.clone(), entry.line)
            {
                return Err(YamlError::duplicate(&key, first).within(&entry.key.text).at(entry.line));
            }
            let value = entry.value.to_helm_json(dialect).map_err(|error| error.within(&entry.key.text))?;
            map.insert(key, value);
        }
        Ok(map)
    }
}
