//! Sends a state from another backend to the control plane as an adoption.

use std::path::Path;

use plumbline_formats::states::{Adoption, AdoptionAnswer, AdoptionEffect};
use reqwest::{Method, StatusCode};

use crate::digests::Digests;
use crate::sending::{Unsent, announce, json, upload};
use crate::upstream::{Call, Upstream};

/// Adopts a state file of any size. `source` names the old location; without it the file must be an empty state. The file
/// is uploaded only if the control plane will store it.
pub async fn adopt_file(
    upstream: &dyn Upstream,
    path: &Path,
    found: &Digests,
    source: Option<String>,
) -> Result<AdoptionEffect, Unsent> {
    let body = json(&Adoption { source, tfstate: announce(path, found, None).await? });
    let begin = Call::new(Method::POST, "/adoptions").body(body.clone());
    let first = send(upstream, &begin).await?;
    let Some(place) = first.upload else { return Ok(first.effect) };
    let again = || async {
        let place = send(upstream, &begin).await?.upload;
        place.ok_or_else(|| {
            Unsent::Refused("the state was adopted concurrently; run the command again".into())
        })
    };
    let upload_id = upload(upstream, (path, found), place, again).await?;
    let commit = Call::new(Method::POST, format!("/adoptions/{upload_id}/commit")).body(body);
    Ok(send(upstream, &commit).await?.effect)
}

async fn send(upstream: &dyn Upstream, call: &Call) -> Result<AdoptionAnswer, Unsent> {
    let response = upstream.send(call).await?.map_err(|refusal| {
        Unsent::Refused(match refusal.status {
            StatusCode::LOCKED => {
                "the state or the workspace is locked; see `plumb state show-lock`, and retry later".into()
            }
            StatusCode::FORBIDDEN => format!("adoption requires the admin role: {}", refusal.reason()),
            _ => refusal.reason(),
        })
    })?;
    response.json().await.map_err(|error| Unsent::Away(error.without_url().to_string()))
}
