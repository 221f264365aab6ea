use super::*;
use crate::plans::secrets_in_variables;

fn file(path: &str, content: &str, public_keys: &[&str]) -> IgnoredFile {
    let public_keys = public_keys.iter().map(|key| (*key).to_owned()).collect();
    IgnoredFile { path: path.into(), content: content.into(), public_keys }
}

fn secrets(file: &IgnoredFile) -> Vec<String> {
    let (key, value) = file.variable();
    let variable = Variable { key, value, is_secret: true, is_hcl: false, warn_if_unused: false };
    secrets_in_variables([&variable]).into_iter().collect()
}

#[test]
fn a_variable_keeps_every_byte_and_the_largest_file_fits_it() {
    for content in [Vec::new(), b"\xef\xbb\xbfa\r\n".to_vec(), vec![255; FILE_BYTES_MAX]] {
        let public_keys = vec!["a b".to_owned(), "x".repeat(PUBLIC_KEYS_BYTES_MAX - 10)];
        let file = IgnoredFile { path: "../a b".into(), content, public_keys };
        let (key, value) = file.variable();
        assert!(value.len() <= 64 << 10);
        assert!(IgnoredFile::of(&key, &value) == Some(file));
    }
}

#[test]
fn a_path_is_shortened_and_stays_in_the_repository() {
    for (path, expected) in [
        ("./a.tfvars", Some("a.tfvars")),
        ("../app/x/../a.tfvars", Some("a.tfvars")),
        ("../../secrets.yaml", Some("../../secrets.yaml")),
        ("../../../secrets.yaml", None),
        ("/etc/passwd", None),
        ("..", None),
        (".", None),
        ("../../.GIT/config", None),
        (".terraform/environment", None),
        ("terraform.tfstate.backup", None),
        ("plumbline.yaml", None),
        ("a\\b", None),
    ] {
        assert_eq!(check_path("stacks/app", path).ok().as_deref(), expected, "{path}");
    }
}

#[test]
fn every_value_is_secret_unless_its_key_is_public() {
    for (path, content) in [
        ("a.auto.tfvars", "region = \"eu-west-1\"\nenv = [{ value = \"canary-1\" }]\nsalt = \"canary-2\"\n"),
        ("a.tfvars.json", r#"{"region": "eu-west-1", "env": [{"value": "canary-1"}], "salt": "canary-2"}"#),
        ("secrets.yaml", "\u{feff}region: eu-west-1\r\ndb:\r\n  hosts: [canary-1]\r\n  salt: canary-2\r\n"),
        ("secrets.json", r#"{"region": "eu-west-1", "db": {"hosts": ["canary-1"], "salt": "canary-2"}}"#),
        (".env", "region=eu-west-1\nexport A=canary-1\nB='canary-2'\n"),
        (
            "override.tf",
            "locals {\n region = \"eu-west-1\"\n a = [\"canary-1\"]\n b = \"${var.x}canary-2\"\n}\n",
        ),
    ] {
        let found = secrets(&file(path, content, &["region"]));
        assert!(
            ["canary-1", "canary-2"].iter().all(|one| found.iter().any(|text| text == one)),
            "{path}: {found:?}"
        );
        assert!(!found.contains(&"eu-west-1".to_owned()), "{path}");
        assert!(secrets(&file(path, content, &[])).contains(&"eu-west-1".to_owned()), "{path}");
    }
    assert_eq!(secrets(&file("token.txt", "canary-1\n", &[])), ["canary-1"]);
    assert_eq!(secrets(&file("broken.yaml", "[canary-1", &[])), ["[canary-1"]);
}

#[test]
fn the_location_of_a_state_and_the_providers_are_not_secret() {
    let settings = "bucket = \"acme-states\"\nkey = \"app.tfstate\"\nsecret_key = \"canary-1\"\n";
    let providers = "required_providers {\n aws = { source = \"hashicorp/aws\" }\n}";
    let block = format!("terraform {{\n{providers}\nbackend \"s3\" {{\n{settings}}}\n}}\n");
    assert_eq!(secrets(&file("backend.tf", &block, &[])), ["canary-1"]);
    assert_eq!(secrets(&file("prod.tfbackend", settings, &[])), ["canary-1"]);
}

#[test]
fn a_scanner_gets_the_structure_and_only_public_values() {
    for (path, content) in [
        ("a.tfvars", "acl = \"public-read\"\nsalt = \"canary\"\n"),
        ("a.tfvars.json", r#"{"acl": "public-read", "salt": ["canary"]}"#),
        ("override.tf", "resource \"a\" \"b\" {\n acl = \"public-read\"\n salt = <<END\ncanary\nEND\n}\n"),
        ("override.tf.json", r#"{"resource": {"a": {"b": {"acl": "public-read", "salt": "canary"}}}}"#),
    ] {
        let masked = file(path, content, &["acl"]).masked("var.unknown").unwrap();
        assert!(masked.contains("\"public-read\"") && masked.contains("var.unknown"), "{masked}");
        assert!(!masked.contains("canary"), "{masked}");
        assert!(crate::configurations::parse_literals(path, masked.as_bytes()).is_ok(), "{masked}");
    }
}

#[test]
fn an_unreadable_var_file_and_an_unknown_public_key_are_refused_without_quoting() {
    let (field, reason) = file("a.tfvars", "a = 1\nb = canary\n", &[]).check().unwrap_err();
    assert!(field == "content" && reason.starts_with("line 2") && !reason.contains("canary"), "{reason}");
    assert_eq!(file("a.tfvars", "a = 1\n", &["b"]).check().unwrap_err().0, "public_keys");
    assert_eq!(file("a.txt", &"x".repeat(FILE_BYTES_MAX + 1), &[]).check().unwrap_err().0, "content");
}

#[test]
fn the_fields_of_other_formats_are_secret() {
    for (path, text) in [
        ("db.properties", "# The database\ndb.host = canary-7f3a"),
        ("users.csv", "name,key\nalice,canary-7f3a"),
        ("settings.xml", "<db><key>canary-7f3a</key></db>"),
    ] {
        let file = IgnoredFile { path: path.into(), content: text.into(), public_keys: Vec::new() };
        let values = Vec::from_iter(file.values().into_iter().map(|one| one.value));
        assert_eq!(values, [text, "canary-7f3a"]);
    }
}

#[test]
fn a_var_file_that_terraform_cannot_decode_is_refused() {
    let content = "\u{feff}a = 1".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let file = IgnoredFile { path: "a.tfvars".into(), content, public_keys: Vec::new() };
    assert_eq!(file.check().unwrap_err().1, "must be saved as UTF-8");
}
