//! Runs one program to its end: own session, scrubbed environment, no way to new privileges; interrupted, then
//! killed when the attempt must stop; everything it left behind is ended before the caller goes on.

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::io::AsyncReadExt as _;
use tokio::net::unix::pipe::Receiver;
use tokio::sync::RwLock;

use crate::error::StepError;
use crate::isolation::Isolation;
use crate::keeper;
use crate::logs::Log;
use crate::memory::{self, Pressure};
use crate::processes::{end_leftovers, kill_largest};
use crate::session::{Stop, StopSignal};

/// After the child and all it left are gone, the pipe holds at most its own buffer.
const DRAIN_PATIENCE: Duration = Duration::from_secs(5);
/// How long the kernel gets to free the memory of a killed process before another is killed.
const MEMORY_RELEASE: Duration = Duration::from_secs(2);
const READ_BYTES: usize = 64 << 10;
const LAST_WORDS_BYTES_MAX: usize = 4 << 10;

/// Shared while a program is awaited, exclusive while leftovers are ended. Those cannot be told from the processes of a
/// concurrent program, so the last program to end removes the leftovers of all.
static PROGRAMS: RwLock<()> = RwLock::const_new(());

/// Where standard output goes. Standard error goes to the log, if not both are kept.
pub(crate) enum Output<'a> {
    /// To the log, in order with standard error.
    Log,
    /// To a file of ours.
    File(File),
    /// To a reader of ours.
    Reader(&'a mut (dyn FnMut(&[u8]) + Send)),
    /// To us alone, with standard error: the log must not have it.
    Kept(&'a mut Kept),
}

impl Output<'_> {
    fn take(&mut self, bytes: &[u8], tell: &mut (dyn FnMut(&[u8]) + Send)) {
        match self {
            Self::Log | Self::File(_) => tell(bytes),
            Self::Reader(reader) => reader(bytes),
            Self::Kept(kept) => kept.stdout.take(bytes),
        }
    }

    /// Whether nothing more is wanted of standard output: whoever goes on writing is ended by it.
    fn is_full(&self) -> bool {
        matches!(self, Self::Kept(kept) if kept.stdout.is_cut)
    }

    fn take_errors(&mut self, bytes: &[u8], tell: &mut (dyn FnMut(&[u8]) + Send)) {
        match self {
            Self::Log | Self::File(_) | Self::Reader(_) => tell(bytes),
            Self::Kept(kept) => kept.stderr.take(bytes),
        }
    }
}

/// What a program has said.
pub(crate) struct Kept {
    pub(crate) stdout: Beginning,
    pub(crate) stderr: Beginning,
}

/// As much of a stream as there is room for.
pub(crate) struct Beginning {
    pub(crate) bytes: Vec<u8>,
    pub(crate) is_cut: bool,
    room: usize,
}

impl Beginning {
    pub(crate) fn of(bytes_max: usize) -> Self {
        Self { bytes: Vec::new(), is_cut: false, room: bytes_max }
    }

    fn take(&mut self, bytes: &[u8]) {
        let (kept, dropped) = bytes.split_at(bytes.len().min(self.room));
        self.bytes.extend_from_slice(kept);
        self.room -= kept.len();
        self.is_cut |= !dropped.is_empty();
    }
}

/// A program to run.
pub(crate) struct Program {
    /// The executable.
    pub(crate) path: PathBuf,
    /// Its arguments. Never a secret.
    pub(crate) args: Vec<OsString>,
    /// Where it runs.
    pub(crate) directory: PathBuf,
    /// All of its environment.
    pub(crate) environment: Vec<(OsString, OsString)>,
    /// Who it is.
    pub(crate) isolation: Isolation,
    /// Whether it may use the network, where we can take it away.
    pub(crate) has_network: bool,
}

/// How a program ended.
#[derive(Debug)]
pub(crate) struct Ended {
    /// `None` if a signal ended it.
    pub(crate) code: Option<i32>,
    /// The signal that ended it.
    pub(crate) signal: Option<Signal>,
    /// The summary and location of its first error, if the caller has found one in its output.
    pub(crate) cause: Option<String>,
    /// Whether we asked it to stop.
    pub(crate) stop: Option<Stop>,
    /// Whether we killed it because it did not stop.
    pub(crate) was_killed: bool,
    /// Processes that outlived it and had to be killed.
    pub(crate) leftovers: Vec<String>,
    /// The end of what went to the log: tells failures apart that have one exit code.
    pub(crate) last_words: String,
}

impl Ended {
    /// The error of a stopped attempt, if the program was stopped and did not finish in spite of it.
    pub(crate) fn check_stopped(&self, is_success: bool) -> Result<(), StepError> {
        match self.stop {
            Some(stop) if !is_success => Err(stop.into()),
            _ => Ok(()),
        }
    }

    /// Fails unless `command` exited with code 0 and was not stopped.
    pub(crate) fn require_success(&self, command: &str) -> Result<(), StepError> {
        self.check_stopped(false)?;
        match self.code {
            Some(0) => Ok(()),
            _ => Err(StepError::Permanent(format!("{command} {}", self.describe()))),
        }
    }

    /// How it failed, to follow the command's name.
    pub(crate) fn describe(&self) -> String {
        match (self.signal, &self.cause, self.code) {
            _ if self.may_lack_memory() => {
                "was killed by SIGKILL, most likely because the executor ran out of memory".into()
            }
            (Some(signal), ..) => format!("was killed by {signal}"),
            (None, Some(cause), _) => format!("failed: {cause}"),
            (None, None, Some(code)) => format!("ended with exit code {code}"),
            (None, None, None) => "was killed by a signal".into(),
        }
    }

    /// Whether it ended the way in which the kernel ends a process when memory runs out.
    pub(crate) fn may_lack_memory(&self) -> bool {
        self.signal == Some(Signal::SIGKILL) && !self.was_killed
    }

    /// [`Self::last_words`] without a line that was cut, in which part of a secret would not be recognized.
    pub(crate) fn last_lines(&self) -> &str {
        if self.last_words.len() < LAST_WORDS_BYTES_MAX {
            return &self.last_words;
        }
        self.last_words.split_once('\n').map_or("", |(_, whole)| whole)
    }
}

impl Program {
    /// Runs it.
    pub(crate) async fn run(
        self,
        log: &Log,
        output: Output<'_>,
        stop: &StopSignal,
    ) -> Result<Ended, StepError> {
        self.run_observed(log, output, stop, &|_| {}).await
    }

    /// Runs it. `observe` also gets the output that goes to the log, before redaction.
    pub(crate) async fn run_observed(
        self,
        log: &Log,
        mut output: Output<'_>,
        stop: &StopSignal,
        observe: &(dyn Fn(&[u8]) + Sync),
    ) -> Result<Ended, StepError> {
        let start = StepError::machine("failed to start a child process");
        let isolation = self.isolation;
        let awaited = PROGRAMS.read().await;
        let (mut child, mut stdout, mut stderr) = self.spawn(&mut output).map_err(start)?;
        let keeper = Pid::from_raw(child.id().unwrap_or_default().cast_signed());
        let (mut from_out, mut from_err) = (vec![0; READ_BYTES], vec![0; READ_BYTES]);
        let mut stop_wanted = stop.clone();
        let (mut stopped, mut kill_at, mut was_killed) = (None, None, false);
        // Outside the loop, so that a program's output does not make each turn read the cgroup.
        let mut high = Box::pin(memory::reaches(Pressure::High, Duration::ZERO));
        let mut critical = Box::pin(memory::reaches(Pressure::Critical, Duration::ZERO));
        let mut last_words = Vec::new();
        let mut tell = |bytes: &[u8]| {
            log.write(bytes);
            observe(bytes);
            keep_end(&mut last_words, bytes);
        };
        let status = loop {
            tokio::select! {
                status = child.wait() => break status.map_err(StepError::machine("failed to wait for a child"))?,
                length = read(&mut stderr, &mut from_err) => {
                    feed(&mut stderr, length, &from_err, &mut |bytes| output.take_errors(bytes, &mut tell));
                }
                length = read(&mut stdout, &mut from_out) => {
                    feed(&mut stdout, length, &from_out, &mut |bytes| output.take(bytes, &mut tell));
                    if output.is_full() {
                        stdout = None;
                    }
                }
                wanted = reason_to_stop(&mut stop_wanted, &mut high), if stopped.is_none() => {
                    stopped = Some(wanted);
                    log.line(&format!("plumbline: stopping: {}", StepError::from(wanted)));
                    // It may have ended already.
                    let _ = kill(keeper, Signal::SIGINT);
                    kill_at = stop.grace(wanted).map(|grace| tokio::time::Instant::now() + grace);
                }
                // An interrupt lets running operations finish, and so frees no memory.
                _ = &mut critical, if stopped.is_some() => {
                    critical = Box::pin(memory::reaches(Pressure::Critical, MEMORY_RELEASE));
                    if let Some(name) = kill_largest(keeper) {
                        was_killed = true;
                        log.line(&format!("plumbline: killed {name}, which used the most memory"));
                    }
                }
                () = sleep_until(kill_at) => {
                    kill_at = None;
                    was_killed = true;
                    log.line("plumbline: the process did not stop within the grace period; killing it");
                    let _ = kill(keeper, Signal::SIGKILL);
                }
            }
        };
        drop(awaited);
        let leftovers = match PROGRAMS.try_write() {
            Ok(_alone) => end_leftovers(isolation).await?,
            Err(_) => Vec::new(),
        };
        let drain = async {
            while stderr.is_some() {
                let length = read(&mut stderr, &mut from_err).await;
                feed(&mut stderr, length, &from_err, &mut |bytes| output.take_errors(bytes, &mut tell));
            }
            while stdout.is_some() {
                let length = read(&mut stdout, &mut from_out).await;
                feed(&mut stdout, length, &from_out, &mut |bytes| output.take(bytes, &mut tell));
            }
        };
        let _ = tokio::time::timeout(DRAIN_PATIENCE, drain).await;
        if let Output::Kept(kept) = &output {
            log.remember(&kept.stderr.bytes);
        }
        if !leftovers.is_empty() {
            log.line(&format!(
                "plumbline: finding: processes outlived the step and were killed: {}",
                leftovers.join(", ")
            ));
        }
        let last_words = String::from_utf8_lossy(&last_words).into_owned();
        let signal = signal_of(status);
        let code = status.code().filter(|_| signal.is_none());
        Ok(Ended { code, signal, cause: None, stop: stopped, was_killed, leftovers, last_words })
    }

    fn spawn(
        self,
        output: &mut Output<'_>,
    ) -> io::Result<(tokio::process::Child, Option<Receiver>, Option<Receiver>)> {
        let mut command =
            keeper::command(self.isolation, self.has_network, &self.path, &self.args, &self.environment);
        command.current_dir(&self.directory).stdin(Stdio::null());
        let (stderr, stderr_writer) = pipe()?;
        let mut stdout = None;
        match output {
            Output::Log => {
                command.stdout(stderr_writer.try_clone()?);
            }
            Output::File(file) => {
                command.stdout(file.try_clone()?);
            }
            Output::Reader(_) | Output::Kept(_) => {
                let (reader, writer) = pipe()?;
                stdout = Some(reader);
                command.stdout(writer);
            }
        }
        command.stderr(stderr_writer);
        // The command holds our copies of the writing ends and goes at the end of this function.
        Ok((command.spawn()?, stdout, Some(stderr)))
    }
}

/// Like a shell, the keeper exits with 128 plus the signal that ended its program. Git exits with 129 for wrong usage.
fn signal_of(status: ExitStatus) -> Option<Signal> {
    let of_program = || status.code().filter(|code| *code > 129).map(|code| code - 128);
    Signal::try_from(status.signal().or_else(of_program)?).ok()
}

/// Appends output, and keeps only its end.
pub(crate) fn keep_end(words: &mut Vec<u8>, bytes: &[u8]) {
    words.extend_from_slice(&bytes[bytes.len().saturating_sub(LAST_WORDS_BYTES_MAX)..]);
    words.drain(..words.len().saturating_sub(LAST_WORDS_BYTES_MAX));
}

fn pipe() -> io::Result<(Receiver, OwnedFd)> {
    let (reader, writer) = nix::unistd::pipe2(nix::fcntl::OFlag::O_CLOEXEC)?;
    nix::fcntl::fcntl(&reader, nix::fcntl::FcntlArg::F_SETFL(nix::fcntl::OFlag::O_NONBLOCK))?;
    Ok((Receiver::from_owned_fd(reader)?, writer))
}

async fn read(from: &mut Option<Receiver>, buffer: &mut [u8]) -> io::Result<usize> {
    match from {
        Some(receiver) => receiver.read(buffer).await,
        None => std::future::pending().await,
    }
}

fn feed(from: &mut Option<Receiver>, length: io::Result<usize>, buffer: &[u8], to: &mut dyn FnMut(&[u8])) {
    match length {
        Ok(length) if length > 0 => to(&buffer[..length]),
        Ok(_) | Err(_) => *from = None,
    }
}

async fn reason_to_stop(signal: &mut StopSignal, memory_limit: impl Future<Output = u64>) -> Stop {
    tokio::select! {
        wanted = signal.wanted() => wanted,
        limit_mib = memory_limit => Stop::OutOfMemory(limit_mib),
    }
}

async fn sleep_until(at: Option<tokio::time::Instant>) {
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}
