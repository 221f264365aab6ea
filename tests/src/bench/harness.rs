//! Rows, verdicts, medians, and the table at the end.

use std::fmt::Write as _;

use crate::reference::MILLISECONDS_WHERE_SET;
use crate::server::Cost;

/// Milliseconds on the processor where the budget was set.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CpuBudget {
    /// What the server may use.
    pub(crate) server: f64,
    /// What Postgres used in the release that introduced the budget.
    pub(crate) postgres: f64,
}

/// Whether a budget holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Holds,
    Over,
    /// There is no budget.
    Reported,
    /// The feature does not exist yet, or what measures it is not on this machine.
    NotMeasured,
}

/// One line of the table.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    what: String,
    budget: String,
    measured: String,
    beside: String,
    pub(crate) verdict: Verdict,
}

/// What was measured so far.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) rows: Vec<Row>,
    /// Of one reference request in this run.
    reference_milliseconds: f64,
}

impl Report {
    pub(crate) fn new(reference_milliseconds: f64) -> Self {
        Self { rows: Vec::new(), reference_milliseconds }
    }

    /// Milliseconds, as a multiple of the reference request. `budget` is the time allowed on the processor where it was set.
    pub(crate) fn takes_at_most(
        &mut self,
        what: &str,
        kind: &str,
        budget: f64,
        measured: f64,
        beside: String,
    ) {
        let allowed = budget / MILLISECONDS_WHERE_SET;
        let requests = 10_f64.powf(allowed.log10().floor());
        let unit = format!("× {requests} reference requests");
        let [allowed, ratio] =
            [allowed, measured / self.reference_milliseconds].map(|ratio| ratio / requests);
        let reference = self.reference_milliseconds;
        let beside = format!("{} {kind}; {beside}; reference {reference:.3} ms", figure(measured, "ms"));
        let budget = format!("≤ {} ({} where set)", figure(allowed, &unit), figure(budget, "ms"));
        self.add(what, budget, figure(ratio, &unit), beside, ratio <= allowed);
    }

    /// The CPU of the server and Postgres together.
    pub(crate) fn costs_at_most(&mut self, what: &str, budget: CpuBudget, cost: Cost, more: &str) {
        let beside = format!("server {:.2} ms CPU, {}{more}", cost.cpu, cost.beside());
        self.takes_at_most(what, "CPU", budget.server + budget.postgres, cost.total(), beside);
    }

    /// A figure that must not be above its budget.
    pub(crate) fn at_most(&mut self, what: &str, unit: &str, budget: f64, measured: f64, beside: String) {
        self.add(what, format!("≤ {budget} {unit}"), figure(measured, unit), beside, measured <= budget);
    }

    /// A figure that must not be below its budget.
    pub(crate) fn at_least(&mut self, what: &str, unit: &str, budget: f64, measured: f64, beside: String) {
        self.add(what, format!("≥ {budget} {unit}"), figure(measured, unit), beside, measured >= budget);
    }

    /// Anything else that holds or does not.
    pub(crate) fn holds(&mut self, what: &str, budget: &str, measured: String, beside: String, holds: bool) {
        self.add(what, budget.into(), measured, beside, holds);
    }

    /// A figure that has no budget.
    pub(crate) fn reported(&mut self, what: &str, unit: &str, measured: f64, beside: String) {
        self.rows.push(Row {
            what: what.into(),
            budget: "reported".into(),
            measured: figure(measured, unit),
            beside,
            verdict: Verdict::Reported,
        });
    }

    /// A budget that nothing was measured for.
    pub(crate) fn not_measured(&mut self, what: &str, budget: &str, why: &str) {
        self.rows.push(Row {
            what: what.into(),
            budget: budget.into(),
            measured: "not yet".into(),
            beside: why.into(),
            verdict: Verdict::NotMeasured,
        });
    }

    fn add(&mut self, what: &str, budget: String, measured: String, beside: String, holds: bool) {
        let verdict = if holds { Verdict::Holds } else { Verdict::Over };
        self.rows.push(Row { what: what.into(), budget, measured, beside, verdict });
    }

    /// The table in Markdown.
    pub(crate) fn table(&self) -> String {
        let mut table = String::from("| case | budget | measured | details | |\n|---|---|---|---|---|\n");
        for row in &self.rows {
            let verdict = match row.verdict {
                Verdict::Holds => "met",
                Verdict::Over => "**over**",
                Verdict::Reported | Verdict::NotMeasured => "–",
            };
            writeln!(
                table,
                "| {} | {} | {} | {} | {verdict} |",
                row.what, row.budget, row.measured, row.beside
            )
            .expect("a string takes everything");
        }
        table
    }

    pub(crate) fn is_over(&self) -> bool {
        self.rows.iter().any(|row| row.verdict == Verdict::Over)
    }
}

/// A number with as many digits as it deserves.
pub(crate) fn figure(value: f64, unit: &str) -> String {
    let digits = if value >= 100.0 {
        0
    } else if value >= 10.0 {
        1
    } else {
        2
    };
    format!("{value:.digits$} {unit}")
}

/// The middle one; of an even number the upper of both.
pub(crate) fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    quantile(values, 0.5)
}

/// The value below which a share of all lies.
pub(crate) fn quantile(values: impl IntoIterator<Item = f64>, share: f64) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    let at = (values.len() as f64 * share) as usize;
    values[at.min(values.len() - 1)]
}
