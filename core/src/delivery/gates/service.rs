//! How the gates of a unit are set.

use serde_json::json;

use super::{GateError, GateMode, GateModes, Severity, baselines, store, waivers};
use crate::Deps;
use crate::delivery::policies;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::{CostSettings, GateSettings, PolicyRepository, PolicySet, Source};
use crate::formats::scans::ScanOptions;
use crate::platform::config::{self, Setting, Values, registry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::limits::Limits;
use crate::platform::secrets::SealError;
use crate::targets::git_credentials::{self, uses::Opened};
use crate::targets::workspaces::{Workspace, aws_profiles};

const MODES: [&Setting; 3] = [&registry::CHECKOV_MODE, &registry::OPA_MODE, &registry::BUDGET_MODE];
const SETTINGS: [&Setting; 13] = [
    &registry::CHECKOV_MODE,
    &registry::OPA_MODE,
    &registry::BUDGET_MODE,
    &registry::OPA_USE_BUNDLED,
    &registry::OPA_BUNDLED_SEVERITY,
    &registry::OPA_REQUIRED_TAGS,
    &registry::OPA_REPO_URL,
    &registry::OPA_REPO_REF,
    &registry::OPA_REPO_DIR,
    &registry::OPA_GIT_SEVERITY,
    &registry::BUDGET_MONTHLY_INCREASE_MAX,
    &registry::INFRACOST_API_KEY,
    &registry::INFRACOST_CURRENCY,
];

/// What policies may know of a run, beside its plan.
pub struct Facts<'a> {
    /// `plan`, `apply` or `destroy`.
    pub command: &'a str,
    /// Whether the run is meant to destroy.
    pub allow_destroy: bool,
    /// The branch that is planned.
    pub branch: &'a str,
}

/// How the unit's gates are set now.
pub async fn modes(query: &impl Query, unit: BusinessUnitId, limits: &Limits) -> Result<GateModes, DbError> {
    // Without the sealed columns, which the worker cannot read.
    let values = config::service::shown_of_unit(query, unit, &MODES).await?;
    Ok(modes_of(|setting| values.text_or_default(setting, limits)))
}

/// The programs that the gates of any business unit start.
pub(crate) async fn programs(query: &impl Query, limits: &Limits) -> Result<Vec<String>, DbError> {
    let mut programs = std::collections::BTreeSet::new();
    for unit in crate::platform::business_units::service::list_active(query).await? {
        let modes = modes(query, unit, limits).await?;
        let key = &registry::INFRACOST_API_KEY;
        let has_key = config::service::of_unit(query, unit, &[key]).await?.is_set(key);
        let used = [
            ("checkov", modes.scan != GateMode::Off),
            ("conftest", modes.policy != GateMode::Off),
            ("infracost", has_key),
        ];
        programs.extend(used.into_iter().filter(|(_, is_used)| *is_used).map(|(name, _)| name.to_owned()));
    }
    Ok(Vec::from_iter(programs))
}

/// The business unit's current options for scans of trusted code.
pub(crate) async fn scan_options(query: &impl Query, unit: BusinessUnitId) -> Result<ScanOptions, DbError> {
    let (block_on, order) = (&registry::CHECKOV_BLOCK_ON, &registry::CHECKOV_ORDER);
    let values = config::service::shown_of_unit(query, unit, &[block_on, order]).await?;
    Ok(ScanOptions {
        blocks_only_serious: values.text(block_on).as_deref() == Some("serious"),
        plans_when_blocked: values.text(order).as_deref() == Some("beside_plan"),
    })
}

/// Everything that an executor needs to ask them, and what was opened for it.
pub(crate) async fn for_attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    facts: &Facts<'_>,
) -> Result<(GateSettings, Vec<Opened>), GateError> {
    let unit = workspace.business_unit_id;
    let values = config::service::of_unit(tx, unit, &SETTINGS).await?;
    let modes = modes_of(|setting| values.text(setting, &deps.limits));
    let off = GateSettings { costs: costs(deps, &values)?, ..GateSettings::off() };
    if modes == GateModes::OFF {
        return Ok((off, Vec::new()));
    }
    let (policies, opened) = match modes.policy {
        GateMode::Off => (PolicySet::default(), Vec::new()),
        GateMode::Warn | GateMode::Enforce => {
            let accounts = aws_profiles::all_accounts(workspace);
            policies(tx, deps, &values, unit, |tags| policy_facts(workspace, &accounts, facts, tags)).await?
        }
    };
    let waivers = waivers::in_force(tx, unit, Some(workspace.id)).await?;
    let baseline = baselines::of_workspace(tx, workspace).await?;
    Ok((GateSettings { modes, waivers, baseline, policies, ..off }, opened))
}

/// [`for_attempt`] for a Helm instance. `unit` is the catalog's business unit.
pub(crate) async fn for_instance(
    tx: &Tx<'_>,
    deps: &Deps,
    unit: BusinessUnitId,
    modes: GateModes,
) -> Result<(GateSettings, Vec<Opened>), GateError> {
    let waivers = waivers::in_force(tx, unit, None).await?;
    let settings = GateSettings { modes, waivers, ..GateSettings::off() };
    if modes.policy == GateMode::Off {
        return Ok((settings, Vec::new()));
    }
    let values = config::service::of_unit(tx, unit, &SETTINGS).await?;
    let (slug, now) = store::get_context(tx, unit).await?;
    let facts = |required_tags: &str| {
        json!({
            "command": "apply",
            // An upgrade has no option to allow deletions, and one that would lose data is refused anyway.
            "allow_destroy": true,
            "required_tags": policies::required_tags(required_tags),
            "context": { "now_ns": now.timestamp_nanos_opt(), "business_unit": { "id": unit, "slug": slug } },
        })
    };
    let (policies, opened) = policies(tx, deps, &values, unit, facts).await?;
    Ok((GateSettings { policies, ..settings }, opened))
}

fn modes_of(text: impl Fn(&Setting) -> Option<String>) -> GateModes {
    // What an older program wrote and nobody knows any more is the strictest.
    let mode = |setting| text(setting).and_then(|word| GateMode::parse(&word)).unwrap_or(GateMode::Enforce);
    GateModes {
        scan: mode(&registry::CHECKOV_MODE),
        policy: mode(&registry::OPA_MODE),
        budget: mode(&registry::BUDGET_MODE),
    }
}

async fn policies(
    tx: &Tx<'_>,
    deps: &Deps,
    values: &Values,
    unit: BusinessUnitId,
    facts: impl FnOnce(&str) -> serde_json::Value,
) -> Result<(PolicySet, Vec<Opened>), GateError> {
    let (repository, opened) = match values.text(&registry::OPA_REPO_URL, &deps.limits) {
        Some(repo_url) => {
            let (repository, opened) = repository(tx, deps, values, unit, repo_url).await?;
            (Some(repository), opened)
        }
        None => (None, Vec::new()),
    };
    let own = policies::service::to_evaluate(tx, unit).await?;
    let required_tags = values.text(&registry::OPA_REQUIRED_TAGS, &deps.limits).unwrap_or_default();
    let policies = PolicySet {
        bundled: policies::enforcement::bundled_severity(values, &deps.limits),
        own,
        repository,
        facts: facts(&required_tags),
    };
    Ok((policies, opened))
}

/// `input.plumbline` of a run, without its `context`.
pub(crate) fn policy_facts(
    workspace: &Workspace,
    aws_account_ids: &std::collections::BTreeSet<String>,
    facts: &Facts<'_>,
    required_tags: &str,
) -> serde_json::Value {
    json!({
        "command": facts.command,
        "allow_destroy": facts.allow_destroy,
        "required_tags": policies::required_tags(required_tags),
        "branch": facts.branch,
        "workspace": workspace.name,
        "environment": workspace.environment,
        "region": workspace.region,
        "aws_account_id": workspace.aws_account_id,
        "aws_account_ids": aws_account_ids,
        "working_dir": workspace.tf_working_dir,
        "tags": workspace.tags,
    })
}

async fn repository(
    tx: &Tx<'_>,
    deps: &Deps,
    values: &Values,
    unit: BusinessUnitId,
    repo_url: String,
) -> Result<(PolicyRepository, Vec<Opened>), GateError> {
    let text = |setting| values.text(setting, &deps.limits).unwrap_or_default();
    let opened = git_credentials::uses::find_for_run(tx, deps, unit, &repo_url).await?;
    let source = Source {
        repo_url,
        branch: text(&registry::OPA_REPO_REF),
        commit: None,
        working_dir: text(&registry::OPA_REPO_DIR),
        credentials: opened.iter().cloned().map(Into::into).collect(),
        allow_private_addresses: deps.allow_private_addresses,
        private_networks: deps.private_networks.clone(),
    };
    let severity = Severity::parse(&text(&registry::OPA_GIT_SEVERITY)).unwrap_or(Severity::Block);
    Ok((PolicyRepository { source, severity }, opened))
}

fn costs(deps: &Deps, values: &Values) -> Result<CostSettings, SealError> {
    let key = values.secret(&registry::INFRACOST_API_KEY, &deps.keys)?;
    let increase = match values.get(&registry::BUDGET_MONTHLY_INCREASE_MAX, &deps.limits) {
        Some(config::Value::Integer(amount)) => Some(amount),
        _ => None,
    };
    Ok(CostSettings {
        infracost_key: key.map(|key| key.expose().to_owned()),
        currency: values.text(&registry::INFRACOST_CURRENCY, &deps.limits).unwrap_or_else(|| "USD".into()),
        monthly_increase_max: increase,
    })
}
