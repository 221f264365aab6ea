use super::*;

fn parse(files: &[(&str, &str)]) -> Module {
    Module::parse(files.iter().map(|(name, text)| (*name, text.as_bytes())))
}

fn location(files: &[(&str, &str)]) -> Option<String> {
    parse(files).backend.map(|backend| backend.location())
}

#[test]
fn the_native_and_json_syntax_declare_the_same() {
    let native = "\u{feff}terraform {\r\n  required_version = \"~> 1.9\"\r\n  backend \"s3\" {\r\n    bucket = \"b\"\r\n    \
                  secret_key = \"hidden\"\r\n  }\r\n}\r\nmodule \"m\" { source = \"../m\" }\r\nvariable \"a-b\" {}\r\n\
                  provider \"aws\" {}\r\ndata \"terraform_remote_state\" \"r\" {\r\n  backend = \"gcs\"\r\n  \
                  config = { bucket = \"c\", \"prefix\" = \"${terraform.workspace}\" }\r\n}\r\n";
    let json = r#"{"terraform": [{"required_version": "~> 1.9", "backend": {"s3": {"bucket": "b", "secret_key": "hidden"}}}],
        "module": {"m": {"source": "../m"}}, "variable": {"//": "a comment", "a-b": {}}, "provider": {"aws": [{}]},
        "data": {"terraform_remote_state": {"r": {"backend": "gcs",
            "config": {"bucket": "c", "prefix": "${terraform.workspace}"}}}}}"#;
    let module = parse(&[("main.tf", native), ("notes.md", "{"), (".hidden.tf", "{")]);
    assert_eq!(module, parse(&[("main.tf.json", json)]));
    assert_eq!(parse(&[("main.tofu", native)]), parse(&[("main.tofu.json", json)]));
    assert_eq!(module.unreadable, []);
    assert_eq!(module.required_versions, ["~> 1.9"]);
    assert!(module.calls[0].is_local() && module.uses_workspace_name);
    assert!(module.variables.contains("a-b") && module.providers.contains("aws"));
    assert_eq!(module.remote_states[0].backend.location(), "gcs (bucket=c)");
    assert_eq!(format!("{:?}", module.backend), "Some(s3 (bucket=b))");
}

#[test]
fn override_and_tofu_files_win() {
    let backend = |kind: &str| format!("terraform {{\n backend \"{kind}\" {{}}\n}}");
    let (s3, gcs) = (backend("s3"), backend("gcs"));
    assert_eq!(location(&[("a_override.tf", &gcs), ("z.tf", &s3)]).unwrap(), "gcs");
    assert_eq!(location(&[("a.tofu", &gcs), ("a.tf", &s3)]).unwrap(), "gcs");
    let cloud = "terraform {\n cloud {\n organization = \"o\"\n workspaces { name = \"w\" }\n }\n}";
    assert_eq!(location(&[("a.tf", cloud)]).unwrap(), "cloud (organization=o, workspaces.name=w)");
    assert_eq!(location(&[("a.tf", "# terraform { backend \"s3\" {} }")]), None);
}

#[test]
fn only_an_http_backend_with_a_plumbline_address_is_not_foreign() {
    let backend = |settings: &str| {
        parse(&[("a.tf", &format!("terraform {{\n backend \"http\" {{\n {settings}\n }}\n}}"))])
            .backend
            .unwrap()
    };
    assert!(!backend("address = \"https://plumbline.example/api/v1/state/x\"").is_foreign());
    assert!(backend("").is_foreign());
    let other = backend("address = \"https://user:word@other.example/state?token=t\"");
    assert!(other.is_foreign());
    assert_eq!(other.location(), "http (address=https://other.example/state)");
}

#[test]
fn a_file_that_does_not_parse_is_reported_and_keeps_its_backend() {
    let module = parse(&[("old.tf", "terraform {\n  backend \"s3\" {\n    \"key\" = \"word\"\n  }\n}")]);
    assert_eq!(module.backend.unwrap().kind, "s3");
    assert_eq!(module.unreadable[0].reason, "invalid HCL at line 3");
    let hosted = parse(&[("main.tf", "terraform {\n  cloud {}\n}\nlocals {")]);
    assert_eq!(hosted.backend.unwrap().kind, "cloud");
    for opening in ["(", "[", "!", "{a=", "\"${", "a?", "1+"] {
        assert_eq!(parse(&[("deep.tf", &format!("a = {}", opening.repeat(100_000)))]).unreadable.len(), 1);
    }
}

#[test]
fn links_are_followed_inside_the_repository_only() {
    let outside = tempfile::tempdir().unwrap();
    let (root, stack) = (outside.path().join("repo"), outside.path().join("repo/stack"));
    std::fs::create_dir_all(&stack).unwrap();
    std::fs::write(root.join("shared.tf"), "variable \"inside\" {}").unwrap();
    std::fs::write(stack.join("only.tofu"), "variable \"tofu\" {}").unwrap();
    std::fs::write(outside.path().join("other.tf"), "variable \"outside\" {}").unwrap();
    std::os::unix::fs::symlink("../shared.tf", stack.join("a.tf")).unwrap();
    std::os::unix::fs::symlink("../../other.tf", stack.join("b.tf")).unwrap();
    let module = Module::read_as("terraform", &stack, &root).unwrap();
    assert_eq!(Vec::from_iter(module.variables), ["inside"]);
    assert_eq!(module.unreadable[0].file, "b.tf");
    assert!(Module::read(&stack, &root).unwrap().variables.contains("tofu"));
}

#[test]
fn version_constraints_follow_terraform() {
    for (constraint, allowed, refused) in [
        ("~> 1.9", "1.11.4", "2.0.0"),
        ("~>1.9.2", "1.9.8", "1.10.0"),
        ("~> 1", "2.0.0", "0.15.0"),
        (">= 1.5, < 1.11.0", "1.10.5", "1.11.0"),
        ("1.5", "1.5.0", "1.5.7"),
        ("= v1.5.7", "1.5.7", "1.5.6"),
        ("> 1.5, != 1.6.0, <= 1.6.1", "1.6.1", "1.6.0"),
    ] {
        let parsed = VersionConstraint::parse(constraint).unwrap();
        assert!(parsed.allows(&allowed.parse().unwrap()), "{constraint}");
        assert!(!parsed.allows(&refused.parse().unwrap()), "{constraint}");
    }
    for wrong in ["", "latest", "1.2.3.4", ">= 1.x", "^1.2"] {
        assert_eq!(VersionConstraint::parse(wrong), None, "{wrong}");
    }
    let named = |text| VersionConstraint::parse(text).unwrap().newest_named().map(|one| one.to_string());
    assert_eq!(named(">= 1.2, ~> 1.5.3, < 2").as_deref(), Some("1.5.3"));
    assert_eq!(named("< 1.11"), None);
}

#[test]
fn only_references_to_the_workspace_name_are_rewritten() {
    let native = "# é terraform.workspace\r\nlocals {\r\n  a = REF\r\n  b = \"terraform.workspace $${terraform.workspace} ${REF}\"\r\n  \
                  c = { (REF) = var.terraform.workspace }[ REF ]\r\n  d = <<-EOT\r\n    x ${upper(REF)}\r\n    \
                  %{ if REF == \"\" }${ REF }%{ endif }\r\n  EOT\r\n  e = [for x in y : x if !(REF != x)]\r\n}\r\n";
    let json = r#"{"locals": {"//": "a \" terraform.workspace", "a": "x-${REF}"}}"#;
    let value = "(true ? \"prod\" : terraform.workspace)";
    for (file, text, value) in
        [("a.tf", native, value.into()), ("a.tf.json", json, value.replace('"', "\\\""))]
    {
        let rewritten = set_workspace_name(file, &text.replace("REF", "terraform.workspace"), "prod");
        assert_eq!(rewritten, Ok(Some(text.replace("REF", &value))));
        assert_eq!(set_workspace_name(file, &text.replace("REF", "var.x"), "prod"), Ok(None));
    }
    assert!(set_workspace_name("a.tf", "a = = terraform.workspace", "prod").is_err());
}

#[test]
fn an_object_may_repeat_a_key() {
    let text = "module \"m\" {\n  source = \"./m\"\n  tags = {\n    a = 1\n    a = 2\n    \"b\" = 1, \"b\" = terraform.workspace\n  }\n}\n";
    let module = parse(&[("main.tf", text)]);
    assert_eq!((module.unreadable, module.calls.len()), (Vec::new(), 1));
    let expected = text.replace("terraform.workspace", "(true ? \"x\" : terraform.workspace)");
    assert_eq!(set_workspace_name("main.tf", text, "x"), Ok(Some(expected)));
}
