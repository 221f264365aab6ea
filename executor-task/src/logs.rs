//! The log of one step: redacted, kept on disk up to its limit, sent in chunks while it grows.
//!
//! Writing never waits for the network: a flood fills the head on disk, then only a tail in memory moves on.

use std::collections::VecDeque;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use plumbline_formats::actions::Subject;
use plumbline_formats::notices::{LOG_TRUNCATED, Notice, Notices};

use crate::backlog::Backlog;
use crate::child::keep_end;
use crate::error::StepError;
use crate::log_redaction::{Redactor, Secrets};

/// Largest piece sent in one call.
const CHUNK_BYTES_MAX: usize = 256 << 10;
/// What is kept of the end of a log that is too long.
const TAIL_BYTES_MAX: u64 = 1 << 20;
/// Room for the sentence between head and tail.
const NOTE_BYTES: u64 = 256;
/// Room for warnings in a step's summary, as JSON. The log has all of them.
const WARNINGS_BYTES_MAX: usize = 2 << 10;
/// The note in the log itself is far from its end, where readers start.
const LOG_CUT: &str = "the log exceeded its size limit; its middle was left out";

/// Where a step writes. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Log {
    shared: Arc<Shared>,
}

struct Shared {
    secrets: Arc<Secrets>,
    text: Mutex<Text>,
}

struct Text {
    file: File,
    redactor: Redactor,
    written: u64,
    head_max: u64,
    tail: VecDeque<u8>,
    tail_max: usize,
    left_out: u64,
    last_output: Vec<u8>,
    /// Where the log is sent until it is closed, and its step's position.
    destination: Option<(Backlog, i16)>,
    /// How much of the file the backlog has taken.
    taken: u64,
    is_queued: bool,
    warnings: Vec<String>,
    notices: Notices,
    /// What the commands in remedies refer to.
    subject: Subject,
}

impl Log {
    /// Begins the log of the step at `position`.
    pub(crate) fn begin(
        backlog: Backlog,
        position: i16,
        directory: &Path,
        bytes_max: u64,
        secrets: Arc<Secrets>,
    ) -> Result<Self, StepError> {
        let log = Self::kept(&directory.join(format!("step-{position}.log")), bytes_max, secrets)?;
        log.text().destination = Some((backlog, position));
        Ok(log)
    }

    /// One that only stays here.
    pub(crate) fn kept(path: &Path, bytes_max: u64, secrets: Arc<Secrets>) -> Result<Self, StepError> {
        let file = File::options()
            .read(true)
            .write(true)
            .create(true)
            .truncate(true)
            .open(path)
            .map_err(StepError::machine("failed to create the log file"))?;
        let tail_max = TAIL_BYTES_MAX.min(bytes_max / 4);
        let text = Text {
            file,
            redactor: Redactor::default(),
            written: 0,
            head_max: bytes_max.saturating_sub(tail_max + NOTE_BYTES),
            tail: VecDeque::new(),
            tail_max: usize::try_from(tail_max).unwrap_or(usize::MAX),
            left_out: 0,
            last_output: Vec::new(),
            destination: None,
            taken: 0,
            is_queued: false,
            warnings: Vec::new(),
            notices: Notices::default(),
            subject: Subject::default(),
        };
        Ok(Self { shared: Arc::new(Shared { secrets, text: Mutex::new(text) }) })
    }

    /// Sets the workspace and the run for the commands in remedies.
    pub(crate) fn about(self, subject: Subject) -> Self {
        self.text().subject = subject;
        self
    }

    /// Appends raw output of a child.
    pub(crate) fn write(&self, bytes: &[u8]) {
        let mut text = self.text();
        keep_end(&mut text.last_output, bytes);
        let mut shown = Vec::with_capacity(bytes.len());
        text.redactor.push(&self.shared.secrets, bytes, &mut shown);
        text.append(&shown);
        self.queue(&mut text);
    }

    /// Adds output that must not be logged to [`Self::last_output`].
    pub(crate) fn remember(&self, bytes: &[u8]) {
        keep_end(&mut self.text().last_output, bytes);
    }

    /// The end of the step's output, even if the disk had no room for it. It is not redacted: never show it.
    pub(crate) fn last_output(&self) -> String {
        String::from_utf8_lossy(&self.text().last_output).into_owned()
    }

    /// Appends a line of our own.
    pub(crate) fn line(&self, line: &str) {
        self.write(format!("{line}\n").as_bytes());
    }

    /// Adds a notice to the run, redacted like the log. It writes no log line: use it for what a tool has printed.
    pub(crate) fn notice(&self, notice: Notice) {
        let notice = notice.about(&self.text().subject);
        let notice = notice.map_text(|text| self.redact(text));
        self.text().notices.push(notice);
    }

    /// Adds a notice of Plumbline's own, and writes its summary and remedy to the log and the step's summary.
    pub(crate) fn warning(&self, notice: Notice) {
        let notice = notice.about(&self.text().subject);
        let warning = match &notice.remedy {
            Some(remedy) => format!("{}. {remedy}", notice.summary),
            None => notice.summary.clone(),
        };
        self.notice(notice);
        self.line(&format!("Warning: {warning}"));
        let warning = self.redact(warning);
        let warnings = &mut self.text().warnings;
        warnings.push(warning);
        if serde_json::json!(warnings).to_string().len() > WARNINGS_BYTES_MAX {
            warnings.pop();
        }
    }

    /// The warnings for the step's summary.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let text = self.text();
        text.warnings.iter().cloned().chain((text.left_out > 0).then(|| LOG_CUT.to_owned())).collect()
    }

    /// The step's notices so far.
    pub(crate) fn notices(&self) -> Notices {
        let text = self.text();
        let mut notices = text.notices.clone();
        if text.left_out > 0 {
            notices.push(Notice::warning(LOG_TRUNCATED, LOG_CUT));
        }
        notices
    }

    fn redact(&self, text: String) -> String {
        self.shared.secrets.redact_text(&text).unwrap_or(text)
    }

    /// Queues the rest of the log, before any later report.
    pub(crate) fn close(&self) {
        let mut text = self.text();
        let mut shown = Vec::new();
        text.redactor.finish(&self.shared.secrets, &mut shown);
        text.append(&shown);
        text.append_tail();
        self.queue(&mut text);
        text.destination = None;
    }

    fn text(&self) -> MutexGuard<'_, Text> {
        self.shared.text.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn queue(&self, text: &mut Text) {
        if let Some((backlog, position)) = &text.destination
            && !text.is_queued
            && text.written > text.taken
        {
            backlog.add_log(*position, self.clone());
            text.is_queued = true;
        }
    }

    /// The part that was written since the last call.
    pub(crate) fn take_unsent(&self) -> Range<u64> {
        let mut text = self.text();
        let unsent = text.taken..text.written;
        text.taken = unsent.end;
        text.is_queued = false;
        unsent
    }

    /// The first chunk of a part.
    pub(crate) fn chunk(&self, part: &Range<u64>) -> Result<Vec<u8>, StepError> {
        let length = usize::try_from(part.end - part.start).unwrap_or(usize::MAX).min(CHUNK_BYTES_MAX);
        let mut chunk = vec![0; length];
        let read = self.text().file.read_exact_at(&mut chunk, part.start);
        read.map(|()| chunk).map_err(StepError::machine("failed to read the log"))
    }
}

impl Text {
    fn append(&mut self, shown: &[u8]) {
        let room = usize::try_from(self.head_max.saturating_sub(self.written)).unwrap_or(usize::MAX);
        let (head, rest) = shown.split_at(room.min(shown.len()));
        self.store(head);
        let dropped = (self.tail.len() + rest.len()).saturating_sub(self.tail_max);
        self.left_out += dropped as u64;
        let from_tail = dropped.min(self.tail.len());
        self.tail.drain(..from_tail);
        self.tail.extend(&rest[dropped - from_tail..]);
    }

    fn append_tail(&mut self) {
        let tail: Vec<u8> = std::mem::take(&mut self.tail).into();
        if self.left_out > 0 {
            let note = format!("\n[… {} bytes of this log were left out …]\n", self.left_out);
            self.store(note.as_bytes());
        }
        self.store(&tail);
    }

    fn store(&mut self, bytes: &[u8]) {
        // At an offset, so that the rest of a failed write is overwritten.
        match self.file.write_all_at(bytes, self.written) {
            Ok(()) => self.written += bytes.len() as u64,
            // A full disk costs log, never the run.
            Err(error) => tracing::warn!(%error, "failed to write to the log file"),
        }
    }
}
