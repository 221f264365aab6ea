//! A stack that still reads the state of another stack from before its adoption.

use serde_json::json;

use super::Estate;

const NETWORK: &str = "variable \"cidr\" { default = \"10.1.0.0/16\" }\nvariable \"note\" { default = \"\" }\n\
                       resource \"terraform_data\" \"it\" { input = var.note }\noutput \"cidr\" { value = var.cidr }\n";
/// The location is not a literal.
const READER: &str = r#"
variable "stack" { default = "network" }
data "terraform_remote_state" "it" {
  backend = "local"
  config  = { path = "../${var.stack}/terraform.tfstate" }
}
resource "terraform_data" "allow" { input = data.terraform_remote_state.it.outputs.cidr }
"#;
/// Reads an adopted state and another one in a called module, during the apply.
const NESTED: &str = r#"
resource "terraform_data" "first" {}
data "terraform_remote_state" "it" {
  for_each   = toset(["network", "other"])
  backend    = "local"
  config     = { path = "../${each.key}/terraform.tfstate" }
  depends_on = [terraform_data.first]
}
output "cidrs" { value = join(" ", [for read in data.terraform_remote_state.it : read.outputs.cidr]) }
"#;
const CALLER: &str = "module \"m\" { source = \"../nested\" }\noutput \"cidrs\" { value = module.m.cidrs }\n";

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_of_an_adopted_state_gets_the_current_outputs_if_they_are_shared_and_is_stopped_otherwise() {
    let state = json!({
        "version": 4, "terraform_version": "1.5.0", "serial": 3, "lineage": "network", "resources": [],
        "outputs": { "cidr": { "value": "10.1.0.0/16", "type": "string" } },
    })
    .to_string();
    let estate = Estate::with(&[
        ("network/main.tf", NETWORK),
        ("network/terraform.tfstate", &state),
        ("other/terraform.tfstate", &state),
        ("reader/main.tf", READER),
        ("nested/main.tf", NESTED),
        ("caller/main.tf", CALLER),
    ])
    .await;
    let codes = async || {
        let run = estate.terminal.json(&format!("plumb run show {}", estate.newest().await["id"])).await;
        Vec::from_iter(run["notices"].as_array().unwrap().iter().map(|notice| notice["code"].clone()))
    };
    estate.create("network", "").await;
    estate.create("reader", "").await;
    estate.plumb("workspace adopt network", 4).await;

    estate.apply("network").await;
    estate.apply("reader").await;
    assert_eq!(codes().await, ["adopted_upstream_state"], "the state has changed, but not its outputs");

    estate.apply("network --var cidr=10.2.0.0/16").await;
    estate.expect("run apply reader", 1, &["adoption of workspace network", "share-state network"]).await;
    estate.terminal.run("plumb run drift reader").await;
    assert_eq!(codes().await, ["outdated_upstream_outputs"]);

    estate.plumb("run plan reader --var stack=other", 0).await;
    assert_eq!(codes().await, [""; 0], "that location was not adopted");

    estate.create("caller", "").await;
    estate.plumb("workspace share-state network --with reader --with caller", 0).await;
    estate.expect("run plan reader", 0, &["1 to change"]).await;
    assert_eq!(codes().await, [""; 0]);
    estate.expect("run logs RUN", 0, &["current outputs of workspace network", "10.2.0.0/16"]).await;
    estate.apply("caller").await;
    let outputs = estate.terminal.json("plumb output caller").await;
    assert_eq!(outputs["items"][0]["value"], "10.2.0.0/16 10.1.0.0/16");
    estate.stop().await;
}
