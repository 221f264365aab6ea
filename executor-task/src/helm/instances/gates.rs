//! Checks the rendered chart of an instance as a workspace's plan is checked.

use std::collections::BTreeSet;

use plumbline_formats::gates::{BaselineFinding, GateMode};
use plumbline_formats::releases::{History, Manifest};

use super::Attempt;
use crate::error::StepError;
use crate::gates::Gates;
use crate::helm::compare::Compared;
use crate::helm::plan::POLICY_INPUT;
use crate::plan::REDACTED_JSON;

/// Reports the findings. Returns why the operation is refused, if a gate failed.
pub(super) async fn check(
    attempt: Attempt<'_>,
    compared: &Compared,
    history: &History,
    unaccepted: &mut BTreeSet<BaselineFinding>,
) -> Result<Option<String>, StepError> {
    let session = attempt.client.session;
    let input = session.layout.ours.join(POLICY_INPUT);
    if session.bundle.gates.modes.policy != GateMode::Off {
        // Findings keep the addresses that the masked plan shows.
        let mut masked = compared.plan.document();
        session.secrets.redact_json(&mut masked);
        std::fs::write(&input, compared.unmasked_document(history)?.to_string())
            .and_then(|()| std::fs::write(session.layout.ours.join(REDACTED_JSON), masked.to_string()))
            .map_err(StepError::machine("failed to save the plan"))?;
    }
    let mut gates = Gates::of_instance(session, attempt.log, &attempt.order.release);
    let installed =
        compared.rendered.as_ref().filter(|_| !attempt.order.helm_test).map(Manifest::without_tests);
    gates.scan_chart(installed.as_ref().or(compared.rendered.as_ref())).await?;
    gates.policy(&input).await?;
    *unaccepted = gates.unaccepted();
    gates.finish_instance().await
}
