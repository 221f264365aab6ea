//! Reading a row into a struct.

use serde_json::Value;
use tokio_postgres::types::{FromSql, Type};

/// Builds a struct, and reads each field that has no value from the row's column of the same name.
///
/// `from_row!(Team { id, name, size: members.len(), ..row })`
macro_rules! from_row {
    (@field $row:ident, $field:ident) => { $row.get(stringify!($field)) };
    (@field $row:ident, $field:ident, $value:expr) => { $value };
    ($($path:ident)::+ { $($field:ident $(: $value:expr)?,)+ ..$row:ident }) => {
        $($path)::+ { $($field: $crate::platform::db::from_row!(@field $row, $field $(, $value)?)),+ }
    };
}

pub(crate) use from_row;

/// A column's value as JSON. Postgres takes several times as long to convert it.
pub(crate) struct AsJson(pub(crate) Value);

type DecodeError = Box<dyn std::error::Error + Sync + Send>;

impl FromSql<'_> for AsJson {
    fn from_sql(kind: &Type, raw: &[u8]) -> Result<Self, DecodeError> {
        Ok(Self(match *kind {
            Type::BOOL => bool::from_sql(kind, raw)?.into(),
            Type::TEXT => <&str>::from_sql(kind, raw)?.into(),
            Type::UUID => uuid::Uuid::from_sql(kind, raw)?.to_string().into(),
            _ => Value::from_sql(kind, raw)?,
        }))
    }

    fn from_sql_null(_: &Type) -> Result<Self, DecodeError> {
        Ok(Self(Value::Null))
    }

    fn accepts(kind: &Type) -> bool {
        matches!(*kind, Type::BOOL | Type::TEXT | Type::UUID | Type::JSONB)
    }
}
