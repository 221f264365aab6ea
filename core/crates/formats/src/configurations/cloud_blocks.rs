//! Points a `cloud` block or a `remote` backend at another host and organization, and keeps the rest of the file.

use std::ops::Range;

use hcl_edit::Span as _;
use hcl_edit::structure::{Block, Body};
use serde_json::Value;

use super::syntax::parse_native;

const ORGANIZATION: &str = "organization";

/// The text of a file in the native syntax with the new values. An error says why the file needs a manual edit.
pub fn retarget_cloud_block(text: &str, hostname: &str, organization: &str) -> Result<String, String> {
    if let Some(rest) = text.strip_prefix('\u{feff}') {
        return Ok(format!("\u{feff}{}", retarget_cloud_block(rest, hostname, organization)?));
    }
    if text.contains("\r\n") && text.matches("\r\n").count() == text.matches('\n').count() {
        return Ok(edit(&text.replace("\r\n", "\n"), hostname, organization)?.replace('\n', "\r\n"));
    }
    edit(text, hostname, organization)
}

fn edit(text: &str, hostname: &str, organization: &str) -> Result<String, String> {
    let parsed = parse_native(text)?;
    let is_cloud = |block: &&Block| {
        let label = block.labels.first().map(|label| label.as_str());
        block.has_ident("cloud") || (block.has_ident("backend") && label == Some("remote"))
    };
    let block = parsed.get_blocks("terraform").flat_map(|block| block.body.blocks()).find(is_cloud);
    let body = &block.ok_or("it has no cloud block")?.body;
    if body.has_attribute("token") {
        return Err("the block has a token, which Terraform would send to the new host".into());
    }
    let [hostname, organization] = [hostname, organization].map(|value| Value::from(value).to_string());
    let at = literal(text, body, ORGANIZATION)?.ok_or("the block names no organization")?;
    let mut edits = match literal(text, body, "hostname")? {
        Some(host_at) => vec![(at, organization), (host_at, hostname)],
        None => {
            let key = text[..at.start].rfind(ORGANIZATION).ok_or("the block names no organization")?;
            let equals = &text[key + ORGANIZATION.len()..at.start];
            let indent = text[..key].rsplit('\n').next().unwrap_or_default();
            if !indent.trim().is_empty() {
                return Err("the block is written on one line".into());
            }
            vec![(at, organization), (key..key, format!("hostname    {equals}{hostname}\n{indent}"))]
        }
    };
    edits.sort_by_key(|(span, _)| span.start);
    let mut text = text.to_owned();
    for (span, value) in edits.into_iter().rev() {
        text.replace_range(span, &value);
    }
    parse_native(&text)?;
    Ok(text)
}

/// The position of an argument's quoted value; `None` if the argument is absent.
fn literal(text: &str, body: &Body, name: &str) -> Result<Option<Range<usize>>, String> {
    let Some(attribute) = body.get_attribute(name) else { return Ok(None) };
    let span = attribute.value.span().zip(attribute.value.as_str()).and_then(|(span, value)| {
        let quoted = format!("\"{value}\"");
        text.get(span.start..)?.starts_with(&quoted).then(|| span.start..span.start + quoted.len())
    });
    span.map(Some).ok_or_else(|| format!("{name} is not a literal string"))
}

#[cfg(test)]
mod tests {
    use super::retarget_cloud_block;

    fn retarget(block: &str) -> Result<String, String> {
        retarget_cloud_block(&format!("terraform {{\n  {block}\n}}\n"), "new.example", "unit")
    }

    #[test]
    fn only_the_two_values_change() {
        let old = "\u{feff}# é acme\nterraform {\n  cloud {\n    organization = \"acme\" # ours\n  }\n}\n";
        let new = "\u{feff}# é acme\nterraform {\n  cloud {\n    hostname     = \"new.example\"\n    \
                   organization = \"unit\" # ours\n  }\n}\n";
        for ending in ["\n", "\r\n"] {
            let edited = retarget_cloud_block(&old.replace('\n', ending), "new.example", "unit");
            assert_eq!(edited, Ok(new.replace('\n', ending)));
        }
        let remote = retarget("backend \"remote\" {\norganization=\"acme\"\nhostname=\"old\"\n}").unwrap();
        assert!(remote.contains("\norganization=\"unit\"\nhostname=\"new.example\"\n"), "{remote}");
    }

    #[test]
    fn a_block_that_cannot_be_edited_safely_is_refused() {
        for (block, reason) in [
            ("cloud {\norganization = \"acme\"\ntoken = \"t\"\n}", "has a token"),
            ("cloud {\norganization = \"acme\"\nhostname = var.host\n}", "hostname is not a literal"),
            ("cloud { organization = \"acme\" }", "one line"),
            ("cloud {}", "no organization"),
            ("backend \"s3\" {}", "no cloud block"),
        ] {
            assert!(retarget(block).unwrap_err().contains(reason), "{block}");
        }
    }
}
