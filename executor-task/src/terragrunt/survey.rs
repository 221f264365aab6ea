//! What a state check needs from Terragrunt: the units of a stack, and the backend of a unit. No state is read.

use std::collections::BTreeMap;

use plumbline_formats::configurations::{is_configuration_file, is_location_setting, parse_literals};
use plumbline_formats::terragrunt::{GeneratedStack, Origin, Unit};
use serde_json::{Map, Value};

use super::calls::Responder;
use super::checkout::Originals;
use super::configs::Repository;
use super::process::Terragrunt;
use super::rendered::Rendered;
use super::{Role, arguments, stacks};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::{git, links};

/// The prefixes of the `remote_state` settings with which Terragrunt creates a backend. Terraform rejects them.
const BOOTSTRAP_SETTINGS: [(&str, &str); 2] = [
    (
        "s3",
        "accesslogging_ bucket_sse_ disable_aws_client_checksums disable_bucket_update dynamodb_table_tags \
         enable_lock_table_ssencryption lock_table s3_bucket_tags skip_accesslogging_ skip_bucket_",
    ),
    ("gcs", "enable_bucket_policy_only gcs_bucket_labels location project skip_bucket_"),
];

/// The evaluated backend of a unit.
pub(crate) struct UnitBackend {
    pub(crate) kind: String,
    /// They can hold credentials.
    pub(crate) settings: Map<String, Value>,
    pub(crate) role: Option<Role>,
}

/// Generates a stack in the checkout.
pub(crate) async fn generate(
    session: &Session,
    log: &Log,
    stack_directory: &str,
) -> Result<GeneratedStack, StepError> {
    Box::pin(stacks::generate(session, log, stack_directory)).await?;
    let mut units = Box::pin(stacks::find(session, log, stack_directory)).await?;
    let mut repository = Repository::new(&session.layout.repo);
    let own = if stack_directory == "." { "" } else { stack_directory };
    // Terragrunt also lists the committed units below the directory, and those of other stacks.
    units.retain(|path, _| {
        matches!(repository.evaluate(|files| Origin::of(files, path)), Origin::Generated { stack, .. } if stack == own)
    });
    Ok(GeneratedStack { units })
}

/// Renders a unit without the outputs of its dependencies. `variables` are further environment variables.
pub(crate) async fn backend_of(
    session: &Session,
    log: &Log,
    unit_directory: &str,
    variables: &BTreeMap<String, String>,
) -> Result<UnitBackend, StepError> {
    let root = &session.layout.repo;
    let directory = git::working_dir(root, unit_directory)?;
    let mut repository = Repository::new(root);
    repository.evaluate(|files| Unit::evaluate_in_place(files, &links::shown(&directory, root)));
    // A mock would name another state, which would then seem to be absent.
    if let Some((path, _)) = repository.files().find(|(_, file)| file.has_dependent_backend()) {
        return Err(StepError::Permanent(format!(
            "the backend in {path} depends on the outputs of another unit"
        )));
    }
    let terragrunt = Terragrunt::new(session, log, &directory, variables.clone()).await?;
    let mut originals = Originals::default();
    for (path, file) in repository.files() {
        if let (Some(text), Some(real)) = (file.without_outputs(), links::resolve(&root.join(path), root)?) {
            originals
                .replace(real, &text)
                .map_err(StepError::machine("failed to adapt the Terragrunt files"))?;
        }
    }
    let json = terragrunt.render("plan", &["--json"], Responder::VersionOnly).await;
    originals.restore()?;
    let json = json?.map_err(|ended| terragrunt.failure(&ended))?;
    Rendered::parse(&json).and_then(|rendered| backend(&rendered)).map_err(StepError::Permanent)
}

fn backend(rendered: &Rendered) -> Result<UnitBackend, String> {
    let remote_state = &rendered.all["remote_state"];
    let (kind, mut settings) = match remote_state["backend"].as_str() {
        Some(kind) => (kind.to_owned(), remote_state["config"].as_object().cloned().unwrap_or_default()),
        None => generated_backend(&rendered.all["generate"])?,
    };
    let prefixes =
        BOOTSTRAP_SETTINGS.iter().filter(|(of, _)| *of == kind).flat_map(|(_, all)| all.split(' '));
    settings
        .retain(|name, value| !value.is_null() && !prefixes.clone().any(|prefix| name.starts_with(prefix)));
    for (name, block) in rendered.terraform.extra_arguments_for("init") {
        for setting in arguments::sort(block.arguments.as_deref().unwrap_or_default(), false)?.backend_config
        {
            let (key, value) = setting
                .split_once('=')
                .ok_or_else(|| format!("extra_arguments {name:?} configures the backend with a file"))?;
            settings.insert(key.to_owned(), value.into());
        }
    }
    Ok(UnitBackend { kind, settings, role: rendered.role()? })
}

fn generated_backend(blocks: &Value) -> Result<(String, Map<String, Value>), String> {
    // The JSON syntax allows one object in place of a list of blocks.
    let each = |value: &Value| value.as_array().cloned().unwrap_or_else(|| vec![value.clone()]);
    let enabled =
        blocks.as_object().into_iter().flat_map(Map::values).filter(|block| block["disable"] != true);
    let files = enabled.filter_map(|block| {
        let name = block["path"].as_str()?.trim_start_matches("./");
        parse_literals(name, block["contents"].as_str()?.as_bytes())
            .ok()
            .filter(|_| is_configuration_file(name))
    });
    let mut backends =
        files.flat_map(|file| each(&file["terraform"])).flat_map(|block| each(&block["backend"]));
    let found = backends.find_map(|backend| {
        let (kind, settings) = backend.as_object()?.iter().next()?;
        Some((kind.clone(), settings.as_object()?.clone()))
    });
    let (kind, settings) = found.ok_or("the unit has no remote_state block, and generates no backend")?;
    match settings.iter().find(|(name, value)| value.is_null() && is_location_setting(name)) {
        Some((name, _)) => Err(format!("the setting {name} of the generated backend is computed")),
        None => Ok((kind, settings)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn settings(rendered: &Value) -> Result<Value, String> {
        backend(&Rendered::parse(&rendered.to_string())?).map(|found| json!({ found.kind: found.settings }))
    }

    #[test]
    fn a_backend_has_the_settings_that_terraform_gets() {
        let rendered = json!({
            "remote_state": { "backend": "s3", "config": { "bucket": "b", "profile": null, "skip_bucket_versioning": true } },
            "terraform": { "extra_arguments": { "key": { "commands": ["init"], "arguments": ["-backend-config=key=k"] } } },
        });
        assert_eq!(settings(&rendered), Ok(json!({ "s3": { "bucket": "b", "key": "k" } })));
    }

    #[test]
    fn a_generated_backend_needs_a_literal_location() {
        let generated = |prefix: &str, disable: bool| {
            let contents = format!("terraform {{\nbackend \"gcs\" {{ prefix = {prefix} }}\n}}");
            settings(
                &json!({ "generate": { "b": { "path": "b.tf", "contents": contents, "disable": disable } } }),
            )
        };
        assert_eq!(generated("\"app\"", false), Ok(json!({ "gcs": { "prefix": "app" } })));
        assert!(generated("var.prefix", false).unwrap_err().contains("computed"));
        assert!(generated("\"app\"", true).unwrap_err().contains("no backend"));
    }
}
