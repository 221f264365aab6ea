//! Notices: the errors and warnings of a run or a request, as one short list.

mod codes;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::codes::*;
use crate::actions::{Action, Subject};
use crate::text::is_displayable;

/// Entries with the same severity, code and summary. Further ones are counted in the last of them.
const LOCATIONS_MAX: usize = 5;
/// Entries with the same severity and code, so that one source cannot crowd out the others.
const PER_CODE_MAX: usize = 10;
/// Errors in a list, and warnings. Notices that doubt the plan do not count.
const PER_SEVERITY_MAX: usize = 20;

const CODE_BYTES_MAX: usize = 64;
const SUMMARY_BYTES_MAX: usize = 600;
const LOCATION_BYTES_MAX: usize = 300;
const DETAIL_BYTES_MAX: usize = 4_000;

crate::words! {
    /// Severity of a notice.
    NoticeSeverity {
        /// Something failed.
        Error => "error",
        /// The run continued, but needs attention.
        Warning => "warning",
    }
}

/// An error or a warning of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Notice {
    /// The kind of notice, such as `unadopted_state`. Later releases can add codes.
    pub code: String,
    /// Severity.
    pub severity: NoticeSeverity,
    /// One line that says what is wrong.
    // Admins accept a notice by its code and summary, so times and line numbers belong in other fields.
    pub summary: String,
    /// The full message, redacted like a log. Null for callers who cannot read logs.
    pub detail: Option<String>,
    /// The resource or object that it concerns.
    pub address: Option<String>,
    /// The file that it concerns.
    pub file: Option<String>,
    /// The line in `file`, starting at 1.
    pub line: Option<u32>,
    /// What to do about it.
    pub remedy: Option<String>,
    /// `remedy` without its command, to show beside a button for `action`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// What resolves it.
    #[serde(default, deserialize_with = "Action::if_known", skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
    /// How many repeats this entry stands for, itself included.
    pub count: u32,
}

impl Notice {
    /// An error.
    pub fn error(code: impl Into<String>, summary: impl Into<String>) -> Self {
        Self { severity: NoticeSeverity::Error, ..Self::warning(code, summary) }
    }

    /// A warning.
    pub fn warning(code: impl Into<String>, summary: impl Into<String>) -> Self {
        Self {
            code: code.into(),
            severity: NoticeSeverity::Warning,
            summary: summary.into(),
            detail: None,
            address: None,
            file: None,
            line: None,
            remedy: None,
            advice: None,
            action: None,
            count: 1,
        }
    }

    /// Sets the full message, which only callers who can read logs see.
    pub fn detail(self, detail: impl Into<String>) -> Self {
        Self { detail: Some(detail.into()), ..self }
    }

    /// Sets the resource or object.
    pub fn address(self, address: impl Into<String>) -> Self {
        Self { address: Some(address.into()), ..self }
    }

    /// Sets what to do about it, if no command does that.
    pub fn remedy(self, remedy: impl Into<String>) -> Self {
        Self { remedy: Some(remedy.into()), advice: None, action: None, ..self }
    }

    /// Sets what resolves it. The last sentence of `advice` leads to the action's command.
    pub fn resolved_by(self, advice: impl Into<String>, action: Action) -> Self {
        let advice = advice.into();
        Self { remedy: Some(advice.clone()), advice: Some(advice), action: Some(action), ..self }
    }

    /// Writes the action's command for this workspace and run into the remedy.
    pub fn about(mut self, subject: &Subject) -> Self {
        if let (Some(advice), Some(action)) = (&self.advice, &self.action) {
            self.remedy = Some(action.remedy(advice, subject));
        }
        self
    }

    /// Sets the file and the line: a number, or `None` for the whole file.
    pub fn at(self, file: impl Into<String>, line: impl Into<Option<u32>>) -> Self {
        Self { file: Some(file.into()), line: line.into(), ..self }
    }

    /// Whether the plan itself is in doubt, so that only a user may approve it.
    pub fn doubts_plan(&self) -> bool {
        Class::of(&self.code) == Class::Doubt
    }

    /// Whether it qualifies the plan's summary without doubting the plan, as a failed or incomplete check does.
    pub fn is_caveat(&self) -> bool {
        matches!(Class::of(&self.code), Class::Caveat | Class::HarmlessCaveat)
    }

    /// Whether it is an error.
    pub fn is_error(&self) -> bool {
        self.severity == NoticeSeverity::Error
    }

    /// The severity for display, with the number of repeats: `Error`, or `Warning (3 times)`.
    pub fn label(&self) -> String {
        let severity = if self.is_error() { "Error" } else { "Warning" };
        if self.count > 1 { format!("{severity} ({} times)", self.count) } else { severity.to_owned() }
    }

    /// File, line and address, such as `main.tf:3, aws_vpc.main`.
    pub fn location(&self) -> Option<String> {
        let file = self.file.as_ref().map(|file| match self.line {
            Some(line) => format!("{file}:{line}"),
            None => file.clone(),
        });
        let parts: Vec<String> = file.into_iter().chain(self.address.clone()).collect();
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    /// The summary and the location, on one line.
    pub fn headline(&self) -> String {
        match self.location() {
            Some(location) => format!("{} ({location})", self.summary),
            None => self.summary.clone(),
        }
    }

    /// Replaces every text but the code, for redaction. An action whose command would change is dropped.
    pub fn map_text(self, map: impl Fn(String) -> String) -> Self {
        Self {
            summary: map(self.summary),
            detail: self.detail.map(&map),
            address: self.address.map(&map),
            file: self.file.map(&map),
            remedy: self.remedy.map(&map),
            advice: self.advice.map(&map),
            action: self.action.filter(|action| survives(action, &map)),
            ..self
        }
    }

    /// Within the size limits and without control characters. Only the detail keeps its line breaks.
    fn bounded(self) -> Self {
        let line = |text: &str, max| bounded(&Vec::from_iter(text.split_whitespace()).join(" "), max);
        let optional =
            |text: Option<String>, max| text.map(|text| line(&text, max)).filter(|text| !text.is_empty());
        Self {
            code: line(&self.code, CODE_BYTES_MAX),
            summary: line(&self.summary, SUMMARY_BYTES_MAX),
            detail: self.detail.map(|text| bounded(&text, DETAIL_BYTES_MAX)).filter(|text| !text.is_empty()),
            address: optional(self.address, LOCATION_BYTES_MAX),
            file: optional(self.file, LOCATION_BYTES_MAX),
            remedy: optional(self.remedy, SUMMARY_BYTES_MAX),
            advice: optional(self.advice, SUMMARY_BYTES_MAX),
            action: self.action.filter(|action| survives(action, |text| line(&text, SUMMARY_BYTES_MAX))),
            count: self.count.max(1),
            ..self
        }
    }

    /// Errors come first, then the warnings that doubt the plan.
    fn rank(&self) -> (NoticeSeverity, bool) {
        (self.severity, !self.doubts_plan())
    }

    /// Instances of one block repeat its notice with other addresses and details.
    fn has_origin_of(&self, other: &Self) -> bool {
        match (&self.file, self.line) {
            (Some(_), Some(_)) if !self.is_error() => (&self.file, self.line) == (&other.file, other.line),
            _ => self.location() == other.location() && self.detail == other.detail,
        }
    }
}

fn survives(action: &Action, map: impl Fn(String) -> String) -> bool {
    let command = action.command(&Subject::default());
    map(command.clone()) == command
}

/// The `warnings` field that has these notices as text.
pub fn texts(notices: &[Notice]) -> Vec<String> {
    notices.iter().map(|notice| notice.summary.clone()).collect()
}

/// Serializes notices as their [`texts`].
pub fn as_texts<S: serde::Serializer>(notices: &[Notice], serializer: S) -> Result<S::Ok, S::Error> {
    texts(notices).serialize(serializer)
}

fn bounded(text: &str, bytes_max: usize) -> String {
    let mut text: String = text.trim_end().chars().filter(|character| is_displayable(*character)).collect();
    if text.len() > bytes_max {
        text.truncate(text.floor_char_boundary(bytes_max - '…'.len_utf8()));
        text.push('…');
    }
    text
}

/// A short list of notices: errors first, repeats grouped. Also the body of `PUT steps/{position}/notices`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Notices {
    /// Errors, then warnings that put the plan in doubt, then other warnings.
    pub notices: Vec<Notice>,
    /// How many further notices were left out. The logs have those of the tools.
    pub notices_omitted: u32,
}

impl Notices {
    /// Adds a notice, counts it as a repeat, or counts it as omitted.
    pub fn push(&mut self, notice: Notice) {
        let notice = notice.bounded();
        let has_code = |other: &Notice| other.severity == notice.severity && other.code == notice.code;
        let alike: Vec<usize> = (0..self.notices.len())
            .filter(|at| has_code(&self.notices[*at]) && self.notices[*at].summary == notice.summary)
            .collect();
        let of_rank = self.notices.iter().filter(|other| other.rank() == notice.rank()).count();
        let has_room = alike.len() < LOCATIONS_MAX
            && self.notices.iter().filter(|other| has_code(other)).count() < PER_CODE_MAX
            && (of_rank < PER_SEVERITY_MAX || notice.doubts_plan());
        let repeated = alike.iter().find(|at| notice.has_origin_of(&self.notices[**at]));
        match repeated.or(alike.last().filter(|_| !has_room)) {
            Some(&at) => self.notices[at].count = self.notices[at].count.saturating_add(notice.count),
            None if has_room => {
                let at = self.notices.partition_point(|other| other.rank() <= notice.rank());
                self.notices.insert(at, notice);
            }
            None => self.notices_omitted = self.notices_omitted.saturating_add(notice.count),
        }
    }

    /// Adds a warning ahead of those that do not doubt the plan, whatever the limits.
    pub fn push_ahead(&mut self, notice: Notice) {
        let at = self.notices.partition_point(|other| other.rank() < notice.rank());
        self.notices.insert(at, notice.bounded());
    }

    /// Whether the list was full when it omitted a notice, so that the notice's code may be missing.
    pub fn may_hide_codes(&self) -> bool {
        self.notices_omitted > 0 && self.notices.len() >= PER_SEVERITY_MAX
    }

    /// Whether an omitted notice may have this code.
    pub fn may_omit(&self, code: &str) -> bool {
        let listed = self.notices.iter().filter(|notice| notice.code == code).count();
        self.may_hide_codes() || (self.notices_omitted > 0 && listed >= PER_CODE_MAX)
    }

    /// Adds another list, with the number that it omitted.
    pub fn merge(&mut self, other: Self) {
        self.notices_omitted = self.notices_omitted.saturating_add(other.notices_omitted);
        other.notices.into_iter().for_each(|notice| self.push(notice));
    }

    /// Adds the list of a later step. A warning that both have, such as a check that fails in the plan and in the apply, is
    /// one finding and keeps the larger count.
    pub fn merge_step(&mut self, mut later: Self) {
        later.notices.retain(|notice| {
            let earlier = self.notices.iter_mut().find(|other| {
                (other.severity, &other.code, &other.summary)
                    == (NoticeSeverity::Warning, &notice.code, &notice.summary)
                    && !notice.is_error()
                    && notice.has_origin_of(other)
            });
            let Some(earlier) = earlier else { return true };
            earlier.count = earlier.count.max(notice.count);
            false
        });
        self.merge(later);
    }

    /// Whether there is nothing to report.
    pub fn is_empty(&self) -> bool {
        self.notices.is_empty() && self.notices_omitted == 0
    }

    /// The list for a reader who cannot read logs.
    pub fn without_details(mut self) -> Self {
        self.notices.iter_mut().for_each(|notice| notice.detail = None);
        self
    }
}

impl FromIterator<Notice> for Notices {
    fn from_iter<I: IntoIterator<Item = Notice>>(notices: I) -> Self {
        let mut list = Self::default();
        notices.into_iter().for_each(|notice| list.push(notice));
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn total(list: &Notices) -> u32 {
        list.notices.iter().map(|notice| notice.count).sum::<u32>() + list.notices_omitted
    }

    #[test]
    fn repeats_of_a_warning_are_grouped_by_location() {
        let deprecated = |line| Notice::warning("tool", "Deprecated").at("main.tf", line);
        let instances: Notices = (0..10_000).map(|at| deprecated(3).address(format!("a.b[{at}]"))).collect();
        assert_eq!(instances.notices, [Notice { count: 10_000, ..deprecated(3).address("a.b[0]") }]);

        let blocks: Notices = (1..=10_000).map(deprecated).collect();
        assert_eq!((blocks.notices.len(), blocks.notices_omitted), (LOCATIONS_MAX, 0));
        assert_eq!(total(&blocks), 10_000);
    }

    #[test]
    fn a_check_that_fails_in_the_plan_and_in_the_apply_counts_once() {
        let check =
            |line| Notice::warning("check_failed", "Check block assertion failed").at("main.tf", line);
        let mut run = Notices::from_iter([check(8)]);
        run.merge_step(Notices::from_iter([check(8).detail("Other words"), check(20)]));
        assert_eq!(run.notices, [check(8), check(20)]);
    }

    #[test]
    fn errors_on_one_line_keep_their_details() {
        let missing = |name| Notice::error("tool", "Missing required argument").at("main.tf", 1).detail(name);
        assert_eq!(Notices::from_iter(["ami", "type", "ami"].map(missing)).notices.len(), 2);
    }

    #[test]
    fn warnings_crowd_out_neither_errors_nor_doubts_and_the_rest_is_counted() {
        let noise =
            (0..10_000).map(|at| Notice::warning(format!("code_{}", at % 7), format!("Warning {at}")));
        let late = [Notice::warning(UNADOPTED_STATE, "No state"), Notice::error("tool", "Failed")];
        let list: Notices = noise.chain(late.clone()).collect();
        assert_eq!([&list.notices[1], &list.notices[0]], [&late[0], &late[1]]);
        assert_eq!((list.notices.len(), total(&list)), (PER_SEVERITY_MAX + 2, 10_002));

        let mut merged = Notices::default();
        merged.merge(list.clone());
        assert_eq!(merged, list);
    }

    #[test]
    fn an_action_is_dropped_if_it_is_unknown_or_has_a_secret_or_a_control_character() {
        let with = |name: &str| Notice::warning("a", "b").resolved_by("Set it", Action::setting("dir", name));
        let mut later = serde_json::json!(with("x").about(&Subject::default()));
        later["action"]["kind"] = "of_a_later_release".into();
        let later: Notice = serde_json::from_value(later).unwrap();
        assert_eq!(later.remedy.unwrap(), "Set it: `plumb workspace update WORKSPACE --dir x`.");
        assert_eq!(later.action, None);

        assert_eq!(with("hunter2").map_text(|text| text.replace("hunter2", "***")).action, None);
        assert_eq!(with("a\nb").bounded().action, None);
        assert_eq!(with("a b").bounded().map_text(|text| text), with("a b"));
    }

    #[test]
    fn texts_are_cut_visibly_and_lose_control_characters() {
        let notice = Notice::error("tool", "two\nlines\0\u{202e}").detail("é\n".repeat(9_000)).remedy(" ");
        let notice = Notices::from_iter([notice]).notices.remove(0);
        assert_eq!((notice.summary.as_str(), notice.remedy), ("two lines", None));
        let detail = notice.detail.unwrap();
        assert!(detail.len() <= DETAIL_BYTES_MAX && detail.starts_with("é\né") && detail.ends_with('…'));
    }
}
