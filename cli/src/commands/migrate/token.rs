//! Finds a host's token where Terraform and OpenTofu keep it: the environment, then their CLI configuration.

use std::io::ErrorKind;
use std::path::PathBuf;

use anyhow::Context as _;
use plumbline_core::formats::configurations::parse_literals;
use plumbline_core::formats::variables::environment::is_token_for;
use serde_json::Value;

use crate::input::token_from_environment;

const CREDENTIALS_FILE: &str = "credentials.tfrc.json";

pub(super) fn find(host: &str) -> anyhow::Result<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    if let Some(token) =
        names.filter(|name| is_token_for(name, host)).find_map(|name| token_from_environment(&name))
    {
        return Ok(token);
    }
    for path in files() {
        let failed = || format!("cannot read {}", path.display());
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            read => read.with_context(failed)?,
        };
        let parsed = parse_literals(&path.to_string_lossy(), &bytes).map_err(anyhow::Error::msg);
        if let Some(token) = in_configuration(&parsed.with_context(failed)?, host) {
            return Ok(token.to_owned());
        }
    }
    anyhow::bail!(
        "there is no token for {host}. Run `terraform login {host}`, or set TF_TOKEN_{}; credentials helpers are not used",
        host.replace('-', "__").replace('.', "_")
    )
}

fn files() -> Vec<PathBuf> {
    let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let mut files = Vec::from_iter(variable("TF_CLI_CONFIG_FILE"));
    if let Some(home) = variable("HOME") {
        files.push(home.join(".terraform.d").join(CREDENTIALS_FILE));
        files.extend([".terraformrc", ".tofurc"].map(|name| home.join(name)));
    }
    files.extend(variable("XDG_CONFIG_HOME").map(|base| base.join("opentofu").join(CREDENTIALS_FILE)));
    files
}

/// `credentials` is an object in the JSON syntax, and a list of blocks in the native one.
fn in_configuration<'a>(configuration: &'a Value, host: &str) -> Option<&'a str> {
    let credentials = &configuration["credentials"];
    let blocks = credentials.as_array().map_or(std::slice::from_ref(credentials), Vec::as_slice);
    let mut hosts = blocks.iter().filter_map(Value::as_object).flatten();
    hosts.find(|(name, _)| name.eq_ignore_ascii_case(host))?.1["token"].as_str()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_token_of_the_host_is_found() {
        assert!(is_token_for("TF_TOKEN_my__tfe_example_com", "my-tfe.example.com"));
        assert!(!is_token_for("TF_TOKEN_app_terraform_io", "tfe.example.com"));
        for (name, text) in [
            (
                ".terraformrc",
                "credentials \"b.io\" { token = \"b\" }\ncredentials \"a.io\" { token = \"a\" }\n",
            ),
            (CREDENTIALS_FILE, r#"{"credentials": {"b.io": {"token": "b"}, "A.io": {"token": "a"}}}"#),
        ] {
            let parsed = parse_literals(name, text.as_bytes()).unwrap();
            assert_eq!(in_configuration(&parsed, "a.io"), Some("a"));
            assert_eq!(in_configuration(&parsed, "c.io"), None);
        }
    }
}
