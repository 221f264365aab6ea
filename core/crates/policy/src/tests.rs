//! Policies evaluated by a real worker: this test program, started again.

use std::io::Write;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::*;

/// A test has no `main` of its own, and a worker begins with it: the loader calls this before.
#[used]
#[unsafe(link_section = ".init_array")]
static WORKER: extern "C" fn() = {
    extern "C" fn begin() {
        worker_main_if_asked();
    }
    begin
};

fn policy(name: &str, rego: &str) -> Policy {
    Policy::new(name, Severity::Block, rego)
}

fn evaluate_within(limits: &Limits, input: &str, facts: &Value, policies: &[Policy]) -> Evaluation {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(input.as_bytes()).unwrap();
    evaluate(&Request { input: file.path(), facts, policies }, limits)
}

fn evaluate_all(input: &Value, policies: &[Policy]) -> Evaluation {
    evaluate_within(&Limits::default(), &input.to_string(), &json!({}), policies)
}

/// What a finding says, with its place and weight.
fn said(evaluation: &Evaluation) -> Vec<String> {
    assert_eq!(evaluation.errors, []);
    let findings = evaluation.findings.iter();
    findings
        .map(|f| format!("{} {}.{} {:?}: {}", f.policy, f.package, f.rule, f.severity, f.message))
        .collect()
}

/// The reason of the only error, which is about this policy.
fn error_of(evaluation: &Evaluation, policy: &str) -> String {
    let [error] = &evaluation.errors[..] else { panic!("{evaluation:?}") };
    assert_eq!(error.policy.as_deref(), Some(policy), "{error:?}");
    error.reason.clone()
}

/// Computes for hours.
const LOOPS: &str = "package main
n := numbers.range(1, 3000)
deny contains \"x\" if { some a in n; some b in n; some c in n; a + b + c == 0 }";
const DENIES: &str = "package main\nimport rego.v1\ndeny contains \"no\" if input.bad";

#[test]
fn rules_are_found_in_every_package_and_both_syntaxes() {
    let policies = [
        policy("new", "package a.b\ndeny contains msg if { input.bad; msg := \"new\" }"),
        policy("imported", "package main\nimport rego.v1\nviolation_x contains \"imported\" if input.bad"),
        policy(
            "old",
            "package main\ndeny[msg] { input.bad; msg := \"old\" }\nwarn[msg] { msg := \"careful\" }",
        ),
        policy("list", "package main\ndeny := [\"one\", \"two\"] if input.bad"),
        Policy::new("light", Severity::Info, "package main\ndeny contains \"light\" if input.bad"),
    ];
    let found = evaluate_all(&json!({"bad": true}), &policies);
    assert_eq!(
        said(&found),
        [
            "new a.b.deny Block: new",
            "imported main.violation_x Block: imported",
            "old main.deny Block: old",
            "old main.warn Warn: careful",
            "list main.deny Block: one",
            "list main.deny Block: two",
            "light main.deny Info: light",
        ]
    );
    assert_eq!(found.rules_evaluated, 6);
    assert_eq!(said(&evaluate_all(&json!({}), &policies[..2])), [""; 0]);
}

#[test]
fn a_message_may_be_an_object_with_more() {
    let rego = r#"package main
        deny contains {"msg": "open", "resource": "aws_s3_bucket.a", "guideline": "https://wiki/1", "team": ["x"]}"#;
    let found = evaluate_all(&json!({}), &[policy("p", rego)]);
    assert_eq!(said(&found), ["p main.deny Block: open"]);
    let finding = &found.findings[0];
    assert_eq!(finding.resource.as_deref(), Some("aws_s3_bucket.a"));
    assert_eq!(finding.guideline.as_deref(), Some("https://wiki/1"));
    assert_eq!(Value::Object(finding.metadata.clone()), json!({"team": ["x"]}));
}

#[test]
fn facts_are_in_the_input() {
    let rego = "package main\ndeny contains input.plumbline.who";
    let found = evaluate_within(&Limits::default(), "{}", &json!({"who": "me"}), &[policy("p", rego)]);
    assert_eq!(said(&found), ["p main.deny Block: me"]);
}

#[test]
fn what_cannot_be_evaluated_is_an_error_and_leaves_the_others() {
    for (rego, reason) in [
        ("package main\ndeny contains \"x\" if {", "policy.rego:2:23: "),
        ("package main\nallow := true", "the policy has no rule named deny, violation or warn"),
        ("package main\ndeny := true", "main.deny returns no message"),
        ("package main\ndeny[\"x\"] if input.bad", "write `deny contains"),
        ("package main\ndeny contains 7", "must return a string or an object"),
        ("package main\ndeny contains {\"message\": \"x\"}", "with no string `msg`"),
        (
            "package main\ndeny contains \"x\" if input.bad == x\nx := 1 if input.bad\nx := 2 if input.bad",
            "policy.rego:",
        ),
        ("package main\ndeny contains \"x\" if deny[\"y\"]", "recursion"),
        (
            "package main\ndeny contains http.send({\"url\": \"http://127.0.0.1\"})",
            "policy.rego:2: http.send cannot be used",
        ),
        ("package main\ndeny contains opa.runtime().env.HOME", "opa.runtime cannot be used"),
        ("package main\ndeny contains \"x\" if time.now_ns() > 0", "time.now_ns cannot be used"),
        (
            "package main\ndeny contains \"x\" if { input.never; stratswith(\"x\", \"x\") }",
            "undefined function stratswith",
        ),
    ] {
        let found = evaluate_all(&json!({"bad": true}), &[policy("broken", rego), policy("good", DENIES)]);
        let error = error_of(&found, "broken");
        assert!(error.contains(reason), "{rego}: {error}");
        assert_eq!(found.findings.len(), 1, "{rego}");
    }
}

#[test]
fn what_cannot_be_taken_or_looked_through_is_undefined_as_in_opa() {
    let rego = "package main
        deny contains r.a if { some r in input.all; startswith(r.name, \"x\") }
        deny contains r.a if { some r in input.all; some tag in r.tags; tag == \"t\" }
        deny contains r.a if { r := input.all[_]; r.tags[_] == \"u\" }
        deny contains \"union\" if { some x in {1} | {2}; x == 2 }
        deny contains \"inner\" if { some x in [y | some y in input.none]; x }
        deny contains \"pair\" if { some k, v in {\"k\": 1}; k == \"k\"; v == 1 }";
    let all = json!([
        { "a": "1", "name": null, "tags": null },
        { "a": "2", "name": "xy" },
        { "a": "3", "name": 7, "tags": ["t"] },
        { "a": "4", "tags": { "k": "u" } },
    ]);
    let found = evaluate_all(&json!({ "all": all, "none": null }), &[policy("p", rego)]);
    let messages: Vec<_> = found.findings.iter().map(|finding| finding.message.as_str()).collect();
    assert_eq!((messages, found.errors), (vec!["2", "3", "4", "pair", "union"], Vec::new()));
}

#[test]
fn whatever_ends_the_worker_is_an_error_of_one_policy() {
    let limits = Limits { policy_seconds: 2, memory_bytes: 512 << 20, ..Limits::default() };
    let recursion = "package main\nf(x) := f(x + 1)\ndeny contains \"x\" if f(1)";
    let nested = format!("package main\ndeny contains {}", "[\n".repeat(15_000));
    let memory = "package main\ndeny contains \"x\" if count(numbers.range(1, 1000000000)) > 0";
    let output = "package main
        line := concat(\"\", [\"0123456789\" | some _ in numbers.range(1, 100)])
        text := concat(\"\", [line | some _ in numbers.range(1, 2000)])
        deny contains {\"msg\": \"m\", \"n\": n, \"text\": text} if some n in numbers.range(1, 10)";
    let policies = [
        policy("first", DENIES),
        policy("loops", LOOPS),
        policy("recursion", recursion),
        policy("nested", &nested),
        policy("memory", memory),
        policy("output", output),
        policy("last", DENIES),
    ];
    let found = evaluate_within(&limits, r#"{"bad": true}"#, &json!({}), &policies);
    let errors: Vec<_> =
        found.errors.iter().map(|e| (e.policy.as_deref().unwrap(), e.reason.as_str())).collect();
    assert_eq!(
        errors,
        [
            ("loops", "exceeded the CPU time limit of 2 s"),
            ("recursion", "stack overflow: infinite recursion or excessive nesting"),
            ("nested", "exceeded the CPU time limit of 2 s"),
            ("memory", "exceeded the memory limit of 512 MiB"),
            ("output", "exceeded the output size limit"),
        ]
    );
    let found: Vec<_> = found.findings.iter().map(|finding| finding.policy.as_str()).collect();
    assert_eq!(found, ["first", "last"]);
}

#[test]
fn all_policies_together_end_in_time() {
    let limits = Limits { seconds: 2, ..Limits::default() };
    let began = Instant::now();
    let found = evaluate_within(&limits, "{}", &json!({}), &[policy("loops", LOOPS), policy("late", DENIES)]);
    assert!(began.elapsed() < Duration::from_secs(10), "{:?}", began.elapsed());
    let reasons: Vec<_> = found.errors.iter().map(|error| error.reason.as_str()).collect();
    assert_eq!(
        reasons,
        [
            "interrupted: the total policy time limit was exceeded",
            "not evaluated: the total policy time limit was exceeded"
        ]
    );
}

#[test]
fn a_killed_worker_is_an_error_of_the_policy_it_was_at() {
    let policies = [policy("loops", LOOPS), policy("good", DENIES)];
    let evaluating = std::thread::spawn(move || evaluate_all(&json!({"bad": true}), &policies));
    // A worker that still reads its order is about no policy: wait until it computes.
    let worker = loop {
        if let Some(worker) = computing_worker() {
            break worker;
        }
        assert!(!evaluating.is_finished(), "no worker was seen");
        std::thread::yield_now();
    };
    nix::sys::signal::kill(worker, nix::sys::signal::Signal::SIGKILL).unwrap();
    let found = evaluating.join().unwrap();
    assert_eq!(error_of(&found, "loops"), "evaluation was terminated by SIGKILL");
    assert_eq!(found.findings.len(), 1);
}

/// A worker below this process that has computed for half a second, more than it needs to begin.
fn computing_worker() -> Option<nix::unistd::Pid> {
    let me = std::process::id().to_string();
    std::fs::read_dir("/proc").unwrap().flatten().find_map(|entry| {
        let pid: i32 = entry.file_name().to_str()?.parse().ok()?;
        let stat = std::fs::read_to_string(entry.path().join("stat")).ok()?;
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let ticks: u32 = fields[11].parse().ok()?;
        (fields[1] == me && ticks > 50).then(|| nix::unistd::Pid::from_raw(pid))
    })
}

#[test]
fn an_unusable_input_is_an_error_about_all() {
    for (input, reason) in [("", "the input is not JSON"), ("[]", "the input is not a JSON object")] {
        let found = evaluate_within(&Limits::default(), input, &json!({}), &[policy("p", DENIES)]);
        assert_eq!(found.errors[0].policy, None);
        assert!(found.errors[0].reason.starts_with(reason), "{:?}", found.errors);
    }
    let missing = Request { input: "/nowhere".as_ref(), facts: &json!({}), policies: &[policy("p", DENIES)] };
    assert!(evaluate(&missing, &Limits::default()).errors[0].reason.contains("No such file"));
    let none = evaluate_within(&Limits::default(), "{}", &json!({}), &[]);
    assert_eq!(none.errors[0].reason, "there are no policies to evaluate");
}

#[test]
fn a_worker_sees_no_environment_and_opens_nothing() {
    // What the interpreter itself could do, if it had a fault: nothing of it is built in.
    for call in ["opa.runtime()", "http.send({})", "net.lookup_ip_addr(\"localhost\")", "uuid.rfc4122(\"x\")"]
    {
        let rego = format!("package main\ndeny contains \"x\" if {call}");
        let found = evaluate_all(&json!({}), &[policy("p", &rego)]);
        assert!(error_of(&found, "p").contains("cannot be used"), "{call}");
    }
}

#[test]
fn one_hundred_and_fifty_policies_judge_a_plan_of_14_mb() {
    let plan = plan_of(14_000_000);
    let policies: Vec<Policy> = (0..150)
        .map(|number| {
            let rego = format!(
                "package p{number}\ndeny contains change.address if {{ some change in input.resource_changes; change.change.actions == [\"none\"] }}"
            );
            policy(&format!("p{number}"), &rego)
        })
        .collect();
    let limits = Limits { seconds: 600, policy_seconds: 120, ..Limits::default() };
    let found = evaluate_within(&limits, &plan, &json!({}), &policies);
    assert_eq!(found.errors, []);
    assert_eq!((found.findings.len(), found.rules_evaluated), (0, 150));
}

#[test]
fn every_test_of_the_bundled_policies_passes() {
    let mut tests = 0;
    for policy in bundled(Severity::Block) {
        let results = verify(&policy, &Limits::default()).unwrap();
        for result in &results {
            assert_eq!(result.outcome, TestOutcome::Passed, "{}: {:?}", policy.name, result.test);
        }
        tests += results.len();
    }
    assert!(tests > 40, "only {tests} tests");
}

#[test]
fn the_bundled_policies_judge_a_whole_plan() {
    for policy in bundled(Severity::Block) {
        let checked = check(&policy, &Limits::default()).unwrap();
        assert_eq!(checked.warnings, [""; 0], "{}", policy.name);
    }
    let facts = json!({"allow_destroy": false, "required_tags": ["Owner"]});
    let found = evaluate_within(&Limits::default(), &plan_of(1), &facts, &bundled(Severity::Block));
    assert_eq!(found.errors, []);
}

#[test]
fn unit_tests_pass_fail_or_end_in_an_error() {
    let tests = "package main_test\nimport data.main\n\
        test_yes if count(main.deny) == 1 with input as {\"bad\": true}\n\
        test_no if count(main.deny) == 1 with input as {}\n\
        test_false := false\n\
        test_error if { x := y; x == 1 }\ny := 1 if true\ny := 2 if true";
    let results = verify(&policy("p", DENIES).with_tests(tests), &Limits::default()).unwrap();
    let outcomes: Vec<_> =
        results.iter().map(|result| (result.test.name.as_str(), &result.outcome)).collect();
    assert!(matches!(outcomes[0], ("test_error", TestOutcome::Error(_))), "{outcomes:?}");
    assert_eq!(
        outcomes[1..],
        [
            ("test_false", &TestOutcome::Failed),
            ("test_no", &TestOutcome::Failed),
            ("test_yes", &TestOutcome::Passed)
        ]
    );
    let none = verify(&policy("p", DENIES), &Limits::default()).unwrap_err();
    assert!(none.contains("no unit tests"), "{none}");
}

#[test]
fn a_check_names_rules_and_what_is_odd() {
    let rego = "package main\ndeny contains \"x\" if input.resource_chnages[_].type == \"a\"\nexception contains [\"x\"]";
    let checked = check(&policy("p", rego), &Limits::default()).unwrap();
    assert_eq!(checked.rules.len(), 1);
    assert_eq!(checked.warnings.len(), 2);
    assert!(checked.warnings[0].contains("input.resource_chnages"), "{:?}", checked.warnings);
    let loops = policy("p", "package main\nf(x) := f(x)\ndeny contains \"x\" if f(1)");
    assert!(check(&loops, &Limits::default()).unwrap_err().contains("infinite recursion"));
}
