//! The fixtures and samples are the output of Terraform 1.5 and 1.11, OpenTofu 1.11, and Helm 3 and 4.

use std::sync::Arc;

use nix::sys::signal::Signal;
use plumbline_formats::notices::{Notice, Notices};
use plumbline_formats::protocol::Variable;
use plumbline_formats::releases::{ChartSource, Patience, ReleaseName, ReleaseSettings};
use serde_json::json;

use super::terraform::{Diagnostic, Diagnostics, Workspace};
use super::{Directories, helm};
use crate::child::Ended;
use crate::log_redaction::Secrets;
use crate::logs::Log;

const SECRET: &str = "correct  horse  battery staple";

fn exited(code: i32) -> Ended {
    Ended {
        code: Some(code),
        signal: None,
        cause: None,
        stop: None,
        was_killed: false,
        leftovers: Vec::new(),
        last_words: String::new(),
    }
}

/// The notices of a command in `stacks/web`, and how its end is described.
fn collect(command: &str, mut ended: Ended, feed: impl Fn(&Diagnostics<'_>)) -> (Notices, String) {
    let directory = tempfile::tempdir().unwrap();
    let secrets = Arc::new(Secrets::new([SECRET]));
    let log = Log::kept(&directory.path().join("log"), 1 << 20, Arc::clone(&secrets)).unwrap();
    let variables = [("zones", false), ("size", false), ("m", true)].map(|(key, is_hcl)| Variable {
        key: key.into(),
        value: String::new(),
        is_secret: false,
        is_hcl,
        warn_if_unused: true,
    });
    let directories = Directories { repository: "/tmp/repo".into(), generated: "/tmp/run/given".into() };
    let workspace = Workspace {
        directories,
        working_dir: "stacks/web",
        variables: &variables,
        programs: &Default::default(),
    };
    let diagnostics = Diagnostics::of(workspace, &secrets, &log, command);
    feed(&diagnostics);
    diagnostics.conclude(&mut ended);
    (log.notices(), ended.describe())
}

fn read(command: &str, code: i32, output: &str) -> (Vec<Notice>, String) {
    let feed =
        |diagnostics: &Diagnostics<'_>| output.as_bytes().chunks(7).for_each(|part| diagnostics.read(part));
    let (list, description) = collect(command, Ended { last_words: output.into(), ..exited(code) }, feed);
    (list.notices, description)
}

fn headlines(notices: &[Notice]) -> Vec<String> {
    notices.iter().map(Notice::headline).collect()
}

fn detail(notice: &Notice) -> &str {
    notice.detail.as_deref().unwrap_or_default()
}

#[test]
fn a_warning_ends_where_the_refresh_begins() {
    let output =
        "\nWarning: Deprecated\n\nUse another.\ndata.a.b: Reading...\na.b: Refreshing state... [id=1]\n";
    assert_eq!(detail(&read("plan", 0, output).0[0]), "Use another.");
}

#[test]
fn the_first_error_is_the_cause_and_files_are_relative_to_the_repository() {
    for (output, cause) in [
        (
            include_str!("fixtures/terraform-syntax.txt"),
            "Invalid multi-line string (stacks/web/main.tf:2, terraform_data.a)",
        ),
        (
            include_str!("fixtures/terraform-child-module.txt"),
            "Invalid function argument (stacks/modm/main.tf:1)",
        ),
        ("\nError: Cycle: local.b, local.a\n\n", "Cycle: local.b, local.a"),
        (
            "\nError: No\n\n  with a.b[\"x, y\"],\n  on .terraform/modules/m/a line b.tf line 7, in x:\n",
            "No (.terraform/modules/m/a line b.tf:7, a.b[\"x, y\"])",
        ),
        (
            "\u{1b}[31m╷\u{1b}[0m\n\u{1b}[31m│\u{1b}[0m \u{1b}[1mError: \u{1b}[0mNo /tmp/repo/x\n│ \n│ Why\n╵\nrest\n",
            "No x",
        ),
        ("x\n\nfatal error: runtime: out of memory\n\ngoroutine 1\n", "fatal error: runtime: out of memory"),
    ] {
        assert_eq!(read("init", 1, output).1, format!("failed: {cause}"));
    }
    let (notices, _) = read("init", 1, include_str!("fixtures/terraform-missing-module.txt"));
    assert_eq!(notices[1].headline(), "Unreadable module directory (stacks/web/main.tf:1)");
    let parent = include_str!("fixtures/terraform-missing-module.txt").replace("nope", "../../modules");
    assert!(read("init", 1, &parent).0[0].remedy.as_ref().unwrap().contains("--dir"));
}

#[test]
fn a_missing_variable_names_the_command_that_sets_it() {
    let (notices, _) = read("plan", 1, include_str!("fixtures/terraform-missing-variable.txt"));
    assert_eq!(headlines(&notices), ["No value for required variable (stacks/web/main.tf:1, var.region)"]);
    assert!(
        notices[0]
            .remedy
            .as_ref()
            .unwrap()
            .contains("`plumb var set region VALUE --workspace WORKSPACE`. Add `--hcl`")
    );
    assert!(detail(&notices[0]).contains("no default value") && !detail(&notices[0]).contains("-var"));
}

#[test]
fn a_missing_secret_is_set_from_standard_input() {
    let output = include_str!("fixtures/terraform-missing-variable.txt").replace("region", "db_password");
    let (notices, _) = read("plan", 1, &output);
    let remedy = notices[0].remedy.as_ref().unwrap();
    assert!(
        remedy.contains("`plumb var set db_password --secret --value-stdin --workspace WORKSPACE`"),
        "{remedy}"
    );
}

#[test]
fn a_wrong_value_names_the_workspace_variable_and_not_the_generated_file() {
    for output in [
        include_str!("fixtures/terraform-1.11-values.txt"),
        include_str!("fixtures/terraform-1.5-values.txt"),
        include_str!("fixtures/tofu-values.txt"),
    ] {
        let (notices, _) = read("plan", 1, output);
        assert!(!json!(notices).to_string().contains("tfvars"), "{notices:?}");
        for (name, command) in [("zones", "zones --hcl"), ("size", "size VALUE"), ("m", "m VALUE")] {
            let notice = notices.iter().find(|notice| notice.address == Some(format!("var.{name}"))).unwrap();
            assert_eq!(notice.file.as_deref(), Some("stacks/web/main.tf"));
            assert!(
                notice.remedy.as_ref().unwrap().contains(&format!("plumb var set {command} ")),
                "{notice:?}"
            );
        }
    }
}

#[test]
fn failed_checks_are_warnings_and_values_in_a_plan_are_not() {
    let (notices, _) = read("plan", 2, include_str!("fixtures/tofu-checks.txt"));
    let found: Vec<_> = notices.iter().map(|one| (&*one.code, one.address.as_deref().unwrap())).collect();
    assert_eq!(found, ["check.one", "check.two", "check.three"].map(|address| ("check_failed", address)));
    assert!(detail(&notices[0]).starts_with("Production needs at least two zones.\n\n"));
    assert_eq!(read("plan", 2, include_str!("fixtures/terraform-target.txt")).0, []);
    assert_eq!(read("plan", 0, "a.b: Refreshing state... [id=x\n\nError: in an ID]\n").0, []);
}

#[test]
fn a_warning_ends_before_other_output_and_counts_similar_ones() {
    let output = "\nWarning: Old\n\nUse\n2026-01-02T03:04:05.678Z [DEBUG] x\nnew.\n\n(and 3 more similar warnings \
                  elsewhere)\n\nTerraform has been successfully initialized!\n";
    let expected = Notice { count: 4, ..Notice::warning("terraform_warning", "Old").detail("Use new.") };
    assert_eq!(read("init", 0, output).0, [expected]);
    let direct = "\nWarning: Old\n\nUse new.\nTerraform has been successfully initialized!\n";
    assert_eq!(detail(&read("init", 0, direct).0[0]), "Use new.");
    let located = "\nWarning: Old\n\n  on main.tf line 1:\n";
    assert_eq!([read("init", 0, located).0.len(), read("plan", 0, located).0.len()], [0, 1]);
}

#[test]
fn a_secret_is_redacted_although_it_is_wrapped_or_at_a_limit() {
    let wrapped = SECRET.replace("  ", "\n");
    for padding in [1, 3_980, (16 << 10) - 10] {
        let padding = "x".repeat(padding);
        let output = format!("\nError: {padding} {SECRET}\n\n{padding} {wrapped}\n");
        let shown = format!("{:?}", read("plan", 1, &output));
        assert!(!shown.contains("correct") && !shown.contains("staple"), "{shown}");
    }
}

#[test]
fn a_flood_of_diagnostics_gives_a_short_list_that_counts_them() {
    let (list, _) = collect("plan", exited(1), |diagnostics| {
        for at in 1..=10_000 {
            let output = format!("\nWarning: Old\n\n  on main.tf line {at}:\n\nError: No {at}\n");
            diagnostics.read(output.as_bytes());
        }
    });
    assert!(list.notices.len() <= 20 && list.notices[0].summary == "No 1");
    assert_eq!(list.notices.iter().map(|notice| notice.count).sum::<u32>() + list.notices_omitted, 20_000);
}

#[test]
fn output_without_an_error_falls_back_to_its_end() {
    let output: String = (0..2_000).map(|at| format!("line {at} {SECRET}\n")).collect();
    let (notices, description) = read("plan", 1, &output);
    assert_eq!(description, "ended with exit code 1");
    assert_eq!(headlines(&notices), ["terraform plan ended with exit code 1"]);
    assert!(detail(&notices[0]).starts_with("line 1980 ") && detail(&notices[0]).ends_with("1999 (secret)"));
}

#[test]
fn a_state_error_without_a_heading_is_the_cause() {
    let wrong_key =
        "Initializing the backend...\nError refreshing state: decryption failed for all provided methods\n";
    let (notices, description) = read("init", 1, wrong_key);
    assert_eq!(description, "failed: the state or plan cannot be decrypted with this passphrase or key");
    assert!(notices[0].remedy.is_some());
    let (_, description) = read("state", 1, "\u{1b}[31mFailed to refresh state: denied\u{1b}[0m\n");
    assert_eq!(description, "failed: Failed to refresh state: denied");
}

#[test]
fn a_killed_tool_or_provider_is_reported_with_memory_as_the_likely_cause() {
    let killed = |signal| Ended { code: None, signal: Some(signal), ..exited(0) };
    let (list, description) = collect("apply", killed(Signal::SIGKILL), |_| {});
    assert!(description.starts_with("was killed by SIGKILL") && description.contains("memory"));
    assert!(list.notices[0].code == "tool_killed" && list.notices[0].remedy.is_some());
    assert_eq!(collect("apply", killed(Signal::SIGTERM), |_| {}).1, "was killed by SIGTERM");

    let lost = "\nError: Plugin did not respond\n\nThe plugin encountered an error.\n";
    assert!(read("plan", 1, lost).1.contains("memory"));
    let crashed =
        format!("{lost}\nStack trace from the x plugin:\n\npanic: nil map\n\nError: The x plugin crashed!\n");
    let (notices, description) = read("plan", 1, &crashed);
    assert!(
        description == "failed: Plugin did not respond" && detail(&notices[0]).contains("panic: nil map")
    );
}

#[test]
fn a_json_diagnostic_has_its_code_and_values() {
    let diagnostic = json!({
        "severity": "error", "summary": "Resource precondition failed", "detail": format!("Not {SECRET}."),
        "range": { "filename": "main.tf", "start": { "line": 42 } },
        "snippet": {
            "context": "resource \"terraform_data\" \"pre\"", "code": "  condition = var.n > 1",
            "values": [{ "traversal": "var.n", "statement": "is 1" }],
        },
    });
    let (list, description) = collect("apply", exited(1), |all| all.add(Diagnostic::from_json(&diagnostic)));
    assert_eq!(
        description,
        "failed: Resource precondition failed (stacks/web/main.tf:42, terraform_data.pre)"
    );
    assert_eq!(detail(&list.notices[0]), "Not (secret).\n\n  condition = var.n > 1\n    │ var.n is 1");
}

fn with_chart(test: impl Fn(&helm::Sources<'_>)) {
    let repository = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(repository.path().join("chart/templates")).unwrap();
    for file in ["values.yaml", "templates/cm.yaml", "templates/_h.tpl"] {
        std::fs::write(repository.path().join("chart").join(file), "").unwrap();
    }
    let settings = ReleaseSettings {
        release: ReleaseName { namespace: "shop".into(), name: "web".into() },
        chart: ChartSource::Directory("chart".into()),
        version: None,
        values: vec!["prod.yaml".into()],
        patience: Patience { timeout_seconds: 1, wait: true },
    };
    let directories = Directories { repository: repository.path().into(), generated: "/tmp/given".into() };
    test(&helm::Sources { directories, settings: Some(&settings) });
}

#[test]
fn helm_errors_name_the_file_in_the_repository() {
    let nested = "nil pointer evaluating interface {}.y, at .Values.x.y (chart/templates/_h.tpl:2)";
    let samples = [
        (
            "template: web/templates/cm.yaml:6:8: executing \"web/templates/cm.yaml\" at <include \"h\" .>: error \
             calling include: template: web/templates/_h.tpl:2:26: executing \"h\" at <.Values.x.y>: nil pointer \
             evaluating interface {}.y\n\nUse --debug flag to render out invalid YAML",
            nested,
        ),
        (
            "web/templates/cm.yaml:6:8\n  executing \"web/templates/cm.yaml\" at <include \"h\" .>:\n    error calling \
             include:\nweb/templates/_h.tpl:2:26\n  executing \"h\" at <.Values.x.y>:\n    nil pointer evaluating \
             interface {}.y",
            nested,
        ),
        (
            "parse error at (web/templates/cm.yaml:6): function \"nope\" not defined",
            "function \"nope\" not defined (chart/templates/cm.yaml:6)",
        ),
        (
            "UPGRADE FAILED: execution error at (web/charts/db/templates/a.yaml:6:8): image is required",
            "image is required (web/charts/db/templates/a.yaml:6)",
        ),
        (
            "YAML parse error on web/templates/cm.yaml: error converting YAML to JSON: yaml: line 6: no key",
            "the rendered template is invalid YAML at its line 6: no key (chart/templates/cm.yaml)",
        ),
        (
            "failed to parse /tmp/given/package/values-00.yaml: error converting YAML to JSON: yaml: line 2: no key",
            "invalid YAML: no key (prod.yaml:2)",
        ),
        (
            "cannot load values.yaml: cannot unmarshal yaml document: error converting YAML to JSON: yaml: no key",
            "invalid YAML: no key (chart/values.yaml)",
        ),
        (
            "values don't meet the specifications of the schema(s) in the following chart(s):\nweb:\n- at '/a': got \
             number, want string\n",
            "the values do not match the chart's values.schema.json",
        ),
        (
            "1 error occurred:\n\t* Service \"web\" is invalid\n",
            "1 error occurred: * Service \"web\" is invalid",
        ),
    ];
    with_chart(|sources| {
        for (message, headline) in samples {
            let mut ended = exited(1);
            let notice = helm::error(sources, "helm upgrade", &mut ended, &format!("x\nError: {message}\n"));
            assert_eq!(ended.describe(), format!("failed: {headline}"));
            assert!(!detail(&notice).contains("/tmp/") && !detail(&notice).contains("--debug"), "{notice:?}");
        }
        let notice = helm::error(sources, "helm pull", &mut exited(2), "something else\n");
        assert_eq!(
            (&*notice.summary, detail(&notice)),
            ("helm pull ended with exit code 2", "something else")
        );
    });
}

#[test]
fn helm_warnings_are_read_in_every_format() {
    let output = "WARNING: Kubernetes configuration file is group-readable. This is insecure.\n\
                  WARNING: This chart is deprecated\n\
                  level=WARN msg=\"this chart is deprecated\"\n\
                  coalesce.go:298: warning: cannot overwrite table with non table for web.a (map[b:1])\n\
                  I0102 03:04:05.678 1 warnings.go:110] \"Warning: unknown field \\\"spec.x\\\"\"\n\
                  Error: no\nwarning: part of the error\n";
    with_chart(|sources| {
        let expected = [
            "This chart is deprecated",
            "this chart is deprecated",
            "cannot overwrite table with non table for web.a",
            "unknown field \"spec.x\"",
        ];
        assert_eq!(headlines(&Vec::from_iter(helm::warnings(sources, output))), expected);
    });
}

#[test]
fn the_end_of_a_log_shows_no_part_of_a_wrapped_secret() {
    // The last 4 KiB begin inside the secret, and stripping the paths makes all of them fit the notice.
    let output = format!("correct\nhorse\nbattery\nstaple\n{}\n", "/tmp/repo/".repeat(408));
    let (notices, _) = read("plan", 1, &output);
    assert_eq!(detail(&notices[0]), "(secret)");
}

#[test]
fn withheld_shared_outputs_are_explained() {
    let (notices, description) = read("plan", 1, "\nError: Unexpected HTTP response code 409\n\n");
    assert!(description.contains("sensitive outputs after this run started"), "{description}");
    assert!(notices[0].remedy.as_ref().unwrap().starts_with("Start a new run"));

    let (own, _) = read("plan", 1, "\nError: error loading state: Unexpected HTTP response code 409\n\n");
    assert_eq!(own[0].code, "terraform_error");
}
