//! Finds mistakes in a service's chart values that Helm would install without complaint.

use std::collections::BTreeSet;

use super::model::{Chart, Service};
use super::placeholders::{misspelled_secret, secret_names};

/// The error is a path below the service and the problem there.
pub(super) fn check(service: &Service, chart: &Chart) -> Result<(), (String, String)> {
    let is_declared = |name: &str| service.secrets.contains_key(name);
    let mut used: BTreeSet<String> = BTreeSet::new();
    let sizes = service.sizes.iter().map(|(name, size)| (format!(".sizes.{name}.values"), &size.values));
    for (place, values) in sizes.chain([(".helm.values".to_owned(), &chart.values)]) {
        let names = secret_names(values);
        if let Some(name) = names.iter().find(|name| !is_declared(name.as_str())) {
            let why = format!(
                "uses {{secret.{name}}}, which is not declared in the service's secrets, next to helm"
            );
            return Err((place, why));
        }
        if let Some((path, name)) = misspelled_secret(values, &is_declared) {
            let why =
                format!("has a misspelled placeholder; write '{{secret.{name}}}', including the quotes");
            return Err((format!("{place}{path}"), why));
        }
        used.extend(names);
    }
    match service.secrets.keys().find(|name| !used.contains(*name)) {
        Some(name) => Err((
            format!(".secrets.{name}"),
            format!("is not used; write '{{secret.{name}}}' in a chart value, or remove the secret"),
        )),
        None => Ok(()),
    }
}
