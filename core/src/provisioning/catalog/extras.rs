//! The keys of a service that have their own columns. They are not part of `Service` or `Module`, so changing one causes
//! no upgrade.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::formats::text::{is_line, parse_seconds};
use crate::formats::yaml::Node;

pub(super) const PATHS: [&[&str]; 3] = [
    &["services", "*", "terraform", "replaceable"],
    &["services", "*", "wait_between_upgrades"],
    &["services", "*", "accepted_findings"],
];
const ADDRESSES_MAX: usize = 100;
const ADDRESS_CHARS_MAX: usize = 500;
const WAIT_SECONDS_MAX: u64 = 7 * 24 * 60 * 60;

/// Scan rules by resource.
pub(crate) type AcceptedFindings = BTreeMap<String, BTreeSet<String>>;

/// Those of one service. The field names are column names.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Extras {
    /// Address patterns.
    pub(super) replaceable: Vec<String>,
    pub(super) wait_seconds: i32,
    pub(crate) accepted_findings: AcceptedFindings,
}

impl Extras {
    /// The keys whose values differ.
    #[cfg(feature = "store")]
    pub(super) fn differences(&self, other: &Self) -> Vec<String> {
        let all = [
            (self.accepted_findings != other.accepted_findings, "accepted_findings"),
            (self.replaceable != other.replaceable, "terraform.replaceable"),
            (self.wait_seconds != other.wait_seconds, "wait_between_upgrades"),
        ];
        all.into_iter().filter(|(differs, _)| *differs).map(|(_, key)| key.to_owned()).collect()
    }
}

/// By service.
pub(super) fn read(root: &Node) -> Result<BTreeMap<String, Extras>, String> {
    let services = root.get("services").into_iter().flat_map(Node::pairs);
    let one = |(name, service): (&str, &Node)| {
        Ok((name.to_owned(), of_service(service).map_err(|why| format!("services.{name}.{why}"))?))
    };
    services.map(one).collect()
}

fn of_service(service: &Node) -> Result<Extras, String> {
    let is_address = |one: &String| is_line(one, ADDRESS_CHARS_MAX);
    let replaceable = value(
        service.get("terraform").and_then(|module| module.get("replaceable")),
        |list: Vec<String>| {
            let is_valid = list.iter().all(|one| is_address(one) && one.contains(['.', '*']));
            (is_valid && list.len() <= ADDRESSES_MAX).then_some(list)
        },
        &format!(
            "terraform.replaceable must be a list of up to {ADDRESSES_MAX} resource addresses, such as aws_iam_access_key.main"
        ),
    )?;
    let wait_seconds = value(
        service.get("wait_between_upgrades"),
        |text: String| parse_seconds(&text).filter(|seconds| *seconds <= WAIT_SECONDS_MAX)?.try_into().ok(),
        "wait_between_upgrades must be a duration such as 10m, of at most 7d",
    )?;
    let accepted_findings = value(
        service.get("accepted_findings"),
        |all: AcceptedFindings| all.keys().chain(all.values().flatten()).all(is_address).then_some(all),
        "accepted_findings must map each resource to a list of rules, as `plumb catalog scan` prints them",
    )?;
    Ok(Extras { replaceable, wait_seconds, accepted_findings })
}

fn value<T: DeserializeOwned, U: Default>(
    node: Option<&Node>,
    check: impl FnOnce(T) -> Option<U>,
    rule: &str,
) -> Result<U, String> {
    let Some(node) = node else { return Ok(U::default()) };
    node.read().ok().and_then(check).ok_or_else(|| format!("{rule} (line {})", node.line()))
}
