//! OpenTofu's `encryption` block, which Terraform rejects.

use serde_json::Value;

use super::is_configuration_file;
use super::syntax::{self, each, labelled};
use crate::text_files::decode_lossy;

/// What OpenTofu needs in order to get its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Encryption {
    /// Only variables.
    Passphrase,
    /// A key service or an external program, with its credentials.
    KeyService,
}

impl Encryption {
    /// Reads the files of a root module, given by name. `None` if none has an `encryption` block.
    pub fn of_module<'a>(files: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Option<Self> {
        let of_file = |(name, bytes): (&str, &[u8])| {
            let text = decode_lossy(bytes);
            if !is_configuration_file(name) || !text.contains("encryption") {
                return None;
            }
            let file = syntax::parse(&text, name.ends_with(".json")).ok()?;
            each(&file["terraform"]).flat_map(|block| each(&block["encryption"])).map(Self::of_block).max()
        };
        files.into_iter().filter_map(of_file).max()
    }

    /// Reads the value of `TF_ENCRYPTION`. `None` if it is blank.
    pub fn of_environment(text: &str) -> Option<Self> {
        let text = Some(text.trim()).filter(|text| !text.is_empty())?;
        // OpenTofu may understand what this parser does not.
        Some(
            syntax::parse(text, text.starts_with('{'))
                .map_or(Self::KeyService, |block| Self::of_block(&block)),
        )
    }

    fn of_block(block: &Value) -> Self {
        let is_local = labelled(&block["key_provider"]).all(|(kind, _)| kind == "pbkdf2")
            && labelled(&block["method"]).all(|(kind, _)| kind != "external");
        if is_local { Self::Passphrase } else { Self::KeyService }
    }
}

#[cfg(test)]
mod tests {
    use super::Encryption::{self, KeyService, Passphrase};

    #[test]
    fn the_key_providers_decide_what_opentofu_needs() {
        let local = "key_provider \"pbkdf2\" \"a\" { passphrase = var.p }\n";
        let both = format!("{local}key_provider \"aws_kms\" \"b\" {{}}\n");
        let of_file = |name, text: &str| Encryption::of_module([(name, text.as_bytes())]);
        for (body, expected) in [("", Passphrase), (local, Passphrase), (both.as_str(), KeyService)] {
            let file = format!("terraform {{\n encryption {{\n{body}}}\n}}\n");
            assert_eq!(of_file("main.tf", &file), Some(expected));
            assert_eq!(Encryption::of_environment(body), (!body.is_empty()).then_some(expected));
        }
        let json = r#"{"terraform": {"encryption": {"key_provider": {"gcp_kms": {"a": {}}}}}}"#;
        assert_eq!(of_file("main.tf.json", json), Some(KeyService));
        assert_eq!(of_file("main.tf", "terraform {}\nresource \"a\" \"b\" {\n encryption {}\n}\n"), None);
    }
}
