//! What to do in Plumbline about a Terraform error whose own advice is missing or meant for a terminal.

use plumbline_formats::notices::{DECRYPTION_FAILED, Notice, PROVIDER_KILLED, SHARED_OUTPUTS_WITHHELD};
use plumbline_formats::variables::credentials::looks_secret;

use super::terraform::{Diagnostic, Workspace};

pub(super) const MORE_MEMORY: &str = "Give the executor more memory, or use less: lower the run's parallelism, or split \
                                      the workspace.";

const CREDENTIALS: &str = "Check the cloud account that is linked to the workspace, or link one. A provider can also \
                           read credentials from secret environment variables (`plumb var set NAME --env --secret`).";
const PROVIDER: &str = "Check the spelling of the resource type, and the provider's source and version in \
                        required_providers. The executor must be able to reach its registry or mirror.";
const SHARING: &str = "The source workspace does not share its outputs with this workspace. An admin can grant access \
                       with `plumb workspace share-state`.";
const PARENT_MODULE: &str = "Check the module's source. An upload includes parent directories only if the workspace \
                             has a working directory, as in `plumb workspace update WORKSPACE --dir envs/dev`.";

/// Words of an error, and its remedy.
const REMEDIES: [(&str, &str); 12] = [
    ("No valid credential sources", CREDENTIALS),
    ("InvalidClientTokenId", CREDENTIALS),
    ("UnrecognizedClientException", CREDENTIALS),
    ("SignatureDoesNotMatch", CREDENTIALS),
    ("ExpiredToken", CREDENTIALS),
    ("AuthFailure", CREDENTIALS),
    ("could not find default credentials", CREDENTIALS),
    ("unable to build authorizer", CREDENTIALS),
    ("Failed to query available provider packages", PROVIDER),
    ("Failed to resolve provider packages", PROVIDER),
    ("HTTP remote state endpoint invalid auth", SHARING),
    ("directory symlink: lstat ..", PARENT_MODULE),
];
/// How the tool reports that a provider's process is gone.
const LOST_PROVIDER: &str = "Plugin did not respond";
/// How a type error says that it needs more than a string.
const COLLECTIONS: [&str; 5] = ["list", "set", "map", "object", "tuple"];

pub(super) fn for_error(Diagnostic { summary, detail, .. }: &Diagnostic) -> Option<&'static str> {
    let found = REMEDIES.iter().find(|(words, _)| summary.contains(words) || detail.contains(words));
    found.map(|(_, remedy)| *remedy)
}

/// The remedy for a missing or wrong value. `None` if the value comes from a file of the repository.
pub(super) fn for_variable(workspace: &Workspace<'_>, name: &str, diagnostic: &Diagnostic) -> Option<String> {
    let argument = &workspace.argument;
    if diagnostic.summary == "No value for required variable" {
        if workspace.variables.iter().any(|variable| variable.key == name && variable.is_secret) {
            return Some(format!(
                "A `const` variable cannot be secret. Delete {name}, and set it again without `--secret`."
            ));
        }
        let value = if looks_secret(name, None, false) { "--secret --value-stdin" } else { "VALUE" };
        return Some(format!(
            "Set the variable: `plumb var set {name} {value} --workspace {argument}`. Add `--hcl` for a list, map or object."
        ));
    }
    let variable = workspace.variables.iter().find(|variable| variable.key == name)?;
    // As in `declared at main.tf:1,1-17: list of string required.`
    let reason = diagnostic.detail.split_once(": ").filter(|(start, _)| start.contains("not suitable"));
    let needs_collection = reason.is_some_and(|(_, reason)| {
        reason.split(' ').take(2).any(|word| COLLECTIONS.contains(&word)) && reason.contains("required")
    });
    let advice = if needs_collection && !variable.is_hcl {
        format!(
            "The workspace variable {name} is set as a string. Mark it as HCL: `plumb var set {name} --hcl"
        )
    } else if variable.is_secret {
        format!("Correct the workspace variable {name}: `plumb var set {name} --secret --value-stdin")
    } else {
        format!("Correct the workspace variable {name}: `plumb var set {name} VALUE")
    };
    Some(format!(
        "{advice} --workspace {argument}`. If it is set elsewhere, `plumb var effective {argument}` shows where."
    ))
}

/// OpenTofu reports a wrong key as part of another error, such as one about the lock.
pub(super) fn explain_failed_decryption(errors: &mut [Notice]) {
    let is_about_key = |text: &String| text.contains("decryption failed for all provided methods");
    for error in
        errors.iter_mut().filter(|error| error.detail.iter().chain([&error.summary]).any(is_about_key))
    {
        DECRYPTION_FAILED.clone_into(&mut error.code);
        "the state or plan cannot be decrypted with this passphrase or key".clone_into(&mut error.summary);
        error.remedy = Some(
            "Correct the variable that holds it. After a rotation, keep the old key as a fallback method."
                .to_owned(),
        );
    }
}

/// A provider that crashes leaves a stack trace. One that vanishes without it was killed.
pub(super) fn explain_lost_provider(errors: &mut [Notice]) {
    let mentions = |notice: &Notice, words: &str| {
        notice.summary.contains(words) || notice.detail.as_ref().is_some_and(|detail| detail.contains(words))
    };
    if errors.iter().any(|error| mentions(error, "plugin crashed!") || mentions(error, "Stack trace from")) {
        return;
    }
    for error in errors.iter_mut().filter(|error| mentions(error, LOST_PROVIDER)) {
        PROVIDER_KILLED.clone_into(&mut error.code);
        error.summary += ": the provider was probably killed because the executor ran out of memory";
        error.remedy = Some(MORE_MEMORY.to_owned());
    }
}

/// The server answers 409 to a read of sensitive outputs that the attempt cannot redact. Terraform shows only the status.
pub(super) fn explain_withheld_outputs(errors: &mut [Notice]) {
    // An error about the workspace's own state has a prefix.
    for error in errors.iter_mut().filter(|error| error.summary == "Unexpected HTTP response code 409") {
        SHARED_OUTPUTS_WITHHELD.clone_into(&mut error.code);
        error.summary += ": a terraform_remote_state read was refused, because the source workspace first wrote or shared \
                          its sensitive outputs after this run started, and the run cannot redact them";
        error.remedy = Some(
            "Start a new run. If that fails too, the sensitive outputs shared with this workspace are too large \
             together: share fewer of them."
                .to_owned(),
        );
    }
}

/// Providers, the S3 backend, key providers and the AWS CLI report only the name of a profile that they cannot find.
pub(super) fn explain_missing_profile(errors: &mut [Notice]) {
    for error in errors {
        let text = format!("{} {}", error.summary, error.detail.as_deref().unwrap_or_default());
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        let found = ["failed to get shared config profile, ", "The config profile ("]
            .map(|words| text.split_once(words));
        let Some((_, rest)) = found.into_iter().flatten().next() else { continue };
        let name = rest.split([' ', ')']).next().unwrap_or_default();
        "missing_aws_profile".clone_into(&mut error.code);
        error.summary = format!(
            "the AWS profile {name} is not linked to this workspace; an admin can link a registered account with `plumb \
             workspace aws-profiles WORKSPACE {name}=ACCOUNT_ID`"
        );
    }
}
