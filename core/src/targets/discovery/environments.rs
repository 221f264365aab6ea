//! Recognizes environment names in paths. Production wins every conflict, because approval rules depend on it.

/// Spellings of each environment, from the lowest priority to the highest.
const SPELLINGS: [(&str, &[&str]); 5] = [
    (SHARED, &["shared"]),
    (
        "dev",
        &[
            "dev",
            "devel",
            "develop",
            "development",
            "test",
            "testing",
            "tst",
            "pretest",
            "qa",
            "sandbox",
            "sbx",
        ],
    ),
    ("staging", &["staging", "stage", "stg", "stag", "uat"]),
    ("preprod", &["preprod", "preproduction", "preprd", "prerel"]),
    (PROD, &["prod", "production", "prd", "prodrel", "relprod"]),
];
/// Words that suggest an environment and often mean something else.
const HINTS: [(&str, &[&str]); 4] = [
    (SHARED, &["iam", "s3", "monitoring"]),
    (
        "dev",
        &["nonprod", "nonproduction", "nonprd", "nonlive", "int", "integration", "demo", "review", "preview"],
    ),
    ("staging", &["acc", "acceptance", "prelive"]),
    (PROD, &["live", "pro", "dr"]),
];
/// Followed by digits, these name a deployment for a customer.
const CUSTOMER_PREFIXES: [&str; 3] = ["cust", "preset", "rc"];
/// Reliable only as a whole directory name: consider `load-test` and `build-stage`.
const AMBIGUOUS: [&str; 4] = ["test", "testing", "stage", "shared"];
/// The next word does not mean production.
const NEGATIONS: [&str; 2] = ["non", "not"];
/// Next to `prod`, these may name another environment.
const QUALIFIERS: [&str; 7] = ["pre", "no", "near", "fake", "like", "clone", "copy"];
const PROD: &str = "prod";
const SHARED: &str = "shared";

/// The environment of a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Environment {
    pub name: &'static str,
    pub is_guess: bool,
}

impl Environment {
    /// Used when nothing indicates an environment.
    pub(super) const UNKNOWN: Self = Self { name: "dev", is_guess: true };
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Strength {
    Hint,
    /// One word of a directory name.
    Word,
    /// A whole directory name.
    Segment,
}

/// The environment that the segments of a path indicate, if any.
pub(super) fn find<'s>(segments: impl IntoIterator<Item = &'s str>) -> Option<Environment> {
    let mut evidence: Vec<(&'static str, Strength)> = Vec::new();
    let mut hints_at_prod = false;
    let mut is_negated = false;
    for words in segments.into_iter().map(words) {
        for (at, word) in words.iter().enumerate() {
            let found = match evaluate(word, words.len() == 1, at + 1 == words.len()) {
                Some((PROD, _)) if is_negated => Some(("dev", Strength::Hint)),
                found => found,
            };
            is_negated = NEGATIONS.contains(&word.as_str());
            // `live` is also the usual parent directory of all environments.
            hints_at_prod |= found.is_some_and(|(name, _)| name == PROD) && word != "live";
            evidence.extend(found);
        }
    }
    let (name, strength) = evidence.iter().copied().max_by_key(|(name, strength)| {
        let is_stated = *strength > Strength::Hint;
        let priority = SPELLINGS.iter().position(|(known, _)| known == name);
        (is_stated && *name == PROD, is_stated && *name != SHARED, *name == PROD, *strength, priority)
    })?;
    let is_contradicted =
        evidence.iter().any(|other| other.0 != name && other.0 != SHARED && other.1 >= strength);
    let is_guess = strength == Strength::Hint || is_contradicted || (hints_at_prod && name != PROD);
    Some(Environment { name, is_guess })
}

/// As [`find`], but production is a guess if another word qualifies it, as in `pre/prod` and `production-test`.
pub(super) fn choose<'s>(segments: impl Iterator<Item = &'s str> + Clone) -> Option<Environment> {
    let found = find(segments.clone())?;
    let named = |word: &String| evaluate(word, false, false).map(|(name, _)| name);
    let (mut is_qualified, mut parent) = (false, Vec::<String>::new());
    for words in segments.map(words) {
        let has_other = words.iter().filter_map(named).any(|name| name != PROD && name != SHARED);
        let mut nearby = words.iter().chain(parent.last());
        is_qualified |= words.iter().any(|word| named(word) == Some(PROD))
            && (has_other || nearby.any(|word| QUALIFIERS.contains(&word.as_str())));
        parent = words;
    }
    Some(Environment { is_guess: found.is_guess || (is_qualified && found.name == PROD), ..found })
}

/// The items that can belong to a directory. If its path states an environment, those are the items that spell it alike,
/// or else the items that name no other environment.
pub(super) fn suiting<T>(directory: &str, mut items: Vec<T>, label: impl Fn(&T) -> Vec<String>) -> Vec<T> {
    let Some(stated) = find(directory.split('/')).filter(|found| !found.is_guess && found.name != SHARED)
    else {
        return items;
    };
    let own = words(directory);
    let is_spelled =
        |item: &T| label(item).iter().any(|word| own.contains(word) && usual_name(word) == Some(stated.name));
    if items.iter().any(is_spelled) {
        items.retain(is_spelled);
    } else {
        items.retain(|item| {
            find(label(item).iter().map(String::as_str)).is_none_or(|found| found.name == stated.name)
        });
    }
    items
}

/// The lower-case words of a name, split at punctuation and in camel case. `pre-prod` and `non-prod` are one word.
pub(super) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && spaced.ends_with(|last: char| last.is_ascii_lowercase()) {
            spaced.push(' ');
        }
        spaced.push(if c.is_ascii_alphanumeric() { c } else { ' ' });
    }
    let mut words: Vec<String> = Vec::new();
    for word in spaced.split_whitespace().map(str::to_ascii_lowercase) {
        let is_prod = ["prod", "production", "prd", "live"].contains(&word.as_str());
        match words.last_mut().filter(|last| is_prod && ["pre", "non"].contains(&last.as_str())) {
            Some(last) => last.push_str(&word),
            None => words.push(word),
        }
    }
    words
}

/// Whether a path belongs to `environment`, in any of its spellings, rather than to `next`.
pub(crate) fn names_environment(path: &str, environment: &str, next: &str) -> bool {
    let has = |text: &str, name: &str| {
        let name = words(name);
        words(text).windows(name.len().max(1)).any(|found| found == name)
    };
    // `prod-eu` contains `prod`.
    let is_literal = has(path, environment) && !(has(next, environment) && has(path, next));
    let spelled = find(path.split(['/', '.'])).filter(|found| !found.is_guess).map(|found| found.name);
    is_literal || (spelled.is_some() && spelled == usual_name(environment) && spelled != usual_name(next))
}

/// The words of a path or name, without those that spell one of the environments.
pub(crate) fn without_environments(text: &str, environments: [&str; 2]) -> Vec<String> {
    let mut left = words(text);
    for environment in environments {
        let (literal, usual) = (words(environment), usual_name(environment));
        let spellings =
            SPELLINGS.iter().find(|(name, _)| Some(*name) == usual).map_or(&[][..], |found| found.1);
        left.retain(|word| !literal.contains(word) && !spellings.contains(&word.as_str()));
    }
    left
}

pub(super) fn usual_name(environment: &str) -> Option<&'static str> {
    find([environment]).map(|found| found.name)
}

fn evaluate(word: &str, is_alone: bool, is_last: bool) -> Option<(&'static str, Strength)> {
    let stem = word.trim_matches(|c: char| c.is_ascii_digit());
    if let Some((name, _)) = SPELLINGS.iter().find(|(_, spellings)| spellings.contains(&stem)) {
        let is_ambiguous = AMBIGUOUS.contains(&stem);
        let strength = if is_alone && (stem == word || !is_ambiguous) {
            Strength::Segment
        } else if !is_ambiguous && (is_last || *name != "dev") {
            // `apps-dev` is an environment; `dev-portal` may be a production service.
            Strength::Word
        } else {
            Strength::Hint
        };
        return Some((name, strength));
    }
    if let Some((name, _)) = HINTS.iter().find(|(_, hints)| hints.contains(&word) || hints.contains(&stem)) {
        return (is_alone || *name != SHARED).then_some((name, Strength::Hint));
    }
    let is_customer = stem != word && CUSTOMER_PREFIXES.contains(&stem);
    let is_joined = ["prod", "prd"].iter().any(|prod| stem.starts_with(prod) || stem.ends_with(prod))
        && !stem.starts_with("produc")
        || stem.contains("production");
    (is_customer || is_joined).then_some((PROD, Strength::Hint))
}

/// Whether a directory names another environment than the one that a rule gives it, in a part of its path that the rule's
/// pattern does not spell out. The rule's author has then not chosen that environment for it.
#[cfg(feature = "store")]
pub(crate) fn contradicts(pattern: &str, directory: &str, environment: &str) -> bool {
    let spelled = Vec::from_iter(pattern.split('/'));
    let named = find(directory.split('/').filter(|name| !spelled.contains(name)));
    named
        .filter(|named| named.name == PROD || (!named.is_guess && named.name != "shared"))
        .is_some_and(|named| find([environment]).is_none_or(|chosen| chosen.name != named.name))
}
