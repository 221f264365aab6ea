//! The dependencies that a stack lacks on the stacks whose states it reads. They are listed, and never set.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{LISTED_MAX, Need, Supplies};
use crate::formats::actions::Action;
use crate::formats::configurations::{StateIdentity, parse_literals};
use crate::formats::text::shell_word;
use crate::targets::discovery::listing::Known;
use crate::targets::discovery::rules::{Survey, key};
use crate::targets::discovery::tree::Tree;
use crate::targets::discovery::{Candidate, NeedInput};
use crate::targets::workspaces::variants::Variant;

const KIND: &str = "dependency";

/// The data sources of a stack, each with the state that it reads if that is known.
pub(super) type Reads = Vec<(String, Option<StateIdentity>)>;
/// The names of each workspace's upstream workspaces.
type Graph = BTreeMap<String, BTreeSet<String>>;

/// A workspace of the repository, or a candidate that will become one.
struct Owner {
    name: String,
    state: Option<StateIdentity>,
    is_unit: bool,
}

/// `reads` has positions in `candidates`.
pub(super) fn add_needs(
    (survey, tree): (&Survey<'_>, &Tree),
    (existing, supplies): (&[Known], &Supplies),
    reads: &[(usize, Reads)],
    candidates: &mut [Candidate],
) {
    let (owners, current) = owners((survey, tree), (existing, supplies), candidates);
    let owner = |state: Option<&StateIdentity>| {
        let state = state?;
        let mut all = owners.iter().filter(|one| one.state.as_ref().is_some_and(|own| own.is_read_by(state)));
        all.next().filter(|_| all.next().is_none())
    };
    let mut wanted = current.clone();
    for (at, reads) in reads {
        let upstream = reads.iter().filter_map(|(_, state)| Some(owner(state.as_ref())?.name.clone()));
        wanted.entry(candidates[*at].name.clone()).or_default().extend(upstream);
    }
    for (at, reads) in reads {
        let candidate = &mut candidates[*at];
        let has = current.get(&candidate.name).cloned().unwrap_or_default();
        let (mut missing, mut in_code, mut open) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for (address, state) in reads {
            match owner(state.as_ref()) {
                None => open.insert(format!("which workspace has the state that {address} reads")),
                Some(Owner { name, .. }) if *name == candidate.name || has.contains(name) => false,
                Some(Owner { name, .. }) if reaches(&wanted, name, &candidate.name) => {
                    open.insert(format!("whether it runs after {name}, since each needs the other"))
                }
                // The next import would remove any other dependency between two units.
                Some(Owner { name, is_unit: true, .. }) if candidate.settings.wrapper.is_some() => {
                    in_code.insert(name.as_str())
                }
                Some(Owner { name, .. }) => missing.insert(name.as_str()),
            };
        }
        if !missing.is_empty() {
            // The command replaces the list.
            let all = has.iter().map(String::as_str).chain(missing.iter().copied());
            let action = Action::SetUpstreams { upstreams: all.map(str::to_owned).collect() };
            let names = Vec::from_iter(missing.into_iter().map(str::to_owned));
            let summary = format!("a dependency on {}, whose state it reads", names.join(", "));
            let need = Need::new(KIND, summary, action, &shell_word(&candidate.name));
            candidate.readiness.needs.push(need.with_input(NeedInput::Upstreams { names }));
        }
        candidate.readiness.needs.extend(in_code.into_iter().map(|name| Need {
            is_undetermined: false,
            ..Need::undetermined(
                KIND,
                format!("a Terragrunt `dependencies` entry for {name}, whose state it reads"),
            )
        }));
        candidate
            .readiness
            .needs
            .extend(open.into_iter().take(LISTED_MAX).map(|summary| Need::undetermined(KIND, summary)));
    }
}

/// Also returns the dependencies that they have, or that the import gives them.
fn owners(
    (survey, tree): (&Survey<'_>, &Tree),
    (existing, supplies): (&[Known], &Supplies),
    candidates: &[Candidate],
) -> (Vec<Owner>, Graph) {
    let (mut owners, mut graph) = (Vec::new(), Graph::new());
    let mut add =
        |name: &str, path: &str, var_files: &[String], workspace: Option<&str>, variant: &Variant| {
            let state = state(survey, tree, path, var_files, workspace, variant);
            let is_unit = survey.directories.units.all.contains_key(key(path));
            owners.push(Owner { name: name.to_owned(), state, is_unit });
        };
    for Known { id, workspace: one, kind_on_branch, .. } in existing {
        if kind_on_branch.is_some() {
            add(
                &one.name,
                &one.tf_working_dir,
                &one.var_files,
                one.terraform_workspace.as_deref(),
                &one.variant,
            );
        }
        if let Some(has) = supplies.workspaces.get(id) {
            graph.insert(one.name.clone(), has.depends_on.iter().cloned().collect());
        }
    }
    let renamed = BTreeMap::from_iter(candidates.iter().map(|one| (&one.listed_name, &one.name)));
    for one in candidates {
        if !one.already_imported {
            add(
                &one.name,
                &one.path,
                &one.var_files,
                one.terraform_workspace.as_deref(),
                &one.settings.variant,
            );
            let upstream =
                one.settings.depends_on.iter().map(|name| renamed.get(name).copied().unwrap_or(name));
            graph.insert(one.name.clone(), upstream.cloned().collect());
        }
    }
    (owners, graph)
}

/// Where the code stores the state of one deployment.
pub(in crate::targets::discovery) fn state(
    survey: &Survey<'_>,
    tree: &Tree,
    path: &str,
    var_files: &[String],
    workspace: Option<&str>,
    variant: &Variant,
) -> Option<StateIdentity> {
    let directory = key(path);
    if let Some(unit) = survey.directories.units.find(directory, variant).filter(|unit| unit.has_remote_state)
    {
        let settings = Value::Object(unit.provisions.backend_settings.clone());
        return StateIdentity::of_backend(
            unit.provisions.backend.as_deref()?,
            &settings,
            workspace,
            directory,
        );
    }
    let Some(backend) = &survey.directories.all.get(directory)?.module.backend else {
        return StateIdentity::of_backend("local", &Value::Null, workspace, directory);
    };
    let file = survey.backend_file(path, var_files, variant).and_then(|file| {
        let file = tree.resolve(&format!("{directory}/{file}"))?;
        parse_literals(&file, tree.contents.get(&file)?.as_ref().ok()?).ok()
    });
    // The later settings win.
    StateIdentity::of_backend(
        &backend.kind,
        &json!([backend.settings, file, variant.backend_config]),
        workspace,
        directory,
    )
}

fn reaches(graph: &Graph, from: &str, to: &str) -> bool {
    let (mut pending, mut seen) = (vec![from], BTreeSet::new());
    while let Some(name) = pending.pop() {
        if seen.insert(name) {
            pending.extend(graph.get(name).into_iter().flatten().map(String::as_str));
        }
    }
    seen.contains(to)
}
