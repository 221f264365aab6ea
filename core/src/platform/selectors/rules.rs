//! Validation and matching of selectors.

use std::collections::BTreeSet;

use super::model::{Candidate, Coverage, Selector, Subject};
use crate::formats::fields::InvalidField;
use crate::formats::notices::{GUESSES_LEFT_OUT, Notice, UNMATCHED_SELECTOR};
use crate::formats::text::{abridge, matches_wildcard, truncate};
use crate::formats::workspaces::check_environment;

/// Values of one selector key.
const VALUES_MAX: usize = 50;
const GLOB_CHARS_MAX: usize = 255;
const TAG_KEY_CHARS_MAX: usize = 63;
const TAG_VALUE_CHARS_MAX: usize = 255;
/// Characters of a refused value that an error repeats.
const QUOTED_CHARS_MAX: usize = 64;
/// Names that a coverage or a warning lists.
const EXAMPLES_MAX: usize = 5;

/// A condition of a selector that a workspace does not meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Miss<'a> {
    Name,
    Environment,
    /// The environment would match, but it is a guess.
    GuessedEnvironment,
    /// The tag with this key is missing or has another value.
    Tag(&'a str),
}

impl Selector {
    /// Refuses a selector that has no condition, is too large, or has a value that no workspace can have.
    pub fn check(&self) -> Result<(), InvalidField> {
        if self.is_empty() {
            let reason = r#"specify names, environments or tags; {"names": ["*"]} selects all workspaces"#;
            return Err(InvalidField::new("selector", reason));
        }
        check_values("selector.names", self.names.iter(), |glob| {
            if glob.contains('@') {
                return Err("must be a name without @; select the environment separately (--environment)");
            }
            let is_valid = is_word(glob, GLOB_CHARS_MAX, b"_./-*");
            if is_valid { Ok(()) } else { Err("must be 1 to 255 letters, digits, _ . / - or the wildcard *") }
        })?;
        check_values("selector.environments", self.environments.iter(), check_environment)?;
        check_values("selector.tags", self.tags.keys(), |key| {
            let is_valid = is_word(key, TAG_KEY_CHARS_MAX, b"_./-:") && key == key.to_ascii_lowercase();
            if is_valid { Ok(()) } else { Err("must be 1 to 63 lowercase letters, digits or _ . / - :") }
        })?;
        check_values("selector.tags", self.tags.values(), |value| {
            let is_valid = value.chars().count() <= TAG_VALUE_CHARS_MAX && !value.contains(char::is_control);
            if is_valid { Ok(()) } else { Err("must be at most 255 characters, without control characters") }
        })
    }

    /// Whether the workspace meets every condition.
    pub fn matches(&self, subject: &Subject) -> bool {
        !self.is_empty() && self.misses(subject).next().is_none()
    }

    /// The conditions that the workspace does not meet. They are evaluated lazily, the cheapest first.
    pub(crate) fn misses<'a>(&'a self, subject: &'a Subject) -> impl Iterator<Item = Miss<'a>> {
        let name = std::iter::once_with(move || self.name_miss(subject)).flatten();
        let tags = self.tags.iter().filter(move |(key, value)| subject.tags.get(*key) != Some(*value));
        self.environment_miss(subject).into_iter().chain(name).chain(tags.map(|(key, _)| Miss::Tag(key)))
    }

    /// What the selector matches among all the workspaces of a business unit, which are sorted by name.
    pub fn coverage(&self, workspaces: &[Candidate]) -> Coverage {
        self.coverage_by(workspaces, |workspace| self.matches(&workspace.subject))
    }

    pub(super) fn coverage_by(
        &self,
        workspaces: &[Candidate],
        covers: impl Fn(&Candidate) -> bool,
    ) -> Coverage {
        let (mut matched, mut guessed) = (Vec::new(), Vec::new());
        for namesakes in workspaces.chunk_by(|one, next| one.name == next.name) {
            for workspace @ Candidate { name, subject, .. } in namesakes {
                let is_shared = namesakes.len() > 1;
                let shown =
                    || if is_shared { format!("{name}@{}", subject.environment) } else { name.clone() };
                if covers(workspace) {
                    matched.push(shown());
                } else if self.misses(subject).eq([Miss::GuessedEnvironment]) {
                    guessed.push(shown());
                }
            }
        }
        let mut warnings = Vec::new();
        if matched.is_empty() {
            warnings.push(Notice::warning(UNMATCHED_SELECTOR, "No workspace matches the selector now."));
        }
        let used = || workspaces.iter().map(|one| one.subject.environment.as_str());
        let wanted = self.environments.iter().map(String::as_str);
        let unused = Vec::from_iter(wanted.filter(|wanted| !used().any(|one| one == *wanted)));
        if !unused.is_empty() && !workspaces.is_empty() {
            warnings.push(Notice::warning(
                UNMATCHED_SELECTOR,
                format!(
                    "No workspace has the environment {}. Environments in use: {}.",
                    unused.join(" or "),
                    abridge(&Vec::from_iter(BTreeSet::from_iter(used())), EXAMPLES_MAX)
                ),
            ));
        }
        if !guessed.is_empty() {
            warnings.push(Notice::warning(GUESSES_LEFT_OUT, format!(
                "Left out because their environment is a guess: {}. Confirm it with `plumb workspace update WORKSPACE \
                 --environment ENVIRONMENT`.",
                abridge(&Vec::from_iter(guessed.iter().map(String::as_str)), EXAMPLES_MAX)
            )));
        }
        let examples = matched.iter().take(EXAMPLES_MAX).cloned().collect();
        Coverage { workspace_count: matched.len(), examples, warnings }
    }

    fn is_empty(&self) -> bool {
        self.names.is_empty() && self.environments.is_empty() && self.tags.is_empty()
    }

    fn environment_miss(&self, subject: &Subject) -> Option<Miss<'static>> {
        if self.environments.is_empty() {
            None
        } else if self.environments.contains(&subject.environment) {
            subject.is_environment_guessed.then_some(Miss::GuessedEnvironment)
        } else {
            Some(Miss::Environment)
        }
    }

    fn name_miss(&self, subject: &Subject) -> Option<Miss<'static>> {
        let is_met = self.names.is_empty() || self.names.iter().any(|glob| matches_glob(glob, &subject.name));
        (!is_met).then_some(Miss::Name)
    }
}

impl Miss<'_> {
    /// The reason as a clause, for users.
    pub(crate) fn describe(self, subject: &Subject) -> String {
        match self {
            Self::Name if subject.name.contains('*') => {
                "a pull request's author chose part of the workspace's name, which counts only once an admin sets it".into()
            }
            Self::Name => "the workspace's name does not match".into(),
            Self::Environment => format!("the workspace's environment is {}", subject.environment),
            Self::GuessedEnvironment => format!(
                "the workspace's environment, {}, is a guess that an admin must confirm",
                subject.environment
            ),
            Self::Tag(key) => match subject.tags.get(key) {
                Some(value) => format!("the workspace has the tag {key}={value}"),
                None => format!("the workspace has no tag {key}"),
            },
        }
    }
}

fn matches_glob(glob: &str, name: &str) -> bool {
    // A list compares every name with every glob, and a substring search is slow to set up. Most names differ in their first
    // bytes, or do not even have the glob's other bytes in order.
    let mut prefix = glob.bytes().take_while(|byte| *byte != b'*').zip(name.bytes());
    let mut rest = name.bytes();
    prefix.all(|(wanted, found)| wanted == found)
        && glob.bytes().all(|wanted| wanted == b'*' || rest.any(|found| found == wanted))
        && matches_wildcard(glob, name)
}

fn is_word(text: &str, chars_max: usize, symbols: &[u8]) -> bool {
    (1..=chars_max).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || symbols.contains(&byte))
}

fn check_values<'a>(
    field: &'static str,
    mut values: impl ExactSizeIterator<Item = &'a String>,
    check: impl Fn(&str) -> Result<(), &'static str>,
) -> Result<(), InvalidField> {
    if values.len() > VALUES_MAX {
        return Err(InvalidField::new(field, format!("at most {VALUES_MAX} values are allowed")));
    }
    values.try_for_each(|value| {
        check(value).map_err(|rule| {
            InvalidField::new(field, format!("{:?} {rule}", truncate(value, QUOTED_CHARS_MAX)))
        })
    })
}
