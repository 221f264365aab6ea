//! Whether the new version of an AWS policy document allows anything that the old one did not.
//!
//! Exact only where a statement is covered by another one as a whole; everything cleverer counts as wider.

use serde::Deserialize;
use serde_json::{Map, Value};

/// Comparisons of patterns for one pair of documents; beyond that nobody can tell, so it widens.
const COMPARISONS_MAX: usize = 200_000;

/// Whether a text is a policy document.
pub(in crate::plans) fn is_policy(text: &str) -> bool {
    text.trim_start().starts_with('{') && text.contains("\"Statement\"")
}

/// Whether the new document allows more than the old one. Absent ones allow nothing and deny nothing.
pub(super) fn widens(before: Option<&str>, after: Option<&str>) -> bool {
    allows_more(read(before), read(after))
}

/// Whether the new document allows less than the old one, apart from requiring TLS.
pub(in crate::plans) fn narrows(before: Option<&str>, after: Option<&str>) -> bool {
    let requires_tls = |statement: &Statement| {
        let mut tests = statement.condition.values();
        statement.effect == "Deny" && tests.any(|test| test.get("aws:SecureTransport").is_some())
    };
    let new = read(after).map(|all| all.into_iter().filter(|one| !requires_tls(one)).collect());
    allows_more(new, read(before))
}

fn read(text: Option<&str>) -> Option<Vec<Statement>> {
    text.map_or(Some(Vec::new()), statements)
}

fn allows_more(old: Option<Vec<Statement>>, new: Option<Vec<Statement>>) -> bool {
    let (Some(old), Some(new)) = (old, new) else { return true };
    let mut comparisons = 0;
    let mut all_covered = |effect: &str, wide: &[Statement], narrow: &[Statement]| {
        let (wide, narrow) = (of_effect(effect, wide), of_effect(effect, narrow));
        narrow.iter().all(|small| small.is_covered(&wide, &mut comparisons))
    };
    let is_safe = all_covered("Allow", &old, &new) && all_covered("Deny", &new, &old);
    !is_safe || comparisons > COMPARISONS_MAX
}

fn of_effect<'a>(effect: &str, list: &'a [Statement]) -> Vec<Parts<'a>> {
    list.iter().filter(|statement| statement.effect == effect).map(Parts::of).collect()
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Document {
    statement: OneOrMany<Statement>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Statement {
    effect: String,
    action: Option<OneOrMany<String>>,
    not_action: Option<Value>,
    resource: Option<OneOrMany<String>>,
    not_resource: Option<Value>,
    principal: Option<Value>,
    not_principal: Option<Value>,
    #[serde(default)]
    condition: Map<String, Value>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum OneOrMany<T> {
    Many(Vec<T>),
    One(T),
}

impl<T> OneOrMany<T> {
    fn as_slice(&self) -> &[T] {
        match self {
            Self::Many(many) => many,
            Self::One(one) => std::slice::from_ref(one),
        }
    }
}

/// `None` if it is no policy document, or one with words that we do not know.
fn statements(text: &str) -> Option<Vec<Statement>> {
    let document: Document = serde_json::from_str(text).ok()?;
    let list = match document.statement {
        OneOrMany::Many(many) => many,
        OneOrMany::One(one) => vec![one],
    };
    list.iter().all(|statement| ["Allow", "Deny"].contains(&statement.effect.as_str())).then_some(list)
}

/// A statement, ready to be compared.
struct Parts<'a> {
    statement: &'a Statement,
    actions: Vec<String>,
    resources: Vec<&'a str>,
    principals: Vec<String>,
}

impl<'a> Parts<'a> {
    fn of(statement: &'a Statement) -> Self {
        let slice =
            |list: &'a Option<OneOrMany<String>>| list.as_ref().map(OneOrMany::as_slice).unwrap_or_default();
        Self {
            statement,
            actions: slice(&statement.action).iter().map(|action| action.to_ascii_lowercase()).collect(),
            resources: slice(&statement.resource).iter().map(String::as_str).collect(),
            principals: principals(statement.principal.as_ref()),
        }
    }

    /// Whether each action on each resource by each principal is in one of the wider statements.
    fn is_covered(&self, wide: &[Self], comparisons: &mut usize) -> bool {
        let wide: Vec<&Self> = wide.iter().filter(|wide| wide.has_room_for(self)).collect();
        // Statements without one of the three say it in another way, which has to be the same.
        let or_none = |list: Vec<&'a str>| if list.is_empty() { vec![""] } else { list };
        let resources = or_none(self.resources.clone());
        let actions: Vec<&str> = self.actions.iter().map(String::as_str).collect();
        let actions = if actions.is_empty() { vec![""] } else { actions };
        actions.iter().all(|action| {
            resources.iter().all(|resource| {
                *comparisons += wide.len() + 1;
                *comparisons <= COMPARISONS_MAX
                    && wide.iter().any(|wide| {
                        (action.is_empty() || wide.actions.iter().any(|pattern| matches(pattern, action)))
                            && (resource.is_empty()
                                || wide.resources.iter().any(|pattern| matches(pattern, resource)))
                    })
            })
        })
    }

    /// Whether everything but actions and resources is at least as wide here.
    fn has_room_for(&self, small: &Self) -> bool {
        let (wide, narrow) = (self.statement, small.statement);
        let is_anyone = self.principals.iter().any(|principal| principal == "*");
        let same_negations = wide.not_action == narrow.not_action
            && wide.not_resource == narrow.not_resource
            && wide.not_principal == narrow.not_principal;
        let principals = wide.principal.is_some() == narrow.principal.is_some()
            && (is_anyone || small.principals.iter().all(|principal| self.principals.contains(principal)));
        // Each condition takes something away: the wider one has no other than the narrower.
        let conditions =
            wide.condition.iter().all(|(operator, test)| narrow.condition.get(operator) == Some(test));
        same_negations && principals && conditions
    }
}

/// `*`, or `kind:name` for each.
fn principals(principal: Option<&Value>) -> Vec<String> {
    let Some(principal) = principal else { return Vec::new() };
    let Value::Object(kinds) = principal else {
        return vec![principal.as_str().map_or_else(|| principal.to_string(), str::to_owned)];
    };
    let mut found = Vec::new();
    for (kind, names) in kinds {
        let names = names.as_array().map_or_else(|| std::slice::from_ref(names), Vec::as_slice);
        for name in names.iter().filter_map(Value::as_str) {
            let is_anyone = kind == "AWS" && name == "*";
            found.push(if is_anyone { name.to_owned() } else { format!("{kind}:{name}") });
        }
    }
    found
}

/// Whether everything that the second pattern means is meant by the first, too. `?` in the first stands for one
/// character, and so never for a `*` in the second.
fn matches(pattern: &str, text: &str) -> bool {
    let (pattern, text) = (pattern.as_bytes(), text.as_bytes());
    let (mut p, mut t, mut retry) = (0, 0, None);
    while t < text.len() {
        match pattern.get(p) {
            Some(b'*') => {
                retry = Some((p + 1, t));
                p += 1;
            }
            Some(b'?') if text[t] != b'*' => (p, t) = (p + 1, t + 1),
            Some(byte) if *byte == text[t] => (p, t) = (p + 1, t + 1),
            _ => match retry {
                Some((after_star, from)) => {
                    retry = Some((after_star, from + 1));
                    (p, t) = (after_star, from + 1);
                }
                None => return false,
            },
        }
    }
    pattern[p..].iter().all(|byte| *byte == b'*')
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::widens;

    fn document(statements: &Value) -> String {
        json!({ "Version": "2012-10-17", "Statement": statements }).to_string()
    }

    fn read(action: &str, resource: &str) -> Value {
        json!([{ "Effect": "Allow", "Action": action, "Resource": resource }])
    }

    fn is_wider(before: &Value, after: &Value) -> bool {
        widens(Some(&document(before)), Some(&document(after)))
    }

    #[test]
    fn what_an_old_statement_covers_is_no_wider() {
        let old = json!([{ "Effect": "Allow", "Action": ["s3:*"], "Resource": "arn:aws:s3:::logs/*" }]);
        assert!(!is_wider(&old, &read("S3:GetObject", "arn:aws:s3:::logs/a")));
        assert!(!is_wider(&old, &old));
        assert!(!is_wider(&old, &json!([])));
    }

    #[test]
    fn a_new_action_a_wildcard_or_another_resource_is_wider() {
        let old = read("s3:GetObject", "arn:aws:s3:::logs/*");
        assert!(is_wider(&old, &read("s3:PutObject", "arn:aws:s3:::logs/*")));
        assert!(is_wider(&old, &read("s3:*", "arn:aws:s3:::logs/*")));
        assert!(is_wider(&old, &read("s3:GetObject", "*")));
        assert!(is_wider(&read("s3:Get?", "*"), &read("s3:Get*", "*")));
    }

    #[test]
    fn a_condition_less_or_a_principal_more_is_wider() {
        let statement = |principal: Value, condition: Value| {
            json!([{ "Effect": "Allow", "Action": "sts:AssumeRole", "Principal": principal,
                     "Condition": condition }])
        };
        let (one, anyone) = (json!({ "AWS": "111111111111" }), json!({ "AWS": "*" }));
        let only_with_id = json!({ "StringEquals": { "sts:ExternalId": "x" } });
        let old = statement(one.clone(), only_with_id.clone());
        assert!(is_wider(&old, &statement(one.clone(), json!({}))));
        assert!(is_wider(&old, &statement(anyone.clone(), only_with_id.clone())));
        assert!(!is_wider(&statement(anyone, json!({})), &old));
        assert!(!is_wider(&statement(one, json!({})), &old));
    }

    #[test]
    fn a_denial_less_is_wider_and_one_more_is_not() {
        let allow = json!({ "Effect": "Allow", "Action": "*", "Resource": "*" });
        let deny = json!({ "Effect": "Deny", "Action": "iam:*", "Resource": "*" });
        assert!(is_wider(&json!([allow, deny]), &json!([allow])));
        assert!(!is_wider(&json!([allow]), &json!([allow, deny])));
    }

    #[test]
    fn what_cannot_be_read_is_wider() {
        assert!(widens(Some(r#"{"Statement":1}"#), Some(&document(&json!([])))));
        assert!(is_wider(&json!([]), &json!([{ "Effect": "Maybe" }])));
        assert!(is_wider(&json!([]), &json!([{ "Effect": "Allow", "NotAction": "iam:*", "Resource": "*" }])));
        assert!(!widens(None, None));
    }
}
