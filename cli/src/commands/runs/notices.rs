//! What a reviewer must know beside a plan: the run's errors and warnings, its options, and whether it was checked.

use plumbline_core::formats::notices::{MOCK_OUTPUTS, Notice};
use plumbline_core::formats::runs::{RunOptions, RunSelection};
use serde::Deserialize;
use serde_json::Value;

use crate::commands::source_uploads::RunUpload;
use crate::output::{Screen, Tone};

/// Lines of a warning's detail. An error's detail is shown in full.
const WARNING_LINES_MAX: usize = 8;

/// The fields of `GET /runs/{id}` that a reviewer sees beside the plan.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(in crate::commands) struct Review {
    id: String,
    error: Option<String>,
    pub(super) notices: Vec<Notice>,
    notices_omitted: u32,
    one_off_variables: Vec<String>,
    options: Value,
    selection: Value,
    code: Value,
    #[serde(flatten)]
    upload: RunUpload,
    command: String,
    planned_at: Option<String>,
    gates: Option<Vec<Value>>,
}

impl Review {
    /// How the run differs from an ordinary one, and then its notices. `None` if there is nothing to say.
    pub(in crate::commands) fn text(&self, screen: &Screen) -> Option<String> {
        let parts = [
            Some(screen.named(&self.conditions().join("\n"))).filter(|text| !text.is_empty()),
            self.list(screen),
        ];
        parts.into_iter().flatten().reduce(|conditions, list| format!("{conditions}\n\n{list}"))
    }

    /// The errors and warnings. `None` if there are none.
    pub(super) fn list(&self, screen: &Screen) -> Option<String> {
        let notices = self.notices.iter().filter(|notice| screen.json || !self.error_repeats(notice));
        let mut lines: Vec<String> = notices.map(|notice| show(screen, notice)).collect();
        if self.notices_omitted > 0 {
            lines.push(format!("{} more not shown: plumb run logs {}", self.notices_omitted, self.id));
        }
        (!lines.is_empty()).then(|| screen.named(&lines.join("\n")))
    }

    /// Whether the plan was made from Terragrunt's mock outputs.
    pub(super) fn uses_mock_outputs(&self) -> bool {
        self.notices.iter().any(|notice| notice.code == MOCK_OUTPUTS)
    }

    /// Whether the run's error, which is shown too, has the whole notice and its remedy.
    fn error_repeats(&self, notice: &Notice) -> bool {
        let (Some(error), Some(remedy)) = (&self.error, &notice.remedy) else { return false };
        notice.detail.is_none() && error.contains(&notice.headline()) && error.contains(remedy.as_str())
    }

    fn conditions(&self) -> Vec<String> {
        let options = RunOptions::deserialize(&self.options).unwrap_or_default();
        let selection = RunSelection::deserialize(&self.selection).unwrap_or_default();
        let lists = [
            ("One-off variables", &self.one_off_variables),
            ("Only these targets were planned", &options.targets),
            ("Excluded from the plan, with their dependents", &selection.exclude),
            ("Only this action was planned", &Vec::from_iter(selection.invoke)),
            ("Forced replacements", &options.replace),
        ];
        let lists = lists.into_iter().filter(|(_, names)| !names.is_empty());
        let mut lines = Vec::from_iter(self.upload.describe(&self.id));
        lines.extend(lists.map(|(label, names)| format!("{label}: {}", names.join(", "))));
        let missing = self.code["since_last_apply"]["missing"].as_u64().filter(|missing| *missing > 0);
        lines.extend(missing.map(|missing| format!("Applied commits that this run lacks: {missing}")));
        let is_unchecked = self.planned_at.is_some()
            && self.command != "drift"
            && self.gates.as_ref().is_some_and(|gates| gates.iter().all(|gate| gate["verdict"] == "off"));
        let facts = [
            (
                options.refresh == Some(false),
                "No refresh: the plan ignores changes made outside of Terraform.",
            ),
            (options.refresh_only, "Refresh only: the plan updates the state and changes no resources."),
            (is_unchecked, "No gates ran: no scan, policy or budget gate was on for this run."),
        ];
        lines.extend(facts.into_iter().filter(|(holds, _)| *holds).map(|(_, text)| text.to_owned()));
        lines
    }
}

fn show(screen: &Screen, notice: &Notice) -> String {
    let tone = if notice.is_error() { Tone::Bad } else { Tone::Attention };
    let label = screen.paint(tone, &format!("{}:", notice.label()));
    let mut lines = vec![format!("{label} {}", notice.headline())];
    let detail = notice.detail.as_deref().unwrap_or_default();
    let lines_max = if notice.is_error() { usize::MAX } else { WARNING_LINES_MAX };
    let cut = detail.lines().nth(lines_max).map(|_| "…");
    let below = detail.lines().take(lines_max).chain(cut).chain(notice.remedy.as_deref());
    lines.extend(below.map(|line| format!("  {line}").trim_end().to_owned()));
    lines.join("\n")
}
