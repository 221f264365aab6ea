//! Finds the data sources and ephemeral resources that run a program in every plan.

use serde_json::Value;

use super::syntax::{labelled, parse_literals};
use crate::text_files::decode_lossy;

const TYPES: [&str; 5] =
    ["aws_lambda_invocation", "external", "local_command", "shell_script", "toolbox_external"];

/// The type of the first such block in a module's files. An error if a file that may have one cannot be parsed.
pub fn find_program_type(files: &[(String, Vec<u8>)]) -> Result<Option<&'static str>, String> {
    for (name, bytes) in files {
        let text = decode_lossy(bytes);
        // JSON can spell a key with escapes.
        if !name.ends_with(".json") && !TYPES.iter().any(|kind| text.contains(kind)) {
            continue;
        }
        let file = parse_literals(name, bytes)?;
        let scoped = labelled(&file["check"]).map(|(_, check)| &check["data"]);
        let blocks: Vec<&Value> = [&file["data"], &file["ephemeral"]].into_iter().chain(scoped).collect();
        let is_used =
            |kind: &&str| blocks.iter().flat_map(|blocks| labelled(blocks)).any(|(label, _)| label == *kind);
        if let Some(kind) = TYPES.into_iter().find(is_used) {
            return Ok(Some(kind));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::find_program_type;

    #[test]
    fn only_blocks_that_a_plan_reads_count() {
        let find = |name: &str, text: &str| find_program_type(&[(name.into(), text.into())]);
        for (name, text, expected) in [
            ("a.tf", "data \"external\" \"a\" {}", Some("external")),
            ("a.tf", "\u{feff}data external a {}\r\n", Some("external")),
            ("a.tf", "check \"c\" {\n  data \"local_command\" \"a\" {}\n}", Some("local_command")),
            ("a.tf", "ephemeral \"aws_lambda_invocation\" \"a\" {}", Some("aws_lambda_invocation")),
            ("a.tf.json", r#"{"data": [{"\u0065xternal": {"a": {}}}]}"#, Some("external")),
            ("a.tf", "resource \"aws_lambda_invocation\" \"a\" {}", None),
            (
                "a.tf",
                "# data \"external\" \"a\" {}\ndata \"aws_lb\" \"external\" { name = \"external\" }",
                None,
            ),
        ] {
            assert_eq!(find(name, text), Ok(expected), "{text}");
        }
        assert!(find("a.tf", "data \"external\" {{").is_err());
    }
}
