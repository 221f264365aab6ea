//! OpenTofu's state and plan encryption.
//!
//! With it, every command that opens a state or a plan needs the keys: `init`, `show`, `output` and `state pull` too. They
//! get the run's variables, and its cloud credentials only if a key provider needs them.

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plumbline_formats::actions::Action;
use plumbline_formats::configurations::{Encryption, read_files};
use plumbline_formats::notices::{Notice, UNUSED_VARIABLE};
use plumbline_formats::protocol::{Bundle, Variable};
use plumbline_formats::variables::environment::INPUT_PREFIX;
use plumbline_formats::variables::hcl;
use plumbline_state_proxy::StateProxy;
use tokio::sync::{Mutex, MutexGuard};

use crate::child::Output;
use crate::credentials::Opened;
use crate::error::StepError;
use crate::logs::Log;
use crate::secret_files::Written;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::variables::Given;

/// Configures encryption without a block, or adds to the block.
const VARIABLE: &str = "TF_ENCRYPTION";
/// OpenTofu refuses shorter passphrases.
const PASSPHRASE_BYTES_MIN: usize = 16;

/// What one command needs in order to decrypt. Its files are deleted when it is dropped.
pub(crate) struct Keys {
    pub(crate) given: Given,
    pub(crate) environment: Vec<(OsString, OsString)>,
    _cloud: Option<Opened>,
    _secret_files: Option<Arc<Written>>,
    // Last, so that it is released after the files are deleted.
    _turn: MutexGuard<'static, ()>,
}

impl Keys {
    /// Waits for other commands with keys, because the variable files have fixed names.
    pub(crate) async fn open(
        session: &Session,
        terraform: &Terraform<'_>,
        encryption: Encryption,
    ) -> Result<Self, StepError> {
        static TURN: Mutex<()> = Mutex::const_new(());
        let turn = TURN.lock().await;
        let given = Given::write_again(session, terraform.tool_name(), terraform.directory())?;
        let mut environment = given.environment.clone();
        let cloud = match encryption {
            Encryption::Passphrase => {
                environment
                    .retain(|(name, _)| name == VARIABLE || name.to_string_lossy().starts_with(INPUT_PREFIX));
                None
            }
            Encryption::KeyService => {
                let cloud = Box::pin(session.cloud.open(session)).await?;
                environment.extend(session.credentials().into_iter().chain(cloud.environment()));
                Some(cloud)
            }
        };
        let _secret_files = session.cloud.secret_files.write(session.isolation)?;
        Ok(Self { given, environment, _cloud: cloud, _secret_files, _turn: turn })
    }
}

/// How the root module in a directory encrypts, by its files and the run's environment.
pub(crate) fn find(session: &Session, tool: &str, directory: &Path) -> Option<Encryption> {
    if tool != "tofu" {
        return None;
    }
    let (files, _) = read_files(tool, directory, &session.layout.repo).unwrap_or_default();
    let of_module =
        Encryption::of_module(files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())));
    of_module.max(variable(&session.bundle).and_then(|one| Encryption::of_environment(&one.value)))
}

/// The passphrases in a secret `TF_ENCRYPTION`, which may be printed without the rest of it.
pub(crate) fn passphrases(bundle: &Bundle) -> impl Iterator<Item = String> {
    let secret = variable(bundle).filter(|one| one.is_secret);
    let texts = secret.into_iter().flat_map(|one| hcl::quoted_strings(&one.value));
    texts.filter(|text| text.len() >= PASSPHRASE_BYTES_MIN)
}

/// Terraform ignores the variable, and would write the state unencrypted without a warning.
pub(crate) fn warn_if_ignored(bundle: &Bundle, tool: &str, log: &Log) {
    if tool != "tofu" && variable(bundle).is_some() {
        let summary =
            format!("{VARIABLE} has no effect with Terraform: the state and the plan are not encrypted");
        let notice = Notice::warning(UNUSED_VARIABLE, summary);
        log.warning(
            notice.resolved_by("Remove the variable, or select OpenTofu.", Action::setting("tool", "tofu")),
        );
    }
}

/// Where [`decrypt_state`] puts the state. The child cannot read it.
pub(crate) fn decrypted_state(session: &Session) -> PathBuf {
    session.layout.ours.join("decrypted-state.json")
}

/// Has OpenTofu decrypt the state that Plumbline stores, so that its sensitive values can be redacted. Returns `None` if
/// the run does not encrypt or there is no state.
pub(crate) async fn decrypt_state(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
) -> Result<Option<PathBuf>, StepError> {
    if session.bundle.external.is_some() || terraform.encryption().is_none() {
        return Ok(None);
    }
    let (path, failed) =
        (decrypted_state(session), || StepError::machine("failed to store the decrypted state"));
    let file = File::create(&path).map_err(failed())?;
    let ended = Box::pin(terraform.with_proxy(log, Output::File(file), &["state", "pull"], proxy)).await;
    let pulled = ended.and_then(|ended| ended.require_success("tofu state pull"));
    if pulled.is_ok() && path.metadata().map_err(failed())?.len() > 0 {
        return Ok(Some(path));
    }
    std::fs::remove_file(&path).map_err(failed())?;
    pulled.map(|()| None)
}

fn variable(bundle: &Bundle) -> Option<&Variable> {
    bundle.environment_variables.iter().find(|one| one.key == VARIABLE)
}
