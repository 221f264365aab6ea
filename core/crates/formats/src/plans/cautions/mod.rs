//! Finds the changes that are harmful although they delete nothing.
//!
//! `attributes` recognizes them by an attribute's name and the direction of its change, in any provider, after
//! `exceptions` and before `fallbacks`. `creations` lists the resources whose creation is the cause, or configures an
//! existing object. A new object with ordinary settings is no caution.

mod attributes;
mod conditions;
mod creations;
mod exceptions;
mod fallbacks;
mod measures;
mod names;
mod new_objects;
mod pairs;
mod rules;
mod scopes;
mod walk;

use std::collections::HashMap;

use serde_json::Value;

use self::new_objects::NewObjects;
use self::walk::{Matches, Walk};
use super::drift::paths::{has_mark, path_texts};
use super::risk::Facts;
use super::{PlanAction, REASON_HOOK, RiskClass};
use crate::effects::Caution;

/// A kind of caution.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Harm {
    TakesOver,
    ExpiresData,
    LowersProtection,
    ReducesMonitoring,
    TurnsOff,
    ReducesCapacity,
    ChangesRoute,
    ChangesReference,
    ChangesVersion,
    ChangesMode,
    ChangesCredentials,
    Exposes,
    GrantsAccess,
    RaisesPrivileges,
    BlocksAccess,
    Locks,
    RunsCode,
    Restarts,
    RemovesSetting,
}

impl Harm {
    /// Its code and summary.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::TakesOver => ("takes_over", "can overwrite an existing object or setting"),
            Self::ExpiresData => ("expires_data", "makes data expire, or keeps it for a shorter time"),
            Self::LowersProtection => ("lowers_protection", "lowers a protection"),
            Self::ReducesMonitoring => ("reduces_monitoring", "can reduce logging, monitoring or alerting"),
            Self::TurnsOff => ("turns_off", "stops, pauses or turns off something"),
            Self::ReducesCapacity => ("reduces_capacity", "lowers a capacity or a limit sharply"),
            Self::ChangesRoute => ("changes_route", "changes where traffic or data goes"),
            Self::ChangesReference => ("changes_reference", "switches to another object or identity"),
            Self::ChangesVersion => {
                ("changes_version", "upgrades or downgrades an engine, cluster or component")
            }
            Self::ChangesMode => ("changes_mode", "changes the mode of operation"),
            Self::ChangesCredentials => ("changes_credentials", "changes a credential, key or certificate"),
            Self::Exposes => ("exposes", "makes something reachable from more networks, or public"),
            Self::GrantsAccess => ("grants_access", "grants access"),
            Self::RaisesPrivileges => ("raises_privileges", "gives a workload more privileges"),
            Self::BlocksAccess => ("blocks_access", "can block traffic, workloads or access"),
            Self::Locks => ("locks", "sets a lock or makes a commitment that may be permanent"),
            Self::RunsCode => ("runs_code", "runs code or a template whose effects the plan does not show"),
            Self::Restarts => ("restarts", "can restart or replace what is running"),
            Self::RemovesSetting => ("removes_setting", "removes a setting or an entry"),
        }
    }
}

/// Finds the cautions of one plan.
pub(super) struct Finder {
    new_objects: NewObjects,
    entries: HashMap<String, Option<creations::Entry>>,
    matches: Matches,
}

impl Finder {
    pub(super) fn new(resources: &[Value]) -> Self {
        Self { new_objects: NewObjects::of(resources), entries: HashMap::new(), matches: Matches::new() }
    }

    /// The cautions of a redacted change that has these classes. `computed` are the attributes that only the provider sets.
    pub(super) fn find(
        &mut self,
        address: &str,
        facts: &Facts<'_>,
        classes: &[RiskClass],
        computed: &[String],
    ) -> Vec<Caution> {
        let is_update = match facts.action {
            PlanAction::Update => true,
            PlanAction::Create | PlanAction::Replace | PlanAction::CreateAndForget => false,
            PlanAction::NoOp
            | PlanAction::Read
            | PlanAction::Delete
            | PlanAction::Forget
            | PlanAction::Unknown => {
                return Vec::new();
            }
        };
        let kind = names::of_type(facts.resource_type, &facts.change["after"]);
        let listed = *self.entries.entry(kind.clone()).or_insert_with(|| creations::find(&kind));
        let listed = listed.filter(|(_, parent)| !self.new_objects.has_parent(parent, facts.change));
        // A Helm hook is reported as a command.
        let cause =
            listed.and_then(|(harm, _)| harm).filter(|_| facts.reason != Some(REASON_HOOK)).filter(|harm| {
                let is_repeated = matches!(
                    harm,
                    Harm::GrantsAccess
                        | Harm::RunsCode
                        | Harm::Locks
                        | Harm::ExpiresData
                        | Harm::ReducesMonitoring
                );
                !is_update || (is_repeated && !facts.grants_no_more())
            });
        let walk = Walk {
            kind: &kind,
            is_new: facts.action == PlanAction::Create && listed.is_none(),
            is_update,
            computed,
            matches: &mut self.matches,
            names: Vec::new(),
        };
        let (paths, harms): (Vec<_>, Vec<_>) = walk.run(facts.change).into_iter().unzip();
        let texts = path_texts(&paths, &[facts.change], &|_| None)
            .map(|text| Some(text).filter(|text| !text.is_empty()));
        let mut found: Vec<_> = cause.map(|harm| (None, harm)).into_iter().chain(texts.zip(harms)).collect();
        if classes.contains(&RiskClass::IamWidening) {
            found.retain(|(_, harm)| !matches!(harm, Harm::Exposes | Harm::GrantsAccess));
        }
        // A name that is generated during the apply, such as that of a certificate's validation record, is not in use.
        if facts.change["after_unknown"]["name"] == true {
            found.retain(|(attribute, _)| attribute.as_deref() != Some("allow_overwrite"));
        }
        // New data in a Secret is routine, unless the plan generates it: then nobody else has it yet.
        if is_update
            && kind == "kubernetes_secret"
            && has_mark(&facts.change["after_unknown"]["data"])
            && self.new_objects.has_type("random_* tls_private_key")
        {
            found.push((Some("data".to_owned()), Harm::ChangesCredentials));
        }
        found.dedup_by(|one, other| one.0 == other.0);
        let caution = |(attribute, harm): (_, Harm)| Caution {
            code: harm.words().0.to_owned(),
            address: address.to_owned(),
            resource_type: facts.resource_type.to_owned(),
            attribute,
            summary: harm.words().1.to_owned(),
        };
        found.into_iter().map(caution).collect()
    }
}
