//! The audiences, such as Vault, for which a workspace's runs get identity tokens.

use std::collections::BTreeMap;

use super::{InvalidField, Workspace, WorkspaceKind};
use crate::Deps;
use crate::formats::variables::environment::{INPUT_PREFIX, check_name};
use crate::targets::issuer_keys::{self, check_audience};

/// Audiences by the name of the environment variable that gets the token.
pub(crate) type Audiences = BTreeMap<String, String>;

/// Each one costs a signature and an audit entry for every command of a run.
const AUDIENCES_MAX: usize = 8;

pub(super) fn check(deps: &Deps, workspace: &Workspace, audiences: &Audiences) -> Result<(), InvalidField> {
    let invalid = |reason: String| InvalidField::new("identity_tokens", reason);
    if audiences.len() > AUDIENCES_MAX {
        return Err(invalid(format!("a workspace can have at most {AUDIENCES_MAX}")));
    }
    for (name, audience) in audiences {
        if workspace.kind == WorkspaceKind::Helm {
            return Err(invalid("a Helm workspace cannot have identity tokens".into()));
        }
        issuer_keys::service::issuer(deps).map_err(|off| invalid(format!("cannot be used here: {off}")))?;
        check_name(name).map_err(invalid)?;
        if name.starts_with(INPUT_PREFIX) {
            return Err(invalid(format!(
                "{name} would put the plan's token into the saved plan, and so into the apply"
            )));
        }
        check_audience(audience).map_err(|why| invalid(format!("the audience of {name} {why}")))?;
    }
    Ok(())
}
