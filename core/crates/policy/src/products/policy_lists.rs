//! Reads the files that list a product's policies: `policies.hcl`, `policies.json` and `scalr-policy.hcl`.

use serde_json::{Map, Value};

use crate::detection::InputKind;
use crate::{Severity, SourceFile};

/// One `policy` block.
pub(super) struct Entry {
    pub(super) name: String,
    attributes: Map<String, Value>,
}

impl Entry {
    pub(super) fn query(&self) -> Option<&str> {
        self.attributes.get("query")?.as_str()
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.attributes.get("enabled").is_none_or(|enabled| *enabled != false && enabled != "false")
    }

    /// The enforcement level as a severity, at most `highest`.
    pub(super) fn severity(&self, product: InputKind, highest: Severity) -> Result<Severity, String> {
        match self.attributes.get("enforcement_level").map(|level| level.as_str().unwrap_or_default()) {
            None if product == InputKind::HcpTerraform => Ok(highest.of_warning()),
            Some("advisory") => Ok(highest.of_warning()),
            None | Some("mandatory" | "hard-mandatory" | "soft-mandatory") => Ok(highest),
            Some(other) => Err(format!("the enforcement_level {other:?} is unknown")),
        }
    }
}

/// Whether the file lists the policies of HCP Terraform or Scalr, and so belongs among the files of a [`crate::Policy`].
pub fn is_policy_list(file: &SourceFile) -> bool {
    product(file).is_some()
}

/// The product whose list this file is. Other tools use the names `policies.hcl` and `policies.json` too.
pub(super) fn product(file: &SourceFile) -> Option<InputKind> {
    let has_queries = || from_json(&file.text).iter().any(|entry| entry.query().is_some());
    match file.path.rsplit('/').next()? {
        "policies.hcl" if !read(file).is_ok_and(|entries| entries.is_empty()) => {
            Some(InputKind::HcpTerraform)
        }
        "policies.json" if has_queries() => Some(InputKind::HcpTerraform),
        "scalr-policy.hcl" => Some(InputKind::Scalr),
        _ => None,
    }
}

pub(super) fn read(file: &SourceFile) -> Result<Vec<Entry>, String> {
    if file.is_data() {
        return Ok(from_json(&file.text));
    }
    let body = plumbline_formats::configurations::parse_body(&file.text)
        .map_err(|error| format!("{}:{}: {}", file.path, error.line, error.message))?;
    let entries = body.get_blocks("policy").map(|block| {
        let label =
            block.labels.first().ok_or_else(|| format!("{}: a policy block has no name", file.path))?;
        let attributes = block.body.attributes().map(|attribute| {
            let value =
                attribute.value.as_bool().map_or_else(|| attribute.value.as_str().into(), Value::Bool);
            (attribute.key.as_str().to_owned(), value)
        });
        Ok(Entry { name: label.as_str().to_owned(), attributes: attributes.collect() })
    });
    entries.collect()
}

/// In HCL's JSON syntax, each level is an object or a list of objects.
fn from_json(text: &str) -> Vec<Entry> {
    fn members(value: &Value) -> Vec<(String, Value)> {
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        items.iter().filter_map(Value::as_object).flat_map(Map::clone).collect()
    }
    let document: Value = serde_json::from_str(text).unwrap_or_default();
    let entry =
        |(name, body): (String, Value)| Entry { name, attributes: members(&body).into_iter().collect() };
    members(&document["policy"]).into_iter().map(entry).collect()
}
