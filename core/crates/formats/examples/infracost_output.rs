//! Reads an output of `infracost breakdown --format json` for a plan, and prints the estimate. See `tests/prices/README.md`.

use std::error::Error;

use plumbline_formats::costs::infracost;

fn main() -> Result<(), Box<dyn Error>> {
    let files = std::env::args().skip(1).map(std::fs::read).collect::<Result<Vec<_>, _>>()?;
    let [plan, output] = &files[..] else {
        return Err("usage: infracost_output PLAN_JSON OUTPUT_JSON".into());
    };
    Ok(serde_json::to_writer(std::io::stdout(), &infracost::estimate(plan, Some(0), output, b"", None)?)?)
}
