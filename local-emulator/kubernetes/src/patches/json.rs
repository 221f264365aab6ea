//! The two patches that know nothing of Kubernetes: JSON merge patches and lists of operations.

use serde_json::{Map, Value};

/// RFC 7386: objects merge, `null` deletes, everything else is replaced.
pub(crate) fn merge(live: &mut Value, patch: &Value) {
    let Value::Object(patch) = patch else {
        *live = patch.clone();
        return;
    };
    if !live.is_object() {
        *live = Value::Object(Map::new());
    }
    let live = live.as_object_mut().expect("it was just made an object");
    for (name, value) in patch {
        if value.is_null() {
            live.remove(name);
        } else {
            merge(live.entry(name.clone()).or_insert(Value::Null), value);
        }
    }
}

/// RFC 6902. The error says which operation did not fit; the value is then half-changed and no use.
pub(crate) fn operate(live: &mut Value, operations: &Value) -> Result<(), String> {
    let operations = operations.as_array().ok_or("a JSON patch is a list of operations")?;
    for operation in operations {
        apply(live, operation)
            .ok_or_else(|| format!("this operation does not fit the object: {operation}"))?;
    }
    Ok(())
}

fn apply(live: &mut Value, operation: &Value) -> Option<()> {
    let path = operation["path"].as_str()?;
    match operation["op"].as_str()? {
        "add" => add(live, path, operation.get("value")?.clone()),
        "remove" => remove(live, path).map(drop),
        "replace" => live.pointer_mut(path).map(|place| *place = operation["value"].clone()),
        "test" => (live.pointer(path)? == operation.get("value")?).then_some(()),
        "copy" => {
            let value = live.pointer(operation["from"].as_str()?)?.clone();
            add(live, path, value)
        }
        "move" => {
            let value = remove(live, operation["from"].as_str()?)?;
            add(live, path, value)
        }
        _ => None,
    }
}

fn add(live: &mut Value, path: &str, value: Value) -> Option<()> {
    let Some((parent, last)) = path.rsplit_once('/') else {
        *live = value;
        return Some(());
    };
    match live.pointer_mut(parent)? {
        Value::Object(parent) => drop(parent.insert(unescape(last), value)),
        Value::Array(parent) if last == "-" => parent.push(value),
        Value::Array(parent) => {
            let at = last.parse().ok().filter(|at| *at <= parent.len())?;
            parent.insert(at, value);
        }
        _ => return None,
    }
    Some(())
}

fn remove(live: &mut Value, path: &str) -> Option<Value> {
    let (parent, last) = path.rsplit_once('/')?;
    match live.pointer_mut(parent)? {
        Value::Object(parent) => parent.remove(&unescape(last)),
        Value::Array(parent) => {
            let at = last.parse().ok().filter(|at| *at < parent.len())?;
            Some(parent.remove(at))
        }
        _ => None,
    }
}

fn unescape(name: &str) -> String {
    name.replace("~1", "/").replace("~0", "~")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn operations_change_the_object_in_order_or_say_which_does_not_fit() {
        let mut live = json!({ "a": { "b/c": 1 }, "list": [1, 2] });
        let operations = json!([
            { "op": "test", "path": "/a/b~1c", "value": 1 },
            { "op": "move", "from": "/a/b~1c", "path": "/d" },
            { "op": "add", "path": "/list/1", "value": 9 },
            { "op": "add", "path": "/list/-", "value": 3 },
            { "op": "remove", "path": "/list/0" },
        ]);
        assert_eq!(operate(&mut live, &operations), Ok(()));
        assert_eq!(live, json!({ "a": {}, "d": 1, "list": [9, 2, 3] }));
        for bad in
            [json!({ "op": "remove", "path": "/x" }), json!({ "op": "add", "path": "/list/9", "value": 1 })]
        {
            assert!(operate(&mut live, &json!([bad])).is_err(), "{bad}");
        }
    }
}
