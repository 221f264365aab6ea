//! The Lambda `console`.

use plumbline_console::Files;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), lambda_http::Error> {
    lambda_http::tracing::init_default_subscriber();
    lambda_http::run(plumbline_console::router(Files::of_build())).await
}
