//! The Lambda `console`.

use plumbline_console::Files;

// Not through `plumbline-api`, which would link the core into this function.
#[path = "../../api/src/stages.rs"]
#[expect(unreachable_pub, reason = "the file is public in its own crate")]
mod stages;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), lambda_http::Error> {
    lambda_http::tracing::init_default_subscriber();
    lambda_http::run(stages::any_stage(plumbline_console::router(Files::of_build()))).await
}
