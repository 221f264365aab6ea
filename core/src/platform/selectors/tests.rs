use serde_json::{Value, json};

use super::{Candidate, Miss, Restriction, Selector, Subject};

fn selector(value: Value) -> Selector {
    serde_json::from_value(value).unwrap()
}

fn subject(name: &str, environment: &str) -> Subject {
    let tags = [("team".to_owned(), "web".to_owned())].into();
    Subject { name: name.into(), environment: environment.into(), tags, ..Subject::default() }
}

fn candidate(subject: Subject) -> Candidate {
    let nil = uuid::Uuid::nil();
    Candidate { id: nil.into(), business_unit_id: nil.into(), name: subject.name.clone(), subject }
}

#[test]
fn every_key_must_match_and_any_value_of_a_list() {
    let shop = subject("shop/web-dev", "dev");
    for (value, expected) in [
        (json!({ "names": ["*"] }), true),
        (json!({ "names": ["db-*", "shop/*-dev"] }), true),
        (json!({ "names": ["*web*"] }), true),
        (json!({ "names": ["*p/*b-*v"] }), true),
        (json!({ "names": ["*webdev*", "*dev*web*"] }), false),
        (json!({ "names": ["shop/web"] }), false),
        (json!({ "names": ["shop/web-dev-2"] }), false),
        (json!({ "names": ["SHOP/*"] }), false),
        (json!({ "environments": ["prod", "dev"] }), true),
        (json!({ "names": ["*"], "environments": ["prod"] }), false),
        (json!({ "environments": ["dev"], "tags": { "Team": "web" } }), true),
        (json!({ "tags": { "team": "Web" } }), false),
        (json!({ "tags": { "team": "web", "tier": "" } }), false),
        (json!({}), false),
    ] {
        assert_eq!(selector(value.clone()).matches(&shop), expected, "{value}");
    }
}

#[test]
fn a_guessed_environment_matches_no_condition() {
    let unconfirmed = Subject { is_environment_guessed: true, ..subject("web", "dev") };
    let both = selector(json!({ "names": ["web"], "environments": ["dev"] }));
    assert_eq!(Vec::from_iter(both.misses(&unconfirmed)), [Miss::GuessedEnvironment]);
    assert!(Selector::all().matches(&unconfirmed));
    assert!(selector(json!({ "tags": { "team": "web" } })).matches(&unconfirmed));
}

#[test]
fn the_longest_glob_with_the_most_wildcards_does_not_backtrack() {
    let hard = selector(json!({ "names": [format!("{}b", "a*".repeat(127))] }));
    assert_eq!(hard.check(), Ok(()));
    assert!(!hard.matches(&subject(&format!("{}ba", "a".repeat(253)), "dev")));
}

#[test]
fn an_invalid_selector_names_the_key_and_the_rule() {
    for (value, expected) in [
        (json!({}), "selector: specify names, environments or tags"),
        (json!({ "names": [] }), "selector: specify names, environments or tags"),
        (json!({ "names": ["web-?"] }), "selector.names: \"web-?\" must be"),
        (json!({ "names": vec!["a"; 51] }), "selector.names: at most 50"),
        (json!({ "environments": ["dev*"] }), "selector.environments: \"dev*\" must be"),
        (json!({ "tags": { "a b": "c" } }), "selector.tags: \"a b\" must be"),
        (json!({ "tags": { "a": "b\n" } }), "selector.tags: \"b\\n\" must be"),
    ] {
        let error = selector(value).check().unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
    let refusal = |value| serde_json::from_value::<Selector>(value).unwrap_err().to_string();
    assert!(refusal(json!({ "region": ["eu"] })).contains("`names`, `environments`, `tags`"));
    assert!(refusal(json!({ "tags": { "a": "1", "A": "2" } })).contains("differ only in case"));
}

#[test]
fn coverage_warns_about_no_match_an_unused_environment_and_guesses() {
    let guessed = Subject { is_environment_guessed: true, ..subject("b", "dev") };
    let all = [subject("a", "dev"), guessed, subject("c", "prod")].map(candidate);

    let dev = selector(json!({ "environments": ["dev"] })).coverage(&all);
    assert_eq!((dev.workspace_count, dev.examples, dev.warnings.len()), (1, vec!["a".to_owned()], 1));
    assert!(dev.warnings[0].summary.starts_with("Left out because their environment is a guess: b."));

    assert_eq!(
        crate::formats::notices::texts(&selector(json!({ "environments": ["prd"] })).coverage(&all).warnings),
        [
            "No workspace matches the selector now.",
            "No workspace has the environment prd. Environments in use: dev, prod."
        ]
    );
    assert!(selector(json!({ "names": ["a"], "environments": ["dev"] })).coverage(&all).warnings.is_empty());
}

#[test]
fn a_selector_is_displayed_as_its_conditions() {
    assert_eq!(Selector::all().to_string(), "all workspaces");
    let narrow =
        selector(json!({ "names": ["a", "b-*"], "environments": ["dev"], "tags": { "team": "web" } }));
    assert_eq!(narrow.to_string(), "name a or b-*, environment dev, tag team=web");
}

#[test]
fn coverage_adds_the_environment_to_a_name_that_workspaces_share() {
    let all = [subject("api", "prod"), subject("web", "dev"), subject("web", "prod")].map(candidate);
    assert_eq!(selector(json!({ "environments": ["prod"] })).coverage(&all).examples, ["api", "web@prod"]);
}

#[test]
fn a_restriction_needs_all_of_its_limits_and_accepts_a_guessed_environment() {
    let web = candidate(Subject { is_environment_guessed: true, ..subject("web", "dev") });
    let covers = |id, environment: Option<&str>, value: Option<Value>| {
        Restriction::new(id, environment.map(Into::into), value.map(selector)).covers(&web)
    };
    assert!(covers(None, None, None));
    assert!(covers(Some(web.id), Some("dev"), Some(json!({ "names": ["w*"], "tags": { "team": "web" } }))));
    assert!(covers(None, None, Some(json!({ "environments": ["prod", "dev"] }))));
    assert!(!covers(Some(uuid::Uuid::max().into()), None, None));
    assert!(!covers(Some(web.id), Some("prod"), None));
    assert!(!covers(None, Some("dev"), Some(json!({ "names": ["db"] }))));
    assert!(!covers(None, Some("dev"), Some(json!({ "tags": { "team": "db" } }))));
}

#[test]
fn a_restriction_covers_every_name_that_an_author_could_have_chosen() {
    let chosen = Candidate { name: "apps-web-prod-2".into(), ..candidate(subject("apps-*-prod", "prod")) };
    for (glob, expected) in [
        ("apps-*", true),
        ("*-prod", true),
        ("*billing*", true),
        ("apps-billing-*", true),
        ("apps-billing-prod", true),
        ("apps-web-prod-2", true),
        ("*-dev", false),
        ("data-*", false),
        ("apps-billing-dev", false),
    ] {
        let restriction = Restriction::new(None, None, Some(selector(json!({ "names": [glob] }))));
        assert_eq!(restriction.covers(&chosen), expected, "{glob}");
    }
}
