//! Decides the settings of a stack that a pull request adds. Only a directory rule gives it credentials here.

use serde::Deserialize;
use serde_json::{Value, json};

use super::model::Proposal;
use crate::delivery::directory_rules::{DirectoryRule, RuleWorkspace};
use crate::delivery::repositories::ApplyMode;
use crate::formats::forges::PullRequestStatus;
use crate::targets::changes::NewStack;
use crate::targets::discovery;
use crate::targets::forges::ForgePullRequest;
use crate::targets::workspaces::backends::Backend;
use crate::targets::workspaces::{WorkspaceKind, patterns};

/// Most workspaces that one pull request creates.
const ADDED_MAX: usize = 100;
/// Leaves room for a suffix.
const NAME_CHARS_MAX: usize = 200;
/// Allowance for the forge's clock when a merge is compared with a time of Plumbline.
pub(super) const CLOCK_SKEW: chrono::TimeDelta = chrono::TimeDelta::minutes(5);

/// The opted-in workspaces of the target branch.
#[derive(Deserialize)]
pub(crate) struct Branch {
    default_mode: Option<ApplyMode>,
    /// By working directory.
    modes: Vec<(String, ApplyMode)>,
    keeps_backends: bool,
}

impl Branch {
    /// The mode that the directory's workspaces share, the repository's default, or the mode that all workspaces share.
    pub(super) fn apply_mode(&self, directory: &str) -> ApplyMode {
        let shared = |only: Option<&str>| {
            let mut modes = self
                .modes
                .iter()
                .filter(|(path, _)| only.is_none_or(|only| only == path))
                .map(|(_, mode)| *mode);
            let first = modes.next()?;
            modes.all(|mode| mode == first).then_some(first)
        };
        shared(Some(directory))
            .or(self.default_mode)
            .or_else(|| shared(None))
            .unwrap_or(ApplyMode::AfterMerge)
    }
}

/// A new stack with the rule that covers it.
pub(super) struct Addition<'a> {
    /// With the tool and the state mode that it gets.
    pub(super) stack: NewStack,
    pub(super) rule: Option<(&'a DirectoryRule, &'a RuleWorkspace)>,
}

/// The most specific rule of a directory.
pub(super) fn find_rule<'a>(rules: &'a [DirectoryRule], directory: &str) -> Option<&'a DirectoryRule> {
    rules.iter().find(|rule| patterns::covers(&rule.pattern, directory))
}

impl<'a> Addition<'a> {
    pub(super) fn new(
        mut stack: NewStack,
        rules: &'a [DirectoryRule],
        pull: &ForgePullRequest,
        branch: &Branch,
    ) -> Self {
        let rule = find_rule(rules, &stack.directory).and_then(|rule| Some((rule, rule.workspace.as_ref()?)));
        let rule = rule.filter(|(_, wanted)| wanted.branch.as_ref() == Some(&pull.base_branch));
        if stack.backend.wrapper.is_none()
            && !rule.map_or(branch.keeps_backends, |(_, wanted)| wanted.keep_backend)
        {
            stack.backend = Backend::default();
        }
        stack.declares_state &= !stack.backend.is_external();
        let tool =
            rule.and_then(|(_, wanted)| wanted.tool).filter(|_| stack.kind == WorkspaceKind::Terraform);
        if let Some(tool) = tool.filter(|tool| *tool != stack.tool) {
            (stack.tool, stack.tool_version) = (tool, None);
        }
        if rule.is_some() && stack.is_plain {
            let path = stack.directory.trim_start_matches(|c: char| !c.is_ascii_alphanumeric());
            stack.name = if path.is_empty() { "root".into() } else { path.chars().map(name_char).collect() };
        }
        stack.name = stack.name.chars().take(NAME_CHARS_MAX).collect();
        Self { stack, rule }
    }

    /// Why it gets no new workspace. `count` is the number of stacks before it.
    pub(super) fn obstacle(&self, pull: &ForgePullRequest, branch: &Branch, count: usize) -> Option<String> {
        let (rule, is_merged) = (self.rule.map(|(rule, _)| rule), pull.status == PullRequestStatus::Merged);
        Some(if rule.is_none() && branch.modes.is_empty() {
            "no workspace that runs from Git tracks the target branch".into()
        } else if rule.is_some_and(|rule| rule.broken_field.is_some()) {
            "a cloud account or variable set of the rule was deleted".into()
        } else if pull.is_fork && !is_merged {
            "a pull request from a fork creates its workspaces only when it is merged".into()
        } else if is_merged
            && rule.is_some_and(|rule| pull.merged_at.is_none_or(|at| at + CLOCK_SKEW < rule.updated_at))
        {
            "the rule was set after the merge".into()
        } else if count >= ADDED_MAX {
            format!("a pull request creates at most {ADDED_MAX} workspaces")
        } else {
            return None;
        })
    }

    /// The rule's settings, or those without any credentials.
    pub(super) fn settings(&self, branch: &str) -> RuleWorkspace {
        let own = || RuleWorkspace {
            branch: Some(branch.to_owned()),
            environment: self.stack.environment.clone(),
            ..RuleWorkspace::default()
        };
        let mut settings = self.rule.map_or_else(own, |(_, wanted)| wanted.clone());
        settings.region.get_or_insert_with(|| self.stack.region.clone());
        settings
    }

    /// A workspace that is neither confirmed nor accepted is replaced when this changes.
    pub(super) fn source(&self, url: &str) -> Value {
        let NewStack { name, environment, region, .. } = &self.stack;
        match self.rule {
            Some((_, wanted)) if self.stack.is_plain => json!([url, wanted]),
            rule => json!([url, rule.map(|(_, wanted)| wanted), name, environment, region]),
        }
    }

    pub(super) fn selector_name(&self) -> Option<String> {
        match self.rule {
            Some((rule, _)) if self.stack.is_plain => selector_name(&rule.pattern, &self.stack.directory),
            _ => Some("*".into()),
        }
    }

    /// Whether no admin has chosen the environment for a stack like this.
    pub(super) fn is_environment_guessed(&self) -> bool {
        let NewStack { directory, environment, is_plain, .. } = &self.stack;
        let is_named = !is_plain && !self.stack.is_environment_guessed;
        let path = if is_named { format!("{directory}/{environment}") } else { directory.clone() };
        self.rule
            .is_none_or(|(rule, wanted)| discovery::contradicts(&rule.pattern, &path, &wanted.environment))
    }

    /// The position of the earlier proposal of this stack. Var files can be added to it or removed from it, unless it is
    /// among `all` as it was. One that was applied follows its state to another directory.
    pub(super) fn find_in(&self, earlier: &[Proposal], all: &[NewStack]) -> Option<usize> {
        let new = &self.stack;
        let is_part = |part: &[String], whole: &[String]| part.iter().all(|file| whole.contains(file));
        let is_edited = |old: &NewStack| {
            !all.iter().any(|one| is_same(one, old))
                && (old.kind, &old.terraform_workspace, &old.variant)
                    == (new.kind, &new.terraform_workspace, &new.variant)
                && (is_part(&old.var_files, &new.var_files) || is_part(&new.var_files, &old.var_files))
        };
        let find = |matches: &dyn Fn(&NewStack) -> bool| {
            earlier
                .iter()
                .position(|one| one.working_dir == new.directory && one.stack.as_ref().is_none_or(matches))
        };
        let is_renamed = |old: &NewStack| {
            !all.iter().any(|one| is_same(one, old))
                && old.backend.is_external()
                && old.state.is_some()
                && old.state == new.state
        };
        let renamed =
            || earlier.iter().position(|one| !one.is_unused && one.stack.as_ref().is_some_and(is_renamed));
        find(&|old| is_same(old, new)).or_else(|| find(&is_edited)).or_else(renamed)
    }
}

/// Whether two stacks have the same code and inputs.
pub(super) fn is_same(one: &NewStack, other: &NewStack) -> bool {
    (one.kind, &one.directory, &one.var_files, &one.terraform_workspace, &one.variant)
        == (other.kind, &other.directory, &other.var_files, &other.terraform_workspace, &other.variant)
}

fn name_char(c: char) -> char {
    if c.is_ascii_alphanumeric() || "_.".contains(c) { c } else { '-' }
}

/// The name with `*` for each part that the rule's pattern leaves to the pull request's author. Selectors match this
/// instead of the name, so that no author can choose a grant or an automation rule. `None` if there is no such part.
fn selector_name(pattern: &str, directory: &str) -> Option<String> {
    let depth = |path: &str| path.split('/').filter(|name| *name != ".").count();
    let path = if depth(directory) > depth(pattern) { format!("{pattern}/*") } else { pattern.to_owned() };
    let path = path.trim_start_matches(|c: char| c != '*' && !c.is_ascii_alphanumeric());
    path.contains('*').then(|| path.chars().map(|c| if c == '*' { c } else { name_char(c) }).collect())
}

#[cfg(test)]
mod tests {
    use super::selector_name;

    #[test]
    fn selectors_see_only_the_parts_of_a_name_that_the_rule_spells_out() {
        for (pattern, directory, expected) in [
            ("dev/*", "dev/queue", Some("dev-*")),
            ("dev", "dev/eu/queue", Some("dev-*")),
            ("apps/*/prod", "apps/dev/prod", Some("apps-*-prod")),
            ("apps/*/prod", "apps/web/prod/dev", Some("apps-*-prod-*")),
            (".stacks/*", ".stacks/queue", Some("stacks-*")),
            (".", "dev/queue", Some("*")),
            ("dev/queue", "dev/queue", None),
        ] {
            assert_eq!(selector_name(pattern, directory).as_deref(), expected, "{pattern} and {directory}");
        }
    }
}
