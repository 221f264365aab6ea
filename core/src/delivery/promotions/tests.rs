//! The pure rules, as tables.

use super::counterparts::{check_copy, select};
use super::rules::{Ambiguous, Candidates, check_cluster, check_found, choose, copy_of, shared};
use super::{Chain, NewPromotion};
use crate::formats::ids::{ClusterId, WorkspaceId};
use crate::formats::workspaces::Next;
use crate::targets::workspaces::{Workspace, WorkspaceKind};

fn workspace(number: u128, environment: &str, account: &str, region: &str) -> Workspace {
    let now = "2026-01-01T00:00:00Z";
    serde_json::from_value(serde_json::json!({
        "id": uuid::Uuid::from_u128(number), "business_unit_id": uuid::Uuid::from_u128(1), "name": "net",
        "kind": "terraform", "environment": environment, "aws_account_id": account, "region": region,
        "repo_url": "https://git.example.com/infra.git", "repo_ref": "main", "tf_working_dir": "net",
        "tool": "terraform", "tool_version": "1.10.5", "tags": { "team": "core" }, "state_writes": "runs_only",
        "state_backend": "s3", "webhook_enabled": true, "state_aws_account_id": null,
        "azure_subscription_id": "s", "gcp_project_id": "p", "cluster_id": null, "path_status": "ok",
        "drift_status": "clean", "drift_checked_at": now, "is_drift_stale": false, "active_run_id": null, "blocked": null, "locked": null, "version": 3,
        "created_at": now, "updated_at": now,
    }))
    .unwrap()
}

fn named(account: Option<&str>, region: Option<&str>) -> NewPromotion {
    let text = |text: Option<&str>| text.map(str::to_owned);
    NewPromotion { aws_account_id: text(account), region: text(region), ..NewPromotion::default() }
}

#[test]
fn a_chain_names_what_comes_next() {
    let chain = Chain::parse("dev, staging,prod").unwrap();
    assert_eq!(chain.after("dev"), Next::Environment("staging".into()));
    assert_eq!(chain.after("staging"), Next::Environment("prod".into()));
    assert_eq!((chain.after("prod"), chain.after("qa")), (Next::End, Next::Unknown));
    for bad in ["", "dev", "dev,", "dev,dev", "dev,a b", ",dev"] {
        assert_eq!(Chain::parse(bad), None, "{bad:?}");
    }
}

#[test]
fn the_target_is_the_remembered_one_then_the_place_then_the_only_free_one() {
    let source = workspace(1, "dev", "111111111111", "eu-west-1");
    let there = [
        workspace(2, "staging", "111111111111", "eu-west-1"),
        workspace(3, "staging", "222222222222", "eu-west-1"),
        workspace(4, "staging", "222222222222", "us-east-1"),
    ];
    let id = |at: usize| there[at].id;
    let chosen = |there: &[Workspace], remembered: Option<WorkspaceId>, taken: &[WorkspaceId], new| {
        let candidates = Candidates { there, remembered, taken };
        choose(&source, &new, &candidates).map(|found| found.map(|one| one.id))
    };
    let (unnamed, account) = (named(None, None), named(Some("222222222222"), None));
    let region = named(None, Some("us-east-1"));
    assert_eq!(chosen(&there, Some(id(2)), &[], unnamed.clone()), Ok(Some(id(2))));
    assert_eq!(chosen(&there, Some(id(2)), &[], named(None, Some("eu-west-1"))), Ok(Some(id(0))));
    assert_eq!(chosen(&there, None, &[], unnamed.clone()), Ok(Some(id(0))));
    assert_eq!(chosen(&there, None, &[], account), Ok(Some(id(1))));
    assert_eq!(chosen(&there, None, &[], region), Ok(Some(id(2))));
    assert_eq!(chosen(&there[1..], None, &[], unnamed.clone()), Err(Ambiguous));
    assert_eq!(chosen(&there[1..], None, &[id(1)], unnamed.clone()), Ok(Some(id(2))));
    assert_eq!(chosen(&there[1..], None, &[id(1), id(2)], unnamed.clone()), Ok(None));
    assert_eq!(chosen(&there, None, &[], named(Some("333333333333"), None)), Ok(None));
    assert_eq!(chosen(&[], None, &[], unnamed), Ok(None));
}

#[test]
fn a_copy_has_everything_but_pushes_and_the_credentials_of_an_account_that_was_replaced() {
    let mut source = workspace(1, "dev", "111111111111", "eu-west-1");
    source.state_aws_account_id = Some("111111111111".into());
    let copy = copy_of(&source, "staging", &named(None, None));
    assert_eq!((copy.environment.as_str(), copy.webhook_enabled), ("staging", false));
    let mut twin = source.clone();
    twin.environment = copy.environment.clone();
    twin.webhook_enabled = false;
    let unchanged = crate::targets::workspaces::WorkspaceChange::default().over(twin);
    assert_eq!(format!("{copy:?}"), format!("{unchanged:?}"));

    let copy = copy_of(&source, "staging", &named(Some("222222222222"), None));
    assert_eq!((copy.aws_account_id.as_str(), copy.state_aws_account_id), ("222222222222", None));
    source.state_aws_account_id = Some("999999999999".into());
    let copy = copy_of(&source, "staging", &named(Some("222222222222"), None));
    assert_eq!(copy.state_aws_account_id.as_deref(), Some("999999999999"));
}

#[test]
fn what_both_use_is_said_and_what_differs_from_the_request_is_refused() {
    let source = workspace(1, "dev", "111111111111", "eu-west-1");
    let mut target = workspace(2, "staging", "222222222222", "eu-west-1");
    target.gcp_project_id = Some("q".into());
    assert_eq!(shared(&source, &target), ["region", "azure_subscription_id"]);
    let refused = |new: NewPromotion| check_found(&target, &new).map_err(|error| error.field);
    assert_eq!(refused(named(None, None)), Ok(()));
    let subscription =
        |id: &str| NewPromotion { azure_subscription_id: Some(id.into()), ..named(None, None) };
    assert_eq!(refused(subscription("S")), Ok(()), "Azure's ids have no case");
    assert_eq!(refused(subscription("t")), Err("azure_subscription_id"));
}

#[test]
fn a_chart_never_goes_to_the_cluster_that_it_comes_from() {
    let cluster = |number: u128| Some(ClusterId(uuid::Uuid::from_u128(number)));
    let mut source = workspace(1, "dev", "global", "global");
    source.cluster_id = cluster(7);
    assert!(check_cluster(&source, cluster(7)).is_ok(), "Terraform may share one");
    source.kind = WorkspaceKind::Helm;
    assert_eq!(check_cluster(&source, cluster(7)).unwrap_err().field, "cluster_id");
    assert!(check_cluster(&source, cluster(8)).is_ok());
}

#[test]
fn var_files_select_among_deployments_of_one_directory() {
    let with_file = |number, environment, file: &str| Workspace {
        var_files: vec![file.into()],
        ..workspace(number, environment, "global", "global")
    };
    let source = with_file(1, "dev", "dev-b.tfvars");
    let there = [with_file(2, "staging", "staging-a.tfvars"), with_file(3, "staging", "staging-b.tfvars")];
    let file = |file: &str| NewPromotion { var_files: Some(vec![file.into()]), ..named(None, None) };
    let chosen = |there: &[Workspace], taken: &[WorkspaceId], new| {
        let candidates = Candidates { there, remembered: None, taken };
        choose(&source, &new, &candidates).map(|found| found.map(|one| one.id))
    };
    assert_eq!(chosen(&there, &[], named(None, None)), Err(Ambiguous));
    assert_eq!(chosen(&there, &[], file("./staging-b.tfvars")), Ok(Some(there[1].id)));
    assert_eq!(chosen(&there, &[there[0].id], named(None, None)), Ok(Some(there[1].id)));
    assert_eq!(chosen(&there[..1], &[there[0].id], file("staging-b.tfvars")), Ok(None));
    // A mistyped file is an error, not a second workspace.
    assert_eq!(chosen(&there[1..], &[], file("stagin-b.tfvars")), Ok(Some(there[1].id)));
    assert_eq!(check_found(&there[1], &file("stagin-b.tfvars")).unwrap_err().field, "var_files");
}

/// A workspace from `NAME:DIRECTORY`.
fn placed(number: u128, environment: &str, text: &str) -> Workspace {
    let (name, directory) = text.split_once(':').unwrap();
    Workspace {
        name: name.into(),
        tf_working_dir: directory.into(),
        ..workspace(number, environment, "global", "global")
    }
}

#[test]
fn the_target_differs_from_the_source_only_by_the_environment() {
    for (source, there, expected) in [
        ("dev:envs/dev", &["db:envs/prod/db", "live:envs/prod"][..], Ok(Some("live"))),
        ("a:live/development/app", &["b:live/production/db", "c:live/production/app"], Ok(Some("c"))),
        ("a:app-dev", &["b:app-prod", "c:web-prod"], Ok(Some("b"))),
        ("app-dev:111/app", &["app-prod:222/app", "web-prod:222/web"], Ok(Some("app-prod"))),
        ("app-dev:stack", &["web-prod:stack", "app-prod:stack"], Ok(Some("app-prod"))),
        ("app:team-a/app", &["app:team-b/app"], Ok(None)),
        ("app:envs/dev", &["app:envs/dev"], Ok(Some("app"))),
        ("a:envs/dev", &["b:envs/prod", "c:envs/production"], Err(Ambiguous)),
        ("dev:envs/dev", &["dev:envs/dev", "prod:envs/prod"], Ok(Some("prod"))),
    ] {
        let there = Vec::from_iter((2..).zip(there).map(|(number, text)| placed(number, "prod", text)));
        let all = Candidates { there: &there, remembered: None, taken: &[] };
        let found = select(&placed(1, "dev", source), "prod", &named(None, None), &all);
        let found = found.map(|found| found.map(|one| one.name));
        assert_eq!(found, expected.map(|name| name.map(str::to_owned)), "{source}");
    }
}

#[test]
fn a_remembered_copy_of_the_sources_directory_is_ambiguous_beside_the_next_environments_own() {
    let there = [placed(2, "prod", "dev:envs/dev"), placed(3, "prod", "prod:envs/prod")];
    let found = |remembered: &Workspace| {
        let all = Candidates { there: &there, remembered: Some(remembered.id), taken: &[] };
        select(&placed(1, "dev", "dev:envs/dev"), "prod", &named(None, None), &all)
    };
    assert_eq!(found(&there[0]), Err(Ambiguous));
    assert_eq!(found(&there[1]), Ok(Some(there[1].clone())));
}

#[test]
fn a_copy_names_the_sources_environment_in_no_path() {
    for (from, to, directory, file, refused) in [
        ("dev", "prod", "envs/dev", "a.tfvars", Some("target_workspace_id")),
        ("dev", "prod", "envs/development", "a.tfvars", Some("target_workspace_id")),
        ("blue", "green", "app-blue", "a.tfvars", Some("target_workspace_id")),
        ("qa", "test", "envs/qa", "a.tfvars", Some("target_workspace_id")),
        ("dev", "prod", "app", "env/development.tfvars", Some("var_files")),
        ("dev", "prod", "devices/load-test", "prod.tfvars", None),
        ("qa", "test", "app", "test.tfvars", None),
        ("prod", "prod-eu", "app", "prod-eu.tfvars", None),
    ] {
        let source = placed(1, from, &format!("app:{directory}"));
        let new = NewPromotion { var_files: Some(vec![file.into()]), ..named(None, None) };
        let found = check_copy(&source, &copy_of(&source, to, &new)).err().map(|error| error.field);
        assert_eq!(found, refused, "{directory} {file}");
    }
}
