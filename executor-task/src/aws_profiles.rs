//! The further AWS accounts of a run, as named profiles in a shared credentials file.
//!
//! SDKs know only one container credential endpoint. So a profile whose session is renewed has a `credential_process`,
//! which prints a file that the supervisor keeps current.

use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;

use plumbline_formats::protocol::IdentityTokenRequest;
use plumbline_formats::protocol::{AwsCredentials, AwsKeys, Bundle, TokenFor};

use crate::aws_sessions::{self, AwsSessions};
use crate::callback::Callback;
use crate::error::StepError;
use crate::isolation::Isolation;
use crate::session::{Layout, Session};
use crate::settings::Settings;
use crate::token_files::Renewal;

/// Leads SDKs to the file with the profiles.
pub(crate) const FILE_VARIABLE: &str = "AWS_SHARED_CREDENTIALS_FILE";
/// A link in the supervisor's directory to the credentials file of the running command.
const CURRENT_FILE: &str = "aws-credentials";

/// One account under its profile name.
pub(crate) struct Profile {
    pub(crate) name: String,
    pub(crate) sessions: AwsSessions,
    region: String,
    is_renewed: bool,
}

/// Gets the first keys of each profile.
pub(crate) async fn start(
    settings: &Settings,
    callback: &Callback,
    bundle: &Bundle,
    accounts: &[AwsCredentials],
) -> Result<Vec<Profile>, StepError> {
    if !accounts.is_empty() && bundle.environment_variables.iter().any(|one| one.key == FILE_VARIABLE) {
        return Err(StepError::Permanent(format!(
            "the environment variable {FILE_VARIABLE} conflicts with the AWS profiles of this workspace: remove the \
             variable (`plumb var effective` shows where it is set), or the profiles"
        )));
    }
    let mut profiles = Vec::new();
    for aws in accounts {
        let name = aws.profile.clone().unwrap_or_default();
        let request = IdentityTokenRequest { aws_profile: Some(name.clone()), ..TokenFor::Aws.into() };
        let sessions = AwsSessions::start(settings, callback, aws, request).await;
        profiles.push(Profile {
            sessions: sessions
                .map_err(|error| error.reworded(|text| format!("AWS profile {name}: {text}")))?,
            is_renewed: aws_sessions::are_served(bundle, aws)?,
            region: aws.region.clone(),
            name,
        });
    }
    Ok(profiles)
}

/// Links `~/.aws/credentials` to the profiles, for code that names that path. No process of the child may have run yet.
pub(crate) fn link_default_path(layout: &Layout, isolation: Isolation) -> io::Result<()> {
    let directory = layout.home.join(".aws");
    std::fs::create_dir(&directory)?;
    symlink(layout.given.join(CURRENT_FILE), directory.join("credentials"))?;
    isolation.give(&directory)
}

/// Makes the default path lead to this file, for as long as it exists.
pub(crate) fn set_current_file(layout: &Layout, file: &Path) -> io::Result<()> {
    let fresh = file.with_extension("link");
    symlink(file, &fresh)?;
    std::fs::rename(fresh, layout.given.join(CURRENT_FILE))
}

impl Profile {
    /// The profile's section of the credentials file. If its session is renewed, that happens in `keys_file` until the
    /// renewal is dropped.
    pub(crate) async fn open(
        &self,
        session: &Session,
        keys_file: &Path,
    ) -> Result<(String, Option<Renewal>), StepError> {
        let Self { name, region, .. } = self;
        if !self.is_renewed {
            return Ok((format!("[{name}]\nregion = {region}\n{}", key_lines(&self.sessions.keys())), None));
        }
        let renewal = self.sessions.keep_in_file(session, keys_file).await?;
        let path = keys_file.display().to_string().replace('\'', r"'\''");
        Ok((format!("[{name}]\nregion = {region}\ncredential_process = cat '{path}'\n"), Some(renewal)))
    }
}

/// Keys as the settings of a profile.
pub(crate) fn key_lines(AwsKeys { access_key_id, secret_access_key, session_token }: &AwsKeys) -> String {
    let token =
        session_token.as_ref().map(|token| format!("aws_session_token = {token}\n")).unwrap_or_default();
    format!("aws_access_key_id = {access_key_id}\naws_secret_access_key = {secret_access_key}\n{token}")
}
