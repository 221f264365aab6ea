//! The host names under which a run finds this installation's modules and shared outputs: its own, `localterraform.com`
//! and the business unit's aliases. Terraform and the `tfe` provider send the run's password to them.

use plumbline_formats::configurations::Backend;
use plumbline_formats::protocol::Variable;
use plumbline_formats::protocol::run_settings::TfeHosts;
use plumbline_formats::variables::environment::is_token_for;

use crate::host_blocks;

/// In HCP Terraform, the name of whichever server runs the configuration.
const GENERIC_HOST: &str = "localterraform.com";
/// The default host of the `tfe` provider.
const HCP_HOST: &str = "app.terraform.io";
/// The names under which the `cloud` block, the `remote` backend and the `tfe` provider look for the API.
const API_SERVICES: [&str; 4] = ["tfe.v2", "tfe.v2.1", "tfe.v2.2", "state.v2"];

/// The hosts to serve. A host that the operator's `config` names stays as it is, and so does an alias for which the
/// environment `variables` have a token: that token is meant for the real host.
pub(crate) fn select(tfe: &TfeHosts, variables: &[Variable], config: &str) -> Vec<String> {
    let value = |name: &str| variables.iter().find(|one| one.key == name).map(|one| one.value.as_str());
    let provider_host = value("TFE_TOKEN").map(|_| value("TFE_HOSTNAME").unwrap_or(HCP_HOST));
    let has_token = |alias: &str| {
        provider_host.is_some_and(|host| host.eq_ignore_ascii_case(alias))
            || variables.iter().any(|one| is_token_for(&one.key, alias))
    };
    let aliases = tfe.aliases.iter().map(String::as_str).filter(|alias| !has_token(alias));
    let all = [tfe.host.as_str(), GENERIC_HOST].into_iter().chain(aliases);
    let usable = all.filter(|host| is_valid(host) && host_blocks::can_add(config, host));
    let mut hosts = Vec::from_iter(usable.map(str::to_owned));
    hosts.sort();
    hosts.dedup();
    hosts
}

/// The CLI configuration that directs `hosts` to the installation at `url`.
pub(crate) fn blocks(hosts: &[String], url: &str, password: &str) -> String {
    let mut services = Vec::from(API_SERVICES.map(|name| (name, format!("{url}/api/v2/"))));
    services.push(("modules.v1", format!("{url}/api/registry/v1/modules/")));
    let of_host =
        |host: &String| host_blocks::services(host, &services) + &host_blocks::credentials(host, password);
    hosts.iter().map(of_host).collect()
}

/// Whether a `cloud` block or `remote` backend selects the run's own workspace, so that no state is stored elsewhere. An
/// alias does not count, because the real host may still have the state. `selected` is the `terraform.workspace`.
pub(crate) fn is_own_backend(tfe: &TfeHosts, backend: &Backend, selected: Option<&str>) -> bool {
    let setting = |name: &str| backend.settings.get(name).map(String::as_str);
    let is_named = |name: &str| name.eq_ignore_ascii_case(&tfe.workspace);
    let is_workspace = match (setting("workspaces.name"), selected) {
        (Some(name), _) => is_named(name),
        (None, Some(name)) => {
            is_named(name)
                || setting("workspaces.prefix").is_some_and(|prefix| is_named(&[prefix, name].concat()))
        }
        (None, None) => false,
    };
    let host = setting("hostname").map(|host| host.strip_suffix(":443").unwrap_or(host));
    matches!(backend.kind.as_str(), "cloud" | "remote")
        && host.is_some_and(|host| host.eq_ignore_ascii_case(&tfe.host))
        && setting("organization").is_none_or(|name| name.eq_ignore_ascii_case(&tfe.organization))
        && is_workspace
}

/// Terraform reports a block for an IPv6 address, a name with an underscore, or Punycode as a configuration error.
fn is_valid(host: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b':');
    !host.is_empty() && host.bytes().all(is_plain) && !host.contains("xn--")
}

#[cfg(test)]
mod tests {
    use plumbline_formats::configurations::Module;
    use serde_json::json;

    use super::*;

    const OWN: &str = "plumbline.test";

    fn tfe() -> TfeHosts {
        TfeHosts {
            host: OWN.into(),
            aliases: vec![HCP_HOST.into(), "old-tfe.test".into()],
            organization: "acme".into(),
            workspace: "app-prod".into(),
        }
    }

    fn selected(variables: &[(&str, &str)], config: &str) -> Vec<String> {
        let variables = variables.iter().map(|(key, value)| {
            serde_json::from_value(json!({ "key": key, "value": value, "is_secret": true, "is_hcl": false }))
        });
        select(&tfe(), &variables.collect::<Result<Vec<Variable>, _>>().unwrap(), config)
    }

    #[test]
    fn an_alias_with_a_token_or_an_operator_block_reaches_the_real_host() {
        assert_eq!(selected(&[], ""), [HCP_HOST, GENERIC_HOST, "old-tfe.test", OWN]);
        let without_old = [HCP_HOST, GENERIC_HOST, OWN];
        assert_eq!(selected(&[("TF_TOKEN_Old__tfe_test", "t")], ""), without_old);
        assert_eq!(selected(&[("TFE_TOKEN", "t"), ("TFE_HOSTNAME", "old-tfe.test")], ""), without_old);
        assert_eq!(selected(&[], "credentials \"old-tfe.test\" {}"), without_old);
        assert_eq!(selected(&[("TFE_TOKEN", "t")], ""), [GENERIC_HOST, "old-tfe.test", OWN]);
        let unusable = TfeHosts { host: "[::1]:8080".into(), ..TfeHosts::default() };
        assert_eq!(select(&unusable, &[], ""), [GENERIC_HOST]);
    }

    #[test]
    fn each_host_gets_the_services_and_the_password() {
        let text = blocks(&[HCP_HOST.into()], "http://inside:8080", "plw_1");
        for part in [
            "host \"app.terraform.io\" {",
            r#""tfe.v2.2" = "http://inside:8080/api/v2/""#,
            r#""modules.v1" = "http://inside:8080/api/registry/v1/modules/""#,
            "credentials \"app.terraform.io\" {\n  token = \"plw_1\"\n}",
        ] {
            assert!(text.contains(part), "{text}");
        }
    }

    #[test]
    fn only_a_backend_that_selects_this_workspace_on_this_server_is_its_own() {
        let is_own = |block: &str, host: &str, organization: &str, workspaces: &str, name: Option<&str>| {
            let text = format!(
                "terraform {{\n{block} {{\nhostname = \"{host}\"\norganization = \"{organization}\"\n\
                 workspaces {{\n{workspaces}\n}}\n}}\n}}\n"
            );
            let backend = Module::parse([("main.tf", text.as_bytes())]).backend.unwrap();
            is_own_backend(&tfe(), &backend, name)
        };
        let (remote, named, tagged) = ("backend \"remote\"", "name = \"app-prod\"", "tags = [\"app\"]");
        assert!(is_own("cloud", OWN, "acme", named, None));
        assert!(is_own(remote, "Plumbline.test:443", "acme", named, None));
        assert!(is_own("cloud", OWN, "acme", tagged, Some("app-prod")));
        assert!(is_own(remote, OWN, "acme", "prefix = \"app-\"", Some("prod")));
        assert!(is_own("cloud", OWN, "acme", "name = \"App-Prod\"", None));
        assert!(is_own(remote, OWN, "acme", "prefix = \"APP-\"", Some("Prod")));
        assert!(!is_own("cloud", HCP_HOST, "acme", named, None));
        assert!(!is_own("cloud", OWN, "other", named, None));
        assert!(!is_own("cloud", OWN, "acme", "name = \"app-dev\"", Some("app-prod")));
        assert!(!is_own("cloud", OWN, "acme", tagged, None));
    }
}
