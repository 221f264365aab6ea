//! Services that are Terraform modules, with the real terraform and Git over HTTP.

mod database;
mod safety;

use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::{Repository, commit_and_push, git, init_with_work_tree, serve};
use serde_json::{Value, json};

use super::machine::Machine;

const MODULE: &str = r#"
variable "plumbline_name" {}
variable "disk" { type = number }
variable "labels" { default = [] }
resource "terraform_data" "database" { input = { disk = var.disk } }
output "url" { value = "db://${var.plumbline_name}/${terraform_data.database.output.disk}" }
output "labels" { value = var.labels }
output "password" {
  value     = "hunter2-module"
  sensitive = true
}
output "root_password" { value = "not for tenants" }
"#;

const GUARDS: &str = r#"
resource "terraform_data" "guard" {
  lifecycle { prevent_destroy = true }
}
variable "label" {
  default = "none"
  validation {
    condition     = length(var.label) <= 8
    error_message = "The label has at most 8 characters."
  }
}
"#;

/// What each tag adds to it.
const VERSIONS: [(&str, &str); 4] = [
    ("v1", ""),
    ("v2", r#"resource "terraform_data" "replica" { count = 1 + length(var.labels) }"#),
    ("guarded", GUARDS),
    ("broken", r#"resource "terraform_data" "replica" { count = "many" }"#),
];

struct Shop {
    machine: Machine,
    repository: Repository,
}

impl Shop {
    async fn start() -> Self {
        Self::with(&VERSIONS).await
    }

    async fn with(versions: &[(&str, &str)]) -> Self {
        let versions = Vec::from_iter(versions.iter().map(|(tag, more)| (*tag, [MODULE, more].concat())));
        let shop = Self::serving(Machine::start(&[]).await, &versions).await;
        shop.offer("v1").await;
        shop
    }

    async fn serving(machine: Machine, versions: &[(&str, String)]) -> Self {
        let root = machine.scratch.path().join("git");
        let work = root.join("work");
        std::fs::create_dir(&root).unwrap();
        let repository = serve(&root, None).await;
        init_with_work_tree(&root, &repository.url);
        for (tag, code) in versions {
            std::fs::write(work.join("main.tf"), code).unwrap();
            commit_and_push(&work).await;
            git(&root.join("demo.git"), &["tag", tag, "main"]);
        }
        // A branch of the same name does not stand in for a tag.
        git(&root.join("demo.git"), &["branch", "v1", "main"]);
        Self { machine, repository }
    }

    fn catalog(&self, version: &str) -> Value {
        let service = json!({
            "description": "A database", "max_in_flight": 1,
            "terraform": { "repo": self.repository.url, "version": version, "endpoint_output": "url", "outputs": ["password", "labels"] },
            "sizes": { "small": { "values": { "disk": 10 } }, "large": { "values": { "disk": 99 } } },
            "inputs": { "type": "object", "additionalProperties": false, "properties": { "labels": { "type": "array" } } },
        });
        json!({ "catalog": json!({ "services": { "db": service } }).to_string() })
    }

    async fn offer(&self, version: &str) {
        self.machine.operator.put("catalog", self.catalog(version)).await;
    }

    /// The new instance's path.
    async fn order(&self, labels: &[&str]) -> String {
        let order = json!({ "service_type": "db", "size": "small", "inputs": { "labels": labels } });
        format!("instances/{}", self.machine.call("POST", "instances", order).await["id"].as_str().unwrap())
    }

    async fn newest_run(&self) -> Value {
        self.machine.operator.get("runs").await["items"][0].take()
    }

    async fn delete(&self, instance: &str) {
        self.machine.call("DELETE", instance, None).await;
        self.machine.until(instance, "/status", "deleted").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_module_is_applied_resized_and_destroyed_in_a_workspace_that_its_tenant_never_sees() {
    let shop = Shop::start().await;
    let machine = &shop.machine;
    let hostile = ["${1 + 1}", "$${x} %{ if true }", "\")\ndisk = (\"1"];
    let instance = shop.order(&hostile).await;
    let ready = machine.until(&instance, "/status", "ready").await;
    let name = ready["release_name"].as_str().unwrap();
    assert_eq!([&ready["endpoint"], &ready["chart_version"]], [&format!("db://{name}/10"), "v1"]);
    assert!(ready["outputs"]["password"].is_object() && !ready.to_string().contains("hunter2"), "{ready}");
    let outputs = machine.call("GET", &format!("{instance}/outputs"), None).await;
    assert_eq!(
        outputs["outputs"],
        json!({ "password": "hunter2-module", "labels": json!(hostile).to_string() })
    );

    let workspace = format!("workspaces/{}", shop.newest_run().await["workspace_id"].as_str().unwrap());
    assert_eq!(machine.call("GET", &workspace, None).await["status"], 404);
    assert_eq!(machine.operator.get("workspaces").await["items"], json!([]));
    assert_eq!(machine.operator.get(&workspace).await["name"], name);
    let Session { http, url, token } = &machine.operator;
    let deletion =
        http.delete(format!("{url}/api/v1/{workspace}?force=true")).bearer_auth(token).send().await;
    assert_eq!(deletion.unwrap().status(), 422);

    machine.call("PATCH", &instance, json!({ "size": "large" })).await;
    assert_eq!(
        machine.until(&instance, "/events/0/kind", "verified").await["endpoint"],
        format!("db://{name}/99")
    );

    machine.call("PATCH", &instance, json!({ "inputs": { "labels": ["new"] } })).await;
    machine.until(&instance, "/events/0/kind", "verified").await;
    let outputs = machine.call("GET", &format!("{instance}/outputs"), None).await;
    assert_eq!(outputs["outputs"]["labels"], r#"["new"]"#);

    // What the catalog says by now does not destroy it.
    machine.operator.post("catalog/db/pause", json!({})).await;
    shop.offer("broken").await;
    shop.delete(&instance).await;
    let destroyed = shop.newest_run().await;
    assert_eq!((&destroyed["status"], &destroyed["plan_summary"]["destroy"]), (&json!("applied"), &json!(1)));
    assert_eq!(
        machine.operator.get("runs").await["items"].as_array().unwrap().len(),
        4,
        "one for each change"
    );
    assert_eq!(machine.operator.get("audit/verify").await["ok"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn gates_and_approval_rules_hold_for_modules_and_what_they_kept_out_can_be_deleted() {
    let shop = Shop::start().await;
    let (machine, operator) = (&shop.machine, &shop.machine.operator);
    // Nobody says what things cost here, so the budget lets nothing through.
    operator.put("integrations/budget", json!({ "mode": "enforce", "monthly_increase_max": 1 })).await;
    let blocked = shop.order(&[]).await;
    let failed = machine.until(&blocked, "/status", "failed").await;
    assert!(failed["error"].as_str().unwrap().contains("budget"), "{failed}");
    shop.delete(&blocked).await;
    assert_eq!(operator.get("runs").await["items"].as_array().unwrap().len(), 1, "a gate is asked once");

    operator.put("integrations/budget", json!({ "mode": "off" })).await;
    operator
        .post("approval-rules", json!({ "name": "a person", "risk_min": "additive", "approvers_min": 1 }))
        .await;
    let withdrawn = shop.order(&[]).await;
    machine.until(&withdrawn, "/events/0/kind", "awaiting_approval").await;
    shop.delete(&withdrawn).await;
    assert_eq!(shop.newest_run().await["status"], "cancelled");

    let approved = shop.order(&[]).await;
    machine.until(&approved, "/events/0/kind", "awaiting_approval").await;
    let run = shop.newest_run().await;
    let path = format!("approvals/{}/approve", run["id"].as_str().unwrap());
    let approval = json!({ "digest": run["approval_digest"] });
    // The system started the run, but the user who ordered the instance is its author.
    let rule = json!({ "name": "second user", "risk_min": "additive", "not_author": true });
    let rule = operator.post("approval-rules", rule).await;
    let Session { http, url, token } = operator;
    let refused = http.post(format!("{url}/api/v1/{path}")).bearer_auth(token).json(&approval).send().await;
    let problem: Value = refused.unwrap().json().await.unwrap();
    assert_eq!(plumbline_test_support::plane::slug(&problem), "approval-not-counted", "{problem}");
    let rule = format!("{url}/api/v1/approval-rules/{}", rule["id"].as_str().unwrap());
    assert_eq!(http.delete(rule).bearer_auth(token).send().await.unwrap().status(), 204);
    operator.post(&path, approval).await;
    machine.until(&approved, "/status", "ready").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_is_held_at_a_version_that_does_not_plan_and_at_a_shape_that_no_preview_showed() {
    let shop = Shop::start().await;
    let (machine, operator) = (&shop.machine, &shop.machine.operator);
    let refusal = async |instance: &str| {
        machine.until(instance, "/attention/0/code", "upgrade_refused").await["attention"].to_string()
    };
    let first = shop.order(&[]).await;
    machine.until(&first, "/status", "ready").await;
    let preview = operator.post("catalog/previews", shop.catalog("v2")).await;
    let preview =
        machine.until(&format!("catalog/previews/{}", preview["id"].as_str().unwrap()), "/pending", 0).await;
    assert_eq!(preview["groups"][0]["shape"], json!(["create terraform_data.replica[0]"]), "{preview}");
    let later = shop.order(&["one more"]).await;
    machine.until(&later, "/status", "ready").await;

    shop.offer("broken").await;
    for instance in [&first, &later] {
        assert!(refusal(instance).await.contains("terraform plan"));
    }
    assert_eq!(operator.get("runs?status=failed").await["items"].as_array().unwrap().len(), 2, "no retries");

    shop.offer("v2").await;
    assert!(refusal(&later).await.contains("create terraform_data.replica[1]"));
    machine.until("fleet", "/services/0/status", "left_behind").await;
    for (instance, version) in [(first, "v2"), (later, "v1")] {
        let found = machine.call("GET", &instance, None).await;
        assert_eq!([&found["status"], &found["chart_version"]], ["ready", version]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn undeclared_names_and_guards_of_a_module_are_named_and_leave_a_way_forward() {
    let shop = Shop::start().await;
    let machine = &shop.machine;
    let offer = async |outputs: &[&str]| {
        let mut file: Value =
            serde_json::from_str(shop.catalog("guarded")["catalog"].as_str().unwrap()).unwrap();
        let service = &mut file["services"]["db"];
        service["terraform"]["outputs"] = json!(outputs);
        service["sizes"]["large"]["values"]["size_gb"] = json!(1000);
        service["inputs"]["properties"]["label"] = json!({});
        machine.operator.put("catalog", json!({ "catalog": file.to_string() })).await;
    };
    offer(&["password"]).await;
    let instance = shop.order(&[]).await;
    machine.until(&instance, "/status", "ready").await;
    offer(&["password", "acess_key"]).await;
    machine.until(&instance, "/attention/0/code", "outputs_outdated").await;

    for (change, error) in [
        (json!({ "size": "large" }), "the module does not declare variable size_gb, output acess_key"),
        (
            json!({ "inputs": { "label": "far-too-long" } }),
            "invalid value for label: The label has at most 8 characters.",
        ),
    ] {
        machine.call("PATCH", &instance, change).await;
        let after = machine.until(&instance, "/is_upgrading", false).await;
        assert!(after["error"].as_str().is_some_and(|it| it.starts_with(error)), "{after}");
        assert_eq!(json!([after["size"], after["inputs"]]), json!(["small", { "labels": [] }]));
    }
    assert_eq!(machine.operator.get("runs").await["items"].as_array().unwrap().len(), 3);

    for is_cancelled in [true, false] {
        machine.call("DELETE", &instance, None).await;
        let stuck = machine.until(&instance, "/attention/0/code", "deletion_failed").await;
        assert_eq!(stuck["error"], "the module protects a resource with prevent_destroy");
        let outputs = machine.call("GET", &format!("{instance}/outputs"), None).await;
        assert_eq!(outputs["outputs"]["password"], "hunter2-module");
        if is_cancelled {
            assert_eq!(
                machine.call("POST", &format!("{instance}/cancel-deletion"), None).await["status"],
                "ready"
            );
        }
    }
    shop.offer("v1").await;
    machine.call("POST", &format!("{instance}/force-delete"), json!({ "mode": "current_version" })).await;
    machine.until(&instance, "/status", "deleted").await;
}
