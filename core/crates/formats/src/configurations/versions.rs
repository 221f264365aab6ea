//! Terraform's version constraint syntax, such as `>= 1.5, < 2.0` or `~> 1.9.0`.

use std::cmp::Ordering;

use semver::Version;

const OPERATORS: [&str; 7] = ["~>", ">=", "<=", "!=", ">", "<", "="];

/// A list of conditions that a version must all satisfy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VersionConstraint(Vec<Condition>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Condition {
    operator: &'static str,
    version: Version,
    /// How many of major, minor and patch were written.
    segments: usize,
}

impl VersionConstraint {
    /// `None` if the text is not a constraint.
    pub fn parse(text: &str) -> Option<Self> {
        text.split(',').map(Condition::parse).collect::<Option<_>>().map(Self)
    }

    /// Whether the text is a constraint that starts with an operator, and so cannot be a mistyped version.
    pub fn is_explicit(text: &str) -> bool {
        OPERATORS.iter().any(|operator| text.starts_with(operator)) && Self::parse(text).is_some()
    }

    /// Whether the version satisfies every condition.
    pub fn allows(&self, version: &Version) -> bool {
        self.0.iter().all(|condition| condition.allows(version))
    }

    /// The newest version that the constraint itself names and allows: a release that is likely to exist.
    pub fn newest_named(&self) -> Option<Version> {
        self.0.iter().map(|one| &one.version).filter(|version| self.allows(version)).max().cloned()
    }
}

impl Condition {
    fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        let operator = OPERATORS.into_iter().find(|operator| text.starts_with(operator));
        let text = text[operator.map_or(0, str::len)..].trim_start().trim_start_matches('v');
        let (numbers, suffix) = text.split_at(text.find(['-', '+']).unwrap_or(text.len()));
        let segments = numbers.split('.').count();
        let padding = ".0".repeat(3usize.checked_sub(segments)?);
        let version = Version::parse(&format!("{numbers}{padding}{suffix}")).ok()?;
        Some(Self { operator: operator.unwrap_or("="), version, segments })
    }

    fn allows(&self, version: &Version) -> bool {
        let order = version.cmp_precedence(&self.version);
        match self.operator {
            "~>" => {
                // Only the last written segment may grow.
                let fixed = |version: &Version| [version.major, version.minor][..self.segments - 1].to_vec();
                order.is_ge() && fixed(version) == fixed(&self.version)
            }
            ">=" => order.is_ge(),
            "<=" => order.is_le(),
            "!=" => order.is_ne(),
            ">" => order.is_gt(),
            "<" => order.is_lt(),
            _ => order == Ordering::Equal,
        }
    }
}
