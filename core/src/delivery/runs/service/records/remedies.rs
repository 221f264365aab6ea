//! Completes the remedies of stored notices when they are read, so that their commands have today's names.

use std::collections::HashMap;

use crate::delivery::runs::store::notices::{StoredList, find_origin};
use crate::formats::actions::{Action, Subject};
use crate::formats::ids::RunId;
use crate::formats::notices::Notice;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::lookups;

/// What the commands about a run refer to.
pub(crate) async fn subject(query: &impl Query, run: RunId) -> Result<Subject, DbError> {
    let (workspace, is_in_pull_request) = find_origin(query, run).await?;
    Ok(Subject::workspace(lookups::argument(query, workspace).await?)
        .in_run(run, is_in_pull_request.then_some(workspace)))
}

pub(super) async fn with_remedies(
    query: &impl Query,
    mut lists: Vec<(RunId, StoredList)>,
) -> Result<Vec<(RunId, StoredList)>, DbError> {
    let mut subjects = HashMap::new();
    for (run, stored) in &mut lists {
        for notice in &mut stored.list.notices {
            if notice.action.is_none() {
                (notice.advice, notice.action) = (None, Action::of_code(&notice.code));
                note_rename(query, *run, notice).await?;
                continue;
            }
            if !subjects.contains_key(run) {
                subjects.insert(*run, subject(query, *run).await?);
            }
            *notice = notice.clone().about(&subjects[run]);
        }
    }
    Ok(lists)
}

/// A remedy without an action has the workspace's name of its time, which another workspace may have taken since.
async fn note_rename(query: &impl Query, run: RunId, notice: &mut Notice) -> Result<(), DbError> {
    let Some(remedy) = notice.remedy.as_mut().filter(|remedy| remedy.contains("plumb ")) else {
        return Ok(());
    };
    let (workspace, _) = find_origin(query, run).await?;
    let former = lookups::former_names(query, workspace).await?;
    if let Some(old) = former.iter().find(|old| remedy.split([' ', '`', '@']).any(|word| word == *old)) {
        let now = lookups::argument(query, workspace).await?;
        *remedy = format!("This run's workspace `{old}` has been renamed: use `{now}` instead. {remedy}");
    }
    Ok(())
}
