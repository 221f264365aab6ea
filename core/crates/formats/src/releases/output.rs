//! Removes the parts of Helm's output that quote Secret data, without knowing the values.
//!
//! The executor also masks every value that it knows. These rules cover the rest, such as a password that a chart
//! generates during the apply.

const MASK: &str = "(secret)";
const NOTES: &str = "NOTES:";
const NOTES_OMITTED: &str =
    "The chart's notes are omitted because they can contain Secret values. Read them with `helm get notes`.";

/// The API server quotes a rejected object after one of these.
const BEFORE_OBJECT: [&str; 2] = ["Invalid value: ", "got &"];
/// How Go and JSON start an object.
const OBJECT_STARTS: [&str; 4] = ["{", "[", "map[", "value."];
/// The YAML parser quotes a rendered value after one of these, before any Secret can be identified.
const BEFORE_SCALAR: [&str; 3] = ["yaml: unknown anchor", "yaml: cannot decode", "yaml: invalid map key"];

/// The output of `helm` without the chart's notes, quoted Secret objects and quoted YAML values.
pub fn without_secret_data(output: &str) -> String {
    let mut shown = String::new();
    for line in output.lines() {
        // The notes are always last.
        if line == NOTES {
            return shown + NOTES_OMITTED + "\n";
        }
        let cleaned = without_scalar(line).or_else(|| without_object(line));
        shown.push_str(cleaned.as_deref().unwrap_or(line));
        shown.push('\n');
    }
    shown
}

fn without_scalar(line: &str) -> Option<String> {
    let end = BEFORE_SCALAR.iter().find_map(|marker| Some(line.find(marker)? + marker.len()))?;
    Some(format!("{} {MASK} (a template may need to quote a value)", &line[..end]))
}

/// Keeps the cause, which follows the last closing bracket.
fn without_object(line: &str) -> Option<String> {
    if !line.contains("Secret") {
        return None;
    }
    let is_object = |at: &usize| {
        let quoted = line[*at..].trim_start_matches(['"', '\\']);
        OBJECT_STARTS.iter().any(|start| quoted.starts_with(start))
    };
    let ends = BEFORE_OBJECT.iter().flat_map(|marker| line.match_indices(marker));
    let (before, object) = line.split_at(ends.map(|(at, marker)| at + marker.len()).filter(is_object).min()?);
    let after = object.rsplit_once(['}', ']']).map_or("", |(_, after)| after.trim_start_matches(['"', '\\']));
    // A value can contain a bracket too, so an object that was cut off has no cause to keep.
    Some(format!("{before}{MASK}{}", if after.starts_with(": ") { after } else { "" }))
}
