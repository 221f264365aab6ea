//! The providers whose resources the risk classes and the cautions cover.

use serde_json::Value;

/// Each provider's name, and the namespaces that publish it besides [`REGISTRY_OWNERS`].
const KNOWN: [(&str, &[&str]); 45] = [
    ("acme", &["vancluever"]),
    ("archive", &[]),
    ("aws", &[]),
    ("azuread", &[]),
    ("azurerm", &[]),
    ("better-uptime", &["betterstackhq"]),
    ("checkly", &["checkly"]),
    ("cloudflare", &["cloudflare"]),
    ("cloudinit", &[]),
    ("datadog", &["datadog"]),
    ("digitalocean", &["digitalocean"]),
    ("dns", &[]),
    ("dnsimple", &["dnsimple"]),
    ("fastly", &["fastly"]),
    ("github", &["integrations"]),
    ("gitlab", &["gitlabhq"]),
    ("google", &[]),
    ("google-beta", &[]),
    ("grafana", &["grafana"]),
    ("hcloud", &["hetznercloud"]),
    ("helm", &[]),
    ("honeycombio", &["honeycombio"]),
    ("kubectl", &["alekc", "gavinbunney"]),
    ("kubernetes", &[]),
    ("local", &[]),
    ("mongodbatlas", &["mongodb"]),
    ("netlify", &["netlify"]),
    ("newrelic", &["newrelic"]),
    ("ns1", &["ns1-terraform"]),
    ("null", &[]),
    ("onepassword", &["1password"]),
    ("opensearch", &["opensearch-project"]),
    ("opsgenie", &["opsgenie"]),
    ("pagerduty", &["pagerduty"]),
    ("pingdom", &["drfaust92", "russellcardullo"]),
    ("postgresql", &["cyrilgdn"]),
    ("random", &[]),
    ("sentry", &["jianyuan"]),
    ("statuscake", &["statuscakedev"]),
    ("terraform", &["builtin"]),
    ("time", &[]),
    ("tls", &[]),
    ("uptimerobot", &["uptimerobot"]),
    ("vault", &[]),
    ("vercel", &["vercel"]),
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
