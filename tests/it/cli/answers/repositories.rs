//! The commands about repositories, pull requests, forge accounts and the changelog.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

const REPOSITORY: &str = "repository github.com/acme/infra\nid O\nurl https://github.com/acme/infra\nGit host github\n\
    allow forks false\ntrusted bots renovate\nshow diffs false\nsynced -";

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let repository = json!({ "id": id('O'), "key": "github.com/acme/infra", "url": "https://github.com/acme/infra",
        "forge": "github", "trusted_bots": ["renovate"] });
    let connected = json!({ "repository": repository, "task_id": id('T'), "workspace_ids": [id('W')] });
    let pushed =
        json!({ "event": "push", "branch": "main", "verdict": "started", "reason": "started 1 run" });
    let opened =
        json!({ "event": "pull_request", "pull_request_number": 7, "verdict": "no_run", "reason": "draft" });
    let pull = json!({ "id": id('M'), "number": 7, "status": "open", "title": "Add a cache", "author": "ada",
        "url": "https://github.com/acme/infra/pull/7", "is_draft": true, "head_branch": "cache", "head_sha": "c0ffee",
        "base_branch": "main",
        "workspaces": [{ "name": "web", "environment": "prod", "plan_run_id": id('R'), "is_outdated": true }] });
    let git = json!({ "repository_id": id('O'), "webhook_enabled": true, "apply_mode": "before_merge",
        "trigger_paths": ["scripts/**"], "depends_on": [id('W')], "held_by_pull_request_id": id('M') });
    let link = json!({ "id": id('F'), "user_id": id('P'), "host": "github.com", "login": "ada", "is_confirmed": false });
    let entry = json!({ "id": id('C'), "source": "manual", "title": "Moved", "author": "ada",
        "date": "2026-01-31T00:00:00Z" });
    let rules = json!({ "rules": [{ "pattern": "prod", "variable_set_names": ["defaults"], "workspace": {
        "branch": "main", "environment": "prod", "aws_account_id": "123456789012", "tags": { "team": "web" } } }] });
    let started = json!({ "task_id": id('T') });
    vec![
        ("GET /repositories", 200, json!({ "items": [repository] })),
        ("POST /repositories", 201, connected),
        ("GET /repositories/O", 200, repository.clone()),
        ("PATCH /repositories/O", 200, repository),
        ("POST /repositories/O/sync", 202, started.clone()),
        ("GET /repositories/O/rules", 200, rules.clone()),
        ("PATCH /repositories/O/rules", 200, rules),
        ("GET /deliveries", 200, json!({ "items": [pushed, opened] })),
        ("GET /pull-requests", 200, json!({ "items": [pull] })),
        ("GET /pull-requests/M", 200, pull),
        ("GET /workspaces/W/git", 200, git.clone()),
        ("PATCH /workspaces/W/git", 200, git),
        ("GET /forge-identities", 200, json!({ "items": [link] })),
        ("POST /forge-identities", 201, json!({ "identity": link, "code": "abc123" })),
        ("DELETE /forge-identities/F", 204, Value::Null),
        ("GET /changelog", 200, json!({ "items": [entry] })),
        ("POST /changelog", 201, entry),
        ("DELETE /changelog/C", 204, Value::Null),
        ("POST /changelog/sync", 202, started),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    [repositories(), directory_rules(), workspaces_and_runs(), links_and_changelog()].concat()
}

fn repositories() -> Vec<Row> {
    vec![
        (
            "repo connect https://github.com/acme/infra --git-host gitea --api-credential forge --poll-only --workspace web",
            r#"POST /repositories {"api_credential_id":"G","forge":"forgejo","poll_only":true,"url":"https://github.com/acme/infra","workspace_ids":["W"]}"#,
            Get("GET /tasks/T"),
            "repository github.com/acme/infra\nGit host github\nwebhook none; changes are found by polling\n\
             runs from Git 1 workspace\nstarted 2 runs",
        ),
        (
            "repo list",
            "GET /repositories",
            Get("GET /repositories"),
            "ID REPOSITORY PROVIDER SYNCED ERROR\nO github.com/acme/infra github -",
        ),
        ("repo show acme/infra", "GET /repositories/O", Get("GET /repositories/O"), REPOSITORY),
        (
            "repo edit O --no-api-credential --allow-forks false --trusted-bot renovate",
            r#"PATCH /repositories/O {"allow_forks":false,"api_credential_id":null,"trusted_bots":["renovate"]}"#,
            Get("PATCH /repositories/O"),
            REPOSITORY,
        ),
        (
            "repo edit O --atlantis-commands true --required-checks-only false --non-approving-bot renovate",
            r#"PATCH /repositories/O {"atlantis_commands":true,"non_approving_bots":["renovate"],"required_checks_only":false}"#,
            Get("PATCH /repositories/O"),
            REPOSITORY,
        ),
        (
            "repo edit O --no-non-approving-bots",
            r#"PATCH /repositories/O {"non_approving_bots":[]}"#,
            Get("PATCH /repositories/O"),
            REPOSITORY,
        ),
        ("repo sync", "POST /repositories/O/sync", Get("GET /tasks/T"), "Started 2 runs."),
        (
            "repo deliveries O",
            "GET /deliveries?repository_id=O",
            Get("GET /deliveries"),
            "RECEIVED EVENT BRANCH OR PR RESULT REASON\n- push main started started 1 run\n\
             - pull_request #7 no_run draft",
        ),
        (
            "repo pulls --status open",
            "GET /pull-requests?status=open",
            Get("GET /pull-requests"),
            "NUMBER STATUS AUTHOR WORKSPACES TITLE URL\n\
             7 open, draft ada 1 Add a cache https://github.com/acme/infra/pull/7",
        ),
        (
            "repo pull O 7",
            "GET /pull-requests?repository_id=O",
            Get("GET /pull-requests/M"),
            "pull request #7 Add a cache\nurl https://github.com/acme/infra/pull/7\nstatus open, draft\nauthor ada\n\
             branch cache into main\ncommit c0ffee\n\nWORKSPACE ENVIRONMENT PLAN RUN APPLY RUN NOTES\nweb prod R - outdated",
        ),
    ]
}

fn directory_rules() -> Vec<Row> {
    let table = "PATTERN ACTION BRANCH ENVIRONMENT CLOUD VARIABLE SETS TAGS\n\
        prod create main prod 123456789012 defaults team=web";
    let changed = Get("PATCH /repositories/O/rules");
    vec![
        ("repo rule list", "GET /repositories/O/rules", Get("GET /repositories/O/rules"), table),
        (
            "repo rule set prod --environment prod --aws-account payments --tag team=web",
            r#"PATCH /repositories/O/rules {"set":[{"pattern":"prod","workspace":{"aws_account_id":"123456789012","environment":"prod","tags":{"team":"web"},"variable_set_ids":[]}}]}"#,
            changed,
            table,
        ),
        (
            "repo rule delete sandbox --repo acme/infra",
            r#"PATCH /repositories/O/rules {"remove":["sandbox"]}"#,
            changed,
            table,
        ),
    ]
}

fn workspaces_and_runs() -> Vec<Row> {
    let git = "runs from Git on\nrepository github.com/acme/infra\napply mode before-merge\ntrigger paths scripts/**\n\
        depends on web@prod\nheld by pull request #7 Add a cache";
    vec![
        ("workspace git W", "GET /workspaces/W/git", Get("GET /workspaces/W/git"), git),
        (
            "workspace git W --disable --apply-mode before-merge --no-depends-on",
            r#"PATCH /workspaces/W/git {"apply_mode":"before_merge","depends_on":[],"webhook_enabled":false}"#,
            Get("PATCH /workspaces/W/git"),
            git,
        ),
        (
            "run release R",
            "POST /runs/R/release",
            Get("POST /runs/R/release"),
            "Released run R. Follow it: plumb run logs R --follow",
        ),
    ]
}

fn links_and_changelog() -> Vec<Row> {
    vec![
        (
            "git-host link github.com ada",
            r#"POST /forge-identities {"host":"github.com","login":"ada"}"#,
            Get("POST /forge-identities"),
            "plumb link abc123",
        ),
        (
            "git-host list",
            "GET /forge-identities",
            Get("GET /forge-identities"),
            "ID HOST LOGIN STATUS USER\nF github.com ada unconfirmed P",
        ),
        ("git-host unlink F", "DELETE /forge-identities/F", Nothing, "Unlinked the account."),
        (
            "changelog list",
            "GET /changelog",
            Get("GET /changelog"),
            "ID DATE SOURCE AUTHOR TITLE\nC 2026-01-31 manual ada Moved",
        ),
        (
            "changelog add Moved --date 2026-01-31",
            r#"POST /changelog {"date":"2026-01-31","title":"Moved"}"#,
            Get("POST /changelog"),
            "Added changelog entry C.",
        ),
        ("changelog delete C", "DELETE /changelog/C", Nothing, "Deleted the changelog entry."),
        (
            "changelog sync",
            r#"POST /changelog/sync {"repository_id":"O"}"#,
            Get("GET /tasks/T"),
            "Changelog entries added: 3.",
        ),
    ]
}
