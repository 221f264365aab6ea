//! Traces over OTLP, for functions and executors alike. Off unless `OTEL_EXPORTER_OTLP_ENDPOINT` names a collector.
//!
//! A trace crosses the queue as a W3C `traceparent`: [`current`] gives it to the task's row, [`follow`] takes it from there.
//! Only our own spans leave the process, with their fields; never a line of the log, nor what a library says of a request.

use std::collections::HashMap;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use opentelemetry::propagation::TextMapPropagator as _;
use opentelemetry::trace::{Status, TracerProvider as _};
use opentelemetry_otlp::{ExporterBuildError, SpanExporter, WithExportConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::SdkTracerProvider;
use tracing::{Level, Span};
use tracing_opentelemetry::OpenTelemetrySpanExt as _;
use tracing_subscriber::filter::{LevelFilter, filter_fn};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Layer, Registry};

/// The header, and the column of a task.
pub const TRACEPARENT: &str = "traceparent";
const ENDPOINT_VARIABLES: [&str; 2] = ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"];
/// How long a collector may take to answer, and anybody waits for it.
const EXPORT_PATIENCE: Duration = Duration::from_secs(1);
/// How long nobody waits for one that did not.
const EXPORT_REST: Duration = Duration::from_secs(30);

static PROVIDER: OnceLock<SdkTracerProvider> = OnceLock::new();

/// Writes the log through `lines`, and sends traces as `service` if a collector is named. A second call changes nothing.
pub fn init(service: &str, lines: impl Layer<Registry> + Send + Sync) {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    let level = lines.max_level_hint().unwrap_or(LevelFilter::TRACE);
    let harmless = filter_fn(is_harmless).with_max_level_hint(level);
    let logs = tracing_subscriber::registry().with(lines.with_filter(harmless));
    let provider = ENDPOINT_VARIABLES.into_iter().any(is_set).then(|| provider(service));
    let Some(Ok(provider)) = provider else {
        if logs.try_init().is_ok() && provider.is_some() {
            // Not the error: it quotes the address, which may have a password in it.
            tracing::error!("tracing is disabled: an OTEL_EXPORTER_OTLP_* variable is invalid");
        }
        return;
    };
    let tracer = PROVIDER.get_or_init(|| provider).tracer("plumbline");
    let ours = filter_fn(|what| what.is_span() && what.target().starts_with("plumbline"));
    let spans = tracing_opentelemetry::layer().with_tracer(tracer).with_threads(false).with_location(false);
    let _ = logs.with(spans.with_filter(ours.with_max_level_hint(Level::INFO))).try_init();
}

/// At trace level, Lambda's runtime logs whole requests and the AWS signer logs access key IDs. No filter can enable that.
fn is_harmless(line: &tracing::Metadata<'_>) -> bool {
    *line.level() != Level::TRACE
        || !["lambda_", "aws_sigv4"].iter().any(|name| line.target().starts_with(name))
}

fn provider(service: &str) -> Result<SdkTracerProvider, ExporterBuildError> {
    let exporter = SpanExporter::builder().with_http().with_timeout(EXPORT_PATIENCE).build()?;
    let resource = Resource::builder().with_service_name(service.to_owned()).build();
    Ok(SdkTracerProvider::builder().with_resource(resource).with_batch_exporter(exporter).build())
}

/// Whether [`init`] has found a collector named.
pub fn is_sending() -> bool {
    PROVIDER.get().is_some()
}

/// Makes a span that was not entered yet a child of one in another process. What is no `traceparent` is ignored.
pub fn follow(span: Span, traceparent: Option<&str>) -> Span {
    if let (Some(_), Some(traceparent)) = (PROVIDER.get(), traceparent) {
        let carrier = HashMap::from([(TRACEPARENT.to_owned(), traceparent.to_owned())]);
        // Refused only for a span that is not recorded.
        let _ = span.set_parent(TraceContextPropagator::new().extract(&carrier));
    }
    span
}

/// The `traceparent` of the span that is entered. `None` while no traces are sent.
pub fn current() -> Option<String> {
    PROVIDER.get()?;
    let mut carrier = HashMap::new();
    TraceContextPropagator::new().inject_context(&Span::current().context(), &mut carrier);
    carrier.remove(TRACEPARENT)
}

/// Marks a span as failed. Why is for the log to say.
pub fn mark_failed(span: &Span) {
    span.set_status(Status::error(""));
}

/// Sends the spans that have ended, before the process is frozen. Waits a second at most, and not at all for a while after that
/// was in vain.
pub async fn flush() {
    static FAILED_AT: Mutex<Option<Instant>> = Mutex::new(None);
    let failed_at = || FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(provider) = PROVIDER.get() else { return };
    if failed_at().is_some_and(|at| at.elapsed() < EXPORT_REST) {
        return;
    }
    let sent = tokio::task::spawn_blocking(|| provider.force_flush());
    if !matches!(tokio::time::timeout(EXPORT_PATIENCE, sent).await, Ok(Ok(Ok(())))) {
        *failed_at() = Some(Instant::now());
        tracing::warn!("failed to export traces to the collector");
    }
}

/// Sends the last spans. Call it once the async runtime is gone: a task of it keeps the span open that it was spawned in.
pub fn shut_down() {
    if PROVIDER.get().is_some_and(|provider| provider.shutdown_with_timeout(2 * EXPORT_PATIENCE).is_err()) {
        tracing::warn!("failed to export the remaining traces at shutdown");
    }
}
