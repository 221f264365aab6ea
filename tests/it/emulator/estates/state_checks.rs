//! Imports that ask an S3 backend which states it has.

use axum::http::{Method, StatusCode};
use serde_json::{Value, json};

use super::buckets::Bucket;
use super::external::laptop;

const STACK: &str =
    "variable \"name\" {}\nresource \"terraform_data\" \"db\" { triggers_replace = var.name }\n";
const ASSIGN: &str = "--assign .:account=123456789012";

#[tokio::test(flavor = "multi_thread")]
async fn each_environment_gets_its_own_state_and_a_denied_listing_is_unchecked() {
    let Some(bucket) = Bucket::start().await else { return };
    let backend = bucket.backend("app");
    let partial = backend.replace("bucket = \"states\"\nkey = \"app\"\n", "");
    let deploy = "terraform init -backend-config=bucket=states -backend-config=key=dns/terraform.tfstate && \
                  terraform apply -auto-approve -var name=dns && \
                  terraform init -reconfigure -backend-config=bucket=states -backend-config=key=app && \
                  terraform apply -auto-approve -var name=prod && terraform workspace new dev && terraform apply -auto-approve -var name=dev";
    bucket.locally(laptop(&[("main.tf", STACK), ("backend.tf", &partial)]).path(), deploy).await;
    bucket.send(Method::PUT, "new", String::new()).await.error_for_status().expect("an empty object");
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let denied = backend
        .replace(&bucket.url, &format!("http://{}", listener.local_addr().unwrap()))
        .replace("\"states\"", "\"closed\"");
    let deny = axum::Router::new()
        .fallback(async || (StatusCode::FORBIDDEN, "<Error><Code>AccessDenied</Code></Error>"));
    tokio::spawn(axum::serve(listener, deny).into_future());
    let estate = bucket
        .estate(&[
            ("app/main.tf", &format!("{STACK}{backend}")),
            ("app/dev.tfvars", "name = \"dev\""),
            ("app/prod.tfvars", "name = \"prod\""),
            ("dns/main.tf", &format!("{STACK}{partial}")),
            ("dns/terraform.tfvars", "name = \"dns\""),
            ("templates/new/main.tf", &bucket.backend("new")),
            ("vault/main.tf", &denied),
        ])
        .await;

    let url = &estate.repository.url;
    let result =
        estate.terminal.json(&format!("plumb workspace import {url} --check --keep-backend {ASSIGN}")).await
            ["result"]
            .take();

    let created = result["created"].as_array().unwrap().iter();
    assert_eq!(
        Value::from_iter(created.map(|one| json!([
            one["name"],
            one["state_check"]["status"],
            one["state_check"]["location"]
        ]))),
        json!([
            ["app-dev", "confirmed", "s3://states/env:/dev/app"],
            ["app-prod", "unchecked", "s3://states/app"],
            ["dns", "confirmed", "s3://states/dns/terraform.tfstate"],
            ["vault", "unchecked", "s3://closed/app"],
        ]),
        "{result}"
    );
    assert_eq!(result["skipped"][0]["reason"], "new has no state in s3://states/new");
    assert_eq!(estate.json("run list").await["items"].as_array().unwrap().len(), 1, "one executor");
    assert_eq!(estate.json("workspace list").await["items"].as_array().unwrap().len(), 4);
    for name in ["app-dev", "app-prod", "dns"] {
        estate.expect(&format!("run plan {name}"), 0, &["No changes"]).await;
    }
    let said = ["Nothing was imported", "runs this repository's code"];
    estate.expect(&format!("workspace import {url} --check {ASSIGN}"), 0, &said).await;
    estate.expect(&format!("workspace import {url} --check --include-new {ASSIGN}"), 0, &["absent"]).await;
    estate.stop().await;
}
