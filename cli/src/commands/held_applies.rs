//! Names the held applies that a command releases or ends, before the command acts. The server selects them.

use super::runs::ListedRun;
use crate::api::{ApiError, Call, routes};
use crate::app::App;
use crate::output::{confirm, is_interactive, one_line};

/// Runs that one list names.
const NAMED_MAX: usize = 50;

/// What a command is about to do, with the object's ID, or the business unit's slug.
#[derive(Clone, Copy)]
pub(crate) enum Change<'a> {
    Unfreeze(&'a str),
    Resume,
    Unlock(&'a str),
    ApprovalWindow(&'a str),
    AutoApplyWindow(&'a str),
    DeleteAutoApplyRule(&'a str),
    StopSchedule(&'a str),
    /// With the workspace's ID.
    BreakGlass(&'a str),
    /// With the workspace's ID.
    LeaveRules(&'a str),
}

impl Change<'_> {
    /// Lists the affected runs on stderr, and returns whether there are any. A failure does not stop the command.
    pub(crate) async fn name_runs(self, app: &App) -> bool {
        let (call, heading) = self.request(app.client.call(routes::LIST_HELD_APPLIES, []));
        let mut runs: Vec<ListedRun> = call.all().await.unwrap_or_else(|error| {
            // The command itself reports a refusal.
            if !matches!(error.downcast_ref(), Some(ApiError::Problem(problem)) if problem.status < 500) {
                app.screen.warn(&format!("cannot list the held applies: {error}"));
            }
            Vec::new()
        });
        if let Self::BreakGlass(workspace) | Self::LeaveRules(workspace) = self {
            runs.retain(|one| one.run.workspace_id == workspace);
        }
        if runs.is_empty() {
            return false;
        }
        app.screen.tell(heading);
        for one in runs.iter().take(NAMED_MAX) {
            let line = format!("{} {} {} {}", one.run.id, one.workspace(), one.run.command, one.changes());
            app.screen.tell(&format!("  {}", one_line(line.trim_end())));
        }
        if runs.len() > NAMED_MAX {
            app.screen.tell(&format!("  and {} more", runs.len() - NAMED_MAX));
        }
        true
    }

    /// [`Self::name_runs`], and whether the user then declined. It asks only at a terminal, and only if there are runs.
    pub(crate) async fn is_declined(self, app: &App, yes: bool) -> anyhow::Result<bool> {
        let asks = !yes && !app.screen.json && !app.screen.quiet && is_interactive();
        let is_declined = self.name_runs(app).await && asks && !confirm("Continue?", "--yes").await?;
        if is_declined {
            app.screen.note("Nothing was changed.");
        }
        Ok(is_declined)
    }

    fn request(self, call: Call<'_>) -> (Call<'_>, &'static str) {
        const RELEASED: &str =
            "These approved applies will begin, if their approval still holds and nothing else delays them:";
        const MOVED: &str = "These approved applies wait for a time window, and may begin at once:";
        const ENDED: &str = "These approved applies will end without beginning:";
        match self {
            Self::Unfreeze(slug) => (call.in_unit(slug), RELEASED),
            Self::Resume => (call.without_unit(), RELEASED),
            Self::Unlock(id) => (
                call.query("locked_workspace_id", Some(id)),
                "These runs wait for the lock, and will continue:",
            ),
            Self::ApprovalWindow(id) => (call.query("approval_rule_id", Some(id)), MOVED),
            Self::AutoApplyWindow(id) => (call.query("auto_apply_rule_id", Some(id)), MOVED),
            Self::DeleteAutoApplyRule(id) => (call.query("auto_apply_rule_id", Some(id)), ENDED),
            Self::StopSchedule(id) => (call.query("schedule_id", Some(id)), ENDED),
            Self::BreakGlass(_) => (call, "The break-glass run replaces this approved apply:"),
            Self::LeaveRules(_) => {
                (call, "This approved apply may begin at once if the workspace leaves a rule with a window:")
            }
        }
    }
}
