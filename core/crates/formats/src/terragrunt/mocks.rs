//! Turns off the mock outputs of a Terragrunt file. Terragrunt puts mocks into a saved plan without a trace, so they can
//! only be prevented, not detected.

use hcl_edit::Span as _;

use crate::configurations::parse_native;

/// The only command for which mocks stay allowed. An empty list would allow all commands.
pub const MARKER: &str = "never";
const ALLOWED: &str = "mock_outputs_allowed_terraform_commands";

/// The text in which every `dependency` block allows mocks only for [`MARKER`]. `None` if it has no mock settings.
pub fn turn_off(text: &str) -> Result<Option<String>, String> {
    if !text.contains("mock_outputs") {
        return Ok(None);
    }
    let mut edits = Vec::new();
    let unlocated = || "a dependency block has an unsupported form".to_owned();
    for block in parse_native(text)?.get_blocks("dependency") {
        if let Some(attribute) = block.body.get_attribute(ALLOWED) {
            let span = attribute.value.span().ok_or_else(unlocated)?;
            let lines = "\n".repeat(text[span.clone()].matches('\n').count());
            edits.push((span, format!("[\"{MARKER}\"{lines}]")));
        } else if let Some(attribute) = block.body.get_attribute("mock_outputs") {
            let (start, end) = attribute.span().map(|span| (span.start, span.end)).ok_or_else(unlocated)?;
            // Only a block with a single attribute can be written on one line.
            let is_single = block.body.len() == 1;
            let gap = if is_single { "\n" } else { "" };
            edits.push((start..start, format!("{gap}{ALLOWED} = [\"{MARKER}\"]\n  ")));
            edits.push((end..end, gap.to_owned()));
        }
    }
    let mut rewritten = text.to_owned();
    for (span, replacement) in edits.iter().rev() {
        rewritten.replace_range(span.clone(), replacement);
    }
    Ok((!edits.is_empty()).then_some(rewritten))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_block_with_mock_settings_gets_the_marker_and_stays_valid() {
        let text = format!(
            "dependency \"a\" {{\n  config_path = \"../a\"\n  mock_outputs = {{ id = \"é\" }}\n}}\n\
             dependency \"b\" {{\n  {ALLOWED} = concat(\n    [\"plan\"], local.more) # why\n}}\n\
             dependency \"c\" {{ mock_outputs = {{ id = 1 }} }}\n"
        );
        let rewritten = turn_off(&text).unwrap().unwrap();
        let body = parse_native(&rewritten).unwrap();
        assert_eq!(body.get_blocks("dependency").count(), 3);
        for block in body.get_blocks("dependency") {
            let allowed = block.body.get_attribute(ALLOWED).unwrap().value.as_array().unwrap();
            assert_eq!(Vec::from_iter(allowed.iter().map(|one| one.as_str())), [Some(MARKER)]);
        }
    }

    #[test]
    fn a_file_without_mocks_is_left_alone_and_an_unreadable_one_is_an_error() {
        assert_eq!(
            turn_off("dependency \"a\" {\n  config_path = \"../a\"\n}\n# No mock_outputs.\n"),
            Ok(None)
        );
        assert!(turn_off(r#"{"dependency": {"a": {"mock_outputs": {}}}}"#).is_err());
    }
}
