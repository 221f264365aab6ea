//! SQL of drift reports.

/// The CTE `facts`. Given the parameter that holds the evidence version, and a view, it uses stored evidence.
macro_rules! facts {
    () => {
        concat!(
            "WITH stored AS (SELECT NULL::uuid AS workspace_id, NULL::jsonb AS drift, NULL::jsonb AS health WHERE false)",
            include_str!("../sql/facts.sql")
        )
    };
    ($version:literal) => {
        concat!(
            "WITH stored AS (SELECT workspace_id, drift, health FROM current_evidence WHERE (version = ",
            $version,
            ") IS TRUE)",
            include_str!("../sql/facts.sql")
        )
    };
}

pub(super) mod evidence;
pub(super) mod fleet;
pub(super) mod reports;
