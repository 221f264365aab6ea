//! The cloud accounts that a stack needs, and those that its providers name.

use std::collections::{BTreeMap, BTreeSet};

use super::stacks::Stack;
use super::supplies::{Supplied, Supplies, Variables};
use super::{LISTED_MAX, Need, ProposedSettings};
use crate::formats::actions::Action;
use crate::formats::configurations::{Argument, Cloud, Provider};
use crate::formats::text::is_line;
use crate::targets::discovery::{NeedInput, NeededAccount};
use crate::targets::workspaces::assignments::check_link;
use crate::targets::workspaces::{check_account, check_region};

const PROFILE_CHARS_MAX: usize = 64;

/// How a cloud's account is named.
struct Terms {
    noun: &'static str,
    /// The cloud in the API.
    cloud: &'static str,
    /// Environment variables that replace a linked account.
    credentials: &'static [&'static str],
}

fn terms(cloud: Cloud) -> Terms {
    match cloud {
        Cloud::Aws => Terms { noun: "AWS account", cloud: "aws", credentials: &["AWS_ACCESS_KEY_ID"] },
        Cloud::Google => Terms {
            noun: "GCP project",
            cloud: "gcp",
            credentials: &[
                "GOOGLE_CREDENTIALS",
                "GOOGLE_APPLICATION_CREDENTIALS",
                "GOOGLE_OAUTH_ACCESS_TOKEN",
            ],
        },
        Cloud::Azure => Terms { noun: "Azure subscription", cloud: "azure", credentials: &["ARM_CLIENT_ID"] },
    }
}

/// The settings of the default providers that the workspace lacks.
pub(super) fn propose(stack: &Stack, has: &Supplied, supplies: &Supplies) -> ProposedSettings {
    let account = |cloud| default(stack, cloud).and_then(|provider| account_of(provider, supplies));
    let region =
        [Cloud::Aws, Cloud::Google].into_iter().find_map(|cloud| default(stack, cloud)?.region.known());
    ProposedSettings {
        aws_account_id: account(Cloud::Aws).filter(|_| has.aws_account_id.is_none()),
        region: region
            .filter(|region| has.region.is_none() && check_region(region).is_ok())
            .map(str::to_owned),
        gcp_project_id: account(Cloud::Google).filter(|_| has.gcp_project_id.is_none()),
        azure_subscription_id: account(Cloud::Azure).filter(|_| has.azure_subscription_id.is_none()),
    }
}

pub(super) fn needs(
    stack: &Stack,
    (has, variables): (&Supplied, &Variables),
    supplies: &Supplies,
    name: &str,
) -> Vec<Need> {
    let backend =
        stack.backend_cloud.filter(|_| has.keeps_backend && stack.backend_profile == Argument::Absent);
    let mut needs = Vec::new();
    for cloud in clouds(stack, backend) {
        let (terms, linked) = (terms(cloud), has.account(cloud));
        if linked.is_some_and(|id| supplies.is_registered(cloud, id))
            || terms.credentials.iter().any(|key| variables.environment.contains(*key))
        {
            continue;
        }
        let provider = default(stack, cloud);
        let account = linked.map(str::to_owned).or_else(|| account_of(provider?, supplies));
        let summary = match &account {
            Some(id) => format!("credentials for the {} {id}", terms.noun),
            None if provider.is_some_and(|provider| provider.account != Argument::Absent) => {
                format!(
                    "credentials for the {} that the provider names, which could not be evaluated",
                    terms.noun
                )
            }
            None => format!("credentials for its {}, which the code does not name", terms.noun),
        };
        let id = account.as_deref().unwrap_or("ID");
        let action = Action::LinkAccount {
            cloud: terms.cloud.into(),
            account: id.into(),
            profile: None,
            is_registered: supplies.is_registered(cloud, id),
            // Only an AWS account can be linked before it is registered.
            is_linked: cloud == Cloud::Aws && linked.is_some(),
        };
        let input = NeededAccount { cloud: terms.cloud.to_owned(), account_id: account, profile: None };
        needs.push(Need::new("account", summary, action, name).with_input(NeedInput::Account(input)));
    }
    needs.extend(profile_needs(stack, has, supplies, name));
    if has.region.is_none() && default(stack, Cloud::Aws).is_some_and(|it| it.region == Argument::Unknown) {
        needs.push(Need::undetermined("account", "the region of the AWS provider"));
    }
    needs
}

/// The accounts that the stack would lack if it kept its backend.
pub(super) fn with_kept_backend(
    stack: &Stack,
    (has, variables): (&Supplied, &Variables),
    supplies: &Supplies,
) -> Vec<NeededAccount> {
    let keeping = Supplied { keeps_backend: true, ..has.clone() };
    let account = |need: Need| match need.input? {
        NeedInput::Account(account) | NeedInput::AwsProfile(account) => Some(account),
        NeedInput::Variable(_) | NeedInput::State(_) | NeedInput::Upstreams { .. } => None,
    };
    needs(stack, (&keeping, variables), supplies, "").into_iter().filter_map(account).collect()
}

/// The clouds that a stack uses without credentials or a profile in its code, and the cloud of a backend that runs use.
pub(super) fn clouds(stack: &Stack, backend: Option<Cloud>) -> BTreeSet<Cloud> {
    let is_self_contained = |cloud: Cloud| {
        let mut providers = stack.providers.iter().filter(|provider| provider.cloud == cloud).peekable();
        providers.peek().is_some()
            && providers.all(|provider| provider.has_credentials || provider.profile != Argument::Absent)
    };
    let configured = stack.providers.iter().map(|provider| provider.cloud);
    let used = stack.clouds.iter().copied().chain(configured);
    used.filter(|cloud| !is_self_contained(*cloud)).chain(backend).collect()
}

fn profile_needs(stack: &Stack, has: &Supplied, supplies: &Supplies, name: &str) -> Vec<Need> {
    let own = has.aws_account_id.as_ref().and_then(|id| supplies.aws_accounts.get(id)?.as_deref());
    let (mut missing, mut open) = (BTreeMap::<&str, Option<String>>::new(), BTreeSet::new());
    let backends =
        has.keeps_backend.then_some(&stack.backend_profile).into_iter().chain(&stack.reader_profiles);
    let backends = Vec::from_iter(
        backends.map(|profile| Provider { profile: profile.clone(), ..Provider::new(Cloud::Aws) }),
    );
    let users = stack.providers.iter().map(|it| (it, "the profile of an AWS provider"));
    let users = users.chain(backends.iter().map(|it| (it, "the profile of an S3 backend")));
    for (provider, summary) in
        users.filter(|(it, _)| it.cloud == Cloud::Aws && it.profile != Argument::Absent)
    {
        match provider.profile.known().filter(|profile| is_line(profile, PROFILE_CHARS_MAX)) {
            Some(profile) if own == Some(profile) || has.aws_profiles.contains(profile) => {}
            Some(profile) => {
                let account = missing.entry(profile).or_default();
                *account = account.take().or_else(|| account_of(provider, supplies));
            }
            None => open.extend([summary]),
        }
    }
    let need = |(profile, account): (&str, Option<String>)| {
        let action = Action::LinkAccount {
            cloud: "aws".into(),
            account: account.as_deref().unwrap_or("ID").into(),
            profile: Some(profile.into()),
            is_registered: account.as_deref().is_none_or(|id| supplies.is_registered(Cloud::Aws, id)),
            is_linked: false,
        };
        let input = NeededAccount { cloud: "aws".into(), account_id: account, profile: Some(profile.into()) };
        Need::new("account", format!("an AWS account for the profile {profile}"), action, name)
            .with_input(NeedInput::AwsProfile(input))
    };
    let open = open.into_iter().map(|summary| Need::undetermined("account", summary));
    missing.into_iter().take(LISTED_MAX).map(need).chain(open).collect()
}

/// The provider without an alias, or else the only one.
fn default(stack: &Stack, cloud: Cloud) -> Option<&Provider> {
    let all = Vec::from_iter(stack.providers.iter().filter(|provider| provider.cloud == cloud));
    all.iter().copied().find(|provider| !provider.is_alias || all.len() == 1)
}

fn account_of(provider: &Provider, supplies: &Supplies) -> Option<String> {
    let named = provider.account.known();
    match provider.cloud {
        Cloud::Aws => named.filter(|id| check_account(id).is_ok()).map(str::to_owned).or_else(|| {
            let profile = provider.profile.known()?;
            let mut having =
                supplies.aws_accounts.iter().filter(|(_, name)| name.as_deref() == Some(profile));
            having.next().filter(|_| having.next().is_none()).map(|(id, _)| id.clone())
        }),
        Cloud::Google | Cloud::Azure => named.filter(|id| check_link(id).is_ok()).map(str::to_lowercase),
    }
}
