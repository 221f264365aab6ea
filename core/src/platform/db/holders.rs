//! Fails a test that asks for a second connection while it holds one.
//!
//! A Lambda function has one connection, so such code waits for itself. The pools of tests are larger, because they serve
//! concurrent requests. Debug builds therefore enforce the limit here, if [`REPORT_VARIABLE`] is set.

use std::backtrace::Backtrace;
use std::collections::HashMap;
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex, PoisonError, Weak};
use std::thread::ThreadId;

use deadpool_postgres::Pool;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::DbError;
use super::connect::WAIT_TIMEOUT;

/// Names a file that gets each failure, because requests and tasks turn a panic into an error that a test may tolerate.
const REPORT_VARIABLE: &str = "PLUMBLINE_TEST_SECOND_CONNECTIONS";

static REPORT: LazyLock<Option<PathBuf>> =
    LazyLock::new(|| std::env::var_os(REPORT_VARIABLE).filter(|_| cfg!(debug_assertions)).map(PathBuf::from));

tokio::task_local! {
    static INVOCATION: Arc<Semaphore>;
}

/// Marks `work` as one invocation of a function. In tests, its concurrent parts take turns with one connection.
pub fn invocation<F: Future>(work: F) -> impl Future<Output = F::Output> {
    INVOCATION.scope(Arc::new(Semaphore::new(1)), work)
}

/// A Tokio task, or the thread of a future that is not one.
type Caller = Result<tokio::task::Id, ThreadId>;

/// The callers that hold a connection of one pool outside an invocation, such as tests that call a use case directly.
#[derive(Default)]
pub(super) struct Holders(Mutex<HashMap<Caller, Weak<Semaphore>>>);

impl Holders {
    pub(super) fn if_checked() -> Option<Arc<Self>> {
        REPORT.is_some().then(Arc::default)
    }

    /// Returns the caller's only permit, which it keeps as long as its connection.
    pub(super) async fn admit(&self, pool: &Pool) -> Result<OwnedSemaphorePermit, DbError> {
        let Ok(shared) = INVOCATION.try_with(Arc::clone) else {
            return Ok(self.of_caller().try_acquire_owned().unwrap_or_else(|_| fail()));
        };
        let mut turn = std::pin::pin!(shared.acquire_owned());
        if let Ok(Ok(permit)) = timeout(WAIT_TIMEOUT, &mut turn).await {
            return Ok(permit);
        }
        // The holder is not at fault if it waits for a database that does not respond.
        pool.get().await?.batch_execute("SELECT 1").await?;
        Ok(timeout(WAIT_TIMEOUT, turn).await.ok().and_then(Result::ok).unwrap_or_else(|| fail()))
    }

    fn of_caller(&self) -> Arc<Semaphore> {
        let caller = tokio::task::try_id().ok_or_else(|| std::thread::current().id());
        let mut holders = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        holders.retain(|_, held| held.strong_count() > 0);
        let own = holders.get(&caller).and_then(Weak::upgrade).unwrap_or_else(|| Arc::new(Semaphore::new(1)));
        holders.insert(caller, Arc::downgrade(&own));
        own
    }
}

fn fail() -> ! {
    let message =
        "asked for a second database connection while holding one, but a Lambda function has only one";
    let trace = Backtrace::force_capture().to_string();
    let is_own = |frame: &&str| {
        let name = frame.split_once(": ").map_or("", |(_, name)| name.trim_start_matches(['<', '&']));
        let library = name.split_once("::").map(|(library, _)| library);
        library.is_some_and(|library| !["alloc", "core", "futures_util", "std", "tokio"].contains(&library))
    };
    let own: Vec<_> = trace.lines().filter(is_own).take(25).collect();
    let report = format!("{}: {message}\n{}\n", std::thread::current().name().unwrap_or("?"), own.join("\n"));
    if let Some(Ok(mut file)) = REPORT.as_ref().map(|path| std::fs::File::options().append(true).open(path)) {
        file.write_all(report.as_bytes()).ok();
    }
    panic!("{report}")
}
