//! What the use cases of variables can say went wrong.

use super::{InvalidVariable, Origin};
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::secrets::SealError;

/// Why something with variables did not work.
#[derive(Debug, thiserror::Error)]
pub enum VariableError {
    /// No such thing in this scope.
    #[error("{0} not found")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidVariable),
    /// The key is taken in the same place.
    #[error("a variable with this key already exists in this scope; update it instead")]
    Exists,
    /// The name is taken in the business unit.
    #[error("a variable set with this name already exists in this business unit")]
    SetExists,
    /// The edit was made to an older version.
    #[error("the variable or set was modified concurrently (now version {actual}); reload it and retry")]
    VersionMismatch {
        /// The version now.
        actual: i32,
    },
    /// A run needs a value that cannot be opened.
    #[error("cannot decrypt the variable {key} from {origin}; set its value again ({cause})")]
    Unreadable {
        /// Which.
        key: String,
        /// Whose.
        origin: Origin,
        /// Why.
        cause: SealError,
    },
    /// What was sealed with a run is not there, or not what it was.
    #[error("the variables stored with the run cannot be recovered: {0}")]
    Lost(&'static str),
    /// All that a run would get is too much.
    #[error("{0}")]
    TooMuch(String),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// A value could not be sealed.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The database.
    #[error(transparent)]
    Db(DbError),
}

impl VariableError {
    /// Whether trying again cannot help a run.
    pub fn is_permanent(&self) -> bool {
        match self {
            Self::Unreadable { cause, .. } => matches!(cause, SealError::Unreadable(_)),
            Self::Lost(_) | Self::TooMuch(_) => true,
            Self::NotFound(_)
            | Self::Invalid(_)
            | Self::Exists
            | Self::SetExists
            | Self::VersionMismatch { .. }
            | Self::Access(_)
            | Self::Seal(_)
            | Self::Db(_) => false,
        }
    }
}

const KEY_CONSTRAINT: &str = "variables_key";
const SET_NAME_CONSTRAINT: &str = "variable_sets_name";

impl From<DbError> for VariableError {
    fn from(error: DbError) -> Self {
        if error.is_duplicate_of(KEY_CONSTRAINT) {
            Self::Exists
        } else if error.is_duplicate_of(SET_NAME_CONSTRAINT) {
            Self::SetExists
        } else {
            Self::Db(error)
        }
    }
}
