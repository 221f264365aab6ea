//! What a plan would take from an existing Terraform instance. Pure.
//!
//! No list of types knows where every provider keeps data, so each resource counts unless its service exempts it.

use std::collections::BTreeSet;

use serde_json::Value;

use super::volumes::listed;
use crate::formats::plans::{PlanAction, is_local_file};
use crate::formats::text::matches_wildcard;

#[derive(Default)]
pub(super) struct Losses {
    /// Such as `replace aws_sqs_queue.jobs`.
    changes: Vec<String>,
    /// The addresses of the resources that are gone already.
    missing: Vec<String>,
}

impl Losses {
    /// `may_lack_resources`: resources may have left the state, so any creation can be a re-creation.
    pub(super) fn of(plan: &Value, replaceable: &[String], may_lack_resources: bool) -> Self {
        let entries = |name: &str| {
            let all = plan[name].as_array().into_iter().flatten();
            all.filter(|one| one["mode"] != "data" && !one["type"].as_str().is_some_and(is_local_file)).map(
                |one| {
                    let actions =
                        one["change"]["actions"].as_array().into_iter().flatten().filter_map(Value::as_str);
                    (one["address"].as_str().unwrap_or_default(), PlanAction::of(None, actions), &one["type"])
                },
            )
        };
        let counts = |address: &&str| !replaceable.iter().any(|pattern| covers(pattern, address));
        let gone = entries("resource_drift").filter(|(_, action, _)| *action == PlanAction::Delete);
        let (mut gone, mut losses) =
            (BTreeSet::from_iter(gone.map(|(address, ..)| address)), Self::default());
        for (address, action, kind) in entries("resource_changes") {
            let verb = match action {
                PlanAction::Replace | PlanAction::CreateAndForget => "replace",
                PlanAction::Delete => "delete",
                // The instance would continue without its data, and its deletion would leave the resource.
                PlanAction::Forget => "stop managing",
                PlanAction::Unknown => "take an unknown action on",
                PlanAction::Create if gone.remove(address) || may_lack_resources => {
                    // This provider reports a rotation that is due as a deletion.
                    losses.missing.extend((kind != "time_rotating").then(|| address.to_owned()));
                    "re-create"
                }
                _ => continue,
            };
            losses.changes.extend(counts(&address).then(|| format!("{verb} {address}")));
        }
        // The plan may create these again under another address.
        losses
            .changes
            .extend(gone.into_iter().filter(counts).map(|address| format!("continue without {address}")));
        losses
    }

    pub(super) fn of_unreadable_plan() -> Self {
        Self { changes: vec!["make changes that are too large to check".into()], missing: Vec::new() }
    }

    /// The same version with other code is an upgrade that no rollout controls.
    pub(super) fn add_moved_tag(&mut self, tag: &str) {
        self.changes.push(format!("apply other code than before, because the tag {tag} has moved"));
    }

    /// Why a user must approve the plan.
    pub(super) fn summary(&self) -> Option<String> {
        join(&self.changes).map(|changes| format!("the plan would {changes}, which can lose data"))
    }

    /// Why the instance is down.
    pub(super) fn outage(&self) -> Option<String> {
        join(&self.missing).map(|addresses| format!("resources are missing: {addresses}"))
    }
}

fn join(all: &[String]) -> Option<String> {
    (!all.is_empty()).then(|| listed(&Vec::from_iter(all.iter().map(String::as_str))))
}

/// As with `-target`, a resource covers its instances, and a module its resources.
fn covers(pattern: &str, address: &str) -> bool {
    ["", "[*", ".*"].iter().any(|rest| matches_wildcard(&format!("{pattern}{rest}"), address))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::Losses;

    fn entries(all: &[(&str, &str)]) -> Value {
        let entry = |(address, actions): &(&str, &str)| json!({ "address": address, "type": address.split('.').next(), "change": { "actions": Vec::from_iter(actions.split(' ')) } });
        all.iter().map(entry).collect()
    }

    #[test]
    fn every_deletion_replacement_and_recreation_counts_unless_it_is_named() {
        let plan = json!({
            "resource_drift": entries(&[("db.main", "delete"), ("local_file.a", "delete"), ("db.old", "delete"), ("db.edited", "update")]),
            "resource_changes": entries(&[
                ("db.main", "create"), ("db.new", "create"), ("db.edited", "update"), ("db.released", "forget"), ("local_file.a", "create"),
                ("key.a[0]", "delete create"), ("key.ab", "create delete"), ("module.dns.record.a", "delete"), ("topic.a", "delete"),
            ]),
        });
        let replaceable = ["key.a".to_owned(), "module.dns".to_owned()];

        let losses = Losses::of(&plan, &replaceable, false);
        assert_eq!(
            losses.changes,
            [
                "re-create db.main",
                "stop managing db.released",
                "replace key.ab",
                "delete topic.a",
                "continue without db.old"
            ]
        );
        assert_eq!(losses.outage().unwrap(), "resources are missing: db.main");
        assert_eq!(Losses::of(&plan, &replaceable, true).missing, ["db.main", "db.new"]);
        assert_eq!(Losses::of(&plan, &["*".to_owned()], true).summary(), None);
    }
}
