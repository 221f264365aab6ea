//! Plans a workspace as it is and upgraded, and reports the difference.
//!
//! Both plans refresh, and read the same commit and state. No plan leaves the executor. A failure of the current plan fails
//! the run.
//!
//! If the plans differ, a third plan with the current version finds what differs between any two plans. Without a refresh,
//! new attributes would show as updates, and replacements would be missed.

mod comparison;
mod plans;
mod providers;
#[cfg(test)]
mod tests;
mod tools;

use std::collections::BTreeSet;
use std::sync::Arc;

use plumbline_formats::notices::{Notice, TERRAFORM_WARNING, TOOL_KILLED};
use plumbline_formats::protocol::rehearsals::RehearsalKind::{
    self, Fails, NewWarning, NotCompared, Unaffected,
};
use plumbline_formats::protocol::rehearsals::{
    Findings, Installation, RehearsalReport, Upgrade, UpgradeKind,
};
use plumbline_formats::runs::step_names as names;
use reqwest::Method;
use semver::Version;

use self::comparison::Comparison;
use self::plans::Plan;
use self::providers::ProviderSwitch;
use self::tools::ToolSwitch;
use crate::error::StepError;
use crate::logs::Log;
use crate::plan::{self, Initialized};
use crate::session::Session;
use crate::snapshot::Snapshot;
use crate::terraform::{self, Terraform};
use crate::{adopted_outputs, early_diff};

const LOG_BYTES_MAX: u64 = 64 << 10;
/// The tool's warning about the way in which the new provider is started.
const OVERRIDE_WARNING: &str = "Provider development overrides";
/// The tool's error if it has ignored the override.
const MISSING_PROVIDER: &str = "Required plugins are not installed";
/// Diagnostics whose detail first quotes a name, and not a value.
const NAMING_SUMMARIES: [&str; 6] = [
    "Deprecated attribute",
    "Unsupported argument",
    "Unsupported attribute",
    "Unsupported block type",
    "Missing required argument",
    "Invalid resource type",
];

/// An initialized working directory.
struct Stack<'a> {
    session: &'a Session,
    terraform: Terraform<'a>,
    initialized: Initialized,
    /// The lock file before `init`.
    committed_lock_file: Option<Vec<u8>>,
}

/// The installed version, which one plan uses.
enum Switch {
    Provider(ProviderSwitch),
    Tool(ToolSwitch),
}

pub(crate) async fn run(session: &Session, upgrade: &Upgrade) -> Result<(), StepError> {
    let (_occupied, directory, _) =
        session.step(names::CLONE, async |log, report| plan::check_out(session, log, report).await).await?;
    let (terraform, configuration) = Box::pin(plan::prepare(session, &directory)).await?;
    let committed_lock_file = terraform::read_lock_file(terraform.directory())?;
    let initialize =
        async |log: &Log, _: &mut _| plan::initialize(session, &terraform, configuration.as_ref(), log).await;
    let initialized = Box::pin(session.step(names::INIT, initialize)).await?;
    let mut stack = Stack { session, terraform, initialized, committed_lock_file };
    let report =
        session.step(names::PLAN, async |log, _| Box::pin(stack.rehearse(upgrade, log)).await).await?;
    session.callback.tell(Method::POST, "rehearsal", &report).await
}

impl Stack<'_> {
    async fn rehearse(&mut self, upgrade: &Upgrade, log: &Log) -> Result<RehearsalReport, StepError> {
        let session = self.session;
        let report = |installation, findings: Findings| {
            let findings = findings.finish(|text| session.secrets.redact_text(text));
            Ok(RehearsalReport { installation, findings })
        };
        let skipped = |kind, why: String| report(Installation::Skipped, Findings::of(kind, why, None));
        let version =
            Version::parse(&upgrade.version).map_err(|error| StepError::Permanent(error.to_string()))?;
        let current = match upgrade.kind {
            UpgradeKind::Provider => {
                providers::locked(self, upgrade)?.into_iter().map(|(_, version)| version).collect()
            }
            UpgradeKind::Tool if self.terraform.tool_name() == upgrade.name => vec![self.terraform.version()],
            UpgradeKind::Tool => vec![self.terraform.name()],
        };
        if current.iter().all(|version| *version == upgrade.version) {
            let why =
                if current.is_empty() { "does not use the provider" } else { "already uses the version" };
            return skipped(Unaffected, why.into());
        }
        if let Some(why) = self.obstacle() {
            return skipped(NotCompared, why);
        }
        log.line(&format!("Installing {upgrade}"));
        let switch = match upgrade.kind {
            UpgradeKind::Provider => {
                Box::pin(ProviderSwitch::install(self, upgrade, log)).await.map(Switch::Provider)
            }
            UpgradeKind::Tool => {
                Box::pin(ToolSwitch::install(self, upgrade, &version, log)).await.map(Switch::Tool)
            }
        };
        let switch = match switch {
            Err(StepError::Permanent(why)) => {
                let findings = Findings::of(NotCompared, "the version cannot be installed", Some(why));
                return report(Installation::Failed, findings);
            }
            other => other?,
        };
        let mut findings = Findings::default();
        if upgrade.kind == UpgradeKind::Provider {
            providers::list_constraints(self, upgrade, &version, &mut findings);
        }
        terraform::tell(&self.initialized.proxy, log);
        Box::pin(adopted_outputs::serve(session, &self.terraform, &self.initialized.modules, log)).await?;
        self.terraform.check_values(log)?;
        Box::pin(self.compare(switch, upgrade, log, &mut findings)).await?;
        report(Installation::Succeeded, findings)
    }

    fn obstacle(&self) -> Option<String> {
        if self.terraform.record().is_some_and(|record| record.uses_mocks) {
            return Some("the plan would use mock outputs".into());
        }
        early_diff::obstacle(self.session, &self.terraform, &self.initialized.modules)
    }

    async fn compare(
        &mut self,
        mut switch: Switch,
        upgrade: &Upgrade,
        log: &Log,
        findings: &mut Findings,
    ) -> Result<(), StepError> {
        let session = self.session;
        let mut snapshot = Snapshot::of_checkout(session, &self.terraform)?;
        log.line("Planning as it is");
        let current = Box::pin(Plan::create(self, log)).await?;
        if let Some(why) = current.obstacle() {
            findings.add(NotCompared, why, None);
            return Ok(());
        }
        snapshot.restore()?;
        // `fileset` sees the override files. The third plan has them too, so their effect is not blamed on the upgrade.
        if let Switch::Tool(tool) = &switch {
            tool.lift_constraints(self, findings)?;
            snapshot = Snapshot::of_checkout(session, &self.terraform)?;
        }
        let identify = |notice: &Notice| (notice.summary.clone(), notice.location());
        let known = BTreeSet::from_iter(log.notices().notices.iter().map(identify));
        log.line(&format!("Planning with {upgrade}"));
        let upgraded = match &mut switch {
            Switch::Provider(provider) => Box::pin(provider.plan(self, log)).await,
            Switch::Tool(tool) => Box::pin(tool.plan(self, log, findings)).await,
        };
        let mut added = log.notices().notices;
        added.retain(|notice| notice.is_error() || !known.contains(&identify(notice)));
        let upgraded = match upgraded {
            Err(Failure::Setup(error) | Failure::Plan(error))
                if !matches!(error, StepError::Permanent(_)) =>
            {
                return Err(error);
            }
            other => other,
        };
        let mut comparison = upgraded.as_ref().map(|upgraded| Comparison::of(&current, upgraded));
        // A timestamp, a change in the cloud or an expired login would otherwise be blamed on the upgrade.
        if !comparison.as_ref().is_ok_and(Comparison::is_empty) {
            snapshot.restore()?;
            log.line("Planning as it is again, to find what differs between any two plans");
            let quiet = Log::kept(
                &session.layout.ours.join("again.log"),
                LOG_BYTES_MAX,
                Arc::clone(&session.secrets),
            )?;
            let again = Box::pin(Plan::create(self, &quiet)).await?;
            if let Ok(comparison) = &mut comparison {
                comparison.subtract(&Comparison::of(&current, &again));
            }
        }
        match comparison {
            Ok(comparison) => comparison.report(findings),
            Err(failure) => failure.report(&added, findings),
        }
        for warning in added
            .iter()
            .filter(|it| it.code == TERRAFORM_WARNING && !it.summary.starts_with(OVERRIDE_WARNING))
        {
            add_notice(findings, NewWarning, warning);
        }
        Ok(())
    }
}

/// Why there is no upgraded plan.
enum Failure {
    /// Before the plan, only an error in a file is caused by the upgrade. Others come from downloads or from the rehearsal.
    Setup(StepError),
    Plan(StepError),
}

impl From<StepError> for Failure {
    fn from(error: StepError) -> Self {
        Self::Setup(error)
    }
}

impl Failure {
    fn report(&self, notices: &[Notice], findings: &mut Findings) {
        let (Self::Setup(error) | Self::Plan(error)) = self;
        let is_caused = |notice: &&Notice| match self {
            _ if !notice.is_error() => false,
            Self::Setup(_) => notice.file.is_some(),
            Self::Plan(_) => notice.code != TOOL_KILLED && !notice.summary.starts_with(MISSING_PROVIDER),
        };
        let errors = Vec::from_iter(notices.iter().filter(is_caused));
        if errors.is_empty() {
            findings.add(NotCompared, "there is no comparable upgraded plan", Some(error.to_string()));
        }
        errors.into_iter().for_each(|error| add_notice(findings, Fails, error));
    }
}

/// Its summary omits what differs between workspaces.
fn add_notice(findings: &mut Findings, kind: RehearsalKind, notice: &Notice) {
    let mut summary = notice.summary.clone();
    if let Some(name) = notice.detail.as_deref().and_then(|detail| detail.split('"').nth(1))
        && NAMING_SUMMARIES.contains(&summary.as_str())
    {
        summary += &format!(" \"{name}\"");
    }
    findings.add(kind, summary, notice.location());
}
