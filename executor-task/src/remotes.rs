//! Addresses of repositories: three protocols, and directories below one root.

use std::path::Path;

use plumbline_formats::protocol::Source;
use url::Url;

use crate::error::StepError;

/// Where git fetches from.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Remote {
    pub(crate) url: String,
    pub(crate) protocol: &'static str,
    /// Who may ask for the credential.
    pub(crate) host: Option<String>,
}

/// Reads the address of a source. Local paths must lie below the root.
pub(crate) fn remote(source: &Source, local_root: Option<&Path>) -> Result<Remote, StepError> {
    let refuse = |why: &str| Err(StepError::Permanent(format!("the repository URL {why}")));
    let address = source.repo_url.as_str();
    if address.starts_with('/') || address.starts_with("file://") {
        return local(Path::new(address.strip_prefix("file://").unwrap_or(address)), local_root);
    }
    // `git@host:path`, as forges print it.
    let url = match (Url::parse(address), address.split_once(':')) {
        (Ok(url), _) if url.has_host() => url,
        (_, Some((host, path))) if !host.is_empty() && !host.contains('/') && !host.starts_with('-') => {
            match Url::parse(&format!("ssh://{host}/{}", path.trim_start_matches('/'))) {
                Ok(url) if !path.starts_with(':') => url,
                Ok(_) | Err(_) => return refuse("is not valid"),
            }
        }
        _ => return refuse("is not valid"),
    };
    let protocol = match url.scheme() {
        "http" => "http",
        "https" => "https",
        "ssh" => "ssh",
        _ => return refuse("must be http, https or ssh"),
    };
    if url.password().is_some() {
        return refuse("must not contain a password; store a Git credential instead");
    }
    let host = url.host_str().map(|host| match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    });
    Ok(Remote { url: url.to_string(), protocol, host })
}

fn local(path: &Path, root: Option<&Path>) -> Result<Remote, StepError> {
    let refuse = |why: &str| StepError::Permanent(format!("the local repository {why}"));
    let root = root.ok_or_else(|| refuse("cannot be used: local repositories are disabled"))?;
    let root = root.canonicalize().map_err(|_| refuse("root directory does not exist"))?;
    let path = path.canonicalize().map_err(|_| refuse("does not exist"))?;
    if !path.starts_with(&root) {
        return Err(refuse("is outside the allowed root directory"));
    }
    let url = Url::from_file_path(&path).map_err(|()| refuse("has an unusable path"))?;
    Ok(Remote { url: url.to_string(), protocol: "file", host: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(repo_url: &str) -> Source {
        Source {
            repo_url: repo_url.into(),
            branch: "main".into(),
            commit: None,
            working_dir: ".".into(),
            credentials: Vec::new(),
            allow_private_addresses: false,
            private_networks: Default::default(),
        }
    }

    #[test]
    fn only_three_protocols_pass() {
        for good in ["https://h/x.git", "http://h:8080/x", "ssh://git@h/x", "git@h:org/x.git"] {
            assert!(remote(&source(good), None).is_ok(), "{good}");
        }
        for bad in [
            "ext::sh -c x",
            "git://h/x",
            "-oProxyCommand=x",
            "file:///etc",
            "/etc",
            "https://u:p@h/x",
            "",
            "x",
        ] {
            assert!(remote(&source(bad), None).is_err(), "{bad}");
        }
    }

    #[test]
    fn local_repositories_stay_below_their_root() {
        let root = tempfile::tempdir().unwrap();
        let outside = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("repo")).unwrap();
        std::os::unix::fs::symlink(outside.path(), root.path().join("link")).unwrap();
        let at =
            |path: &str| remote(&source(&format!("{}/{path}", root.path().display())), Some(root.path()));
        assert!(at("repo").is_ok());
        assert!(at("link").is_err());
        assert!(at("repo/../..").is_err());
        assert!(at("absent").is_err());
    }
}
