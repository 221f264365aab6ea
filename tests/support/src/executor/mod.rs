//! Running `executor-task` against a fake `callback`.

pub mod fake_callback;
pub mod fake_tool;
pub mod helm;
mod module_sources;
pub mod providers;
pub mod tools;
pub mod world;
