use std::io::Seek as _;
use std::path::{Path, PathBuf};

use super::files::Files;
use super::ignore_rules::IgnoreRules;
use super::roots::{Target, select};
use super::{archive, digest};

const CALLER: &str = "module \"net\" {\n  source = \"../../modules/net\"\n}\n";

fn tree(files: &[(&str, &str)]) -> tempfile::TempDir {
    let scratch = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = scratch.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    scratch
}

fn git(directory: &Path, arguments: &[&str]) {
    let status = std::process::Command::new("git").current_dir(directory).args(arguments).status();
    assert!(status.unwrap().success());
}

fn workspace(directory: &str, repo_url: &str) -> Target {
    Target { tf_working_dir: directory.into(), repo_url: repo_url.into(), ..Target::default() }
}

#[test]
fn the_root_and_the_working_directory_give_the_same_archive_without_ignored_files() {
    let scratch = tree(&[
        (".gitignore", "*.auto.tfvars\n"),
        (".terraformignore", "# Comment\n.*ignore\ndocs/\n!docs/keep.md\n"),
        ("docs/big.md", ""),
        ("docs/keep.md", ""),
        ("deleted.tf", ""),
        ("modules/net/main.tf", ""),
        ("stacks/web/.terraformignore", "/*.md\n"),
        ("stacks/web/.terraform/modules/modules.json", ""),
        ("stacks/web/README.md", ""),
        ("stacks/web/main.tf", CALLER),
        ("stacks/web/secret.auto.tfvars", ""),
        ("stacks/web/terraform.tfstate", ""),
    ]);
    let root = scratch.path();
    git(root, &["init", "-q"]);
    git(root, &["add", "deleted.tf"]);
    git(&root.join("modules/net"), &["init", "-q"]);
    std::fs::remove_file(root.join("deleted.tf")).unwrap();
    let expected = ["docs/keep.md", "modules/net/main.tf", "stacks/web/main.tf"].map(PathBuf::from);

    let digests = [root.to_owned(), root.join("stacks/web")].map(|given| {
        let selection = select(&given, &workspace("stacks/web", "https://git.example.com/a.git")).unwrap();
        assert_eq!(selection.omitted, ["stacks/web/secret.auto.tfvars", "stacks/web/terraform.tfstate"]);
        let mut packed = archive::pack(&selection.root, &selection.files).unwrap();
        packed.rewind().unwrap();
        let mut read = tar::Archive::new(flate2::read::GzDecoder::new(&packed));
        let names: Vec<PathBuf> =
            read.entries().unwrap().map(|entry| entry.unwrap().path().unwrap().into_owned()).collect();
        assert_eq!(names, expected);
        digest(&packed).unwrap()
    });

    assert_eq!(digests[0], digests[1]);
}

#[test]
fn ignored_code_and_variables_are_named_in_every_uploaded_directory() {
    let scratch = tree(&[
        (".gitignore", "local.tf\n*.tfvars\n*.hcl\n"),
        (".terraformignore", "c.tofu\n"),
        ("modules/net/.terraform.lock.hcl", ""),
        ("modules/net/a.tf", ""),
        ("modules/net/c.tofu", ""),
        ("modules/net/local.tf", ""),
        ("stacks/common.tfvars", ""),
        ("stacks/web/main.tf", CALLER),
    ]);

    let selection = select(scratch.path(), &workspace("stacks/web", "")).unwrap();

    assert_eq!(selection.omitted, ["modules/net/c.tofu", "modules/net/local.tf", "stacks/common.tfvars"]);
}

#[test]
fn terraformignore_leaves_out_what_terraform_does() {
    for (text, file, is_excluded) in [
        ("docs/*.md", "sub/docs/r.md", true),
        ("/docs/*.md", "sub/docs/r.md", false),
        ("a/b/", "x/a/b/c/d", true),
        ("docs/", "docs", false),
        ("docs", "docs/r.md", true),
        ("{{name}}/", "{{name}}/a", true),
        ("# Comment\r*.pem\r*.key\r", "a.pem", true),
        ("*.pem\r\n!keys\r\n", "keys/a.pem", true),
        ("*.pem\n!keys/", "keys/a.pem", false),
        ("/*\n!/modules", "modules/a.tf", false),
        ("*.pem", "web/a.key", false),
        ("*.key", "web/a.key", true),
    ] {
        let scratch = tree(&[(".terraformignore", text), ("web/.terraformignore", "!a.key")]);
        let mut rules = IgnoreRules::default();
        for base in ["", "web"] {
            rules.read(scratch.path(), Path::new(base)).unwrap();
        }
        assert_eq!(rules.excludes(Path::new(file)), is_excluded, "{text:?}: {file}");
    }
}

#[test]
fn a_directory_that_cannot_be_the_workspaces_code_is_refused() {
    let scratch = tree(&[
        (".gitignore", "modules/\nbuild/\n"),
        ("build/main.tf", ""),
        ("modules/net/main.tf", ""),
        ("stacks/web/main.tf", CALLER),
    ]);
    let root = scratch.path();
    let refused = |given: &str, target: Target, expected: &str| {
        let error = select(&root.join(given), &target).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    };
    refused("stacks/web", workspace("stacks/db", ""), "is not the code of workspace");
    refused(".", Target { kind: "helm".into(), ..workspace("stacks/web", "") }, "needs plumbline.yaml");
    refused("stacks/web", workspace("stacks/web", ""), "not a Git checkout");
    refused("stacks/web", workspace(".", ""), "outside the upload's root");
    refused(".", workspace("stacks/web", ""), "module \"net\" would not be uploaded");
    refused(".", workspace("build", ""), "nothing would be uploaded");
    git(root, &["init", "-q"]);
    refused("stacks/web", workspace(".", "https://git.example.com/a.git"), "this code is in `stacks/web");
}

#[test]
fn too_much_content_is_refused_before_it_is_read() {
    let files = Files::from([(PathBuf::from("disk.img"), 600_u64 << 20)]);
    let error = archive::pack(Path::new("infra"), &files).unwrap_err().to_string();
    assert!(error.contains("the largest is disk.img (600 MiB)"), "{error}");
}

#[test]
fn the_uploads_setting_limits_the_commands() {
    let allows = |mode: &str| {
        let target = Target { uploads: mode.into(), ..Target::default() };
        ["plan", "apply", "destroy"].map(|command| target.require_uploads(command).is_ok())
    };
    assert_eq!(allows("off"), [false; 3]);
    assert_eq!([allows("plan"), allows("apply")], [[true, false, false], [true; 3]]);
}
