//! What a run gets: merged when it first begins, sealed with it, and the same in every later attempt and in its apply.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};

use super::effective::{shown, total};
use super::service::open_sealed;
use super::store::{self, Contender};
use super::{
    EffectiveVariables, Merged, Origin, Pin, RunVariable, VariableError, VariableValue, check_total,
    merge_categories, size_of,
};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query};
use crate::platform::secrets::{Domain, Place, SealError};

/// What a run's row keeps of its variables.
#[derive(Clone, Debug)]
pub struct PinnedVariables {
    /// Keys, sources and flags.
    pub pins: Vec<Pin>,
    /// The values, sealed; `None` if there are no variables.
    pub sealed: Option<String>,
}

/// What two places say about one key.
enum Candidate {
    Stored(Contender),
    Own(RunVariable),
}

/// Merges what reaches the workspace with the run's own, as it is now. A value that cannot be opened is an error: a
/// run without it would be another run.
pub async fn pin(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
    run: RunId,
    own: Vec<RunVariable>,
) -> Result<(PinnedVariables, Vec<RunVariable>), VariableError> {
    let stored = store::of_workspace(query, unit, workspace).await?;
    let stored = stored.into_iter().map(|(origin, key, value)| (origin, key, Candidate::Stored(value)));
    let own = own.into_iter().map(|one| (Origin::Run, one.key.clone(), Candidate::Own(one)));
    let merged = merge_categories(stored.chain(own), |value| match value {
        Candidate::Stored(stored) => stored.category,
        Candidate::Own(own) => own.category,
    });
    let bytes = total(&merged, |value| match value {
        Candidate::Stored(stored) => usize::try_from(stored.value_bytes).unwrap_or(0),
        Candidate::Own(own) => own.value.as_str().len(),
    });
    check_total(merged.len(), bytes).map_err(VariableError::TooMuch)?;
    let winners = merged.iter().filter_map(|one| match &one.value {
        Candidate::Stored(stored) => Some(stored.id),
        Candidate::Own(_) => None,
    });
    let sealed = store::sealed_values(query, unit, winners).await?;
    let (mut pins, mut values) = (Vec::new(), Vec::new());
    for Merged { key, source, value, overrides } in merged {
        let variable = match value {
            Candidate::Own(variable) => variable,
            Candidate::Stored(Contender { plain: Some(value), category, .. }) => {
                RunVariable { key, category, value: value.into(), is_secret: false, is_hcl: false }
            }
            Candidate::Stored(Contender { id, category, is_secret, is_hcl, .. }) => {
                let gone = || DbError::TryAgain("a variable was deleted concurrently".into());
                let sealed = sealed.get(&id).ok_or_else(gone)?;
                match open_sealed(deps, id, sealed) {
                    Ok(value) => RunVariable { key, category, value, is_secret, is_hcl },
                    Err(cause) => return Err(VariableError::Unreadable { key, origin: source, cause }),
                }
            }
        };
        pins.push(pin_of(&variable, source, overrides));
        values.push(variable);
    }
    let sealed = match values.as_slice() {
        [] => None,
        values => {
            let text = zeroize::Zeroizing::new(
                serde_json::to_string(values).expect("plain strings and booleans are JSON"),
            );
            Some(deps.keys.seal(Domain::Variables, place(run), &text)?)
        }
    };
    Ok((PinnedVariables { pins, sealed }, values))
}

/// What a run was pinned with.
pub fn replay(deps: &Deps, run: RunId, pinned: &PinnedVariables) -> Result<Vec<RunVariable>, VariableError> {
    let Some(sealed) = &pinned.sealed else {
        let is_whole = pinned.pins.is_empty();
        return if is_whole { Ok(Vec::new()) } else { Err(VariableError::Lost("the values are missing")) };
    };
    let text = match deps.keys.open(Domain::Variables, place(run), sealed) {
        Ok(text) => text,
        Err(SealError::Unreadable(reason)) => return Err(VariableError::Lost(reason)),
        Err(error @ SealError::Key(_)) => return Err(error.into()),
    };
    let values: Vec<RunVariable> =
        serde_json::from_str(&text).map_err(|_| VariableError::Lost("the stored data is malformed"))?;
    let is_same = pinned.pins.iter().map(|pin| &pin.key).eq(values.iter().map(|value| &value.key));
    if is_same { Ok(values) } else { Err(VariableError::Lost("some of the variables are missing")) }
}

/// The names of the variables that were added, removed or given another value since a run pinned its own, in any scope.
/// A function that cannot decrypt variables, such as the worker, counts every edit after `pinned_at`.
pub(crate) async fn changed(
    query: &impl Query,
    deps: &Deps,
    (unit, workspace, run): (BusinessUnitId, WorkspaceId, RunId),
    pinned: &PinnedVariables,
    pinned_at: DateTime<Utc>,
) -> Result<BTreeSet<String>, DbError> {
    let now = merge_categories(store::of_workspace(query, unit, workspace).await?, |stored| stored.category);
    let values = replay(deps, run, pinned).unwrap_or_default();
    let sealed = match values.is_empty() {
        true => Default::default(),
        false => store::sealed_values(query, unit, now.iter().map(|one| one.value.id)).await?,
    };
    let mut then: BTreeMap<_, _> = (pinned.pins.iter().enumerate())
        .map(|(at, pin)| ((pin.category, pin.key.clone()), (pin, values.get(at))))
        .collect();
    let mut names = BTreeSet::new();
    for Merged { key, source, value: stored, .. } in now {
        let is_same = match then.remove(&(stored.category, key.clone())) {
            None => false,
            Some((pin, _)) if pin.source == Origin::Run => true,
            Some((pin, None)) => pin.source == source && stored.updated_at <= pinned_at,
            Some((pin, Some(old))) => {
                let new = sealed.get(&stored.id).and_then(|sealed| open_sealed(deps, stored.id, sealed).ok());
                let new = new.or_else(|| stored.plain.clone().map(VariableValue::from));
                pin.is_hcl == stored.is_hcl && new.as_ref() == Some(&old.value)
            }
        };
        if !is_same {
            names.insert(key);
        }
    }
    let removed = then.into_values().filter(|(pin, _)| pin.source != Origin::Run);
    names.extend(removed.map(|(pin, _)| pin.key.clone()));
    Ok(names)
}

/// The variables of a run as people see them: all that it was pinned with, or before that its own.
pub fn show(
    deps: &Deps,
    run: RunId,
    pinned: Option<&PinnedVariables>,
    own: &[RunVariable],
) -> Result<EffectiveVariables, VariableError> {
    let (pins, values): (Vec<Pin>, Vec<Option<VariableValue>>) = match pinned {
        Some(pinned) => {
            let values = match replay(deps, run, pinned) {
                Ok(values) => values.into_iter().map(|one| Some(one.value)).collect(),
                // Which there were is known even so.
                Err(VariableError::Lost(_)) => vec![None; pinned.pins.len()],
                Err(error) => return Err(error),
            };
            (pinned.pins.clone(), values)
        }
        None => {
            let mut own = own.to_vec();
            own.sort_by(|one, other| (one.category, &one.key).cmp(&(other.category, &other.key)));
            let pin = |one| pin_of(one, Origin::Run, Vec::new());
            (own.iter().map(pin).collect(), own.into_iter().map(|one| Some(one.value)).collect())
        }
    };
    let (mut items, mut total_bytes) = (Vec::new(), 0);
    for (pin, value) in pins.into_iter().zip(values) {
        total_bytes += size_of(&pin.key, value.as_ref().map_or(0, |value| value.as_str().len()));
        let is_readable = value.is_some();
        items.push(shown(pin, value, is_readable));
    }
    Ok(EffectiveVariables {
        items,
        total_bytes,
        fits: true,
        pinned: Some(pinned.is_some()),
        removed_at: None,
    })
}

fn pin_of(variable: &RunVariable, source: Origin, overrides: Vec<Origin>) -> Pin {
    let RunVariable { category, is_secret, is_hcl, .. } = *variable;
    Pin { key: variable.key.clone(), category, is_secret, is_hcl, source, overrides }
}

fn place(run: RunId) -> Place {
    Place { table: "runs", column: "pinned_variables_sealed", row: run.into() }
}
