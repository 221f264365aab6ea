//! Logs.

use tracing_subscriber::{EnvFilter, Layer as _};

/// JSON logs on standard output, filtered by `PLUMBLINE_LOG`; traces under the program's name, if a collector is named. A
/// second call changes nothing.
pub fn init_logs(program: &str) {
    let filter = std::env::var("PLUMBLINE_LOG")
        .ok()
        .and_then(|filter| EnvFilter::try_new(filter).ok())
        .unwrap_or_else(|| EnvFilter::new("info"));
    let lines = tracing_subscriber::fmt::layer().json().flatten_event(true);
    plumbline_telemetry::init(program, lines.with_filter(filter));
    log_panics();
}

/// A panic is one JSON line like everything else; its request is named by the line that answers it.
fn log_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        tracing::error!(panic.place = place, "{panic}");
    }));
}
