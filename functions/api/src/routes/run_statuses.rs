//! The `status` filter of the run list: one status, or several separated by commas.

use plumbline_core::delivery::runs::RunStatus;
use serde::de::value::StrDeserializer;
use serde::{Deserialize, Deserializer};
use utoipa::openapi::schema::{AnyOfBuilder, Schema};
use utoipa::openapi::{ObjectBuilder, Ref, RefOr, Type};

#[derive(Debug, Default)]
pub(super) struct RunStatuses(pub(super) Vec<RunStatus>);

impl<'de> Deserialize<'de> for RunStatuses {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let list = String::deserialize(deserializer)?;
        let statuses: Result<Vec<RunStatus>, D::Error> = list
            .split(',')
            .map(|word| RunStatus::deserialize(StrDeserializer::<D::Error>::new(word)))
            .collect();
        statuses.map(Self)
    }
}

impl utoipa::PartialSchema for RunStatuses {
    // Generated clients keep the enum that they use for a single status.
    fn schema() -> RefOr<Schema> {
        let list = ObjectBuilder::new().schema_type(Type::String).pattern(Some("^[a-z_]+(,[a-z_]+)+$"));
        AnyOfBuilder::new().item(Ref::from_schema_name("RunStatus")).item(list).into()
    }
}

impl utoipa::ToSchema for RunStatuses {}
