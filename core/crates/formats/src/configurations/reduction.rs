//! Reduces a configuration file to what the tool needs in order to reach the backend.

use hcl_edit::structure::Body;
use serde_json::Value;

/// The blocks of a `terraform` block that say where the state is and how it is encrypted.
const BACKEND_BLOCKS: [&str; 3] = ["backend", "cloud", "encryption"];

/// The file without its resources, modules, providers and version constraints; `None` if it does not parse. OpenTofu
/// evaluates variables and locals in a backend block, so `keeps_variables` keeps their declarations.
pub fn backend_only(name: &str, text: &str, keeps_variables: bool) -> Option<String> {
    let is_kept =
        |kind: &str| kind == "terraform" || (keeps_variables && matches!(kind, "variable" | "locals"));
    if name.ends_with(".json") {
        let mut file: serde_json::Map<String, Value> = serde_json::from_str(text).ok()?;
        file.retain(|kind, _| is_kept(kind));
        let blocks = match file.get_mut("terraform") {
            Some(Value::Array(blocks)) => blocks.iter_mut().collect(),
            block => Vec::from_iter(block),
        };
        for block in blocks.into_iter().filter_map(Value::as_object_mut) {
            block.retain(|kind, _| BACKEND_BLOCKS.contains(&kind.as_str()));
        }
        return Some(Value::from(file).to_string());
    }
    // Not `syntax::parse_native`: it renames repeated object keys, and the tool evaluates this output.
    let parsed = super::parse_body(&text.replace("\r\n", "\n")).ok()?;
    let mut file: Body = parsed.into_blocks().filter(|block| is_kept(block.ident.as_str())).collect();
    for block in file.get_blocks_mut("terraform") {
        let inner = std::mem::take(&mut block.body).into_blocks();
        block.body = inner.filter(|inner| BACKEND_BLOCKS.contains(&inner.ident.as_str())).collect();
    }
    Some(file.to_string())
}

#[cfg(test)]
mod tests {
    use super::backend_only;
    use crate::configurations::Module;

    #[test]
    fn only_the_backend_is_left_and_variables_on_request() {
        let native = "terraform {\r\n  required_version = \"1.0\"\r\n  cloud {\r\n    organization = \"o\"\r\n    \
                      workspaces { name = \"w\" }\r\n  }\r\n}\r\nterraform { required_version = \"2\" }\r\n\
                      variable \"v\" {}\r\nmodule \"m\" { source = \"../m\" }";
        let json = r#"{"terraform": [{"required_version": "1.0", "cloud": {"organization": "o", "workspaces": {"name": "w"}}}],
            "variable": {"v": {}}, "module": {"m": {"source": "../m"}}}"#;
        for (name, text) in [("main.tf", native), ("main.tf.json", json)] {
            let reduced =
                |keeps| Module::parse([(name, backend_only(name, text, keeps).unwrap().as_bytes())]);
            let backend = Module::parse([(name, text.as_bytes())]).backend;
            assert!(backend.is_some());
            assert_eq!(reduced(false), Module { backend, ..Module::default() });
            assert!(reduced(true).variables.contains("v") && reduced(true).calls.is_empty());
            assert_eq!(backend_only(name, "{ \"", false), None);
        }
    }
}
