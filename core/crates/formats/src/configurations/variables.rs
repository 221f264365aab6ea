//! The `variable` blocks of a module, with their types and defaults as they are written.

use std::collections::BTreeMap;

use serde_json::Value;

use super::syntax::{self, labelled};
use super::templates::parse_templates;

const COLLECTIONS: [&str; 5] = ["list", "set", "map", "object", "tuple"];

/// One input variable, after override files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VariableBlock {
    /// Source text of `type`.
    pub kind: Option<String>,
    /// `description`.
    pub description: Option<String>,
    /// Source text of `default`.
    pub default: Option<String>,
    /// Whether it is `sensitive` or `ephemeral`.
    pub is_sensitive: bool,
}

impl VariableBlock {
    /// Whether a string cannot be its value. Without a type, the default decides.
    pub fn is_complex(&self) -> bool {
        match self.kind.as_deref().filter(|kind| *kind != "any") {
            Some(kind) => COLLECTIONS.iter().any(|name| kind.trim_start_matches('"').starts_with(name)),
            None => self.default.as_deref().is_some_and(|default| default.starts_with(['[', '{'])),
        }
    }
}

/// The variables of files in load order, by name. Files that cannot be parsed are left out.
pub fn variable_blocks(files: &[(&str, &[u8])]) -> BTreeMap<String, VariableBlock> {
    let mut blocks = BTreeMap::<String, VariableBlock>::new();
    for (file, bytes) in files {
        let is_json = file.ends_with(".json");
        let Ok(values) = parse_templates(file, bytes) else { continue };
        let sources = if is_json { values.clone() } else { source_texts(bytes) };
        for ((name, body), (_, source)) in labelled(&values["variable"]).zip(labelled(&sources["variable"])) {
            let block = blocks.entry(name.to_owned()).or_default();
            let default = source.get("default").map(|default| match default.as_str() {
                Some(text) if !is_json => text.to_owned(),
                _ => default.to_string(),
            });
            let description = body["description"].as_str().map(|text| text.trim().replace("$${", "${"));
            block.kind = source["type"].as_str().map(str::to_owned).or(block.kind.take());
            block.description = description.or(block.description.take());
            block.default = default.or(block.default.take());
            block.is_sensitive |=
                ["sensitive", "ephemeral"].iter().any(|flag| body[flag] == true || body[flag] == "true");
        }
    }
    blocks
}

/// A file in the native syntax, with each expression as its text.
fn source_texts(bytes: &[u8]) -> Value {
    let parsed = syntax::parse_native_file(bytes);
    parsed.map(|file| syntax::body(&file, |value| value.to_string().trim().into())).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::variable_blocks;

    #[test]
    fn types_and_defaults_keep_their_text_and_overrides_replace_single_arguments() {
        let native = "variable \"ports\" {\n  type = list(number)\n  default = [80, 443]\n  description = \"Open\"\n}\n\
                      variable \"name\" {\n  default = null\n}\nvariable \"tags\" {}\n";
        let json = r#"{"variable": {"name": {"sensitive": true}, "tags": {"default": {"a": 1}}}}"#;
        let found = variable_blocks(&[("main.tf", native.as_bytes()), ("override.tf.json", json.as_bytes())]);

        let ports = &found["ports"];
        assert_eq!(
            [&ports.kind, &ports.default, &ports.description].map(Option::as_deref),
            [Some("list(number)"), Some("[80, 443]"), Some("Open")]
        );
        assert_eq!((found["name"].default.as_deref(), found["name"].is_sensitive), (Some("null"), true));
        assert_eq!(["name", "ports", "tags"].map(|name| found[name].is_complex()), [false, true, true]);
    }
}
