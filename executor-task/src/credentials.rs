//! Cloud credentials of the attempt: made ready here, given to plan and apply alone.
//!
//! Where a role is to be assumed, the child gets the keys of its session and never those that asked for it. What must be a
//! file is one for as long as the call runs, where nobody but the child reads it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use chrono::Utc;
use plumbline_formats::protocol::IdentityTokenRequest;
use plumbline_formats::protocol::{AwsCredentials, AwsKeys, AwsRole, Bundle, RunPhase, TokenFile, TokenFor};
use plumbline_formats::variables::credentials::is_credential;
use plumbline_state_proxy::Pauses;
use plumbline_sts::{Sts, StsError};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::aws_profiles::{self, Profile};
use crate::aws_sessions::{self, AwsSessions};
use crate::callback::{Callback, RETRY_PAUSE_MAX};
use crate::cluster_tokens::ClusterTokens;
use crate::credential_server::{CredentialServer, Sources};
use crate::eks_tokens::EksTokens;
use crate::error::StepError;
use crate::secret_files::{SecretFiles, Written};
use crate::session::{SECRET_WORDS, Session};
use crate::settings::Settings;
use crate::terragrunt::Role;
use crate::token_files::{self, Maker, Renewal};
use crate::{environment, host_identity, identity, identity_tokens};

/// How long AWS may be away.
const PATIENCE: Duration = Duration::from_secs(60);
/// What leads to a file with a named profile.
const PROFILE_VARIABLES: &[&str] = &[aws_profiles::FILE_VARIABLE];
/// What leads tools and providers to a kubeconfig.
const KUBECONFIG_VARIABLES: &[&str] = &["KUBECONFIG", "KUBE_CONFIG_PATH"];

/// What the calls that may reach a cloud get.
pub(crate) struct Cloud {
    aws: Option<Aws>,
    /// The further AWS accounts.
    pub(crate) profiles: Vec<Profile>,
    /// The files that variables name.
    pub(crate) secret_files: SecretFiles,
    cluster: Option<Cluster>,
    token_files: Vec<TokenFile>,
    /// The secrets among the variables of the host.
    host_secrets: Vec<String>,
    /// Protects the attempt's credential server.
    password: String,
}

struct Aws {
    sessions: AwsSessions,
    /// Whether the child gets its keys from the credential server.
    is_served: AtomicBool,
    region: String,
    profile: Option<String>,
}

struct Cluster {
    kubeconfig: String,
    /// The source of the tokens that replace the kubeconfig's exec plugin.
    tokens: Option<Maker>,
}

/// The credentials of one call. Dropping it ends their renewal, stops their server and deletes their files.
pub(crate) struct Opened {
    environment: Vec<(OsString, OsString)>,
    renewals: Vec<Renewal>,
    server: Option<CredentialServer>,
    _directory: Option<TempDir>,
    _secret_files: Option<Arc<Written>>,
}

impl Opened {
    /// For the call.
    pub(crate) fn environment(&self) -> Vec<(OsString, OsString)> {
        let served = self.server.iter().flat_map(CredentialServer::environment);
        self.environment.iter().cloned().chain(served).collect()
    }
}

impl Cloud {
    /// Gets what the bundle leads to.
    pub(crate) async fn prepare(
        settings: &Settings,
        callback: &Callback,
        bundle: &Bundle,
    ) -> Result<Self, StepError> {
        let aws = match &bundle.aws {
            None => None,
            Some(aws) => Some(Aws {
                is_served: aws_sessions::are_served(bundle, aws)?.into(),
                sessions: AwsSessions::start(settings, callback, aws, TokenFor::Aws).await?,
                region: aws.region.clone(),
                profile: aws.profile.clone(),
            }),
        };
        let cluster = match &bundle.cluster {
            None => None,
            Some(access) => Some(Cluster {
                kubeconfig: access.kubeconfig.clone(),
                tokens: match &access.eks {
                    None => ClusterTokens::of(settings, callback, bundle, access).map(Maker::Cloud),
                    Some(eks) => Some(Maker::Eks(EksTokens::prepare(settings, callback, eks).await?)),
                },
            }),
        };
        let password = hex::encode(rand::random::<[u8; 32]>());
        let (profiles, secret_files) = Default::default();
        let is_secret = |name: &str| {
            is_credential(name) || SECRET_WORDS.iter().any(|word| name.to_uppercase().contains(word))
        };
        let of_host = settings.host.variables.iter().filter(|(name, _)| is_secret(name));
        let (token_files, host_secrets) =
            (bundle.token_files.clone(), of_host.map(|(_, value)| value.clone()).collect());
        Ok(Self { aws, profiles, secret_files, cluster, token_files, host_secrets, password })
    }

    /// What no log may show.
    pub(crate) fn secrets(&self) -> Vec<String> {
        let eks = match &self.cluster {
            Some(Cluster { tokens: Some(Maker::Eks(tokens)), .. }) => Some(tokens),
            _ => None,
        };
        let all = self.aws.iter().map(|aws| aws.sessions.keys()).chain(eks.map(EksTokens::keys));
        let all = all.chain(self.profiles.iter().map(|profile| profile.sessions.keys()));
        all.flat_map(|keys| words(&keys).into_iter().flatten().map(str::to_owned).collect::<Vec<_>>())
            .chain([self.password.clone()])
            .chain(self.host_secrets.iter().cloned())
            .collect()
    }

    /// The keys of a named profile, or else those of the workspace's AWS account.
    pub(crate) fn aws_keys(&self, profile: Option<&str>) -> Option<AwsKeys> {
        let named =
            self.profiles.iter().find(|one| Some(one.name.as_str()) == profile).map(|one| &one.sessions);
        named.or(self.aws.as_ref().map(|aws| &aws.sessions)).map(AwsSessions::keys)
    }

    /// Whether a cloud account's tokens replace the kubeconfig's exec plugin.
    pub(crate) fn has_cluster_tokens(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.tokens.is_some())
    }

    /// From now on, calls get a session of Terragrunt's `iam_role` in place of the AWS account's keys.
    pub(crate) async fn assume(&self, session: &Session, role: &Role) -> Result<(), StepError> {
        let aws = self.aws.as_ref().ok_or_else(|| {
            StepError::Permanent(format!(
                "the unit sets iam_role; link an AWS account that may assume {}",
                role.arn
            ))
        })?;
        aws.sessions.chain(role, session).await?;
        // Such a session lasts an hour at most.
        let is_renewed =
            session.bundle.phase == RunPhase::Apply && !aws_sessions::is_renewal_off(&session.bundle);
        aws.is_served.store(is_renewed, Ordering::Relaxed);
        Ok(())
    }

    /// Lays out what one call needs.
    pub(crate) async fn open(&self, session: &Session) -> Result<Opened, StepError> {
        let mut environment = environment::of_host(session);
        if self.aws.is_some() || !session.settings.host.has_identity {
            // Without it a provider that has no credentials takes those of the machine that it runs on.
            environment.push(("AWS_EC2_METADATA_DISABLED".into(), "true".into()));
        }
        let _secret_files = self.secret_files.write(session.isolation)?;
        let mut opened =
            Opened { environment, renewals: Vec::new(), server: None, _directory: None, _secret_files };
        let mut sources = Sources::default();
        if let Some(aws) = &self.aws {
            opened.environment.extend(aws.environment(self.has_keys_in_environment(session)));
            if aws.is_served() {
                opened.renewals.push(aws.sessions.keep_renewed(session).await);
                sources.aws = Some(aws.sessions.clone());
            }
        }
        self.write_files(session, &mut opened, &mut sources).await?;
        if !sources.is_empty() {
            let server = CredentialServer::start(sources, self.password.clone()).await;
            opened.server =
                Some(server.map_err(StepError::machine("failed to start the credential server"))?);
        }
        Ok(opened)
    }

    /// AWS provider 3 and the S3 backend before Terraform 1.6 prefer keys in the environment to a `profile`, and would use
    /// the wrong account. So with further accounts, the workspace's own is the `default` profile.
    fn has_keys_in_environment(&self, session: &Session) -> bool {
        self.profiles.is_empty() || aws_sessions::is_renewal_off(&session.bundle)
    }

    /// The shared credentials file; empty if there is no profile.
    async fn profile_file(
        &self,
        session: &Session,
        directory: &Path,
        opened: &mut Opened,
    ) -> Result<String, StepError> {
        let mut sections = BTreeMap::new();
        if let Some(aws) = &self.aws {
            let default = (!self.has_keys_in_environment(session)).then_some("default");
            for name in aws.profile.as_deref().into_iter().chain(default) {
                sections.insert(name, aws.profile_file(name));
            }
        }
        for (number, profile) in self.profiles.iter().enumerate() {
            // It is the workspace's own account, whose session may be that of a Terragrunt `iam_role`.
            if profile.name == "default" && sections.contains_key("default") {
                continue;
            }
            let (section, renewal) = profile.open(session, &directory.join(format!("aws-{number}"))).await?;
            sections.insert(profile.name.as_str(), section);
            opened.renewals.extend(renewal);
        }
        Ok(sections.into_values().collect())
    }

    async fn write_files(
        &self,
        session: &Session,
        opened: &mut Opened,
        sources: &mut Sources,
    ) -> Result<(), StepError> {
        let has_profiles =
            !self.profiles.is_empty() || self.aws.as_ref().is_some_and(|aws| aws.profile.is_some());
        let token_variables = &session.bundle.token_variables;
        if !has_profiles
            && self.cluster.is_none()
            && self.token_files.is_empty()
            && token_variables.is_empty()
        {
            return Ok(());
        }
        let (given, isolation) = (&session.layout.given, session.isolation);
        let failed = || StepError::machine("failed to write the credential files");
        let directory = tempfile::Builder::new().prefix("credentials-").tempdir_in(given).map_err(failed())?;
        isolation.share(directory.path()).map_err(failed())?;
        let mut files = Vec::new();
        if has_profiles {
            files.push((PROFILE_VARIABLES, self.profile_file(session, directory.path(), opened).await?));
        }
        for (number, file) in self.token_files.iter().enumerate() {
            let path = directory.path().join(format!("token-{number}"));
            opened.environment.push(token_variable(file, &path));
            let maker = Maker::Issuer(session.callback.clone(), file.wanted().into());
            let (renewal, latest) = keep(session, maker, path).await?;
            opened.renewals.push(renewal);
            if matches!(file, TokenFile::Azure) {
                sources.azure = Some(latest);
            }
        }
        for (number, name) in token_variables.iter().enumerate() {
            Box::pin(add_identity_token(
                session,
                name,
                directory.path().join(format!("identity-{number}")),
                opened,
            ))
            .await?;
        }
        if let Some(cluster) = &self.cluster {
            let path = directory.path().join("cluster-token");
            files.push((KUBECONFIG_VARIABLES, cluster.kubeconfig(&path)?));
            if let Some(maker) = &cluster.tokens {
                opened.renewals.push(keep(session, maker.clone(), path).await?.0);
            }
        }
        for (number, (names, content)) in files.into_iter().enumerate() {
            let path = directory.path().join(number.to_string());
            std::fs::write(&path, content).map_err(failed())?;
            isolation.share(&path).map_err(failed())?;
            if names == PROFILE_VARIABLES && !self.profiles.is_empty() {
                aws_profiles::set_current_file(&session.layout, &path).map_err(failed())?;
            }
            opened
                .environment
                .extend(names.iter().map(|name| ((*name).into(), path.clone().into_os_string())));
        }
        opened._directory = Some(directory);
        Ok(())
    }
}

/// Sets the variable to a token, or to the path of a file whose token is renewed.
async fn add_identity_token(
    session: &Session,
    name: &str,
    path: PathBuf,
    opened: &mut Opened,
) -> Result<(), StepError> {
    environment::check_token_variable(&session.bundle, name)?;
    let request = IdentityTokenRequest { variable: Some(name.to_owned()), ..IdentityTokenRequest::default() };
    if request.is_renewed() {
        opened.environment.push((name.into(), path.clone().into()));
        opened.renewals.push(keep(session, Maker::Issuer(session.callback.clone(), request), path).await?.0);
    } else {
        let token = identity_tokens::fetch(&session.callback, request).await?.token;
        session.secrets.add([token.as_str()]);
        opened.environment.push((name.into(), token.into()));
    }
    Ok(())
}

async fn keep(
    session: &Session,
    maker: Maker,
    path: PathBuf,
) -> Result<(Renewal, watch::Receiver<String>), StepError> {
    let (secrets, isolation) = (Arc::clone(&session.secrets), session.isolation);
    token_files::keep(token_files::TokenFile { maker, secrets, isolation, path }).await
}

/// What leads a cloud's libraries to the token in a file.
fn token_variable(file: &TokenFile, path: &Path) -> (OsString, OsString) {
    match file {
        // For scripts. Providers would prefer `ARM_OIDC_TOKEN_FILE_PATH` to the credential server, and read it only once.
        TokenFile::Azure => ("AZURE_FEDERATED_TOKEN_FILE".into(), path.into()),
        TokenFile::Gcp { workload_identity_provider, client_email } => {
            let account = json!({
                "type": "external_account",
                "universe_domain": "googleapis.com",
                "audience": format!("//iam.googleapis.com/{workload_identity_provider}"),
                "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
                "token_url": "https://sts.googleapis.com/v1/token",
                "service_account_impersonation_url": format!(
                    "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/{client_email}:generateAccessToken"
                ),
                "credential_source": { "file": path },
            });
            ("GOOGLE_CREDENTIALS".into(), account.to_string().into())
        }
    }
}

/// The key's id as well: nobody needs it in a log, and the API shows it to nobody either.
pub(crate) fn words(keys: &AwsKeys) -> [Option<&str>; 3] {
    [Some(&keys.access_key_id), Some(&keys.secret_access_key), keys.session_token.as_deref()]
}

impl Aws {
    fn is_served(&self) -> bool {
        self.is_served.load(Ordering::Relaxed)
    }

    fn environment(&self, has_keys: bool) -> Vec<(OsString, OsString)> {
        let keys = self.sessions.keys();
        let mut all =
            vec![("AWS_REGION", self.region.as_str()), ("AWS_DEFAULT_REGION", self.region.as_str())];
        if has_keys && !self.is_served() {
            all.push(("AWS_ACCESS_KEY_ID", keys.access_key_id.as_str()));
            all.push(("AWS_SECRET_ACCESS_KEY", keys.secret_access_key.as_str()));
            all.extend(keys.session_token.as_deref().map(|token| ("AWS_SESSION_TOKEN", token)));
        }
        all.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// For configurations that name a profile: SDKs then ignore the keys in the environment.
    fn profile_file(&self, profile: &str) -> String {
        if self.is_served() {
            // The profile must exist. Without keys in it, SDKs continue to the container credentials.
            return format!("[{profile}]\nregion = {}\n", self.region);
        }
        format!("[{profile}]\n{}", aws_profiles::key_lines(&self.sessions.keys()))
    }
}

impl Cluster {
    /// With the token in a file beside it: its clients read it again every minute, and a token can expire before the
    /// command ends.
    fn kubeconfig(&self, token: &Path) -> Result<String, StepError> {
        if self.tokens.is_none() {
            return Ok(self.kubeconfig.clone());
        }
        let mut kubeconfig: Value = serde_json::from_str(&self.kubeconfig)
            .map_err(|_| StepError::Permanent("the cluster's kubeconfig is malformed".into()))?;
        kubeconfig["users"][0]["user"] = json!({ "tokenFile": token });
        Ok(kubeconfig.to_string())
    }
}

/// The keys that the child gets. Our own role's never go there, nor what lets us assume the account's.
pub(crate) async fn keys(
    settings: &Settings,
    callback: &Callback,
    aws: &AwsCredentials,
    wanted: impl Into<IdentityTokenRequest>,
) -> Result<AwsKeys, StepError> {
    let Some(role) = &aws.role else {
        return aws.keys.clone().ok_or_else(|| {
            StepError::Permanent("the AWS account has no access keys or role; register it again".into())
        });
    };
    let deadline = Instant::now() + PATIENCE;
    let sts = Sts::new(&aws.sts_region, settings.sts_endpoint.as_deref())
        .map_err(|error| StepError::Permanent(format!("PLUMBLINE_STS_ENDPOINT {error}")))?;
    if aws.web_identity {
        // The child never sees the token: with it, it could have a session without the account's session policy.
        let token = identity_tokens::fetch(callback, wanted).await?.token;
        return assumed(&sts, &Asking::Token(&token), role, deadline).await;
    }
    let (own, of_host);
    let asking = match (&aws.keys, &settings.task_role) {
        (Some(keys), _) => keys,
        (None, Some(task_role)) => {
            own = identity::credentials(task_role, deadline).await?;
            own.keys()
        }
        (None, None) if settings.host.has_identity => {
            of_host = Box::pin(host_identity::aws_keys(&settings.host, &sts)).await.map_err(|why| {
                StepError::Transient(format!("failed to get the host's AWS credentials: {why}"))
            })?;
            &of_host
        }
        (None, None) => {
            return Err(StepError::Permanent(format!(
                "failed to assume {}: the AWS account has no access keys and the executor has no task role; on an \
                 agent, PLUMBLINE_HOST_IDENTITY=on uses the host's role",
                role.role_arn
            )));
        }
    };
    assumed(&sts, &Asking::Keys(asking), role, deadline).await
}

/// What proves to AWS that we may have a role.
enum Asking<'a> {
    /// A token of the installation's own issuer.
    Token(&'a str),
    /// Other keys.
    Keys(&'a AwsKeys),
}

/// Asks until AWS has said yes or no.
async fn assumed(
    sts: &Sts,
    asking: &Asking<'_>,
    role: &AwsRole,
    deadline: Instant,
) -> Result<AwsKeys, StepError> {
    let mut pauses = Pauses::up_to(RETRY_PAUSE_MAX);
    loop {
        let answer = match asking {
            Asking::Token(token) => sts.assume_with_token(token, role).await,
            Asking::Keys(keys) => sts.assume(keys, Utc::now(), role).await,
        };
        match answer {
            Ok(session) => return Ok(session.keys),
            Err(StsError::Refused(why)) => {
                return Err(StepError::Permanent(format!("failed to assume {}: {why}", role.role_arn)));
            }
            Err(StsError::Unavailable(why)) if pauses.would_pass(deadline) => {
                return Err(StepError::Transient(format!("failed to assume {}: {why}", role.role_arn)));
            }
            Err(StsError::Unavailable(why)) => tracing::warn!(why, "failed to assume the role; retrying"),
        }
        pauses.pause().await;
    }
}
