//! Reads the documentation of a version from the files of its directory.

use std::collections::BTreeMap;

use super::{ModuleContents, ModuleInput, ModuleOutput};
use crate::formats::configurations::{Module, is_configuration_file, output_blocks, variable_blocks};
use crate::formats::text::truncate;

const README_CHARS_MAX: usize = 200_000;
/// Of a type, default or description.
const FIELD_CHARS_MAX: usize = 4000;
/// Of all inputs and outputs, as JSON. With the README it must fit a Lambda response.
const INTERFACE_BYTES_MAX: usize = 2 << 20;

/// `files` are those directly in the module's directory, by name. `None` if none of them is a configuration file.
pub(super) fn read(files: &BTreeMap<&str, &[u8]>) -> Option<ModuleContents> {
    let mut code: Vec<(&str, &[u8])> = files.iter().map(|(name, bytes)| (*name, *bytes)).collect();
    code.retain(|(name, _)| is_configuration_file(name));
    if code.is_empty() {
        return None;
    }
    // Override files are merged last.
    code.sort_by_key(|(name, _)| name.starts_with("override.") || name.contains("_override."));

    let short = |text: Option<String>| text.map(|text| shorten(&text, FIELD_CHARS_MAX));
    let inputs = variable_blocks(&code).into_iter().map(|(name, block)| ModuleInput {
        name,
        required: block.default.is_none(),
        sensitive: block.is_sensitive,
        type_constraint: short(block.kind),
        description: short(block.description),
        default: if block.is_sensitive { None } else { short(block.default) },
    });
    let outputs = output_blocks(&code).into_iter().map(|(name, block)| ModuleOutput {
        name,
        sensitive: block.is_sensitive,
        description: short(block.description),
    });
    let unreadable = Module::parse(code.iter().copied()).unreadable.into_iter();
    let warnings = unreadable
        .map(|one| format!("The inputs and outputs of {} are not listed: {}.", one.file, one.reason))
        .collect();
    let mut contents =
        ModuleContents { inputs: inputs.collect(), outputs: outputs.collect(), readme: None, warnings };
    if serde_json::json!(contents).to_string().len() > INTERFACE_BYTES_MAX {
        let warnings = vec!["The module has too many inputs and outputs to list.".to_owned()];
        contents = ModuleContents { warnings, ..ModuleContents::default() };
    }
    let readme = files.iter().find(|(name, _)| name.eq_ignore_ascii_case("README.md"));
    contents.readme = readme.map(|(_, bytes)| shorten(&String::from_utf8_lossy(bytes), README_CHARS_MAX));
    Some(contents)
}

fn shorten(text: &str, chars_max: usize) -> String {
    let mut kept = truncate(text, chars_max);
    if kept.len() < text.len() {
        kept.push('…');
    }
    kept
}
