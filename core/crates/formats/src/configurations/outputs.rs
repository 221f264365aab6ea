//! The `output` blocks of a module.

use std::collections::BTreeMap;

use super::syntax::labelled;
use super::templates::parse_templates;

/// One output, after override files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutputBlock {
    /// `description`.
    pub description: Option<String>,
    /// Whether it is `sensitive`.
    pub is_sensitive: bool,
}

/// The outputs of files in load order, by name. Files that cannot be parsed are left out.
pub fn output_blocks(files: &[(&str, &[u8])]) -> BTreeMap<String, OutputBlock> {
    let mut blocks = BTreeMap::<String, OutputBlock>::new();
    for (file, bytes) in files {
        let Ok(values) = parse_templates(file, bytes) else { continue };
        for (name, body) in labelled(&values["output"]) {
            let block = blocks.entry(name.to_owned()).or_default();
            let description = body["description"].as_str().map(|text| text.trim().replace("$${", "${"));
            block.description = description.or(block.description.take());
            block.is_sensitive |= body["sensitive"] == true;
        }
    }
    blocks
}
