//! What people see of each plan of the corpus, kept beside it. `PLUMBLINE_WRITE_GOLDENS=1` writes it again.

use serde_json::{Value, json};

use super::{corpus, plans, store};

/// Everything that the corpus hides has one of these words in it.
const SECRETS: [&str; 2] = ["planted", "pl4nt"];

fn golden(bytes: &[u8]) -> Value {
    let stored = match store(bytes) {
        Ok(stored) => stored,
        Err(error) => return json!({ "refused": error.to_string() }),
    };
    let book = String::from_utf8(stored.book.bytes).unwrap();
    let mut lines = book.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let mut index = lines.next().unwrap();
    index
        .as_object_mut()
        .unwrap()
        .retain(|key, _| !["stops", "stride", "graph_bytes"].contains(&key.as_str()));
    let mut changes: Vec<Value> = lines.collect();
    let graph = changes.pop();
    json!({ "index": index, "changes": changes, "graph": graph, "redacted": stored.redacted })
}

#[test]
fn the_views_of_every_plan_are_those_that_were_reviewed_and_hold_no_secret() {
    let writes = std::env::var_os("PLUMBLINE_WRITE_GOLDENS").is_some();
    let of =
        |part: &str| plans(part).into_iter().map(|(name, bytes)| (format!("{part}/{name}"), bytes)).collect();
    let all: [Vec<(String, Vec<u8>)>; 2] = ["real", "made"].map(of);
    for (name, bytes) in all.concat() {
        let found = serde_json::to_string_pretty(&golden(&bytes)).unwrap() + "\n";
        for secret in SECRETS {
            assert!(!found.contains(secret), "{name} shows {secret}: {found}");
        }
        let path = corpus().join("golden").join(format!("{}.json", name.rsplit_once('.').unwrap().0));
        if writes {
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(&path, &found).unwrap();
        }
        let kept = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(kept == found, "{}: the views changed; found {found}", path.display());
    }
}
