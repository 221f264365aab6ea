//! How filters are matched. A module has several addresses, and a missed one would look as if it were unused.

use crate::formats::fields::InvalidField;

const PUBLIC_REGISTRIES: [&str; 2] = ["registry.terraform.io", "registry.opentofu.org"];

/// Refuses a constraint, which would match no version.
pub(super) fn check_version(filter: Option<&str>) -> Result<(), InvalidField> {
    let is_constraint =
        |text: &str| text.starts_with(['~', '>', '<', '=', '!', '^']) || text.contains([' ', ',', '*']);
    if filter.is_some_and(is_constraint) {
        let reason = "must be a version such as 1.4.2, its beginning such as 1.4, or a Git ref; constraints are not supported";
        return Err(InvalidField::new("version", reason));
    }
    Ok(())
}

/// The `LIKE` patterns for a filter: the text itself, and its other spellings in the form that `sql/matching.sql` gives to
/// sources. `host` is the installation's, and `names` are the business unit's slug and its aliases' organizations.
pub(super) fn patterns(filter: &str, host: &str, names: &[String]) -> Vec<String> {
    let text = filter.to_lowercase();
    let mut address = text.split('?').next().unwrap_or_default();
    for separator in ["::", "://", "@"] {
        address = address.split_once(separator).map_or(address, |(_, rest)| rest);
    }
    if let Some((first, rest)) = address.split_once('/')
        && (first.is_empty() || first == host || PUBLIC_REGISTRIES.contains(&first))
        && rest.contains('/')
    {
        address = rest;
    }
    let address = address.trim_end_matches(".git").replace(".git//", "//").replace(':', "/");
    let mut all = Vec::new();
    if let Some((namespace, rest)) = address.split_once('/')
        && names.iter().any(|name| name == namespace)
    {
        all.extend(names.iter().map(|name| format!("/{name}/{rest}")));
    }
    if !address.is_empty() {
        all.push(address);
    }
    all.push(text);
    let escape = |text: &str| text.replace('\\', "\\\\").replace('%', "\\%").replace('_', "\\_");
    all.iter().map(|text| format!("%{}%", escape(text))).collect()
}

#[cfg(test)]
mod tests {
    use super::patterns;

    #[test]
    fn a_filter_also_matches_the_other_spellings_of_its_address() {
        let names = ["platform".to_owned(), "acme".to_owned()];
        for (filter, expected) in [
            ("own.example.com/platform/vpc/aws", "%/acme/vpc/aws%"),
            ("registry.terraform.io/hashicorp/aws", "%hashicorp/aws%"),
            ("tfr:///other/vpc/aws?version=1.0.0", "%other/vpc/aws%"),
            ("git@github.com:a/b.git//dns?ref=v1", "%github.com/a/b//dns%"),
            ("git::https://github.com/a/My_b.git", "%github.com/a/my\\_b%"),
        ] {
            let found = patterns(filter, "own.example.com", &names);
            assert!(found.iter().any(|one| one == expected), "{found:?}");
        }
        assert_eq!(patterns("git::", "own.example.com", &names), ["%git::%"]);
    }
}
