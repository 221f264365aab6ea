//! What to do in Plumbline about a Terraform error whose own advice is missing or meant for a terminal.

use plumbline_formats::actions::{Action, RemedyVariable};
use plumbline_formats::notices::{
    DECRYPTION_FAILED, MISSING_AWS_PROFILE, Notice, PROVIDER_KILLED, SHARED_OUTPUTS_WITHHELD,
};
use plumbline_formats::protocol::Variable;
use plumbline_formats::variables::credentials::looks_secret;

use super::terraform::Diagnostic;

const PROVIDER: &str = "Check the spelling of the resource type, and the provider's source and version in \
                        required_providers. The executor must be able to reach its registry or mirror.";
/// What to do about an error.
type Remedy = fn(Notice) -> Notice;

/// Words of an error, and its remedy.
const REMEDIES: [(&str, Remedy); 12] = [
    ("No valid credential sources", credentials),
    ("InvalidClientTokenId", credentials),
    ("UnrecognizedClientException", credentials),
    ("SignatureDoesNotMatch", credentials),
    ("ExpiredToken", credentials),
    ("AuthFailure", credentials),
    ("could not find default credentials", credentials),
    ("unable to build authorizer", credentials),
    ("Failed to query available provider packages", |notice| notice.remedy(PROVIDER)),
    ("Failed to resolve provider packages", |notice| notice.remedy(PROVIDER)),
    ("HTTP remote state endpoint invalid auth", sharing),
    ("directory symlink: lstat ..", parent_module),
];
/// How the tool reports that a provider's process is gone.
const LOST_PROVIDER: &str = "Plugin did not respond";
/// How a type error says that it needs more than a string.
const COLLECTIONS: [&str; 5] = ["list", "set", "map", "object", "tuple"];

pub(super) fn more_memory(notice: Notice) -> Notice {
    let advice = "Lower the run's parallelism, split the workspace, or give the executor more memory with another profile.";
    notice.resolved_by(advice, Action::setting("profile", "NAME"))
}

fn credentials(notice: Notice) -> Notice {
    let advice = "Check the cloud account that is linked to the workspace, or link one. A provider can also read credentials \
                  from secret environment variables.";
    let variable =
        RemedyVariable { name: "NAME".into(), is_environment: true, is_secret: true, ..Default::default() };
    notice.resolved_by(advice, Action::SetVariable { variable })
}

fn sharing(notice: Notice) -> Notice {
    let advice =
        "The source workspace does not share its outputs with this workspace. An admin can grant access.";
    notice.resolved_by(advice, Action::ShareState { source: "SOURCE".into() })
}

fn parent_module(notice: Notice) -> Notice {
    let advice = "Check the module's source. An upload includes parent directories only if the workspace has a working \
                  directory.";
    notice.resolved_by(advice, Action::setting("dir", "DIRECTORY"))
}

pub(super) fn for_error(notice: Notice, Diagnostic { summary, detail, .. }: &Diagnostic) -> Notice {
    match REMEDIES.iter().find(|(words, _)| summary.contains(words) || detail.contains(words)) {
        Some((_, remedy)) => remedy(notice),
        None => notice,
    }
}

/// Adds the remedy for a missing or wrong value, unless the value comes from a file of the repository.
pub(super) fn for_variable(
    notice: Notice,
    variables: &[Variable],
    name: &str,
    diagnostic: &Diagnostic,
) -> Notice {
    let stored = variables.iter().find(|variable| variable.key == name);
    let change = |is_secret| RemedyVariable { name: name.into(), is_secret, ..Default::default() };
    if diagnostic.summary == "No value for required variable" {
        if stored.is_some_and(|variable| variable.is_secret) {
            return notice.remedy(format!(
                "A `const` variable cannot be secret. Delete {name}, and set it again without `--secret`."
            ));
        }
        let variable = change(looks_secret(name, None, false));
        return notice.resolved_by("Set the variable.", Action::SetVariable { variable });
    }
    let Some(stored) = stored else { return notice };
    // As in `declared at main.tf:1,1-17: list of string required.`
    let reason = diagnostic.detail.split_once(": ").filter(|(start, _)| start.contains("not suitable"));
    let needs_collection = reason.is_some_and(|(_, reason)| {
        reason.split(' ').take(2).any(|word| COLLECTIONS.contains(&word)) && reason.contains("required")
    });
    let (advice, variable) = if needs_collection && !stored.is_hcl {
        let advice = format!("The workspace variable {name} is set as a string. Mark it as HCL.");
        (advice, RemedyVariable { is_hcl: true, keeps_value: true, ..change(false) })
    } else {
        (format!("Correct the workspace variable {name}."), change(stored.is_secret))
    };
    notice.resolved_by(advice, Action::SetVariable { variable })
}

/// OpenTofu reports a wrong key as part of another error, such as one about the lock.
pub(super) fn explain_failed_decryption(errors: &mut [Notice]) {
    let is_about_key = |text: &String| text.contains("decryption failed for all provided methods");
    for error in
        errors.iter_mut().filter(|error| error.detail.iter().chain([&error.summary]).any(is_about_key))
    {
        DECRYPTION_FAILED.clone_into(&mut error.code);
        "the state or plan cannot be decrypted with this passphrase or key".clone_into(&mut error.summary);
        *error = error.clone().remedy(
            "Correct the variable that holds it. After a rotation, keep the old key as a fallback method.",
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
        *error = more_memory(error.clone());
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
        MISSING_AWS_PROFILE.clone_into(&mut error.code);
        error.summary = format!("the AWS profile {name} is not linked to this workspace");
        let action = Action::LinkAccount {
            cloud: "aws".into(),
            account: "ACCOUNT_ID".into(),
            profile: Some(name.into()),
            is_registered: true,
            is_linked: false,
        };
        *error = error.clone().resolved_by("An admin can link a registered account.", action);
    }
}
