//! Launching an executor with the profile that its run pinned. Other tasks use the default, unless a self-test names one.

use crate::Deps;
use crate::delivery::runs;
use crate::platform::db::{DbError, Query as _};
use crate::platform::ports::{LaunchError, LaunchRequest, Launcher};
use crate::platform::profiles;
use crate::platform::tasks::{ClaimedTask, Job};

const PINNED: &str = "
    SELECT r.executor_profile, w.name, u.slug
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id JOIN business_units u ON u.id = r.business_unit_id
    WHERE r.id = $1 AND r.executor_profile IS NOT NULL";

/// The result of the launch. The grant is checked again each time: the deployment may have changed since the run was
/// created.
pub async fn launch(
    deps: &Deps,
    launcher: &dyn Launcher,
    task: &ClaimedTask,
    request: &LaunchRequest,
) -> Result<Result<String, LaunchError>, DbError> {
    // Its grant was checked when the test was started, at most minutes ago.
    if let Some(profile) = task.payload["profile"].as_str().filter(|_| task.job() == Job::SelfTest) {
        return Ok(launcher.launch_profile(request, profile).await);
    }
    let pinned = match runs::tasks::run_of(task.kind, task.subject_id) {
        Some(run_id) => deps.db.conn().await?.query_opt(PINNED, &[&run_id]).await?,
        None => None,
    };
    let Some(row) = pinned else { return Ok(launcher.launch(request).await) };
    let (profile, workspace, slug): (&str, &str, &str) = (row.get(0), row.get(1), row.get(2));
    if !deps.overrides.profiles.allows(slug, profile) {
        return Ok(Err(LaunchError::Refused(profiles::withdrawn(profile, slug, workspace))));
    }
    Ok(launcher.launch_profile(request, profile).await)
}
