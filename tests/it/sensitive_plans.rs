//! Seeded property tests: no choice of names, nesting and marks puts a sensitive value in a plan view or a finding.

use plumbline_core::formats::plans::{EffectBuilder, Known, SensitiveValues, read_plan};
use plumbline_policy::{Limits, Request, Severity, bundled, evaluate};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Map, Value, json};

const PLANS: usize = 60;
const RESOURCES: usize = 90;
const DEPTH_MAX: u32 = 3;

/// Every generated secret contains one of these, and no name does.
const TEXT_MARKER: &str = "zq9";
const NUMBER_MARKER: &str = "77700000";

const FORMAT_KEYS: &str = "actions address after after_sensitive after_unknown before before_sensitive change checks \
    child_modules config_sensitive config_values configuration constant_value default expression expressions \
    format_version importing message mode module module_calls output_changes outputs planned_values prior_state \
    provider_config references replace_paths resource_changes resources root_module sensitive sensitive_values type \
    value values variables";
const NAME_CHARACTERS: &str = "ab_-0./~ \"\\\n{}[]:,<é密🙂";

struct Generator {
    rng: StdRng,
    format_keys: Vec<&'static str>,
}

impl Generator {
    fn new() -> Self {
        Self {
            rng: StdRng::seed_from_u64(plumbline_test_support::soak::seed(1)),
            format_keys: FORMAT_KEYS.split(' ').collect(),
        }
    }

    fn text(&mut self) -> String {
        let characters: Vec<char> = NAME_CHARACTERS.chars().collect();
        let length = self.rng.random_range(0..6);
        (0..length).map(|_| *characters.choose(&mut self.rng).unwrap()).collect()
    }

    fn name(&mut self) -> String {
        if self.rng.random_bool(0.7) {
            (*self.format_keys.choose(&mut self.rng).unwrap()).to_owned()
        } else {
            self.text()
        }
    }

    /// Long enough to be recognised where it is copied without a mark.
    fn secret_text(&mut self) -> String {
        format!("{TEXT_MARKER}{}-{}", self.text(), self.rng.random_range(100..100_000))
    }

    /// A value that is sensitive as a whole, including its keys.
    fn secret(&mut self, depth: u32) -> Value {
        match self.rng.random_range(0..if depth == 0 { 3 } else { 6 }) {
            0 => json!(self.secret_text()),
            1 => json!(format!("{TEXT_MARKER}{}", self.rng.random_range(0..100))),
            2 => format!("{NUMBER_MARKER}{}", self.rng.random_range(0..1_000)).parse().unwrap(),
            3 => json!([self.secret(depth - 1), self.secret(depth - 1)]),
            4 => json!({ self.name(): self.secret(depth - 1) }),
            _ => json!({ self.secret_text(): self.secret(depth - 1) }),
        }
    }

    /// A value and its marks.
    fn marked(&mut self, depth: u32) -> (Value, Value) {
        match self.rng.random_range(0..if depth == 0 { 2 } else { 4 }) {
            0 => (json!(self.name()), json!(false)),
            1 => (self.secret(depth), json!(true)),
            2 => self.attributes(depth - 1),
            _ => {
                let length = self.rng.random_range(0..3);
                let (values, marks): (Vec<_>, Vec<_>) = (0..length).map(|_| self.marked(depth - 1)).unzip();
                (values.into(), marks.into())
            }
        }
    }

    fn attributes(&mut self, depth: u32) -> (Value, Value) {
        let (mut values, mut marks) = (json!({}), json!({}));
        for _ in 0..self.rng.random_range(1..4) {
            let name = self.name();
            (values[&name], marks[&name]) = self.marked(depth);
        }
        (values, marks)
    }

    fn resource_change(&mut self) -> Value {
        let [(before, before_marks), (after, after_marks)] =
            [DEPTH_MAX; 2].map(|depth| self.attributes(depth));
        json!({ "address": format!("thing.a[{}]", json!(self.name())), "mode": "managed", "type": "thing", "change": {
            "actions": ["update"], "before": before, "after": after, "after_unknown": shape(&after),
            "before_sensitive": before_marks, "after_sensitive": after_marks,
        } })
    }

    fn state(&mut self, outputs: &Value) -> Value {
        let (values, marks) = self.attributes(DEPTH_MAX);
        let resources = json!([{ "address": "thing.b", "values": values, "sensitive_values": marks }]);
        json!({ "outputs": outputs, "root_module": { "child_modules": [{ "resources": resources }] } })
    }

    /// A plan with secrets in every section, and one output and one attribute with the value `visible`.
    fn plan(&mut self) -> Value {
        let (open, copied, output) = (self.name(), self.secret_text(), self.secret(DEPTH_MAX));
        let secret = std::iter::repeat_with(|| self.name()).find(|name| *name != open).unwrap();
        let (open, secret) = (open.as_str(), secret.as_str());
        let created = |after: Value, is_sensitive: bool| {
            json!({ "actions": ["create"], "before": null, "after": after, "after_unknown": shape(&after),
                    "before_sensitive": false, "after_sensitive": is_sensitive })
        };
        let outputs = json!({
            open: { "sensitive": false, "value": "visible" },
            secret: { "sensitive": true, "value": output, "type": ["object", shape(&output)] },
        });
        let copy = created(json!({ open: "visible", secret: [copied] }), false);
        let module = json!({
            "variables": { open: {}, secret: { "sensitive": true, "default": self.secret(1) } },
            "outputs": { secret: { "sensitive": true, "expression": { "constant_value": self.secret(1) } } },
        });
        let mut root = module.clone();
        root["module_calls"] = json!({ self.name(): {
            "module": module, "expressions": { secret: { "constant_value": self.secret(1) } },
        } });
        let provider =
            json!({ "alias": open, "expressions": { "token": { "constant_value": self.secret_text() } } });
        let (arguments, marks) = self.attributes(1);
        json!({
            "format_version": "1.2",
            "variables": { open: { "value": "visible" }, secret: { "value": [copied, self.secret(1)] } },
            "planned_values": self.state(&outputs),
            "prior_state": { "values": self.state(&outputs) },
            "resource_changes": [self.resource_change(), { "address": "thing.copy", "change": copy }],
            "resource_drift": [self.resource_change()],
            "deferred_changes": [{ "reason": "absent_prereq", "resource_change": self.resource_change() }],
            "action_invocations": [{ "address": "action.a.b", "config_values": arguments, "config_sensitive": marks }],
            "output_changes": { open: created(json!("visible"), false), secret: created(output.clone(), true) },
            "checks": [{ "address": { "name": secret }, "instances": [{ "problems": [{ "message": copied }] }] }],
            "configuration": { "provider_config": { self.name(): provider }, "root_module": root },
        })
    }

    /// A resource that a bundled policy rejects because of a sensitive attribute.
    fn violation(&mut self, number: usize) -> Value {
        let word = format!("{TEXT_MARKER}{number}");
        let allow = |action: &str| {
            json!({ "Statement": [{ "Effect": "Allow", "Principal": "*", "Action": [action], "Resource": "*" }] }).to_string()
        };
        let (kind, attribute, value) = match number % 9 {
            0 => ("aws_s3_bucket_acl", "acl", json!("public-read")),
            1 => ("aws_s3_bucket_policy", "policy", json!(allow(&word))),
            2 => ("google_storage_bucket_iam_binding", "members", json!([word, "allUsers"])),
            3 => ("aws_iam_policy", "policy", json!(allow(&format!("{word}:*")))),
            4 => ("aws_iam_role", "inline_policy", json!([{ "policy": allow(&format!("{word}:*")) }])),
            5 => (
                "aws_iam_role_policy_attachment",
                "policy_arn",
                json!(format!("{word}:policy/AdministratorAccess")),
            ),
            6 => ("aws_instance", "root_block_device", json!([{ "encrypted": false, "kms_key_id": word }])),
            7 => ("aws_ebs_volume", "encrypted", json!(false)),
            _ => ("aws_sqs_queue", "tags", json!({ self.secret_text(): word })),
        };
        let (mut after, mut marks) = self.attributes(1);
        (after[attribute], marks[attribute]) = (value, json!(true));
        json!({ "address": format!("{kind}.r{number}"), "mode": "managed", "type": kind, "change": {
            "actions": ["create"], "before": null, "after": after, "after_unknown": {},
            "before_sensitive": false, "after_sensitive": marks,
        } })
    }
}

/// The keys of a value without its data, as in `after_unknown` and in types.
fn shape(value: &Value) -> Value {
    match value {
        Value::Object(members) => {
            members.iter().map(|(key, inner)| (key.clone(), shape(inner))).collect::<Map<_, _>>().into()
        }
        Value::Array(items) => items.iter().map(shape).collect(),
        _ => json!(false),
    }
}

fn has_secret(text: &str) -> bool {
    [TEXT_MARKER, NUMBER_MARKER, "public-read", "allUsers"].iter().any(|marker| text.contains(marker))
}

#[test]
fn no_view_of_a_plan_has_a_sensitive_value() {
    let mut generator = Generator::new();
    for _ in 0..PLANS {
        let plan = generator.plan().to_string();
        let read = read_plan(plan.as_bytes(), Known::NOTHING).unwrap();
        assert_eq!((read.book.index.summary.outputs, read.book.index.hidden_by_name), (2, false), "{plan}");
        // The index, the changes and the graph; `run changes` and pull request comments are rendered from them.
        let index = String::from_utf8(read.book.bytes).unwrap();
        assert_eq!(index.matches("\"visible\"").count(), 2, "{index}\nof {plan}");
        let mut effect = EffectBuilder::new("key");
        effect.add_plan(plan.as_bytes(), true).unwrap();
        let effect = serde_json::to_string(&effect.finish(&|_| None)).unwrap();
        // What a policy would report if it printed its whole input.
        let message = SensitiveValues::of_plan(plan.as_bytes()).unwrap().scrub(&plan);
        assert!(message.contains("visible"), "{message}");
        for view in [String::from_utf8(read.json).unwrap(), index, effect, message] {
            assert!(!has_secret(&view), "{view}\nof {plan}");
        }
    }
}

#[test]
fn bundled_policies_report_sensitive_attributes_without_their_values() {
    let mut generator = Generator::new();
    let changes: Vec<Value> = (0..RESOURCES).map(|number| generator.violation(number)).collect();
    let plan = json!({ "format_version": "1.2", "resource_changes": changes }).to_string();
    let input = tempfile::Builder::new().suffix(".json").tempfile().unwrap();
    std::fs::write(input.path(), &plan).unwrap();
    let (facts, policies) = (json!({ "required_tags": ["Owner"] }), bundled(Severity::Block));
    let evaluation =
        evaluate(&Request { input: input.path(), facts: &facts, policies: &policies }, &Limits::default());
    assert!(evaluation.errors.is_empty(), "{:?}", evaluation.errors);

    let values = SensitiveValues::of_plan(plan.as_bytes()).unwrap();
    let mut resources = Vec::new();
    for finding in evaluation.findings {
        let mut metadata = Value::Object(finding.metadata);
        values.scrub_json(&mut metadata);
        let shown = format!("{} {metadata}", values.scrub(&finding.message));
        assert!(!has_secret(&shown), "{shown}");
        resources.extend(finding.resource.map(|resource| values.scrub(&resource)));
    }
    for change in &changes {
        assert!(resources.iter().any(|resource| change["address"] == *resource), "no finding for {change}");
    }
}
