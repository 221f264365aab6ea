//! Routing between the web console and the API. These tests pass with or without a built console.

use plumbline_emulator::{Emulator, Hosting, Options};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::client;
use plumbline_test_support::emulator::template::initialised;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_reach_the_console_and_unknown_api_paths_stay_problems() {
    for hosting in [Hosting::Process, Hosting::Lambda] {
        let scratch = scratch();
        let options = Options { hosting, ..initialised(scratch.path()).await };
        let emulator = Emulator::start(options).await.expect("it starts");
        let get = |path: &str| client().get(format!("{}{path}", emulator.url())).send();

        for path in ["/", "/u/default/runs", "/auth/oidc-finish"] {
            let page = get(path).await.expect("a response");
            assert_eq!(page.status(), 200, "{hosting:?} {path}");
            assert_eq!(page.headers()["referrer-policy"], "same-origin", "{hosting:?} {path}");
        }
        for path in ["/api/v3/runs", "/.well-known/unknown.json", "/objects/a"] {
            let problem = get(path).await.expect("a response");
            assert_eq!(problem.status(), 404, "{hosting:?} {path}");
            assert_eq!(problem.headers()["content-type"], "application/problem+json", "{hosting:?} {path}");
        }
        emulator.stop().await.expect("it stops");
    }
}
