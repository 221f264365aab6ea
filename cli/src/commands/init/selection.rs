//! Lists the stacks at or below the current directory, and lets the user drop some.

use std::path::Path;

use serde_json::{Value, json};

use super::questions::{Questions, prompt};
use super::source::{Existing, Source};
use super::stacks::Stack;
use super::{InitArgs, local_states};
use crate::app::App;
use crate::commands::workspaces::import::{rows, text};
use crate::output::plain;

/// What the user left out. The state check can rename and add stacks.
pub(super) struct Dropped {
    words: Vec<String>,
    stacks: Vec<Stack>,
    /// Directories without a remaining stack.
    paths: Vec<String>,
}

impl Dropped {
    pub(super) fn contains(&self, stack: &Stack) -> bool {
        let is_same = |other: &Stack| {
            ["path", "var_files", "variant"]
                .iter()
                .all(|field| other.candidate[field] == stack.candidate[field])
                && (other.terraform_workspace() == stack.terraform_workspace() || other.name == stack.name)
        };
        self.paths.contains(&stack.path)
            || self.words.iter().any(|word| selects(word, stack))
            || self.stacks.iter().any(is_same)
    }
}

/// The candidates, the workspaces that discovery does not propose, and the checkout's local Terraform workspaces.
pub(super) fn list(found: &Value, source: &Source) -> anyhow::Result<Vec<Stack>> {
    let directory = source.directory();
    let is_here = |path: &str| directory == "." || Path::new(path).starts_with(directory);
    let mut stacks = Vec::from_iter(rows(found, &["candidates"]).iter().map(Stack::new));
    stacks.retain(|stack| is_here(&stack.path));
    stacks.iter().try_for_each(|stack| check(stack, source))?;
    for workspace in
        source.existing.iter().filter(|one| one.kind == "terraform" && is_here(&one.tf_working_dir))
    {
        let is_own = |stack: &mut Stack| stack.workspace_id.as_ref() == Some(&workspace.id);
        let own = stacks.extract_if(.., is_own).last();
        if own.is_some() || found["ref"] == workspace.repo_ref {
            let sibling = stacks.iter().find(|stack| stack.path == workspace.tf_working_dir);
            let backend = json!({ "backend": sibling.map(|stack| &stack.candidate["backend"]) });
            stacks.push(imported(own.map_or(backend, |stack| stack.candidate), workspace));
        }
    }
    anyhow::ensure!(
        !stacks.is_empty() || (found["can_check_states"] == true && source.state_check_id.is_none()),
        "{} has no stack at or below `{directory}`; to see what was skipped: plumb workspace discover {}",
        text(found, "ref"),
        source.url.as_str()
    );
    if let Some(root) = source.root() {
        local_states::add_workspaces(root, &mut stacks);
    }
    stacks.sort_by(|one, other| (&one.path, &one.name).cmp(&(&other.path, &other.name)));
    Ok(stacks)
}

pub(super) fn ask(
    app: &App,
    args: &InitArgs,
    questions: &Questions,
    stacks: &mut Vec<Stack>,
) -> anyhow::Result<Dropped> {
    let unknown = args.skip.iter().filter(|word| !stacks.iter().any(|stack| selects(word, stack)));
    app.screen.warn_all(unknown.map(|word| format!("--skip {word} matches no stack so far.")));
    let mut words = args.skip.clone();
    if questions.is_interactive()
        && stacks.len() > 1
        && !stacks.iter().all(Stack::is_imported)
        && words.is_empty()
    {
        eprintln!("{}", plain(&describe("Stacks", stacks)));
        words = read_words(stacks)?;
    } else if !stacks.is_empty() {
        app.screen.note(&describe("Stacks", stacks));
    }
    // A name takes precedence over a directory with the same name, which can have other stacks.
    let names = Vec::from_iter(words.extract_if(.., |word| stacks.iter().any(|stack| stack.name == *word)));
    let is_dropped =
        |stack: &mut Stack| names.contains(&stack.name) || words.iter().any(|word| selects(word, stack));
    let dropped = Vec::from_iter(stacks.extract_if(.., is_dropped));
    let mut paths = Vec::from_iter(dropped.iter().map(|stack| stack.path.clone()));
    paths.retain(|path| stacks.iter().all(|stack| stack.path != *path));
    anyhow::ensure!(
        dropped.is_empty() || !stacks.is_empty(),
        "every stack was left out, so nothing was imported"
    );
    Ok(Dropped { words, stacks: dropped, paths })
}

pub(super) fn describe(heading: &str, stacks: &[Stack]) -> String {
    let width = stacks.iter().map(|stack| stack.name.len()).max().unwrap_or(0);
    let lines = stacks.iter().zip(1..).map(|(stack, number)| {
        let mut facts = vec![stack.path.clone()];
        facts.extend(stack.var_files().map(str::to_owned));
        facts.extend(stack.terraform_workspace().map(|name| format!("Terraform workspace {name}")));
        let accounts = stack.needs().filter_map(|need| need["input"]["account_id"].as_str());
        facts.extend(accounts.map(|id| format!("account {id}")));
        facts.extend(stack.checked().filter(|status| *status != "unchecked").map(|status| {
            format!("state {status} in {}", text(&stack.candidate["state_check"], "location"))
        }));
        facts.extend(stack.is_imported().then(|| "imported".to_owned()));
        format!("\n{number:>3}  {:width$}  {}", stack.name, facts.join(", "))
    });
    format!("{heading}:{}", String::from_iter(lines))
}

fn read_words(stacks: &[Stack]) -> anyhow::Result<Vec<String>> {
    loop {
        let line = prompt("Stacks to leave out, by number, name or path", "none")?.unwrap_or_default();
        let name = |word: &str| Some(stacks.get(word.parse::<usize>().ok()?.checked_sub(1)?)?.name.clone());
        let words = line.split([' ', ',']).filter(|word| !["", "none"].contains(word));
        let words = Vec::from_iter(words.map(|word| name(word).unwrap_or_else(|| word.to_owned())));
        match words.iter().find(|word| !stacks.iter().any(|stack| selects(word, stack))) {
            Some(word) => eprintln!("`{}` is not in the list.", plain(word)),
            None => return Ok(words),
        }
    }
}

pub(super) fn selects(word: &str, stack: &Stack) -> bool {
    stack.name == word || Path::new(&stack.path).starts_with(word)
}

/// A workspace's own settings count, not those that discovery would propose.
fn imported(mut candidate: Value, workspace: &Existing) -> Stack {
    let own = json!({
        "workspace_id": workspace.id, "name": workspace.name, "path": workspace.tf_working_dir, "kind": workspace.kind,
        "environment": workspace.environment, "aws_account_id": workspace.aws_account_id, "var_files": workspace.var_files,
        "terraform_workspace": workspace.terraform_workspace, "state_mode": workspace.state_mode, "already_imported": true,
    });
    for (field, value) in own.as_object().into_iter().flatten() {
        candidate[field] = value.clone();
    }
    Stack::new(&candidate)
}

fn check(stack: &Stack, source: &Source) -> anyhow::Result<()> {
    let (path, url) = (&stack.path, source.url.as_str());
    if !stack.is_imported()
        && let Some(other) =
            source.existing.iter().find(|one| one.tf_working_dir == *path && one.repo_url != url)
    {
        anyhow::bail!(
            "{path} is imported from another URL of this repository, and would get a second workspace. Use one URL: \
             plumb workspace update {}@{} --repo-url {url}",
            other.name,
            other.environment
        );
    }
    Ok(())
}
