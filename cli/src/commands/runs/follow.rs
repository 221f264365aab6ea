//! Watching a run: its steps and logs as they appear, until it ends or waits for a person.
//!
//! Watching changes nothing at the server, and Ctrl-C ends only the watching.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::automatic::Automatic;
use super::view::WaitingCode;
use super::{Review, early_diffs, view};
use crate::api::views::{CarryOver, LogChunk, Run, Step, Waiting};
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Progress, Screen};

/// If the server does not wait for a new status, that of a young run is polled more often than its logs, so that its end
/// is noticed within a thirtieth of its age.
const FIRST_PAUSE: Duration = Duration::from_millis(30);
const SHORTEST_PAUSE: Duration = Duration::from_millis(300);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);
/// A slow server is polled less often: the pause is at least this many times its response time, up to a limit.
const PAUSE_PER_RESPONSE_TIME: u32 = 10;
const SLOW_SERVER_PAUSE_MAX: Duration = Duration::from_secs(1);
/// Starts the lines that the executor adds to a log, such as the error of a failed step.
const EXECUTOR_PREFIX: &str = "plumbline: ";

/// Where the logs go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Logs {
    /// Nowhere.
    Hidden,
    /// To stderr, as progress beside the answer.
    Progress,
    /// To stdout: they are the answer.
    Answer,
}

impl Logs {
    /// For a command whose answer is the run.
    pub(crate) fn beside(screen: &Screen) -> Self {
        if screen.json || screen.quiet { Self::Hidden } else { Self::Progress }
    }
}

/// What was shown of one step.
#[derive(Debug, Default)]
struct Seen {
    attempt: i64,
    status: String,
    offset: i64,
    drained: bool,
    /// The last line if it had no end yet.
    partial: String,
}

/// Tells a slow server from a single slow response, which must not delay the end of a short run.
#[derive(Default)]
struct Pace {
    earlier: [Duration; 2],
}

impl Pace {
    fn pause_min(&mut self, response_time: Duration) -> Duration {
        let fastest = self.earlier.into_iter().fold(response_time, Duration::min);
        self.earlier = [self.earlier[1], response_time];
        (fastest * PAUSE_PER_RESPONSE_TIME).min(SLOW_SERVER_PAUSE_MAX)
    }
}

/// A run under watch.
#[derive(Debug)]
pub(crate) struct Follow<'a> {
    app: &'a App,
    run_id: String,
    logs: Logs,
    seen: BTreeMap<i64, Seen>,
    waiting: Option<Waiting>,
    carry_over: Option<CarryOver>,
    progress: Progress,
    /// The executor's last line, until it is known not to be the run's error, which the result shows.
    held: String,
}

impl<'a> Follow<'a> {
    /// Shows everything since the run began.
    pub(crate) fn from_beginning(app: &'a App, run_id: &str, logs: Logs) -> Self {
        Self {
            app,
            run_id: run_id.into(),
            logs,
            seen: BTreeMap::new(),
            waiting: None,
            carry_over: None,
            progress: app.screen.progress(),
            held: String::new(),
        }
    }

    /// Shows only what happens from now on.
    pub(crate) async fn from_now(app: &'a App, run_id: &str, logs: Logs) -> anyhow::Result<Self> {
        let mut follow = Self::from_beginning(app, run_id, logs);
        for step in follow.steps().await? {
            let seen = Seen {
                attempt: step.attempt,
                offset: step.log_bytes,
                drained: is_over(&step),
                status: step.status,
                ..Seen::default()
            };
            follow.seen.insert(step.position, seen);
        }
        Ok(follow)
    }

    /// Until the run is settled; gives its last document.
    async fn watch(&mut self) -> anyhow::Result<Document> {
        let began = Instant::now();
        let (mut pause, mut steps_due) = (SHORTEST_PAUSE, began);
        let (mut is_decided, mut awaits_early_diff) = (false, self.logs != Logs::Hidden);
        let (mut pace, mut status) = (Pace::default(), None);
        loop {
            let requested = Instant::now();
            let wait = steps_due.saturating_duration_since(requested);
            let call = self.app.client.call(routes::GET_RUN, [&self.run_id]);
            let call = call.query("while_status", status.as_ref());
            let document = call.query("wait_ms", status.as_ref().map(|_| wait.as_millis())).send().await?;
            let taken = requested.elapsed();
            let run: Run = document.read()?;
            let is_unchanged = status.replace(run.status.clone()).as_ref() == Some(&run.status);
            self.app.look_up(&document, view::NAMED_FIELDS).await;
            self.report_waiting(&run, &document.read()?);
            self.report_carry_over(&run);
            if !is_decided && let Some(decision) = document.read::<Automatic>()?.describe() {
                self.progress.line(&format!("Automatic approval {decision}"));
                is_decided = true;
            }
            if run.is_settled() || Instant::now() >= steps_due {
                let mut moved = false;
                // Read after the run: when the run has settled, these are the last steps.
                let steps = self.steps().await?;
                let has = |status: &str| steps.iter().any(|step| step.status == status);
                if has("running") || !has("failed") {
                    self.release()?;
                }
                for step in steps {
                    moved |= self.report(&step, run.is_settled()).await?;
                }
                pause = if moved { SHORTEST_PAUSE } else { (pause * 3 / 2).min(LONGEST_PAUSE) };
                steps_due = Instant::now() + pause;
                if awaits_early_diff && let Some(diff) = early_diffs::text(self.app, &document, &run.id).await
                {
                    self.progress.line(&diff);
                    awaits_early_diff = false;
                }
            }
            if run.is_settled() {
                let held = self.held.trim_start_matches(EXECUTOR_PREFIX).trim_end();
                let is_error = run.error.as_ref().is_some_and(|error| error.contains(held));
                if run.status != "failed" || !is_error {
                    self.release()?;
                }
                return Ok(document);
            }
            if is_unchanged {
                tokio::time::sleep(match taken.checked_sub(wait) {
                    // The server has waited.
                    Some(response_time) => pace.pause_min(response_time).saturating_sub(wait),
                    None => pause.min(FIRST_PAUSE.max(began.elapsed() / 30)).max(pace.pause_min(taken)),
                })
                .await;
            }
        }
    }

    async fn steps(&self) -> anyhow::Result<Vec<Step>> {
        let steps = self.app.client.call(routes::LIST_STEPS, [&self.run_id]).send().await?;
        Ok(steps.read::<Page<Step>>()?.items)
    }

    /// Prints each new reason once. The position, and the start that every run waits for, only update the moving line.
    fn report_waiting(&mut self, run: &Run, code: &WaitingCode) {
        let cancelling = if run.cancel_requested { ", being cancelled" } else { "" };
        let mut text = format!("{}{cancelling}", run.status.replace('_', " "));
        if let Some(waiting) = &run.waiting {
            text = format!("waiting: {}", self.app.screen.named(&view::waiting(waiting)));
            let is_new = self.waiting.as_ref().is_none_or(|last| last.reason != waiting.reason);
            if is_new && code.waiting_code.as_deref() != Some("executor_starting") {
                self.progress.line(&text);
            }
            if is_new && code.waiting_code.as_deref() == Some("window") {
                self.progress
                    .line("You can stop watching with Ctrl-C. To withdraw the approval, use `plumb reject`.");
            }
        }
        self.waiting.clone_from(&run.waiting);
        self.progress.now(&text);
    }

    fn report_carry_over(&mut self, run: &Run) {
        if let Some(result) = run.carry_over.as_ref().filter(|_| run.carry_over != self.carry_over) {
            self.progress.line(&format!("Approval {}", self.app.screen.named(&view::carry_over(result))));
            self.carry_over = Some(result.clone());
        }
    }

    /// Shows what is new about a step. Whether anything was.
    async fn report(&mut self, step: &Step, run_is_settled: bool) -> anyhow::Result<bool> {
        let seen = self.seen.entry(step.position).or_default();
        if seen.attempt != step.attempt {
            *seen = Seen { attempt: step.attempt, ..Seen::default() };
        }
        let before = std::mem::replace(&mut seen.status, step.status.clone());
        let changed = before != step.status;
        if changed && step.status == "running" {
            self.progress.line(&view::step_began(step));
        }
        let read = self.logs != Logs::Hidden && step.phase != "approval" && step.status != "pending";
        let news = read && self.drain(step, run_is_settled).await?;
        let never_ran = step.status == "skipped" && before != "running" && !news;
        if changed && is_over(step) && step.phase != "approval" && !never_ran {
            self.progress.line(&view::step_ended(&self.app.screen, step));
        }
        Ok(changed || news)
    }

    /// Shows the log from where it was left. Whether there was more.
    async fn drain(&mut self, step: &Step, run_is_settled: bool) -> anyhow::Result<bool> {
        let mut news = false;
        loop {
            let seen = self.seen.entry(step.position).or_default();
            if seen.drained || (seen.offset >= step.log_bytes && (is_over(step) || run_is_settled)) {
                let rest = std::mem::take(&mut seen.partial);
                self.show_log(&rest)?;
                return Ok(news);
            }
            let call = self.app.client.call(routes::READ_LOG, [&self.run_id]);
            let call = call.query("position", Some(step.position)).query("offset", Some(seen.offset));
            let chunk: LogChunk = call.send().await?.read()?;
            let advanced = chunk.next_offset > seen.offset;
            seen.offset = chunk.next_offset;
            seen.drained = chunk.complete;
            seen.partial.push_str(&chunk.text);
            let end = seen.partial.rfind('\n').map_or(0, |at| at + 1);
            let rest = seen.partial.split_off(end);
            let lines = std::mem::replace(&mut seen.partial, rest);
            self.show_or_hold(step, &lines)?;
            news |= advanced;
            if !advanced && !chunk.complete {
                return Ok(news);
            }
        }
    }

    fn show_or_hold(&mut self, step: &Step, lines: &str) -> anyhow::Result<()> {
        let Some(last) = lines.split_inclusive('\n').next_back() else { return Ok(()) };
        self.release()?;
        let may_fail = matches!(step.status.as_str(), "running" | "failed");
        if self.logs == Logs::Progress && may_fail && last.starts_with(EXECUTOR_PREFIX) {
            self.held.push_str(last);
        }
        self.show_log(&lines[..lines.len() - self.held.len()])
    }

    fn release(&mut self) -> anyhow::Result<()> {
        let held = std::mem::take(&mut self.held);
        self.show_log(&held)
    }

    fn show_log(&self, text: &str) -> anyhow::Result<()> {
        match self.logs {
            Logs::Hidden => Ok(()),
            Logs::Answer => self.progress.aside(|| self.app.screen.print_log(text)),
            Logs::Progress if text.is_empty() => Ok(()),
            Logs::Progress => {
                let lines: Vec<String> = text.lines().map(|line| format!("  │ {line}")).collect();
                self.progress.line(&lines.join("\n"));
                Ok(())
            }
        }
    }
}

fn is_over(step: &Step) -> bool {
    matches!(step.status.as_str(), "succeeded" | "failed" | "skipped")
}

/// Follows the run until it is settled, and returns it. `None` if the user pressed Ctrl-C.
pub(in crate::commands) async fn until_settled(
    app: &App,
    mut follow: Follow<'_>,
) -> anyhow::Result<Option<Document>> {
    let id = follow.run_id.clone();
    let watched = tokio::select! {
        watched = follow.watch() => Some(watched?),
        _ = tokio::signal::ctrl_c() => None,
    };
    drop(follow);
    // Repeated beside the result: in the log they have scrolled away.
    let review: Review = watched.as_ref().map(Document::read).transpose()?.unwrap_or_default();
    if let Some(list) = review.list(&app.screen) {
        app.screen.tell(&list);
    }
    if watched.is_none() {
        let id = app.screen.named(&id);
        // Said even with --quiet: a person who pressed Ctrl-C must not believe that the run stopped.
        eprintln!("Stopped watching. Run {id} continues on the server.");
        eprintln!("Watch it again: plumb run logs {id} --follow\nCancel it:      plumb run cancel {id}");
    }
    Ok(watched)
}

/// Watches to the end and says how the run went.
pub(crate) async fn finish(app: &App, follow: Follow<'_>) -> anyhow::Result<Outcome> {
    Ok(outcome_of(watch_and_report(app, follow).await?.as_ref()))
}

/// Like [`finish`], but returns the settled run. `None` if the user pressed Ctrl-C.
pub(super) async fn watch_and_report(app: &App, follow: Follow<'_>) -> anyhow::Result<Option<Run>> {
    let answer = follow.logs != Logs::Answer;
    let Some(document) = until_settled(app, follow).await? else { return Ok(None) };
    let run: Run = document.read()?;
    if app.screen.json {
        app.screen.document(&document)?;
    } else {
        let ending = if run.status == "planned" && document.read::<Review>()?.uses_mock_outputs() {
            view::mocked_ending(app, &run).await?
        } else {
            view::ending(app, &document).await?
        };
        if answer {
            app.screen.print(&ending)?
        } else {
            app.screen.note(&ending)
        }
        early_diffs::suggest(app, &document, &run);
        if run.command == "drift" && run.has_changes == Some(true) {
            app.screen
                .note(&format!("Full report: plumb drift show {}", app.screen.named(&run.workspace_id)));
        }
    }
    Ok(Some(run))
}

/// The outcome for a settled run, or for `None` if watching was interrupted.
pub(in crate::commands) fn outcome_of(run: Option<&Run>) -> Outcome {
    match run.map(|run| run.status.as_str()) {
        None => Outcome::Interrupted,
        Some("awaiting_approval") => Outcome::WaitsForApproval,
        Some("failed" | "cancelled") => Outcome::Failed,
        Some(_) => Outcome::Done,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_slow_responses_in_a_row_slow_the_polling() {
        let mut pace = Pace::default();
        let pauses = [50, 2, 50, 60, 200, 200, 200]
            .map(|time| pace.pause_min(Duration::from_millis(time)).as_millis());
        assert_eq!(pauses, [0, 0, 20, 20, 500, 600, 1000]);
    }
}
