//! Files that a configuration names by their paths.

use super::*;

fn output(expression: &str) -> String {
    format!("output \"o\" {{\n  value = {expression}\n}}\n")
}

#[test]
fn a_literal_path_is_an_input_however_it_is_written() {
    for expression in [
        r#"file("${path.module}/../../policies/read.json")"#,
        r#"jsondecode(file("../../policies/read.json")).Statement[0]"#,
        r#"templatefile("${path.root}/../../policies/read.json", {})"#,
        r#"templatefile("own.tpl", { a = filebase64("${path.cwd}/../../policies/read.json") })"#,
        r#"fileexists(var.strict ? "../../policies/read.json" : "own.json")"#,
        r#"filesha256(format("%s/../../%s/read.json", abspath(path.module), "policies"))"#,
        r#"filemd5(join("/", [dirname(dirname(path.cwd)), "policies", "read.json"]))"#,
        r#"[for name in fileset(path.module, "../../policies/r*.json") : name]"#,
        r#""%{ if var.strict }check ${path.module}/../../policies/read.json%{ endif }""#,
        r#"format("check %q", "../../policies/read.json")"#,
        r#"split(",", file("../../policies/read.json"))"#,
        r#""check --policy=${path.module}/../../policies/read.json ${var.flags}""#,
        "<<-END\n    cat '../../policies/read.json' | check\n  END",
    ] {
        assert_inputs(
            &spec("prod/iam"),
            &[("prod/iam/main.tf", &output(expression)), ("policies/read.json", "")],
            &[("policies/write.json", ""), ("prod/db/main.tf", "")],
        );
    }
}

#[test]
fn paths_in_a_module_start_at_the_module_or_at_the_root_module() {
    let code = output(r#"[file("${path.module}/../a"), file("${path.root}/../b"), file("../c")]"#);
    assert_inputs(
        &spec("prod/app"),
        &[
            ("prod/app/main.tf", &call("../../m/x")),
            ("m/x/main.tf", &code),
            ("m/a", ""),
            ("prod/b", ""),
            ("prod/c", ""),
        ],
        &[("prod/a", ""), ("m/b", ""), ("m/c", "")],
    );
}

#[test]
fn a_local_value_counts_where_it_is_used() {
    let locals =
        "locals {\n  top = \"${path.module}/..\"\n  data = \"${local.top}/data\"\n  cycle = local.cycle\n}\n";
    let code = output(r#"[file("${local.data}/a.yaml"), file(local.cycle), basename(abspath(local.top))]"#);
    assert_inputs(
        &spec("app"),
        &[("app/locals.tf", locals), ("app/main.tf", &code), ("data/a.yaml", "")],
        &[("data/b.yaml", ""), ("README.md", "")],
    );
}

#[test]
fn a_computed_part_matches_any_text() {
    let code =
        output(r#"[file("${path.module}/../config/${var.env}.yaml"), fileset("../keys", var.pattern)]"#);
    assert_inputs(
        &spec("app"),
        &[("app/main.tf", &code), ("config/prod.yaml", ""), ("config/eu/prod.yaml", ""), ("keys/a/b", "")],
        &[("config/README.md", ""), ("prod.yaml", "")],
    );
}

#[test]
fn a_path_with_an_unknown_start_is_found_by_its_default_or_its_ending() {
    let code = output(
        r#"[file("${var.up}/a"), file("${var.root}/../b"), file("${trimsuffix(path.cwd, "/app")}/shared/c"),
            file("${var.root}/config/${var.env}.yaml"), file("${var.root}/values.yaml")]"#,
    );
    assert_inputs(
        &spec("app"),
        &[
            ("app/main.tf", &code),
            ("app/variables.tf", "variable \"up\" {\n  default = \"..\"\n}\n"),
            ("a", ""),
            ("b", ""),
            ("shared/c", ""),
            ("eu/config/prod.yaml", ""),
        ],
        &[("db/a", ""), ("c", ""), ("eu/config/README.md", ""), ("db/values.yaml", "")],
    );
}

#[test]
fn arguments_name_directories_in_both_syntaxes() {
    let json = r#"{"locals": {"top": "${path.module}/.."},
        "data": {"archive_file": {"f": {"source_dir": "${local.top}/lambda"}}}}"#;
    let native = "resource \"helm_release\" \"r\" {\n  chart = \"../charts/web\"\n  description = \"See ../docs\"\n}\n";
    assert_inputs(
        &spec("app"),
        &[
            ("app/a.tf.json", json),
            ("app/b.tf", native),
            ("lambda/src/a.py", ""),
            ("charts/web/Chart.yaml", ""),
        ],
        &[("charts/db/Chart.yaml", ""), ("docs/a.md", "")],
    );
}

#[test]
fn only_the_files_that_are_read_count_in_a_nested_workspace() {
    let code =
        output(r#"[file("b/x"), file("${path.module}/b/y"), path.module, file("${path.module}/${var.f}")]"#);
    assert_inputs(
        &InputSpec { nested: strings(&["a/b"]), ..spec("a") },
        &[("a/main.tf", &code), ("a/b/x", ""), ("a/b/y", "")],
        &[("a/b/main.tf", "")],
    );
}

#[test]
fn paths_are_found_in_a_file_that_the_parser_rejects() {
    let code = "locals {\n  tags = { a = 1, a = 2 }\n  policy = file(\"../policy.json\")\n}\n";
    assert_inputs(&spec("app"), &[("app/main.tf", code), ("policy.json", "")], &[("README.md", "")]);
}

#[test]
fn a_path_that_adds_no_file_keeps_the_stored_fingerprint() {
    let code =
        output(r#"[file("own"), file("../app/own"), file("../missing"), file("/etc"), file("../../out")]"#);
    let own = [("app/main.tf", code.as_str()), ("app/own", "x")];
    let mut encoded = crate::digest::Sha256Hasher::default();
    for (path, content) in own {
        encoded.update(&(path.len() as u64).to_be_bytes());
        encoded.update(path.as_bytes());
        encoded.update(&0o100_644_u32.to_be_bytes());
        encoded.update(hex::encode(content).as_bytes());
    }
    let tree = tree(&[own[0], own[1], ("etc", ""), ("out", "")]);
    assert_eq!(fingerprint(&tree, &spec("app")), Some(encoded.finish()));
}

#[test]
fn files_without_a_path_contribute_to_the_paths_of_their_module() {
    assert_inputs(
        &spec("app"),
        &[
            ("app/names.tf", "locals {\n  script = \"seed.py\"\n}\n"),
            ("app/paths.tf", "locals {\n  scripts = \"${path.module}/../scripts\"\n}\n"),
            ("app/main.tf", &output(r#""python ${local.scripts}/${local.script}""#)),
            ("scripts/seed.py", ""),
        ],
        &[("scripts/other.py", "")],
    );
}

#[test]
fn ordinary_code_is_not_mistaken_for_a_path() {
    let code =
        "resource \"a\" \"b\" {\n  resource_group_name = local.name\n  profile = lower(var.log_file)\n}\n";
    assert!(!expressions::may_have_path(code));
}

#[test]
fn an_ending_matches_whole_names_at_any_depth_for_every_module_that_has_it() {
    let code = output(r#"filesha1("${var.root}/shared/keys")"#);
    let tree = tree(&[
        ("a/main.tf", &code),
        ("b/main.tf", &code),
        ("shared/keys", ""),
        ("x/shared/keys/one", ""),
        ("keys/shared", ""),
        ("unshared/keys", ""),
    ]);
    let (inputs, _) = resolve(&tree, &[spec("a"), spec("b")]);
    for (path, is_input) in
        [("shared/keys", true), ("x/shared/keys/one", true), ("keys/shared", false), ("unshared/keys", false)]
    {
        assert_eq!(inputs.contain_any(&strings(&[path])), [is_input; 2], "{path}");
    }
}
