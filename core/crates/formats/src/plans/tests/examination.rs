//! The commands, types and addresses among the effects of a plan.

use serde_json::{Value, json};

use super::cautions::{assess, resource};
use crate::configurations::Provisioners;
use crate::effects::{ENTRIES_MAX, Effects};
use crate::plans::{Known, RiskClass, Sources, examine_plan};

const SOURCE: &str = r#"
resource "terraform_data" "seed" {
  provisioner "local-exec" { command = "load ${var.file} hunter22" }
  provisioner "remote-exec" {
    when   = destroy # at the end
    inline = ["unload"]
  }
}
removed {
  from = terraform_data.old
  provisioner "local-exec" {
    when    = destroy
    command = "forget"
  }
}"#;

fn examine(plan: &Value, files: &[&str]) -> (RiskClass, Effects) {
    let mut provisioners = Provisioners::default();
    provisioners
        .add_module("a.b", &Vec::from_iter(files.iter().map(|text| ("x.tf".into(), text.as_bytes().into()))));
    let scrub = |text: &str| {
        ["hunter22", "seed[1]"].iter().find(|one| text.contains(*one)).map(|one| text.replace(one, "***"))
    };
    let (known, sources) =
        (Known { variables: &[], scrub: &scrub }, Sources { provisioners, ..Sources::default() });
    let (read, effects) = examine_plan(plan.to_string().as_bytes(), known, sources, |_| {}).unwrap();
    (read.book.index.risk.highest, effects)
}

/// A plan for two instances of a resource in a nested module, whose configuration is that of [`SOURCE`].
fn provisioned(name: &str, actions: &[&str]) -> Value {
    let instance = |at: u8| {
        let address = format!(r#"module.a["x.y]"].module.b.terraform_data.{name}[{at}]"#);
        json!({ "address": address, "mode": "managed", "type": "terraform_data", "change": { "actions": actions } })
    };
    let module = json!({ "resources": [{ "address": "terraform_data.seed", "provisioners": [
        { "type": "local-exec", "expressions": { "command": { "references": ["var.file"] } } },
        { "type": "remote-exec", "expressions": { "inline": { "constant_value": ["unload"] } } },
    ] }] });
    let root =
        json!({ "module_calls": { "a": { "module": { "module_calls": { "b": { "module": module } } } } } });
    json!({ "format_version": "1.2", "resource_changes": [instance(1), instance(2)], "configuration": { "root_module": root } })
}

fn commands(effects: &Effects) -> Vec<String> {
    let lines =
        effects.commands.iter().map(|one| format!("{}: {}", one.source, one.text.as_deref().unwrap_or("?")));
    lines.map(|line| line.replace("module.a.module.b.terraform_data.", "")).collect()
}

#[test]
fn an_action_runs_the_provisioners_that_the_source_declares_for_it() {
    let (load, unload) =
        ("seed (local-exec): load ${var.file} ***", "seed (remote-exec, on destroy): unload");
    for (name, actions, risk, expected) in [
        ("seed", &["create"][..], RiskClass::InPlace, &[load][..]),
        ("seed", &["delete"], RiskClass::Destroy, &[unload]),
        ("seed", &["delete", "create"], RiskClass::Replace, &[load, unload]),
        ("seed", &["update"], RiskClass::InPlace, &[]),
        ("old", &["delete"], RiskClass::Destroy, &["old (local-exec, on destroy): forget"]),
        ("plain", &["create"], RiskClass::Additive, &[]),
    ] {
        let (found, effects) = examine(&provisioned(name, actions), &[SOURCE]);
        assert_eq!(commands(&effects), expected, "{name} {actions:?}");
        assert_eq!(found, risk, "{name} {actions:?}");
    }
}

#[test]
fn without_a_readable_source_every_provisioner_counts() {
    let plan = provisioned("seed", &["create"]);
    assert_eq!(commands(&examine(&plan, &[]).1), ["seed (local-exec): ?", "seed (remote-exec): unload"]);
    assert_eq!(examine(&plan, &[SOURCE, "provisioner = = 1"]).1.commands.len(), 2);
}

#[test]
fn a_template_directive_hides_no_part_of_a_command() {
    let source = SOURCE.replace("load ${var.file}", "load%{ if true }; wipe%{ endif }");
    let (_, effects) = examine(&provisioned("seed", &["create"]), &[&source]);
    assert!(commands(&effects)[0].contains("load%{ if true }; wipe%{ endif }"), "{effects:?}");
}

#[test]
fn a_deferred_data_source_of_an_unknown_provider_is_an_unknown_type() {
    let read = json!({ "address": "data.widgets_run.a", "mode": "data", "type": "widgets_run", "change": { "actions": ["read"] } });
    let (_, effects) = assess(&[read]);
    assert_eq!(
        Vec::from_iter(effects.types.iter().map(|one| (&*one.resource_type, one.is_known))),
        [("widgets_run", false)]
    );
}

#[test]
fn actions_and_deferred_programs_are_commands_and_reads_are_no_changes() {
    let read = |kind: &str, marks: Value| {
        let change =
            json!({ "actions": ["read"], "after": { "program": ["sh", "x"] }, "after_sensitive": marks });
        json!({ "address": format!("data.{kind}.a"), "mode": "data", "type": kind, "change": change })
    };
    let reads = [
        read("external", json!({})),
        read("external", json!({ "program": [false, true] })),
        read("aws_ami", json!({})),
    ];
    let invoked = [json!({ "address": "action.aws_lambda_invoke.a", "type": "aws_lambda_invoke" })];
    let plan = json!({ "format_version": "1.2", "resource_changes": reads, "action_invocations": invoked });
    let (_, effects) = examine(&plan, &[]);
    let external = |text: &str| format!("data.external.a (read during the apply): {text}");
    assert_eq!(commands(&effects), [external("sh x"), external("?"), "action.aws_lambda_invoke.a: ?".into()]);
    assert!(effects.types.is_empty() && effects.addresses.is_empty(), "{effects:?}");
}

#[test]
fn types_have_the_paths_of_their_updates_and_say_whether_their_provider_is_known() {
    let from = |provider: &str, mut resource: Value| {
        resource["provider_name"] = provider.into();
        resource
    };
    let (before, after) =
        ("{image_uri: a, last_modified: x, tags: {a.b: c}}", "{image_uri: b, last_modified: unknown}");
    let resources = [
        from("registry.opentofu.org/hashicorp/aws", resource("aws_lambda_function", before, after)),
        from(
            "registry.terraform.io/someone/aws",
            resource("aws_sqs_queue", "{delay_seconds: 1}", "{delay_seconds: 2}"),
        ),
        from("registry.terraform.io/hashicorp/aws", resource("aws_sqs_queue", "null", "{}")),
    ];
    let block = json!({ "address": "aws_lambda_function.a", "expressions": { "image_uri": {} } });
    let plan = json!({
        "format_version": "1.2", "resource_changes": resources, "configuration": { "root_module": { "resources": [block] } },
        "output_changes": { "new": { "actions": ["create"] }, "same": { "actions": ["no-op"] } },
    });
    let (_, effects) = examine(&plan, &[]);
    let expected = json!([
        { "resource_type": "aws_lambda_function", "is_known": true, "attributes": ["image_uri", "tags[\"a.b\"]"] },
        { "resource_type": "aws_sqs_queue", "is_known": false, "attributes": null },
    ]);
    assert_eq!(json!(effects.types), expected);
    assert_eq!(effects.addresses, ["aws_lambda_function.a", "aws_sqs_queue.a", "output.new"]);
}

#[test]
fn the_effects_of_a_large_plan_are_bounded_and_count_what_they_omit() {
    let stopped = resource("aws_ecs_service", "{desired_count: 2}", "{desired_count: 0}");
    for padding in [0, 5_000] {
        let numbered = (0..ENTRIES_MAX + 50).map(|at| {
            let mut one = stopped.clone();
            one["address"] = format!("aws_ecs_service.a[\"{at}{}\"]", "ü".repeat(padding)).into();
            one
        });
        let (_, effects) = assess(&Vec::from_iter(numbered));
        assert_eq!(effects.cautions.len() + effects.omitted as usize, ENTRIES_MAX + 50);
        assert!(effects.has_more_addresses && effects.cautions.len() <= ENTRIES_MAX);
        assert!(json!(effects).to_string().len() < 200 << 10);
    }
}

#[test]
fn an_action_shows_its_command_unless_a_part_is_sensitive_or_unknown() {
    for (marks, text) in [("unmarked", "sh x"), ("config_sensitive", "?"), ("config_unknown", "?")] {
        let action = json!({
            "address": "action.local_command.a", "type": "local_command",
            "config_values": { "command": "sh", "arguments": ["x"] }, marks: { "arguments": [true] },
        });
        let (_, effects) = examine(&json!({ "format_version": "1.2", "action_invocations": [action] }), &[]);
        assert_eq!(commands(&effects), [format!("action.local_command.a: {text}")]);
    }
}

#[test]
fn an_opened_ephemeral_resource_is_no_change_and_no_drift() {
    let opened = json!({ "address": "ephemeral.a.b", "mode": "ephemeral", "type": "a", "change": { "actions": ["open"] } });
    let plan = json!({ "format_version": "1.2", "resource_changes": [opened] });
    assert_eq!(examine(&plan, &[]).1, Effects::default());
    assert!(!crate::plans::summarise(plan.to_string().as_bytes()).unwrap().has_changes());
    assert!(!crate::plans::find_drift(plan.to_string().as_bytes(), &|_| None).unwrap().has_drift());
}
