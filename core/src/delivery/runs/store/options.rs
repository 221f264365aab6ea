//! The column `runs.options`: the fields of [`RunOptions`] and [`RunSelection`] in one object.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::formats::runs::{RunOptions, RunSelection};
use crate::platform::db::{DbError, Row};

#[derive(Serialize)]
struct Column<'a> {
    #[serde(flatten)]
    options: &'a RunOptions,
    #[serde(flatten)]
    selection: &'a RunSelection,
}

pub(super) fn write(options: &RunOptions, selection: &RunSelection) -> Value {
    json!(Column { options, selection })
}

pub(super) fn read(row: &Row) -> Result<(RunOptions, RunSelection), DbError> {
    let split = |column: Value| -> serde_json::Result<_> {
        let (selection, options): (Map<_, _>, Map<_, _>) = Map::deserialize(column)?
            .into_iter()
            .partition(|(key, _)| matches!(key.as_str(), "exclude" | "invoke"));
        Ok((RunOptions::deserialize(options)?, RunSelection::deserialize(selection)?))
    };
    split(row.get("options")).map_err(|_| DbError::Row("runs.options has an invalid format".into()))
}
