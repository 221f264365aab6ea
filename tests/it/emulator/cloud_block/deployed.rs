//! The clients against a deployment, whose gateway and object store also have to carry a large state.

use std::path::{Path, PathBuf};

use plumbline_test_support::emulator::session::Session;
use serde_json::json;
use uuid::Uuid;

use super::clients::{Backend, Installation};
use super::matrix::{enforce_policy, invite_operator, run_scenarios};

const LARGE_STATE_BYTES: usize = 20_000_000;
/// Plans do not print an attribute that does not change.
const BALLAST: &str =
    "resource \"terraform_data\" \"ballast\" {\nlifecycle {\nignore_changes = [triggers_replace]\n}\n}\n";

/// A Terraform or OpenTofu.
pub struct Client {
    pub name: &'static str,
    pub program: PathBuf,
    /// Since 1.6, a client can save plans and write a state that exceeds a Lambda event.
    pub is_recent: bool,
}

/// Runs every scenario with every client. The first client must be recent.
pub async fn run(admin: &Session, certificate: &Path, clients: &[Client]) {
    admin.put("integrations/checkov", json!({ "mode": "off" })).await;
    let mut installations = Vec::new();
    for client in clients {
        let session =
            Session { http: admin.http.clone(), url: admin.url.clone(), token: admin.token.clone() };
        installations.push(Installation::connect(&client.program, session, certificate).await);
    }

    push_large_state(&installations[0]).await;
    for (client, installation) in clients.iter().zip(&installations) {
        use_large_state(installation, client).await;
    }

    enforce_policy(admin).await;
    let colleague = invite_operator(admin).await;
    for (client, installation) in clients.iter().zip(&installations) {
        run_scenarios(installation, &colleague, client.name, client.is_recent).await;
    }
}

async fn push_large_state(installation: &Installation) {
    let large = installation.workspace(Backend::Cloud, "large").await;
    let path = format!("workspaces/{}", large.id().await);
    installation.admin.put(&path, json!({ "state_writes": "runs_and_people" })).await;
    // Random, so that compression does not make it small.
    let mut ballast = String::new();
    while ballast.len() < LARGE_STATE_BYTES {
        ballast.push_str(&Uuid::new_v4().to_string());
    }
    let attributes = json!({
        "id": "ballast", "input": null, "output": null,
        "triggers_replace": { "value": ballast, "type": "string" },
    });
    let resource = json!({
        "mode": "managed", "type": "terraform_data", "name": "ballast",
        "provider": "provider[\"terraform.io/builtin/terraform\"]",
        "instances": [{ "schema_version": 0, "attributes": attributes }],
    });
    let tfstate = json!({
        "version": 4, "terraform_version": "1.5.0", "serial": 1, "lineage": Uuid::new_v4().to_string(),
        "outputs": {}, "resources": [resource],
    });
    large.write("large.tfstate", &tfstate.to_string());
    large.run("state push large.tfstate", 0).await;
}

async fn use_large_state(installation: &Installation, client: &Client) {
    let large = installation.directory(Backend::Cloud, "uses-large", "name = \"large\"").await;
    large.write("ballast.tf", BALLAST);
    large.set_size(client.name);

    large.answer("apply", "yes", 0).await;

    assert_eq!(large.run("output -raw size", 0).await, client.name);
    if client.is_recent {
        large.run("state rm terraform_data.server", 0).await;
    }
    let pulled = large.run("state pull", 0).await;
    assert!(pulled.len() > LARGE_STATE_BYTES, "{} pulled {} bytes", client.name, pulled.len());
    assert_eq!(pulled.contains("\"server\""), !client.is_recent, "{}", client.name);
}
