//! The further AWS accounts of a workspace, each under the profile name that its code uses.
//!
//! They follow the rules of the first account: only admins link them, never with a workspace-scoped key or during a run.

use std::collections::{BTreeMap, BTreeSet};

use super::{InvalidField, Workspace, WorkspaceError, WorkspaceKind, options_store};
use crate::platform::db::Tx;
use crate::targets::cloud_accounts::aws::is_profile_name;
use crate::targets::cloud_accounts::credentials::aws_number;

/// Account IDs by profile name.
pub type AwsProfiles = BTreeMap<String, String>;

/// Each one costs a role session in every phase.
const PROFILES_MAX: usize = 32;
const FIELD: &str = "aws_profiles";

/// The validated profiles after linking or removing the named ones.
pub(super) async fn over(
    tx: &Tx<'_>,
    workspace: &Workspace,
    before: &AwsProfiles,
    changes: BTreeMap<String, Option<String>>,
) -> Result<AwsProfiles, WorkspaceError> {
    let mut after = before.clone();
    for (name, account) in changes {
        match account {
            Some(account) => after.insert(name, account),
            None => after.remove(&name),
        };
    }
    if after != *before {
        check(workspace, &after)?;
        lock_accounts(tx, workspace, &after).await?;
    }
    Ok(after)
}

/// Every AWS account that the workspace names or gets credentials of, sorted.
pub(crate) fn all_accounts(workspace: &Workspace) -> BTreeSet<String> {
    let own = [Some(workspace.aws_account_id.clone()), workspace.state_aws_account_id.clone()];
    let own = own.into_iter().flatten().filter(|account| account != "global");
    own.chain(workspace.options.aws_profiles.values().cloned()).collect()
}

/// Providers without a profile use the one named `default`, so it cannot differ from the workspace's own account.
pub(crate) fn check_default(workspace: &Workspace, profiles: &AwsProfiles) -> Result<(), String> {
    match (profiles.get("default"), aws_number(workspace)) {
        (Some(linked), Some(own)) if linked != own => {
            Err(format!("the profile `default` must be the workspace's own AWS account, {own}"))
        }
        _ => Ok(()),
    }
}

fn check(workspace: &Workspace, profiles: &AwsProfiles) -> Result<(), InvalidField> {
    let reason = if workspace.kind == WorkspaceKind::Helm {
        "a Helm workspace cannot have AWS profiles"
    } else if profiles.len() > PROFILES_MAX {
        "a workspace can have at most 32 AWS profiles"
    } else if !profiles.keys().all(|name| is_profile_name(name)) {
        "a profile name must be 1 to 120 letters, digits or _ . @ -"
    } else {
        return check_default(workspace, profiles).map_err(|reason| InvalidField::new(FIELD, reason));
    };
    Err(InvalidField::new(FIELD, reason))
}

async fn lock_accounts(
    tx: &Tx<'_>,
    workspace: &Workspace,
    profiles: &AwsProfiles,
) -> Result<(), WorkspaceError> {
    let wanted = Vec::from_iter(profiles.values().map(String::as_str));
    let registered = options_store::lock_aws_accounts(tx, workspace.business_unit_id, wanted).await?;
    let Some((name, _)) = profiles.iter().find(|(_, account)| !registered.contains(account)) else {
        return Ok(());
    };
    let reason = format!("the account of the profile {name} is not registered in this business unit");
    Err(InvalidField::new(FIELD, reason).into())
}
