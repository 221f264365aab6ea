//! Finds the cause of a failure in Terragrunt's output.

/// The most specific message, on one line.
pub(super) fn find(output: &str) -> Option<&str> {
    let logged = || output.lines().filter_map(|line| Some(line.split_once(" ERROR ")?.1.trim()));
    let listed = output.lines().filter_map(|line| line.strip_prefix("* "));
    let is_missing_output = |error: &&str| {
        error.contains("no variable named \"dependency\"") || error.ends_with("Unknown variable")
    };
    // Diagnostics quote the file, and are followed by `FILE:POSITION: SUMMARY; DETAIL` of the first.
    let located =
        logged().chain(listed.clone()).filter(|error| error.contains(".hcl:") && error.contains("; "));
    let error = located
        .min_by_key(is_missing_output)
        .or_else(|| logged().chain(listed).find(|error| !error.ends_with(" occurred:")))?;
    (!is_missing_output(&error)).then(|| error.trim_end_matches(['.', ':']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_has_the_location_and_cause_or_the_hooks_name() {
        let diagnostic = "10:00 ERROR  Error: Unsupported attribute\n10:00 ERROR  error occurred:\n\n\
                          * /r/terragrunt.hcl:1,16-21: Unsupported attribute; It has no \"nope\".\n";
        assert_eq!(
            find(diagnostic),
            Some("/r/terragrunt.hcl:1,16-21: Unsupported attribute; It has no \"nope\"")
        );
        let missing = "* /r/a.hcl:2,1-9: Unknown variable; There is no variable named \"dependency\".\n";
        assert_eq!(find(missing), None);
        assert_eq!(find(&[missing, diagnostic].concat()), find(diagnostic));
        assert_eq!(find("10:00 ERROR  Hook \"a\" exited with 1:\nno\n"), Some("Hook \"a\" exited with 1"));
        assert_eq!(find("10:00 ERROR  2 errors occurred:\n"), None);
    }
}
