//! Settings from a directory of files or a Secrets Manager secret, which override the environment.

use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::text_files;
use plumbline_core::platform::secrets::SecretText;
use plumbline_secrets_manager::{Entries, SecretError, SecretsManager};

use crate::environment::{Environment, SettingError};

const SECRET_ARN: &str = "PLUMBLINE_SECRET_ARN";
const SECRETS_DIR: &str = "PLUMBLINE_SECRETS_DIR";

/// Settings that libraries and launchers read directly from the process, so a secret cannot set them. `*` ends a prefix.
const PROCESS_ONLY: [&str; 17] = [
    SECRET_ARN,
    SECRETS_DIR,
    "AWS_*",
    "OTEL_*",
    "SSL_CERT_*",
    "GIT_SSL_CAINFO",
    "PLUMBLINE_LOG",
    "PLUMBLINE_LISTEN",
    "PLUMBLINE_LAUNCHER*",
    "PLUMBLINE_DOCKER_*",
    "PLUMBLINE_KUBERNETES_*",
    "PLUMBLINE_ECS_*",
    "PLUMBLINE_EXECUTOR_PROGRAM",
    "PLUMBLINE_EXECUTOR_DIRECTORY",
    "PLUMBLINE_EXECUTOR_PROFILES",
    "PLUMBLINE_OUTBOUND_FUNCTION",
    "PLUMBLINE_TOOL_*",
];

impl Environment {
    /// This process's variables, overridden by the files in `PLUMBLINE_SECRETS_DIR` and then by the entries of the secret
    /// `PLUMBLINE_SECRET_ARN`.
    pub async fn load() -> anyhow::Result<Self> {
        let mut environment = Self::of_process();
        if let Some(directory) = environment.find(SECRETS_DIR) {
            let entries = read_directory(Path::new(directory))?;
            environment = overlay(environment, entries)?;
        }
        let Some(arn) = environment.find(SECRET_ARN) else { return Ok(environment) };
        let read = async { secrets_manager(&environment).await?.find(arn).await };
        let entries = Box::pin(read)
            .await
            .with_context(|| format!("cannot read the secret in {SECRET_ARN}"))?
            .ok_or_else(|| {
                SettingError::wrong(SECRET_ARN, "the secret does not exist or has no value yet")
            })?;
        Ok(overlay(environment, entries)?)
    }
}

/// A Secrets Manager client with this process's region and credentials.
pub async fn secrets_manager(environment: &Environment) -> Result<SecretsManager, SecretError> {
    SecretsManager::from_environment(environment.find("AWS_ENDPOINT_URL_SECRETS_MANAGER")).await
}

/// One entry per file. Hidden names are the bookkeeping of a Kubernetes volume.
fn read_directory(directory: &Path) -> Result<Entries, SettingError> {
    let unreadable = |error| SettingError::wrong(SECRETS_DIR, format!("cannot read the directory: {error}"));
    let mut entries = Entries::new();
    for entry in std::fs::read_dir(directory).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || entry.path().is_dir() {
            continue;
        }
        let unreadable =
            |why: String| SettingError::wrong(SECRETS_DIR, format!("cannot read the file {name}: {why}"));
        let bytes = std::fs::read(entry.path()).map_err(|error| unreadable(error.to_string()))?;
        let text = text_files::decode(&bytes).map_err(|error| unreadable(error.to_string()))?;
        entries.insert(name, SecretText::new(text.trim_end_matches('\n')));
    }
    Ok(entries)
}

/// Rejects entries that would be silently ignored.
fn overlay(mut environment: Environment, entries: Entries) -> Result<Environment, SettingError> {
    if let Some(name) = entries.keys().find(|name| is_process_only(name)) {
        return Err(SettingError::wrong(name, "must be set in the environment, not in the secret"));
    }
    let has_login = entries.contains_key("PGPASSWORD");
    environment.0.extend(entries);
    if has_login && environment.find("DATABASE_URL").is_some() {
        return Err(SettingError::wrong(
            "DATABASE_URL",
            "must not be set when the secret contains PGPASSWORD; set PGHOST and PGDATABASE instead",
        ));
    }
    Ok(environment)
}

fn is_process_only(name: &str) -> bool {
    PROCESS_ONLY.iter().any(|pattern| match pattern.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => name == *pattern,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_one_setting_however_an_editor_saved_it() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = |name: &str| directory.path().join(name);
        // The layout of a Kubernetes Secret volume.
        std::fs::create_dir(path("..data")).expect("created");
        std::os::unix::fs::symlink("..data/KEY", path("KEY")).expect("linked");
        for text in ["a b", "a b\n", "a b\r\n", "\u{feff}a b\n\n"] {
            std::fs::write(path("..data/KEY"), text).expect("written");
            let entries = read_directory(directory.path()).expect("readable");
            assert_eq!(entries, Entries::from([("KEY".to_owned(), SecretText::new("a b"))]), "{text:?}");
        }
        std::fs::write(path("..data/KEY"), b"caf\xe9").expect("written");
        let error = read_directory(directory.path()).expect_err("Latin-1").to_string();
        assert!(error.contains(SECRETS_DIR) && error.contains("file KEY"), "{error}");
    }

    #[test]
    fn a_secret_overrides_the_environment_and_no_entry_is_silently_ignored() {
        let with = |name: &str| {
            let environment = [("DATABASE_URL", "old"), ("PG_MODE", "pooled")].into_iter().collect();
            overlay(environment, Entries::from([(name.to_owned(), SecretText::new("hunter2"))]))
        };
        let merged = with("DATABASE_URL").expect("valid");
        assert_eq!((merged.find("DATABASE_URL"), merged.find("PG_MODE")), (Some("hunter2"), Some("pooled")));
        for name in ["PGPASSWORD", "PLUMBLINE_LOG", "PLUMBLINE_ECS_CLUSTER"] {
            let error = with(name).expect_err("it would be ignored").to_string();
            assert!(error.contains(name) && !error.contains("hunter2"), "{error}");
        }
    }
}
