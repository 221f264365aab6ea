//! SQL of drift reports.

/// The CTE `facts`. Given the parameter that holds the evidence version, and a view, it uses stored evidence.
macro_rules! facts {
    () => {
        concat!(
            "WITH stored AS (SELECT NULL::uuid AS workspace_id, NULL::jsonb AS drift WHERE false)",
            include_str!("../sql/facts.sql")
        )
    };
    ($version:literal, $view:literal) => {
        concat!(
            "WITH stored AS (SELECT workspace_id, CASE WHEN version = ",
            $version,
            " THEN drift END AS drift FROM ",
            $view,
            ")",
            include_str!("../sql/facts.sql")
        )
    };
}

pub(super) mod evidence;
pub(super) mod fleet;
pub(super) mod reports;
