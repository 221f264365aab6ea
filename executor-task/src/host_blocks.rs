//! Writes the blocks of a Terraform CLI configuration that concern one host.

use serde_json::Value;

/// A `host` block. It replaces service discovery, so it must list every service that is needed.
pub(crate) fn services(host: &str, services: &[(&str, String)]) -> String {
    let lines = services.iter().map(|(name, url)| format!("    {} = {}\n", quoted(name), quoted(url)));
    format!("\nhost {} {{\n  services = {{\n{}  }}\n}}\n", quoted(host), Vec::from_iter(lines).concat())
}

/// A `credentials` block. A `TF_TOKEN_*` variable takes precedence over it.
pub(crate) fn credentials(host: &str, token: &str) -> String {
    format!("\ncredentials {} {{\n  token = {}\n}}\n", quoted(host), quoted(token))
}

/// Blocks cannot be appended to JSON. A quoted host name is the label of a `host` or `credentials` block, whereas the
/// patterns of a mirror continue with a slash.
pub(crate) fn can_add(config: &str, host: &str) -> bool {
    !config.trim_start().starts_with('{') && !config.to_ascii_lowercase().contains(&quoted(host))
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_that_the_operator_configures_is_left_alone() {
        const HOST: &str = "registry.terraform.io";
        for config in ["", "host \"registry.opentofu.org\" {}", "include = [\"registry.terraform.io/a/b\"]"] {
            assert!(can_add(config, HOST), "{config}");
        }
        for config in ["host \"Registry.Terraform.io\" {}", "credentials \"registry.terraform.io\" {}", " {}"]
        {
            assert!(!can_add(config, HOST), "{config}");
        }
    }
}
