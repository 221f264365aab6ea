//! The entries of a rule, `TYPE[:ATTRIBUTE]`, matched as drift repair matches its types and attributes.

use crate::delivery::drift::repairs::paths::{AttributePath, is_type_pattern};
use crate::formats::effects::{ChangedType, HELM_HOOK, PLUMBLINE_HOOK, PROVISIONER, TERRAGRUNT_HOOK};
use crate::formats::text::matches_wildcard;

/// Invalid entries allow nothing.
#[derive(Default)]
pub(crate) struct Allowances<'a>(Vec<(&'a str, Option<&'a str>)>);

impl<'a> Allowances<'a> {
    pub(crate) fn parse(entries: impl IntoIterator<Item = &'a String>) -> Self {
        Self(entries.into_iter().map(|entry| split(entry)).collect())
    }

    /// Whether an entry has exactly this type and attribute. The only wildcard that counts is `[*]`.
    pub(crate) fn names(&self, kind: &str, attribute: Option<&str>) -> bool {
        self.0.iter().filter(|(named, _)| *named == kind).any(|(_, named)| match (named, attribute) {
            (Some(named), Some(path)) => {
                let paths = AttributePath::parse(named).zip(AttributePath::parse(path));
                paths.is_some_and(|(named, path)| named.is(&path))
            }
            (named, attribute) => named.is_none() && attribute.is_none(),
        })
    }

    /// Whether an entry is meant for the type, rather than for all types.
    pub(crate) fn mentions(&self, kind: &str) -> bool {
        self.0.iter().any(|(pattern, _)| {
            !pattern.trim_matches(['*', '_']).is_empty() && matches_wildcard(pattern, kind)
        })
    }

    /// A change that the entries exclude, as an entry that would allow it. Entries for commands exclude nothing.
    pub(crate) fn find_outside(&self, changed: &ChangedType) -> Option<String> {
        let limiting = self.0.iter().filter(|entry| !is_command(entry));
        limiting.clone().next()?;
        let kind = &changed.resource_type;
        let matching = limiting.filter(|(pattern, _)| matches_wildcard(pattern, kind));
        // An entry without an attribute allows every change of its type.
        let allowed: Vec<&str> = matching.map(|(_, attribute)| *attribute).collect::<Option<_>>()?;
        let Some(paths) = changed.attributes.as_ref().filter(|_| !allowed.is_empty()) else {
            return Some(kind.clone());
        };
        let outside = paths.iter().find(|path| !allowed.iter().any(|one| includes(one, path)))?;
        Some(format!("{kind}:{outside}"))
    }
}

pub(super) fn is_valid(entry: &str) -> bool {
    let (kind, attribute) = split(entry);
    is_type_pattern(kind) && attribute.is_none_or(|path| AttributePath::parse(path).is_some())
}

pub(super) fn is_command((kind, attribute): &(&str, Option<&str>)) -> bool {
    [TERRAGRUNT_HOOK, HELM_HOOK, PLUMBLINE_HOOK].contains(kind) || *attribute == Some(PROVISIONER)
}

pub(super) fn split(entry: &str) -> (&str, Option<&str>) {
    entry.split_once(':').map_or((entry, None), |(kind, attribute)| (kind, Some(attribute)))
}

fn includes(allowed: &str, path: &str) -> bool {
    let paths = AttributePath::parse(allowed).zip(AttributePath::parse(path));
    paths.is_some_and(|(allowed, path)| allowed.includes(&path))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn entries_limit_a_rule_to_their_types_and_attributes() {
        let cases = [
            ("", None, None),
            ("helm_hook aws_ecs_service:provisioner", None, None),
            ("aws_*", None, None),
            ("aws_sqs_queue", Some("tags.a"), Some("aws_ecs_service")),
            ("aws_ecs_service:task_definition", Some("task_definition"), None),
            ("aws_ecs_service:task_definition", None, Some("aws_ecs_service")),
            ("aws_ecs_service:task_definition *:tags", Some("task_definition tags_all.a"), None),
            (
                "aws_ecs_service:task_definition",
                Some("task_definition cluster"),
                Some("aws_ecs_service:cluster"),
            ),
        ];
        for (allow, paths, outside) in cases {
            let changed = ChangedType {
                resource_type: "aws_ecs_service".into(),
                is_known: true,
                attributes: paths.map(entries),
            };
            assert_eq!(
                Allowances::parse(&entries(allow)).find_outside(&changed).as_deref(),
                outside,
                "{allow}"
            );
        }
    }

    #[test]
    fn only_an_exact_entry_names_a_command_or_a_caution() {
        let names = |allow, attribute| Allowances::parse(&entries(allow)).names("aws_route", attribute);
        assert!(names("aws_route", None) && names("aws_route:rule[*].days", Some("rule[0].days")));
        assert!(
            !names("aws_route:rule", Some("rule[0].days"))
                && !names("aws_route:rule[0]", Some("rule[0].days"))
        );
        assert!(!names("aws_*", None) && !names("*:rule", Some("rule")));
        assert!(!names("aws_route", Some("rule")) && !names("aws_route:rule", None));
        let mentions = |allow| Allowances::parse(&entries(allow)).mentions("acme_widget");
        assert_eq!(
            ["acme_*", "*", "*_*", "*:tags", "aws_*"].map(mentions),
            [true, false, false, false, false]
        );
        assert_eq!(
            ["a_b:c[*].d", "", ":tags", "a:", "a b", "a.b"].map(is_valid),
            [true, false, false, false, false, false]
        );
    }
}
