//! Plans that are only read: their files are deleted, so they cannot be applied.

use plumbline_state_proxy::StateProxy;

use crate::error::StepError;
use crate::files::copy_left_by_child;
use crate::logs::Log;
use crate::session::{Session, StopSignal};
use crate::terraform::Terraform;
use crate::{external, plan, workspace_name};

const NAME: &str = "unsaved.tfplan";

/// Returns the unredacted output of `show -json`. The plan takes no lock, so an interruption cannot leave one behind.
pub(crate) async fn create(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
    options: &[&str],
    stop: &StopSignal,
) -> Result<Vec<u8>, StepError> {
    let layout = &session.layout;
    let paths = [&layout.made, &layout.given, &layout.ours].map(|directory| directory.join(NAME));
    let [made, given, json] = &paths;
    let created = Box::pin(async {
        let options = [options, &["-lock=false"]].concat();
        plan::require_planned(
            &plan::run_tool(session, terraform, proxy, log, (made, &options), stop).await?,
        )?;
        let failed = || StepError::machine("failed to read the plan");
        copy_left_by_child(made, given).and_then(|_| session.isolation.share(given)).map_err(failed())?;
        workspace_name::check_plan(session, terraform, given)?;
        external::check_plan(given)?;
        let _overlay = terraform.overlay()?;
        terraform.derive(log, &["show", "-json", &given.to_string_lossy()], json).await?;
        std::fs::read(json).map_err(failed())
    })
    .await;
    for path in &paths {
        let _ = std::fs::remove_file(path);
    }
    created
}
