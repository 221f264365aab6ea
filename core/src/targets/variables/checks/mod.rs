//! How a variable should be stored, and what is wrong with it. Every client and the file import use these rules.
//!
//! A check writes nothing and returns no value. It knows a workspace's code from the latest declarations task.

mod model;
pub(super) mod rules;
pub(super) mod service;
#[cfg(test)]
mod tests;

pub(super) use model::Declared;
pub use model::{CheckedVariables, VariableAdvice, VariableCheck, VariableDraft, VariableWarning};
pub use service::check;
