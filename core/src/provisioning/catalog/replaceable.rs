//! The key `terraform.replaceable`, which the released `Module` cannot get.

use std::collections::BTreeMap;

use crate::formats::text::is_line;
use crate::formats::yaml::Node;

pub(super) const PATH: [&str; 4] = ["services", "*", "terraform", "replaceable"];
const ADDRESSES_MAX: usize = 100;
const ADDRESS_CHARS_MAX: usize = 500;

/// Address patterns by service, without empty lists.
pub(super) type Replaceable = BTreeMap<String, Vec<String>>;

pub(super) fn read(root: &Node) -> Result<Replaceable, String> {
    let mut all = Replaceable::new();
    for (name, service) in root.get("services").into_iter().flat_map(Node::pairs) {
        let Some(list) = service.get("terraform").and_then(|module| module.get("replaceable")) else {
            continue;
        };
        let is_valid = |list: &Vec<String>| {
            list.len() <= ADDRESSES_MAX
                && list.iter().all(|one| is_line(one, ADDRESS_CHARS_MAX) && one.contains(['.', '*']))
        };
        let addresses = list.read().ok().filter(is_valid).ok_or_else(|| {
            format!(
                "services.{name}.terraform.replaceable must be a list of up to {ADDRESSES_MAX} resource addresses, such as \
                 aws_iam_access_key.main (line {})",
                list.line()
            )
        })?;
        all.extend((!addresses.is_empty()).then(|| (name.to_owned(), addresses)));
    }
    Ok(all)
}
