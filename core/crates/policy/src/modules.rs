//! The files of a policy, parsed and fit to be evaluated.

use regorus::{Engine, Value};

use crate::syntax::{self, Module};
use crate::{SourceFile, functions};

/// An engine with the files of one policy, and what can be read in them.
pub(crate) struct Modules {
    pub(crate) engine: Engine,
    pub(crate) read: Vec<Module>,
}

/// Parses the files. Refuses what calls functions that do not exist or must not be used.
pub(crate) fn load<'f>(files: impl IntoIterator<Item = &'f SourceFile>) -> Result<Modules, String> {
    let mut reader = Engine::new();
    let mut parsed = Vec::new();
    for file in files {
        parsed.push((file, add_in_its_syntax(&mut reader, file)?));
    }
    let read: Vec<Module> = reader.get_modules().iter().map(|module| syntax::read(module)).collect();
    functions::require_allowed(&read)?;

    let mut engine = Engine::new();
    // As OPA does: what a function cannot take is undefined. Real policies count on it.
    engine.set_strict_builtin_errors(false);
    engine.add_extension(MEMBERS.into(), 1, Box::new(members)).map_err(|error| error.to_string())?;
    for ((file, is_old), module) in parsed.into_iter().zip(&read) {
        engine.set_rego_v0(is_old);
        let text = with_members(&file.text, &module.collections);
        engine.add_policy(file.path.clone(), text).map_err(|error| Complaint::of(&error).to_string())?;
    }
    Ok(Modules { engine, read })
}

/// A file is in the syntax of v1 if it can be, and else in that of v0. Returns whether it is the old one.
fn add_in_its_syntax(engine: &mut Engine, file: &SourceFile) -> Result<bool, String> {
    engine.set_rego_v0(false);
    let Err(modern) = engine.add_policy(file.path.clone(), file.text.clone()) else { return Ok(false) };
    engine.set_rego_v0(true);
    let Err(old) = engine.add_policy(file.path.clone(), file.text.clone()) else { return Ok(true) };
    // The syntax that was understood for longer is the one that was meant.
    let (modern, old) = (Complaint::of(&modern), Complaint::of(&old));
    Err(if old.place > modern.place { old.to_string() } else { modern.to_string() })
}

/// A function of ours, which policies cannot name: see [`members`].
const MEMBERS: &str = "plumbline_members";

/// What can be looked through. Plans have null where a block is absent; for OPA nothing is in it, for this interpreter
/// `some x in null` is an error.
#[expect(clippy::unnecessary_wraps, reason = "the interpreter wants it so")]
fn members(mut collection: Vec<Value>) -> anyhow::Result<Value> {
    Ok(match collection.pop() {
        Some(collection @ (Value::Array(_) | Value::Set(_) | Value::Object(_))) => collection,
        _ => Value::Undefined,
    })
}

/// The text with each collection of `some … in …` handed through [`members`].
fn with_members(text: &str, collections: &[(u32, u32)]) -> String {
    let both =
        collections.iter().flat_map(|(start, end)| [(*start, format!("{MEMBERS}(")), (*end, ")".into())]);
    let mut insertions: Vec<(u32, String)> = both.collect();
    insertions.sort_by_key(|(at, _)| *at);
    let mut text = text.to_owned();
    for (at, inserted) in insertions.iter().rev() {
        text.insert_str(*at as usize, inserted);
    }
    text
}

/// What the interpreter says, in one line. It draws the place over several.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Complaint {
    file: Option<String>,
    /// Line and column.
    place: (u32, u32),
    message: String,
}

impl Complaint {
    pub(crate) fn of(error: &impl std::fmt::Display) -> Self {
        Self::read(&error.to_string())
    }

    fn read(text: &str) -> Self {
        let message = text.split("error: ").nth(1).unwrap_or(text).trim();
        let message = message.lines().next().unwrap_or_default().to_owned();
        let drawn = text.lines().find_map(|line| line.strip_prefix("--> "));
        let place = drawn.and_then(|place| {
            let mut parts = place.rsplitn(3, ':');
            let column = parts.next()?.parse().ok()?;
            let line = parts.next()?.parse().ok()?;
            Some((parts.next()?.to_owned(), (line, column)))
        });
        match place {
            Some((file, place)) => Self { file: Some(file), place, message },
            None => Self { file: None, place: (0, 0), message },
        }
    }
}

impl std::fmt::Display for Complaint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.file {
            Some(file) => write!(f, "{file}:{}:{}: {}", self.place.0, self.place.1, self.message),
            None => f.write_str(&self.message),
        }
    }
}
