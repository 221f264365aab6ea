//! What the plan scan needs from the code: each block's location, argument names and skip comments. Nothing is evaluated.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::Body;
use plumbline_formats::configurations::{is_configuration_file, parse_body};
use plumbline_formats::text_files::decode_lossy;
use serde_json::Value;

use crate::gates::planned_code::PlannedCode;

/// Providers for which Checkov has no checks. Any other provider may have some.
const UNCHECKED_PROVIDERS: [&str; 5] = ["local", "null", "random", "terraform", "time"];
const SKIP_MARKERS: [&str; 3] = ["checkov:skip=", "bridgecrew:skip=", "cortex:skip="];
const DEFAULT_SKIP_REASON: &str = "No comment provided";

/// The resources, data sources and module calls of a configuration.
#[derive(Default)]
pub(super) struct Blocks {
    /// The directory of each module, by its key in Terraform's manifest.
    modules: BTreeMap<String, PathBuf>,
    /// By directory and address within the module.
    blocks: BTreeMap<(PathBuf, String), Block>,
    has_checked_type: bool,
    may_be_unresolved: bool,
}

#[derive(Default)]
pub(super) struct Block {
    /// The file, and in the native syntax the line.
    pub(super) place: String,
    pub(super) arguments: Arguments,
    /// Reasons by check ID.
    skips: BTreeMap<String, String>,
}

/// The names that a block sets: `None` for an attribute, and the arguments of a nested block.
#[derive(Default)]
pub(super) struct Arguments(pub(super) BTreeMap<String, Option<Arguments>>);

impl Blocks {
    pub(super) fn of(code: &PlannedCode) -> Self {
        let mut blocks = Self { modules: code.modules.clone(), ..Self::default() };
        for (path, bytes) in &code.files {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if !is_configuration_file(&name) {
                continue;
            }
            let text = decode_lossy(bytes).replace("\r\n", "\n");
            let (file, is_json) = (code.original(path), name.ends_with(".json"));
            let parsed = if is_json { blocks.add_json(file, &text) } else { blocks.add_native(file, &text) };
            blocks.has_checked_type |= parsed.is_none();
            blocks.may_be_unresolved |= parsed.is_none() || is_json;
        }
        blocks
    }

    /// Checkov does not report which values it failed to resolve, so only literals count as resolved.
    pub(super) fn needs_plan_scan(&self) -> bool {
        self.has_checked_type && self.may_be_unresolved
    }

    /// The block that declares a resource instance.
    pub(super) fn find(&self, address: &Address<'_>) -> Option<&Block> {
        self.along(address).pop().flatten()
    }

    /// The reason of a skip comment in the resource's block, or in a module call that leads to it.
    pub(super) fn skip_reason(&self, address: &Address<'_>, rule: &str) -> Option<&String> {
        self.along(address).into_iter().flatten().rev().find_map(|block| block.skips.get(rule))
    }

    fn along(&self, address: &Address<'_>) -> Vec<Option<&Block>> {
        let (mut calls, mut blocks) = (Vec::new(), Vec::new());
        for (name, _) in &address.0 {
            let directory = self.modules.get(&calls.join("."));
            blocks.push(directory.and_then(|path| self.blocks.get(&(path.clone(), (*name).to_owned()))));
            calls.extend(name.strip_prefix("module."));
        }
        blocks
    }

    fn add_native(&mut self, file: &Path, text: &str) -> Option<()> {
        let (mut line, mut offset) = (1, 0);
        for parsed in parse_body(text).ok()?.blocks() {
            let (span, body) = (parsed.span()?, &parsed.body);
            line += text.get(offset..span.start)?.matches('\n').count();
            offset = span.start;
            let labels = Vec::from_iter(parsed.labels.iter().map(|label| label.as_str()));
            let place = format!("{}:{line}", file.display());
            let Some(block) = self.add(file, parsed.ident.as_str(), &labels, place) else { continue };
            block.arguments.add(body);
            block.skips.extend(text.get(span)?.lines().filter_map(skip_comment).flatten());
            self.may_be_unresolved |= match parsed.ident.as_str() {
                "module" => body.has_attribute("count") || body.has_attribute("for_each"),
                _ => !has_only_literals(body),
            };
        }
        Some(())
    }

    fn add_json(&mut self, file: &Path, text: &str) -> Option<()> {
        let parsed: Value = serde_json::from_str(text).ok()?;
        for (kind, labelled) in members(&parsed) {
            let bodies = members(labelled).flat_map(|(first, inner)| match kind {
                "module" => vec![(vec![first], inner)],
                _ => members(inner).map(|(second, body)| (vec![first, second], body)).collect(),
            });
            for (labels, body) in bodies {
                let Some(block) = self.add(file, kind, &labels, file.display().to_string()) else { continue };
                let dynamic = members(body).filter(|(name, _)| *name == "dynamic");
                let names = members(body).chain(dynamic.flat_map(|(_, blocks)| members(blocks)));
                block.arguments.0.extend(names.map(|(name, _)| (name.to_owned(), None)));
                for skip in body["//"]["checkov"]["skip"].as_array().into_iter().flatten() {
                    let reason = skip["comment"].as_str().unwrap_or(DEFAULT_SKIP_REASON);
                    block.skips.extend(skip["id"].as_str().map(|rule| (rule.to_owned(), reason.to_owned())));
                }
            }
        }
        Some(())
    }

    /// `None` for a block that the plan scan does not need.
    fn add(&mut self, file: &Path, kind: &str, labels: &[&str], place: String) -> Option<&mut Block> {
        let name = match (kind, labels) {
            ("module", [name]) => format!("module.{name}"),
            ("resource", [r#type, name]) if is_checked(r#type) => format!("{type}.{name}"),
            ("data", [r#type, name]) if is_checked(r#type) => format!("data.{type}.{name}"),
            _ => return None,
        };
        let key = (file.parent()?.to_owned(), name);
        self.has_checked_type |= kind != "module";
        // Checkov does not merge override files.
        self.may_be_unresolved |= self.blocks.contains_key(&key);
        Some(self.blocks.entry(key).or_insert(Block { place, ..Block::default() }))
    }
}

impl Arguments {
    fn add(&mut self, body: &Body) {
        self.0.extend(body.attributes().map(|attribute| (attribute.key.as_str().to_owned(), None)));
        for block in body.blocks() {
            let (name, content) = match (block.ident.as_str(), block.labels.first()) {
                ("dynamic", Some(label)) => (label.as_str(), block.body.get_blocks("content").next()),
                (name, _) => (name, Some(block)),
            };
            let nested = self.0.entry(name.to_owned()).or_insert(Some(Self::default()));
            if let (Some(nested), Some(content)) = (nested, content) {
                nested.add(&content.body);
            }
        }
    }
}

/// The module calls and the resource of an address, each with its instance key: `("module.a", "[0]")`, `("aws_vpc.b", "")`.
pub(super) struct Address<'a>(pub(super) Vec<(&'a str, &'a str)>);

impl<'a> Address<'a> {
    pub(super) fn parse(mut rest: &'a str) -> Self {
        let mut steps = Vec::new();
        while !rest.is_empty() {
            let end = match rest.strip_prefix("module.") {
                Some(call) => call.find(['.', '[']).map(|at| at + "module.".len()),
                None => rest.find('['),
            };
            let (name, tail) = rest.split_at(end.unwrap_or(rest.len()));
            let (key, tail) = tail.split_at(if tail.starts_with('[') { key_length(tail) } else { 0 });
            steps.push((name, key));
            rest = tail.trim_start_matches('.');
        }
        Self(steps)
    }

    /// The address as the source scan writes it, which has no `data.` prefix.
    pub(super) fn as_in_source_scan(&self) -> String {
        let steps = self.0.iter().map(|(name, key)| format!("{}{key}", name.trim_start_matches("data.")));
        Vec::from_iter(steps).join(".")
    }
}

fn key_length(text: &str) -> usize {
    let (mut characters, mut in_quotes) = (text.char_indices(), false);
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => _ = characters.next(),
            '"' => in_quotes = !in_quotes,
            ']' if !in_quotes => return at + 1,
            _ => {}
        }
    }
    text.len()
}

/// Whether Checkov may have checks for a resource type.
pub(super) fn is_checked(resource_type: &str) -> bool {
    resource_type.split_once('_').is_none_or(|(provider, _)| !UNCHECKED_PROVIDERS.contains(&provider))
}

fn has_only_literals(body: &Body) -> bool {
    body.attributes()
        .all(|one| matches!(one.key.as_str(), "provider" | "depends_on") || is_literal(&one.value))
        && body.blocks().all(|block| block.ident.as_str() == "lifecycle" || has_only_literals(&block.body))
}

fn is_literal(expression: &Expression) -> bool {
    match expression {
        Expression::Null(_) | Expression::Bool(_) | Expression::Number(_) | Expression::String(_) => true,
        Expression::Array(items) => items.iter().all(is_literal),
        Expression::Object(object) => object.iter().all(|(key, value)| {
            matches!(key, ObjectKey::Ident(_) | ObjectKey::Expression(Expression::String(_)))
                && is_literal(value.expr())
        }),
        _ => false,
    }
}

/// The check IDs and the reason in a line such as `#checkov:skip=CKV_1,CKV_2:reason`.
fn skip_comment(line: &str) -> Option<Vec<(String, String)>> {
    let (_, rest) = SKIP_MARKERS.iter().find_map(|marker| line.split_once(*marker))?;
    let (rules, reason) = rest.split_once(':').unwrap_or((rest, DEFAULT_SKIP_REASON));
    Some(rules.split_whitespace().next()?.split(',').map(|rule| (rule.into(), reason.into())).collect())
}

/// The JSON syntax allows an object or a list of objects at every level.
fn members(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let objects = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    objects.iter().filter_map(Value::as_object).flatten().map(|(name, inner)| (name.as_str(), inner))
}
