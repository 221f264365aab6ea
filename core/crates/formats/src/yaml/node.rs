//! The tree of a parsed document.

use std::collections::HashSet;
use std::sync::Arc;

use serde::de::DeserializeOwned;

use super::YamlError;
use super::scalars::Scalar;

/// A scalar, list or mapping. Clones and aliases share their content. It has no `Debug`, as it may hold secrets.
#[derive(Clone)]
pub struct Node {
    pub(super) line: usize,
    pub(super) content: Arc<Content>,
}

pub(super) enum Content {
    Scalar(Scalar),
    List(Vec<Node>),
    /// As written, including merge keys and duplicates.
    Map(Vec<Entry>),
}

pub(super) struct Entry {
    pub(super) key: Scalar,
    pub(super) line: usize,
    pub(super) value: Node,
}

impl Node {
    pub(super) fn new(line: usize, content: Content) -> Self {
        Self { line, content: Arc::new(content) }
    }

    /// Converts the node into one of Plumbline's types.
    ///
    /// A text field gets a scalar as written, such as `1.10` or `no`. A boolean field also accepts `yes`, `no`, `on` and
    /// `off`. Enum values match in any case. Untyped values follow YAML 1.2. Null is an empty list or mapping.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, YamlError> {
        T::deserialize(self)
    }

    /// The value under a key, if this is a mapping that has it.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.pairs().find(|(name, _)| *name == key).map(|(_, value)| value)
    }

    /// The keys, as written, and values of a mapping, with merge keys resolved. Empty for other nodes.
    pub fn pairs(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.entries().into_iter().map(|entry| (entry.key.text.as_str(), &entry.value))
    }

    /// A copy without the key at a path, in which `*` is any key.
    pub fn without(&self, path: &[&str]) -> Self {
        let Some((first, rest)) = path.split_first().filter(|_| self.is_map()) else { return self.clone() };
        let entries = self.entries().into_iter().filter_map(|Entry { key, line, value }| {
            let value = match *first == "*" || *first == key.text {
                true if rest.is_empty() => return None,
                true => value.without(rest),
                false => value.clone(),
            };
            Some(Entry { key: key.clone(), line: *line, value })
        });
        Self::new(self.line, Content::Map(entries.collect()))
    }

    /// The items of a list. Empty for other nodes.
    pub fn items(&self) -> &[Self] {
        match &*self.content {
            Content::List(items) => items,
            Content::Scalar(_) | Content::Map(_) => &[],
        }
    }

    /// A scalar as written. `None` for null, a list or a mapping.
    pub fn text(&self) -> Option<&str> {
        self.scalar().filter(|scalar| !scalar.is_null()).map(|scalar| scalar.text.as_str())
    }

    /// Describes each key of a mapping that is not `known`, with the nearest one that is.
    pub fn unknown_keys(&self, known: &[&str]) -> Vec<YamlError> {
        let unknown = self.entries().into_iter().filter(|entry| !known.contains(&entry.key.text.as_str()));
        unknown.map(|entry| YamlError::unknown_key(&entry.key.text, known).at(entry.line)).collect()
    }

    pub(super) fn scalar(&self) -> Option<&Scalar> {
        match &*self.content {
            Content::Scalar(scalar) => Some(scalar),
            Content::List(_) | Content::Map(_) => None,
        }
    }

    /// The line on which the node starts, from 1.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Whether the node is empty, `~` or `null`.
    pub fn is_null(&self) -> bool {
        self.scalar().is_some_and(Scalar::is_null)
    }

    /// Whether the node is a mapping.
    pub fn is_map(&self) -> bool {
        matches!(*self.content, Content::Map(_))
    }

    /// One entry per key, by line. A mapping's own keys win over merged ones, as the YAML specification requires.
    pub(super) fn entries(&self) -> Vec<&Entry> {
        let Content::Map(written) = &*self.content else { return Vec::new() };
        let own = written.iter().rev().filter(|entry| entry.merged().is_none());
        let merged = written.iter().rev().filter_map(Entry::merged).flatten().flat_map(Self::entries);
        let mut seen = HashSet::new();
        let mut entries = Vec::new();
        for entry in own.chain(merged) {
            if seen.insert(entry.key.text.as_str()) {
                entries.push(entry);
            }
        }
        entries.reverse();
        entries.sort_by_key(|entry| entry.line);
        entries
    }
}

impl Entry {
    /// The mappings that a merge key (`<<`) names. `None` for any other key.
    pub(super) fn merged(&self) -> Option<&[Node]> {
        (self.key.is_plain && self.key.text == "<<").then(|| match &*self.value.content {
            Content::List(sources) => sources.as_slice(),
            Content::Scalar(_) | Content::Map(_) => std::slice::from_ref(&self.value),
        })
    }
}
