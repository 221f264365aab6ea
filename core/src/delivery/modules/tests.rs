//! Tests of the pure files.

use std::collections::BTreeMap;

use chrono::DateTime;

use super::TagProblemKind::{Deleted, Duplicate, Failed, Invalid, Moved, Unavailable};
use super::{ModuleVersion, NewRegistryModule, completeness, contents, files, rules};
use crate::formats::inputs::{Entry, Tree};

fn pairs(all: &[(&str, &str)]) -> BTreeMap<String, String> {
    all.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

fn published(version: &str, commit: &str) -> ModuleVersion {
    ModuleVersion {
        version: version.into(),
        tag: format!("v{version}"),
        commit_sha: commit.into(),
        size_bytes: 1,
        has_warnings: false,
        published_at: DateTime::UNIX_EPOCH,
    }
}

fn candidates(found: &rules::Comparison) -> Vec<String> {
    found.candidates.iter().map(|one| one.version.to_string()).collect()
}

#[test]
fn tags_with_the_prefix_are_published_highest_version_first() {
    let names =
        ["vpc/v1.9.0", "vpc/1.10.0+build", "vpc/v2.0.0-rc.1", "vpc/v1", "vpc/latest", "dns/v3.0.0", "v4.0.0"];
    let found = rules::compare("vpc/", &pairs(&names.map(|name| (name, "a"))), &[], &[]);

    assert_eq!(candidates(&found), ["2.0.0-rc.1", "1.10.0", "1.9.0"]);
    assert!(found.problems.is_empty());
    assert_eq!(rules::latest(&candidates(&found)).as_deref(), Some("1.10.0"));
}

#[test]
fn a_published_version_does_not_follow_its_tag() {
    let versions = [published("1.0.0", "a"), published("1.1.0", "b"), published("1.2.0", "c")];
    let tags = pairs(&[("v1.0.0", "x"), ("v1.2.0", "c"), ("1.2.0", "y"), ("1.1.0", "b"), ("v1.3", "z")]);
    let found = rules::compare("", &tags, &versions, &[]);

    let problems: Vec<_> = found.problems.iter().map(|one| (one.tag.as_str(), one.kind)).collect();
    assert_eq!(problems, [("v1.0.0", Moved), ("v1.1.0", Deleted), ("1.2.0", Duplicate), ("v1.3", Invalid)]);
    assert!(found.candidates.is_empty());
}

#[test]
fn a_new_version_is_published_only_if_its_tags_have_one_commit() {
    let tags = pairs(&[("v1.0.0", "a"), ("1.0.0", "a"), ("v2.0.0+1", "b"), ("v2.0.0+2", "c")]);
    let found = rules::compare("", &tags, &[], &[]);

    assert_eq!(candidates(&found), ["1.0.0"]);
    let problems: Vec<_> = found.problems.iter().map(|one| (one.tag.as_str(), one.kind)).collect();
    assert_eq!(problems, [("v2.0.0+1", Duplicate), ("v2.0.0+2", Duplicate)]);
}

#[test]
fn a_failed_tag_waits_for_another_commit_and_a_temporary_failure_is_retried_last() {
    let mut tags = pairs(&[("v3.0.0", "c"), ("v2.0.0", "b"), ("v1.0.0", "a")]);
    let first = rules::compare("", &tags, &[], &[]).candidates;
    let known = [first[0].problem(Unavailable, String::new()), first[1].problem(Failed, String::new())];

    let again = rules::compare("", &tags, &[], &known);
    assert_eq!(candidates(&again), ["1.0.0", "3.0.0"]);
    assert_eq!(again.problems.len(), 2);
    tags.insert("v2.0.0".into(), "fixed".into());
    assert_eq!(candidates(&rules::compare("", &tags, &[], &known)), ["2.0.0", "1.0.0", "3.0.0"]);
}

#[test]
fn a_module_has_an_address_and_a_directory_that_terraform_accepts() {
    let check = |[name, provider, path, tag_prefix]: [&str; 4]| {
        rules::check(&NewRegistryModule {
            name: name.into(),
            provider: provider.into(),
            repo_url: String::new(),
            path: path.into(),
            tag_prefix: tag_prefix.into(),
            shared: false,
        })
    };
    assert_eq!(check(["My_vpc", "aws", "./modules/vpc/", "vpc/"]).unwrap(), "modules/vpc");
    assert_eq!(check(["vpc", "aws", "", ""]).unwrap(), ".");
    for bad in [
        ["vpc-", "aws", "", ""],
        ["vpc", "AWS", "", ""],
        ["vpc", "aws", "../x", ""],
        ["vpc", "aws", "a?b", ""],
        ["vpc", "aws", "", "--"],
    ] {
        assert!(check(bad).is_err(), "{bad:?}");
    }
}

#[test]
fn links_become_copies_and_what_cannot_be_copied_is_reported() {
    let links = pairs(&[
        ("m/versions.tf", "../shared/versions.tf"),
        ("m/lib", "../shared"),
        ("m/outside", "../../x"),
        ("m/parent", ".."),
        ("m/loop", "loop"),
    ]);
    let mut lines: Vec<String> = links.keys().map(|path| format!("120000 blob 1\t{path}")).collect();
    lines.extend(["100644 blob 2\tshared/versions.tf".to_owned(), "160000 commit 3\tm/vendor".to_owned()]);
    let tree = Tree::parse(lines.join("\0").as_bytes()).unwrap();
    let selected: Vec<&Entry> = tree.entries_below("m").iter().collect();

    let layout = files::lay_out(&tree, &selected, &links).unwrap();

    let copied: Vec<_> =
        layout.files.iter().map(|(path, entry)| (path.as_str(), entry.id.as_str())).collect();
    assert_eq!(copied, [("m/lib/versions.tf", "2"), ("m/versions.tf", "2")]);
    assert_eq!(layout.omitted.len(), 4, "{:?}", layout.omitted);
}

#[test]
fn a_version_is_refused_if_content_that_it_may_need_is_missing() {
    let check = |all: &[(&str, &str)], submodule: Option<&str>| {
        let all: BTreeMap<&str, &[u8]> = all.iter().map(|&(name, text)| (name, text.as_bytes())).collect();
        let omitted = submodule.map(|path| files::Omission { path: path.into(), what: "a Git submodule" });
        completeness::check(&all, "tests/m", omitted.into_iter().collect())
    };
    let pointer = "version https://git-lfs.github.com/spec/v1";
    let main = ("tests/m/main.tf", "module \"a\" { source = \"../../a\" }");

    let usable = [main, ("a/main.tf", ""), ("tests/m/docs/logo.png", pointer)];
    assert_eq!(check(&usable, Some("tests/m/.github")).unwrap().len(), 2);
    assert!(check(&usable, Some("tests/m/vendor")).unwrap_err().contains("vendor"));
    assert!(check(&[("tests/m/code.zip", pointer)], None).unwrap_err().contains("LFS"));
    assert!(check(&[main], None).unwrap_err().contains("../../a"));
    let leaving = ("a/main.tf", "module \"b\" { source = \"../../b\" }");
    assert!(check(&[main, leaving], None).unwrap_err().contains("../../b"));
}

#[test]
fn the_documentation_hides_sensitive_defaults_and_names_unreadable_files() {
    let code = "variable \"name\" {}\nvariable \"key\" {\n  default = \"k\"\n  sensitive = true\n}\n\
                output \"id\" {\n  value = var.name\n  description = \"The ID\"\n}\n";
    let all = [("main.tf", code), ("broken.tf", "{"), ("readme.md", "# Hi")];
    let found =
        contents::read(&all.into_iter().map(|(name, text)| (name, text.as_bytes())).collect()).unwrap();

    let inputs: Vec<_> =
        found.inputs.iter().map(|one| (one.name.as_str(), one.required, one.default.is_some())).collect();
    assert_eq!(inputs, [("key", false, false), ("name", true, false)]);
    assert_eq!(found.outputs[0].description.as_deref(), Some("The ID"));
    assert_eq!(found.readme.as_deref(), Some("# Hi"));
    assert!(found.warnings[0].contains("broken.tf"));
    assert_eq!(contents::read(&BTreeMap::new()), None);
}
