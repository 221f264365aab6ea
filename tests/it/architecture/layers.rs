//! Which layer may know what. Visibility already keeps one feature's `store` from another's; what the compiler cannot
//! see is read from the sources.

use std::path::{Path, PathBuf};

use plumbline_test_sources::{root, sources};

use super::targets::has_tests;

const FORMATS: &str = "core/crates/formats/src";
/// The files of the formats crate that may do I/O. All but the first are behind a Cargo feature.
const IMPURE_FORMATS: [&str; 4] =
    ["configurations/files.rs", "caller_identity.rs", "git_access/app_tokens.rs", "git_access/ssh.rs"];

/// The code of a file, without its unit tests and comments.
fn code(path: &Path) -> String {
    let text = std::fs::read_to_string(path).expect("a source file");
    let shipped = text.split("#[cfg(test)]").next().unwrap_or_default();
    shipped.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

fn files(folder: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    sources(&root().join(folder), &mut found);
    found.sort();
    assert!(!found.is_empty(), "{folder} has sources");
    found
}

/// The sources of core and of the formats crate, which core re-exports.
fn core_files() -> Vec<PathBuf> {
    [files("core/src"), files(FORMATS)].concat()
}

/// `file: word` for each forbidden word that a file has.
fn offences(files: &[PathBuf], forbidden: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for path in files {
        let code = code(path);
        let words = forbidden.iter().filter(|word| code.contains(**word));
        found.extend(words.map(|word| format!("{}: {word}", path.display())));
    }
    found
}

fn is_pure(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    let is_format = path.starts_with(root().join(FORMATS))
        && name != "tests.rs"
        && !path.parent().is_some_and(|folder| folder.ends_with("tests"))
        && !IMPURE_FORMATS.iter().any(|impure| path.ends_with(impure));
    is_format || ["model.rs", "lifecycle.rs", "rules.rs"].iter().any(|pure| name == *pure)
}

#[test]
fn pure_files_know_no_clock_no_database_and_no_io() {
    let pure: Vec<PathBuf> = core_files().into_iter().filter(|path| is_pure(path)).collect();
    assert!(pure.len() > 15, "pure files are found: {}", pure.len());
    let forbidden = [
        "async fn",
        ".await",
        "Utc::now",
        "Instant::now",
        "SystemTime",
        "rand::",
        "std::fs",
        "std::env",
        "tokio::",
        "super::store",
        "super::service",
        "Tx<",
        "Conn<",
        "impl Query",
    ];
    assert_eq!(offences(&pure, &forbidden), Vec::<String>::new());
}

/// Otherwise every change in core would rebuild the executor.
#[test]
fn the_executor_and_its_libraries_do_not_depend_on_core() {
    let libraries = ["formats", "http", "listers", "policy", "state-proxy", "sts", "telemetry"];
    let libraries = libraries.map(|name| format!("core/crates/{name}"));
    for folder in libraries.iter().map(String::as_str).chain(["executor-task"]) {
        let manifest = std::fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("a manifest");
        assert!(!manifest.contains("plumbline-core"), "{folder} depends on plumbline-core");
    }
}

#[test]
fn edges_know_no_sql() {
    let mut edges = files("cli/src");
    for function in ["api", "tfstate", "webhooks", "callback", "worker", "outbound", "reconciler", "drift"] {
        edges.extend(files(&format!("functions/{function}/src")));
    }
    edges.extend(files("executor-task/src"));
    edges.extend(files("core/crates/state-proxy/src"));
    let forbidden = ["tokio_postgres", "SELECT ", "INSERT INTO", "UPDATE ", "DELETE FROM", "query_opt("];
    assert_eq!(offences(&edges, &forbidden), Vec::<String>::new());
}

#[test]
fn cloud_sdks_stay_in_their_adapters() {
    let mut others = Vec::new();
    // Everything but the adapters; the wiring names them, and still sees no SDK.
    for folder in [
        "core/src",
        FORMATS,
        "functions",
        "executor-task/src",
        "core/crates/state-proxy/src",
        "cli/src",
        "local-emulator/src",
    ] {
        others.extend(files(folder));
    }
    let wired = others.iter().filter(|path| path.starts_with(root().join("functions/runtime"))).count();
    assert!(wired > 5, "the functions' wiring is looked at");
    assert_eq!(offences(&others, &["aws_sdk", "aws_config::", "aws_smithy"]), Vec::<String>::new());
}

#[test]
fn sql_is_never_put_together_from_text() {
    let with_sql: Vec<PathBuf> = files("core/src")
        .into_iter()
        .filter(|path| {
            path.components().any(|part| part.as_os_str() == "store") || path.ends_with("store.rs")
        })
        .collect();
    assert!(with_sql.len() > 8, "stores are found: {}", with_sql.len());
    let mut found = Vec::new();
    for path in with_sql {
        let code = code(&path);
        let built = code.match_indices("format!(").filter(|(at, _)| {
            let text: String = code[*at..].chars().take(120).collect();
            ["SELECT", "INSERT", "UPDATE", "DELETE", "WHERE"].iter().any(|word| text.contains(word))
        });
        found.extend(built.map(|(at, _)| format!("{}: byte {at}", path.display())));
    }
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn nothing_hangs_on_a_connection() {
    let mut all = core_files();
    all.extend(files("functions"));
    // Locks, listeners, settings and temporary tables of a session break behind a transaction pooler.
    let forbidden = ["pg_advisory_lock(", "pg_try_advisory_lock(", "LISTEN ", "CREATE TEMP", "SET SESSION"];
    assert_eq!(offences(&all, &forbidden), Vec::<String>::new());
}

#[test]
fn servers_send_their_answers_at_once() {
    let mut all = files("local-emulator/src");
    all.extend(files("executor-task/src"));
    all.extend(files("core/crates/state-proxy/src"));
    let serves = |text: &str| {
        let shipped = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        shipped.contains("axum::serve(") || shipped.contains(".serve_connection(")
    };
    let sends_at_once = |text: &str| text.contains("send_at_once") || text.contains("set_nodelay(true)");
    let read = |path: &PathBuf| std::fs::read_to_string(path).expect("a source file");
    let serving: Vec<PathBuf> = all.into_iter().filter(|path| serves(&read(path))).collect();
    assert!(serving.len() > 3, "{serving:?}");
    let waiting: Vec<PathBuf> = serving.into_iter().filter(|path| !sends_at_once(&read(path))).collect();
    assert_eq!(waiting, Vec::<PathBuf>::new());
}

#[test]
fn no_file_is_a_place_for_everything() {
    let mut all = Vec::new();
    for folder in [
        "core",
        "core/crates",
        "functions",
        "executor-task",
        "local-emulator",
        "cli",
        "tests/src",
        "tests/it",
        "tests/sources",
        "tests/support",
    ] {
        sources(&root().join(folder), &mut all);
    }
    let vague = ["utils", "util", "common", "helpers", "manager", "types", "misc"];
    let named: Vec<_> = all
        .iter()
        .filter(|path| path.file_stem().is_some_and(|stem| vague.iter().any(|word| stem == *word)))
        .collect();
    assert_eq!(named, Vec::<&PathBuf>::new());
}

/// The API's document knows a schema by its bare name: of two with one name, one would describe both.
#[test]
fn no_two_schemas_of_the_api_have_one_name() {
    let mut seen = std::collections::BTreeMap::new();
    let mut twice = Vec::new();
    for path in [core_files(), files("functions/api/src")].concat() {
        let code = code(&path);
        for (at, _) in code.match_indices("ToSchema") {
            let head =
                code[at..].split(['{', ';']).next().unwrap_or_default().replace("schema(as =", " struct");
            let mut words = head.split([' ', '\n', '(', ')', '<']);
            let Some(name) = words.find(|word| ["struct", "enum"].contains(word)).and_then(|_| words.next())
            else {
                continue;
            };
            if let Some(other) = seen.insert(name.to_owned(), path.clone()).filter(|_| !name.starts_with('$'))
            {
                twice.push(format!("{name}: {} and {}", other.display(), path.display()));
            }
        }
    }
    assert!(seen.len() > 100, "schemas are found: {}", seen.len());
    assert_eq!(twice, Vec::<String>::new());
}

#[test]
fn the_api_library_has_no_unit_test_that_would_never_run() {
    let found: Vec<PathBuf> = files("functions/api/src").into_iter().filter(|path| has_tests(path)).collect();
    assert_eq!(found, [root().join("functions/api/src/stages.rs")], "see functions/api/Cargo.toml");
    assert!(code(&root().join("functions/console/src/main.rs")).contains("api/src/stages.rs"));
}

#[test]
fn what_the_commands_of_the_cli_import_knows_no_command() {
    const ROOTS: [&str; 5] = ["directory.rs", "help.rs", "lib.rs", "references.rs", "tree/"];
    for (file, code) in super::stages::files("cli/src") {
        let name = file.trim_start_matches("cli/src/");
        let above: &[&str] = if name.starts_with("commands/") { &["tree"] } else { &["tree", "commands"] };
        let is_root = ROOTS.iter().any(|root| name.starts_with(root));
        assert!(is_root || !above.iter().any(|module| code.contains(&format!("crate::{module}"))), "{file}");
    }
}
