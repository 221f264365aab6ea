//! Tests of comment commands, the comment and the commit statuses.

mod commands;
mod comment;
mod deferrals;
mod diffs;
mod freshness;
mod statuses;

use serde_json::json;
use uuid::Uuid;

use super::model::{Detail, PullRequest, PullRequestWorkspace, Report, ReportRow};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::{EndReason, PlanSummary, Run, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::formats::plans::{PlanChange, RiskClass};

const HEAD: &str = "0123456789abcdef0123456789abcdef01234567";

/// A run whose plan adds one resource.
fn run(status: RunStatus) -> Run {
    let id = Uuid::nil();
    let run = json!({
        "id": id, "business_unit_id": id, "workspace_id": id, "command": "plan", "status": status,
        "branch": "main", "commit_sha": HEAD, "credentials": [], "trigger_source": "pull_request", "gates": [],
        "options": {}, "has_changes": true, "cancel_requested": false, "auto_approve_if_no_changes": false,
        "auto_approve_skip_apply": false, "created_at": "2026-01-01T00:00:00Z",
    });
    Run {
        plan_summary: Some(PlanSummary { add: 1, ..PlanSummary::default() }),
        risk: Some(RiskClass::Additive),
        ..serde_json::from_value(run).unwrap()
    }
}

fn empty_plan() -> Run {
    Run {
        has_changes: Some(false),
        plan_summary: None,
        risk: Some(RiskClass::NoOp),
        ..run(RunStatus::Planned)
    }
}

fn ended(status: RunStatus, reason: EndReason, error: &str) -> Run {
    Run { status_reason: Some(reason), error: Some(error.to_owned()), ..run(status) }
}

fn change(action: &str, address: &str) -> PlanChange {
    serde_json::from_value(json!({"address": address, "kind": "resource", "action": action, "risk": []}))
        .unwrap()
}

fn row(name: &str, plan: Option<Run>) -> ReportRow {
    let workspace = PullRequestWorkspace {
        workspace_id: Uuid::nil().into(),
        name: name.to_owned(),
        environment: "prod".to_owned(),
        apply_mode: ApplyMode::AfterMerge,
        plan_run_id: None,
        apply_run_id: None,
        is_removed: false,
        is_outdated: false,
        is_provisional: false,
        is_held: false,
    };
    ReportRow {
        code: Some("ab12".to_owned()),
        effects: Some(Default::default()),
        history: Some(crate::delivery::runs::decision::History {
            deviation: None,
            upstreams: Vec::new(),
            rejection: None,
            outside_change: None,
        }),
        ..ReportRow::new(workspace, plan, None)
    }
}

fn open(rows: Vec<ReportRow>) -> Report {
    let pull = PullRequest {
        id: Uuid::nil().into(),
        business_unit_id: Uuid::nil().into(),
        repository_id: Uuid::nil().into(),
        number: 7,
        status: PullRequestStatus::Open,
        title: "Resize the database".to_owned(),
        url: "https://forge.test/acme/infra/pulls/7".to_owned(),
        author: "ada".to_owned(),
        is_draft: false,
        is_fork: false,
        head_branch: "resize".to_owned(),
        head_sha: HEAD.to_owned(),
        base_branch: "main".to_owned(),
        merge_commit_sha: None,
        notice: None,
        report_error: None,
        workspaces: Vec::new(),
    };
    Report {
        unit_slug: "default".to_owned(),
        public_url: "https://plumbline.test/".to_owned(),
        pull,
        queue_commit_sha: None,
        is_landed: false,
        is_unplanned: false,
        leftovers: Vec::new(),
        has_before_merge: false,
        detail: Detail::Addresses,
        rows,
        related: Vec::new(),
        forge_obstacles: Vec::new(),
        reference_sign: '#',
        follow_ups: Vec::new(),
        code: None,
        replies: Vec::new(),
        unplanned: Vec::new(),
        import_warnings: Vec::new(),
        dropped_approvals: Vec::new(),
        automation: super::model::Automation::default(),
    }
}

fn landed(rows: Vec<ReportRow>) -> Report {
    let mut report = open(rows);
    report.pull.status = PullRequestStatus::Merged;
    report.pull.merge_commit_sha = Some("merge".to_owned());
    report.is_landed = true;
    report
}
