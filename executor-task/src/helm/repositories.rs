//! Where charts are fetched from, and what lets `helm` in there.
//!
//! The logins lie in files that only the fetching calls are pointed to, and go with this value. `helm` sends them to the
//! repository's own host and its subdomains: neither to where its index points nor to where it redirects.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_formats::protocol::{ChartLogin, ChartLogins, ChartLoginsRequest};
use serde_json::{Value, json};
use tempfile::TempDir;
use url::Url;

use crate::error::StepError;
use crate::session::Session;

/// The repositories of one chart, until they are dropped.
pub(super) struct Repositories {
    directory: TempDir,
}

impl Repositories {
    /// Asks for logins and lays out what `helm` reads. `addresses` may name files and nothing, too: those need neither.
    pub(super) async fn open(session: &Session, mut addresses: Vec<String>) -> Result<Self, StepError> {
        addresses.retain(|address| is_http(address) || address.starts_with("oci://"));
        addresses.sort_unstable();
        addresses.dedup();
        let ChartLogins { logins } = if addresses.is_empty() {
            ChartLogins::default()
        } else {
            let request = ChartLoginsRequest { repositories: addresses.clone() };
            session.callback.post("chart-logins", &request).await?
        };
        Self::with(session, &addresses, &logins)
    }

    /// The same with logins that are known already.
    pub(super) fn with(
        session: &Session,
        addresses: &[String],
        logins: &[ChartLogin],
    ) -> Result<Self, StepError> {
        let basic: Vec<String> = logins.iter().map(basic).collect();
        session.secrets.add(logins.iter().map(|login| login.password.as_str()));
        session.secrets.add(basic.iter().map(String::as_str));
        lay_out(session, addresses, logins).map_err(StepError::machine("failed to write Helm's config"))
    }

    /// For the calls that fetch.
    pub(super) fn environment(&self) -> [(OsString, OsString); 2] {
        [("HELM_REPOSITORY_CONFIG", REPOSITORIES), ("HELM_REGISTRY_CONFIG", REGISTRIES)]
            .map(|(variable, file)| (variable.into(), self.path(file).into()))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }
}

/// What `helm` calls the first repository.
pub(super) const FIRST: &str = "0";
const REPOSITORIES: &str = "repositories.yaml";
const REGISTRIES: &str = "registries.json";

fn lay_out(session: &Session, addresses: &[String], logins: &[ChartLogin]) -> std::io::Result<Repositories> {
    let directory = tempfile::Builder::new().prefix("charts-").tempdir_in(&session.layout.given)?;
    let repositories = Repositories { directory };
    std::fs::write(repositories.path(REPOSITORIES), of_http(addresses, logins).to_string())?;
    std::fs::write(repositories.path(REGISTRIES), of_oci(logins).to_string())?;
    session.isolation.share(repositories.directory.path())?;
    for name in [REPOSITORIES, REGISTRIES] {
        session.isolation.share(&repositories.path(name))?;
    }
    Ok(repositories)
}

fn is_http(address: &str) -> bool {
    address.starts_with("http://") || address.starts_with("https://")
}

/// `helm` takes a lock of dependencies for granted only from repositories that it knows.
fn of_http(addresses: &[String], logins: &[ChartLogin]) -> Value {
    let known = addresses.iter().filter(|address| is_http(address)).enumerate().map(|(number, address)| {
        let mut entry = json!({ "name": number.to_string(), "url": address });
        if let Some(login) = logins.iter().find(|login| login.repository == *address) {
            entry["username"] = json!(login.username);
            entry["password"] = json!(login.password);
        }
        entry
    });
    json!({ "apiVersion": "", "repositories": known.collect::<Vec<_>>() })
}

/// As `helm registry login` would leave it: one login for each host.
fn of_oci(logins: &[ChartLogin]) -> Value {
    let hosts: BTreeMap<String, Value> = logins
        .iter()
        .filter_map(|login| {
            let url = Url::parse(&login.repository).ok().filter(|url| url.scheme() == "oci")?;
            let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
            Some((format!("{}{port}", url.host_str()?), json!({ "auth": basic(login) })))
        })
        .collect();
    json!({ "auths": hosts })
}

fn basic(login: &ChartLogin) -> String {
    STANDARD.encode(format!("{}:{}", login.username, login.password))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_repository_has_its_own_login_and_others_have_none() {
        let login = |repository: &str| ChartLogin {
            repository: repository.into(),
            username: "u".into(),
            password: "p".into(),
        };
        let addresses =
            ["http://a.example/x", "https://b.example", "oci://c.example:5000/charts/web"].map(String::from);
        let logins = [login(&addresses[1]), login(&addresses[2])];
        assert_eq!(
            of_http(&addresses, &logins)["repositories"],
            json!([{ "name": "0", "url": "http://a.example/x" },
                   { "name": "1", "url": "https://b.example", "username": "u", "password": "p" }])
        );
        assert_eq!(of_oci(&logins), json!({ "auths": { "c.example:5000": { "auth": "dTpw" } } }));
    }
}
