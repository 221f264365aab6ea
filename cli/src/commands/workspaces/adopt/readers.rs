//! Finds the data sources and Terragrunt dependencies that still read an old location.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{Backend, Module, is_tool_directory, read_files, tfe_readers};
use plumbline_core::formats::variables::environment::is_token_for;
use serde_json::Value;

use super::checkouts::{Checkouts, Code};
use super::dependents;
use super::old_state::{Location, normalize};
use super::report::{Reader, Report};
use crate::api::routes;
use crate::api::views::{StateConsumers, Workspace};
use crate::app::App;
use crate::checkout::is_same_repository;
use crate::output::Progress;

/// Backend settings that tell one state from another.
const IDENTITY_SETTINGS: [&str; 11] = [
    "address",
    "bucket",
    "container_name",
    "key",
    "organization",
    "path",
    "prefix",
    "schema_name",
    "secret_suffix",
    "storage_account_name",
    "workspaces.name",
];

/// Searches every directory of the workspaces' repositories, and adds the readers to the report.
pub(super) async fn search(
    checkouts: &mut Checkouts,
    progress: &Progress,
    workspaces: &[Workspace],
    report: &mut Report,
) {
    let mut searched = BTreeSet::new();
    for workspace in workspaces.iter().filter(|it| searched.insert((&it.repo_url, &it.repo_ref))) {
        let (repo_url, repo_ref) = (&workspace.repo_url, &workspace.repo_ref);
        progress.now(&format!("searching {repo_url} for readers of the old states"));
        let read = |code: Code| Ok((remote_states(&code.fetched)?, dependents::units(&code.fetched)));
        let Ok((found, units)) = checkouts.fetch(workspace).await.and_then(read) else {
            report.unsearched_repositories.insert(repo_url.clone());
            continue;
        };
        for item in &mut report.items {
            let Some(location) = &item.location else { continue };
            let reader = |directory: &str, address: &str, is_certain| Reader {
                repo_url: repo_url.clone(),
                repo_ref: repo_ref.clone(),
                directory: if directory.is_empty() { "." } else { directory }.to_owned(),
                address: address.to_owned(),
                is_certain,
                is_served: false,
            };
            for (directory, address, backend) in &found {
                let is_certain = reads(backend, (repo_url, directory), location);
                item.readers.extend(is_certain.map(|it| reader(&directory.to_string_lossy(), address, it)));
            }
            let Some(adopted) =
                item.unit.as_deref().filter(|_| is_same_repository(repo_url, &location.repo_url))
            else {
                continue;
            };
            for (directory, unit) in units.iter().filter(|(directory, _)| directory != adopted) {
                let is_certain = dependents::reads(unit, adopted);
                item.readers.extend(is_certain.map(|it| reader(directory, "a Terragrunt dependency", it)));
            }
        }
    }
}

/// Marks the readers whose runs already get the current outputs.
pub(super) async fn mark_served(app: &App, workspaces: &[Workspace], report: &mut Report) {
    let aliases: Vec<Value> = app.client.call(routes::LIST_HOST_ALIASES, []).all().await.unwrap_or_default();
    for item in report.items.iter_mut().filter(|item| !item.readers.is_empty()) {
        let listed = app.client.call(routes::LIST_STATE_CONSUMERS, [&item.workspace_id]).send().await;
        // The adoption has succeeded. Without the list, the report advises sharing for every reader.
        let Some(consumers) = listed.ok().and_then(|list| list.read::<StateConsumers>().ok()) else {
            continue;
        };
        let ids = Vec::from_iter(consumers.items.iter().map(|consumer| consumer.workspace_id.as_str()));
        let mut redirected = Vec::new();
        if let Some(host) = item.location.as_ref().and_then(|old| aliased_host(old, &item.name, &aliases)) {
            for id in &ids {
                if Box::pin(uses_alias(app, id, host)).await.unwrap_or(false) {
                    redirected.push(*id);
                }
            }
        }
        for reader in &mut item.readers {
            reader.is_served = is_served(reader, workspaces, &ids, &redirected);
        }
    }
}

/// The old state's host, if an alias leads its readers to the workspace with this name.
fn aliased_host<'a>(old: &'a Location, name: &str, aliases: &[Value]) -> Option<&'a str> {
    let setting = |key: &str| old.backend.settings.get(key).map(String::as_str);
    let (host, organization) = (setting("hostname").unwrap_or("app.terraform.io"), setting("organization")?);
    let old_name = match setting("workspaces.name") {
        Some(named) => named.to_owned(),
        None => {
            [setting("workspaces.prefix").unwrap_or_default(), old.terraform_workspace.as_deref()?].concat()
        }
    };
    let has_alias = aliases
        .iter()
        .any(|it| it["host"] == host.to_lowercase() && it["organization"] == organization.to_lowercase());
    (has_alias && old_name.eq_ignore_ascii_case(name)).then_some(host)
}

/// A workspace with its own token reaches the real host.
async fn uses_alias(app: &App, workspace_id: &str, host: &str) -> anyhow::Result<bool> {
    let variables: Value =
        app.client.call(routes::GET_EFFECTIVE_VARIABLES, [workspace_id]).send().await?.read()?;
    let is_token = |key: &str| key == "TFE_TOKEN" || is_token_for(key, host);
    Ok(!variables["items"].as_array().into_iter().flatten().filter_map(|it| it["key"].as_str()).any(is_token))
}

/// `redirected` are the consumers whose runs use an alias of the old host, which a `tfe_outputs` data source needs.
fn is_served(reader: &Reader, workspaces: &[Workspace], consumers: &[&str], redirected: &[&str]) -> bool {
    let needs_alias = reader.address.starts_with("data.tfe_outputs.");
    let is_allowed = |id: &str| consumers.contains(&id) && (!needs_alias || redirected.contains(&id));
    let own = Vec::from_iter(workspaces.iter().filter(|it| {
        is_same_repository(&it.repo_url, &reader.repo_url)
            && it.repo_ref == reader.repo_ref
            && normalize(Path::new(&it.tf_working_dir)) == normalize(Path::new(&reader.directory))
    }));
    !own.is_empty() && own.iter().all(|it| is_allowed(&it.id))
}

/// Every data source in a repository that reads a state: its directory relative to the root, its address and its backend.
fn remote_states(root: &Path) -> std::io::Result<Vec<(PathBuf, String, Backend)>> {
    let (mut found, mut directories) = (Vec::new(), vec![PathBuf::new()]);
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(root.join(&directory))? {
            let entry = entry?;
            if entry.file_type()?.is_dir() && !is_tool_directory(&entry.file_name().to_string_lossy()) {
                directories.push(directory.join(entry.file_name()));
            }
        }
        let (files, _) = read_files("tofu", &root.join(&directory), root)?;
        let module = Module::parse(files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())));
        for (kind, readers) in
            [("terraform_remote_state", module.remote_states), ("tfe_outputs", tfe_readers(&files))]
        {
            for reader in readers {
                found.push((directory.clone(), format!("data.{kind}.{}", reader.name), reader.backend));
            }
        }
    }
    found.sort_by(|one, other| one.0.cmp(&other.0));
    Ok(found)
}

/// `None` if the reader reads another state; `Some(false)` if that depends on values that are not literals.
fn reads(reader: &Backend, (repo_url, directory): (&str, &Path), old: &Location) -> Option<bool> {
    // A reader uses the `remote` backend for the state of a `cloud` block.
    let kind = if old.backend.kind == "cloud" { "remote" } else { &old.backend.kind };
    if !reader.kind.is_empty() && reader.kind != kind {
        return None;
    }
    let mut wanted = old.backend.settings.clone();
    let mut given = reader.settings.clone();
    if kind == "local" {
        is_same_repository(repo_url, &old.repo_url).then_some(())?;
        given
            .entry("path".into())
            .and_modify(|path| *path = normalize(&directory.join(&path)).display().to_string());
    }
    // The reader's `workspace` argument is unknown, unless its settings name the workspace's own object.
    let mut is_certain = !reader.kind.is_empty() && (old.terraform_workspace.is_none() || kind == "local");
    if let Some(name) = &old.terraform_workspace {
        let setting = |name: &str, default| old.backend.settings.get(name).map_or(default, String::as_str);
        let (key, value) = match kind {
            "remote" => ("workspaces.name", format!("{}{name}", setting("workspaces.prefix", ""))),
            _ => {
                ("key", format!("{}/{name}/{}", setting("workspace_key_prefix", "env:"), setting("key", "")))
            }
        };
        if given.get(key) == Some(&value) {
            wanted.insert(key.into(), value);
            is_certain = true;
        }
    }
    for name in IDENTITY_SETTINGS {
        match (wanted.get(name), given.get(name)) {
            (Some(_), None) => is_certain = false,
            (wanted, given) if wanted != given => return None,
            _ => {}
        }
    }
    Some(is_certain)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn backend(text: &str) -> Backend {
        let mut words = text.split(' ');
        let kind = words.next().unwrap().to_owned();
        let pairs = words.map(|word| word.split_once('=').unwrap());
        Backend { kind, settings: pairs.map(|(name, text)| (name.to_owned(), text.to_owned())).collect() }
    }

    #[test]
    fn a_reader_is_served_if_every_workspace_of_its_directory_is_a_consumer_with_the_alias_it_needs() {
        let workspaces =
            [("a", "app"), ("b", "twins"), ("c", "twins"), ("d", "aliased")].map(|(id, directory)| {
                let fields = serde_json::json!({
                    "id": id, "name": id, "repo_url": "r", "repo_ref": "main", "tf_working_dir": directory,
                });
                serde_json::from_value::<Workspace>(fields).unwrap()
            });
        for (directory, address, expected) in [
            ("app", "a Terragrunt dependency", true),
            ("app", "data.terraform_remote_state.it", true),
            ("app", "data.tfe_outputs.it", false),
            ("aliased", "data.tfe_outputs.it", true),
            ("twins", "data.terraform_remote_state.it", false),
            ("not-imported", "a Terragrunt dependency", false),
        ] {
            let reader = Reader {
                repo_url: "r".into(),
                repo_ref: "main".into(),
                directory: directory.into(),
                address: address.into(),
                is_certain: true,
                is_served: false,
            };
            let found = is_served(&reader, &workspaces, &["a", "b", "d"], &["d"]);
            assert_eq!(found, expected, "{directory}: {address}");
        }
    }

    #[test]
    fn an_alias_serves_the_old_host_and_organization_if_the_workspace_kept_its_name() {
        let aliases = [serde_json::json!({ "host": "app.terraform.io", "organization": "acme" })];
        for (old, expected) in [
            ("cloud organization=Acme workspaces.name=Net-prod", true),
            ("remote organization=acme workspaces.prefix=net-", true),
            ("cloud organization=acme workspaces.name=renamed", false),
            ("cloud organization=other workspaces.name=net-prod", false),
            ("cloud hostname=tfe.test organization=acme workspaces.name=net-prod", false),
            ("s3 bucket=b", false),
        ] {
            let terraform_workspace = Some("prod".to_owned());
            let location = Location { backend: backend(old), terraform_workspace, repo_url: "r".into() };
            assert_eq!(aliased_host(&location, "net-prod", &aliases).is_some(), expected, "{old}");
        }
    }

    #[test]
    fn a_reader_matches_by_the_settings_that_identify_the_state() {
        let (s3, cloud) = ("s3 bucket=b key=k region=r", "cloud organization=o");
        for (old, workspace, reader, expected) in [
            (s3, None, "s3 bucket=b key=k", Some(true)),
            (s3, None, "s3 bucket=b key=other", None),
            (s3, None, "gcs bucket=b", None),
            (s3, None, "s3 key=k", Some(false)),
            (s3, Some("prod"), "s3 bucket=b key=k", Some(false)),
            (s3, Some("prod"), "s3 bucket=b key=env:/prod/k", Some(true)),
            (s3, Some("prod"), "s3 bucket=b key=env:/dev/k", None),
            (cloud, Some("w"), "remote organization=o workspaces.name=w", Some(true)),
            (cloud, Some("w"), "remote organization=o workspaces.name=x", None),
            ("local path=net/terraform.tfstate", None, "local path=../net/terraform.tfstate", Some(true)),
            ("local path=net/terraform.tfstate", None, "local path=net/terraform.tfstate", None),
        ] {
            let terraform_workspace = workspace.map(str::to_owned);
            let location = Location { backend: backend(old), terraform_workspace, repo_url: "r".into() };
            assert_eq!(
                reads(&backend(reader), ("r", Path::new("app")), &location),
                expected,
                "{old}: {reader}"
            );
        }
    }

    #[test]
    fn only_the_directories_of_tools_are_skipped() {
        let root = tempfile::tempdir().unwrap();
        for directory in [".infra", ".terraform"].map(|name| root.path().join(name)) {
            std::fs::create_dir(&directory).unwrap();
            std::fs::write(directory.join("main.tf"), "data \"terraform_remote_state\" \"a\" {}\n").unwrap();
        }
        let found = super::remote_states(root.path()).unwrap();
        assert_eq!(Vec::from_iter(found.iter().map(|(directory, ..)| directory.to_str())), [Some(".infra")]);
    }
}
