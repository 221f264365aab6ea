//! The scripts ask only for tools that the tables define, and clean up after the tests.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_tools::Tool;

use super::root;
use crate::emulator::program::{all_gone, descendants};

#[test]
fn every_tool_that_a_script_asks_for_is_defined() {
    let table = root().join("infra/tools.yaml");
    let mut count = 0;
    for script in std::fs::read_dir(root().join("infra/scripts")).expect("the scripts").flatten() {
        let text = std::fs::read_to_string(script.path()).unwrap_or_default();
        for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
            let calls = ["$(tool ", "use_tool ", "export_tool "];
            let Some((_, rest)) = calls.iter().find_map(|call| line.split_once(call)) else { continue };
            let words = rest.split([')', '|', ';', '&']).next().unwrap_or_default().split_whitespace();
            for name in words.filter(|word| word.starts_with(|c: char| c.is_ascii_lowercase())) {
                Tool::named(name, Some(&table)).unwrap_or_else(|error| panic!("{line}: {error:#}"));
                count += 1;
            }
        }
    }
    assert!(count > 20, "the scripts ask for tools: {count}");
}

#[test]
fn sigterm_leaves_no_process_or_temporary_directory() {
    // Like a server of the tests, the child has its own session and a scrubbed environment.
    const COMMAND: &str = r#"
        mkdir -p "$TMPDIR/read-only/below" && chmod 500 "$TMPDIR/read-only"
        setsid env -i HOME="$TMPDIR" sh -c 'echo "$0"; echo "$1"; exec sleep 600' "$TMPDIR" "$PLUMBLINE_TEST_MEMORY" &
        wait"#;
    let mut script = Command::new(root().join("infra/scripts/scratch.sh"));
    let mut script = script.args(["sh", "-c", COMMAND]).stdout(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(script.stdout.take().unwrap()).lines();
    let directories: Vec<String> = lines.take(2).map(Result::unwrap).collect();
    let pid = i32::try_from(script.id()).unwrap();
    let processes = descendants(pid);
    assert!(processes.len() >= 2 && directories.iter().all(|path| Path::new(path).is_dir()));

    kill(Pid::from_raw(pid), Signal::SIGTERM).unwrap();

    assert_eq!(script.wait().unwrap().code(), Some(128 + 15));
    assert!(all_gone(&processes), "{processes:?}");
    assert!(!directories.iter().any(|path| Path::new(path).exists()), "{directories:?}");
}

#[test]
fn the_prerequisite_check_prints_the_command_for_each_system() {
    let output = Command::new(root().join("infra/tests/prerequisites.sh")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Runs a Python script in a directory with these files. Returns whether it succeeded, and its output.
fn python(script: &str, files: &[(&str, &str)], arguments: &[&str]) -> (bool, String) {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(directory.path().join(name), text).unwrap();
    }
    let mut python = Command::new("python3");
    python.arg(root().join("infra/scripts").join(script)).args(arguments).current_dir(directory.path());
    let output = python.output().unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn the_aws_preflight_passes_its_tests() {
    let mut python = Command::new("python3");
    python.args(["-B", "-m", "unittest", "preflight.tests"]).current_dir(root().join("infra/scripts"));
    let output = python.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn fuzzing_fails_if_its_requests_were_refused_or_never_sent() {
    let reach = |responses| python("fuzz_reach.py", &[("responses", responses)], &["responses"]);
    assert!(reach("GET /a 200\nGET /b 401\nGET /b 422\n").0);
    let (passed, output) = reach("GET /a 200\nGET /b 401\nGET /b 403\n");
    assert!(!passed && output.contains("not reached: GET /b"), "{output}");
    assert!(!reach("").0);
}

#[test]
fn a_suite_that_did_not_run_or_failed_as_a_whole_counts_as_failed() {
    let report = r#"<testsuite><testcase name="a"/></testsuite>"#;
    let files = [("rust.xml", report), ("fuzz.xml", report)];
    for (arguments, passes, totals) in [
        (&["rust.xml", "fuzz.xml"][..], true, "2 passed, 0 failed"),
        (&["rust.xml", "fuzz.xml", "--failed", "fuzz"][..], false, "2 passed, 1 failed"),
        (&["rust.xml", "missing.xml"][..], false, "1 passed, 1 failed"),
    ] {
        let (passed, output) = python("test_report.py", &files, arguments);
        assert!(passed == passes && output.contains(totals), "{output}");
    }
}
