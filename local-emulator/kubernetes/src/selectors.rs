//! Selectors of lists and watches: labels as `owner=helm,status notin (superseded)`, fields as `metadata.name=web`.

use serde_json::Value;

/// What an object must be like to be listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Selector {
    labels: Vec<Term>,
    fields: Vec<Term>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Term {
    key: String,
    test: Test,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Test {
    In(Vec<String>),
    /// Also holds where there is no such label.
    NotIn(Vec<String>),
    Exists,
    Absent,
}

impl Selector {
    /// Reads both; the error says which piece is none.
    pub(crate) fn parse(labels: &str, fields: &str) -> Result<Self, String> {
        let terms = |text: &str| pieces(text).into_iter().map(Term::parse).collect::<Result<Vec<_>, _>>();
        Ok(Self { labels: terms(labels)?, fields: terms(fields)? })
    }

    pub(crate) fn matches(&self, object: &Value) -> bool {
        let labels = &object["metadata"]["labels"];
        self.labels.iter().all(|term| term.test.holds(labels[&term.key].as_str()))
            && self.fields.iter().all(|term| {
                let value = object.pointer(&format!("/{}", term.key.replace('.', "/")));
                // An absent field is an empty one.
                let text = value.map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned));
                term.test.holds(Some(&text.unwrap_or_default()))
            })
    }
}

/// Cuts at commas that are not in brackets.
fn pieces(text: &str) -> Vec<&str> {
    let mut depth = 0;
    let cut = text.split(move |character| {
        match character {
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
        character == ',' && depth == 0
    });
    cut.map(str::trim).filter(|piece| !piece.is_empty()).collect()
}

impl Term {
    fn parse(piece: &str) -> Result<Self, String> {
        let term = |key: &str, test| Ok(Self { key: key.trim().to_owned(), test });
        let one = |value: &str| vec![value.trim().to_owned()];
        if let Some((key, value)) = piece.split_once("!=") {
            return term(key, Test::NotIn(one(value)));
        }
        if let Some((key, value)) = piece.split_once("==").or_else(|| piece.split_once('=')) {
            return term(key, Test::In(one(value)));
        }
        if let Some((rule, values)) = piece.strip_suffix(')').and_then(|piece| piece.split_once('(')) {
            let values = values.split(',').map(|value| value.trim().to_owned()).collect();
            return match rule.trim().rsplit_once(' ') {
                Some((key, "in")) => term(key, Test::In(values)),
                Some((key, "notin")) => term(key, Test::NotIn(values)),
                _ => Err(format!("unable to parse requirement: {piece}")),
            };
        }
        match piece.strip_prefix('!') {
            Some(key) => term(key, Test::Absent),
            None if piece.contains(' ') => Err(format!("unable to parse requirement: {piece}")),
            None => term(piece, Test::Exists),
        }
    }
}

impl Test {
    fn holds(&self, value: Option<&str>) -> bool {
        let is_among = |values: &[String]| value.is_some_and(|value| values.iter().any(|one| one == value));
        match self {
            Self::In(values) => is_among(values),
            Self::NotIn(values) => !is_among(values),
            Self::Exists => value.is_some(),
            Self::Absent => value.is_none(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn selectors_choose_as_a_cluster_does() {
        let object = json!({
            "metadata": { "name": "web", "labels": { "owner": "helm", "status": "deployed" } },
            "spec": { "replicas": 2 },
        });
        let cases = [
            ("owner=helm,status=deployed", "metadata.name=web", true),
            ("status notin (superseded, failed),owner", "", true),
            ("status in (failed,deployed),!gone", "spec.replicas=2", true),
            ("owner!=helm", "", false),
            ("gone!=x", "metadata.name!=other", true),
            ("gone", "", false),
            ("", "spec.nodeName=a", false),
        ];
        for (labels, fields, is_chosen) in cases {
            let selector = Selector::parse(labels, fields).unwrap();
            assert_eq!(selector.matches(&object), is_chosen, "{labels} {fields}");
        }
        assert!(Selector::parse("a within (b)", "").is_err());
    }
}
