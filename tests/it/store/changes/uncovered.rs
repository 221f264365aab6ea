//! Changed root modules and charts without a workspace.

use plumbline_core::targets::changes::{Examined, Uncovered, UncoveredKind};

use super::{HEAD_REF, Repository, call, specs};

const STATE: &str = "terraform {\n  backend \"s3\" {\n    key = \"a\"\n  }\n}\n";
const CHART: &str = "apiVersion: v2\nname: web\n";

impl Repository {
    async fn with_files(files: &[(&str, &str)]) -> Self {
        let repository = Self::new(true).await;
        repository.commit(files);
        repository
    }

    /// Examines a pull request to `main`. Another branch has a workspace in `release`.
    async fn examine(&self, workspaces: &[&str], removed: &[&str], written: &[(&str, &str)]) -> Examined {
        self.git(&["checkout", "--quiet", "--detach"]);
        for path in removed {
            self.git(&["rm", "--quiet", "-r", path]);
        }
        let head = self.commit(written);
        self.git(&["update-ref", HEAD_REF, &head]);
        self.git(&["checkout", "--quiet", "main"]);
        let (specs, others) = (specs(workspaces), ["release".to_owned()]);
        self.remote().examine("main", HEAD_REF, &head, &specs, &others, None).await.expect("a comparison")
    }
}

fn named(examined: &Examined) -> Vec<&str> {
    examined.uncovered.iter().map(|one| one.directory.as_str()).collect()
}

#[tokio::test]
async fn new_root_modules_are_named_and_their_parts_are_not() {
    let repository = Repository::with_files(&[("app/main.tf", ""), ("db/main.tf", "")]).await;
    let written = [
        ("app/nested/main.tf", ""),
        ("app/main.tf", &call("./child")),
        ("app/child/main.tf", ""),
        ("app/env/prod-backend.tf", STATE),
        ("app/env/prod.tfvars", ""),
        ("broken/main.tf", "module \"m\" {"),
        ("charts/web/Chart.yaml", CHART),
        ("charts/web/charts/vendored/Chart.yaml", CHART),
        ("examples/basic/main.tf", STATE),
        ("live/terragrunt.hcl", ""),
        ("live/vpc/terragrunt.hcl", "include {\n  path = find_in_parent_folders()\n}\n"),
        ("modules/deployed/main.tf", STATE),
        ("modules/unused/main.tf", ""),
        ("release/main.tf", ""),
        (".github/ci/main.tf", ""),
    ];

    let examined = repository.examine(&["app", "db"], &[], &written).await;

    let new = |directory: &str, kind| Uncovered { directory: directory.into(), kind, is_new: true };
    let expected = [
        new("app/nested", UncoveredKind::Terraform),
        new("broken", UncoveredKind::Terraform),
        new("charts/web", UncoveredKind::Helm),
        new("live/vpc", UncoveredKind::Terragrunt),
        new("modules/deployed", UncoveredKind::Terraform),
    ];
    assert_eq!(examined.uncovered, expected);
    assert!(examined.comparison.impacts[1].is_none() && examined.base_fingerprints[1].is_some());
}

#[tokio::test]
async fn a_root_module_is_named_when_one_of_its_inputs_changes() {
    let repository = Repository::with_files(&[
        ("app/main.tf", &call("../shared")),
        ("app/nested/main.tf", "locals {\n  a = file(\"../config.yaml\")\n}\n"),
        ("caller/main.tf", &call("../shared")),
        ("caller/extra.tf", ""),
        ("shared/main.tf", ""),
        ("unit/terragrunt.hcl", "terraform {\n  source = \"${get_repo_root()}/shared\"\n}\n"),
        ("iam/main.tf", "locals {\n  a = file(\"../policies/read.json\")\n}\n"),
        ("policies/read.json", ""),
    ])
    .await;

    for (path, expected) in [
        ("shared/main.tf", &["caller", "unit"][..]),
        ("policies/read.json", &["iam"]),
        ("app/config.yaml", &["app/nested"]),
        ("app/other.tf", &[]),
        ("caller/README.md", &[]),
        ("policies/write.json", &[]),
    ] {
        let examined = repository.examine(&["app"], &[], &[(path, "# changed")]).await;
        assert_eq!(named(&examined), expected, "{path}");
        assert!(examined.uncovered.iter().all(|one| !one.is_new), "{path}");
    }
    assert_eq!(named(&repository.examine(&["app"], &["caller/extra.tf"], &[]).await), ["caller"]);
    assert!(repository.examine(&["app"], &["caller"], &[]).await.uncovered.is_empty());
}

#[tokio::test]
async fn a_root_module_is_named_when_it_reads_changed_files_of_a_workspace() {
    let repository = Repository::with_files(&[
        ("prod/app/main.tf", ""),
        ("prod/app/extra.tf", ""),
        ("prod/db/main.tf", ""),
        ("prod/db/users.json", ""),
        ("staging/app/main.tf", &call("../../prod/app")),
        ("audit/main.tf", &call("../modules/users")),
        ("modules/users/main.tf", "locals {\n  a = file(\"${path.module}/../../prod/db/users.json\")\n}\n"),
    ])
    .await;
    let workspaces = ["prod/app", "prod/db"];

    for (path, expected) in [
        ("prod/app/main.tf", &["staging/app"][..]),
        ("prod/db/users.json", &["audit"]),
        ("prod/db/main.tf", &[]),
    ] {
        let examined = repository.examine(&workspaces, &[], &[(path, "# changed")]).await;
        assert_eq!(named(&examined), expected, "{path}");
    }
    assert_eq!(named(&repository.examine(&workspaces, &["prod/app/extra.tf"], &[]).await), ["staging/app"]);
}

#[tokio::test]
async fn a_chart_that_a_workspace_installs_is_covered() {
    let release = "resource \"helm_release\" \"r\" {\n  chart = \"../charts/web\"\n}\n";
    let repository =
        Repository::with_files(&[("app/main.tf", release), ("charts/web/Chart.yaml", CHART)]).await;

    let examined = repository.examine(&["app"], &[], &[("charts/web/values.yaml", "a: 1")]).await;

    assert!(examined.comparison.impacts[0].is_some());
    assert_eq!(examined.uncovered, []);
}

#[tokio::test]
async fn a_directory_with_unknown_module_calls_is_named_only_when_a_module_changes() {
    let repository =
        Repository::with_files(&[("old/main.tf", "module \"m\" {"), ("modules/a/main.tf", "")]).await;

    assert_eq!(repository.examine(&[], &[], &[("docs/a.md", "")]).await.uncovered, []);
    assert_eq!(named(&repository.examine(&[], &[], &[("modules/a/b.tf", "")]).await), ["old"]);
}

#[tokio::test]
async fn changed_directories_are_named_if_the_modules_are_too_deeply_nested_to_read() {
    let chain: Vec<(String, String)> =
        (0..70).map(|at| (format!(".terraform/m{at}/main.tf"), call(&format!("../m{}", at + 1)))).collect();
    let chain: Vec<(&str, &str)> = chain.iter().map(|(path, code)| (path.as_str(), code.as_str())).collect();
    let repository = Repository::new(false).await;
    repository.commit(&chain);

    let written = [("app/main.tf", &*call("../.terraform/m0")), ("modules/a/main.tf", "")];

    assert_eq!(named(&repository.examine(&[], &[], &written).await), ["app", "modules/a"]);
}

#[tokio::test]
async fn new_and_moved_units_of_a_stack_are_named_and_templates_are_not() {
    let unit = |path: &str, template: &str| {
        format!("unit \"{path}\" {{\n  source = \"../catalog/{template}\"\n  path = \"{path}\"\n}}\n")
    };
    let (file, old) = ("live/terragrunt.stack.hcl", "live/.terragrunt-stack/net");
    let repository =
        Repository::with_files(&[(file, &unit("net", "net")), ("catalog/net/terragrunt.hcl", "# net")]).await;
    let stack = unit("vpc", "net") + &unit("db", "db");
    let written = [
        (file, stack.as_str()),
        ("catalog/db/terragrunt.hcl", ""),
        ("catalog/unused/terragrunt.hcl", "inputs = values"),
    ];

    let examined = repository.examine(&[old], &[], &written).await;

    assert_eq!(named(&examined), ["live/.terragrunt-stack/db", "live/.terragrunt-stack/vpc"]);
    assert!(examined.comparison.impacts[0].is_some_and(|impact| impact.is_removed));
}
