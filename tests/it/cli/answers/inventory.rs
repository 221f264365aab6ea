//! The commands for drift and the inventory.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;
use crate::cli::drift::{fleet, report, workspace};
use crate::cli::inventory::{asset, blocks, scope, summary};

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let unchecked = workspace("web", "unknown", Some("never applied"));
    let rule = json!({ "id": id('L'), "match_type": "tag", "pattern": "team=lab",
        "created_at": "2020-01-31T12:00:00Z" });
    let repair_rule = json!({ "id": id('L'), "name": "tags", "selector": { "environments": ["dev"] },
        "resource_types": ["aws_*"], "attributes": ["tags"], "created_at": "2020-01-31T12:00:00Z" });
    let scopes = json!({ "items": [scope(true, None)] });
    vec![
        ("GET /drift/summary", 200, fleet(std::slice::from_ref(&unchecked))),
        ("GET /drift/W", 200, report(unchecked, &[])),
        (
            "POST /drift/scan",
            202,
            json!({ "requested": 2, "skipped": 1, "skipped_workspaces": [], "requested_at": "2020-01-31T12:00:00Z" }),
        ),
        (
            "POST /drift/W/acceptances",
            201,
            json!({ "id": id('L'), "is_pattern": true, "address": "*", "attribute": "*", "value": "tcp*", "reason": "eks",
                "created_by": null, "created_at": "2020-01-31T12:00:00Z" }),
        ),
        ("POST /drift/W/resume", 204, Value::Null),
        ("GET /drift-repair-rules", 200, json!({ "items": [repair_rule] })),
        ("POST /drift-repair-rules", 201, repair_rule),
        ("DELETE /drift-repair-rules/L", 204, Value::Null),
        ("GET /inventory/summary", 200, summary(1)),
        ("GET /inventory/assets", 200, json!({ "items": [asset("arn:aws:s3:::logs")] })),
        ("GET /inventory/scans", 200, scopes.clone()),
        ("POST /inventory/scans", 202, scopes),
        ("GET /inventory/ignore-rules", 200, json!({ "items": [rule] })),
        ("POST /inventory/ignore-rules", 201, rule),
        (
            "POST /inventory/ignore-rules/dry-run",
            200,
            json!({ "matched": 3, "examples": ["arn:aws:s3:::logs"] }),
        ),
        ("DELETE /inventory/ignore-rules/L", 204, Value::Null),
        ("POST /inventory/import-blocks", 200, blocks()),
    ]
}

const SCOPES: &str = "ACCOUNT REGION SOURCE ASSETS SCANNED STATUS\n123456789012 eu-west-1 AWS Tagging API (tagged resources only) 1 …";

pub(super) fn rows() -> Vec<Row> {
    let mut rows = drift();
    rows.extend(assets());
    rows.extend(ignore_rules());
    rows
}

fn drift() -> Vec<Row> {
    vec![
        (
            "drift list --status unknown --limit 7",
            "GET /drift/summary?drift_status=unknown&limit=7",
            Get("GET /drift/summary"),
            "summary Summary.\nworkspaces 1 total, 0 drifted, 0 clean, 1 not checked, 0 being checked\n\
             resources 0 modified, 0 deleted, 0 with unapplied changes, 0 unmanaged\n\n\
             WORKSPACE ENVIRONMENT STATUS MODIFIED DELETED MISMATCH UNMANAGED CHECKED NOTE\n\
             web prod not checked - - - 0 - never applied",
        ),
        (
            "drift show W",
            "GET /drift/W",
            Get("GET /drift/W"),
            "workspace web\nstatus not checked\nsummary never applied\n\nCheck now: plumb drift scan W",
        ),
        (
            "drift accept W --value tcp* --reason eks",
            r#"POST /drift/W/acceptances {"reason":"eks","value":"tcp*"}"#,
            Get("POST /drift/W/acceptances"),
            "Added acceptance L. See what it matches: plumb drift show W",
        ),
        (
            "drift repair W --no-wait",
            "POST /drift/W/repair",
            Get("POST /drift/W/repair"),
            "Started run R (apply).",
        ),
        ("drift resume W", "POST /drift/W/resume", Nothing, "Resumed automatic drift repair."),
        (
            "drift rule create tags --environment dev --type aws_* --attribute tags",
            r#"POST /drift-repair-rules {"attributes":["tags"],"name":"tags","resource_types":["aws_*"],"selector":{"environments":["dev"]}}"#,
            Get("POST /drift-repair-rules"),
            "Created drift repair rule tags, id L.",
        ),
        (
            "drift rule list --limit 7",
            "GET /drift-repair-rules?limit=7",
            Get("GET /drift-repair-rules"),
            "ID NAME WORKSPACES RESOURCE TYPES ATTRIBUTES\nL tags environment dev aws_* tags",
        ),
        ("drift rule delete L", "DELETE /drift-repair-rules/L", Nothing, "Deleted the drift repair rule."),
        ("drift rule delete tags", "DELETE /drift-repair-rules/L", Nothing, "Deleted the drift repair rule."),
        (
            "drift scan --no-wait",
            "POST /drift/scan",
            Get("POST /drift/scan"),
            "Drift checks: 2 requested, 1 skipped.",
        ),
    ]
}

fn assets() -> Vec<Row> {
    vec![
        (
            "inventory summary --provider aws",
            "GET /inventory/summary?provider=aws",
            Get("GET /inventory/summary"),
            "assets 1\ncodified 0\ndrifted 0\nghost 0\nunmanaged 1\nundetermined 0\nservice_managed 0\nignored 0\n\
             codification 0%\nlisted assets only 0%\nsource AWS Tagging API (tagged resources only)\nscanned …",
        ),
        (
            "inventory list --status unmanaged --provider aws --account 1 --region eu --type s3 --workspace W \
             --tag a=b --search log --limit 7",
            "GET /inventory/assets?iac_status=unmanaged&provider=aws&account_id=1&region=eu&asset_type=s3\
             &workspace_id=W&tag=a%3Db&search=log&limit=7",
            Get("GET /inventory/assets"),
            "STATUS TYPE REGION ASSET WORKSPACE DETAIL\nunmanaged s3:bucket eu-west-1 arn:aws:s3:::logs",
        ),
        ("inventory scans", "GET /inventory/scans", Get("GET /inventory/scans"), SCOPES),
        (
            "inventory scan --account 123456789012 --no-wait",
            r#"POST /inventory/scans {"account_id":"123456789012"}"#,
            Get("POST /inventory/scans"),
            SCOPES,
        ),
        (
            "inventory import-blocks A",
            r#"POST /inventory/import-blocks {"ids":["A"]}"#,
            Get("POST /inventory/import-blocks"),
            "import {\nto = aws_s3_bucket.logs\nid = \"logs\"\n}",
        ),
    ]
}

fn ignore_rules() -> Vec<Row> {
    vec![
        (
            "inventory ignore add --tag team=lab --note experiments",
            r#"POST /inventory/ignore-rules {"match_type":"tag","note":"experiments","pattern":"team=lab"}"#,
            Get("POST /inventory/ignore-rules"),
            "Added ignore rule L.",
        ),
        (
            "inventory ignore add --arn arn:aws:s3:::* --dry-run",
            r#"POST /inventory/ignore-rules/dry-run {"match_type":"arn_glob","pattern":"arn:aws:s3:::*"}"#,
            Get("POST /inventory/ignore-rules/dry-run"),
            "Assets that the rule would ignore: 3\narn:aws:s3:::logs\nand 2 more",
        ),
        (
            "inventory ignore list --limit 7",
            "GET /inventory/ignore-rules?limit=7",
            Get("GET /inventory/ignore-rules"),
            "ID MATCH PATTERN CREATED NOTE\nL tag team=lab …",
        ),
        (
            "inventory ignore delete L",
            "DELETE /inventory/ignore-rules/L",
            Nothing,
            "Deleted the ignore rule.",
        ),
    ]
}
