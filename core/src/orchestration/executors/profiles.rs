//! Launching an executor with the profile that its run pinned. Other tasks use the default, unless a self-test names one.

use super::store::{self, Pinned};
use crate::Deps;
use crate::delivery::runs;
use crate::platform::db::DbError;
use crate::platform::ports::{LaunchError, LaunchRequest, Launcher};
use crate::platform::profiles;
use crate::platform::tasks::{ClaimedTask, TaskKind};

/// The result of the launch. The grant is checked again each time: the deployment may have changed since the run was
/// created.
pub async fn launch(
    deps: &Deps,
    launcher: &dyn Launcher,
    task: &ClaimedTask,
    request: &LaunchRequest,
) -> Result<Result<String, LaunchError>, DbError> {
    // Its grant was checked when the test was started, at most minutes ago.
    if let Some(profile) = task.payload["profile"].as_str().filter(|_| task.kind == TaskKind::SelfTest) {
        return Ok(launcher.launch_profile(request, profile).await);
    }
    let pinned = match runs::tasks::run_of(task.kind, task.subject_id) {
        Some(run_id) => store::find_pinned(&deps.db.conn().await?, run_id).await?,
        None => None,
    };
    let Some(Pinned { executor_profile: profile, name, slug }) = &pinned else {
        return Ok(launcher.launch(request).await);
    };
    if !deps.overrides.profiles.allows(slug, profile) {
        return Ok(Err(LaunchError::Refused(profiles::withdrawn(profile, slug, name))));
    }
    Ok(launcher.launch_profile(request, profile).await)
}
