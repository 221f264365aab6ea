//! Terraform variables, environment variables and Helm values of business units, variable sets and workspaces, and which
//! of them a run gets. A Helm value is a variable of the Terraform category whose key starts with `helm:`.
//!
//! Invariants: every value is sealed for its row, secret or not. A secret is replaced or deleted, never shown and never
//! turned into something that is shown. What wins is decided by [`merge`] alone, within each category. A run's variables are merged when it
//! first begins and pinned with it: a retry and the apply get exactly what the first plan got. A value that cannot be
//! opened fails the run; none is ever left out.

#[cfg(feature = "store")]
mod error;
mod model;
mod rules;

#[cfg(feature = "store")]
pub mod checks;
#[cfg(feature = "store")]
pub mod copies;
#[cfg(feature = "store")]
pub mod effective;
#[cfg(feature = "store")]
pub mod ignored_files;
#[cfg(feature = "store")]
pub mod imports;
#[cfg(feature = "store")]
pub mod pins;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod sets;
#[cfg(feature = "store")]
mod sets_store;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub use crate::formats::variables::{check_key, environment, hcl};
#[cfg(feature = "store")]
pub use error::VariableError;
pub use model::{
    Attachment, EffectiveVariable, EffectiveVariables, NewVariable, NewVariableSet, Origin, Owner, Pin,
    RunVariable, Variable, VariableCategory, VariableChange, VariableScope, VariableSet, VariableSetChange,
    VariableValue,
};
pub use rules::check_room;
#[cfg(feature = "store")]
pub(crate) use rules::check_secrecy;
pub use rules::{InvalidVariable, Merged, masked_tail, merge, size_of};
pub(crate) use rules::{check_total, merge_categories};
