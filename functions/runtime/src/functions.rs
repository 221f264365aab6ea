//! What each function is given, and no other.

use plumbline_core::platform::secrets::{Domain, Keyring};

use crate::environment::{Environment, SettingError};

/// The variable that gives an installation its own Postgres roles.
pub const ROLE_PREFIX: &str = "PLUMBLINE_ROLE_PREFIX";
/// With the longest function name, a role name stays within Postgres's 63 bytes.
const PREFIX_BYTES_MAX: usize = 40;

/// The start of the names of an installation's Postgres roles. It is safe to use in SQL without quotes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RolePrefix<'a>(&'a str);

impl<'a> RolePrefix<'a> {
    /// The prefix of [`Function::role`].
    pub const DEFAULT: Self = Self("plumbline");

    /// Reads [`ROLE_PREFIX`].
    pub fn from_environment(environment: &'a Environment) -> Result<Self, SettingError> {
        let expected = "must be 1 to 40 lowercase letters, digits or underscores, and start with a letter but not with pg_";
        let Some(text) = environment.find(ROLE_PREFIX) else { return Ok(Self::DEFAULT) };
        Self::parse(text).ok_or_else(|| SettingError::wrong(ROLE_PREFIX, expected))
    }

    /// `None` unless the text is a valid prefix.
    pub fn parse(text: &'a str) -> Option<Self> {
        let is_valid = text.len() <= PREFIX_BYTES_MAX
            && text.starts_with(|first: char| first.is_ascii_lowercase())
            && text.split('_').next() != Some("pg")
            && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_');
        is_valid.then_some(Self(text))
    }

    /// The name of a function's role.
    pub fn role(self, function: Function) -> String {
        self.rename(function.role())
    }

    /// Replaces the default role names in a text.
    pub fn rename(self, text: &str) -> String {
        text.replace("plumbline_", &[self.0, "_"].concat())
    }
}

/// A function that serves: `migrate` runs before them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Function {
    /// Users' routes.
    Api,
    /// Terraform's HTTP backend.
    Tfstate,
    /// Sign-in through the identity provider.
    Signin,
    /// Receives Git webhooks.
    Webhooks,
    /// What executors trade, report and upload.
    Callback,
    /// Claims and launches.
    Worker,
    /// Short tasks that reach addresses which a tenant chose.
    Outbound,
    /// Sweeps, then what the worker does.
    Reconciler,
    /// Queues due drift checks and inventory scans, and runs the liveness watchdog.
    Drift,
}

impl Function {
    /// Every function.
    pub const ALL: [Self; 9] = [
        Self::Api,
        Self::Tfstate,
        Self::Signin,
        Self::Webhooks,
        Self::Callback,
        Self::Worker,
        Self::Outbound,
        Self::Reconciler,
        Self::Drift,
    ];

    /// Its name, as in the name of its program `plumbline-<name>`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Api => "api",
            Self::Tfstate => "tfstate",
            Self::Signin => "signin",
            Self::Webhooks => "webhooks",
            Self::Callback => "callback",
            Self::Worker => "worker",
            Self::Outbound => "outbound",
            Self::Reconciler => "reconciler",
            Self::Drift => "drift",
        }
    }

    /// Its Postgres role, unless the installation has its own role prefix.
    pub fn role(self) -> &'static str {
        match self {
            Self::Api => "plumbline_api",
            Self::Tfstate => "plumbline_tfstate",
            Self::Signin => "plumbline_signin",
            Self::Webhooks => "plumbline_webhooks",
            Self::Callback => "plumbline_callback",
            Self::Worker => "plumbline_worker",
            Self::Outbound => "plumbline_outbound",
            Self::Reconciler => "plumbline_reconciler",
            Self::Drift => "plumbline_drift",
        }
    }

    /// The domains whose keys it gets. Where the object store is a directory, each also gets the key of `Blobs`.
    pub fn key_domains(self) -> &'static [Domain] {
        match self {
            // Sealing needs the key that opens, too; what was signed in the audit log is checked with it.
            Self::Api => &[
                Domain::Sessions,
                Domain::Audit,
                Domain::Config,
                Domain::Git,
                Domain::Variables,
                Domain::Aws,
                Domain::Azure,
                Domain::Gcp,
                Domain::Kubernetes,
                Domain::Instances,
            ],
            // States lie in accounts of units: whoever reads, writes or removes bodies gets into those.
            Self::Tfstate => &[Domain::Sessions, Domain::Aws, Domain::Azure, Domain::Gcp],
            // The client's secret is a setting of the platform; no other sealed value can be read with its role.
            Self::Signin => &[Domain::Signin, Domain::Config],
            // The webhook secret is a setting of the business unit.
            Self::Webhooks => &[Domain::Config],
            // Bundles carry what lets git and clouds in; nobody else's secrets are opened there.
            Self::Callback => &[
                Domain::Executors,
                // It alone signs tokens for clouds.
                Domain::Issuer,
                // The key that prices are asked for with.
                Domain::Config,
                Domain::Variables,
                Domain::Git,
                Domain::Aws,
                Domain::Azure,
                Domain::Gcp,
                Domain::Kubernetes,
                // What lets into an instance is sealed as its executor reports it.
                Domain::Instances,
            ],
            // It indexes states.
            Self::Worker => &[Domain::Executors, Domain::Aws, Domain::Azure, Domain::Gcp],
            // What it tries belongs to units; nothing of the platform's.
            Self::Outbound => {
                &[Domain::Git, Domain::Aws, Domain::Azure, Domain::Gcp, Domain::Kubernetes, Domain::Config]
            }
            // It settles uploads and removes old versions, wherever they lie.
            Self::Reconciler => &[Domain::Executors, Domain::Audit, Domain::Aws, Domain::Azure, Domain::Gcp],
            Self::Drift => &[],
        }
    }

    /// Its keys out of all. While a root key is being replaced the reconciler also gets the keys of what it seals again,
    /// and loses them with the last previous root.
    pub fn keys(self, all: &Keyring) -> Keyring {
        let mut domains = self.key_domains().to_vec();
        if self == Self::Reconciler && all.is_rotating() {
            domains.extend(Domain::ALL.into_iter().filter(|domain| domain.seals()));
        }
        all.only(&domains)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reconciler_can_open_other_secrets_than_of_accounts_only_while_a_root_key_is_replaced() {
        let (old, new) = ("an old root key, 32 characters or more", "a new root key, 32 characters or more");
        let (one, two) = (Keyring::from_root(new), Keyring::from_roots(new, &[old]));
        let (one, two) = (one.expect("a root"), two.expect("two roots"));
        for domain in Domain::ALL.into_iter().filter(|domain| domain.seals()) {
            // Accounts of units, where states lie.
            let is_account = [Domain::Aws, Domain::Azure, Domain::Gcp].contains(&domain);
            assert_eq!(Function::Reconciler.keys(&one).key(domain).is_ok(), is_account, "{domain:?}");
            assert!(Function::Reconciler.keys(&two).key(domain).is_ok(), "{domain:?}");
            let has = |function: Function| function.keys(&two).key(domain).is_ok();
            let checks_tokens = domain == Domain::Sessions;
            assert_eq!(has(Function::Worker), is_account, "{domain:?}");
            assert_eq!(has(Function::Tfstate), checks_tokens || is_account, "{domain:?}");
        }
        assert!(Function::Reconciler.keys(&two).key(Domain::Blobs).is_err(), "it seals nothing");
    }
}
