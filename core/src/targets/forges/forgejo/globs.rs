//! The globs of branch protection rules on Forgejo and Gitea. Unlike in Git, `**` can be part of a name.

use std::collections::BTreeSet;

/// Whether `pattern` matches all of `text`. `*` and `?` match none of the `separators`.
pub(super) fn matches(pattern: &str, text: &str, separators: &[char]) -> bool {
    let text: Vec<char> = text.chars().collect();
    let step = |from: &BTreeSet<usize>, accepts: &dyn Fn(&char) -> bool| -> BTreeSet<usize> {
        from.iter().filter(|at| text.get(**at).is_some_and(accepts)).map(|at| at + 1).collect()
    };
    // The lengths of the prefixes that match so far.
    let mut ends = BTreeSet::from([0]);
    // For each open brace, `ends` before it and after its finished alternatives.
    let mut groups: Vec<(BTreeSet<usize>, BTreeSet<usize>)> = Vec::new();
    let mut rest = pattern.chars().peekable();
    while let Some(symbol) = rest.next() {
        match (symbol, groups.last_mut()) {
            ('*', _) => {
                let crosses = rest.next_if_eq(&'*').is_some();
                for (at, c) in text.iter().enumerate() {
                    if ends.contains(&at) && (crosses || !separators.contains(c)) {
                        ends.insert(at + 1);
                    }
                }
            }
            ('?', _) => ends = step(&ends, &|c| !separators.contains(c)),
            ('[', _) => {
                let is_negated = rest.next_if_eq(&'!').is_some();
                let class: Vec<char> = rest.by_ref().take_while(|c| *c != ']').collect();
                ends = step(&ends, &|c| is_in_class(&class, c) != is_negated);
            }
            ('{', _) => groups.push((ends.clone(), BTreeSet::new())),
            (',', Some((before, after))) => after.extend(std::mem::replace(&mut ends, before.clone())),
            ('}', Some((_, after))) => {
                ends.append(after);
                groups.pop();
            }
            _ => {
                let literal = rest.next_if(|_| symbol == '\\').unwrap_or(symbol);
                ends = step(&ends, &|c| *c == literal);
            }
        }
    }
    ends.contains(&text.len())
}

fn is_in_class(class: &[char], c: &char) -> bool {
    match class {
        [] => false,
        [first, '-', last, rest @ ..] => (*first..=*last).contains(c) || is_in_class(rest, c),
        [first, rest @ ..] => first == c || is_in_class(rest, c),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_double_star_crosses_a_separator() {
        let is_match = |pattern| matches(pattern, "prod/db1.tf", &['.', '/']);
        for pattern in ["**.tf", "prod/**", "*/*.t?", "{dev,pro{d,x}}/db[0-9].tf", r"prod/db[!ab]\.tf"] {
            assert!(is_match(pattern), "{pattern}");
        }
        for pattern in ["", "*.tf", "prod/*", "prod", "prod?db1.tf", "{dev,qa}/**", "prod/db[!0-9].tf"] {
            assert!(!is_match(pattern), "{pattern}");
        }
        assert!(matches("ci*", "ci / lint (push)", &[]));
    }
}
