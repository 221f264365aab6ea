//! Checks of the image definitions that need no Docker engine. `infra/tests/compose/test.sh` builds and runs the images.

use std::collections::BTreeSet;
use std::process::Command;

use plumbline_test_sources::root;

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The value of the first line of the form `NAME=value`, without quotes.
fn value<'a>(text: &'a str, name: &str) -> &'a str {
    let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='));
    line.unwrap_or_else(|| panic!("{name} has a value")).trim_matches('"')
}

/// The numbers of the version that the text starts with.
fn version_numbers(text: &str) -> Vec<u32> {
    text.split(['.', '=']).take(3).map(|number| number.parse().expect("a version")).collect()
}

#[test]
fn images_have_the_versions_that_the_rest_of_the_tree_names() {
    let (dockerfile, manifest) = (read("infra/images/Dockerfile"), read("Cargo.toml"));
    let tables = read("core/crates/tools/tools.yaml") + &read("infra/tools.yaml");
    let image = |name: &str| value(&dockerfile, &format!("ARG {name}"));
    // Runs depend on the details of how Terragrunt calls Terraform.
    for tested in tables.split(" terragrunt=").skip(1) {
        assert_eq!(version_numbers(image("TERRAGRUNT_VERSION")), version_numbers(tested));
    }
    // Security updates take the image's tools ahead of the tested ones.
    for (package, name) in [
        (" terraform=", "TERRAFORM_VERSION"),
        (" opentofu=", "TOFU_VERSION"),
        (" kubernetes-client=", "KUBECTL_VERSION"),
    ] {
        let tested = tables.split(package).skip(1).map(version_numbers).max().expect("a tested version");
        assert!(version_numbers(image(name)) >= tested, "{name} is older than the tested {tested:?}");
    }
    assert!(
        tables.contains(&format!("version: {}\n", image("CONFTEST_VERSION"))),
        "the tool tables have another conftest"
    );
    let quoted = |name: &str| value(&manifest, &format!("{name} ")).trim().trim_matches('"');
    assert_eq!(image("VERSION"), quoted("version"));
    assert!(image("RUST_IMAGE").contains(&format!("rust:{}.", quoted("rust-version"))));
    let helms: BTreeSet<&str> = image("HELM_VERSIONS").split(' ').collect();
    for tested in tables.split("kubernetes-helm=").skip(1) {
        let tested = version_numbers(tested);
        let is_covered =
            helms.iter().map(|helm| version_numbers(helm)).any(|it| it[0] == tested[0] && it >= tested);
        assert!(is_covered, "tests run helm {tested:?}, the image has {helms:?}");
    }

    let mut expected = BTreeSet::new();
    let programs = [
        ("terraform", image("TERRAFORM_VERSION"), ".zip"),
        ("tofu", image("TOFU_VERSION"), ".zip"),
        ("terragrunt", image("TERRAGRUNT_VERSION"), ""),
        ("infracost", image("INFRACOST_VERSION"), ".tar.gz"),
        ("conftest", image("CONFTEST_VERSION"), ".tar.gz"),
        ("kubectl", image("KUBECTL_VERSION"), ""),
        ("aws", image("AWS_VERSION"), ".zip"),
    ];
    let helms = helms.into_iter().map(|version| ("helm", version, ".tar.gz"));
    for (program, version, ending) in programs.into_iter().chain(helms) {
        expected
            .extend(["amd64", "arm64"].map(|machine| format!("{program}_{version}_linux_{machine}{ending}")));
        // The other tools' archives contain their license.
        if ["terragrunt", "infracost", "kubectl"].contains(&program) {
            expected.insert(format!("{program}_{version}_LICENSE"));
        }
    }
    let sums = read("infra/images/SHA256SUMS");
    let has: BTreeSet<String> = sums.lines().map(|line| line[66..].to_owned()).collect();
    assert_eq!(has, expected, "every download has a checksum, and nothing else has");
    let is_in_tables =
        |line: &&str| line.split('_').nth(1).is_some_and(|it| tables.contains(&format!("version: {it}\n")));
    for line in sums.lines().filter(is_in_tables).filter(|line| !line.ends_with("_LICENSE")) {
        let machine = if line.contains("amd64") { "amd64" } else { "arm64" };
        assert!(tables.contains(&format!("{machine}: {}", &line[..64])), "the tool tables lack {line}");
    }
}

/// A launch cannot choose an image: ECS has no override for it.
#[test]
fn one_image_has_the_tools_of_every_kind_of_work() {
    let dockerfile = read("infra/images/Dockerfile");
    let (_, image) = dockerfile.rsplit_once("\nFROM ").expect("a last stage");
    assert!(image.starts_with("programs AS executor\n"), "the executor is the default target");
    assert!(!image.contains("plumbline-server"), "every cold start would download the server");
    for source in [
        "binaries /executor-task",
        "tools /bin/te*",
        "tools /bin/t[^e]*",
        "tools /bin/[^t]*",
        "tools /tools/",
        "tools /aw[s]",
    ] {
        assert!(image.contains(&format!("COPY --from={source} ")), "the image lacks {source}");
    }
    let tools = dockerfile.split("\nFROM ").find(|stage| stage.starts_with("scratch AS fetched-tools\n"));
    let tools = tools.expect("a stage that collects the tools");
    for name in ["terraform", "tofu", "terragrunt", "infracost", "helm", "kubectl", "conftest", "aws"] {
        assert!(tools.contains(&format!("COPY --from=fetched-{name} ")), "the tools lack {name}");
    }
    assert!(image.contains("/usr/local/bin/checkov") && image.contains("PLUMBLINE_TOOL_DIRS=/opt/tools"));
}

#[test]
fn a_download_with_a_wrong_or_unknown_checksum_does_not_stay() {
    let directory = tempfile::tempdir().expect("a directory");
    let at = |name: &str| directory.path().join(name);
    std::fs::copy(root().join("infra/images/fetch.sh"), at("fetch.sh")).expect("copied");
    std::fs::write(at("program"), "hello\n").expect("written");
    // Of "hello\n", by `sha256sum`.
    let sum = "5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03";
    let sums = format!("{sum}  right\n{}  wrong\n", sum.replace('5', "6"));
    std::fs::write(at("SHA256SUMS"), sums).expect("written");
    let url = format!("file://{}", at("program").display());
    for (name, stays) in [("right", true), ("wrong", false), ("unknown", false)] {
        let mut fetch = Command::new(at("fetch.sh"));
        let output = fetch.args([&url, name]).current_dir(directory.path()).output().expect("it runs");
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!((output.status.success(), at(name).exists()), (stays, stays), "{name}: {said}");
        assert!(stays || said.contains("checksum"), "{said}");
    }
}
