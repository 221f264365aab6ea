//! The commands of `plumb pool`, and the pool of a workspace and a run.

use plumbline_test_support::cli::server::Reply;
use serde_json::{Value, json};

use super::Scripts::{Get, Nothing};
use super::world::{self, id, path, server};
use super::{Row, asked, plain, run};

fn pool() -> Value {
    let agent = |letter: char, name: &str, status: &str| {
        json!({ "id": id(letter), "token_id": id('K'), "name": name, "version": "1.0.0", "profiles": ["large"],
                "slots": 2, "executors": 1, "status": status })
    };
    json!({
        "id": id('P'), "name": "dc", "allow_forks": false, "allow_uploads": true, "workspace_count": 4,
        "agents_online": 1, "free_slots": 1, "queue_length": 3, "git_credentials": ["a", "b"],
        "oldest_waiting": { "run_id": id('R'), "workspace_name": "web" }, "tokens": [{ "id": id('K') }],
        "agents": [agent('A', "one", "offline"), agent('C', "two", "online"), agent('F', "two", "offline")],
    })
}

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let token = json!({ "id": id('K'), "secret": "plp_1", "warning": "It gives access to secrets." });
    let mut created = pool();
    created["token"] = token.clone();
    vec![
        ("GET /pools", 200, json!({ "items": [pool()] })),
        ("POST /pools", 201, created),
        ("GET /pools/P", 200, pool()),
        ("PATCH /pools/P", 200, pool()),
        ("DELETE /pools/P", 204, Value::Null),
        ("POST /pools/P/tokens", 201, token),
        ("DELETE /pools/P/tokens/K", 204, Value::Null),
        (CONFIRM, 204, Value::Null),
    ]
}

const CONFIRM: &str = "POST /pools/P/agents/A/confirm-stopped";
const DC: &str = "pool dc\nid P\nworkspaces 4\nfork plans refused\nuploads allowed\ngit credentials a,b\nfree slots 1\nqueued 3\n\
    oldest waiting run R of web, queued -\n\nAGENT ID NAME STATUS BUSY LAST CONTACT VERSION PROFILES\n\
    A one offline 1/2 - 1.0.0 large\nC two online 1/2 - 1.0.0 large\nF two offline 1/2 - 1.0.0 large\n\n\
    TOKEN ID CREATED AGENTS ONLINE\nK - 1";

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "pool list",
            "GET /pools",
            Get("GET /pools"),
            "NAME WORKSPACES AGENTS ONLINE FREE SLOTS QUEUED OLDEST WAITING\ndc 4 1 1 3 web, queued -",
        ),
        ("pool show dc", "GET /pools/P", Get("GET /pools/P"), DC),
        (
            "pool create dc --allow-uploads true",
            r#"POST /pools {"allow_uploads":true,"name":"dc"}"#,
            Get("POST /pools"),
            "plp_1",
        ),
        (
            "pool update P --allow-forks false --git-credentials a,b",
            r#"PATCH /pools/P {"allow_forks":false,"git_credentials":["a","b"]}"#,
            Get("PATCH /pools/P"),
            DC,
        ),
        ("pool delete dc --yes", "DELETE /pools/P", Nothing, "Deleted pool dc."),
        ("pool create-token dc", "POST /pools/P/tokens", Get("POST /pools/P/tokens"), "plp_1"),
        ("pool revoke-token dc K --yes", "DELETE /pools/P/tokens/K", Nothing, "Revoked token K of pool dc."),
        (
            "pool confirm-stopped dc one --yes",
            CONFIRM,
            Nothing,
            "Marked agent one and its executors as stopped.",
        ),
    ]
}

#[tokio::test]
async fn a_token_comes_with_its_warning_and_the_agent_command() {
    let server = server("pool").await;

    let created = run(&server, "pool create dc", &[]).await;
    let quiet = run(&server, "pool create-token dc", &["--quiet"]).await;

    let command = "plumbline-server agent --server SERVER --token-file FILE";
    assert!(plain(&created.stderr, &server).contains(command), "{created:?}");
    for ran in [created, quiet] {
        assert!(ran.stderr.contains("access to secrets") && !ran.stderr.contains("plp_1"), "{ran:?}");
    }
}

#[tokio::test]
async fn only_one_named_and_confirmed_agent_is_marked_as_stopped() {
    let server = server("pool").await;
    for (line, error) in [
        ("pool confirm-stopped cd one --yes", "existing pools: dc"),
        ("pool confirm-stopped dc three --yes", "unknown agent"),
        ("pool confirm-stopped dc two --yes", "several agents"),
        ("pool confirm-stopped dc one", "--yes"),
    ] {
        let ran = run(&server, line, &[]).await;
        assert!(ran.code != 0 && ran.stderr.contains(error), "{line}: {ran:?}");
    }
    assert_eq!(asked(&server, CONFIRM), "nothing");
}

#[tokio::test]
async fn a_workspace_selects_a_pool_and_the_profiles_of_its_agents() {
    let server = server("plan").await;
    for (route, _, mut body) in world::replies("plan") {
        if ["GET /workspaces/W", "GET /runs/R"].contains(&route) {
            body["pool"] = json!("dc");
            server.on("GET", &path(route.trim_start_matches("GET ")), [Reply::json(&body)]);
        }
    }

    for line in ["workspace show W", "run show R"] {
        let ran = run(&server, line, &[]).await;
        assert!(plain(&ran.stdout, &server).contains("\nagent pool dc\n"), "{ran:?}");
    }
    for (options, body) in [
        (["--pool", "dc"], r#"{"pool":"dc"}"#),
        (["--pool", "none"], r#"{"pool":"none"}"#),
        (["--profile", "gpu"], r#"{"executor_profile":"gpu"}"#),
    ] {
        let ran = run(&server, "workspace update W", &options).await;
        assert_eq!(asked(&server, "PUT /workspaces/W"), format!("PUT /workspaces/W {body}"), "{ran:?}");
    }
    let leaving = run(&server, "workspace update W --pool none --profile gpu", &[]).await;
    assert!(leaving.stderr.contains("available: default, large"), "{leaving:?}");
}
