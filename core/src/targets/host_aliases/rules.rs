//! Which host aliases are valid.

use super::NewHostAlias;
use crate::formats::fields::InvalidField;

const HOST_BYTES_MAX: usize = 253;
const ORGANIZATION_BYTES_MAX: usize = 64;
/// Runs already have a `host` block for these.
const RESERVED_HOSTS: [&str; 3] = ["registry.terraform.io", "registry.opentofu.org", "localterraform.com"];

/// The alias as Terraform compares it. The host is written into a run's CLI configuration, so its alphabet is strict.
pub(super) fn normalize(new: &NewHostAlias) -> Result<NewHostAlias, InvalidField> {
    let (host, organization) = (new.host.to_ascii_lowercase(), new.organization.to_ascii_lowercase());
    let host = host.strip_suffix(":443").unwrap_or(&host);
    if !is_host(host) {
        return Err(InvalidField::new(
            "host",
            "must be a host name such as app.terraform.io, without a scheme",
        ));
    }
    if RESERVED_HOSTS.contains(&host) {
        return Err(InvalidField::new("host", "is reserved; specify the host of your private registry"));
    }
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    if !(1..=ORGANIZATION_BYTES_MAX).contains(&organization.len()) || !organization.bytes().all(is_allowed) {
        return Err(InvalidField::new(
            "organization",
            "must be 1 to 64 letters, digits, dashes and underscores",
        ));
    }
    Ok(NewHostAlias { host: host.to_owned(), organization })
}

fn is_host(host: &str) -> bool {
    let (name, port) = host.split_once(':').unwrap_or((host, "443"));
    let is_label = |label: &str| {
        !label.is_empty()
            && label.trim_matches('-') == label
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    name.len() <= HOST_BYTES_MAX
        && name.contains('.')
        && name.split('.').all(is_label)
        && !port.starts_with(['0', '+'])
        && port.parse::<u16>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::{NewHostAlias, normalize};

    fn alias(host: &str, organization: &str) -> NewHostAlias {
        NewHostAlias { host: host.into(), organization: organization.into() }
    }

    #[test]
    fn an_alias_is_a_plain_host_and_organization_in_lower_case() {
        let normal = normalize(&alias("App.Terraform.io:443", "Acme_1")).unwrap();
        assert_eq!(normal, alias("app.terraform.io", "acme_1"));
        assert!(normalize(&alias("tfe.example.com:8443", "acme")).is_ok());
        for host in
            ["", "tfe", "https://a.io", "a.io\"", "a..io", "-a.io", "a.io:0", "Registry.terraform.io:443"]
        {
            assert!(normalize(&alias(host, "acme")).is_err(), "{host}");
        }
        assert!(normalize(&alias("a.io", "a/b")).is_err());
    }
}
