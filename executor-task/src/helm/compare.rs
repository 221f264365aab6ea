//! Gathers what Helm and the cluster say about a release, and makes a plan of it.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_formats::notices::{HELM_ERROR, Notice, UNUSED_SETTING};
use plumbline_formats::protocol::RunCommand;
use plumbline_formats::releases::{
    Action, ClaimDeletion, Evidence, Fact, History, HookObjects, LiveRelease, Manifest, Object, ObjectKey,
    Patience, ReleaseName, ReleasePlan, WantedRelease, claims_of,
};
use serde_json::{Value, json};

use super::api::{Api, ApiError, Target, installed};
use super::archive::Contents;
use super::claim_uses::ClaimUses;
use super::client::Client;
use super::dry_run::DryRunner;
use super::own_namespace;
use super::package::Package;
use super::render::{Rendered, Renderer};
use crate::error::StepError;
use crate::logs::Log;

/// Rejected objects that one error names.
const REJECTIONS_MAX: usize = 3;
const AUTOSCALERS: [(&str, &str); 2] =
    [("autoscaling/v2", "HorizontalPodAutoscaler"), ("keda.sh/v1alpha1", "ScaledObject")];
const STRICTER: &str = " (Helm 4 applies server-side, which is stricter than Helm 3; correct the chart or its values, or set \
    tool_version in plumbline.yaml to a version of Helm 3)";

/// Why there is no plan.
pub(super) enum CompareError {
    /// The API server or Helm would refuse an object.
    Refused(String),
    Failed(StepError),
}

impl From<StepError> for CompareError {
    fn from(error: StepError) -> Self {
        match error {
            StepError::Permanent(cause) if cause.contains("exists and cannot be imported") => {
                Self::Refused(cause)
            }
            other => Self::Failed(other),
        }
    }
}

impl From<ApiError> for CompareError {
    fn from(error: ApiError) -> Self {
        Self::Failed(error.into())
    }
}

impl From<CompareError> for StepError {
    fn from(error: CompareError) -> Self {
        match error {
            CompareError::Refused(cause) => Self::Permanent(cause),
            CompareError::Failed(error) => error,
        }
    }
}

/// A plan and what it was made from. Only the plan is free of Secret values.
pub(super) struct Compared {
    pub(super) plan: ReleasePlan,
    /// `None` for an uninstall.
    pub(super) rendered: Option<Manifest>,
    /// Of the chart and values. Empty for an uninstall.
    pub(super) contents: Contents,
    pub(super) lacks_namespace: bool,
    pub(super) applies_server_side: bool,
    /// The custom resources, which Helm 3 patches without looking at the live object.
    pub(super) custom_resources: BTreeSet<ObjectKey>,
    pub(super) evidence: Evidence,
    pub(super) claim_uses: ClaimUses,
    /// The last manifest and its hooks.
    pub(super) last: [Manifest; 2],
    pub(super) live: Vec<Value>,
    /// Those beside the workloads whose replicas were changed.
    pub(super) autoscalers: Vec<Value>,
}

impl Compared {
    /// The plan with the values of Secrets, for policies.
    pub(super) fn unmasked_document(&self, history: &History) -> Result<Value, StepError> {
        let wanted =
            self.rendered.as_ref().map(|manifest| WantedRelease { chart: &self.contents.name, manifest });
        let [manifest, hooks] = &self.last;
        let live = LiveRelease { history, manifest, hooks, objects: &self.live };
        let mut plan = (self.evidence.unmasked_plan(&self.plan.release, wanted, live))
            .map_err(|conflicts| StepError::Permanent(conflicts.to_string()))?;
        plan.add_collected_claims(&self.claim_uses.found);
        Ok(plan.document())
    }

    /// Whether the release takes over objects, or claims that its StatefulSets would delete with them.
    pub(super) fn has_existing_data(&self) -> bool {
        let owns_claims = |set: &Object| {
            ClaimDeletion::of(&set.body).when_deleted
                && !claims_of(&set.body, &self.evidence.claims).is_empty()
        };
        self.plan.changes.iter().any(|change| change.action == Action::Adopt)
            || self.rendered.iter().flat_map(Manifest::resources).any(owns_claims)
    }

    /// The long values of the rendered and the last Secrets.
    pub(super) fn secret_values(&self) -> Vec<String> {
        self.rendered.iter().chain([&self.last[0]]).flat_map(Manifest::secret_values).collect()
    }
}

/// Plans the upgrade to a package, or the uninstall if it has no chart. Generated values are not marked.
pub(super) async fn compare(
    client: &Client<'_>,
    api: &Api<'_>,
    release: &ReleaseName,
    history: &History,
    package: &Package<'_>,
    patience: Patience,
    log: &Log,
) -> Result<Compared, CompareError> {
    Box::pin(compare_render(&Renderer { client, api, release, history, package, patience, log }, false)).await
}

/// [`compare`], optionally with a second render that finds generated values.
pub(super) async fn compare_render(
    renderer: &Renderer<'_>,
    finds_generated: bool,
) -> Result<Compared, CompareError> {
    let Renderer { client, api, release, history, log, .. } = *renderer;
    let (rendered, last, interrupted) = manifests(renderer, finds_generated).await?;
    let compared = compare_manifests(client, api, release, history, rendered, last, interrupted).await;
    match &compared {
        Err(CompareError::Refused(why)) => log.notice(Notice::error(HELM_ERROR, why)),
        Ok(Compared { rendered: Some(rendered), .. }) if finds_generated => {
            warn_of_unused(client, rendered, log)
        }
        _ => {}
    }
    compared
}

/// The rendered chart, the last manifest with its hooks, and the manifest of an interrupted revision.
pub(super) async fn manifests(
    renderer: &Renderer<'_>,
    finds_generated: bool,
) -> Result<(Option<Rendered>, [Manifest; 2], Manifest), StepError> {
    let Renderer { client, release, history, log, .. } = *renderer;
    let last = async {
        let Some(base) = history.base() else { return Ok(Default::default()) };
        client.given(log, release, base).await
    };
    let (rendered, last) = tokio::join!(Box::pin(renderer.render(finds_generated)), last);
    let interrupted = match history.latest() {
        Some(latest) if history.recovery().is_some() => client.given(log, release, latest).await?,
        _ => Default::default(),
    };
    let [interrupted, _] = interrupted;
    Ok((rendered?, last?, interrupted))
}

fn warn_of_unused(client: &Client<'_>, rendered: &Manifest, log: &Log) {
    for field in &client.ignored_fields {
        if !rendered.resources().any(|object| field.applies_to(&object.key)) {
            let summary = format!("helm.ignore_drift lists {field}, which matches no object of the release");
            log.warning(Notice::warning(UNUSED_SETTING, summary));
        }
    }
}

/// Compares a rendered chart with the last manifest and its hooks, and with the cluster.
pub(super) async fn compare_manifests(
    client: &Client<'_>,
    api: &Api<'_>,
    release: &ReleaseName,
    history: &History,
    rendered: Option<Rendered>,
    mut last: [Manifest; 2],
    interrupted: Manifest,
) -> Result<Compared, CompareError> {
    let mut evidence = Evidence { interrupted, ..Evidence::default() };
    let rolls_back = rendered.as_ref().is_some_and(|rendered| rendered.rolls_back);
    let applies_server_side = rendered.as_ref().is_some_and(|rendered| rendered.applies_server_side);
    let (contents, mut rendered, substitutes) = match rendered {
        Some(Rendered { contents, manifest, second, substitutes, .. }) => {
            evidence.second_render = second;
            evidence.has_same_inputs = history.base_description() == Some(contents.description().as_str());
            (contents, Some(manifest), substitutes)
        }
        None => Default::default(),
    };
    let others = evidence.second_render.iter_mut().chain([&mut evidence.interrupted]);
    for manifest in rendered.iter_mut().chain(&mut last).chain(others) {
        client.mask_secrets_of(manifest);
        set_scopes(api, manifest).await?;
    }
    let mut objects = installed(&Vec::from_iter(rendered.iter().chain([&last[0], &evidence.interrupted])));
    objects.extend(HookObjects::of(rendered.as_ref(), &last[1], history).to_read(rolls_back));
    let mut live = api.existing(&objects).await?;
    client.mask_secrets_of(&Manifest::of_secrets(&live, &release.namespace));
    evidence.claims = claims(api, objects).await?;
    let (mut lacks_namespace, mut custom_resources, mut rejected) = Default::default();
    if let Some(next) = &rendered {
        let is_install = history.latest().is_none();
        lacks_namespace = is_install && check_namespace(api, release, next, &mut evidence).await?;
        let runner = DryRunner { api, release, applies_server_side, is_install, substitutes: &substitutes };
        (custom_resources, rejected) = runner.run_all([next, &last[0]], &mut live, &mut evidence).await;
        let warnings =
            rejected.iter().map(|(key, error)| Fact::warning(key, &format!("an apply would fail: {error}")));
        evidence.facts.extend(warnings);
    }
    let wanted = rendered.as_ref().map(|manifest| WantedRelease { chart: &contents.name, manifest });
    let there = LiveRelease { history, manifest: &last[0], hooks: &last[1], objects: &live };
    let mut plan = evidence
        .plan(release, wanted, there)
        .map_err(|conflicts| CompareError::Refused(conflicts.to_string()))?;
    let claim_uses = Box::pin(ClaimUses::read(api, &last[0], &live)).await?;
    plan.add_collected_claims(&claim_uses.found);
    let hooks_checked = match &rendered {
        Some(next) => plan.operation.check_generated_names(next, applies_server_side),
        None => plan.operation.check_generated_names(&last[1], client.options.applies_server_side()),
    };
    hooks_checked.map_err(CompareError::Refused)?;
    check_rejected(api, &plan, rejected, client.session.bundle.command == RunCommand::Drift)?;
    let autoscalers = autoscalers(api, &plan).await?;
    if let Some(next) = &rendered {
        let scaling = Vec::from_iter(live.iter().chain(&autoscalers));
        plan.tolerate([&last[0], next], &scaling, &client.ignored_fields);
    }
    Ok(Compared {
        plan,
        rendered,
        contents,
        lacks_namespace,
        applies_server_side,
        custom_resources,
        evidence,
        claim_uses,
        last,
        live,
        autoscalers,
    })
}

/// Which kinds are cluster-scoped is known to the server, or to a CRD that is not installed yet.
async fn set_scopes(api: &Api<'_>, manifest: &mut Manifest) -> Result<(), ApiError> {
    let kind_of = |object: &Object| (object.api_version().to_owned(), object.key.kind.clone());
    let kinds: BTreeMap<_, &Object> =
        manifest.objects().iter().map(|object| (kind_of(object), object)).collect();
    let mut cluster_scoped = BTreeSet::new();
    for (kind, object) in kinds {
        let is_cluster_scoped = match api.resource(&kind.0, &kind.1).await? {
            Some(resource) => resource["namespaced"] == false,
            None => (manifest.objects().iter())
                .any(|other| other.defines(&object.key) && other.body["spec"]["scope"] == "Cluster"),
        };
        cluster_scoped.extend(is_cluster_scoped.then_some(kind));
    }
    manifest.set_cluster_scoped(|object| cluster_scoped.contains(&kind_of(object)));
    Ok(())
}

/// The claims in the namespaces of the StatefulSets that have claim templates.
async fn claims(api: &Api<'_>, mut sets: Vec<&Object>) -> Result<Vec<Value>, ApiError> {
    sets.retain(|set| set.has_claim_templates());
    let can_delete = sets.iter().any(|set| ClaimDeletion::of(&set.body).is_possible());
    let mut claims = Vec::new();
    for namespace in sets.iter().map(|set| set.key.namespace.as_deref()).collect::<BTreeSet<_>>() {
        match api.list(Target { api_version: "v1", kind: "PersistentVolumeClaim", namespace }, "").await {
            // Helm itself does not need this permission.
            Err(error) if error.code() == Some(403) && !can_delete => {}
            listed => claims.extend(listed?),
        }
    }
    Ok(claims)
}

/// The autoscalers beside the workloads whose replicas were changed. They need not belong to the release.
async fn autoscalers(api: &Api<'_>, plan: &ReleasePlan) -> Result<Vec<Value>, ApiError> {
    let mut found = Vec::new();
    for namespace in plan.rescaled_namespaces() {
        for (api_version, kind) in AUTOSCALERS {
            found
                .extend(api.list_if_allowed(Target { api_version, kind, namespace: Some(namespace) }).await?);
        }
    }
    Ok(found)
}

/// Whether the release's namespace must be created. Fails if it may not be.
async fn check_namespace(
    api: &Api<'_>,
    release: &ReleaseName,
    rendered: &Manifest,
    evidence: &mut Evidence,
) -> Result<bool, CompareError> {
    let name = &release.namespace;
    if !api.lacks_namespace(name).await? {
        return Ok(false);
    }
    let body = match own_namespace::find(rendered, release) {
        Some(namespace) => namespace.submitted(release),
        None => json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } }),
    };
    let created =
        api.dry_run_create(Target { api_version: "v1", kind: "Namespace", namespace: None }, &body).await;
    match created {
        // Another release created it just now.
        Err(error) if error.code() == Some(409) => return Ok(false),
        Err(error) => return Err(rejection(&[(format!("Namespace {name}"), error)])),
        Ok(()) => {}
    }
    let after = Some(format!("{name} will be created"));
    evidence.facts.push(Fact { name: "namespace".into(), before: None, after });
    Ok(true)
}

/// A rejected object fails the plan. A drift check goes on if it can still show the difference: a manual edit that Helm cannot
/// revert, such as another port number, is the drift that matters most.
fn check_rejected(
    api: &Api<'_>,
    plan: &ReleasePlan,
    rejected: Vec<(ObjectKey, ApiError)>,
    is_drift_check: bool,
) -> Result<(), CompareError> {
    let mut fatal = Vec::new();
    for (key, error) in rejected {
        let change = plan.changes.iter().find(|change| change.key == key && change.action != Action::Keep);
        if !(is_drift_check && error.is_invalid() && change.is_some()) {
            let is_edited = error.is_invalid()
                && !error.violates_schema()
                && change.is_some_and(|change| change.given.is_some() && change.before.is_some());
            let hint = if is_edited { ", which may have been edited outside of Helm" } else { "" };
            fatal.push((api.shown(&format!("{key}{hint}")), with_remedy(api, &key, error)));
        }
    }
    if fatal.is_empty() { Ok(()) } else { Err(rejection(&fatal)) }
}

/// Adds the way to change an immutable field of a StatefulSet. The API server has no code for that rejection.
fn with_remedy(api: &Api<'_>, key: &ObjectKey, mut error: ApiError) -> ApiError {
    if let ApiError::Status { code: 422, message } = &mut error
        && key.is_stateful_set()
        && ["updates to statefulset spec", "field is immutable"].iter().any(|words| message.contains(words))
    {
        message.push_str(&api.shown(&format!(
            "; keep its other fields, such as the labels in volumeClaimTemplates, unchanged in the chart, or run \
             `kubectl delete statefulset {} --namespace {} --cascade=orphan`, which keeps its pods and claims, and try again",
            key.name,
            key.namespace.as_deref().unwrap_or_default()
        )));
    }
    error
}

/// A refusal, unless the server failed for reasons of its own.
fn rejection(rejected: &[(String, ApiError)]) -> CompareError {
    let describe = |(object, error): &(String, ApiError)| {
        let verb = if error.is_refusal() { "the API server rejected" } else { "failed to compare" };
        format!("{verb} {object}: {error}{}", if error.violates_schema() { STRICTER } else { "" })
    };
    let mut causes: Vec<String> = rejected.iter().take(REJECTIONS_MAX).map(describe).collect();
    causes.extend(
        (rejected.len() > REJECTIONS_MAX).then(|| format!("and {} more", rejected.len() - REJECTIONS_MAX)),
    );
    if rejected.iter().any(|(_, error)| error.is_refusal()) {
        CompareError::Refused(causes.join("; "))
    } else {
        CompareError::Failed(StepError::Permanent(causes.join("; ")))
    }
}
