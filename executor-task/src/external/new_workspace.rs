//! Reaches a Terraform workspace that may not exist yet, without creating it.
//!
//! Selecting a missing workspace fails, or writes an empty state. The `s3` backend does neither for `default`. So a new
//! stack uses `default` with the key of its workspace's object, and the name is substituted in the code. Its apply writes
//! that object, which creates the workspace.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use plumbline_formats::configurations::parse_literals;
use plumbline_formats::protocol::state_checks::Layout;
use plumbline_formats::states::locations::BackendLocation;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{links, modules};

const FILE_BYTES_MAX: u64 = 1 << 20;

/// The key that the code declares, once the attempt uses another.
static DECLARED_KEY: OnceLock<String> = OnceLock::new();

pub(super) fn is_used() -> bool {
    DECLARED_KEY.get().is_some()
}

/// The key for `init`, if the stack is new and its own key is literal. `entries` are the values of `-backend-config`.
pub(super) fn choose_key(session: &Session, terraform: &Terraform<'_>, entries: &[String]) -> Option<String> {
    let name = session.bundle.terraform.workspace_name.as_deref();
    let name = name.filter(|_| session.bundle.is_new_stack && terraform.record().is_none())?;
    let root = &session.layout.repo;
    let backend = modules::read(terraform.tool_name(), terraform.directory(), root).ok()?.backend;
    let mut settings: BTreeMap<String, String> = backend.filter(|backend| backend.kind == "s3")?.settings;
    for entry in entries {
        if let Some((name, value)) = entry.split_once('=') {
            settings.insert(name.to_owned(), value.to_owned());
            continue;
        }
        let bytes = read_left_by_child(&links::resolve(&terraform.path(entry), root).ok()??, FILE_BYTES_MAX)
            .ok()??;
        for (name, value) in parse_literals(entry, &bytes).ok()?.as_object()? {
            settings.extend(value.as_str().map(|value| (name.clone(), value.to_owned())));
        }
    }
    let workspace_prefix = settings.remove("workspace_key_prefix").unwrap_or_else(|| "env:".into());
    let key = settings.remove("key")?;
    Some(Layout::S3 { workspace_prefix }.object(DECLARED_KEY.get_or_init(|| key), name))
}

/// The location as the code and later runs name it.
pub(super) fn restore(session: &Session, used: BackendLocation) -> Result<BackendLocation, StepError> {
    let Some(key) = DECLARED_KEY.get() else { return Ok(used) };
    let mut declared =
        BackendLocation { workspace: session.bundle.terraform.workspace_name.clone(), ..used.clone() };
    declared.settings.insert("key".into(), key.as_str().into());
    if declared.is_same(&used) {
        return Ok(declared);
    }
    Err(StepError::Permanent("a new stack needs a literal workspace_key_prefix in its backend".into()))
}
