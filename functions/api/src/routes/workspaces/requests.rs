//! The bodies that create and update a workspace: a released type, which cannot get fields, and the other settings.
//!
//! Serde's `flatten` cannot refuse unknown fields or name an invalid one, so a body is split by key while it is read.

use std::borrow::Cow;
use std::collections::BTreeMap;

use plumbline_core::targets::workspaces::backends::BackendChange;
use plumbline_core::targets::workspaces::option_table::TABLE;
use plumbline_core::targets::workspaces::options::Options;
use plumbline_core::targets::workspaces::writes::{Consent, Edit, TagEdit};
use plumbline_core::targets::workspaces::{NewWorkspace, WorkspaceChange};
use serde::de::MapAccess;
use serde::{Deserialize, Deserializer};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::body::split::{self, Rest};

pub(super) type Creation = Request<NewWorkspace>;
pub(super) type Update = Request<WorkspaceChange>;

pub(super) struct Request<T>(T, Added);

/// The released type of a request.
pub(super) trait Released: for<'de> Deserialize<'de> + ToSchema {
    /// The name of the whole request's schema.
    const SCHEMA: &str;
    const UPDATES: bool;
}

impl Released for NewWorkspace {
    const SCHEMA: &str = "NewWorkspace";
    const UPDATES: bool = false;
}

impl Released for WorkspaceChange {
    const SCHEMA: &str = "WorkspaceChange";
    const UPDATES: bool = true;
}

#[derive(Default)]
struct Added {
    backend: BackendChange,
    options: Options,
    update: UpdateOnly,
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
struct UpdateOnly {
    /// Adds these tags or replaces their values. Other tags are unchanged.
    set_tags: BTreeMap<String, String>,
    /// Keys of the tags to remove. Other tags are unchanged.
    remove_tags: Vec<String>,
    /// Lets the workspace leave approval rules, and lets grants, automation rules and self-approving schedules follow it
    /// into an environment that they do not name.
    confirm_access: bool,
}

impl Creation {
    pub(super) fn split(self) -> (NewWorkspace, Options) {
        let Self(new, Added { mut backend, options, .. }) = self;
        // A new workspace has no wrapper to remove, so `null` is not a change of the backend.
        backend.wrapper = backend.wrapper.filter(Option::is_some);
        (new, Options { backend: backend.unless_empty(), ..options })
    }
}

impl Update {
    pub(super) fn into_edit(self, version: Option<i32>) -> Edit {
        let Self(change, Added { backend, options, update }) = self;
        let options = Options { backend: backend.unless_empty(), ..options };
        let tags = TagEdit { set: update.set_tags, remove: update.remove_tags };
        Edit { version, change: Some(change), tags, options, consent: Consent::of(update.confirm_access) }
    }
}

impl<'de, T: Released> Deserialize<'de> for Request<T> {
    fn deserialize<D: Deserializer<'de>>(body: D) -> Result<Self, D::Error> {
        let mut fields =
            Vec::from_iter(BackendChange::FIELDS.into_iter().chain(TABLE.iter().map(|row| row.name)));
        if T::UPDATES {
            fields.extend(["set_tags", "remove_tags", "confirm_access"]);
        }
        split::deserialize(body, fields).map(|(released, added)| Self(released, added))
    }
}

impl Rest for Added {
    fn read<'de, A: MapAccess<'de>>(&mut self, field: &str, map: &mut A) -> Result<(), A::Error> {
        match field {
            "state_mode" => self.backend.state_mode = map.next_value()?,
            "backend_config" => self.backend.backend_config = map.next_value()?,
            "wrapper" => self.backend.wrapper = Some(map.next_value()?),
            "build_command" => self.backend.build_command = map.next_value()?,
            "terragrunt_version" => self.backend.terragrunt_version = map.next_value()?,
            "set_tags" => self.update.set_tags = map.next_value()?,
            "remove_tags" => self.update.remove_tags = map.next_value()?,
            "confirm_access" => self.update.confirm_access = map.next_value()?,
            _ => self.options.read(field, map)?,
        }
        Ok(())
    }
}

impl<T: Released> PartialSchema for Request<T> {
    fn schema() -> RefOr<Schema> {
        let mut whole = T::schema();
        for part in [BackendChange::schema(), Options::schema()]
            .into_iter()
            .chain(T::UPDATES.then(UpdateOnly::schema))
        {
            if let (RefOr::T(Schema::Object(whole)), RefOr::T(Schema::Object(part))) = (&mut whole, part) {
                whole.properties.extend(part.properties);
            }
        }
        whole
    }
}

impl<T: Released> ToSchema for Request<T> {
    fn name() -> Cow<'static, str> {
        T::SCHEMA.into()
    }

    fn schemas(referenced: &mut Vec<(String, RefOr<Schema>)>) {
        T::schemas(referenced);
        BackendChange::schemas(referenced);
        Options::schemas(referenced);
    }
}
