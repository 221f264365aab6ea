//! The server's validation of a request body, for a dry run, which sends none.

use plumbline_core::targets::variables::{NewVariable, NewVariableSet};
use plumbline_core::targets::workspaces::{InvalidField, LocalRepos, NewWorkspace, Settings};
use serde::Deserialize as _;
use serde_json::Value;

pub(super) fn workspace(body: &Value) -> anyhow::Result<()> {
    Settings::validate_with(NewWorkspace::deserialize(body)?, LocalRepos::Allowed, false)?;
    Ok(())
}

/// One of the fields of an existing workspace.
pub(super) fn setting(fields: &Value, name: &str) -> anyhow::Result<()> {
    match workspace(fields) {
        Err(error) if error.downcast_ref::<InvalidField>().is_some_and(|it| it.field != name) => Ok(()),
        result => result,
    }
}

pub(super) fn variable(body: &Value) -> anyhow::Result<()> {
    Ok(NewVariable::deserialize(body)?.check()?)
}

pub(super) fn variable_set(body: &Value) -> anyhow::Result<()> {
    Ok(NewVariableSet::deserialize(body)?.check()?)
}
