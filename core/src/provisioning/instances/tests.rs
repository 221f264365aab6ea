use super::rules::{lifetime, way_to_deleting};
use super::{InstanceStatus, release_name};
use crate::formats::ids::InstanceId;
use crate::provisioning::catalog::Lifetime;

fn id(end: &str) -> InstanceId {
    format!("01934c2a-0000-7000-8000-0000{end}").parse().expect("an id")
}

#[test]
fn the_graph_is_the_one_of_the_specification() {
    use InstanceStatus::{Deleted, Deleting, Failed, Provisioning, Ready, Requested};
    let legal = [
        (Requested, Provisioning),
        (Requested, Failed),
        (Provisioning, Ready),
        (Provisioning, Failed),
        (Ready, Deleting),
        (Ready, Failed),
        (Failed, Provisioning),
        (Failed, Deleting),
        (Deleting, Deleting),
        (Deleting, Deleted),
    ];
    for from in InstanceStatus::ALL {
        for to in InstanceStatus::ALL {
            assert_eq!(from.may_become(to), legal.contains(&(from, to)), "{from} to {to}");
        }
    }
}

#[test]
fn whatever_is_deleted_goes_by_legal_moves() {
    for from in InstanceStatus::ALL {
        let mut at = from;
        for to in way_to_deleting(from).into_iter().flatten() {
            assert!(at.may_become(*to), "{at} to {to}");
            at = *to;
        }
        let is_over = matches!(from, InstanceStatus::Deleting | InstanceStatus::Deleted);
        assert_eq!(at == InstanceStatus::Deleting, !is_over || from == InstanceStatus::Deleting);
    }
}

#[test]
fn names_of_releases_fit_and_differ_where_their_parts_do() {
    assert_eq!(release_name("blue", "postgres", id("0badcafe")), "blue-postgres-0badcafe");
    let long = |end: &str| format!("{}{end}", "a".repeat(39));
    let units = [long("x"), long("y"), "b".into(), "blue".into()];
    let services = [format!("{}x", "s".repeat(29)), format!("{}y", "s".repeat(29)), "s".into()];
    let mut seen = std::collections::BTreeSet::new();
    for unit in &units {
        for service in &services {
            let name = release_name(unit, service, id("0badcafe"));
            assert!(name.len() <= 53 && !name.contains("--") && name.ends_with("-0badcafe"), "{name}");
            assert!(seen.insert(name.clone()), "{name} twice");
        }
    }
}

#[test]
fn lives_are_within_what_the_catalog_allows() {
    let rule = |default: &str, maximum: &str| Lifetime {
        default: Some(default.into()).filter(|text: &String| !text.is_empty()),
        maximum: Some(maximum.into()).filter(|text: &String| !text.is_empty()),
    };
    let ok = |rule: &Lifetime, asked| lifetime(rule, asked, 3600).expect("allowed");
    assert_eq!(ok(&rule("7d", "30d"), None), Some(7 * 86_400));
    assert_eq!(ok(&rule("7d", "30d"), Some("30d")), Some(30 * 86_400));
    assert_eq!(ok(&rule("", ""), None), None);
    assert_eq!(ok(&rule("", ""), Some("1h")), Some(3600));
    for (asked, why) in
        [("31d", "at most 30d"), ("59m", "at least 3600s"), ("soon", "such as"), ("", "such as")]
    {
        let error = lifetime(&rule("7d", "30d"), Some(asked), 3600).expect_err(asked);
        assert!(error.field == "ttl" && error.reason.contains(why), "{asked}: {}", error.reason);
    }
    assert!(lifetime(&rule("", ""), Some("99999999999999d"), 1).is_err());
}

#[test]
fn every_slug_has_a_namespace_of_its_own_that_kubernetes_takes() {
    let slugs = ["blue".to_owned(), "blue-".to_owned(), "a".repeat(62), "a".repeat(63)];
    let names = slugs.map(|slug| super::rules::namespace("services-{unit}", &slug, "r"));
    assert_eq!(names[0], "services-blue");
    assert!(names.iter().all(|name| crate::formats::releases::check_namespace(name).is_ok()), "{names:?}");
    assert_eq!(std::collections::BTreeSet::from(names).len(), 4);
}

#[test]
fn a_shortened_namespace_of_an_instance_ends_like_its_release() {
    let unit = "a".repeat(63);
    let release = release_name(&unit, "postgres", id("0badcafe"));
    assert_eq!(super::rules::namespace("services-{release}", &unit, &release), format!("services-{release}"));
    let name = super::rules::namespace("{unit}-{release}-data", &unit, &release);
    assert!(
        crate::formats::releases::check_namespace(&name).is_ok() && name.ends_with("-0badcafe"),
        "{name}"
    );
}
