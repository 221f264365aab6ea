//! The local module sources of one configuration file.
//!
//! `configurations::Module` does not fit here: it omits sources that are not literals, which must not go unnoticed.

use hcl_edit::expr::Expression;
use hcl_edit::template::Element;
use serde_json::{Map, Value};

use crate::configurations::parse_literals;

/// `None` if the file does not parse, or if a source is not a literal and might be local.
pub(super) fn local_sources(bytes: &[u8], is_json: bool) -> Option<Vec<String>> {
    let text = String::from_utf8_lossy(bytes);
    if !is_json && !may_call_module(&text) {
        return Some(Vec::new());
    }
    let file = parse_literals(if is_json { ".tf.json" } else { ".tf" }, bytes).ok()?;
    let labels = objects(&file).filter_map(|top| top.get("module")).flat_map(objects);
    let bodies = labels.flat_map(Map::values).flat_map(objects);
    let (mut local, mut has_expression) = (Vec::new(), false);
    for source in bodies.filter_map(|body| body.get("source")) {
        let Some(source) = source.as_str().map(|source| source.replace('\\', "/")) else {
            has_expression = true;
            continue;
        };
        // In the JSON syntax every string is a template.
        if is_json && !is_remote(&source) && (source.contains("${") || source.contains("%{")) {
            return None;
        }
        if source.starts_with("./") || source.starts_with("../") {
            local.push(source);
        }
    }
    (!has_expression || (!is_json && expressions_are_remote(&text))).then_some(local)
}

/// Whether `module` occurs with room for a label after it, unlike in `module.vpc` or `${path.module}`.
fn may_call_module(text: &str) -> bool {
    text.split("module").skip(1).any(|after| after.starts_with([' ', '\t', '"', '/']))
}

/// Whether every source is a literal or a template such as OpenTofu's `"git::https://host/vpc?ref=${var.tag}"`.
fn expressions_are_remote(text: &str) -> bool {
    let Ok(file) = hcl_edit::parser::parse_body(&text.replace("\r\n", "\n")) else { return false };
    let mut sources = file.get_blocks("module").filter_map(|block| block.body.get_attribute("source"));
    sources.all(|source| match &source.value {
        Expression::String(_) => true,
        Expression::StringTemplate(template) => {
            matches!(template.get(0), Some(Element::Literal(start)) if is_remote(start.as_str()))
        }
        _ => false,
    })
}

/// Whether a source that starts like this cannot be a local path.
fn is_remote(start: &str) -> bool {
    start.starts_with(|first: char| first.is_ascii_alphanumeric())
}

/// The JSON syntax allows one object or a list of them at every level.
fn objects(value: &Value) -> impl Iterator<Item = &Map<String, Value>> {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter_map(Value::as_object)
}
