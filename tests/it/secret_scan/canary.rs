//! Secrets that real Terraform has used are in no object and no row once their stated time has passed.

use std::collections::BTreeSet;
use std::io::{Cursor, Read as _};
use std::path::Path;
use std::time::Duration;

use plumbline_core::Deps;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::db::testing::set_clock_offset;
use plumbline_emulator::Emulator;
use plumbline_test_support::emulator::program::{DEADLINE, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::polling::{ensure, poll};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use serde_json::json;

use super::places::files;
use super::scanner::{Hit, Scanner};
use super::stage::id;

const CANARIES: [(&str, &str); 2] = [("pw", "canary-in-the-state"), ("token", "canary-only-in-plans")];
const STACK: &str = r#"
variable "pw" { sensitive = true }
variable "token" { sensitive = true }
resource "terraform_data" "h" { input = var.pw }
output "pw" {
  value     = var.pw
  sensitive = true
}
"#;
const CIPHERTEXTS: &str = "
    SELECT value_sealed FROM variables UNION SELECT value_sealed FROM deployed_secrets
    UNION SELECT variables_sealed FROM runs UNION SELECT pinned_variables_sealed FROM runs EXCEPT SELECT NULL";
const ZSTD: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

#[tokio::test(flavor = "multi_thread")]
async fn a_canary_is_nowhere_after_its_workspace_was_deleted() {
    let scratch = scratch();
    let emulator = Emulator::start(initialised(scratch.path().join("home")).await).await.unwrap();
    let (deps, objects) = (&emulator.deps, scratch.path().join("home/objects"));
    let root = scratch.path().join("git");
    std::fs::create_dir(&root).unwrap();
    let repository = serve(&root, None).await;
    init_with_work_tree(&root, &repository.url);
    std::fs::write(root.join("work/main.tf"), STACK).unwrap();
    commit_and_push(&root.join("work")).await;
    let session = Session::sign_in(&emulator.facts).await;
    session.put("integrations/drift", json!({ "interval_hours": 0 })).await;
    let workspace = session.import(&repository.url).await.remove(0);
    for (key, value) in CANARIES {
        let variable = json!({ "key": key, "value": value, "is_secret": true });
        session.post(&format!("workspaces/{workspace}/variables"), variable).await;
    }
    plan(&session, &workspace, "plan").await;
    session.apply(&workspace).await;
    plan(&session, &workspace, "drift").await;
    let ciphertexts = texts(deps, CIPHERTEXTS).await;
    let sealed = ciphertexts.iter().map(|text| ("ciphertext", text.as_str()));
    let scanner = Scanner::new(CANARIES.into_iter().chain(sealed));
    let hits = search(deps, &objects, &scanner).await;
    for (secret, place) in [("token", "/plan_json"), ("pw", ".tfstate"), ("ciphertext", "table runs")] {
        assert!(hits.iter().any(|hit| hit.secret == secret && hit.place.ends_with(place)), "{hits:#?}");
    }

    let is_live = |hit: &Hit| hit.secret == "ciphertext" || hit.place.ends_with(".tfstate");
    sweep_on_day(deps, 8, &objects, &scanner, is_live).await;

    let session = Session::sign_in(&emulator.facts).await;
    // This run's values have not expired when the workspace is deleted.
    plan(&session, &workspace, "plan").await;
    let delete = session.http.delete(format!("{}/api/v1/workspaces/{workspace}?force=true", session.url));
    let response = delete.bearer_auth(&session.token).header("X-Business-Unit", "default").send().await;
    assert_eq!(response.unwrap().status(), 204);
    assert!(!search(deps, &objects, &scanner).await.is_empty(), "the files wait for their period");

    sweep_on_day(deps, 15, &objects, &scanner, |_| false).await;
    assert!(texts(deps, CIPHERTEXTS).await.is_empty());
    emulator.stop().await.unwrap();
}

async fn plan(session: &Session, workspace: &str, command: &str) {
    let run = session.post("runs", json!({ "workspace_id": workspace, "command": command })).await;
    session.run(&id(&run), "planned").await;
}

/// Sweeps until only allowed hits remain. It polls because the emulator's reconciler may hold some of the rows.
async fn sweep_on_day(
    deps: &Deps,
    day: u64,
    objects: &Path,
    scanner: &Scanner,
    is_allowed: fn(&Hit) -> bool,
) {
    set_clock_offset(&deps.db.conn().await.unwrap(), Duration::from_hours(24 * day)).await.unwrap();
    poll(DEADLINE, Duration::from_millis(500), || async {
        run_sweeps(deps, &FakeLauncher::default()).await;
        let hits = search(deps, objects, scanner).await;
        ensure(hits.iter().all(is_allowed), &format!("on day {day}: {hits:#?}"))
    })
    .await;
}

/// Searches every row and object. The scanner itself sees through gzip, tar, hexadecimal and base64.
async fn search(deps: &Deps, objects: &Path, scanner: &Scanner) -> BTreeSet<Hit> {
    let mut hits = BTreeSet::new();
    for table in texts(deps, "SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'").await {
        let rows = texts(deps, &format!("SELECT to_jsonb(t)::text FROM {table} t")).await;
        hits.extend(scanner.scan(&format!("table {table}"), rows.concat().as_bytes()));
    }
    for (name, path) in files(objects) {
        let Ok(bytes) = std::fs::read(path) else { continue };
        assert!(!bytes.starts_with(&ZSTD), "{name} needs a zstd decoder in this test");
        hits.extend(scanner.scan(&name, &bytes));
        let Ok(mut archive) = zip::ZipArchive::new(Cursor::new(bytes)) else { continue };
        for index in 0..archive.len() {
            let mut entry = Vec::new();
            archive.by_index(index).unwrap().read_to_end(&mut entry).unwrap();
            hits.extend(scanner.scan(&name, &entry));
        }
    }
    hits
}

async fn texts(deps: &Deps, sql: &str) -> Vec<String> {
    deps.db.conn().await.unwrap().query(sql, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}
