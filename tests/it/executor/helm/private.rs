//! Charts that are not for everybody.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Redirect};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_core::formats::protocol::ChartLogin;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::helm::world::helms;
use plumbline_test_support::executor::world::{Finished, open_directory};

use super::sources::{chart_files, registry};
use super::world::HelmFixture;

const PASSWORD: &str = "hunter2-of-charts";

fn basic() -> String {
    format!("Basic {}", STANDARD.encode(format!("reader:{PASSWORD}")))
}

/// Path and `Authorization` of each request.
type Seen = Arc<Mutex<Vec<(String, Option<String>)>>>;

/// A server of files that notes what it is asked. With `archives_at` it has an index alone, for whoever has the login, and
/// redirects for everything else.
async fn serve(files: BTreeMap<String, Vec<u8>>, archives_at: Option<String>) -> (u16, Seen) {
    type Server = (Seen, BTreeMap<String, Vec<u8>>, Option<String>);
    let seen = Seen::default();
    let answer = |State((noted, files, archives_at)): State<Server>, uri: Uri, headers: HeaderMap| async move {
        let sent = headers.get(header::AUTHORIZATION).map(|sent| sent.to_str().unwrap().to_owned());
        noted.lock().unwrap().push((uri.path().to_owned(), sent.clone()));
        if archives_at.is_some() && sent != Some(basic()) {
            return StatusCode::UNAUTHORIZED.into_response();
        }
        match (archives_at, files.get(uri.path().trim_start_matches('/'))) {
            (Some(elsewhere), _) if uri.path() != "/index.yaml" => {
                Redirect::temporary(&format!("{elsewhere}{}", uri.path())).into_response()
            }
            (_, Some(file)) => file.clone().into_response(),
            (_, None) => StatusCode::NOT_FOUND.into_response(),
        }
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let router = Router::new().fallback(answer).with_state((Arc::clone(&seen), files, archives_at));
    tokio::spawn(async move { axum::serve(listener, router).await });
    (port, seen)
}

/// A `helm` that first writes down its environment.
fn watched(helm: &Path, tools: &Path, signs: &Path) -> PathBuf {
    let script = format!("#!/bin/bash\nenv > {}/$1.$$\nexec '{}' \"$@\"\n", signs.display(), helm.display());
    fake_tool::install(tools, "watched", "helm", &script)
}

/// Plans with these logins.
async fn plan(shop: &HelmFixture, repositories: &[&str]) -> Finished {
    let fake = FakeCallback::start(shop.world.bundle.clone()).await;
    let login = |repository: &&str| ChartLogin {
        repository: (*repository).into(),
        username: "reader".into(),
        password: PASSWORD.into(),
    };
    *fake.chart_logins.lock().unwrap() = repositories.iter().map(login).collect();
    let planned = shop.world.start_against(fake).finish().await;
    let shown = planned.fake.all_logs() + &shop.world.executor_log();
    assert!(!shown.contains(PASSWORD) && !shown.contains(&basic()[6..]), "{shown}");
    planned
}

fn settings(chart: &str) -> String {
    format!("helm: {{release_name: one, {chart}}}\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_fetching_calls_have_the_login_and_send_it_to_no_other_host() {
    for helm in helms() {
        let files: BTreeMap<_, _> = chart_files(&helm).into();
        let (elsewhere, others_saw) = serve(files.clone(), None).await;
        // Another name is another host.
        let (port, seen) = serve(files, Some(format!("http://localhost:{elsewhere}"))).await;
        let url = format!("http://127.0.0.1:{port}/");
        let (tools, signs) = (open_directory(), open_directory());
        let own = settings(&format!("chart: sub, repo: '{url}'"));
        let shop = HelmFixture::with(watched(&helm, tools.path(), signs.path()), &[("plumbline.yaml", &own)]);

        let planned = plan(&shop, &[&url]).await;

        assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
        assert_eq!(planned.fake.told().chart_repositories, [url.as_str()]);
        assert!(seen.lock().unwrap().iter().all(|(_, sent)| *sent == Some(basic())), "{seen:?}");
        assert_eq!(*others_saw.lock().unwrap(), [("/sub-0.1.0.tgz".to_owned(), None)]);
        let mut with_login = Vec::new();
        for call in std::fs::read_dir(signs.path()).unwrap().flatten() {
            let environment = std::fs::read_to_string(call.path()).unwrap();
            assert!(!environment.contains(PASSWORD), "{environment}");
            if let Some(path) =
                environment.lines().find_map(|line| line.strip_prefix("HELM_REPOSITORY_CONFIG="))
            {
                with_login.push(call.file_name().to_string_lossy().split('.').next().unwrap().to_owned());
                assert!(!Path::new(path).exists(), "it goes with the step");
            }
        }
        with_login.sort_unstable();
        assert_eq!(with_login, ["pull", "repo"]);

        let refused = plan(&shop, &[]).await.fake.told().failed.clone().expect("a report").error;
        assert!(refused.contains("add a Git credential"), "{refused}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dependencies_of_a_private_repository_are_fetched() {
    for helm in helms() {
        let files: BTreeMap<_, _> = chart_files(&helm).into();
        let (elsewhere, _) = serve(files.clone(), None).await;
        let (port, _) = serve(files, Some(format!("http://localhost:{elsewhere}"))).await;
        let url = format!("http://127.0.0.1:{port}");
        let chart = format!(
            "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies: [{{name: sub, version: 0.1.x, repository: '{url}'}}]\n"
        );
        let own = settings("chart: .");
        let shop = HelmFixture::with(helm, &[("plumbline.yaml", &own), ("Chart.yaml", &chart)]);
        let planned = plan(&shop, &[&url]).await;
        assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_registry_gets_the_login_for_its_host() {
    for helm in helms() {
        let [_, (_, chart)] = chart_files(&helm);
        let address = format!("oci://{}/charts/sub", registry(chart, Some(basic())).await);
        let own = settings(&format!("chart: '{address}'"));
        let shop = HelmFixture::with(helm, &[("plumbline.yaml", &own)]);
        let planned = plan(&shop, &[&address]).await;
        assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
        let refused = plan(&shop, &[]).await.fake.told().failed.clone().expect("a report").error;
        assert!(refused.contains("add a Git credential"), "{refused}");
    }
}
