//! Lets pushes start runs, and pull requests too if the Git host and a token are known.
//!
//! Neither starts an apply: the first sync after an opt-in only records the branch.

use plumbline_core::formats::forges::{ForgeKind, host_of_key, repository_key};
use serde_json::{Value, json};

use super::InitArgs;
use super::source::Source;
use super::stacks::Stack;
use crate::api::routes;
use crate::api::views::Repository;
use crate::app::App;
use crate::commands::repositories::{Forge, connect};
use crate::commands::workspaces::opt_in;

/// Returns the remaining steps to a pull request comment.
pub(super) async fn ensure(
    app: &App,
    args: &InitArgs,
    source: &Source,
    stacks: &[Stack],
    verdicts: &[Value],
) -> anyhow::Result<Vec<String>> {
    if args.no_connect {
        return Ok(Vec::new());
    }
    // A workspace that is in use may be opted out on purpose.
    let is_unused = |stack: &&Stack| source.workspace_of(stack).is_none_or(|one| one.last_run.is_none());
    let ready = stacks.iter().filter(|stack| stack.can_plan() && stack.needs().next().is_none());
    let (differing, unused): (Vec<_>, Vec<_>) = ready.filter(is_unused).partition(|stack| {
        verdicts.iter().any(|one| {
            one["name"] == stack.name && (one["status"] == "differs" || one["cause"] == "unmatched_state")
        })
    });
    for Stack { name, .. } in differing {
        app.screen.tell(&format!(
            "Pushes stay off for {name}, which does not match its state. To turn them on: plumb workspace git {name} --enable"
        ));
    }
    let unused = Vec::from_iter(unused.iter().map(|stack| {
        json!({ "id": stack.workspace_id, "name": stack.name, "autoplan_disabled": stack.candidate["autoplan_disabled"] })
    }));
    opt_in::run(app, &unused).await?;

    let key = repository_key(&source.url);
    // At version 1, no user has connected the repository.
    let is_connected = |repository: &Repository| repository.key == key && repository.version > 1;
    let connected = app.client.call(routes::LIST_REPOSITORIES, []).find(is_connected).await?;
    let is_plain_git = matches!(args.forge, Some(Forge::None)) || source.url.local_path().is_some();
    if is_plain_git || (connected.is_some() && args.forge.is_none() && !args.token_stdin) {
        return Ok(Vec::new());
    }
    let open = "Open a pull request to get its plan as a comment.".to_owned();
    let is_known = connected.is_some() || ForgeKind::of_host(host_of_key(&key)).is_some();
    if source.has_token() && (is_known || args.forge.is_some()) {
        let poll_only = args.poll_only || app.server().is_loopback();
        connect::without_opt_in(app, &source.url, args.forge, poll_only).await?;
        app.screen.note(&format!("Connected {key}."));
        let link = format!("To use comment commands: plumb git-host link {} LOGIN", host_of_key(&key));
        return Ok(vec![open, link]);
    }
    let token = if source.has_token() { "" } else { " --token-stdin < token.txt" };
    let (forge, others) =
        if is_known { ("", "") } else { (" --git-host gitea", "   # or github, gitlab, forgejo") };
    let setup = format!(
        "For pull request comments, connect with a Git token that can write to the repository:\n     \
         plumb init --no-plan{forge}{token}{others}"
    );
    Ok(vec![setup, open])
}
