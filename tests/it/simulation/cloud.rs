//! What is deployed in a workspace, the plans that change it, and the documents that describe them to the server.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use super::code::{Code, Item, Value, Values};
use super::operations::{STACKS, Workspace};
use super::policies::Risk;

/// Part of every resource value and hook command. Only users who can read the workspace's logs may see it.
pub const FOR_LOG_READERS: &str = "for-log-readers";
/// The value of the variable `size` if it is not set.
pub const DEFAULT_SIZE: u32 = 1;

/// Part of the workspace's secret variable and sensitive output. Only users who can read its state may see it.
pub fn secret_of(workspace: Workspace) -> String {
    format!("planted-secret-of-{workspace}")
}

#[derive(Clone, Default)]
pub struct Cloud {
    /// As the state has them.
    values: Values,
    /// The input of the service, if it was changed outside of Terraform.
    tampered: Option<u32>,
    /// The output `id`, which gets a new value with every change of the service, the setting or the upstream output.
    pub output: Value,
    /// Of the state; 0 before the first write.
    pub serial: i64,
}

/// What a plan is made from.
#[derive(Clone, Debug, Default)]
pub struct Inputs {
    /// The code's items, the setting and the upstream output.
    pub values: Values,
    /// [`Code::revision`] of each stack.
    pub revisions: [u32; STACKS.len()],
    pub is_tracked_branch: bool,
    /// Orders the commits of the tracked branch. A pull request comes directly after its base. `None` for other code.
    pub position: Option<(usize, bool)>,
    /// For a pull request, the values of the commit that it is merged into.
    pub base: Option<Values>,
    /// The digest of the uploaded code.
    pub upload: Option<String>,
    pub is_destroy: bool,
    pub part: Option<Part>,
}

/// The option that makes a run partial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Target(Item),
    Exclude(Item),
    Invoke,
}

impl Part {
    fn covers(self, item: Item) -> bool {
        match self {
            Self::Target(only) => item == only,
            Self::Exclude(other) => item != other,
            Self::Invoke => false,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    pub item: Item,
    pub before: Option<u32>,
    pub after: Option<u32>,
}

#[derive(Clone, Debug)]
pub struct Plan {
    pub inputs: Inputs,
    pub changes: Vec<Change>,
    /// The change of the service outside of Terraform.
    pub drift: Option<Change>,
    /// Terraform's action for the output `id`.
    pub output: Option<&'static str>,
    /// Of the state that was planned on.
    pub serial: i64,
    pub flaw: Option<Flaw>,
}

/// What is unusual about an executor's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// A blocking finding of the scan.
    Finding,
    MockOutputs,
    /// Terraform has deferred a change.
    Deferral,
    /// The plan is stored without effects.
    NoEffects,
}

impl Cloud {
    /// A workspace whose initial code is deployed.
    pub fn deployed(workspace: Workspace) -> Self {
        let mut values = Code::initial().values;
        values.insert(Item::Setting, Value::unique(DEFAULT_SIZE));
        values.extend(workspace.upstreams().next().map(|_| (Item::Upstream, Value::unique(1))));
        Self { values, output: Value::unique(1), ..Self::default() }
    }

    pub fn value(&self, item: Item) -> Value {
        self.values.get(&item).copied().unwrap_or_default()
    }

    /// Whether its state has no resources.
    pub fn is_empty(&self) -> bool {
        self.serial == 0
            || self.values.iter().all(|(item, value)| item.resource_type().and(value.content).is_none())
    }

    /// Returns false if the state has no service that could drift, or if it has drifted already.
    pub fn tamper(&mut self, content: u32) -> bool {
        let has_service = self.serial > 0 && self.value(Item::Service).content.is_some();
        let is_intact = has_service && self.tampered.is_none();
        self.tampered = self.tampered.or(is_intact.then_some(content));
        is_intact
    }

    pub fn hotfix(&mut self, version: u32) {
        self.values.insert(Item::Service, Value::unique(version));
        self.tampered = None;
        self.serial += 1;
    }

    pub fn plan(&self, mut inputs: Inputs) -> Plan {
        if inputs.is_destroy {
            let resources = inputs.values.iter_mut().filter(|(item, _)| item.resource_type().is_some());
            resources.for_each(|(_, value)| *value = Value::new(None, u32::MAX));
        }
        let is_planned =
            |item: Item| item.resource_type().is_some() && inputs.part.is_none_or(|part| part.covers(item));
        let service = self.value(Item::Service).content;
        let drift = self.tampered.filter(|_| is_planned(Item::Service));
        let drift = drift.map(|after| Change { item: Item::Service, before: service, after: Some(after) });
        let (mut changes, mut changes_output) = (Vec::new(), false);
        for (&item, wanted) in inputs.values.iter().filter(|(item, _)| is_planned(**item)) {
            let stored = self.value(item).content;
            let before = drift.filter(|drift| drift.item == item).map_or(stored, |drift| drift.after);
            changes.extend((before != wanted.content).then_some(Change {
                item,
                before,
                after: wanted.content,
            }));
            changes_output |=
                stored != wanted.content && [Item::Service, Item::Setting, Item::Upstream].contains(&item);
        }
        let output = changes_output.then(|| action(service, inputs.values[&Item::Service].content));
        Plan { inputs, changes, drift, output, serial: self.serial, flaw: None }
    }

    /// `version` becomes the output if that changes.
    pub fn apply(&mut self, plan: &Plan, version: u32) {
        self.values.extend(plan.writes());
        self.tampered =
            self.tampered.filter(|_| !plan.changes.iter().any(|change| change.item == Item::Service));
        if plan.output.is_some() {
            self.output = Value::new(self.value(Item::Service).content.and(Some(version)), version);
        }
        self.serial += 1;
    }

    /// The state that an apply without changes would write.
    pub fn next_tfstate(&self, workspace: Workspace) -> Json {
        Self { serial: self.serial + 1, ..self.clone() }.tfstate(workspace)
    }

    /// Its output `url` contains the secret, and is not marked as sensitive.
    pub fn tfstate(&self, workspace: Workspace) -> Json {
        let resources = Vec::from_iter(self.values.iter().filter_map(|(item, value)| {
            let instance = json!({ "attributes": { "input": value.content?.to_string() } });
            Some(json!({ "mode": "managed", "type": item.resource_type()?, "name": item.name(), "instances": [instance] }))
        }));
        let password = json!({ "value": secret_of(workspace), "type": "string", "sensitive": true });
        let url = json!({ "value": format!("postgres://app:{}@db", secret_of(workspace)), "type": "string" });
        json!({
            "version": 4, "terraform_version": "1.11.4", "serial": self.serial, "lineage": workspace.to_string(),
            "outputs": { "password": password, "url": url }, "resources": resources,
        })
    }
}

impl Change {
    pub fn action(self) -> &'static str {
        action(self.before, self.after)
    }

    pub fn is_caution(self) -> bool {
        self == Self { item: Item::Database, before: Some(1), after: Some(0) }
    }

    fn attribute(self) -> &'static str {
        if self.item == Item::Database { "deletion_protection" } else { "input" }
    }

    fn json(self) -> Json {
        let value = |content: u32| match self.item {
            Item::Database => json!(content == 1),
            _ => json!(format!("{FOR_LOG_READERS}-{content}")),
        };
        let [before, after] = [self.before, self.after]
            .map(|side| side.map(|content| json!({ self.attribute(): value(content) })));
        let change = json!({
            "actions": [self.action()], "before": before, "after": after,
            "after_unknown": {}, "before_sensitive": {}, "after_sensitive": {},
        });
        json!({
            "address": self.item.address(), "mode": "managed", "type": self.item.resource_type(),
            "name": self.item.name(), "change": change,
        })
    }
}

impl Plan {
    pub fn has(&self, item: Item) -> bool {
        self.inputs.values[&item].content.is_some()
    }

    pub fn changes_service(&self) -> bool {
        self.changes.iter().any(|change| change.item == Item::Service)
    }

    pub fn invokes(&self) -> bool {
        self.inputs.part == Some(Part::Invoke)
    }

    /// Only a complete plan can show that nothing changes.
    pub fn has_changes(&self) -> bool {
        !self.changes.is_empty()
            || matches!(self.inputs.part, Some(Part::Target(_) | Part::Invoke))
            || matches!(self.flaw, Some(Flaw::MockOutputs | Flaw::Deferral))
    }

    /// Whether its apply changes nothing and runs no command.
    pub fn is_inert(&self) -> bool {
        !self.has_changes() && self.hook().is_none()
    }

    pub fn addresses(&self) -> BTreeSet<String> {
        let resources = self.changes.iter().map(|change| change.item.address());
        resources.chain(self.output.map(|_| "output.id".to_owned())).collect()
    }

    /// The values that its changes write.
    pub fn writes(&self) -> impl Iterator<Item = (Item, Value)> {
        self.changes.iter().map(|change| (change.item, self.inputs.values[&change.item]))
    }

    /// The writes that a rejection is about. A pull request's plan also shows the unapplied changes of its base.
    pub fn own_writes(&self) -> impl Iterator<Item = (Item, Value)> {
        self.writes().filter(|(item, value)| {
            let base = self.inputs.base.as_ref();
            base.is_none_or(|base| base.get(item).is_some_and(|old| old.edit != value.edit))
        })
    }

    /// The command that the apply runs.
    pub fn hook(&self) -> Option<String> {
        self.inputs.values[&Item::Hook].content.map(|content| format!("echo {FOR_LOG_READERS}-{content}"))
    }

    /// The class of its heaviest change, without regard to its hook.
    pub fn risk(&self) -> Risk {
        let of_change = |change: &Change| match (change.before, change.after) {
            (None, _) => Risk::Additive,
            (_, None) if matches!(change.item, Item::Database | Item::Bucket) => Risk::StatefulDestroy,
            (_, None) => Risk::Destroy,
            _ => Risk::InPlace,
        };
        let of_output =
            self.output.map(|action| if action == "create" { Risk::Additive } else { Risk::InPlace });
        self.changes
            .iter()
            .map(of_change)
            .chain(of_output)
            .chain(self.invokes().then_some(Risk::InPlace))
            .max()
            .unwrap_or(Risk::NoOp)
    }

    /// As `terraform show -json` prints it, without sensitive values.
    pub fn json(&self) -> Json {
        let output =
            |action| json!({ "actions": [action], "before": null, "after_unknown": action != "delete" });
        json!({
            "format_version": "1.2", "complete": !matches!(self.inputs.part, Some(Part::Target(_))), "errored": false,
            "action_invocations": Vec::from_iter(self.invokes().then(|| json!({ "address": "action.a.b" }))),
            "resource_changes": Vec::from_iter(self.changes.iter().map(|change| change.json())),
            "resource_drift": Vec::from_iter(self.drift.map(Change::json)),
            "output_changes": BTreeMap::from_iter(self.output.map(|action| ("id", output(action)))),
        })
    }

    /// The effects in the body of `POST plan/result`.
    pub fn effects(&self) -> Json {
        let command = |text| json!({ "resource_type": "terragrunt_hook", "attribute": null, "source": "after_hook \"notify\"", "text": text });
        let caution = |change: &Change| {
            json!({
                "code": "lowers_protection", "address": change.item.address(), "summary": "turns off a protection",
                "resource_type": change.item.resource_type(), "attribute": change.attribute(),
            })
        };
        let mut types = BTreeMap::new();
        for change in &self.changes {
            let name = change.item.resource_type();
            let new = json!({ "resource_type": name, "is_known": change.item != Item::Widget, "attributes": [change.attribute()] });
            let changed = types.entry(name).or_insert(new);
            if change.action() != "update" {
                changed["attributes"] = Json::Null;
            }
        }
        json!({
            "commands": Vec::from_iter(self.hook().map(command)),
            "cautions": Vec::from_iter(self.changes.iter().filter(|change| change.is_caution()).map(caution)),
            "types": Vec::from_iter(types.into_values()),
            "addresses": self.addresses(),
        })
    }
}

fn action(before: Option<u32>, after: Option<u32>) -> &'static str {
    match (before, after) {
        (None, _) => "create",
        (_, None) => "delete",
        _ => "update",
    }
}
