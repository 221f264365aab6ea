//! The providers whose resources the risk classes and the cautions cover.

use serde_json::Value;

/// Each provider's name, and the namespaces that publish it besides [`REGISTRY_OWNERS`].
const KNOWN: [(&str, &[&str]); 28] = [
    ("archive", &[]),
    ("aws", &[]),
    ("azuread", &[]),
    ("azurerm", &[]),
    ("cloudflare", &["cloudflare"]),
    ("cloudinit", &[]),
    ("datadog", &["datadog"]),
    ("digitalocean", &["digitalocean"]),
    ("dns", &[]),
    ("github", &["integrations"]),
    ("gitlab", &["gitlabhq"]),
    ("google", &[]),
    ("google-beta", &[]),
    ("grafana", &["grafana"]),
    ("hcloud", &["hetznercloud"]),
    ("helm", &[]),
    ("kubectl", &["alekc", "gavinbunney"]),
    ("kubernetes", &[]),
    ("local", &[]),
    ("mongodbatlas", &["mongodb"]),
    ("null", &[]),
    ("pagerduty", &["pagerduty"]),
    ("postgresql", &["cyrilgdn"]),
    ("random", &[]),
    ("terraform", &["builtin"]),
    ("time", &[]),
    ("tls", &[]),
    ("vault", &[]),
];
const REGISTRY_OWNERS: [&str; 2] = ["hashicorp", "opentofu"];

/// Whether the provider of an entry of `resource_changes` is known. The host does not count, because mirrors have their own.
pub(super) fn is_known(resource: &Value) -> bool {
    let implied = || resource["type"].as_str()?.split('_').next();
    let source = resource["provider_name"].as_str().or_else(implied).unwrap_or_default().to_ascii_lowercase();
    let mut parts = source.rsplit('/');
    let (name, namespace) = (parts.next(), parts.next());
    KNOWN.iter().any(|(known, publishers)| {
        name == Some(known)
            && namespace.is_none_or(|one| REGISTRY_OWNERS.contains(&one) || publishers.contains(&one))
    })
}
