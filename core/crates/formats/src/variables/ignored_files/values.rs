//! The values in an ignored file, each under its key.

use std::fmt::Write as _;

use hcl_edit::Spanned;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{AttributeMut, Block, Body};
use hcl_edit::visit_mut::{self, VisitMut};
use serde_json::{Map, Value};

use super::IgnoredFile;
use crate::configurations::{is_backend_file, parse_native};
use crate::protocol::Variable;
use crate::states::locations::is_public_setting;
use crate::text_files;
use crate::variables::files;
use crate::variables::imports;
use crate::yaml::{self, Dialect, Node};

const HCL_ENDINGS: [&str; 4] = [".tf", ".tofu", ".hcl", ".tfbackend"];
const YAML_ENDINGS: [&str; 3] = [".yaml", ".yml", ".json"];
const FIELD_BYTES_MIN: usize = 8;
/// Every log shows what these select, and the others are prose.
const PLAIN_NAMES: [&str; 4] = ["required_providers", "required_version", "description", "error_message"];

impl IgnoredFile {
    /// A var file's variables; the strings of HCL, YAML and JSON under their nearest key; else the whole text, and its fields.
    pub fn values(&self) -> Vec<Variable> {
        let variable = |(key, value, is_hcl): (String, String, bool)| Variable {
            is_secret: !self.public_keys.contains(&key),
            key,
            value,
            is_hcl,
            warn_if_unused: false,
        };
        let Some(text) = files::text(&self.content) else { return Vec::new() };
        let name = self.path.rsplit('/').next().unwrap_or_default();
        let has_ending = |endings: &[&str]| endings.iter().any(|ending| name.ends_with(ending));
        let found = if self.is_var_file()
            || name.split('.').skip(1).any(|part| part == "env")
                && !has_ending(&[&HCL_ENDINGS[..], &YAML_ENDINGS].concat())
        {
            let read = imports::read(text.as_bytes(), Some(name), None).ok();
            read.map(|(_, all)| Vec::from_iter(all.into_iter().map(|one| (one.key, one.value, one.is_hcl))))
        } else if has_ending(&HCL_ENDINGS) {
            self.mask_hcl(&text, "null").map(|(_, found)| found)
        } else if has_ending(&YAML_ENDINGS) {
            yaml::parse(text.as_bytes(), Dialect::Helm).ok().map(|node| scalars("", &node))
        } else {
            None
        };
        let whole = || [vec![(String::new(), text.trim().to_owned(), false)], fields(&text)].concat();
        found.unwrap_or_else(whole).into_iter().map(variable).collect()
    }

    /// A var file or a configuration file for a scanner, with the expression `unknown` in place of each secret value.
    /// `None` if it cannot be parsed.
    pub fn masked(&self, unknown: &str) -> Option<String> {
        let is_json = self.path.ends_with(".json");
        let template = Value::from(format!("${{{unknown}}}"));
        if self.is_var_file() && !is_json {
            let mut text = String::new();
            for Variable { key, value, is_secret, is_hcl, .. } in self.values() {
                let quoted = || Expression::from(value.as_str()).to_string();
                let value = if is_secret {
                    unknown.into()
                } else if is_hcl {
                    value.clone()
                } else {
                    quoted()
                };
                let _ = writeln!(text, "{key} = {value}");
            }
            return Some(text);
        }
        let text = text_files::decode(&self.content).ok()?;
        if !is_json {
            return self.mask_hcl(&text, unknown).map(|(body, _)| body.to_string());
        }
        let mut members: Map<String, Value> = serde_json::from_str(&text).ok()?;
        for (key, value) in &mut members {
            if !self.is_var_file() {
                self.mask_json(key, value, &template);
            } else if !self.public_keys.contains(key) {
                *value = template.clone();
            }
        }
        Some(Value::Object(members).to_string())
    }

    fn mask_json(&self, key: &str, value: &mut Value, template: &Value) {
        match value {
            Value::String(_) if key != "source" && !self.public_keys.iter().any(|public| public == key) => {
                *value = template.clone();
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.mask_json(key, item, template)),
            Value::Object(members) => {
                members.iter_mut().for_each(|(key, inner)| self.mask_json(key, inner, template));
            }
            _ => {}
        }
    }

    fn mask_hcl(&self, text: &str, unknown: &str) -> Option<(Body, Found)> {
        let mut body = parse_native(text).ok()?;
        let mut strings = Strings {
            file: self,
            unknown: unknown.parse().ok()?,
            key: String::new(),
            is_backend: is_backend_file(&self.path) && !self.path.ends_with(".tf"),
            found: Vec::new(),
        };
        strings.visit_body_mut(&mut body);
        Some((body, strings.found))
    }
}

/// Keys and values, and whether a value is an HCL expression.
type Found = Vec<(String, String, bool)>;

/// What code can parse out of other formats, such as INI, CSV or XML: assigned values, and words that are no prose.
fn fields(text: &str) -> Found {
    let assigned = text.lines().filter_map(|line| {
        let (key, value) = line.split_once('=').map(|(key, value)| (key.trim(), value.trim()))?;
        let is_key = !key.is_empty() && key.chars().all(|c| c.is_alphanumeric() || "._-".contains(c));
        is_key.then(|| (key, value.trim_matches(['"', '\''])))
    });
    let mut found = Vec::from_iter(assigned.filter(|(_, value)| value.len() >= FIELD_BYTES_MIN));
    let words = text.split(|c: char| c.is_whitespace() || ",;<>\"'=".contains(c)).filter(|word| {
        word.len() >= FIELD_BYTES_MIN
            && word.contains(|c: char| c.is_ascii_digit())
            && word.contains(char::is_alphabetic)
            && !found.iter().any(|(key, value)| key == word || value.contains(word))
    });
    found.extend(Vec::from_iter(words.map(|word| ("", word))));
    found.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned(), false)).collect()
}

fn scalars(key: &str, node: &Node) -> Found {
    let own = node.text().map(|text| (key.to_owned(), text.to_owned(), false));
    let items = node.items().iter().flat_map(|item| scalars(key, item));
    own.into_iter().chain(items).chain(node.pairs().flat_map(|(key, value)| scalars(key, value))).collect()
}

/// Collects the strings of a body, and masks the secret ones.
struct Strings<'a> {
    file: &'a IgnoredFile,
    unknown: Expression,
    /// Of the attribute that is being visited.
    key: String,
    is_backend: bool,
    found: Found,
}

impl VisitMut for Strings<'_> {
    fn visit_block_mut(&mut self, block: &mut Block) {
        let was_backend = self.is_backend;
        self.is_backend |= block.has_ident("backend") || block.has_ident("remote_state");
        if !PLAIN_NAMES.contains(&block.ident.as_str()) {
            visit_mut::visit_block_mut(self, block);
        }
        self.is_backend = was_backend;
    }

    fn visit_attr_mut(&mut self, mut attribute: AttributeMut<'_>) {
        self.key = attribute.key.as_str().to_owned();
        let text = attribute.value.as_str();
        // Members can see where a state is, and which local modules a stack calls.
        let is_plain = PLAIN_NAMES.contains(&self.key.as_str())
            || text.is_some_and(|text| self.is_backend && is_public_setting(&self.key, text))
            || text.is_some_and(|text| self.key == "source" && text.starts_with('.'));
        if !is_plain {
            self.visit_expr_mut(attribute.value_mut());
        }
    }

    /// What a template produces contains only its literal parts.
    fn visit_literal_mut(&mut self, text: &mut Spanned<String>) {
        self.found.push((self.key.clone(), text.as_str().into(), false));
    }

    fn visit_expr_mut(&mut self, expression: &mut Expression) {
        visit_mut::visit_expr_mut(self, expression);
        match expression {
            Expression::String(text) => self.found.push((self.key.clone(), text.as_str().into(), false)),
            Expression::StringTemplate(_) | Expression::HeredocTemplate(_) => {}
            _ => return,
        }
        if !self.file.public_keys.contains(&self.key) {
            *expression = self.unknown.clone();
        }
    }
}
