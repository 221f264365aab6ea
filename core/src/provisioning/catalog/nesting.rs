//! Finds a known key at the wrong level of a catalog file, where suggesting a similar key would mislead.

use crate::formats::yaml::Node;

const SERVICE_KEYS: &[&str] = &[
    "description",
    "helm",
    "terraform",
    "sizes",
    "inputs",
    "ttl",
    "quota",
    "maintenance_window",
    "max_in_flight",
    "wait_between_upgrades",
    "accepted_findings",
    "health",
    "endpoint",
    "outputs",
    "secrets",
    "volumes",
];
const HELM_KEYS: &[&str] = &["chart", "repo", "version", "cluster", "namespace", "timeout", "values"];
const TERRAFORM_KEYS: &[&str] = &[
    "repo",
    "path",
    "version",
    "environment",
    "aws_account_id",
    "region",
    "azure_subscription_id",
    "gcp_project_id",
    "values",
    "endpoint_output",
    "replaceable",
    "outputs",
];
const SIZE_KEYS: &[&str] = &["description", "values"];

/// Describes the first misplaced key and where it belongs. Call it only for a file that failed to deserialize.
pub(super) fn misplaced_key(root: &Node) -> Option<String> {
    if let Some((key, line)) = find_key(root, &["services"], SERVICE_KEYS) {
        return Some(format!("{key} is at the wrong level; move it to services.NAME.{key} (line {line})"));
    }
    root.get("services")?
        .pairs()
        .find_map(|(name, service)| misplaced_in(&format!("services.{name}"), service))
}

fn misplaced_in(path: &str, service: &Node) -> Option<String> {
    let (block, block_keys) =
        if service.get("terraform").is_some() { ("terraform", TERRAFORM_KEYS) } else { ("helm", HELM_KEYS) };
    let block_path = format!("{path}.{block}");
    let mut levels = vec![(path.to_owned(), service, SERVICE_KEYS)];
    levels.extend(service.get(block).map(|node| (block_path.clone(), node, block_keys)));
    if let Some(sizes) = service.get("sizes") {
        levels.extend(sizes.pairs().map(|(name, size)| (format!("{path}.sizes.{name}"), size, SIZE_KEYS)));
    }
    let movable = [SERVICE_KEYS, block_keys].concat();
    levels.into_iter().find_map(|(place, node, known)| {
        let (key, line) = find_key(node, known, &movable)?;
        let parent = if block_keys.contains(&key) { block_path.as_str() } else { path };
        Some(format!("{place}.{key} is at the wrong level; move it to {parent}.{key} (line {line})"))
    })
}

/// The first key that is not `known` at this level but is valid `elsewhere`, and its line.
fn find_key<'a>(node: &'a Node, known: &[&str], elsewhere: &[&str]) -> Option<(&'a str, usize)> {
    let unknown = node.pairs().map(|(key, _)| key).filter(|key| !known.contains(key));
    let (key, error) = unknown.zip(node.unknown_keys(known)).find(|(key, _)| elsewhere.contains(key))?;
    Some((key, error.line()?))
}
