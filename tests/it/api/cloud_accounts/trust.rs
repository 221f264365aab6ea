//! The policies and commands that users copy into a cloud. The unit tests of `cloud_accounts::trust` check their content.

use std::sync::Arc;

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::config::AwsPrincipals;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

use super::*;

async fn desk() -> Desk {
    let mut plane = TestPlane::start().await;
    plane.deps.public_url = "https://plumbline.example.com".into();
    Arc::make_mut(&mut plane.deps.overrides).aws_principals =
        AwsPrincipals::parse(r#"{"executor": "executor", "outbound": "outbound"}"#).unwrap();
    Desk::on(plane).await
}

fn id(of: &Value) -> &str {
    of["id"].as_str().unwrap()
}

/// The text of the snippet with this code.
async fn text(desk: &Desk, path: &str, code: &str) -> String {
    let (status, _, found) = desk.call("GET", path, None).await;
    assert_eq!(status, StatusCode::OK, "{found}");
    let snippet = found["items"].as_array().unwrap().iter().find(|one| one["code"] == code);
    snippet.expect(code)["text"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn an_aws_policy_has_the_external_id_and_the_installations_or_the_given_principal() {
    let desk = desk().await;
    // Roles would end the login, so its keys are not the principal.
    desk.call("PUT", "aws-logins", crate::api::aws_logins::login()).await;
    let with_login = desk.call("GET", "aws-accounts", None).await.2["items"][0].clone();
    let with_keys = desk.register("aws-accounts", aws()).await;
    let user = "arn:aws:iam::123456789012:user/plumbline";
    for (account, query, principals) in [
        (&with_login, String::new(), json!(["executor", "outbound"])),
        (&with_keys, String::new(), json!(["IAM_USER_ARN"])),
        (&with_keys, format!("?principal={user}"), json!([user])),
    ] {
        let policy = text(&desk, &format!("aws-accounts/{}/trust{query}", id(account)), "plan").await;
        let assume = &serde_json::from_str::<Value>(&policy).unwrap()["Statement"][0];
        assert_eq!(assume["Principal"]["AWS"], principals);
        assert_eq!(assume["Condition"]["StringEquals"]["sts:ExternalId"], account["external_id"]);
    }
    let anyone = format!("aws-accounts/{}/trust?principal=*", id(&with_keys));
    assert_eq!(desk.call("GET", &anyone, None).await.0, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn workload_identity_names_a_workspace_of_the_accounts_business_unit_or_a_placeholder() {
    let mut plane = TestPlane::start().await;
    (plane.deps.public_url, plane.deps.allow_private_addresses) = ("http://localhost:8080".into(), true);
    let desk = Desk::on(plane).await;
    let tokens = json!({ "identity_tokens": { "TERRAFORM_VAULT_AUTH_JWT": "vault" } });
    let workspace = desk.workspace("web", tokens).await.2;
    desk.workspace("web", json!({ "environment": "prod", "tf_working_dir": "prod" })).await;
    let stranger = desk.plane.member(desk.plane.unit("other").await, Role::Admin).await;
    let foreign = desk.workspace_as(&stranger, "web", json!({})).await.2;
    let subject = |id: &str| {
        format!("unit:{}:workspace:{id}:phase:apply", workspace["business_unit_id"].as_str().unwrap())
    };

    let role = format!("arn:aws:iam::{ACCOUNT}:role/runs");
    let aws = json!({
        "account_id": ACCOUNT, "name": "payments", "plan_role_arn": role, "apply_role_arn": role,
        "oidc_audience": "sts.amazonaws.com",
    });
    let mut azure = azure();
    azure["client_secret"] = Value::Null;
    azure["oidc_audience"] = json!("api://AzureADTokenExchange");
    let gcp = json!({
        "project_id": PROJECT, "name": "payments", "client_email": "plan@payments-prod.iam.gserviceaccount.com",
        "workload_identity_provider": "projects/1/locations/global/workloadIdentityPools/pool/providers/plumbline",
    });
    for (kind, new) in [("aws-accounts", aws), ("azure-subscriptions", azure), ("gcp-projects", gcp)] {
        let path = format!("{kind}/{}/trust", id(&desk.register(kind, new).await));
        assert!(text(&desk, &path, "apply").await.contains(&subject("WORKSPACE_ID")), "{kind}");
        let of = |workspace: &Value| format!("{path}?workspace_id={}", id(workspace));
        let apply = text(&desk, &of(&workspace), "apply").await;
        assert!(apply.contains(&subject(id(&workspace))), "{apply}");
        assert!(kind == "aws-accounts" || apply.ends_with("--workspace web@dev"), "{apply}");
        assert_eq!(desk.call("GET", &of(&foreign), None).await.0, StatusCode::NOT_FOUND, "{kind}");
        let first = &desk.call("GET", &path, None).await.2["items"][0];
        let enables_apis = first["text"].as_str().unwrap().starts_with("gcloud services enable iam.");
        assert_eq!(enables_apis, kind == "gcp-projects", "{first}");
        assert!(first["notes"].to_string().contains("need an HTTPS issuer"), "{first}");
    }
    // Each service whose trust names the branch causes a warning when the branch changes.
    for (name, link, warns) in [
        ("plain", json!({}), false),
        ("azure", json!({ "azure_subscription_id": SUBSCRIPTION }), false),
        ("aws", json!({ "aws_account_id": ACCOUNT }), true),
        ("profile", json!({ "aws_profiles": { "dns": ACCOUNT } }), true),
        ("gcp", json!({ "gcp_project_id": PROJECT }), true),
        ("vault", json!({ "identity_tokens": { "VAULT_JWT": "vault" } }), true),
    ] {
        let path = format!("workspaces/{}", id(&desk.workspace(name, link).await.2));
        for is_changed in [true, false] {
            let (status, _, updated) = desk.call("PUT", &path, json!({ "repo_ref": "release" })).await;
            let has_warning = updated["warnings"].to_string().contains("trust only the branch main");
            assert_eq!((status, has_warning), (StatusCode::OK, warns && is_changed), "{updated}");
        }
    }
}

#[tokio::test]
async fn each_workspace_gets_its_own_vault_role_for_all_of_its_vault_audiences() {
    let desk = desk().await;
    let tokens =
        json!({ "TERRAFORM_VAULT_AUTH_JWT": "one", "VAULT_JWT": "two", "AZURE_KEYVAULT_TOKEN": "azure" });
    for environment in ["dev", "prod"] {
        let new =
            json!({ "environment": environment, "tf_working_dir": environment, "identity_tokens": tokens });
        let workspace = desk.workspace("web", new).await.2;
        let (unit, id) = (workspace["business_unit_id"].as_str().unwrap(), id(&workspace));
        let path = format!("workspaces/{id}/trust");
        assert_eq!(desk.call("GET", &path, None).await.2["items"].as_array().unwrap().len(), 2);
        assert!(text(&desk, &path, "claims").await.contains(r#""aud": "azure""#));

        let vault = text(&desk, &path, "vault").await;
        let (setup, role) = vault.split_once(&format!("auth/jwt/role/plumbline-{id} - <<'JSON'\n")).unwrap();
        let role: Value = serde_json::from_str(role.strip_suffix("\nJSON").unwrap()).unwrap();
        let subjects = ["plan", "apply"].map(|phase| format!("unit:{unit}:workspace:{id}:phase:{phase}"));
        assert_eq!(role["bound_claims"], json!({ "sub": subjects, "branch": "main" }));
        assert_eq!(role["bound_audiences"], json!(["one", "two"]));
        assert_eq!([&role["token_ttl"], &role["token_max_ttl"]], [4 * 3600; 2]);
        let snippets = desk.call("GET", &path, None).await.2.to_string();
        assert!(snippets.contains("`max_lease_ttl_seconds = 14400`"), "{snippets}");
        let policy = role["token_policies"][1].as_str().unwrap();
        let child_tokens = format!("policy write {policy} - <<'HCL'\npath \"auth/token/create\"");
        assert!(
            setup.contains(&child_tokens) && setup.contains("='https://plumbline.example.com'"),
            "{setup}"
        );
    }
}
