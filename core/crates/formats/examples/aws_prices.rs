//! Shows what the AWS price rules do with data that is not in this repository. `tests/prices/README.md` explains its use.
//!
//! `aws_prices PLAN_JSON DATE [OFFER=CSV_FILE]...` prints each resource's products and quantities after the apply, and the SKUs
//! that the files of eu-west-1 have for them.

use std::error::Error;

use plumbline_formats::costs::aws::{AwsPlan, TableReader};
use serde_json::{Value, json};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [plan, today, files @ ..] = &arguments[..] else {
        return Err("usage: aws_prices PLAN_JSON DATE [OFFER=CSV_FILE]...".into());
    };
    let mut readers = Vec::new();
    for (offer, path) in files.iter().filter_map(|file| file.split_once('=')) {
        let mut reader = TableReader::new("eu-west-1", offer, None)?;
        reader.feed(&std::fs::read(path)?)?;
        readers.push(reader);
    }
    let json = std::fs::read(plan)?;
    let plan = AwsPlan::read(&json, today.parse()?)?;
    let mut bills = serde_json::Map::new();
    for change in serde_json::from_slice::<Value>(&json)?["resource_changes"].as_array().into_iter().flatten()
    {
        let address = change["address"].as_str().unwrap_or_default();
        let Some(bill) = plan.bill(address) else { continue };
        let parts = Vec::from_iter(bill.parts.iter().map(|part| {
            let sku = readers.iter().find_map(|reader| reader.sku(&part.key));
            json!({ "key": part.key, "quantity": part.units as f64 / part.divisor as f64, "sku": sku })
        }));
        bills.insert(address.into(), json!({ "parts": parts, "remarks": bill.remarks, "fault": bill.fault }));
    }
    Ok(serde_json::to_writer(std::io::stdout(), &bills)?)
}
