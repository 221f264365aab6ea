//! The public registries, and the `host` blocks that direct Terraform's requests for them elsewhere.

use crate::host_blocks;
use crate::settings::Settings;

/// A public registry.
#[derive(Clone, Debug)]
pub(crate) struct Registry {
    /// The host name in provider and module addresses.
    pub(super) host: &'static str,
    /// The operator's replacement, without a trailing slash.
    proxy: Option<String>,
}

impl Registry {
    /// The registries that an operator's CLI configuration leaves to Plumbline.
    pub(crate) fn not_in(config: &str, settings: &Settings) -> Vec<Self> {
        let all = [
            ("registry.terraform.io", &settings.terraform_registry),
            ("registry.opentofu.org", &settings.tofu_registry),
        ];
        let free = all.into_iter().filter(|(host, _)| host_blocks::can_add(config, host));
        free.map(|(host, proxy)| Self { host, proxy: proxy.clone() }).collect()
    }

    /// The block for commands that do not use the cache. Empty if Terraform's own service discovery applies.
    pub(crate) fn direct_block(&self) -> String {
        self.proxy.as_ref().map(|_| self.block(&self.service("providers"))).unwrap_or_default()
    }

    /// A block with this `providers.v1` URL. It replaces service discovery, so it must name the module service too.
    pub(super) fn block(&self, providers: &str) -> String {
        let services = [("providers.v1", providers.to_owned()), ("modules.v1", self.service("modules"))];
        host_blocks::services(self.host, &services)
    }

    /// The origin's URL of a service, with a trailing slash.
    pub(super) fn service(&self, name: &str) -> String {
        match &self.proxy {
            Some(proxy) => format!("{proxy}/v1/{name}/"),
            None => format!("https://{}/v1/{name}/", self.host),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: &str = "registry.terraform.io";

    #[test]
    fn modules_stay_at_the_origin() {
        let public = Registry { host: HOST, proxy: None };
        assert_eq!(public.direct_block(), "");
        let block = public.block("http://127.0.0.1:1/");
        assert!(block.contains(r#""modules.v1" = "https://registry.terraform.io/v1/modules/""#), "{block}");
        let block = Registry { host: HOST, proxy: Some("https://proxy.test/tf".into()) }.direct_block();
        assert!(block.contains(r#""providers.v1" = "https://proxy.test/tf/v1/providers/""#), "{block}");
    }
}
