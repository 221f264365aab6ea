//! Discovery and import of repositories that were not written for Plumbline, through the CLI.

use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::terminal::Terminal;

const CALLER: &str = "module \"network\" {\n  source = \"../../shared-modules/network\"\n}\n";
const FOREIGN_LAYOUT: [(&str, &str); 6] = [
    ("123456789012/dns/main.tf", CALLER),
    ("apps-dev/dns/main.tf", CALLER),
    ("apps-prd/dns/main.tf", CALLER),
    ("live/web/cdktf.json", "{}"),
    ("prod/iam/main.tf", CALLER),
    ("shared-modules/network/main.tf", "resource \"terraform_data\" \"network\" {}\n"),
];
const S3: &str = r#"terraform {
  backend "s3" {
    bucket     = "states"
    key        = "app.tfstate"
    secret_key = "hush-hush"
  }
}
"#;

fn assert_has(text: &str, parts: &[&str]) {
    let text = text.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing in:\n{text}");
    }
}

/// `name@environment` of each item, with `?` for a guess.
fn names(items: &Value) -> Vec<String> {
    let name = |item: &Value| {
        let flag = if item["environment_guessed"] == true { "?" } else { "" };
        format!("{}@{}{flag}", item["name"], item["environment"]).replace('"', "")
    };
    items.as_array().expect("a list").iter().map(name).collect()
}

#[tokio::test]
async fn production_is_recognized_modules_are_left_out_and_every_skip_is_explained() {
    let terminal = Terminal::signed_in().await;
    let repository = terminal.repository(&FOREIGN_LAYOUT).await;
    let url = &repository.url;
    let skips = [
        "skipped 123456789012/dns: 123456789012 looks like an account",
        "skipped live/web: CDK for Terraform is not supported",
        "skipped shared-modules/network: module called by",
    ];

    assert_has(&terminal.ok(&format!("plumb workspace discover {url}")).await.stderr, &skips);
    let found = terminal.json(&format!("plumb workspace discover {url}")).await;
    let candidates = &found["result"]["candidates"];
    assert_eq!(names(candidates), ["apps-dev-dns@dev", "apps-prd-dns@prod", "iam@prod"]);

    std::fs::write(terminal.checkout.join("entries.json"), json!([candidates[0]]).to_string())
        .expect("written");
    let chosen = terminal.json(&format!("plumb workspace import {url} --entries entries.json")).await;
    assert_eq!(names(&chosen["result"]["created"]), ["apps-dev-dns@dev"]);
    let rest = terminal.ok(&format!("plumb workspace import {url}")).await;
    assert_has(&rest.stdout, &["apps-prd-dns prod apps-prd/dns", "iam prod prod/iam"]);
    assert_has(
        &rest.stderr,
        &[&skips[..], &["skipped apps-dev/dns: already imported as apps-dev-dns"]].concat(),
    );

    terminal.ok("plumb approval-rule create two --environment prod --approvers 2").await;
    assert_eq!(terminal.run("plumb run apply iam").await.code, Some(3));
    let runs = terminal.json("plumb run list --workspace iam").await;
    let run = runs["items"][0]["id"].as_str().expect("a run");
    terminal.run(&format!("plumb approve {run} --yes --no-wait")).await;
    assert_eq!(terminal.json(&format!("plumb run show {run}")).await["status"], "awaiting_approval");

    // The default branch is `master`.
    let create = "plumb workspace create by-hand --environment dev --dir 123456789012/dns";
    assert_eq!(terminal.json(&format!("{create} --repo-url {url}")).await["repo_ref"], "master");
    terminal.ok("plumb run plan by-hand").await;
    let unread =
        terminal.ok(&format!("{create} --repo-url {}", url.replace("demo.git", "missing.git"))).await;
    assert_has(&unread.stderr, &["the repository was not found", "uses the branch main", "--repo-ref"]);
    terminal.emulator.stop().await.expect("it stops");
}

#[tokio::test]
async fn terragrunt_units_are_imported_with_dependencies_that_a_repeated_import_updates() {
    let terminal = Terminal::signed_in().await;
    let unit = |upstream: &[&str]| {
        let blocks =
            upstream.iter().map(|name| format!("dependency \"{name}\" {{ config_path = \"../{name}\" }}\n"));
        String::from_iter(blocks) + "terraform { source = \"${get_repo_root()}/service\" }\n"
    };
    let (alone, app) = (unit(&[]), unit(&["vpc"]));
    let files = [
        ("prod/app/terragrunt.hcl", app.as_str()),
        ("prod/vpc/terragrunt.hcl", &alone),
        ("service/main.tf", ""),
    ];
    let repository = terminal.repository(&files).await;
    let import = format!("plumb workspace import {}", repository.url);
    let shares_with_app = async |name: &str| {
        terminal.json(&format!("plumb workspace share-state {name}")).await.to_string().contains("\"app\"")
    };

    let first = terminal.ok(&import).await;
    assert_has(&first.stderr, &["skipped service: module called by prod/app", "app depends on vpc"]);
    let shown = terminal.json("plumb workspace show app").await.to_string();
    assert_has(&shown, &[r#""wrapper":"terragrunt""#, r#""state_mode":"external""#]);
    assert!(shares_with_app("vpc").await);

    terminal
        .commit("demo", &[("prod/app/terragrunt.hcl", &unit(&["db"])), ("prod/db/terragrunt.hcl", &alone)]);
    let second = terminal.json(&import).await;
    assert_eq!(names(&second["result"]["created"]), ["db@prod"]);
    let updated = &second["result"]["updated"][0];
    assert_eq!((&updated["name"], &updated["depends_on"]), (&json!("app"), &json!(["db"])));
    assert!(shares_with_app("db").await && !shares_with_app("vpc").await);
    assert_eq!(terminal.json(&import).await["result"]["updated"], Value::Null);
    terminal.emulator.stop().await.expect("it stops");
}

#[tokio::test]
async fn backends_var_files_and_guesses_are_shown_and_a_corrected_guess_is_not_imported_twice() {
    let terminal = Terminal::signed_in().await;
    let files = [
        ("app/main.tofu", "variable \"size\" {}\n"),
        ("app/env/dev.tfvars", "size = \"small\"\n"),
        ("app/env/prod.tfvars", "size = \"large\"\n"),
        ("billing/backend.tf", "->../backend.hcl"),
        ("billing/outside.tf", "->../../outside.tf"),
        ("backend.hcl", S3),
        ("hosted/main.tf.json", r#"{"terraform": {"cloud": {"organization": "acme"}}}"#),
    ];
    let repository = terminal.repository(&files).await;
    let url = &repository.url;
    let backend = "s3 (bucket=states, key=app.tfstate)";

    let table = terminal.ok(&format!("plumb workspace discover {url}")).await;
    assert_has(&table.stdout, &["billing billing dev (guess)", backend, "cloud (organization=acme)"]);
    assert_has(&table.stderr, &["skipped billing/outside.tf: unreadable file", "Warning: billing:"]);

    let found = terminal.json(&format!("plumb workspace discover {url}")).await;
    let expected = ["app-dev@dev", "app-prod@prod", "billing@dev?", "hosted@dev?"];
    assert_eq!(names(&found["result"]["candidates"]), expected);
    assert!(!found.to_string().contains("hush"), "{found}");
    std::fs::write(terminal.checkout.join("found.json"), format!("\u{feff}{found}")).expect("written");
    let imported = terminal.ok(&format!("plumb workspace import {url} --entries found.json")).await;
    assert_has(&imported.stdout, &["billing dev (guess)", "app-prod prod app env/prod.tfvars"]);
    let adopt = ["plumb workspace adopt --all", "plumb workspace adopt --start-empty NAME"];
    assert_has(
        &imported.stderr,
        &["a guess for: billing, hosted", &format!("billing: {backend}"), adopt[0], adopt[1]],
    );
    assert_eq!(imported.stderr.matches(backend).count(), 1, "{}", imported.stderr);
    let shown = terminal.ok("plumb workspace show app-prod").await;
    assert_has(&shown.stdout, &["var files env/prod.tfvars", "tool tofu", "at master"]);

    assert_has(&terminal.ok("plumb workspace show billing").await.stdout, &["environment dev (a guess"]);
    let preview = terminal.ok("plumb workspace assign app/env/dev.tfvars:environment=qa --dry-run").await;
    assert_has(&preview.stdout, &["app-dev", "environment dev -> qa"]);
    assert!(!preview.stdout.contains("app-prod"), "{}", preview.stdout);
    let updated = terminal.json("plumb workspace update billing --environment prod").await;
    assert_eq!(updated["environment_guessed"], false);
    let again = terminal.json(&format!("plumb workspace import {url}")).await;
    assert_eq!(again["result"]["created"], json!([]), "{again}");

    // The same names in another repository of the business unit.
    git(&repository.root, &["clone", "-q", "--bare", "demo", "fork.git"]);
    let fork =
        terminal.json(&format!("plumb workspace import {}", url.replace("demo.git", "fork.git"))).await;
    assert_eq!(names(&fork["result"]["created"]), expected.map(|name| format!("fork-{name}")));
    terminal.emulator.stop().await.expect("it stops");
}
