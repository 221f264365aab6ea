//! What the comment shows, and how large it is.

use plumbline_test_support::forges::{ALICE, BOB};

use super::pull::{APPROVE, CHOOSE, MERGE};
use super::{Day, resource};

/// The directory that no longer exists at the end of the day.
pub(super) const REMOVED: &str = "dev/acl";
const MODULE_COMMENT_BYTES_MAX: usize = 2_500;

/// Prints the comments that the manual shows.
pub(super) async fn first_pull_request(day: &Day<'_>) {
    let pull = day.add(ALICE, &["prod/web"], "logs").await;
    let planned = pull.follow_until(APPROVE).await;
    let applied = pull.finish(1).await;
    eprintln!("After the plan:\n{}\nAfter the apply:\n{}", planned.0, applied.0);
    planned.has(&["| planned", "1 to add", "terraform_data.logs"]);
    applied.has(&["1 applied", "1 to add", "terraform_data.logs", "`bob`"]);
}

pub(super) async fn module_change(day: &Day<'_>) {
    let code = resource("logs", "{ bucket = \"${var.name}-logs\", retention_days = 30 }");
    let pull = day.write("modules/service/logs.tf", &code).await;
    let planned = pull.follow_until(APPROVE).await;
    let approve = planned.has(&[": 10 to add\n"]).offer("approve");
    for (selection, count) in [("-d dev/*", 3), ("-p prod-svc3 -p prod-svc4", 5)] {
        pull.command(BOB, &format!("{approve} {selection}")).await;
        let text = pull.shows(&["`bob`"]).await.0;
        let approved = text.lines().filter(|line| line.contains("| `bob`"));
        assert_eq!(approved.flat_map(|line| line.matches("](")).count(), count, "{text}");
    }
    pull.follow_until(MERGE).await;

    let other = day.add(ALICE, &["dev/svc0", "dev/svc1", "dev/svc2"], "probe").await;
    other.follow_until(APPROVE).await;
    other.merge_unapproved().await;
    other.finish(0).await.has(&["3 applied", "auto-apply rule"]);

    let replanned = pull.shows(&[&format!("after the apply of {other}"), APPROVE]).await;
    replanned.lacks(&["0 of ", planned.link("dev-svc0")]);
    replanned.has(&Vec::from_iter((3..10).map(|at| planned.link(&format!("prod-svc{at}")))));
    let applied = pull.finish(2).await;

    assert_eq!(planned.0.matches("| 0 of ").count(), 1, "{}", planned.0);
    for text in [&planned.0, &applied.has(&["10 applied"]).0] {
        eprintln!("The comment of ten workspaces has {} bytes.", text.len());
        assert!(text.len() < MODULE_COMMENT_BYTES_MAX, "{text}");
        assert_eq!(text.matches("retention_days").count(), 1, "{text}");
    }
}

pub(super) async fn long_values_and_removal(day: &Day<'_>) {
    let path = format!("{REMOVED}/main.tf");
    let code = |last: &str| {
        let ranges = format!(r#"join(",", concat([for i in range(30) : "10.20.${{i}}.0/24"], ["{last}"]))"#);
        let policy = r#"jsonencode({ Statement = [for i in range(6) : { Effect = "Allow", Resource = "arn:aws:s3:::bucket-${i}" }] })"#;
        resource("ranges", &ranges)
            + &resource("policy", policy)
            + &resource("script", r#""echo start\necho end\n""#)
            + &resource("ports", r#"[for i in range(12) : "port-${i}-tcp"]"#)
    };
    let created = day.write(&path, &code("10.99.0.0/24")).await.finish(1).await.0;
    let line = |text: &str| created.lines().position(|line| line.contains(text)).expect(&created);
    for (earlier, later) in [("bucket-0", "bucket-5"), ("echo start", "echo end"), ("port-2-", "port-10-")] {
        assert!(line(earlier) < line(later), "{earlier} is not above {later}:\n{created}");
    }

    let widened = day.write(&path, &code("0.0.0.0/0")).await;
    widened.follow_until(APPROVE).await.has(&["10.99.0.0/24", "0.0.0.0/0"]);
    widened.finish(1).await;

    day.write(&path, "terraform {}\n").await.finish(1).await.has(&["1 applied", "4 to destroy"]);
    let removal = day.open(ALICE, &[(path.as_str(), None)]).await;
    removal.command(ALICE, removal.follow_until(CHOOSE).await.offer("keep")).await;
    removal.finish(0).await.has(&["Merged as", "1 removed"]);
}

pub(super) async fn var_files(day: &Day<'_>) {
    let qa = day.write("api/env/qa.tfvars", "size = 1\n").await;
    qa.finish(1).await.has(&["1 applied", "api-qa"]).lacks(&["api-live"]);

    let demo = day.write("api/env/demo.tfvars", "size = 2\n").await;
    demo.follow_until(APPROVE).await.has(&["**new stack**", "`env/demo.tfvars`", "2 to add"]);
    demo.close().await;
}
