//! Reads everything of an organization except its states and code.

use futures::{StreamExt as _, TryStreamExt as _};
use plumbline_core::formats::text::percent_encode;

use super::hcp::{Hcp, Object};
use super::settings::{PLAN_ARGUMENTS, var_files};
use super::variable_sets::effective;
use crate::output::Progress;

/// Workspaces that are read at once. The API allows 30 requests per second.
const CONCURRENT_READS_MAX: usize = 4;

/// The organization's lists that are only reported: the path, what its objects are, and their replacement.
const NOT_COPIED: [(&str, &str, &str); 6] = [
    ("policy-sets", "Sentinel and OPA policy sets", "add Rego policies with `plumb policy`"),
    ("teams", "teams and their access", "use `plumb team` and `plumb access`"),
    ("tasks", "run tasks", "use hooks or policies"),
    ("agent-pools", "agent pools", "use `plumb pool`, and replace their agents"),
    ("ssh-keys", "SSH keys", "use `plumb git-credential`"),
    ("registry-providers?filter%5Bregistry_name%5D=private", "private providers", "use a provider mirror"),
];

pub(super) struct Organization {
    /// By name.
    pub workspaces: Vec<Workspace>,
    pub variable_sets: Vec<VariableSet>,
    pub modules: Vec<Object>,
    pub not_copied: Vec<String>,
}

#[derive(Default)]
pub(super) struct Workspace {
    pub name: String,
    pub object: Object,
    pub project: Option<String>,
    pub organization: String,
    /// Those that environment variables pass to its plans.
    pub var_files: Vec<String>,
    pub tag_bindings: Vec<Object>,
    pub variables: Vec<Object>,
    /// Its other variables, which have no effect because a priority set overrides them.
    pub overridden: Vec<Object>,
    /// IDs of the workspaces whose applies trigger a run.
    pub upstream_ids: Vec<String>,
    /// IDs of the workspaces that may read the state, unless all may.
    pub consumer_ids: Vec<String>,
    pub has_notifications: bool,
}

pub(super) struct VariableSet {
    pub object: Object,
    pub variables: Vec<Object>,
}

impl Organization {
    pub(super) async fn read(hcp: &Hcp, name: &str, progress: &Progress) -> anyhow::Result<Self> {
        let root = format!("organizations/{}", percent_encode(name));
        progress.line(&format!("Reading the organization {name}"));
        let mut listed = hcp.list(&format!("{root}/workspaces")).await?;
        listed.sort_by(|one, other| one.text("name").cmp(other.text("name")));
        let projects = hcp.list_if_available(&format!("{root}/projects")).await?.unwrap_or_default();
        let total = listed.len();
        let reads = listed.into_iter().enumerate().map(|(index, object)| {
            progress.now(&format!("[{}/{total}] reading {}", index + 1, object.text("name")));
            Box::pin(Workspace::read(hcp, object, &projects))
        });
        let mut workspaces: Vec<Workspace> =
            futures::stream::iter(reads).buffered(CONCURRENT_READS_MAX).try_collect().await?;
        progress.now("reading variable sets and modules");
        let mut variable_sets = Vec::new();
        for object in hcp.list(&format!("{root}/varsets")).await? {
            let variables = hcp.list(&format!("varsets/{}/relationships/vars", object.id)).await?;
            variable_sets.push(VariableSet { object, variables });
        }
        for workspace in &mut workspaces {
            workspace.separate_overridden(&variable_sets);
            workspace.organization = workspace.object.related("organization").unwrap_or(name).to_owned();
            let arguments = PLAN_ARGUMENTS.iter().filter_map(|key| effective(&variable_sets, workspace, key));
            workspace.var_files = arguments.flat_map(|it| var_files(it.text("value")).0).collect();
        }
        let modules = hcp.list_if_available(&format!("{root}/registry-modules")).await?;
        let mut not_copied = vec!["the history of runs and states".to_owned()];
        not_copied.extend(modules.is_none().then(|| "modules: the token cannot read a registry".to_owned()));
        for (path, kind, remedy) in NOT_COPIED {
            let objects = hcp.list_if_available(&format!("{root}/{path}")).await?.unwrap_or_default();
            let names = Vec::from_iter(objects.iter().map(|object| object.text("name")));
            if !names.is_empty() {
                not_copied.push(format!("{kind} ({}); {remedy}", names.join(", ")));
            }
        }
        Ok(Self { workspaces, variable_sets, modules: modules.unwrap_or_default(), not_copied })
    }
}

impl Workspace {
    async fn read(hcp: &Hcp, object: Object, projects: &[Object]) -> anyhow::Result<Self> {
        let root = format!("workspaces/{}", object.id);
        let project = projects.iter().find(|project| object.related("project") == Some(project.id.as_str()));
        let variables = hcp.list(&format!("{root}/vars")).await?;
        let tag_bindings = hcp.list_if_available(&format!("{root}/effective-tag-bindings")).await?;
        let triggers =
            hcp.list(&format!("{root}/run-triggers?filter%5Brun-trigger%5D%5Btype%5D=inbound")).await?;
        let consumers = if object.is("global-remote-state") {
            Vec::new()
        } else {
            hcp.list(&format!("{root}/relationships/remote-state-consumers")).await?
        };
        let notifications = hcp.list_if_available(&format!("{root}/notification-configurations")).await?;
        Ok(Self {
            name: object.text("name").to_owned(),
            project: project.map(|project| project.text("name").to_owned()),
            tag_bindings: tag_bindings.unwrap_or_default(),
            variables,
            upstream_ids: triggers
                .iter()
                .filter_map(|it| it.related("sourceable"))
                .map(str::to_owned)
                .collect(),
            consumer_ids: consumers.into_iter().map(|consumer| consumer.id).collect(),
            has_notifications: notifications.is_some_and(|list| !list.is_empty()),
            object,
            ..Self::default()
        })
    }

    /// In Plumbline, a workspace's variable would win.
    pub(super) fn separate_overridden(&mut self, sets: &[VariableSet]) {
        let sets =
            Vec::from_iter(sets.iter().filter(|set| set.object.is("priority") && set.applies_to(self)));
        let is_overridden = |variable: &Object| sets.iter().any(|set| defines(&set.variables, variable));
        let (overridden, variables): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.variables).into_iter().partition(is_overridden);
        self.overridden = overridden;
        self.variables = variables;
    }

    /// A setting of the VCS connection; empty without one.
    pub(super) fn vcs(&self, name: &str) -> &str {
        self.object.attributes["vcs-repo"][name].as_str().unwrap_or_default()
    }

    pub(super) fn repo_url(&self) -> &str {
        self.vcs("repository-http-url")
    }

    pub(super) fn is_local(&self) -> bool {
        self.object.text("execution-mode") == "local"
    }

    pub(super) fn shares_state_with(&self, reader: &Self) -> bool {
        let is_same_project = self.object.related("project") == reader.object.related("project");
        self.object.id != reader.object.id
            && ((self.object.is("project-remote-state") && is_same_project)
                || self.consumer_ids.contains(&reader.object.id))
    }
}

impl VariableSet {
    pub(super) fn applies_to(&self, workspace: &Workspace) -> bool {
        let project = workspace.object.related("project");
        self.object.is("global")
            || self.object.is_related_to("workspaces", &workspace.object.id)
            || project.is_some_and(|id| self.object.is_related_to("projects", id))
    }
}

/// Whether the list has a variable of the same category and key.
pub(super) fn defines(variables: &[Object], variable: &Object) -> bool {
    variables
        .iter()
        .any(|it| it.text("key") == variable.text("key") && it.text("category") == variable.text("category"))
}
