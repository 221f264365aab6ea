//! The rules of a check.

use serde_json::{Value, json};

use super::{Declared, VariableAdvice, rules};
use crate::targets::variables::VariableCategory::{Env, Terraform};

fn advise(draft: Value) -> VariableAdvice {
    let code = [
        Declared { name: "zones".into(), is_hcl: true, is_sensitive: true, ..Declared::default() },
        Declared { name: "AWS_ZONE".into(), ..Declared::default() },
    ];
    rules::advise(&serde_json::from_value(draft).unwrap(), &code, &[])
}

#[test]
fn the_declaration_and_well_known_names_decide_the_recommendation() {
    for (key, expected) in [
        ("zones", (Terraform, true, true)),
        ("TF_VAR_zones", (Env, false, true)),
        ("CLOUDFLARE_API_TOKEN", (Env, false, true)),
        ("helm:auth.password", (Terraform, false, true)),
        ("AWS_REGION", (Env, false, false)),
        ("AWS_ZONE", (Terraform, false, false)),
        ("token_ttl", (Terraform, false, false)),
    ] {
        let advice = advise(json!({ "key": key }));
        assert_eq!((advice.category, advice.is_hcl, advice.is_secret), expected, "{key}");
        assert!(advice.warnings.is_empty(), "{advice:?}");
    }
}

#[test]
fn a_readable_credential_and_a_misplaced_name_get_warnings_without_the_value() {
    for (key, value, is_hcl, expected) in [
        ("db_password", "hunter2", false, "exposed_secret"),
        ("url", "postgres://app:hunter2@db/app", false, "exposed_secret"),
        ("db", "{ password = \"hunter2\" }", true, "exposed_secret"),
        ("API_TOKEN", "hunter2", false, "exposed_secret wrong_category"),
        ("create_password", "true", false, ""),
        ("size", "1 + 2", true, ""),
    ] {
        let advice = advise(
            json!({ "key": key, "category": "terraform", "value": value, "is_hcl": is_hcl, "is_secret": false }),
        );
        assert_eq!(Vec::from_iter(advice.warnings.iter().map(|one| one.code)).join(" "), expected, "{key}");
        assert!(!format!("{advice:?}").contains("hunter2"), "{key}");
    }
}

#[test]
fn a_value_is_reported_only_if_it_cannot_match_the_declared_type() {
    for (kind, category, value, is_hcl, expected) in [
        ("list(string)", Terraform, r#"["a","b"]"#, false, "HCL expression"),
        ("map(object({}))", Terraform, "[\"a\"] # ]", true, "expects a map, but the value is a list"),
        ("map(string)", Terraform, "\"{\"", true, "is a single value"),
        ("string", Terraform, "{ a = \"}\" }", true, "is a map"),
        ("bool", Terraform, "yes", false, "true or false"),
        ("number", Terraform, "1,000", false, "a number"),
        ("list(string)", Env, "{}", false, "is a map"),
        ("number", Terraform, "-1.5e3", false, "matches"),
        ("number", Terraform, "\"1\"", true, "matches"),
        ("map(any)", Terraform, "null", true, "matches"),
        ("map(any)", Terraform, "[{ a = 1 }][0]", true, "matches"),
        ("map(any)", Terraform, "[1] == [] ? {} : {}", true, "matches"),
        ("any", Terraform, "[]", true, "matches"),
        ("string", Env, "[]", false, "matches"),
    ] {
        let declared = Declared { kind: Some(kind.into()), ..Declared::default() };
        let found = rules::mismatch(&declared, category, Some(value), is_hcl);
        assert!(found.as_deref().unwrap_or("matches").contains(expected), "{kind} {value}: {found:?}");
    }
}

#[test]
fn a_stored_log_level_gets_a_warning_if_providers_log_their_requests() {
    for (key, level, warns) in [
        ("TF_LOG", "debug", true),
        ("TF_LOG_PROVIDER", "TRACE", true),
        ("TF_LOG", "OFF", false),
        ("TF_LOG_CORE", "debug", false),
    ] {
        let advice = advise(json!({ "key": key, "category": "env", "value": level }));
        assert_eq!(advice.warnings.iter().any(|one| one.code == "verbose_log"), warns, "{key} {level}");
    }
}
