//! JSON Patch (RFC 6902).

use serde::Deserialize as _;
use serde_json::Value;

/// Applies the operations in order. The error names the operation that failed.
pub(crate) fn operate(live: &mut Value, operations: &Value) -> Result<(), String> {
    let patch =
        json_patch::Patch::deserialize(operations).map_err(|why| format!("invalid JSON patch: {why}"))?;
    json_patch::patch(live, &patch).map_err(|why| why.to_string())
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
