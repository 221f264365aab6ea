//! `messages.txt` records the routes of `callback` and the definition of each message, so that none changes unnoticed.

use std::collections::BTreeSet;

use plumbline_core::formats::protocol::VERSION;
use plumbline_test_sources::{root, shipped_sources};

const FORMATS: &str = "core/crates/formats/src";
const SNAPSHOT: &str = "tests/it/callback/messages.txt";
const WRITE: &str = "WRITE_PROTOCOL_SNAPSHOT";

/// A type that serde reads or writes.
struct Definition {
    file: String,
    name: String,
    /// On one line, with its serde attributes.
    text: String,
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
}

fn definitions(file: &str, source: &str) -> Vec<Definition> {
    let lines = Vec::from_iter(source.lines());
    let definition = |(at, line): (usize, &&str)| {
        let item = line.trim_start().trim_start_matches("pub ").trim_start_matches("pub(crate) ");
        let name = words(item.strip_prefix("struct ").or(item.strip_prefix("enum "))?).next()?;
        let head = Vec::from_iter(
            lines[..at].iter().rev().take_while(|line| !line.is_empty()).map(|line| line.trim()),
        );
        head.iter().any(|line| line.contains("Serialize") || line.contains("Deserialize")).then_some(())?;
        let close = format!("{}}}", &line[..line.len() - line.trim_start().len()]);
        let length = if line.ends_with('{') {
            lines[at..].iter().position(|line| line.starts_with(&close))?
        } else {
            0
        };
        let body = lines[at..=at + length]
            .iter()
            .map(|line| line.trim())
            .filter(|line| !line.starts_with("#[schema"));
        let parts = head.into_iter().filter(|line| line.starts_with("#[serde")).chain(body);
        let text = Vec::from_iter(parts).join(" ").replace("pub(crate) ", "").replace("pub ", "");
        Some(Definition { file: file.to_owned(), name: name.to_owned(), text })
    };
    lines.iter().enumerate().filter_map(definition).collect()
}

/// The types of the protocol module, those that the routes import, and all that they contain.
fn messages() -> BTreeSet<String> {
    let sources = shipped_sources(FORMATS);
    let all =
        Vec::from_iter(sources.iter().flat_map(|(path, text)| definitions(&path.to_string_lossy(), text)));
    let routes = shipped_sources("functions/callback/src");
    let imports =
        routes.iter().flat_map(|(_, text)| text.split(';')).filter(|item| item.contains("formats::"));
    let imported = BTreeSet::from_iter(imports.flat_map(words));
    let is_protocol = |one: &Definition| one.file.starts_with(&format!("{FORMATS}/protocol/"));
    let mut open =
        Vec::from_iter(all.iter().filter(|one| is_protocol(one) || imported.contains(one.name.as_str())));
    let mut found = BTreeSet::new();
    while let Some(outer) = open.pop() {
        if !found.insert(outer.text.clone()) {
            continue;
        }
        for word in words(&outer.text) {
            let named = || all.iter().filter(move |one| one.name == word);
            let local = named().find(|one| one.file == outer.file);
            open.extend(local.map_or_else(|| Vec::from_iter(named()), |local| vec![local]));
        }
    }
    found
}

#[test]
fn the_version_rises_with_every_change_of_a_message_or_route() {
    let routes = plumbline_callback::routes().into_iter().map(|(method, path)| format!("{method} {path}"));
    let current = BTreeSet::from_iter(routes.chain(messages()));
    assert!(current.iter().any(|line| line.contains("struct Effects")), "contained types are followed");
    let path = root().join(SNAPSHOT);
    let stored = std::fs::read_to_string(&path).unwrap_or_default();
    let version = stored.lines().next().map_or(0, |line| line.parse::<u32>().unwrap());
    if version < VERSION && std::env::var_os(WRITE).is_some() {
        std::fs::write(&path, format!("{VERSION}\n{}\n", Vec::from_iter(current).join("\n"))).unwrap();
        return;
    }

    assert_eq!(version, VERSION, "run this test with {WRITE}=1");
    let recorded = BTreeSet::from_iter(stored.lines().skip(1).map(str::to_owned));
    let changed = Vec::from_iter(current.symmetric_difference(&recorded));
    assert!(changed.is_empty(), "raise protocol::VERSION, and run this test with {WRITE}=1: {changed:#?}");
}
