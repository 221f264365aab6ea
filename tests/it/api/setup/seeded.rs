//! Mixes edits of the file, edits outside it and interrupted applies, and compares the API with a model.

use std::collections::BTreeMap;

use plumbline_core::platform::secrets::{Domain, Place};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::*;

const SEEDS: u64 = 2;
const ROUNDS: usize = 50;
/// Makes an apply fail when it records an update, or just after a creation.
const FAULT: &str = "ALTER TABLE setup_objects ADD CONSTRAINT fault CHECK (object_id IS NULL) NOT VALID";
const REPAIR: &str = "ALTER TABLE setup_objects DROP CONSTRAINT fault";
/// Two variables of a workspace, its description, a team's member and a grant. The last two are only present or absent.
const SLOTS: [&str; 5] = ["plain", "secret", "description", "member", "grant"];

type Values = BTreeMap<&'static str, String>;

struct World<'a> {
    plane: &'a TestPlane,
    admin: Admin<'a>,
    rng: StdRng,
    file: Values,
    applied: Values,
    events: Vec<&'static str>,
}

#[tokio::test]
async fn no_outside_edit_is_lost_and_no_changes_means_that_the_file_is_applied() {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for seed in 0..SEEDS {
        let plane = TestPlane::start().await;
        let mut world = World {
            plane: &plane,
            admin: prepare(&plane).await,
            rng: StdRng::seed_from_u64(seed),
            file: Values::new(),
            applied: Values::new(),
            events: Vec::new(),
        };
        apply(&world.admin, &world.request()).await;
        for round in 0..ROUNDS {
            for _ in 0..world.rng.random_range(0..4) {
                world.edit().await;
            }
            world.apply(&format!("seed {seed}, round {round}")).await;
        }
        world.events.iter().for_each(|event| *counts.entry(event).or_default() += 1);
    }
    for event in [
        "no changes",
        "overwritten",
        "interrupted",
        "failed",
        "deleted",
        "left alone",
        "kept",
        "withheld",
        "stopped",
    ]
    .iter()
    .chain(&SLOTS)
    {
        assert!(counts.get(event) >= Some(&2), "{event}: {counts:?}");
    }
}

impl World<'_> {
    fn request(&self) -> Value {
        let entry = |slot, value: Value| Vec::from_iter(self.file.get(slot).map(|_| value));
        let variables = [
            entry("plain", json!({ "key": "plain", "value": self.file.get("plain") })),
            entry("secret", json!({ "key": "secret", "secret": { "from_env": "SECRET" } })),
        ];
        let text = |slot| self.file.get(slot).cloned().unwrap_or_default();
        let file = json!({
            "business_unit": "default", "version": 2,
            "workspaces": [{
                "name": "app", "environment": "dev", "repo_url": "", "description": text("description"),
                "variables": variables.concat(),
            }],
            "teams": [{ "name": "web", "members": entry("member", json!("ada@example.com")) }],
            "grants": entry("grant", grant()),
        });
        json!({ "file": file.to_string(), "secrets": { "SECRET": text("secret") } })
    }

    /// Reads the database, because the export shares its code with the diff.
    async fn live(&self) -> Values {
        const LIVE: &str = "
            SELECT key, value_sealed, id FROM variables
            UNION ALL SELECT 'description', description, NULL FROM workspaces WHERE description <> ''
            UNION ALL SELECT 'member', '', NULL FROM team_members
            UNION ALL SELECT 'grant', '', NULL FROM grants";
        let mut live = Values::new();
        for found in self.plane.db().conn().await.unwrap().query(LIVE, &[]).await.unwrap() {
            let (slot, mut value): (&str, String) = (found.get(0), found.get(1));
            if let Some(row) = found.get(2) {
                let place = Place { table: "variables", column: "value_sealed", row };
                value = self.plane.deps.keys.open(Domain::Variables, place, &value).unwrap().expose().into();
            }
            live.insert(SLOTS.into_iter().find(|one| *one == slot).unwrap(), value);
        }
        live
    }

    async fn edit(&mut self) {
        let (slot, live) = (SLOTS[self.rng.random_range(0..SLOTS.len())], self.live().await);
        let (is_flag, is_outside) = (matches!(slot, "member" | "grant"), self.rng.random_bool(0.4));
        let exists = if is_outside { &live } else { &self.file }.contains_key(slot);
        let fresh = if is_flag { String::new() } else { format!("v{}", self.rng.random::<u32>()) };
        let value = (!exists || (!is_flag && self.rng.random_bool(0.6))).then_some(fresh);
        if !is_outside {
            let accepts_live = self.rng.random_bool(0.2);
            return set(&mut self.file, slot, if accepts_live { live.get(slot) } else { value.as_ref() });
        }
        self.edit_outside(slot, exists, value).await;
    }

    async fn edit_outside(&self, slot: &str, exists: bool, value: Option<String>) {
        let admin = &self.admin;
        let workspace = path_of(admin, "workspaces", "name", "app").await;
        let variables = format!("{workspace}/variables");
        let (method, path, body) = match (slot, exists) {
            ("description", _) => ("PUT", workspace, json!({ "description": value.unwrap_or_default() })),
            ("member", _) => {
                let member =
                    path_of(admin, "users", "email", "ada@example.com").await.replace("users", "/members");
                (
                    if exists { "DELETE" } else { "PUT" },
                    path_of(admin, "teams", "name", "web").await + &member,
                    json!({}),
                )
            }
            ("grant", true) => ("DELETE", path_of(admin, "grants", "team", "web").await, json!({})),
            ("grant", false) => ("POST", "grants".into(), grant()),
            (_, false) => {
                ("POST", variables, json!({ "key": slot, "value": value, "is_secret": slot == "secret" }))
            }
            (_, true) => {
                let method = if value.is_some() { "PATCH" } else { "DELETE" };
                (method, path_of(admin, &variables, "key", slot).await, json!({ "value": value }))
            }
        };
        admin.edit(method, &path, body).await;
    }

    /// The description and the member are fields of objects that the file always has.
    fn is_managed(&self, slot: &str) -> bool {
        matches!(slot, "description" | "member")
            || self.file.contains_key(slot)
            || self.applied.contains_key(slot)
    }

    async fn apply(&mut self, place: &str) {
        let (before, overwrites) = (self.live().await, self.rng.random_bool(0.3));
        let request = with(self.request(), "overwrite", overwrites);
        let shown = diff(&self.admin, &request).await;
        let context =
            format!("{place}: file {:?}, applied {:?}, live {before:?}: {shown:#}", self.file, self.applied);
        let mut differing = Vec::from_iter(
            SLOTS.into_iter().filter(|slot| self.is_managed(slot) && before.get(slot) != self.file.get(slot)),
        );
        let conflicts = Vec::from_iter(
            differing.iter().copied().filter(|slot| before.get(slot) != self.applied.get(slot)),
        );
        let (kept, stopping): (Vec<&str>, Vec<&str>) = (conflicts.iter().copied().filter(|_| !overwrites))
            .partition(|slot| self.file.get(slot) == self.applied.get(slot));
        let widens = |slot: &&str| {
            !kept.is_empty() && matches!(*slot, "member" | "grant") && self.file.contains_key(slot)
        };
        differing.retain(|slot| !kept.contains(slot));
        let withheld = differing.iter().copied().filter(widens).count();
        differing.retain(|slot| !widens(slot));
        let mut ids = column(&shown, "id");
        let counts =
            ["changes", "kept", "withheld", "conflicts"].map(|list| shown[list].as_array().unwrap().len());
        assert_eq!(counts, [differing.len(), kept.len(), withheld, kept.len() + stopping.len()], "{context}");
        self.events.extend(ids.is_empty().then_some("no changes"));
        self.events.extend(kept.iter().flat_map(|slot| [*slot, "kept"]));
        self.events.extend((withheld > 0).then_some("withheld"));
        if !stopping.is_empty() {
            let (status, _) = self.admin.call("POST", "setup/apply", with(request, "changes", ids)).await;
            assert_eq!((status, self.live().await), (StatusCode::CONFLICT, before), "{context}");
            return self.events.extend(stopping.into_iter().chain(["stopped"]));
        }
        if !ids.is_empty() && self.rng.random_bool(0.25) {
            ids.truncate(self.rng.random_range(0..ids.len()));
            self.events.push("interrupted");
        }
        let has_failed = self.send(request, &ids).await;
        let after = self.live().await;
        let written = Vec::from_iter(SLOTS.into_iter().filter(|slot| after.get(slot) != before.get(slot)));
        assert!(has_failed || written.len() == ids.len(), "{context}");
        for slot in SLOTS {
            self.events.extend((!self.is_managed(slot) && after.contains_key(slot)).then_some("left alone"));
            if after.get(slot) == self.file.get(slot) {
                set(&mut self.applied, slot, after.get(slot));
            }
        }
        for slot in written {
            assert!(differing.contains(&slot) && after.get(slot) == self.file.get(slot), "{slot}: {context}");
            self.events.extend(conflicts.contains(&slot).then_some("overwritten"));
            self.events.extend((!after.contains_key(slot)).then_some("deleted"));
        }
    }

    /// Applies the changes, sometimes with the fault. Returns whether that has stopped the apply.
    async fn send(&mut self, request: Value, ids: &[String]) -> bool {
        let confirmed = with(request.clone(), "changes", ids.to_vec());
        if self.rng.random_bool(0.8) {
            self.admin.ok("POST", "setup/apply", confirmed).await;
            return false;
        }
        // Records the objects that need no write, so that the fault strikes after a write.
        self.admin.ok("POST", "setup/apply", request).await;
        self.plane.db().conn().await.unwrap().batch(FAULT).await.unwrap();
        let has_failed = !self.admin.call("POST", "setup/apply", confirmed).await.0.is_success();
        self.plane.db().conn().await.unwrap().batch(REPAIR).await.unwrap();
        self.events.extend(has_failed.then_some("failed"));
        has_failed
    }
}

fn grant() -> Value {
    json!({ "team": "web", "rights": ["plan"], "selector": { "names": ["app"] } })
}

fn set(values: &mut Values, slot: &'static str, value: Option<&String>) {
    values.remove(slot);
    values.extend(value.map(|value| (slot, value.clone())));
}
