//! Gives the scanner the run's variables, in var files that it loads after all others.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use plumbline_formats::protocol::Variable;
use plumbline_formats::variables::hcl;
use serde_json::{Map, Value};

/// Checkov treats a reference to an undeclared variable as unknown. A variable that referred to itself would also keep
/// Checkov from resolving the other arguments of every block that uses it.
pub(super) const UNKNOWN: &str = "var.plumbline_unknown";
/// Sorted after the workspace's var files.
const EXPRESSIONS_NAME: &str = "~variables.auto.tfvars";
const TEXTS_NAME: &str = "~variables.auto.tfvars.json";

/// The names and contents of the files. `inputs` are the `TF_VAR_` variables: as in Terraform, they yield to the names
/// that a var file has `assigned`, while `variables` override those.
pub(super) fn files<'a>(
    variables: &'a [Variable],
    inputs: impl Iterator<Item = (&'a str, &'a Variable)>,
    assigned: &BTreeSet<String>,
    is_declared: impl Fn(&str) -> bool,
) -> Vec<(&'static str, String)> {
    let mut values = BTreeMap::new();
    for (name, one) in inputs.filter(|(name, _)| !assigned.contains(*name)) {
        values.insert(name, (one, one.value.trim_start().starts_with(['[', '{'])));
    }
    values.extend(variables.iter().map(|one| (one.key.as_str(), (one, one.is_hcl))));
    let (mut expressions, mut texts) = (String::new(), Map::new());
    for (name, (one, is_hcl)) in values.into_iter().filter(|(name, _)| is_declared(name)) {
        if one.is_secret {
            // Otherwise the default would be scanned in place of the secret.
            let _ = writeln!(expressions, "{name} = {UNKNOWN}");
        } else if is_hcl && hcl::check(&one.value).is_ok() {
            let _ = writeln!(expressions, "{name} = (\n{}\n)", one.value);
        } else {
            // Checkov does not convert a value to its variable's type, and the text "true" fails a check for `true`.
            let value = one.value.parse::<bool>().map_or_else(|_| one.value.as_str().into(), Value::Bool);
            texts.insert(name.to_owned(), value);
        }
    }
    let texts = if texts.is_empty() { String::new() } else { Value::Object(texts).to_string() };
    [(EXPRESSIONS_NAME, expressions), (TEXTS_NAME, texts)]
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn variable(key: &str, value: &str) -> Variable {
        Variable {
            key: key.into(),
            value: value.into(),
            is_secret: false,
            is_hcl: false,
            warn_if_unused: false,
        }
    }

    #[test]
    fn variables_keep_terraforms_precedence_and_secrets_are_unknown() {
        let variables = [
            variable("acl", "public-read"),
            variable("on", "true"),
            variable("undeclared", "x"),
            Variable { is_hcl: true, ..variable("size", "1 + 1") },
            Variable { is_secret: true, ..variable("password", "hunter2") },
        ];
        let inputs = [variable("acl", "private"), variable("in_file", "x"), variable("cidrs", "[\"a\"]")];
        let inputs = inputs.iter().map(|one| (one.key.as_str(), one));
        let assigned = BTreeSet::from(["in_file".to_owned(), "on".to_owned()]);
        let written = files(&variables, inputs, &assigned, |name| name != "undeclared");
        assert_eq!(
            written,
            [
                (
                    EXPRESSIONS_NAME,
                    "cidrs = (\n[\"a\"]\n)\npassword = var.plumbline_unknown\nsize = (\n1 + 1\n)\n"
                        .to_owned()
                ),
                (TEXTS_NAME, json!({ "acl": "public-read", "on": true }).to_string()),
            ]
        );
    }
}
