//! What wins, and what a value may be.

use super::rules::check_value;
use super::*;
use crate::formats::ids::VariableSetId;

fn set(priority: i32, name: &str) -> Origin {
    Origin::VariableSet { priority, name: name.into(), id: VariableSetId(uuid::Uuid::nil()) }
}

fn winners(all: &[(Origin, &str)]) -> Vec<(String, Origin)> {
    let all = all.iter().map(|(origin, key)| (origin.clone(), (*key).to_owned(), ()));
    merge(all).into_iter().map(|merged| (merged.key, merged.source)).collect()
}

#[test]
fn the_run_wins_over_its_workspace_over_sets_over_the_unit() {
    let order = [Origin::Global, set(0, "b"), set(0, "c"), set(7, "a"), Origin::Workspace, Origin::Run];
    for stronger in 1..order.len() {
        for weaker in 0..stronger {
            let (strong, weak) = (order[stronger].clone(), order[weaker].clone());
            let expected = [("k".to_owned(), strong.clone())];
            assert_eq!(winners(&[(strong.clone(), "k"), (weak.clone(), "k")]), expected);
            assert_eq!(winners(&[(weak, "k"), (strong, "k")]), expected);
        }
    }
}

#[test]
fn what_was_won_over_is_named_the_strongest_first_and_keys_are_sorted() {
    let all = [
        (Origin::Workspace, "b".to_owned(), 1),
        (Origin::Global, "b".to_owned(), 2),
        (set(5, "late"), "b".to_owned(), 3),
        (set(5, "early"), "b".to_owned(), 4),
        (Origin::Global, "a".to_owned(), 5),
        (Origin::Global, "B".to_owned(), 6),
    ];
    let merged = merge(all);
    let keys: Vec<&str> = merged.iter().map(|one| one.key.as_str()).collect();
    assert_eq!(keys, ["B", "a", "b"], "keys are told apart by case");
    let last = merged.last().unwrap();
    assert_eq!((last.value, &last.source), (1, &Origin::Workspace));
    assert_eq!(last.overrides, [set(5, "late"), set(5, "early"), Origin::Global]);
    assert!(merge::<()>([]).is_empty());
}

#[test]
fn keys_are_names_of_terraform_variables() {
    for key in ["a", "_", "A_9", "instance-type", "a-", "größe", "名前", &"ü".repeat(255)] {
        assert_eq!(check_key(key), Ok(()), "{key}");
    }
    for key in ["", "9a", "-a", "a.b", "a b", "a\u{202e}", "a=b", "a\n", &"k".repeat(256)] {
        assert!(check_key(key).is_err(), "{key:?}");
    }
}

#[test]
fn environment_variable_names_are_well_formed_and_not_reserved() {
    let allowed = "CLOUDFLARE_API_TOKEN _x lower TF_LOG TF_LOG_PROVIDER TF_VAR_instance-type TF_VAR_path TZ \
                   TF_TOKEN_my-registry_example_com GITHUB_TOKEN LDAP_HOST AWS_ENDPOINT_URL PATH_PREFIX";
    for name in allowed.split(' ') {
        assert_eq!(environment::check_name(name), Ok(()), "{name}");
    }
    for name in
        ["", "9A", "A-B", "A=B", "A B", "Ü", "A\0", "TF_VAR_", "TF_VAR_a=b", "TF_TOKEN_", &"A".repeat(256)]
    {
        assert!(environment::check_name(name).unwrap_err().contains("1 to 255"), "{name:?}");
    }
    let reserved = "TF_HTTP_ADDRESS TF_CLI_ARGS TF_CLI_ARGS_plan TF_CLI_CONFIG_FILE TERRAFORM_CONFIG TF_DATA_DIR \
                    TF_WORKSPACE TF_REATTACH_PROVIDERS TF_PLUGIN_CACHE_DIR TF_LOG_PATH PLUMBLINE_X \
                    LD_PRELOAD PATH HOME TMPDIR GIT_SSH_COMMAND HTTP_PROXY https_proxy No_Proxy \
                    AWS_EC2_METADATA_DISABLED";
    for name in reserved.split(' ') {
        let reason = environment::check_name(name).unwrap_err();
        assert!(reason.contains(&format!("{name} cannot be set: ")), "{reason}");
    }
}

#[test]
fn an_environment_variable_is_any_text_unless_terraform_reads_it_as_a_variable() {
    let refused =
        |key, value, is_hcl| VariableCategory::Env.check(key, value, is_hcl).err().map(|error| error.field);
    assert_eq!(refused("A", "e\u{301}", false), None);
    assert_eq!(refused("TF_VAR_a", "e\u{301}", false), Some("value"));
    assert_eq!(refused("A", "a\0b", false), Some("value"));
    assert_eq!(refused("A", "[1]", true), Some("is_hcl"));
}

#[test]
fn a_value_that_terraform_would_change_is_refused() {
    for value in ["", "=", "a\r\nb\n", "${x} %{y}", "\u{feff}", "\u{e9}", "\u{202e}", "\u{1}", "\u{7f}"] {
        assert_eq!(check_value(value, false), Ok(()), "{value:?}");
    }
    assert_eq!(check_value(&"x".repeat(64 << 10), false), Ok(()));
    assert!(check_value(&"x".repeat((64 << 10) + 1), false).is_err());
    assert!(check_value("a\0b", false).is_err());
    assert!(check_value("e\u{301}", false).is_err(), "decomposed");
    assert!(check_value("[1", true).is_err());
    assert_eq!(check_value("[1]", true), Ok(()));
}

#[test]
fn a_tail_is_shown_of_long_secrets_only() {
    assert_eq!(masked_tail("elevenchars"), None);
    assert_eq!(masked_tail("twelve-chars"), Some("…hars".into()));
    assert_eq!(masked_tail("a secret with\u{1b}[3\n"), Some("…\\u{1b}[3\\n".into()));
}

#[test]
fn what_holds_a_value_prints_none() {
    let value = VariableValue::from("hunter2-hunter2".to_owned());
    let new = NewVariable {
        key: "password".into(),
        category: VariableCategory::Terraform,
        value: value.clone(),
        is_secret: true,
        is_hcl: false,
        description: None,
    };
    let change = VariableChange { value: Some(value.clone()), ..VariableChange::default() };
    let text = format!("{value:?} {new:?} {change:?}");
    assert!(!text.contains("hunter2"), "{text}");
    assert!(text.contains("15 bytes"), "{text}");
}
