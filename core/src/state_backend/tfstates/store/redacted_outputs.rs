//! SQL that writes `redacted_outputs`. They are read with each version.

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query};

/// State files in which a formerly redacted output is known to be plain. In older ones it is sensitive again.
const PLAIN_STATES_MAX: i32 = 50;

const PUT: &str = "
    WITH named AS (
        INSERT INTO redacted_outputs AS old (workspace_id, name) SELECT $1::uuid, unnest($3::text[])
        ON CONFLICT (workspace_id, name) DO UPDATE SET plain_in = array_remove(old.plain_in, $2::bytea)
        WHERE $2 = ANY (old.plain_in)
    )
    UPDATE redacted_outputs SET plain_in = (array_prepend($2, plain_in))[1:$4::integer]
    WHERE $5 AND workspace_id = $1 AND name <> ALL ($3) AND $2 <> ALL (plain_in)";

/// Records that these outputs of a state file contain a secret and, if the list `is_complete`, that its others do not.
pub(in crate::state_backend::tfstates) async fn put_redacted_outputs(
    query: &impl Query,
    workspace: WorkspaceId,
    tfstate: Sha256Digest,
    names: Vec<String>,
    is_complete: bool,
) -> Result<(), DbError> {
    query
        .execute(PUT, &[&workspace, &tfstate.0.as_slice(), &names, &PLAIN_STATES_MAX, &is_complete])
        .await
        .map(drop)
}
