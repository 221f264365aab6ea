//! The differences of two objects, field by field.

use serde_json::Value;

use super::lists::{names, shared};

/// One field that differs.
#[derive(Debug, PartialEq)]
pub(super) struct AttributeChange<'a> {
    /// Like `spec.template.spec.containers[web].image`.
    pub(super) path: String,
    /// `None` if the field comes.
    pub(super) before: Option<&'a Value>,
    /// `None` if the field goes. Neither is there if it is only the order of a list that differs.
    pub(super) after: Option<&'a Value>,
}

/// Every field that differs, by path. What is there on one side only is listed with all of its fields.
pub(super) fn attribute_changes<'a>(
    before: Option<&'a Value>,
    after: Option<&'a Value>,
) -> Vec<AttributeChange<'a>> {
    let mut found = Vec::new();
    walk("", "", before, after, &mut found);
    found
}

fn walk<'a>(
    path: &str,
    field: &str,
    before: Option<&'a Value>,
    after: Option<&'a Value>,
    found: &mut Vec<AttributeChange<'a>>,
) {
    if before == after {
        return;
    }
    if let Some(fields) = sides(before, after, Value::as_object)
        && fields.iter().flatten().any(|fields| !fields.is_empty())
    {
        let mut names: Vec<&String> = fields.iter().flatten().flat_map(|fields| fields.keys()).collect();
        names.sort();
        names.dedup();
        for name in names {
            let [before, after] = fields.map(|fields| fields.and_then(|fields| fields.get(name)));
            walk(&join(path, name), name, before, after, found);
        }
        return;
    }
    if let Some(lists) = sides(before, after, Value::as_array)
        && lists.iter().flatten().any(|list| !list.is_empty())
        // Lists of plain values are shown whole: their places say nothing.
        && lists.iter().flatten().flat_map(|list| list.iter()).all(Value::is_object)
    {
        let [before, after] = lists.map(|list| list.map_or(&[][..], Vec::as_slice));
        return walk_items(path, field, before, after, found);
    }
    found.push(AttributeChange { path: path.to_owned(), before, after });
}

/// Both sides, if what is there is of one kind.
fn sides<'a, T: ?Sized>(
    before: Option<&'a Value>,
    after: Option<&'a Value>,
    read: fn(&Value) -> Option<&T>,
) -> Option<[Option<&'a T>; 2]> {
    let side = |value: Option<&'a Value>| match value {
        None => Some(None),
        Some(value) => read(value).map(Some),
    };
    Some([side(before)?, side(after)?])
}

fn walk_items<'a>(
    path: &str,
    field: &str,
    before: &'a [Value],
    after: &'a [Value],
    found: &mut Vec<AttributeChange<'a>>,
) {
    let (Some(before_names), Some(after_names)) = (names(field, before), names(field, after)) else {
        for at in 0..before.len().max(after.len()) {
            walk(&format!("{path}[{at}]"), field, before.get(at), after.get(at), found);
        }
        return;
    };
    let item = |names: &[String], name: &String| names.iter().position(|other| other == name);
    let new = after_names.iter().filter(|name| !before_names.contains(name));
    for name in before_names.iter().chain(new) {
        let before = item(&before_names, name).map(|at| &before[at]);
        let after = item(&after_names, name).map(|at| &after[at]);
        let (item_path, first) = (format!("{path}[{name}]"), found.len());
        walk(&item_path, field, before, after, found);
        // The path of an added or removed variable's value already has its name.
        if field == "env" && found.len() > first + 1 && found[first].path == join(&item_path, "name") {
            found.remove(first);
        }
    }
    if shared(&before_names, &after_names) != shared(&after_names, &before_names) {
        // Containers start in their order, and variables may use those before them.
        found.push(AttributeChange { path: path.to_owned(), before: None, after: None });
    }
}

fn join(path: &str, name: &str) -> String {
    let is_plain =
        !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-');
    match (path, is_plain) {
        ("", true) => name.to_owned(),
        (path, true) => format!("{path}.{name}"),
        (path, false) => format!("{path}[{name:?}]"),
    }
}
