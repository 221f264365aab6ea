//! The commands about registry modules and host aliases.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

const VERSIONS: &str = "VERSION TAG COMMIT PUBLISHED\n1.0.0 v1.0.0 abc -\nv1.0.0: The tag was moved.";

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let module = json!({ "id": id('M'), "namespace": "default", "name": "vpc", "provider": "aws", "path": ".",
        "repo_url": "https://git.example.com/vpc.git", "tag_prefix": "", "shared": false, "latest_version": "1.0.0",
        "version_count": 1, "problem_count": 1, "syncing": false });
    let shared = json!({ "namespace": "default", "name": "vpc", "provider": "aws", "latest_version": "1.0.0", "version_count": 1 });
    let versions = json!({ "versions": [{ "version": "1.0.0", "tag": "v1.0.0", "commit_sha": "abc" }],
        "problems": [{ "tag": "v1.0.0", "kind": "moved", "reason": "The tag was moved." }] });
    let version = json!({ "inputs": [{ "name": "cidr", "type_constraint": "string", "required": true }],
        "outputs": [{ "name": "id", "description": "VPC\nID" }], "warnings": [] });
    let alias = json!({ "id": id('M'), "host": "tfe.example.com", "organization": "acme" });
    let usage = json!({ "is_truncated": false, "workspace_count": 2, "unknown_count": 1,
        "versions": [{ "kind": "module", "source": "h/a/vpc/aws", "version": "1.0.0", "workspace_count": 1,
            "workspaces": [{ "name": "web", "environment": "prod" }] }],
        "unknown_workspaces": [{ "name": "db", "environment": "dev" }],
        "other_business_units": [{ "source": "h/a/vpc/aws", "version": "1.0.0", "workspace_count": 4 }] });
    let by_workspace = json!({ "items": [{ "name": "web", "environment": "prod",
        "dependencies": [{ "kind": "module", "source": "h/a/vpc/aws", "version": "1.0.0" }] },
        { "name": "db", "environment": "dev", "dependencies": null }] });
    vec![
        ("GET /modules", 200, json!({ "items": [module.clone()] })),
        ("GET /shared-modules", 200, json!({ "items": [shared] })),
        ("POST /modules", 201, module.clone()),
        ("GET /modules/M", 200, module.clone()),
        ("PATCH /modules/M", 200, module.clone()),
        ("POST /modules/M/sync", 202, module),
        ("DELETE /modules/M", 204, Value::Null),
        ("GET /modules/M/versions", 200, versions),
        ("GET /modules/M/versions/1.0.0", 200, version),
        ("GET /module-usage", 200, usage),
        ("GET /module-usage/workspaces", 200, by_workspace),
        ("GET /host-aliases", 200, json!({ "items": [alias.clone()] })),
        ("POST /host-aliases", 201, alias),
        ("DELETE /host-aliases/M", 204, Value::Null),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "module list",
            "GET /modules",
            Get("GET /modules"),
            "MODULE LATEST VERSIONS SHARED STATUS REPOSITORY\nvpc/aws 1.0.0 1 no tag problems: 1 …",
        ),
        (
            "module list --shared",
            "GET /shared-modules",
            Get("GET /shared-modules"),
            "SOURCE LATEST VERSIONS…",
        ),
        ("module show vpc/aws", "GET /modules?name=vpc&provider=aws", Get("GET /modules/M"), "source …"),
        (
            "module show vpc/aws --versions",
            "GET /modules/M/versions",
            Get("GET /modules/M/versions"),
            VERSIONS,
        ),
        (
            "module show vpc/aws --at v1.0.0",
            "GET /modules/M/versions/1.0.0",
            Get("GET /modules/M/versions/1.0.0"),
            "INPUT TYPE DEFAULT DESCRIPTION\ncidr string (required) -\nOUTPUT DESCRIPTION\nid VPC ID",
        ),
        (
            "module add vpc/aws https://git.example.com/vpc.git --shared",
            r#"POST /modules {"name":"vpc","provider":"aws","repo_url":"https://git.example.com/vpc.git","shared":true}"#,
            Get("POST /modules"),
            "source …",
        ),
        (
            "module update vpc/aws --shared false",
            r#"PATCH /modules/M {"shared":false}"#,
            Get("PATCH /modules/M"),
            "Updated module vpc/aws.",
        ),
        ("module sync vpc/aws", "POST /modules/M/sync", Get("POST /modules/M/sync"), "source …"),
        ("module remove vpc/aws --yes", "DELETE /modules/M", Nothing, "Removed module vpc/aws."),
        (
            "module usage --source vpc --version 1.0.0",
            "GET /module-usage?source=vpc&version=1.0.0",
            Get("GET /module-usage"),
            "KIND SOURCE VERSION COUNT WORKSPACES\nmodule h/a/vpc/aws 1.0.0 1 web (prod)\n- (unknown) - 1 db (dev)\n\
             module h/a/vpc/aws 1.0.0 4 (other business units)",
        ),
        (
            "module usage --workspaces",
            "GET /module-usage/workspaces?limit=200",
            Get("GET /module-usage/workspaces"),
            "WORKSPACE ENVIRONMENT KIND SOURCE VERSION\ndb dev - (unknown) -\nweb prod module h/a/vpc/aws 1.0.0",
        ),
        (
            "module alias list",
            "GET /host-aliases",
            Get("GET /host-aliases"),
            "HOST ORGANIZATION\ntfe.example.com acme",
        ),
        (
            "module alias add tfe.example.com/acme",
            r#"POST /host-aliases {"host":"tfe.example.com","organization":"acme"}"#,
            Get("POST /host-aliases"),
            "Runs now resolve tfe.example.com/acme to this business unit.",
        ),
        (
            "module alias remove tfe.example.com/acme",
            "DELETE /host-aliases/M",
            Nothing,
            "Removed the alias tfe.example.com/acme.",
        ),
    ]
}
