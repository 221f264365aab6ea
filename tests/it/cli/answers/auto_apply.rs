//! The commands about auto-apply rules.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

const RULE: &str =
    "rule dev\nid L\nworkspaces environment dev\nmax risk additive\nmax changes 5\nmax cost increase none";
const NOTICES: &str = "ID WORKSPACE CODE SUMMARY\nL W ignored_setting Ignored";
const DRY_RUN: &str = "RUN WORKSPACE CREATED STATUS DECISION\nR web - applied would apply\n\
    R web - cancelled unknown: a fact is missing\nRuns that the rule would have applied: 1 of 2. Not known: 1.";

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let rule = json!({ "id": id('L'), "name": "dev", "selector": { "environments": ["dev"] }, "max_risk": "additive",
        "max_changes": 5, "max_cost_increase": null, "currency": "USD" });
    let run = |status: &str, outcome: &str, reasons: &[&str]| json!({ "run_id": id('R'), "workspace_name": "web", "status": status, "outcome": outcome, "reasons": reasons });
    let runs = [run("applied", "applied", &[]), run("cancelled", "unknown", &["a fact is missing"])];
    let notices = json!({ "items": [{ "id": id('L'), "workspace_id": id('W'), "code": "ignored_setting", "summary": "Ignored" }] });
    vec![
        ("POST /accepted-notices", 200, notices),
        ("GET /auto-apply-rules", 200, json!({ "items": [rule.clone()] })),
        ("POST /auto-apply-rules", 201, rule.clone()),
        ("POST /auto-apply-rules/dry-run", 200, json!({ "warnings": [], "runs": runs })),
        ("GET /auto-apply-rules/L", 200, rule.clone()),
        ("PATCH /auto-apply-rules/L", 200, rule),
        ("DELETE /auto-apply-rules/L", 204, Value::Null),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "auto-apply list",
            "GET /auto-apply-rules",
            Get("GET /auto-apply-rules"),
            "NAME WORKSPACES MAX RISK MAX CHANGES MAX COST INCREASE ALLOW ONLY WAIVE WINDOW\ndev environment dev additive 5 none - - - always",
        ),
        ("auto-apply show dev", "GET /auto-apply-rules/L", Get("GET /auto-apply-rules/L"), RULE),
        (
            "auto-apply create dev --environment dev --max-risk additive --max-changes 5",
            r#"POST /auto-apply-rules {"max_changes":5,"max_risk":"additive","name":"dev","selector":{"environments":["dev"]}}"#,
            Get("POST /auto-apply-rules"),
            RULE,
        ),
        (
            "auto-apply create dev --all-workspaces --max-risk tag_only --dry-run",
            r#"POST /auto-apply-rules/dry-run {"max_risk":"tag_only","name":"dev","selector":{"names":["*"]}}"#,
            Get("POST /auto-apply-rules/dry-run"),
            DRY_RUN,
        ),
        (
            "auto-apply update dev --max-cost-increase none",
            r#"PATCH /auto-apply-rules/L {"max_cost_increase":null}"#,
            Get("PATCH /auto-apply-rules/L"),
            RULE,
        ),
        (
            "auto-apply update dev --max-risk in_place --dry-run",
            r#"POST /auto-apply-rules/dry-run {"currency":"USD","max_changes":5,"max_risk":"in_place","name":"dev","selector":{"environments":["dev"]}}"#,
            Get("POST /auto-apply-rules/dry-run"),
            DRY_RUN,
        ),
        (
            "auto-apply update dev --only aws_sqs_* --waive none",
            r#"PATCH /auto-apply-rules/L {"limits":["aws_sqs_*"],"waivers":[]}"#,
            Get("PATCH /auto-apply-rules/L"),
            RULE,
        ),
        (
            "auto-apply update dev --days mon --from 09:00 --to 16:00 --zone UTC --other-hours fri,sat=09:00-12:00",
            r#"PATCH /auto-apply-rules/L {"other_hours":[{"days":["fri","sat"],"from":"09:00","to":"12:00"}],"window":{"days":["mon"],"from":"09:00","to":"16:00","zone":"UTC"}}"#,
            Get("PATCH /auto-apply-rules/L"),
            RULE,
        ),
        (
            "auto-apply update dev --any-time",
            r#"PATCH /auto-apply-rules/L {"other_hours":[],"window":null}"#,
            Get("PATCH /auto-apply-rules/L"),
            RULE,
        ),
        (
            "exception accept-warning R ignored_setting",
            r#"POST /accepted-notices {"code":"ignored_setting","run_id":"R"}"#,
            Get("POST /accepted-notices"),
            NOTICES,
        ),
        ("auto-apply delete dev", "DELETE /auto-apply-rules/L", Nothing, "Deleted the auto-apply rule."),
    ]
}
