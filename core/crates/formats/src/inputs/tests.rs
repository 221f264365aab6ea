mod reads;
mod stacks;
mod units;

use super::*;
use crate::digest::Sha256Digest;
use crate::workspaces::WorkspaceKind;

/// Path and content. The content `-> target` makes a symlink, and `submodule` a submodule.
type Files<'a> = [(&'a str, &'a str)];

fn spec(working_dir: &str) -> InputSpec {
    InputSpec {
        kind: WorkspaceKind::Terraform,
        working_dir: working_dir.into(),
        var_files: Vec::new(),
        trigger_paths: Vec::new(),
        nested: Vec::new(),
    }
}

fn strings(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|text| (*text).to_owned()).collect()
}

fn call(source: &str) -> String {
    format!("module \"m\" {{\n  source = \"{source}\"\n}}\n")
}

/// The object ID of an entry is its content in hex.
fn tree(files: &Files<'_>) -> Tree {
    let mut listing = String::new();
    for (path, content) in files {
        let mode = match *content {
            "submodule" => "160000",
            link if link.starts_with("-> ") => "120000",
            _ => "100644",
        };
        listing += &format!("{mode} blob {}\t{path}\0", hex::encode(content.trim_start_matches("-> ")));
    }
    Tree::parse(listing.as_bytes()).unwrap()
}

/// The inputs, and the size of each batch that was requested.
fn resolve<'a>(tree: &'a Tree, specs: &[InputSpec]) -> (Inputs<'a>, Vec<usize>) {
    let (mut resolver, mut contents, mut batches) =
        (Resolver::new(tree, specs), Contents::default(), Vec::new());
    loop {
        let requests = match resolver.advance(&contents) {
            Progress::Done(inputs) => return (inputs, batches),
            Progress::Needs(requests) => requests,
        };
        batches.push(requests.len());
        for request in &requests {
            let bytes = hex::decode(&request.entry.id).unwrap();
            contents.insert(request, Some(bytes.as_slice()).filter(|bytes| *bytes != b"too large"));
        }
    }
}

/// Asserts that all of `inputs` and none of `others` are inputs of the workspace.
#[track_caller]
fn assert_inputs(spec: &InputSpec, inputs: &Files<'_>, others: &Files<'_>) {
    let tree = tree(&[inputs, others].concat());
    let (resolved, _) = resolve(&tree, std::slice::from_ref(spec));
    let paths = inputs.iter().chain(others).map(|(path, _)| *path);
    let found: Vec<&str> = paths.filter(|path| resolved.contain_any(&strings(&[*path]))[0]).collect();
    assert_eq!(found, inputs.iter().map(|(path, _)| *path).collect::<Vec<_>>());
}

fn fingerprint(tree: &Tree, spec: &InputSpec) -> Option<Sha256Digest> {
    resolve(tree, std::slice::from_ref(spec)).0.fingerprints()[0]
}

#[test]
fn a_nested_workspace_is_an_input_only_if_it_is_called() {
    let spec = InputSpec { nested: strings(&["a/called", "a/own", "a/own/deeper"]), ..spec("a") };
    assert_inputs(
        &spec,
        &[("a/main.tf", &call("./called")), ("a/called/main.tf", ""), ("a/own.txt", ""), ("a/z/file", "")],
        &[("a/own/deeper/main.tf", ""), ("a/own/main.tf", "module {"), ("a-b/main.tf", ""), ("a0", "")],
    );
}

#[test]
fn modules_are_followed_in_every_syntax_and_through_cycles() {
    assert_inputs(
        &spec("app"),
        &[
            ("app/x.tf", &call("../m//one")),
            ("app/x.tofu", &call("../m/two/")),
            ("app/y.tf", &call("git::https://host/m?ref=${var.tag}")),
            ("app/z.tf", &call("../../outside")),
            ("m/one/main.tf.json", r#"{"module": {"m": [{"source": "../three"}]}}"#),
            ("m/two/main.tf", &call("m/unused/aws")),
            ("m/three/main.tf", &call("../one")),
            ("m/three/templates/policy.json", ""),
        ],
        &[("m/unused/aws/main.tf", ""), ("outside/main.tf", "")],
    );
}

#[test]
fn a_file_that_may_hide_a_local_module_makes_everything_an_input() {
    for file in [
        ("app/main.tf", "module \"m\" {"),
        ("app/main.tf", "module \"m\" { source = var.source }"),
        ("app/main.tf", call("../m/${var.name}").as_str()),
        ("app/main.tf", "too large"),
        ("app/main.tf", "version https://git-lfs.github.com/spec/v1"),
        ("app/main.tf.json", r#"{"module": {"m": {"source": "${local.source}"}}}"#),
    ] {
        assert_inputs(&spec("app"), &[file, ("README.md", "")], &[]);
    }
    assert_inputs(&spec("app"), &[("app/main.tf", "id = module.vpc.id {")], &[("README.md", "")]);
}

#[test]
fn symlinks_are_followed_and_calls_start_at_the_link() {
    assert_inputs(
        &spec("live/app"),
        &[
            ("live", "-> real/envs"),
            ("real/envs/app/common.tf", "-> ../../../shared/link.tf"),
            ("shared/link.tf", "-> common.tf"),
            ("shared/common.tf", &call("../linked")),
            ("real/envs/linked", "-> ../../m/one"),
            ("m/one/main.tf", &call("../two")),
            ("m/two/main.tf", ""),
            ("real/envs/app/files", "-> ../../../files"),
            ("files/a", ""),
            ("files/self", "-> ."),
            ("real/envs/app/loop.tf", "-> loop.tf"),
            ("real/envs/app/absolute", "-> /secret"),
            ("real/envs/app/outside", "-> ../../../../secret"),
        ],
        &[("secret", ""), ("shared/other.tf", ""), ("linked/main.tf", ""), ("real/envs/two/main.tf", "")],
    );
}

#[test]
fn a_submodule_is_an_input_if_it_contains_one() {
    let (used, unused) = (("vendor/a", "submodule"), [("vendor/b", "submodule")]);
    assert_inputs(&spec("app"), &[("app/main.tf", &call("../vendor/a/vpc")), used], &unused);
    let inside = InputSpec { var_files: strings(&["../../../prod.tfvars"]), ..spec("vendor/a/stack") };
    assert_inputs(&inside, &[used, ("prod.tfvars", "")], &unused);
}

#[test]
fn version_files_count_up_to_the_nearest_with_a_version() {
    assert_inputs(
        &spec("a/b/c"),
        &[
            ("a/b/c/.terraform-version", "# none"),
            ("a/.terraform-version", "1.9.8"),
            (".opentofu-version", "1.8"),
        ],
        &[(".terraform-version", "1.5.7"), ("a/x/.terraform-version", "1.5.7")],
    );
}

#[test]
fn a_release_depends_on_its_values_and_local_charts() {
    let spec = InputSpec { kind: WorkspaceKind::Helm, ..spec("prod") };
    let settings = "helm:\n  release_name: web\n  chart: ../charts/web\n  values: [../values/prod.yaml]\n";
    assert_inputs(
        &spec,
        &[
            ("prod/plumbline.yaml", settings),
            ("values/prod.yaml", ""),
            ("charts/web/Chart.yaml", "dependencies:\n- repository: file://../lib\n- name: vendored\n"),
            ("charts/lib/templates/a.tpl", ""),
        ],
        &[("values/dev.yaml", ""), ("charts/other/Chart.yaml", ""), (".terraform-version", "1.9.8")],
    );
    assert_inputs(&spec, &[("prod/plumbline.yaml", "helm: ["), ("README.md", "")], &[]);
}

#[test]
fn trigger_paths_match_files_and_directories() {
    let globs = ["./docs/", "scripts/*.sh", "**/policy-?.json", "envs/*/config", "link/*.txt"];
    assert_inputs(
        &InputSpec { trigger_paths: strings(&globs), ..spec("app") },
        &[
            ("app/main.tf", ""),
            ("docs/a/b.md", ""),
            ("scripts/a.sh", ""),
            ("policy-1.json", ""),
            ("x/y/policy-2.json", ""),
            ("envs/prod/config/a", ""),
            ("vendor", "submodule"),
        ],
        &[("docs.md", ""), ("scripts/a/b.sh", ""), ("policy-10.json", ""), ("x/link", "-> ../docs.md")],
    );
    assert_inputs(
        &InputSpec { trigger_paths: strings(&globs[4..]), ..spec("app") },
        &[("app/main.tf", ""), ("link", "-> real"), ("real/a.txt", "")],
        &[("real/a.md", ""), ("real/vendor", "submodule")],
    );
}

#[test]
fn invalid_trigger_paths_are_refused() {
    assert_eq!(check_trigger_paths(&vec!["modules/**/*.tf".to_owned(); 50]), Ok(()));
    assert!(check_trigger_paths(&vec!["a".to_owned(); 51]).is_err());
    for glob in ["", "/etc", "../a", "a/../b", "a\nb", "!a", "a[", "a".repeat(513).as_str()] {
        assert!(check_trigger_paths(&strings(&["a", glob])).unwrap_err().starts_with("glob 2 "), "{glob}");
    }
}

#[test]
fn the_fingerprint_changes_with_the_path_mode_or_content_of_an_input() {
    let spec = InputSpec { var_files: strings(&["../prod.tfvars"]), ..spec("app") };
    let of = |files: &Files<'_>| fingerprint(&tree(files), &spec);
    let original = of(&[("app/a", "x")]);
    assert!(original.is_some());
    assert_eq!(of(&[("app/a", "x"), ("another", "")]), original);
    assert_ne!(of(&[("app/a", "x"), ("prod.tfvars", "")]), original);
    for changed in [("app/b", "x"), ("app/a", "y"), ("app/a", "-> x")] {
        assert_ne!(of(&[changed]), original);
    }
    assert_eq!(of(&[("app", "a file"), ("prod.tfvars", "")]), None);
}

#[test]
fn paths_that_are_not_utf8_stay_distinct() {
    let [one, other] = [b"100644 blob 00\tapp/\xfe\0", b"100644 blob 00\tapp/\xff\0"]
        .map(|listing| Tree::parse(listing).unwrap());
    assert_eq!(one.changed_paths(&other).len(), 2);
    assert_ne!(fingerprint(&one, &spec("app")), fingerprint(&other, &spec("app")));
}

#[test]
fn each_blob_is_requested_once_in_one_batch_per_level() {
    let specs: Vec<InputSpec> = (0..100).map(|number| spec(&format!("w{number}"))).collect();
    let paths: Vec<String> = specs.iter().map(|spec| format!("{}/main.tf", spec.working_dir)).collect();
    let (outer, inner) = (call("../outer"), call("../inner"));
    let mut files = vec![("outer/main.tf", inner.as_str()), ("inner/a.tf", "# a"), ("inner/b.tf", "# b")];
    files.extend(paths.iter().map(|path| (path.as_str(), outer.as_str())));
    let tree = tree(&files);
    let (inputs, batches) = resolve(&tree, &specs);
    assert_eq!(batches, [1, 1, 2]);
    assert_eq!(inputs.contain_any(&strings(&["inner/b.tf"])), [true; 100]);
    assert_eq!(inputs.fingerprints()[7], fingerprint(&tree, &specs[7]));
}

#[test]
fn the_var_file_of_another_workspace_is_an_input_only_if_it_is_read() {
    let mut spec = InputSpec { var_files: strings(&["env/live.tfvars"]), ..spec("api") };
    let all = ["env/live.tfvars", "env/qa.tfvars", "env/read.tfvars", "qa.tfbackend", "a.auto.tfvars"];
    spec.exclude_files(&strings(&all).into_iter().collect());
    assert_inputs(
        &spec,
        &[
            ("api/main.tf", "locals {\n a = file(\"env/read.tfvars\")\n}\n"),
            ("api/a.auto.tfvars", ""),
            ("api/env/live.tfvars", ""),
            ("api/env/read.tfvars", ""),
            ("api/env/unused.tfvars", ""),
        ],
        &[("api/env/qa.tfvars", ""), ("api/qa.tfbackend", "")],
    );
}

#[test]
fn a_file_of_mise_or_asdf_is_an_input_if_it_pins_a_tool_of_runs() {
    assert_inputs(
        &spec("live/app"),
        &[("live/app/main.tf", ""), (".config/mise.toml", "[tools]\nopentofu = \"1.11.5\"\n")],
        &[("live/.tool-versions", "nodejs 22\n"), ("other/.tool-versions", "terraform 1.11.4\n")],
    );
}
