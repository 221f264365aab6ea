//! Gate findings and results, and the rules that turn findings into a verdict.

mod accepted;
mod model;
mod partial;
mod rules;
#[cfg(test)]
mod tests;

pub use accepted::{Acceptable, BaselineChange, BaselineFinding, baseline_key, exempt, is_blocking};
pub use model::{
    Finding, FindingCounts, GateKind, GateMode, GateModes, GateReport, GateResult, Severity, Verdict, Waived,
    Waiver,
};
pub use partial::conclude_partly;
pub use rules::{FINDINGS_MAX, Refused, conclude, missing, refused, refused_now, waive};
