//! Builds trees from the parser's events, and enforces the limits while it does.

use std::collections::HashMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::events::{Event, Events, Kind};
use super::node::{Content, Entry, Node};
use super::scalars::Scalar;
use super::{Dialect, YamlError};
use crate::text_files;

/// Levels of nested lists and mappings, after aliases are expanded.
const DEPTH_MAX: usize = 100;
/// Keys, values and collections written in one text.
const NODES_MAX: usize = 250_000;
/// What all aliases together may expand to.
const ALIAS_BYTES_MAX: usize = 4 << 20;
/// What a key, value or collection counts towards [`ALIAS_BYTES_MAX`] in addition to its text.
const NODE_BYTES: usize = 32;

/// Parses YAML. The limit on alias expansion covers all texts that one reader parses.
pub struct Reader {
    dialect: Dialect,
    alias_bytes: usize,
}

impl Reader {
    /// A reader that has used none of its limits.
    pub fn new(dialect: Dialect) -> Self {
        Self { dialect, alias_bytes: 0 }
    }

    /// Parses a text that has one document, apart from empty ones.
    pub fn document(&mut self, bytes: &[u8]) -> Result<Node, YamlError> {
        let mut documents = self.documents(bytes)?.into_iter();
        let first = documents.next();
        if let Some(second) = documents.next() {
            return Err(YamlError::new("expected one YAML document, but found more").at(second.line));
        }
        let null = || Node::new(1, Content::Scalar(Scalar { text: String::new(), is_plain: true }));
        Ok(first.unwrap_or_else(null))
    }

    /// Parses a text into its documents, without empty ones. The caller limits the size of the text.
    pub fn documents(&mut self, bytes: &[u8]) -> Result<Vec<Node>, YamlError> {
        let text = text_files::decode(bytes).map_err(|error| YamlError::new(error.to_string()))?;
        let mut builder =
            Builder { reader: self, events: Events::new(&text), anchors: HashMap::new(), nodes: 0 };
        let mut documents = Vec::new();
        while let Some(document) = builder.node(0)? {
            if !document.is_null() {
                documents.push(document);
            }
        }
        Ok(documents)
    }
}

struct Builder<'a> {
    reader: &'a mut Reader,
    events: Events<'a>,
    anchors: HashMap<String, Node>,
    nodes: usize,
}

impl Builder<'_> {
    /// The next node inside `depth` collections; `None` at the end of a collection or of the text.
    fn node(&mut self, depth: usize) -> Result<Option<Node>, YamlError> {
        loop {
            let event = self.events.next()?;
            let line = event.line;
            match event.kind {
                Kind::End => return Ok(None),
                Kind::Boundary => self.anchors.clear(),
                _ => return self.build(event, depth).map(Some).map_err(|error| error.at(line)),
            }
        }
    }

    fn build(&mut self, Event { kind, line, anchor, tag }: Event, depth: usize) -> Result<Node, YamlError> {
        self.nodes += 1;
        if self.nodes > NODES_MAX {
            return Err(YamlError::new("more than 250,000 keys and values"));
        }
        let tag = tag.as_deref().map(|tag| self.type_name(tag)).transpose()?;
        let content = match kind {
            Kind::Scalar { text, is_plain } => Content::Scalar(scalar(text, is_plain, tag)?),
            Kind::Map => Content::Map(self.entries(deeper(depth)?)?),
            Kind::List => {
                let depth = deeper(depth)?;
                Content::List(std::iter::from_fn(|| self.node(depth).transpose()).collect::<Result<_, _>>()?)
            }
            _ => {
                let node = anchor.and_then(|anchor| self.anchors.get(&anchor)).cloned();
                let node =
                    node.ok_or_else(|| YamlError::new("an alias must follow the value that it names"))?;
                self.expand(&node, depth)?;
                return Ok(node);
            }
        };
        let node = Node::new(line, content);
        if let Some(anchor) = anchor {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn entries(&mut self, depth: usize) -> Result<Vec<Entry>, YamlError> {
        let mut entries = Vec::new();
        let mut lines = HashMap::new();
        while let Some(key) = self.node(depth)? {
            let line = key.line;
            let invalid = |problem: &str| YamlError::new(problem).at(line);
            let key = key.scalar().cloned().ok_or_else(|| invalid("a key cannot be a list or a mapping"))?;
            if self.reader.dialect == Dialect::Strict
                && let Some(first) = lines.insert(key.text.clone(), line)
            {
                return Err(YamlError::duplicate(&key.text, first).at(line));
            }
            let value = self.node(depth)?.ok_or_else(|| invalid("a key has no value"))?;
            let entry = Entry { key, line, value };
            if entry.merged().is_some_and(|sources| !sources.iter().all(Node::is_map)) {
                return Err(invalid("a merge key (<<) needs a mapping or a list of mappings"));
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    /// Counts what an alias stands for, without copying it.
    fn expand(&mut self, node: &Node, depth: usize) -> Result<(), YamlError> {
        self.count(node.scalar().map_or("", |scalar| scalar.text.as_str()))?;
        match &*node.content {
            Content::Scalar(_) => Ok(()),
            Content::List(items) => {
                let depth = deeper(depth)?;
                items.iter().try_for_each(|item| self.expand(item, depth))
            }
            Content::Map(entries) => {
                let depth = deeper(depth)?;
                entries.iter().try_for_each(|entry| {
                    self.count(&entry.key.text)?;
                    self.expand(&entry.value, depth)
                })
            }
        }
    }

    fn count(&mut self, text: &str) -> Result<(), YamlError> {
        self.reader.alias_bytes += NODE_BYTES + text.len();
        if self.reader.alias_bytes > ALIAS_BYTES_MAX {
            return Err(YamlError::new("aliases expand to more than 4 MiB"));
        }
        Ok(())
    }

    /// The name of a standard tag, such as `int`. Helm reads a scalar with a custom tag as a string.
    fn type_name<'t>(&self, tag: &'t str) -> Result<&'t str, YamlError> {
        match (tag.strip_prefix("tag:yaml.org,2002:"), self.reader.dialect) {
            (Some(name), _) => Ok(name),
            (None, Dialect::Helm) => Ok("str"),
            (None, Dialect::Strict) => {
                Err(YamlError::new("custom tags are not supported; quote a value that starts with !"))
            }
        }
    }
}

fn scalar(text: String, is_plain: bool, tag: Option<&str>) -> Result<Scalar, YamlError> {
    let is_plain = tag.map_or(is_plain, |tag| matches!(tag, "null" | "bool" | "int" | "float" | "merge"));
    if tag != Some("binary") {
        return Ok(Scalar { text, is_plain });
    }
    let bytes = STANDARD.decode(text.split_whitespace().collect::<String>());
    let bytes = bytes.map_err(|_| YamlError::new("a !!binary value is not valid base64"))?;
    Ok(Scalar { text: String::from_utf8_lossy(&bytes).into_owned(), is_plain })
}

fn deeper(depth: usize) -> Result<usize, YamlError> {
    if depth == DEPTH_MAX {
        return Err(YamlError::new(format!("nested more than {DEPTH_MAX} levels deep")));
    }
    Ok(depth + 1)
}
