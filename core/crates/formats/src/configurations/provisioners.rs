//! The provisioners of a configuration, as its source declares them.
//!
//! The plan JSON has less: it omits `when`, every command that is not a constant, and the provisioners of `removed` blocks.

use std::collections::BTreeMap;

use serde_json::Value;

use super::syntax::{each, labelled};
use super::templates::parse_as_written;
use crate::text_files::decode_lossy;

/// The arguments that say what a provisioner does.
const ARGUMENTS: [&str; 7] =
    ["interpreter", "command", "inline", "script", "scripts", "source", "destination"];

/// One `provisioner` block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Provisioner {
    /// Its label, such as `local-exec`.
    pub(crate) kind: String,
    /// Whether it has `when = destroy`. `None` if that is not known.
    pub(crate) is_for_destroy: Option<bool>,
    /// Its command as written.
    pub(crate) text: Option<String>,
}

impl Provisioner {
    /// A provisioner with the value that `argument` returns for each name.
    pub(crate) fn new<'a>(
        kind: &str,
        is_for_destroy: Option<bool>,
        argument: impl Fn(&str) -> &'a Value,
    ) -> Self {
        let text = |name: &str| {
            let value = argument(name);
            let words = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            Vec::from_iter(words.iter().filter_map(Value::as_str)).join(if name == "interpreter" {
                " "
            } else {
                "\n"
            })
        };
        let parts: Vec<String> = ARGUMENTS.into_iter().map(text).filter(|part| !part.is_empty()).collect();
        Self { kind: kind.to_owned(), is_for_destroy, text: (!parts.is_empty()).then(|| parts.join(" ")) }
    }
}

/// The provisioners of each resource, by its address without instance keys.
#[derive(Clone, Debug, Default)]
pub struct Provisioners(BTreeMap<String, Vec<Provisioner>>);

impl Provisioners {
    /// Adds a module by its key in `modules.json`, such as `network.subnets`. The root module's key is empty.
    ///
    /// The blocks of override files are added to those that they replace. If a file cannot be parsed, it is not known when
    /// the module's other provisioners run.
    pub fn add_module(&mut self, key: &str, files: &[(String, Vec<u8>)]) {
        let prefix: String =
            key.split('.').filter(|name| !name.is_empty()).map(|name| format!("module.{name}.")).collect();
        // JSON can spell a key with escapes.
        let relevant = files
            .iter()
            .filter(|(name, bytes)| name.ends_with(".json") || decode_lossy(bytes).contains("provisioner"));
        let parsed: Vec<_> = relevant.map(|(name, bytes)| parse_as_written(name, bytes)).collect();
        let is_whole = parsed.iter().all(Result::is_ok);
        for file in parsed.iter().flatten() {
            let resources = labelled(&file["resource"]).flat_map(|(kind, named)| {
                labelled(named).map(move |(name, body)| (format!("{kind}.{name}"), body))
            });
            let removed = each(&file["removed"]).map(|body| (reference(&body["from"]).to_owned(), body));
            for (address, body) in resources.chain(removed) {
                for (kind, block) in labelled(&body["provisioner"]) {
                    let is_for_destroy = match reference(&block["when"]) {
                        "destroy" if is_whole => Some(true),
                        "" | "create" if is_whole => Some(false),
                        _ => None,
                    };
                    let provisioner = Provisioner::new(kind, is_for_destroy, |name| &block[name]);
                    self.0.entry(format!("{prefix}{address}")).or_default().push(provisioner);
                }
            }
        }
    }

    pub(crate) fn of(&self, address: &str) -> &[Provisioner] {
        self.0.get(address).map_or(&[], Vec::as_slice)
    }
}

/// A keyword or an address, in either syntax.
fn reference(value: &Value) -> &str {
    value.as_str().unwrap_or_default().trim_start_matches("${").trim_end_matches('}').trim()
}
