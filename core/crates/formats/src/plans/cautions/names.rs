//! One spelling for the names of all providers and of Kubernetes manifests, and the patterns that select them.

use serde_json::Value;

use crate::text::matches_wildcard;

/// A name in snake case: `host_network` for `hostNetwork`, `rds_force_ssl` for `rds.force_ssl`.
pub(super) fn plain(name: &str) -> String {
    let (mut plain, mut is_in_word) = (String::with_capacity(name.len()), false);
    for character in name.chars() {
        if character.is_ascii_uppercase() && is_in_word {
            plain.push('_');
        }
        is_in_word = character.is_ascii_lowercase() || character.is_ascii_digit();
        plain.push(if character.is_alphanumeric() { character.to_ascii_lowercase() } else { '_' });
    }
    plain
}

/// The type as the tables name it. A Kubernetes object has one name, whether Helm or any Terraform resource manages it.
pub(super) fn of_type(resource_type: &str, after: &Value) -> String {
    let kind = match resource_type {
        "kubernetes_manifest" => after["manifest"]["kind"].as_str(),
        "kubectl_manifest" => after["kind"].as_str(),
        _ => resource_type.starts_with(char::is_uppercase).then_some(resource_type),
    };
    match kind {
        Some(kind) => format!("kubernetes_{}", plain(kind)),
        None if resource_type.starts_with("kubernetes_") => {
            resource_type.trim_end_matches("_v1").trim_end_matches("_v2").to_owned()
        }
        None => resource_type.to_owned(),
    }
}

/// Whether one of the patterns, separated by white space, selects the attribute at this path of names.
///
/// A pattern is `[TYPE:]NAME[.NAME...][+]`, with `*` for any characters of a type or name. It matches the end of the path,
/// or with `+` any part of it.
pub(super) fn selects(patterns: &str, kind: &str, path: &[String]) -> bool {
    patterns.split_ascii_whitespace().any(|pattern| {
        let (types, names) = pattern.split_once(':').unwrap_or(("*", pattern));
        let first_end = if names.ends_with('+') { 1 } else { path.len() };
        let ends_at = |end: usize| {
            let mut actual = path[..end].iter().rev();
            let mut wanted = names.trim_end_matches('+').rsplit('.');
            wanted.all(|wanted| actual.next().is_some_and(|name| matches_wildcard(wanted, name)))
        };
        matches_wildcard(types, kind) && (first_end..=path.len()).any(ends_at)
    })
}
