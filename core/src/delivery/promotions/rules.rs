//! Which environment comes next, which workspace there is meant, and what a copy has of its source.

use super::NewPromotion;
use crate::formats::ids::WorkspaceId;
use crate::targets::workspaces::{
    InvalidField, NewWorkspace, Workspace, WorkspaceKind, check_terraform_workspace, check_var_files,
};

/// The workspaces of the next environment that could be the target.
pub(super) struct Candidates<'a> {
    pub(super) there: &'a [Workspace],
    /// Where the source was promoted to before.
    pub(super) remembered: Option<WorkspaceId>,
    /// Those that other workspaces are promoted to.
    pub(super) taken: &'a [WorkspaceId],
}

/// Several workspaces could be meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ambiguous;

/// The workspace that is meant; `None` if it is still to be made. What was promoted to before comes first, then the very
/// place that is asked for, then the only one that nobody else is promoted to.
pub(super) fn choose<'a>(
    source: &Workspace,
    new: &NewPromotion,
    candidates: &Candidates<'a>,
) -> Result<Option<&'a Workspace>, Ambiguous> {
    let account = new.aws_account_id.as_ref();
    let region = new.region.as_ref();
    let is_free = |one: &Workspace| !candidates.taken.contains(&one.id);
    let mut fitting: Vec<&Workspace> = candidates.there.iter().collect();
    fitting.retain(|one| {
        account.is_none_or(|account| *account == one.aws_account_id)
            && region.is_none_or(|region| *region == one.region)
    });
    let names_inputs = new.var_files.is_some() || new.terraform_workspace.is_some();
    if names_inputs && fitting.iter().any(|one| other_input(one, new).is_none()) {
        fitting.retain(|one| other_input(one, new).is_none());
    } else if names_inputs || !source.var_files.is_empty() || source.terraform_workspace.is_some() {
        // Deployments of one directory can share account and region: another source's target is not this one's.
        fitting.retain(|one| is_free(one) || Some(one.id) == candidates.remembered);
    }
    if let Some(found) = fitting.iter().find(|one| Some(one.id) == candidates.remembered) {
        return Ok(Some(found));
    }
    let place = (account.unwrap_or(&source.aws_account_id), region.unwrap_or(&source.region));
    let is_in_place = |one: &Workspace| (&one.aws_account_id, &one.region) == place;
    if fitting.iter().any(|one| is_in_place(one)) {
        fitting.retain(|one| is_in_place(one));
    } else {
        fitting.retain(|one| is_free(one));
    }
    match fitting[..] {
        [] => Ok(None),
        [found] => Ok(Some(found)),
        _ => Err(Ambiguous),
    }
}

/// The first input that the request specifies and the workspace has a different value for.
fn other_input(target: &Workspace, new: &NewPromotion) -> Option<&'static str> {
    let files = new.var_files.as_deref().map(|files| check_var_files(files, &target.tf_working_dir));
    let name = new.terraform_workspace.as_deref().map(|name| check_terraform_workspace(Some(name)));
    if files.is_some_and(|files| files.as_ref() != Ok(&target.var_files)) {
        return Some("var_files");
    }
    name.filter(|name| name.as_ref() != Ok(&target.terraform_workspace)).map(|_| "terraform_workspace")
}

/// Requires a new target's inputs in the request if the source has any. The source's would deploy the source environment's
/// values and resource names a second time, and none at all would deploy the defaults.
pub(super) fn require_inputs(source: &Workspace, new: &NewPromotion) -> Result<(), InvalidField> {
    if !source.var_files.is_empty() && new.var_files.is_none() {
        let reason = format!(
            "the source workspace uses {}, and var files are not copied to another environment; specify the new \
             workspace's with --var-file (`none` for no file)",
            source.var_files.join(", ")
        );
        return Err(InvalidField::new("var_files", reason));
    }
    if let (Some(name), None) = (&source.terraform_workspace, &new.terraform_workspace) {
        let reason = format!(
            "the source workspace uses {name}, which is not copied to another environment; specify the new \
             workspace's with --terraform-workspace"
        );
        return Err(InvalidField::new("terraform_workspace", reason));
    }
    Ok(())
}

/// A copy of the source for the next environment. Its state is its own, because states belong to workspaces.
pub(super) fn copy_of(source: &Workspace, environment: &str, new: &NewPromotion) -> NewWorkspace {
    let aws_account_id = new.aws_account_id.as_ref().unwrap_or(&source.aws_account_id);
    // Who names the account of the next environment does not want to get in with the keys of this one's.
    let credentials = source.state_aws_account_id.as_ref().filter(|credentials| {
        **credentials != source.aws_account_id || *aws_account_id == source.aws_account_id
    });
    NewWorkspace {
        name: source.name.clone(),
        environment: environment.to_owned(),
        repo_url: source.repo_url.clone(),
        kind: source.kind,
        aws_account_id: aws_account_id.clone(),
        region: new.region.as_ref().unwrap_or(&source.region).clone(),
        repo_ref: new.branch.as_ref().unwrap_or(&source.repo_ref).clone(),
        tf_working_dir: source.tf_working_dir.clone(),
        var_files: new.var_files.clone().unwrap_or_default(),
        terraform_workspace: new.terraform_workspace.clone(),
        tool: source.tool,
        tool_version: source.tool_version.clone(),
        tags: source.tags.clone(),
        state_writes: source.state_writes,
        state_backend: source.state_backend,
        // What comes here has been proven before: a push has not.
        webhook_enabled: false,
        state_aws_account_id: new.state_aws_account_id.as_ref().or(credentials).cloned(),
        azure_subscription_id: new
            .azure_subscription_id
            .as_ref()
            .or(source.azure_subscription_id.as_ref())
            .cloned(),
        gcp_project_id: new.gcp_project_id.as_ref().or(source.gcp_project_id.as_ref()).cloned(),
        cluster_id: new.cluster_id.or(source.cluster_id),
        ..NewWorkspace::default()
    }
}

/// Refuses a target that is not as the request says: a promotion edits no workspace.
pub(super) fn check_found(target: &Workspace, new: &NewPromotion) -> Result<(), InvalidField> {
    let differs = |named: &Option<String>, has: &Option<String>| named.is_some() && named != has;
    let azure = new.azure_subscription_id.as_ref().map(|id| id.to_ascii_lowercase());
    let fields = [
        ("aws_account_id", new.aws_account_id.as_ref().is_some_and(|id| *id != target.aws_account_id)),
        ("region", new.region.as_ref().is_some_and(|region| *region != target.region)),
        ("state_aws_account_id", differs(&new.state_aws_account_id, &target.state_aws_account_id)),
        ("azure_subscription_id", differs(&azure, &target.azure_subscription_id)),
        ("gcp_project_id", differs(&new.gcp_project_id, &target.gcp_project_id)),
        ("cluster_id", new.cluster_id.is_some() && new.cluster_id != target.cluster_id),
    ];
    match fields
        .into_iter()
        .find(|(_, differs)| *differs)
        .map(|(field, _)| field)
        .or(other_input(target, new))
    {
        None => Ok(()),
        Some(field) => {
            let reason = format!("differs from target workspace {}; update it or omit this field", target.id);
            Err(InvalidField::new(field, reason))
        }
    }
}

/// Refuses two workspaces that would install the same release: its name stands in the repository, so only the cluster
/// tells them apart.
pub(super) fn check_cluster(
    source: &Workspace,
    target: Option<crate::formats::ids::ClusterId>,
) -> Result<(), InvalidField> {
    if source.kind != WorkspaceKind::Helm || source.cluster_id != target {
        return Ok(());
    }
    let reason = "must differ from the source workspace's cluster, or its Helm release would be replaced";
    Err(InvalidField::new("cluster_id", reason))
}

/// What both workspaces use, by the names of the fields.
pub(super) fn shared(source: &Workspace, target: &Workspace) -> Vec<&'static str> {
    let is_place = |place: &str| place != "global";
    let same = |one: &Option<String>, other: &Option<String>| one.is_some() && one == other;
    let account = source.aws_account_id == target.aws_account_id && is_place(&source.aws_account_id);
    let credentials = same(&source.state_aws_account_id, &target.state_aws_account_id);
    let subscription = same(&source.azure_subscription_id, &target.azure_subscription_id);
    let cluster = source.cluster_id.is_some() && source.cluster_id == target.cluster_id;
    [
        ("aws_account_id", account),
        ("region", source.region == target.region && is_place(&source.region)),
        ("state_aws_account_id", credentials),
        ("azure_subscription_id", subscription),
        ("gcp_project_id", same(&source.gcp_project_id, &target.gcp_project_id)),
        ("cluster_id", cluster),
        ("var_files", !source.var_files.is_empty() && source.var_files == target.var_files),
        ("terraform_workspace", same(&source.terraform_workspace, &target.terraform_workspace)),
    ]
    .into_iter()
    .filter(|(_, is_shared)| *is_shared)
    .map(|(name, _)| name)
    .collect()
}
