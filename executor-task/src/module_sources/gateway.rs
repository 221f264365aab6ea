//! Routes the child's Git through a remote helper, and answers the helper's requests over two named pipes.
//!
//! A request is `fetch URL` or `failed URL`, and is untrusted. The response to `fetch` repeats the URL, followed by
//! `mirror PATH`, `direct` (anonymous HTTP) or `refuse`.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{File, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::sync::OnceLock;

use nix::sys::stat::Mode;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::unix::pipe;
use tokio::sync::{Mutex, oneshot};

use super::failures;
use super::mirrors::{Mirror, mirror};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

const HELPER: &str = include_str!("git-remote-plumbline.sh");
/// Git stores the original URL in a clone's configuration.
const CONFIG: &str = r#"[url "plumbline::https://"]
    insteadOf = https://
[url "plumbline::http://"]
    insteadOf = http://
[url "plumbline::ssh://"]
    insteadOf = ssh://
[url "plumbline::git@"]
    insteadOf = git@
[protocol "plumbline"]
    allow = always
"#;
const REQUEST_BYTES_MAX: u64 = 4096;
/// Different URLs that one command can request.
const REPOSITORIES_MAX: usize = 1000;

pub(super) struct Gateway {
    directory: TempDir,
    /// The run's PATH.
    path: OsString,
    requests: Mutex<Requests>,
    /// Why the first repository that Git could not read was unavailable.
    failure: OnceLock<String>,
}

struct Requests {
    reader: BufReader<pipe::Receiver>,
    /// Never blocks, so a child that reads no responses cannot stop the supervisor.
    responses: File,
    fetched: BTreeMap<String, Result<Option<Mirror>, StepError>>,
}

impl Gateway {
    pub(super) fn open(session: &Session) -> io::Result<Self> {
        let directory = tempfile::Builder::new().prefix("git-").tempdir_in(&session.layout.given)?;
        let at = |name: &str| directory.path().join(name);
        // Local repositories belong to another user. Elsewhere, Git must ignore the checkout's configuration, which hooks
        // can change.
        let trusted =
            if session.settings.local_repos_root.is_some() { "[safe]\n    directory = *\n" } else { "" };
        let config = [CONFIG, trusted].concat();
        for (name, text) in [("config", config.as_str()), ("git-remote-plumbline", HELPER)] {
            std::fs::write(at(name), text)?;
            session.isolation.share(&at(name))?;
        }
        std::fs::set_permissions(at("git-remote-plumbline"), Permissions::from_mode(0o750))?;
        for name in ["requests", "responses"] {
            nix::unistd::mkfifo(&at(name), Mode::S_IRUSR | Mode::S_IWUSR)?;
        }
        // Both ends stay open, so that the pipes outlive each helper.
        let reader = BufReader::new(pipe::OpenOptions::new().read_write(true).open_receiver(at("requests"))?);
        let responses =
            File::options().read(true).write(true).custom_flags(libc::O_NONBLOCK).open(at("responses"))?;
        session.isolation.give(&at("requests"))?;
        session.isolation.give(&at("responses"))?;
        session.isolation.share(directory.path())?;
        let requests = Mutex::new(Requests { reader, responses, fetched: BTreeMap::new() });
        Ok(Self { directory, path: session.path(), requests, failure: OnceLock::new() })
    }

    pub(super) fn environment(&self) -> Vec<(OsString, OsString)> {
        let mut path = OsString::from(self.directory.path());
        path.push(":");
        path.push(&self.path);
        vec![
            ("PATH".into(), path),
            ("GIT_CONFIG_NOSYSTEM".into(), "1".into()),
            ("GIT_CONFIG_GLOBAL".into(), self.directory.path().join("config").into()),
            ("GIT_TERMINAL_PROMPT".into(), "0".into()),
            // Without isolation, ssh would offer the keys of the executor's user.
            ("GIT_SSH_COMMAND".into(), "/bin/false".into()),
        ]
    }

    pub(super) fn failure(&self) -> Option<String> {
        self.failure.get().cloned()
    }

    /// Answers requests until the command ends. A request in progress is completed, so that no Git is left running.
    pub(super) async fn serve<T>(&self, session: &Session, log: &Log, command: impl Future<Output = T>) -> T {
        let (running, mut ended) = oneshot::channel::<()>();
        let command = async move {
            let result = command.await;
            drop(running);
            result
        };
        let server = async {
            let mut requests = self.requests.lock().await;
            loop {
                let mut line = Vec::new();
                let mut limited = (&mut requests.reader).take(REQUEST_BYTES_MAX);
                tokio::select! {
                    biased;
                    _ = &mut ended => return,
                    read = limited.read_until(b'\n', &mut line) => {
                        if let Err(error) = read {
                            return tracing::error!(%error, "failed to read a request of the Git helper");
                        }
                    }
                }
                let line = String::from_utf8_lossy(&line);
                let response = match line.trim_end().split_once(' ') {
                    Some(("fetch", url)) => format!("{url} {}\n", requests.fetch(session, log, url).await),
                    Some(("failed", url)) => {
                        if let Some(why) = requests.explain(url) {
                            self.failure.get_or_init(|| why);
                        }
                        "recorded\n".to_owned()
                    }
                    _ => continue,
                };
                if let Err(error) = requests.responses.write_all(response.as_bytes()) {
                    tracing::warn!(%error, "failed to respond to the Git helper");
                }
            }
        };
        tokio::join!(command, server).0
    }
}

impl Requests {
    async fn fetch(&mut self, session: &Session, log: &Log, url: &str) -> String {
        if !self.fetched.contains_key(url) && self.fetched.len() < REPOSITORIES_MAX {
            self.fetched.insert(url.to_owned(), Box::pin(mirror(session, log, url)).await);
        }
        match self.fetched.get(url) {
            Some(Ok(Some(mirror))) => format!("mirror {}", mirror.path().display()),
            // Also after a failure: a public repository must not depend on a credential for its host.
            _ if url.starts_with("https://") || url.starts_with("http://") => "direct".into(),
            _ => "refuse".into(),
        }
    }

    fn explain(&self, url: &str) -> Option<String> {
        match self.fetched.get(url)? {
            Err(error) => Some(error.to_string()),
            Ok(_) => failures::without_credential(url),
        }
    }
}
