//! What a call could not deliver: said at its end, and settled at the next start.

use std::path::Path;
use std::time::SystemTime;

use plumbline_state_proxy::{Unsent, Upstream, check_file, digests, give_lock_back, send_file};

use super::spool::{About, Spool};
use crate::api::routes;
use crate::api::views::StateLock;
use crate::app::App;
use crate::output::{confirm, plain};

/// Says where the state lies that the server does not have, and what to do.
pub(super) fn explain(spool: &Spool, workspace: &str, reason: Option<&str>) -> anyhow::Result<()> {
    if let Some(reason) = reason {
        eprintln!("plumb: {}", plain(reason));
    }
    if let Some(body) = spool.newest()? {
        eprintln!("The state was not uploaded. It is saved in {}", body.path.display());
        eprintln!("Upload it: plumb tf {workspace} --deliver");
    } else if let Some(id) = spool.lock_id() {
        eprintln!("The lock {id} may still be held. See: plumb state show-lock {workspace}");
    }
    Ok(())
}

/// Where terraform itself kept a state that was refused.
pub(super) fn name_errored(directory: &Path, began: Option<SystemTime>, workspace: &str) {
    let path = directory.join("errored.tfstate");
    let written = path.metadata().and_then(|meta| meta.modified()).ok();
    let is_fresh = written.is_some() && written >= began;
    if is_fresh && matches!(check_file(&path), Ok(Err(_))) {
        eprintln!("Terraform failed to save the state: {} is incomplete or invalid.", path.display());
    } else if is_fresh {
        eprintln!("Terraform saved the state to {}", path.display());
        eprintln!("After fixing the error, upload it: plumb state push {workspace} {}", path.display());
    }
}

/// Looks at what killed or unlucky calls for the same workspace left. A state that the server does not have must be
/// delivered before terraform works on an older one.
pub(super) async fn settle(
    app: &App,
    upstream: &dyn Upstream,
    about: &About,
    workspace: &str,
    deliver: bool,
) -> anyhow::Result<()> {
    for spool in Spool::left_for(about)? {
        if let Some(body) = spool.newest()? {
            let path = body.path.display();
            let serial = match check_file(&body.path)? {
                Ok(facts) => format!(", serial {}", facts.serial),
                Err(_) => String::new(),
            };
            app.screen
                .tell(&format!("An earlier command left a state that was not uploaded: {path}{serial}"));
            anyhow::ensure!(
                deliver || confirm("Upload it now?", "--deliver").await?,
                "the state was not uploaded; run `plumb tf {workspace} --deliver`, or delete {} to discard it",
                spool.directory().display()
            );
            send(upstream, &spool, &body.path).await?;
            app.screen.note("Uploaded the state.");
            unlock(upstream, &spool, workspace).await?;
        } else if let Some(id) = spool.lock_id() {
            let lock = app.client.call(routes::GET_STATE_LOCK, [&about.workspace_id]).send().await?;
            let lock: StateLock = lock.read()?;
            if lock.lock_id.as_deref() == Some(&id) {
                app.screen.tell(&format!(
                    "An earlier command was killed while holding lock {id}. If Terraform is no longer running, release it: \
                     plumb state force-unlock {workspace}"
                ));
                continue;
            }
        }
        spool.remove();
    }
    Ok(())
}

async fn send(upstream: &dyn Upstream, spool: &Spool, path: &Path) -> anyhow::Result<()> {
    let found = digests(path)?;
    match send_file(upstream, path, &found, spool.lock_id().as_deref()).await {
        Ok(_) => Ok(()),
        Err(Unsent::Quarantined(reason)) => {
            eprintln!("{}", plain(&reason));
            Ok(())
        }
        Err(unsent) => anyhow::bail!("cannot upload {}: {unsent}", path.display()),
    }
}

async fn unlock(upstream: &dyn Upstream, spool: &Spool, workspace: &str) -> anyhow::Result<()> {
    let Some(info) = spool.lock() else { return Ok(()) };
    if let Err(refusal) = give_lock_back(upstream, info).await? {
        // It was taken away meanwhile, or somebody else has another by now.
        eprintln!(
            "Cannot release the lock: {}. See: plumb state show-lock {workspace}",
            plain(&refusal.reason())
        );
    }
    Ok(())
}
