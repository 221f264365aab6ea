//! The local module sources and the possible paths of one configuration file.
//!
//! `configurations::Module` does not fit here: it omits sources that are not literals, which must not go unnoticed.

use std::sync::OnceLock;

use hcl_edit::expr::Expression;
use hcl_edit::structure::Body;
use hcl_edit::template::Element;
use serde_json::{Map, Value};

use super::expressions::{Strings, may_have_path};
use crate::configurations::{parse_body, parse_literals};
use crate::text_files::decode_lossy;

/// A file without any of these contributes nothing to a path.
const PATH_HINTS: [&str; 7] = ["path.", "file", "..", "local", "source_", "chart", "context"];

/// What a configuration file says about other files.
#[derive(Debug, Default)]
pub(super) struct Code {
    /// Local module sources.
    pub sources: Vec<String>,
    /// See [`Strings::has_path`].
    pub has_path: bool,
    pub uses_workspace_name: bool,
    strings: OnceLock<Strings>,
    /// The text of a file that matters only if another file of its module has a path, for example through a local value.
    deferred: String,
}

impl Code {
    /// `None` if the file may call a module and does not parse, or if a source is not a literal and might be local.
    pub(super) fn parse_native(bytes: &[u8]) -> Option<Self> {
        let text = decode_lossy(bytes);
        let may_call = may_call_module(&text);
        if !may_call && !PATH_HINTS.iter().any(|hint| text.contains(hint)) {
            return Some(Self::new(Vec::new(), Strings::default()));
        }
        let text = text.replace("\r\n", "\n");
        if !may_call && !may_have_path(&text) {
            return Some(Self { deferred: text, ..Self::default() });
        }
        let file = parse_body(&text).ok();
        let sources = match &file {
            Some(file) => native_sources(file)?,
            // Terraform accepts some files that the parser rejects, such as those with a repeated object key.
            None if may_call => literal_sources(&parse_literals(".tf", bytes).ok()?)?,
            None => Vec::new(),
        };
        Some(Self::new(sources, scan(&text, file.as_ref())))
    }

    /// `None` if the file does not parse, or if a source is not a literal and might be local.
    pub(super) fn parse_json(bytes: &[u8]) -> Option<Self> {
        let file = parse_literals(".tf.json", bytes).ok()?;
        let mut strings = Strings::default();
        strings.scan_json(&mut Vec::new(), &file);
        Some(Self::new(literal_sources(&file)?, strings))
    }

    /// Parses a deferred file on the first call.
    pub(super) fn strings(&self) -> &Strings {
        self.strings.get_or_init(|| scan(&self.deferred, parse_body(&self.deferred).ok().as_ref()))
    }

    fn new(sources: Vec<String>, strings: Strings) -> Self {
        Self { sources, has_path: strings.has_path(), strings: strings.into(), ..Self::default() }
    }
}

/// A text that did not parse as `file` is scanned line by line.
fn scan(text: &str, file: Option<&Body>) -> Strings {
    let mut strings = Strings::default();
    if let Some(file) = file {
        strings.scan_native(file);
    } else {
        let lines = text.lines().filter_map(|line| parse_body(line.trim_end_matches([',', ' '])).ok());
        lines.for_each(|line| strings.scan_native(&line));
    }
    strings
}

fn native_sources(file: &Body) -> Option<Vec<String>> {
    let mut local = Vec::new();
    for source in file.get_blocks("module").filter_map(|block| block.body.get_attribute("source")) {
        match &source.value {
            Expression::String(source) => local.extend(local_path(source)),
            // Such as OpenTofu's `"git::https://host/vpc?ref=${var.tag}"`.
            Expression::StringTemplate(template) => match template.get(0) {
                Some(Element::Literal(start)) if is_remote(start.as_str()) => {}
                _ => return None,
            },
            _ => return None,
        }
    }
    Some(local)
}

fn literal_sources(file: &Value) -> Option<Vec<String>> {
    let labels = objects(file).filter_map(|top| top.get("module")).flat_map(objects);
    let bodies = labels.flat_map(Map::values).flat_map(objects);
    let mut local = Vec::new();
    for source in bodies.filter_map(|body| body.get("source")) {
        let source = source.as_str()?;
        // In the JSON syntax every string is a template.
        if !is_remote(source) && (source.contains("${") || source.contains("%{")) {
            return None;
        }
        local.extend(local_path(source));
    }
    Some(local)
}

fn local_path(source: &str) -> Option<String> {
    Some(source.replace('\\', "/")).filter(|source| source.starts_with("./") || source.starts_with("../"))
}

/// Whether `module` occurs with room for a label after it, unlike in `module.vpc` or `${path.module}`.
fn may_call_module(text: &str) -> bool {
    text.split("module").skip(1).any(|after| after.starts_with([' ', '\t', '"', '/']))
}

/// Whether a source that starts like this cannot be a local path.
fn is_remote(start: &str) -> bool {
    start.starts_with(|first: char| first.is_ascii_alphanumeric())
}

/// The JSON syntax allows one object or a list of them at every level.
fn objects(value: &Value) -> impl Iterator<Item = &Map<String, Value>> {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter_map(Value::as_object)
}
