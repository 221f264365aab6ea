//! Points the `terraform_remote_state` readers of an adopted state at a file with its current outputs.
//!
//! A reader's arguments may depend on variables and `for_each`, so the choice is an expression in an override file, which
//! Terraform evaluates. A reader of any other state keeps its arguments.

use std::collections::BTreeMap;

use serde_json::Value;

use super::StateIdentity;
use super::upstreams::HCP_HOST;
use crate::text_files::decode_lossy;

const DATA_SOURCE: &str = "terraform_remote_state";
const ARGUMENTS: [&str; 3] = ["backend", "config", "workspace"];
/// The Terraform workspace that the reader `it` selects.
const WORKSPACE: &str = r#"try(coalesce(it.workspace), "default")"#;

/// The file that replaces one old state.
#[derive(Debug)]
pub struct Redirect {
    /// An expression that is true if the arguments `it` select the old state.
    condition: String,
    path: String,
}

impl Redirect {
    /// `path` and `repository_root` are relative to the working directory. `None` if the location may name several states.
    pub fn new(location: &str, path: &str, repository_root: &str) -> Option<Self> {
        let identity = StateIdentity::parse(location).filter(StateIdentity::is_complete)?;
        let setting = |name: &str, default: &str| format!(r#"try(coalesce(it.config.{name}), "{default}")"#);
        let by_workspace = |default: String, named: &[&str]| {
            format!(r#"({WORKSPACE} == "default" ? {default} : join("", [{}]))"#, named.join(", "))
        };
        let mut conditions = vec![format!("it.backend == {}", literal(&identity.kind))];
        for (name, value) in &identity.settings {
            let (own, mut wanted) = (setting(name, ""), literal(value));
            let given = match (identity.kind.as_str(), name.as_str()) {
                ("s3", "key") => {
                    let prefix = setting("workspace_key_prefix", "env:");
                    by_workspace(own.clone(), &[&prefix, r#""/""#, WORKSPACE, r#""/""#, &own])
                }
                ("azurerm", "key") => by_workspace(own.clone(), &[&own, r#""env:""#, WORKSPACE]),
                ("gcs", "prefix") => format!(r#"trim({own}, "/")"#),
                ("gcs", "workspace") => by_workspace(r#""""#.into(), &[WORKSPACE]),
                ("remote", "hostname") => setting(name, HCP_HOST),
                ("remote", "name") => format!(
                    r#"try(coalesce(it.config.workspaces.name), join("", [{}, {WORKSPACE}]))"#,
                    setting("workspaces.prefix", "")
                ),
                ("local", "path") => {
                    if !value.starts_with('/') {
                        wanted = format!("abspath({})", literal(&format!("{repository_root}/{value}")));
                    }
                    let directory = setting("workspace_dir", "terraform.tfstate.d");
                    let named = [&directory, r#""/""#, WORKSPACE, r#""/terraform.tfstate""#];
                    format!("abspath({})", by_workspace(setting(name, "terraform.tfstate"), &named))
                }
                _ => own,
            };
            conditions.push(format!("{given} == {wanted}"));
        }
        Some(Self { condition: conditions.join(" && "), path: path.to_owned() })
    }
}

/// The override file for the readers in one module's files. `None` if it has none that can be redirected.
pub fn redirect_readers(files: &[(String, Vec<u8>)], redirects: &[Redirect]) -> Option<String> {
    let mut readers = BTreeMap::<String, Vec<String>>::new();
    for (_, bytes) in files {
        let text = decode_lossy(bytes);
        if !text.contains(DATA_SOURCE) {
            continue;
        }
        // A file in the JSON syntax does not parse, and may override any reader of the module.
        let body = super::parse_body(&text.replace("\r\n", "\n")).ok()?;
        for block in body.get_blocks("data") {
            let [kind, name] = &block.labels[..] else { continue };
            if kind.as_str() == DATA_SOURCE {
                let arguments = ARGUMENTS.map(|argument| {
                    let value = block.body.get_attribute(argument).map(|found| found.value.to_string());
                    // The line break ends a heredoc or a comment.
                    format!("{argument} = ({}\n)", value.as_deref().unwrap_or("null"))
                });
                readers.entry(name.as_str().to_owned()).or_default().push(arguments.join(", "));
            }
        }
    }
    let (mut choices, mut conditions) = (Vec::new(), Vec::new());
    for Redirect { condition, path } in redirects {
        let path = literal(path);
        choices.push(format!(r#"{{ backend = "local", config = {{ path = {path} }}, workspace = null }}"#));
        conditions.push(condition.as_str());
    }
    let choice = format!("[{}, it][index([{}, true], true)]", choices.join(", "), conditions.join(", "));
    let mut blocks = Vec::new();
    for (name, declarations) in &readers {
        // The arguments of a reader that the repository overrides are spread over several blocks.
        let [arguments] = &declarations[..] else { continue };
        let lines = ARGUMENTS
            .map(|name| format!("  {name} = [for it in [{{ {arguments} }}] : {choice}][0].{name}\n"));
        blocks.push(format!("data \"{DATA_SOURCE}\" {} {{\n{}}}\n", literal(name), lines.concat()));
    }
    (!blocks.is_empty() && !redirects.is_empty()).then(|| blocks.concat())
}

fn literal(text: &str) -> String {
    Value::from(text).to_string().replace("${", "$${").replace("%{", "%%{")
}

#[cfg(test)]
mod tests {
    use super::*;

    const READER: &str = "data \"terraform_remote_state\" \"a\" {\n  backend = \"s3\" # Old.\n  \
                          config = { bucket = var.bucket, key = \"k\" }\n}\n";

    fn overridden(files: &[&str]) -> Option<String> {
        let files = Vec::from_iter(files.iter().map(|text| (String::new(), text.as_bytes().to_vec())));
        redirect_readers(&files, &[Redirect::new("s3 (bucket=b, key=${k})", "outputs", ".").unwrap()])
    }

    #[test]
    fn the_override_keeps_the_arguments_and_quotes_the_location() {
        let text = overridden(&[READER]).unwrap();
        assert!(text.contains("bucket = var.bucket") && text.contains(r#"== "$${k}""#), "{text}");
    }

    #[test]
    fn a_reader_that_the_repository_may_override_is_left_alone() {
        assert_eq!(overridden(&[READER, READER]), None);
        assert_eq!(overridden(&[READER, r#"{"data": {"terraform_remote_state": {}}}"#]), None);
    }

    #[test]
    fn a_location_that_may_name_several_states_is_not_redirected() {
        for location in
            ["pg (schema_name=s)", "s3 (key=k)", "cloud (workspaces.name=w)", "s3 (bucket=b, key=k, x)"]
        {
            assert!(Redirect::new(location, "outputs", ".").is_none(), "{location}");
        }
    }
}
