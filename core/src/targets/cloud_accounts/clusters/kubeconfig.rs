//! Reading a kubeconfig strictly, and writing it anew with nothing in it but its current context.
//!
//! Whatever is kept was looked at: `kubectl` and the providers read what we wrote, not what somebody sent. A kubeconfig can
//! name files to read, programs to run and proxies to go through; of these only known plugins are left.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use url::Url;

use super::auth_provider::AuthProvider;
use super::exec_plugin::ExecPlugin;
use crate::formats::yaml::{self, Dialect, Node, YamlError};
use crate::platform::secrets::SecretText;
use crate::targets::cloud_accounts::rules::refuse;
use crate::targets::cloud_accounts::tasks::{ClusterTrial, WayIn};
use crate::targets::workspaces::InvalidField;

const FIELD: &str = "kubeconfig";
const BYTES_MAX: usize = 128 << 10;
const URL_BYTES_MAX: usize = 2048;
const TEXT_CHARS_MAX: usize = 16 << 10;
/// What may not stand there, and why: the names that people will meet.
const REFUSED: [(&str, &str); 5] = [
    ("certificate-authority", "refers to a local file; use certificate-authority-data"),
    ("client-certificate", "refers to a local file; use client-certificate-data"),
    ("client-key", "refers to a local file; use client-key-data"),
    ("tokenFile", "refers to a local file; use token"),
    ("proxy-url", "is not allowed"),
];

/// A kubeconfig with one context.
#[derive(Clone, PartialEq)]
pub struct Kubeconfig(File);

impl std::fmt::Debug for Kubeconfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Kubeconfig(..)")
    }
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File<S = NamedServer, U = NamedUser, C = NamedContext> {
    #[serde(rename = "apiVersion")]
    api_version: String,
    kind: String,
    #[serde(default, skip_serializing)]
    preferences: Option<IgnoredAny>,
    #[serde(default, skip_serializing)]
    extensions: Option<IgnoredAny>,
    clusters: Vec<S>,
    users: Vec<U>,
    contexts: Vec<C>,
    #[serde(rename = "current-context")]
    current_context: String,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedServer {
    name: String,
    cluster: Server,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct Server {
    server: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    certificate_authority_data: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    insecure_skip_tls_verify: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tls_server_name: Option<String>,
    #[serde(default, skip_serializing)]
    disable_compression: Option<IgnoredAny>,
    #[serde(default, skip_serializing)]
    extensions: Option<IgnoredAny>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedUser {
    name: String,
    user: User,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct User {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    client_certificate_data: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    client_key_data: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    token: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    username: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    password: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    exec: Option<ExecPlugin>,
    /// Converted to `exec` when the kubeconfig is parsed.
    #[serde(default, skip_serializing)]
    auth_provider: Option<AuthProvider>,
    #[serde(default, skip_serializing)]
    extensions: Option<IgnoredAny>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedContext {
    name: String,
    context: Context,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Context {
    cluster: String,
    user: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
    #[serde(default, skip_serializing)]
    extensions: Option<IgnoredAny>,
}

impl Kubeconfig {
    /// Reads and checks the current context with its cluster and user. Other entries are dropped unread.
    pub fn parse(text: &str, allow_insecure_tls: bool) -> Result<Self, InvalidField> {
        if text.len() > BYTES_MAX {
            return refuse(FIELD, "must be at most 128 KiB");
        }
        let root = yaml::parse(text.as_bytes(), Dialect::Strict)
            .map_err(|error| InvalidField::new(FIELD, error.to_string()))?;
        let outline: File<IgnoredAny, IgnoredAny, IgnoredAny> = root.read().map_err(|error| {
            malformed("must have apiVersion, kind, clusters, users, contexts and current-context", &error)
        })?;
        let (_, context): (_, NamedContext) = entry(&root, "context", &outline.current_context)?;
        let (cluster_at, cluster): (_, NamedServer) = entry(&root, "cluster", &context.context.cluster)?;
        let (user_at, mut user): (_, NamedUser) = entry(&root, "user", &context.context.user)?;
        if let Some(provider) = user.user.auth_provider.take().filter(|_| user.user.exec.is_none()) {
            let refused =
                |why| InvalidField::new(FIELD, format!("users[{user_at}].user.auth-provider: {why}"));
            user.user.exec = Some(provider.into_plugin().map_err(refused)?);
        }
        let file = File {
            api_version: outline.api_version,
            kind: outline.kind,
            preferences: None,
            extensions: None,
            clusters: vec![cluster],
            users: vec![user],
            contexts: vec![context],
            current_context: outline.current_context,
        };
        file.check(allow_insecure_tls, cluster_at, user_at)?;
        Ok(Self(file))
    }

    /// Reads what was kept.
    pub(crate) fn from_kept(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok().map(Self)
    }

    /// What a tool reads: JSON, which is YAML.
    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string(&self.0).expect("plain strings are JSON")
    }

    /// The API server.
    pub fn server_url(&self) -> &str {
        self.0.clusters.first().map_or("", |one| &one.cluster.server)
    }

    /// The base64 text of each certificate that the server is verified with. `None` if there is none.
    pub(super) fn authorities(&self) -> Option<Vec<String>> {
        let server = &self.0.clusters.first()?.cluster;
        let text = String::from_utf8(pem(server.certificate_authority_data.as_deref()?)).ok()?;
        let blocks = text.split("-----BEGIN CERTIFICATE-----").skip(1);
        let all: Vec<String> = blocks
            .filter_map(|block| Some(block.split_once('-')?.0.replace(char::is_whitespace, "")))
            .collect();
        (!all.is_empty() && !server.insecure_skip_tls_verify).then_some(all)
    }

    /// The static token, if that is the way in.
    pub fn token(&self) -> Option<&str> {
        self.0.users.first().and_then(|one| one.user.token.as_deref())
    }

    /// The name of the EKS cluster, if a plugin of AWS would only ask for its token.
    pub(crate) fn eks_cluster_name(&self) -> Option<&str> {
        self.0.users.first().and_then(|one| one.user.exec.as_ref()).and_then(ExecPlugin::eks_cluster_name)
    }

    /// Everything in it that no log may show.
    pub fn secrets(&self) -> Vec<&str> {
        let users = self.0.users.iter().map(|one| &one.user);
        users
            .flat_map(|user| [&user.token, &user.password, &user.client_key_data])
            .flatten()
            .map(String::as_str)
            .collect()
    }

    /// How its user gets in without a program; why a test cannot, otherwise.
    pub(in crate::targets::cloud_accounts) fn way_in(&self) -> Result<WayIn, &'static str> {
        let user = &self.0.users.first().ok_or("the kubeconfig has no user")?.user;
        if let Some(token) = &user.token {
            return Ok(WayIn::Header(SecretText::new(format!("Bearer {token}"))));
        }
        if let (Some(certificate), Some(key)) = (&user.client_certificate_data, &user.client_key_data) {
            let both = [pem(certificate), b"\n".to_vec(), pem(key)].concat();
            let both = String::from_utf8(both).map_err(|_| "the client certificate or key is not PEM")?;
            return Ok(WayIn::Certificate(SecretText::new(both)));
        }
        if let (Some(name), Some(password)) = (&user.username, &user.password) {
            let both = STANDARD.encode(format!("{name}:{password}"));
            return Ok(WayIn::Header(SecretText::new(format!("Basic {both}"))));
        }
        if user.exec.is_some() {
            return Err(
                "exec plugins cannot be tested; start a run or, for EKS, link the cluster's AWS account",
            );
        }
        Err("the kubeconfig user has no token, certificate or password")
    }

    /// What a test has to know beside that.
    pub(in crate::targets::cloud_accounts) fn trial(
        &self,
        way_in: WayIn,
        default_namespace: &str,
    ) -> ClusterTrial {
        let server = self.0.clusters.first().map(|one| &one.cluster);
        ClusterTrial {
            server_url: self.server_url().to_owned(),
            context: self.0.current_context.clone(),
            authorities: server.and_then(|one| one.certificate_authority_data.as_deref()).map(pem),
            is_unchecked: server.is_some_and(|one| one.insecure_skip_tls_verify),
            server_name: server.and_then(|one| one.tls_server_name.clone()),
            way_in,
            default_namespace: default_namespace.to_owned(),
        }
    }

    /// Refuses what was kept, if today's settings do not allow it.
    pub(crate) fn check_again(&self, allow_insecure_tls: bool) -> Result<(), InvalidField> {
        self.0.check(allow_insecure_tls, 0, 0)
    }
}

impl File {
    /// The indexes locate the cluster and the user in the submitted file, for error messages.
    fn check(&self, allow_insecure_tls: bool, cluster_at: usize, user_at: usize) -> Result<(), InvalidField> {
        if (self.api_version.as_str(), self.kind.as_str()) != ("v1", "Config") {
            return refuse(FIELD, "apiVersion must be v1, and kind must be Config");
        }
        let contexts = self.contexts.iter().map(|one| &one.context);
        let names = contexts
            .flat_map(|one| [Some(&one.cluster), Some(&one.user), one.namespace.as_ref()])
            .flatten()
            .chain(self.contexts.iter().map(|one| &one.name))
            .chain(self.clusters.iter().map(|one| &one.name))
            .chain(self.users.iter().map(|one| &one.name))
            .chain([&self.current_context]);
        for name in names {
            if let Err(why) = check_text("names", Some(name)) {
                return refuse(FIELD, why);
            }
        }
        for NamedServer { cluster, .. } in &self.clusters {
            if let Err(why) = cluster.check(allow_insecure_tls) {
                return refuse(FIELD, format!("clusters[{cluster_at}].cluster.{why}"));
            }
        }
        for NamedUser { user, .. } in &self.users {
            if let Err(why) = user.check() {
                return refuse(FIELD, format!("users[{user_at}].user.{why}"));
            }
        }
        Ok(())
    }
}

/// Reads the context, cluster or user of that name, and returns it with its index.
fn entry<T: DeserializeOwned>(root: &Node, kind: &str, name: &str) -> Result<(usize, T), InvalidField> {
    let entries = root.get(&format!("{kind}s")).map(Node::items).unwrap_or_default();
    let mut named =
        entries.iter().enumerate().filter(|(_, entry)| entry.get("name").and_then(Node::text) == Some(name));
    // Of two entries with one name, some tools use the first and others the last.
    let (Some((at, entry)), None) = (named.next(), named.next()) else {
        return refuse(FIELD, format!("current-context: must match exactly one {kind}"));
    };
    let fields = entry.get(kind);
    if let Some((key, why)) = REFUSED.iter().find(|(key, _)| fields.is_some_and(|one| one.get(key).is_some()))
    {
        return refuse(FIELD, format!("{kind}s[{at}].{kind}.{key}: {why}"));
    }
    let rule = format!("{kind}s[{at}] must have the required fields of a {kind}");
    Ok((at, entry.read().map_err(|error| malformed(&rule, &error))?))
}

/// Gives only the line of the error: an unknown key may be a misplaced secret.
fn malformed(rule: &str, error: &YamlError) -> InvalidField {
    let line = error.line().map(|line| format!(" (line {line})")).unwrap_or_default();
    InvalidField::new(FIELD, format!("{rule}, and no unknown fields{line}"))
}

impl Server {
    fn check(&self, allow_insecure_tls: bool) -> Result<(), String> {
        let url = Url::parse(&self.server).ok().filter(|url| {
            url.scheme() == "https"
                && url.host_str().is_some()
                && url.username().is_empty()
                && url.password().is_none()
                && url.query().is_none()
                && url.fragment().is_none()
        });
        // The parser of addresses passes over what stands in none: what is kept must be what was looked at.
        let is_written_so =
            self.server.bytes().all(|b| b.is_ascii_graphic()) && self.server.len() <= URL_BYTES_MAX;
        if url.is_none() || !is_written_so {
            return Err("server: must be an https:// URL without credentials, query or fragment".into());
        }
        if self.insecure_skip_tls_verify && !allow_insecure_tls {
            return Err("insecure-skip-tls-verify: requires allow_insecure_tls on the cluster".into());
        }
        check_base64("certificate-authority-data", self.certificate_authority_data.as_deref())?;
        check_text("tls-server-name", self.tls_server_name.as_deref())
    }
}

impl User {
    fn check(&self) -> Result<(), String> {
        check_base64("client-certificate-data", self.client_certificate_data.as_deref())?;
        check_base64("client-key-data", self.client_key_data.as_deref())?;
        check_text("token", self.token.as_deref())?;
        check_text("username", self.username.as_deref())?;
        check_text("password", self.password.as_deref())?;
        self.exec.as_ref().map_or(Ok(()), |exec| exec.check().map_err(|why| format!("exec.{why}")))
    }
}

/// What stands in a field that was checked.
fn pem(data: &str) -> Vec<u8> {
    let plain: String = data.split_whitespace().collect();
    STANDARD.decode(plain).unwrap_or_default()
}

fn check_base64(name: &str, data: Option<&str>) -> Result<(), String> {
    // Tools that wrap lines leave breaks in it.
    let plain: String = data.unwrap_or_default().split_whitespace().collect();
    if STANDARD.decode(plain).is_ok() { Ok(()) } else { Err(format!("{name}: must be base64")) }
}

fn check_text(name: &str, text: Option<&str>) -> Result<(), String> {
    let is_fine = |text: &str| text.len() <= TEXT_CHARS_MAX && !text.chars().any(char::is_control);
    if text.is_none_or(is_fine) { Ok(()) } else { Err(format!("{name}: must be one line of at most 16 KiB")) }
}
