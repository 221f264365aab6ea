//! Chooses Terragrunt: the workspace's version, that in a version file, or else the first that is installed.
//!
//! Some distributions build it without a version. Such a build is used only if the repository names no version.

use std::path::{Path, PathBuf};

use plumbline_formats::notices::{Notice, UNUSED_SETTING};
use plumbline_formats::workspaces::backends::OLDEST_TERRAGRUNT as OLDEST;
use semver::Version;

use super::wish::find_version_file;
use super::{candidates, obtain, usable, version_of};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

pub(super) const NAME: &str = "terragrunt";
/// Downloaded if none is installed: the vendor has no version index.
const DEFAULT: Version = Version::new(1, 0, 6);
/// What a build without a version takes itself for.
const UNKNOWN: Version = Version::new(0, 0, 0);

/// Finds or downloads Terragrunt for the unit in `directory`.
pub(crate) async fn provide_terragrunt(
    session: &Session,
    log: &Log,
    directory: &Path,
) -> Result<PathBuf, StepError> {
    let specified = match session.bundle.terragrunt.as_ref().and_then(|settings| settings.version.clone()) {
        Some(version) => Some(("The workspace".to_owned(), version)),
        None => find_version_file(NAME, directory, &session.layout.repo)?,
    };
    let wanted = match specified {
        Some((file, text)) => {
            log.line(&format!("{file} specifies {text}"));
            let mut wanted =
                parse_wanted(&text).map_err(|reason| StepError::Permanent(format!("{file} {reason}")))?;
            // Terragrunt's version does not affect the format of a state, so laptops can keep the old one.
            if let Some(old) = wanted.take_if(|version| *version < OLDEST) {
                let summary = format!("{file} specifies Terragrunt {old}, but runs use {OLDEST} or newer");
                log.warning(Notice::warning(UNUSED_SETTING, summary));
            }
            wanted
        }
        None => None,
    };
    for path in candidates(session, NAME) {
        let Some(version) = version_of(session, log, NAME, &path).await? else { continue };
        if version == UNKNOWN && wanted.is_some() {
            log.line("Skipping an installed terragrunt that does not report its version");
        } else if version == UNKNOWN {
            log.line("Using terragrunt of an unknown version; it fails any terragrunt_version_constraint");
            return usable(session, path);
        } else if wanted.as_ref().map_or(version >= OLDEST, |wanted| *wanted == version) {
            log.line(&format!("Using terragrunt {version}"));
            return usable(session, path);
        }
    }
    let tool = obtain(session, log, NAME, &wanted.unwrap_or(DEFAULT)).await?;
    log.line(&format!("Using terragrunt {}", tool.version));
    Ok(tool.path)
}

/// The version in the output of `--version`. `None` if that is not Terragrunt's.
pub(super) fn printed_version(output: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(output).ok()?.trim().strip_prefix("terragrunt version ")?;
    Some(Version::parse(text.trim_start_matches('v')).unwrap_or(UNKNOWN).to_string())
}

fn parse_wanted(text: &str) -> Result<Option<Version>, String> {
    match Version::parse(text.trim_start_matches('v')) {
        Ok(version) => Ok(Some(version)),
        Err(_) if text == "latest" => Ok(None),
        Err(_) if DEFAULT.to_string().starts_with(&format!("{text}.")) => Ok(Some(DEFAULT)),
        Err(_) => Err(format!("must contain an exact version, such as {DEFAULT}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_without_a_version_matches_no_version_file() {
        assert_eq!(printed_version(b"terragrunt version v1.1.6\n").as_deref(), Some("1.1.6"));
        assert_eq!(printed_version(b"terragrunt version latest\n").as_deref(), Some("0.0.0"));
        assert_eq!(printed_version(b"tgenv: not installed"), None);
        assert_eq!(parse_wanted("v0.99.1"), Ok(Some(Version::new(0, 99, 1))));
        assert_eq!(parse_wanted("latest"), Ok(None));
        for refused in ["0.54", "latest:^0.9"] {
            assert!(parse_wanted(refused).is_err(), "{refused}");
        }
    }

    #[test]
    fn the_default_is_the_version_of_the_image() {
        let dockerfile = include_str!("../../../infra/images/Dockerfile");
        assert!(dockerfile.contains(&format!("ARG TERRAGRUNT_VERSION={DEFAULT}\n")));
    }
}
