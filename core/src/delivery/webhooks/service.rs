//! The use case of the `webhooks` function.

use std::time::Duration;

use super::rules::{self, Decision};
use super::store::{self, NewDelivery};
use super::{Hint, RawDelivery, Receipt, WebhookError, payloads, signatures};
use crate::Deps;
use crate::delivery::repositories::DeliveryVerdict;
use crate::delivery::{modules, pull_requests, repositories};
use crate::formats::ids::BusinessUnitId;
use crate::platform::business_units::check_slug;
use crate::platform::config::{self, registry};
use crate::platform::db::Query;

/// Verifies a delivery for the business unit `slug`, stores it and queues the sync that it calls for.
///
/// A repeated delivery is not stored again but still queues its sync, because redelivering is how users retry.
#[plumbline_macros::boxed]
pub async fn receive(deps: &Deps, slug: &str, delivery: &RawDelivery<'_>) -> Result<Receipt, WebhookError> {
    check_slug(slug).map_err(|_| WebhookError::Unverified)?;
    let mut conn = deps.db.conn().await?;
    let (unit, github_org) = authenticate(&conn, deps, slug, delivery).await?;
    let (mut payload, identifiers) = payloads::read(delivery)?;
    let mut target = store::find_target(&conn, unit, &payload, identifiers.forge_id).await?;
    if let (Some(target), Some(sha)) = (&target, &identifiers.pipeline_sha)
        && let Some(number) = store::find_open_pull_request(&conn, target.id, sha).await?
    {
        payload.hint = Hint::PullRequest(number);
    }
    let decision = rules::decide(delivery.forge, &payload, github_org.as_deref(), target.as_ref());
    let mut receipt = receipt(&decision);
    if payloads::is_noise(&payload.hint) {
        return Ok(receipt);
    }

    let tx = conn.begin().await?;
    if matches!(&decision, Decision::Ignore(reason) if reason == payloads::NOT_A_BRANCH)
        && modules::requests::sync_repository(&tx, deps.ids, unit, &payload.repository_keys).await? > 0
    {
        let reason = "A sync of the repository's registry modules is queued.".into();
        receipt = Receipt { verdict: DeliveryVerdict::Queued, reason };
        // The repository's next sync would replace the verdict of a queued delivery with its own.
        target = None;
    }
    let row = NewDelivery {
        id: deps.ids.mint(),
        unit,
        forge: delivery.forge,
        payload: &payload,
        previous_sha: identifiers.previous_sha.as_deref(),
        target: target.as_ref(),
        receipt: &receipt,
    };
    store::ensure(&tx, &row).await?;
    match decision {
        Decision::SyncRepository(id) => repositories::requests::sync(&tx, deps.ids, unit, id).await?,
        Decision::SyncPullRequest(id, number) => {
            pull_requests::requests::sync(&tx, deps.ids, unit, id, number).await?;
        }
        Decision::Ignore(_) => {}
    }
    tx.commit().await?;
    drop(conn);

    if receipt.verdict == DeliveryVerdict::Queued {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(receipt)
}

/// The business unit whose secret signed the delivery, and its setting `github.org`.
async fn authenticate(
    query: &impl Query,
    deps: &Deps,
    slug: &str,
    delivery: &RawDelivery<'_>,
) -> Result<(BusinessUnitId, Option<String>), WebhookError> {
    let (unit, now) = store::find_unit(query, slug).await?.ok_or(WebhookError::Unverified)?;
    let settings =
        config::service::of_unit(query, unit, &[&registry::WEBHOOK_SECRET, &registry::GITHUB_ORG]).await?;
    let secret = settings.secret(&registry::WEBHOOK_SECRET, &deps.keys).unwrap_or_else(|error| {
        // Any other response would reveal the business unit to an unauthenticated caller.
        tracing::error!(business_unit.id = %unit, error = %error, "cannot decrypt the webhook secret");
        None
    });
    if !secret.is_some_and(|secret| signatures::verify(delivery, secret.expose(), now.timestamp())) {
        return Err(WebhookError::Unverified);
    }
    Ok((unit, settings.text(&registry::GITHUB_ORG, &deps.limits)))
}

fn receipt(decision: &Decision) -> Receipt {
    let (verdict, reason) = match decision {
        Decision::SyncRepository(_) => {
            (DeliveryVerdict::Queued, "A sync of the repository is queued.".into())
        }
        Decision::SyncPullRequest(_, number) => {
            (DeliveryVerdict::Queued, format!("A sync of pull request {number} is queued."))
        }
        Decision::Ignore(reason) => (DeliveryVerdict::Ignored, reason.clone()),
    };
    Receipt { verdict, reason }
}
