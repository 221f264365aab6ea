//! Which functions a policy may call.

use std::collections::BTreeSet;

use regorus::unstable::BUILTINS;

use crate::syntax::{Module, Shape};

/// Those of OPA that give a policy more than its input, and what to say of them. Most are not even built in.
const REFUSED: [(&str, &str); 8] = [
    ("http.send", NETWORK),
    ("net.lookup_ip_addr", NETWORK),
    ("opa.runtime", "policies have no access to the environment"),
    ("time.now_ns", CHANGES),
    ("rand.intn", CHANGES),
    ("uuid.rfc4122", CHANGES),
    ("rego.parse_module", "policies cannot parse other modules"),
    ("io.jwt.encode_sign", "policies cannot sign tokens"),
];
const NETWORK: &str = "policies have no network access";
const CHANGES: &str = "policies must be deterministic";

/// Refuses calls of functions that must not be used, and of those that nobody has declared: the rule would end in an error
/// when somebody's plan first reaches it.
pub(crate) fn require_allowed(modules: &[Module]) -> Result<(), String> {
    let declared: BTreeSet<String> = modules
        .iter()
        .flat_map(|module| {
            let functions = module.rules.iter().filter(|rule| rule.shape == Shape::Function);
            functions.map(|rule| format!("data.{}.{}", module.package, rule.name))
        })
        .collect();
    for module in modules {
        for call in &module.calls {
            if declared.contains(&full_name(module, &call.name)) {
                continue;
            }
            if let Some((name, why)) = REFUSED.iter().find(|(name, _)| *name == call.name) {
                return Err(format!("{}: {name} cannot be used: {why}", call.place));
            }
            if !BUILTINS.contains_key(call.name.as_str()) && call.name != "print" {
                return Err(format!("{}: undefined function {}", call.place, call.name));
            }
        }
    }
    Ok(())
}

/// The name from `data` on, if it is a function of a policy.
fn full_name(module: &Module, name: &str) -> String {
    let (first, rest) = name.split_once('.').map_or((name, None), |(first, rest)| (first, Some(rest)));
    match (module.imports.get(first), rest) {
        _ if first == "data" => name.to_owned(),
        (Some(imported), Some(rest)) => format!("{imported}.{rest}"),
        (Some(imported), None) => imported.clone(),
        (None, _) => format!("data.{}.{name}", module.package),
    }
}
