//! What every use case may need, wired once per process by the edge.

use std::sync::Arc;

use url::{Position, Url};

use crate::formats::ids::IdSource;
use crate::formats::protocol::AwsKeys;
use crate::formats::repositories::{LocalRepos, PrivateNetworks};
use crate::platform::attempts::TaskIdentity;
use crate::platform::config::Overrides;
use crate::platform::db::Db;
use crate::platform::limits::Limits;
use crate::platform::ports::{BlobStore, CheckpointSigner, NamedSigner, Waker};
use crate::platform::secrets::Keyring;
use crate::platform::state_places::OpenStores;

/// The outside world as one value. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Deps {
    /// Queue, lock and truth.
    pub db: Db,
    /// Large immutable objects.
    pub blobs: Arc<dyn BlobStore>,
    /// Places in accounts of units, where their states lie.
    pub state_stores: Arc<OpenStores>,
    /// Called after commits that made work due.
    pub waker: Arc<dyn Waker>,
    /// Where ids come from.
    pub ids: IdSource,
    /// The derived keys that this function was given.
    pub keys: Arc<Keyring>,
    /// Tunables.
    pub limits: Arc<Limits>,
    /// Where people and executors reach us, without a trailing slash.
    pub public_url: Arc<str>,
    /// Below it lie the repositories that may be named by path; `None` allows none.
    pub local_repos_root: Option<Arc<str>>,
    /// Whether repositories may live at loopback and private addresses: on one machine, never on AWS.
    pub allow_private_addresses: bool,
    /// Private networks in which hosts chosen by tenants may be reached, over encrypted connections only.
    pub private_networks: PrivateNetworks,
    /// How executors that are not on this machine prove who they are. `None`: none of them gets a bundle.
    pub task_identity: Option<TaskIdentity>,
    /// Settings that the environment gives, before those that superadmins have set.
    pub overrides: Arc<Overrides>,
    /// Signs audit checkpoints in place of our own key: a KMS. `None`: the key of the audit domain does.
    pub audit_signer: Option<Arc<dyn CheckpointSigner>>,
    /// Sign tokens of our own issuer in place of keys in the database, one after the other as people rotate them: keys of a
    /// KMS. Empty: keys are made here, and sealed.
    pub issuer_signers: Arc<[NamedSigner]>,
    /// Where AWS's token service answers, instead of its public addresses.
    pub sts_endpoint: Option<Arc<str>>,
    /// The credentials of this function's own IAM role. They only sign requests to assume the roles of keyless accounts.
    pub function_role: Option<Arc<AwsKeys>>,
    /// Where other services answer whose credentials are tried.
    pub endpoints: Arc<Endpoints>,
}

impl Deps {
    /// Where the installation's own executors reach it.
    pub fn callback_url(&self) -> &str {
        self.endpoints.callback.as_deref().unwrap_or(&self.public_url)
    }

    /// Whether this process may use repositories on its own disk.
    pub(crate) fn local_repos(&self) -> LocalRepos {
        if self.local_repos_root.is_some() { LocalRepos::Allowed } else { LocalRepos::Refused }
    }

    /// The installation's host and port, as module sources and `cloud` blocks name it.
    pub(crate) fn public_host(&self) -> String {
        let url = Url::parse(&self.public_url);
        url.map(|url| url[Position::BeforeHost..Position::AfterPort].to_owned()).unwrap_or_default()
    }
}

/// Addresses of services, without a slash at their ends. The default is where everybody finds them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoints {
    /// Azure's directories.
    pub azure_directories: String,
    /// Azure's resources; also whom tokens for them are for.
    pub azure: String,
    /// Where Google trades tokens.
    pub google_oauth: String,
    /// Google's Security Token Service.
    pub google_sts: String,
    /// Google's IAM Service Account Credentials API.
    pub google_impersonation: String,
    /// Slack's Web API.
    pub slack: String,
    /// Infracost's prices.
    pub infracost: String,
    /// The Google Cloud Asset API.
    pub google_assets: String,
    /// Replaces the regional endpoints of the AWS Tagging API and Resource Explorer.
    pub aws_inventory: Option<String>,
    /// Where executors reach the installation, if not at the public URL.
    pub callback: Option<String>,
}

impl Default for Endpoints {
    fn default() -> Self {
        Self {
            azure_directories: "https://login.microsoftonline.com".into(),
            azure: "https://management.azure.com".into(),
            google_oauth: "https://oauth2.googleapis.com".into(),
            google_sts: "https://sts.googleapis.com".into(),
            google_impersonation: "https://iamcredentials.googleapis.com".into(),
            slack: "https://slack.com/api".into(),
            infracost: "https://pricing.api.infracost.io".into(),
            google_assets: "https://cloudasset.googleapis.com".into(),
            aws_inventory: None,
            callback: None,
        }
    }
}
