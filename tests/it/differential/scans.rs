//! However a value reaches a resource, a run reports what Checkov reports by hand when that value is a literal.
//!
//! As by hand, the source scan can also fail a check whose expression Checkov cannot evaluate.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use plumbline_core::delivery::gates::{GateMode, GateReport};
use plumbline_core::formats::protocol::{RunCommand, Variable};
use plumbline_test_support::executor::world::ExecutorFixture;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

const CASES: usize = 36;
const SECRET: &str = "hunter2-hunter2";
/// In every module. OpenTofu needs the host to find the provider in the mirror.
const HEADER: &str = r#"terraform {
  required_providers { aws = { source = "registry.terraform.io/hashicorp/aws" } }
}
variable "password" {}
"#;
/// The same by hand and in the run. In a plan, the topic seems to have no key and the bucket no versioning.
const COMMON: &str = r#"provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "test"
  secret_key                  = "test"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints {
    ec2  = "http://127.0.0.1:9"
    iam  = "http://127.0.0.1:9"
    kms  = "http://127.0.0.1:9"
    logs = "http://127.0.0.1:9"
    s3   = "http://127.0.0.1:9"
    sns  = "http://127.0.0.1:9"
    sts  = "http://127.0.0.1:9"
  }
}
locals {
  key    = aws_kms_key.key.arn
  bucket = aws_s3_bucket.bucket.id
}
resource "aws_kms_key" "key" {}
resource "aws_sns_topic" "topic" { kms_master_key_id = local.key }
resource "aws_s3_bucket" "bucket" {}
resource "aws_s3_bucket_versioning" "versioning" {
  bucket = local.bucket
  versioning_configuration { status = "Enabled" }
}
data "aws_iam_policy_document" "document" {
  statement {
    actions   = ["s3:PutObject"]
    resources = ["*"]
  }
}
resource "aws_iam_policy" "unknown" { policy = aws_kms_key.key.policy }
resource "aws_s3_bucket_policy" "unknown" {
  bucket = local.bucket
  policy = aws_kms_key.key.policy
}
"#;

/// A resource type with an attribute that one check reads.
struct Check {
    rule: &'static str,
    resource_type: &'static str,
    /// The other arguments, as JSON.
    others: &'static str,
    attribute: &'static str,
    value_type: &'static str,
    failing: &'static str,
    passing: &'static str,
}

const CHECKS: [Check; 3] = [
    Check {
        rule: "CKV_AWS_24",
        resource_type: "aws_security_group_rule",
        others: r#"{"type": "ingress", "from_port": 22, "to_port": 22, "protocol": "tcp", "security_group_id": "sg-1"}"#,
        attribute: "cidr_blocks",
        value_type: "list(string)",
        failing: r#"["0.0.0.0/0"]"#,
        passing: r#"["10.0.0.0/8"]"#,
    },
    Check {
        rule: "CKV_AWS_3",
        resource_type: "aws_ebs_volume",
        others: r#"{"availability_zone": "eu-west-1a", "size": 1}"#,
        attribute: "encrypted",
        value_type: "bool",
        failing: "false",
        passing: "true",
    },
    Check {
        rule: "CKV_AWS_338",
        resource_type: "aws_cloudwatch_log_group",
        others: r#"{"kms_key_id": "${var.password}"}"#,
        attribute: "retention_in_days",
        value_type: "number",
        failing: "7",
        passing: "365",
    },
];

/// The resource name, the rule, and whether a comment skips it.
type Reported = (String, String, bool);

struct Configuration {
    random: StdRng,
    is_tofu: bool,
    files: BTreeMap<String, String>,
    variables: Vec<Variable>,
    environment: Vec<Variable>,
    /// The same resources in one file, with literal values.
    literal: String,
    /// The choices made for each resource.
    choices: Vec<Vec<&'static str>>,
}

impl Configuration {
    fn generate(seed: u64) -> Self {
        let main = format!("{HEADER}{COMMON}");
        let mut generated = Self {
            random: StdRng::seed_from_u64(seed),
            is_tofu: seed % 2 == 1,
            files: BTreeMap::from([("main.tf".into(), main.clone()), ("prod.tfvars".into(), String::new())]),
            variables: Vec::new(),
            environment: Vec::new(),
            literal: main,
            choices: Vec::new(),
        };
        for number in 0..CASES {
            generated.add_case(&format!("r{number}"), &CHECKS[number % CHECKS.len()]);
        }
        generated
    }

    fn choose(&mut self, options: &[&'static str]) -> &'static str {
        let choice = *options.choose(&mut self.random).unwrap();
        self.choices.last_mut().unwrap().push(choice);
        choice
    }

    fn append(&mut self, file: &str, text: &str) {
        self.files.entry(file.to_owned()).or_default().extend([text, "\n"]);
    }

    fn add_case(&mut self, name: &str, check: &Check) {
        self.choices.push(Vec::new());
        let value = if self.random.random_bool(0.75) { check.failing } else { check.passing };
        let (mut directory, mut expression) = (String::new(), self.origin(name, check, value));
        for step in 0..self.random.random_range(0..4) {
            expression = self.pass_on(&format!("{name}_{step}"), &mut directory, &expression);
        }
        // The source scan also lists a skipped check that would pass.
        let skip = (self.random.random_bool(0.2) && value == check.failing).then_some(check.rule);
        let header = ["resource", check.resource_type, name];
        let mut body: Value = serde_json::from_str(check.others).unwrap();
        body[check.attribute] = serde_json::from_str(value).unwrap();
        self.literal += &native(&header, &body, skip);
        self.assign(&mut body, check.attribute, &expression);
        self.add_block(&directory, &header, body, skip);
    }

    /// Puts a value into the root module, and returns the expression that reads it.
    fn origin(&mut self, name: &str, check: &Check, value: &str) -> String {
        let variable = |key, is_hcl| Variable {
            key,
            value: value.into(),
            is_secret: false,
            is_hcl,
            warn_if_unused: false,
        };
        let mut default = check.passing;
        match self.choose(&[
            "literal",
            "file",
            "default",
            "stored",
            "secret",
            "TF_VAR_",
            "terraform.tfvars",
            "prod.tfvars",
        ]) {
            "literal" => return value.to_owned(),
            "file" => {
                self.append(&format!("{name}.txt"), value);
                return format!("jsondecode(file(\"${{path.module}}/{name}.txt\"))");
            }
            "default" => default = value,
            "stored" => self.variables.push(variable(name.to_owned(), true)),
            "secret" => self.variables.push(Variable { is_secret: true, ..variable(name.to_owned(), true) }),
            "TF_VAR_" => self.environment.push(variable(format!("TF_VAR_{name}"), false)),
            file => self.append(file, &format!("{name} = {value}")),
        }
        let value_type = check.value_type;
        self.append(
            "main.tf",
            &format!("variable \"{name}\" {{\n type = {value_type}\n default = {default}\n}}"),
        );
        format!("var.{name}")
    }

    /// Passes a value on, possibly into another directory, and returns the expression that reads it there.
    fn pass_on(&mut self, name: &str, directory: &mut String, expression: &str) -> String {
        let way = self.choose(&["local", "local with secret", "function", "module", "module", "output"]);
        let (local, suffix) = match way {
            "local" => (expression.to_owned(), ""),
            "local with secret" => (format!("{{ it = {expression}, password = var.password }}"), ".it"),
            "function" => (format!("one([for it in [{expression}] : it])"), ""),
            _ => {
                let module = format!("{HEADER}variable \"it\" {{}}\noutput \"it\" {{ value = var.it }}");
                self.append(&format!("{directory}{name}/main.tf"), &module);
                let password = self.choose(&["${var.password}", "not secret"]);
                let mut body = json!({ "source": format!("./{name}"), "password": password });
                let key = self.assign(&mut body, "it", expression);
                self.add_block(directory, &["module", name], body, None);
                if way == "output" {
                    return format!("module.{name}{key}.it");
                }
                directory.extend([name, "/"]);
                return "var.it".into();
            }
        };
        self.append(&format!("{directory}main.tf"), &format!("locals {{\n {name} = {local}\n}}"));
        format!("local.{name}{suffix}")
    }

    /// Sets an argument of a block with one instance, and returns the key of that instance.
    fn assign(&mut self, body: &mut Value, argument: &str, expression: &str) -> &'static str {
        body[argument] = format!("${{{expression}}}").into();
        match self.choose(&["single", "single", "count", "for_each"]) {
            "count" => {
                body["count"] = 1.into();
                "[0]"
            }
            "for_each" => {
                body["for_each"] = format!("${{{{ a = {expression} }}}}").into();
                body[argument] = "${each.value}".into();
                "[\"a\"]"
            }
            _ => "",
        }
    }

    fn add_block(&mut self, directory: &str, header: &[&str], mut body: Value, skip: Option<&str>) {
        let extensions = ["tf", "tf", "tf", "tf.json", "tofu", "tofu.json"];
        let extension = self.choose(if self.is_tofu { &extensions[..] } else { &extensions[..4] });
        let name = header.last().unwrap();
        if extension == "tofu" {
            self.append(&format!("{directory}{name}.tf"), "resource \"aws_sns_topic\" \"replaced\" {}");
        }
        let text = if extension.ends_with("json") {
            if let Some(rule) = skip {
                body["//"] = json!({ "checkov": { "skip": [{ "id": rule, "comment": "reviewed" }] } });
            }
            header.iter().rev().fold(body, |inner, label| json!({ *label: inner })).to_string()
        } else {
            native(header, &body, skip)
        };
        self.append(&format!("{directory}{name}.{extension}"), &text);
    }
}

/// Writes a block that is given in the JSON syntax in the native syntax.
fn native(header: &[&str], body: &Value, skip: Option<&str>) -> String {
    let mut lines = vec![format!("{} \"{}\" {{", header[0], header[1..].join("\" \""))];
    lines.extend(skip.map(|rule| format!("  #checkov:skip={rule}:reviewed")));
    for (name, value) in body.as_object().unwrap() {
        let expression = value.as_str().and_then(|text| text.strip_prefix("${")?.strip_suffix('}'));
        lines.push(format!("  {name} = {}", expression.map_or_else(|| value.to_string(), str::to_owned)));
    }
    lines.join("\n") + "\n}\n"
}

fn reported(address: &str, rule: &str, is_skipped: bool) -> Reported {
    let name = address.rsplit('.').next().unwrap().split('[').next().unwrap();
    (name.to_owned(), rule.to_owned(), is_skipped)
}

fn by_hand(checkov: &str, code: &str) -> Vec<Reported> {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("main.tf"), code).unwrap();
    let output = Command::new(checkov)
        .args(["--directory=.", "--framework=terraform", "--output=json", "--skip-download"])
        .env("CKV_SKIP_PACKAGE_UPDATE_CHECK", "true")
        .env("HOME", directory.path())
        .current_dir(directory.path())
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let mut found = Vec::new();
    for (list, is_skipped) in [("failed_checks", false), ("skipped_checks", true)] {
        for check in report["results"][list].as_array().unwrap() {
            found.push(reported(
                check["resource"].as_str().unwrap(),
                check["check_id"].as_str().unwrap(),
                is_skipped,
            ));
        }
    }
    found
}

async fn in_a_run(configuration: &Configuration, programs: [&str; 2], mirror: &str) -> Vec<Reported> {
    let files = Vec::from_iter(configuration.files.iter().map(|(name, text)| (name.as_str(), text.as_str())));
    let mut world = ExecutorFixture::with(&files);
    let tools = programs.map(|program| Path::new(program).parent().unwrap().display().to_string());
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.join(":")));
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.into()));
    let bundle = &mut world.bundle;
    // An enforced scan would stop before the plan.
    (bundle.command, bundle.gates.modes.scan) = (RunCommand::Plan, GateMode::Warn);
    bundle.lease.wall_clock_seconds = 400;
    bundle.tool.name = if configuration.is_tofu { "tofu" } else { "terraform" }.into();
    bundle.terraform.var_files = vec!["prod.tfvars".into()];
    bundle.variables.clone_from(&configuration.variables);
    bundle.environment_variables.clone_from(&configuration.environment);
    world.secret("password", SECRET);

    // On a busy machine, the provider and two scans take longer than `run` waits.
    let mut running = world.start().await;
    let fake = running.fake.clone();
    tokio::task::spawn_blocking(move || {
        running.child.wait().unwrap();
        drop(running);
    })
    .await
    .unwrap();

    let results = fake.told().artifacts.get("gate_results").cloned();
    let results = results.unwrap_or_else(|| panic!("the run failed: {}", fake.all_logs()));
    let scan = serde_json::from_slice::<Vec<GateReport>>(&results).unwrap().remove(0);
    assert_eq!(scan.result.reason, None);
    let found = scan.findings.iter().map(|finding| {
        let place = finding.place.as_deref().unwrap_or_default();
        let code = configuration.files.get(place.split(':').next().unwrap());
        let one = reported(
            finding.resource.as_deref().unwrap_or(&place.replace('.', "_")),
            &finding.rule,
            finding.waived.is_some(),
        );
        assert!(
            code.is_some_and(|code| finding.resource.is_none() || code.contains(&one.0)),
            "wrong file: {finding:?}"
        );
        one
    });
    found.collect()
}

#[tokio::test]
async fn findings_equal_checkovs_own() {
    let settings = ["PLUMBLINE_TEST_CHECKOV", "PLUMBLINE_TEST_TOFU", "PLUMBLINE_TEST_AWS_PROVIDER"];
    let [Ok(checkov), Ok(tofu), Ok(mirror)] = settings.map(std::env::var) else {
        return eprintln!("SKIP: one of {settings:?} is not set; `make test-all` sets them");
    };
    for seed in (plumbline_test_support::soak::seed(1)..)
        .take(plumbline_test_support::soak::operations().unwrap_or(1))
    {
        let configuration = Configuration::generate(seed);
        let mut counts = BTreeMap::<Reported, (usize, usize)>::new();
        for finding in in_a_run(&configuration, [&checkov, &tofu], &mirror).await {
            counts.entry(finding).or_default().0 += 1;
        }
        for finding in by_hand(&checkov, &configuration.literal) {
            counts.entry(finding).or_default().1 += 1;
        }
        counts.retain(|_, (run, hand)| run != hand);
        let differences = Vec::from_iter(counts.iter().filter_map(|(finding, (run, hand))| {
            let choices = finding.0[1..].parse::<usize>().ok().map(|number| &configuration.choices[number]);
            let is_unevaluated =
                choices.is_some_and(|all| all.iter().any(|one| ["function", "file"].contains(one)));
            let is_listed = is_unevaluated
                && (*run, *hand) == (1, 0)
                && CHECKS.iter().any(|check| check.rule == finding.1);
            (!is_listed).then(|| format!("{finding:?}: {run} in the run, {hand} by hand; {choices:?}"))
        }));
        assert!(differences.is_empty(), "seed {seed}:\n{}", differences.join("\n"));
    }
}
