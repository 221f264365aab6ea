//! Builds trees from the parser's events, and enforces the limits while it does.

use std::collections::HashMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use granit_parser::{ErrorKind, Event, Parser, ScanError, StrInput, Tag};

use super::node::{Content, Entry, Node};
use super::scalars::Scalar;
use super::{Dialect, YamlError};
use crate::formats::text_files;

/// Levels of nested lists and mappings, after aliases are expanded.
const DEPTH_MAX: usize = 100;
/// Keys, values and collections written in one text.
const NODES_MAX: usize = 250_000;
/// What all aliases together may expand to.
const ALIAS_BYTES_MAX: usize = 4 << 20;
/// What a key, value or collection counts towards [`ALIAS_BYTES_MAX`] in addition to its text.
const NODE_BYTES: usize = 32;
/// Text that is parsed again because a comment lacks the space before it.
const REPARSED_BYTES_MAX: usize = 1 << 20;

/// Parses YAML. The limit on alias expansion covers all texts that one reader parses.
pub struct Reader {
    dialect: Dialect,
    alias_bytes: usize,
    reparsed_bytes: usize,
}

impl Reader {
    /// A reader that has used none of its limits.
    pub fn new(dialect: Dialect) -> Self {
        Self { dialect, alias_bytes: 0, reparsed_bytes: 0 }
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
        let mut text = text_files::decode(bytes).map_err(|error| YamlError::new(error.to_string()))?;
        loop {
            let mut builder = Builder::new(&text, self.dialect, self.alias_bytes);
            let result = builder.documents();
            let (alias_bytes, comment) = (builder.alias_bytes, builder.attached_comment);
            drop(builder);
            // Helm accepts `"value"# comment`. The parser has no option for that, so it gets the missing space.
            match comment.and_then(|index| text.char_indices().nth(index)) {
                Some((at, '#')) if self.reparsed_bytes < REPARSED_BYTES_MAX => {
                    self.reparsed_bytes += text.len();
                    text.to_mut().insert(at, ' ');
                }
                _ => {
                    self.alias_bytes = alias_bytes;
                    return result;
                }
            }
        }
    }
}

struct Builder<'a> {
    events: Parser<'a, StrInput<'a>>,
    dialect: Dialect,
    anchors: HashMap<usize, Node>,
    nodes: usize,
    alias_bytes: usize,
    /// The index, in characters, of a comment without a space before it that stopped the parser.
    attached_comment: Option<usize>,
}

impl<'a> Builder<'a> {
    fn new(text: &'a str, dialect: Dialect, alias_bytes: usize) -> Self {
        // These match libyaml, of which Helm's parser is a port.
        let options = granit_parser::options! {
            block_scalar_eof_without_line_feed: true,
            bom_inside_document_as_content: dialect == Dialect::Helm,
        };
        let events = Parser::new_from_str_with_options(text, options);
        Self { events, dialect, anchors: HashMap::new(), nodes: 0, alias_bytes, attached_comment: None }
    }

    fn documents(&mut self) -> Result<Vec<Node>, YamlError> {
        let mut documents = Vec::new();
        while let Some(document) = self.node(0)? {
            if !document.is_null() {
                documents.push(document);
            }
        }
        Ok(documents)
    }

    /// The next node inside `depth` collections; `None` at the end of a collection or of the text.
    fn node(&mut self, depth: usize) -> Result<Option<Node>, YamlError> {
        loop {
            let Some(next) = self.events.next() else { return Ok(None) };
            let (event, span) = next.map_err(|error| self.syntax_error(&error))?;
            let line = span.start.line();
            if matches!(event, Event::SequenceEnd { .. } | Event::MappingEnd { .. }) {
                return Ok(None);
            }
            if event.is_node() {
                return self.build(&event, line, depth).map(Some).map_err(|error| error.at(line));
            }
        }
    }

    fn build(&mut self, event: &Event<'_>, line: usize, depth: usize) -> Result<Node, YamlError> {
        self.nodes += 1;
        if self.nodes > NODES_MAX {
            return Err(YamlError::new("more than 250,000 keys and values"));
        }
        if let Some(id) = event.alias_id() {
            let node = self.anchors.get(&id).cloned();
            let node = node.ok_or_else(|| YamlError::new("an alias refers to a value that contains it"))?;
            self.expand(&node, depth)?;
            return Ok(node);
        }
        let tag = event.tag().map(|tag| self.type_name(tag)).transpose()?;
        let content = if let Some((text, style)) = event.scalar() {
            Content::Scalar(scalar(text, style.is_plain(), tag.as_deref())?)
        } else if matches!(event, Event::MappingStart { .. }) {
            Content::Map(self.entries(deeper(depth)?)?)
        } else {
            let depth = deeper(depth)?;
            Content::List(std::iter::from_fn(|| self.node(depth).transpose()).collect::<Result<_, _>>()?)
        };
        let node = Node::new(line, content);
        if let Some(id) = event.anchor_id() {
            self.anchors.insert(id, node.clone());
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
            if self.dialect == Dialect::Strict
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
        self.alias_bytes += NODE_BYTES + text.len();
        if self.alias_bytes > ALIAS_BYTES_MAX {
            return Err(YamlError::new("aliases expand to more than 4 MiB"));
        }
        Ok(())
    }

    /// The name of a standard tag, such as `int`. Helm reads a scalar with a custom tag as a string.
    fn type_name(&self, tag: &Tag) -> Result<String, YamlError> {
        match (tag.suffix_in_namespace("tag:yaml.org,2002:"), self.dialect) {
            (Some(name), _) => Ok(name.into_owned()),
            (None, Dialect::Helm) => Ok("str".into()),
            (None, Dialect::Strict) => {
                Err(YamlError::new("custom tags are not supported; quote a value that starts with !"))
            }
        }
    }

    fn syntax_error(&mut self, error: &ScanError) -> YamlError {
        if matches!(error.kind(), ErrorKind::CommentNotSeparated) {
            self.attached_comment = Some(error.marker().index());
        }
        let problem = match error.kind() {
            ErrorKind::RecursionLimitExceeded => too_deep(),
            // The parser's message shows the character, which may be part of a secret.
            ErrorKind::UnexpectedCharacter { .. } => YamlError::new("invalid YAML: unexpected character"),
            kind => YamlError::new(format!("invalid YAML: {kind}")),
        };
        problem.at(error.marker().line())
    }
}

fn scalar(text: &str, is_plain: bool, tag: Option<&str>) -> Result<Scalar, YamlError> {
    let is_plain = tag.map_or(is_plain, |tag| matches!(tag, "null" | "bool" | "int" | "float" | "merge"));
    if tag != Some("binary") {
        return Ok(Scalar { text: text.to_owned(), is_plain });
    }
    let bytes = STANDARD.decode(text.split_whitespace().collect::<String>());
    let bytes = bytes.map_err(|_| YamlError::new("a !!binary value is not valid base64"))?;
    Ok(Scalar { text: String::from_utf8_lossy(&bytes).into_owned(), is_plain })
}

fn deeper(depth: usize) -> Result<usize, YamlError> {
    if depth < DEPTH_MAX { Ok(depth + 1) } else { Err(too_deep()) }
}

fn too_deep() -> YamlError {
    YamlError::new(format!("nested more than {DEPTH_MAX} levels deep"))
}
