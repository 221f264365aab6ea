//! Finds the parts of `data` that Rego source can read, so that only the data files it needs are loaded.
//!
//! This is a lexical scan, not a parser. When in doubt it reports a shorter path, which loads more files.

use std::collections::{BTreeMap, BTreeSet};

/// The keys below `data`. Empty is all of `data`.
pub(super) type DataPath = Vec<String>;

/// What a set of Rego files declares and reads.
#[derive(Default)]
pub(super) struct References {
    pub(super) packages: BTreeSet<DataPath>,
    pub(super) read: BTreeSet<DataPath>,
}

impl References {
    /// Adds one file.
    pub(super) fn add(&mut self, rego: &str) {
        let terms = terms(rego);
        let mut names: BTreeMap<&str, Vec<&str>> = BTreeMap::from([("data", Vec::new())]);
        let mut used = Vec::new();
        let mut terms = terms.iter().map(Vec::as_slice).peekable();
        if terms.next_if(|first| matches!(first, ["package"])).is_some() {
            self.packages.extend(terms.next().map(owned));
        }
        while let Some(term) = terms.next() {
            match (term, terms.peek().copied()) {
                // An import reads nothing by itself: `data.lib` must not load every example under `lib/`.
                (["import"], Some(["data", path @ ..])) => {
                    terms.next();
                    let alias = terms.next_if(|next| matches!(next, ["as"])).and_then(|_| terms.next());
                    if let Some(name) = alias.unwrap_or(path).last() {
                        names.insert(name, path.to_vec());
                    }
                }
                _ => used.push(term),
            }
        }
        for (name, keys) in used.into_iter().filter_map(<[&str]>::split_first) {
            if let Some(path) = names.get(name) {
                self.read.insert(owned(&[path.as_slice(), keys].concat()));
            }
        }
    }
}

fn owned(path: &[&str]) -> DataPath {
    path.iter().map(|key| (*key).to_owned()).collect()
}

/// Every name outside comments and strings, with the constant keys that follow it: `a.b["c"][i]` is `a b c`, then `i`.
fn terms(mut rest: &str) -> Vec<Vec<&str>> {
    let mut terms = Vec::new();
    // A template string contains code. From the first one on, strings and comments are scanned as code.
    let mut has_template = false;
    while let Some(first) = rest.chars().next() {
        let after = &rest[first.len_utf8()..];
        has_template |= first == '$';
        rest = match first {
            '#' if !has_template => after.split_once('\n').map_or("", |(_, rest)| rest),
            '`' if !has_template => after.split_once('`').map_or("", |(_, rest)| rest),
            '"' if !has_template => after_string(after),
            // A field of a computed value, such as `items[i].data`.
            '.' => split_name(after).1,
            _ if is_name(first) => {
                let (name, mut tail) = split_name(rest);
                let mut term = vec![name];
                while let Some((key, next)) = split_key(tail) {
                    term.push(key);
                    tail = next;
                }
                // Here the word may be prose, which must not turn the next reference into an import.
                if !(has_template && name == "import") {
                    terms.push(term);
                }
                tail
            }
            _ => after,
        };
    }
    terms
}

fn is_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.find(|character| !is_name(character)).unwrap_or(text.len()))
}

fn split_key(text: &str) -> Option<(&str, &str)> {
    if let Some(rest) = text.strip_prefix('.') {
        return Some(split_name(rest)).filter(|(key, _)| !key.is_empty());
    }
    let (key, rest) = text.strip_prefix("[\"")?.split_once('"')?;
    (!key.contains('\\')).then_some((key, rest.strip_prefix(']')?))
}

fn after_string(text: &str) -> &str {
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => _ = characters.next(),
            '"' | '\n' => break,
            _ => {}
        }
    }
    characters.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_to_read_data_is_found_and_lookalikes_are_not() {
        let cases: [(&str, &[&str]); 9] = [
            ("x in data.banned.types", &["banned/types"]),
            (r#"data["my-team"].limits[input.kind].cpu"#, &["my-team/limits"]),
            ("object.get(data, key, [])", &[""]),
            ("import data.lib.k8s\nx := k8s.allowed", &["lib/k8s/allowed"]),
            ("import data.lib.k8s as k\nwalk(k, [_, v])", &["lib/k8s"]),
            ("import data.team\nimport data\nimport rego.v1\nx := 1", &[]),
            (r##"$"no import {data.a} {concat("#", data.b)}""##, &["a", "b"]),
            (r#"regex.match("^\"a$", data.name)"#, &["name"]),
            ("# data.a\nmode == \"data\"; `data.b`; input.data.c; items[_].data; metadata.é", &[]),
        ];
        for (rego, expected) in cases {
            let mut references = References::default();
            references.add(&format!("package team.rules\n{rego}"));
            let read: Vec<String> = references.read.iter().map(|path| path.join("/")).collect();
            assert_eq!(read, expected, "{rego}");
            assert_eq!(references.packages, BTreeSet::from([owned(&["team", "rules"])]));
        }
    }
}
