//! The order of the domains in `core/src`: each imports only lower ones. Checked by scanning paths in the sources.

use std::collections::VecDeque;

use plumbline_test_sources::{root, sources};

/// Lowest first.
const DOMAINS: [&str; 8] = [
    "formats",
    "platform",
    "identity",
    "targets",
    "state_backend",
    "delivery",
    "provisioning",
    "orchestration",
];

#[test]
fn a_domain_imports_only_lower_domains() {
    let forbidden = imports().into_iter().filter(|(file, path)| {
        let own = file.strip_prefix("core/src/").and_then(rank);
        own.zip(rank(path)).is_some_and(|(own, imported)| !may_import(own, imported))
    });
    assert_eq!(describe(forbidden), [""; 0]);
}

#[test]
fn the_scanner_resolves_every_form_of_path() {
    let source = r##"
        /// See [`crate::documented`].
        use crate::{Deps, a::{self, B as C}, d::*};
        use super::super::super::e;
        const TEXT: (char, &str, &str) = ('"', "\" crate::quoted", r#"" crate::raw"#);
        mod tests { use super::{F, super::g}; }
        fn h<'a>() { super::i(); crate::j::k() }
    "##;
    let found = paths(source, Some(&["x", "y", "z"]));
    assert_eq!(found, ["Deps", "a", "a::B", "d::*", "e", "x::y::z::F", "x::y::g", "x::y::i", "j::k"]);
    assert_eq!(paths("use crate::a; use plumbline_core::{b, c::D};", None), ["b", "c::D"]);

    assert_eq!([rank("Deps"), rank("targets::workspaces"), rank("runs::Run")], [Some(1), Some(3), None]);
    assert!(may_import(3, 3) && may_import(3, 1) && may_import(2, 2) && may_import(7, 2));
    assert!(!may_import(0, 1) && !may_import(3, 2) && !may_import(6, 2));
}

/// The position in [`DOMAINS`] of the first segment of a Rust path or file path.
fn rank(path: &str) -> Option<usize> {
    let first = match path.split([':', '/']).next()? {
        "Deps" | "Endpoints" => "platform",
        other => other,
    };
    DOMAINS.iter().position(|domain| *domain == first)
}

fn may_import(own: usize, imported: usize) -> bool {
    imported == own
        || (imported < own && (DOMAINS[imported] != "identity" || DOMAINS[own] == "orchestration"))
}

fn describe(imports: impl Iterator<Item = (String, String)>) -> Vec<String> {
    imports.map(|(file, path)| format!("{file}: {path}")).collect()
}

/// Every path into `plumbline-core` in the workspace, with the file that contains it.
fn imports() -> Vec<(String, String)> {
    let mut files = Vec::new();
    for folder in ["cli", "core", "executor-task", "functions", "local-emulator", "tests"] {
        sources(&root().join(folder), &mut files);
    }
    files.sort();
    let mut found = Vec::new();
    for file in files {
        let name = file.strip_prefix(root()).expect("below the root").to_string_lossy();
        let module: Option<Vec<&str>> = name.strip_prefix("core/src/").map(|name| {
            name.trim_end_matches(".rs").split('/').filter(|part| !["mod", "lib"].contains(part)).collect()
        });
        let source = std::fs::read_to_string(&file).expect("a source file");
        found.extend(paths(&source, module.as_deref()).into_iter().map(|path| (name.to_string(), path)));
    }
    assert!(found.len() > 1_000, "paths are found: {}", found.len());
    found
}

/// The paths into `plumbline-core` in a source file, relative to the crate root. `module` is `None` in other crates.
pub(super) fn paths<'a>(source: &'a str, module: Option<&[&'a str]>) -> Vec<String> {
    let (mut tokens, mut found) = (tokens(source), Vec::new());
    // One entry per open brace: the name of the inline module that it opens, if any.
    let mut blocks = Vec::new();
    let mut previous = ["", ""];
    while let Some(&token) = tokens.front() {
        let is_path = tokens.get(1) == Some(&"::");
        match (token, module) {
            ("crate" | "super", Some(_)) | ("plumbline_core", None) if is_path => {
                let here =
                    module.unwrap_or_default().iter().chain(blocks.iter().flatten()).copied().collect();
                expand(&mut tokens, here, &mut found);
                continue;
            }
            ("{", _) => blocks.push((previous[0] == "mod").then_some(previous[1])),
            ("}", _) => blocks.truncate(blocks.len().saturating_sub(1)),
            _ => {}
        }
        previous = [previous[1], token];
        tokens.pop_front();
    }
    found
}

/// Consumes one path or `use` tree that starts at `path`, and adds its leaves to `found`.
fn expand<'a>(tokens: &mut VecDeque<&'a str>, mut path: Vec<&'a str>, found: &mut Vec<String>) {
    while let Some(token) = tokens.pop_front() {
        match token {
            "{" => {
                while tokens.pop_front_if(|next| *next == "}").is_none() && !tokens.is_empty() {
                    expand(tokens, path.clone(), found);
                    while tokens.pop_front_if(|next| ![",", "}"].contains(next)).is_some() {}
                    tokens.pop_front_if(|next| *next == ",");
                }
                return;
            }
            "crate" | "plumbline_core" => path.clear(),
            "super" => path.truncate(path.len().saturating_sub(1)),
            "self" => {}
            segment => path.push(segment),
        }
        if tokens.pop_front_if(|next| *next == "::").is_none() {
            break;
        }
    }
    found.push(path.join("::"));
}

/// Words, `::` and single characters, without line comments and string or character literals.
fn tokens(source: &str) -> VecDeque<&str> {
    let mut tokens = VecDeque::new();
    let mut rest = source.trim_start();
    while let Some(first) = rest.chars().next() {
        let word = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        let quote = rest.len() - rest[word..].trim_start_matches('#').len();
        let through =
            |from: usize, end: &str| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
        let length = if rest.starts_with("//") {
            through(0, "\n")
        } else if ["r", "br"].contains(&&rest[..word]) && rest[quote..].starts_with('"') {
            through(quote + 1, &format!("\"{}", &rest[word..quote]))
        } else if first == '"' {
            let mut at = 1;
            while rest.as_bytes()[at] != b'"' {
                at += if rest.as_bytes()[at] == b'\\' { 2 } else { 1 };
            }
            at + 1
        } else if rest.starts_with("'\\") {
            through(3, "'")
        } else if first == '\'' && rest.chars().nth(2) == Some('\'') {
            through(1, "'")
        } else {
            let length = if rest.starts_with("::") { 2 } else { word.max(first.len_utf8()) };
            tokens.push_back(&rest[..length]);
            length
        };
        rest = rest[length..].trim_start();
    }
    tokens
}
