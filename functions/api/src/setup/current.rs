//! The business unit's objects as entries. The API's lists leave out what Plumbline manages itself: the workspaces of
//! instances and of open pull requests, and bundled and Git policies.

use std::collections::{BTreeSet, HashMap, HashSet};

use plumbline_core::orchestration::setups::{self, UnitFacts};
use serde_json::{Value, json};

use super::client::Client;
use super::entry::{Entry, items, pairs, text};
use super::file::File;
use super::kinds::{KINDS, Kind, children, has, path};
use super::names::Names;
use super::records::Unmatched;
use super::schema;
use crate::problem::Problem;

pub(super) struct Current {
    pub(super) facts: UnitFacts,
    /// In the order of their addresses.
    pub(super) entries: Vec<Entry>,
    pub(super) names: Names,
    pub(super) unmatched: Unmatched,
    /// The top-level sections that the caller cannot read.
    pub(super) hidden: BTreeSet<&'static str>,
    pub(super) warnings: Vec<String>,
}

impl Current {
    /// An object that is renamed, in the file or elsewhere, is known by its name in the file. Its fields have the stored name.
    pub(super) async fn read(client: &Client, file: Option<&File>) -> Result<Self, Problem> {
        let mut facts = setups::load(&client.deps, &client.ctx).await?;
        let mut current = Self {
            unmatched: Unmatched::new(std::mem::take(&mut facts.records)),
            facts,
            entries: Vec::new(),
            names: Names::default(),
            hidden: BTreeSet::new(),
            warnings: Vec::new(),
        };
        for (id, email) in &current.facts.users {
            current.names.insert("users", email, id);
        }
        for kind in KINDS.iter() {
            let views = current.views(client, kind).await;
            match views {
                Ok(views) => current.add(kind, views, file)?,
                Err(problem) if problem.status == 403 => _ = current.hidden.insert(kind.root()),
                Err(problem) => return Err(problem),
            }
        }
        // Every member can list teams, so an empty list proves no right to manage them.
        if current.hidden.contains("grants") {
            current.hidden.insert("teams");
        }
        current.entries.sort_by_cached_key(Entry::address);
        Ok(current)
    }

    /// The objects that are deleted with this one.
    pub(super) fn nested<'a>(&'a self, parent: &'a Entry) -> impl Iterator<Item = &'a Entry> {
        children(parent.kind.section).into_iter().flat_map(move |kind| {
            let place = (kind.rank, &parent.name);
            let first = self.entries.partition_point(|entry| (entry.kind.rank, &entry.parent) < place);
            self.entries[first..].iter().take_while(move |entry| (entry.kind.rank, &entry.parent) == place)
        })
    }

    /// Each object of a kind, with the name of its parent.
    async fn views(&self, client: &Client, kind: &Kind) -> Result<Vec<(String, Value)>, Problem> {
        if kind.integration.is_some() {
            return Ok(vec![(String::new(), client.get(kind.item).await?)]);
        }
        let mut views = Vec::new();
        if kind.parent.is_empty() {
            for mut view in client.list(kind.collection).await? {
                if has("teams policies", kind.section) {
                    let route = path(kind.item, &[text(&view["id"])]);
                    view = client.get(&route).await?;
                }
                views.push((String::new(), view));
            }
            return Ok(views);
        }
        let mut schedules: HashMap<String, Vec<Value>> = HashMap::new();
        if kind.section == "schedules" {
            for view in client.list("/schedules").await? {
                schedules.entry(text(&view["workspace_id"]).to_owned()).or_default().push(view);
            }
        }
        for parent in &self.entries {
            if parent.kind.section != kind.parent {
                continue;
            }
            let route = path(kind.collection, &[parent.id()]);
            let found = match kind.section {
                "schedules" => schedules.remove(parent.id()).unwrap_or_default(),
                "directory_rules" => items(&client.get(&route).await?["rules"]).to_vec(),
                "variables" if parent.view["has_variables"] == false => Vec::new(),
                "variables" => client.list(&route).await?,
                settings => vec![parent.view[settings].clone()],
            };
            views.extend(found.into_iter().map(|view| (parent.name.clone(), view)));
        }
        Ok(views)
    }

    fn add(
        &mut self,
        kind: &'static Kind,
        views: Vec<(String, Value)>,
        file: Option<&File>,
    ) -> Result<(), Problem> {
        let wanted = file.map(|file| file.entries.as_slice()).unwrap_or_default();
        let (mut entries, mut taken, mut ambiguous) = (Vec::new(), HashSet::new(), BTreeSet::<String>::new());
        for (parent, view) in views {
            let Some(view) = self.adapt(kind, view) else { continue };
            let mut fields = schema::project(&kind.schema, &view);
            self.names.name_all(&mut fields);
            let entry = Entry { view, ..Entry::new(kind, &parent, fields) };
            if !taken.insert(entry.name.clone()) && kind.noun == "workspace" {
                ambiguous.insert(entry.name.clone());
            }
            entries.push(entry);
        }
        let renames = renames(kind, wanted)?;
        for name in &ambiguous {
            let message = format!(
                "several workspaces are named {name}; give them distinct names with `plumb workspace update`"
            );
            let listed = wanted.iter().find(|entry| entry.kind.rank == kind.rank && entry.name == *name);
            if let Some(entry) = listed.or(renames.get(name).copied()) {
                return Err(entry.invalid("name", &message));
            }
            self.warnings.push(format!("Left out: {message}."));
        }
        entries.retain(|entry| !ambiguous.contains(&entry.name));
        self.unmatched.attach(kind, &self.names, &mut entries);
        if let Some(file) = file.filter(|file| !file.is_version_1) {
            self.follow_outside_renames(kind, file, &renames, &mut entries);
        }
        for mut entry in entries {
            if let Some(new) = renames.get(&entry.name) {
                if taken.contains(&new.name) {
                    return Err(
                        new.invalid("renamed_from", &format!("already exists, and so does {}", entry.name))
                    );
                }
                self.names.alias(kind.section, &entry.name, &new.name);
                entry.name.clone_from(&new.name);
            }
            if kind.parent.is_empty() {
                self.names.insert(kind.section, &entry.name, entry.id());
            }
            self.entries.push(entry);
        }
        Ok(())
    }

    /// Keeps an object that was renamed elsewhere paired with its entry, which would otherwise create a second object.
    fn follow_outside_renames(
        &mut self,
        kind: &Kind,
        file: &File,
        renames: &HashMap<String, &Entry>,
        entries: &mut [Entry],
    ) {
        let listed: HashSet<_> =
            file.entries.iter().filter(|entry| entry.kind.rank == kind.rank).map(Entry::address).collect();
        let stored: HashSet<_> = entries.iter().map(Entry::address).collect();
        for entry in entries
            .iter_mut()
            .filter(|entry| !listed.contains(&entry.address()) && !renames.contains_key(&entry.name))
        {
            let Some(record) = &entry.record else { continue };
            let name = renames.get(&record.name).map_or(&record.name, |new| &new.name).clone();
            let address = (kind.rank, entry.parent.clone(), name.clone());
            if listed.contains(&address) && !stored.contains(&address) {
                self.names.alias(kind.section, &entry.name, &name);
                entry.name = name;
            }
        }
    }

    /// Gives a response the fields of its request. `None` if the object does not belong in the file.
    fn adapt(&self, kind: &Kind, mut view: Value) -> Option<Value> {
        match kind.noun {
            "variable" => view["secret"] = json!({ "configured": view["is_secret"] }),
            "Git credential" => {
                let field = if view["kind"] == "token" { "token" } else { "private_key" };
                view[field] = view["secret"].clone();
                if view["kind"] != "ssh_key" {
                    view["host_keys"] = Value::Null;
                }
            }
            "workspace" => {
                let links = self.facts.links.get(text(&view["id"]))?;
                pairs(links).for_each(|(name, value)| view[name] = value.clone());
            }
            "team" => {
                view["all_members"] = view["members"].clone();
                let direct = items(&view["members"]).iter().filter(|member| member["is_direct"] == true);
                view["members"] = Value::from_iter(direct.map(|member| member["email"].clone()));
                view["groups"] =
                    Value::from_iter(items(&view["groups"]).iter().map(|group| group["name"].clone()));
            }
            // Each workspace's repository is recorded automatically. Connecting it raises the version.
            "repository" if view["version"] == 1 => return None,
            "directory rule" => view["ignore"] = json!(view["workspace"].is_null()),
            "instance" if has("deleting deleted", text(&view["status"])) => return None,
            "instance" => {
                let live =
                    items(&view["deliveries"]).iter().filter(|delivery| delivery["status"] != "removing");
                let targets = live.map(|delivery| {
                    ["cluster", "namespace", "secret"].map(|part| text(&delivery[part])).join("/")
                });
                view["deliver_to"] = Value::from_iter(targets);
                let given = self.facts.given_inputs.get(text(&view["id"]));
                view["given_inputs"] = json!(given);
            }
            _ => {}
        }
        Some(view)
    }
}

/// The entries of a kind that have `renamed_from`, by their previous name.
fn renames<'a>(kind: &Kind, wanted: &'a [Entry]) -> Result<HashMap<String, &'a Entry>, Problem> {
    let wanted =
        Vec::from_iter(wanted.iter().filter(|entry| kind.is_renamable() && entry.kind.rank == kind.rank));
    let mut used: HashSet<String> = wanted.iter().map(|entry| entry.name.clone()).collect();
    let mut renames = HashMap::new();
    for entry in wanted {
        let Some(old) = entry.renamed_from() else {
            continue;
        };
        if !used.insert(old.clone()) {
            return Err(entry.invalid("renamed_from", &format!("the file still uses the name {old}")));
        }
        renames.insert(old, entry);
    }
    Ok(renames)
}
