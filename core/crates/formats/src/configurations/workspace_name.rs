//! Gives `terraform.workspace` a value. The HTTP backend has only the workspace `default`, so references are rewritten.
//! The replacement keeps the reference in an unused branch, because a condition must refer to something.

use std::ops::Range;

use hcl_edit::Span as _;
use hcl_edit::expr::{Traversal, TraversalOperator};
use hcl_edit::visit::{Visit, visit_traversal};
use serde_json::Value;

/// `tofu.workspace` is OpenTofu's spelling and `terraform.env` the deprecated one.
const REFERENCES: [&str; 3] = ["terraform.workspace", "tofu.workspace", "terraform.env"];

/// Whether a text may refer to the workspace name.
pub(crate) fn is_mentioned(text: &str) -> bool {
    REFERENCES.iter().any(|reference| text.contains(reference))
}

/// The text of a configuration file in which every reference to the workspace name evaluates to `name`. `None` if it has no
/// reference. Line numbers do not change.
pub fn set_workspace_name(file: &str, text: &str, name: &str) -> Result<Option<String>, String> {
    if !is_mentioned(text) {
        return Ok(None);
    }
    let rewritten = if file.ends_with(".json") {
        in_json(text, name)?
    } else {
        let body = super::syntax::parse_native(text)?;
        substitute(text, name, |found| found.visit_body(&body))?
    };
    Ok((rewritten != text).then_some(rewritten))
}

/// In the JSON syntax, every string is a template.
fn in_json(text: &str, name: &str) -> Result<String, String> {
    let (mut rewritten, mut rest) = (String::new(), text);
    while let Some(start) = rest.find('"') {
        let mut strings = serde_json::Deserializer::from_str(&rest[start..]).into_iter::<String>();
        let Some(Ok(string)) = strings.next() else { return Err("invalid JSON".into()) };
        let end = start + strings.byte_offset();
        if is_mentioned(&string) {
            let template = super::parse_template(&string).map_err(|_| "invalid template")?;
            let string = substitute(&string, name, |found| found.visit_template(&template))?;
            rewritten.extend([&rest[..start], &Value::from(string).to_string()]);
        } else {
            rewritten.push_str(&rest[..end]);
        }
        rest = &rest[end..];
    }
    Ok(rewritten + rest)
}

fn substitute(text: &str, name: &str, visit: impl FnOnce(&mut References)) -> Result<String, String> {
    let mut found = References(Vec::new());
    visit(&mut found);
    found.0.sort_by_key(|span| span.as_ref().map(|span| span.start));
    let literal = Value::from(name).to_string().replace("${", "$${").replace("%{", "%%{");
    let mut text = text.to_owned();
    for span in found.0.into_iter().rev() {
        let located = span.filter(|span| text.get(span.clone()).is_some_and(|at| REFERENCES.contains(&at)));
        let span = located.ok_or("a reference to terraform.workspace has an unsupported form")?;
        // The reference stays in the unused branch: Terraform rejects a condition that refers to nothing.
        text.replace_range(span.clone(), &format!("(true ? {literal} : {})", &text[span]));
    }
    Ok(text)
}

struct References(Vec<Option<Range<usize>>>);

impl Visit for References {
    fn visit_traversal(&mut self, node: &Traversal) {
        if let (Some(root), Some(first)) = (node.expr.as_variable(), node.operators.first())
            && let TraversalOperator::GetAttr(attribute) = first.value()
            && REFERENCES.contains(&format!("{}.{}", root.as_str(), attribute.as_str()).as_str())
        {
            self.0.push(node.expr.span().zip(first.span()).map(|(root, first)| root.start..first.end));
        }
        visit_traversal(self, node);
    }
}
