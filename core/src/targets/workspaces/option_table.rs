//! The one declaration of each setting that the released [`super::Workspace`] lacks, except those of the backend.
//!
//! Requests, responses, their schemas, the SQL, the audit entry, the setup file and `plumb workspace show` follow from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::execution_modes::ExecutionMode;
use super::plan_starts::PlanStart;
#[cfg(feature = "store")]
use super::{WorkspaceError, backends::BackendChange, options::Write};
use crate::formats::uploads::UploadMode;

/// A row of the table.
pub struct Declared {
    /// The field in requests and responses.
    pub name: &'static str,
    /// The migration's default, as a request would specify it.
    pub default: fn() -> Value,
    pub flags: &'static [Flag],
}

#[derive(PartialEq)]
pub enum Flag {
    /// It chooses credentials, a network or unreviewed code, which other workspaces may share. A workspace-scoped key
    /// cannot set it.
    Shared,
    /// The copy of a workspace in another environment gets it.
    Inherited,
}

/// A row is `name: Type = default as JSON, [flags]`, and may have:
/// - `in column` after the name, if the column has another name;
/// - `rule = method` of `Write`, which validates the requested value and returns the value to store;
/// - `request = Type` with its own description, if requests differ from responses.
macro_rules! workspace_options {
    ($(
        $(#[$doc:meta])+
        $name:ident $(in $column:ident)?: $stored:ty = $default:tt, [$($flag:ident),*] $(, rule = $rule:ident)?
        $(, $(#[$request_doc:meta])+ request = $request:ty)?;
    )+) => {
        /// In the order in which a write validates them.
        pub const TABLE: &[Declared] =
            &[$(Declared { name: stringify!($name), default: || json!($default), flags: &[$(Flag::$flag),*] }),+];

        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
        pub struct OptionValues {
            $($(#[$doc])+ pub $name: $stored,)+
        }

        #[cfg(feature = "store")]
        impl OptionValues {
            pub(super) fn from_fields(field: impl Fn(&str) -> Value) -> serde_json::Result<Self> {
                Ok(Self { $($name: serde_json::from_value(field(stringify!($name)))?,)+ })
            }
        }

        #[cfg(feature = "store")]
        impl Options {
            /// Reads the value of a request's field, which must be in the table.
            pub fn read<'de, A>(&mut self, field: &str, map: &mut A) -> Result<(), A::Error>
            where
                A: serde::de::MapAccess<'de>,
            {
                match field {
                    $(stringify!($name) => self.$name = map.next_value()?,)+
                    _ => return Err(serde::de::Error::unknown_field(field, &[])),
                }
                Ok(())
            }

            /// The rows that have a value.
            pub(super) fn specified(&self) -> impl Iterator<Item = &'static Declared> {
                TABLE.iter().zip([$(self.$name.is_some()),+]).filter_map(|(row, is_some)| is_some.then_some(row))
            }

            /// Passes each specified value through its rule into the write.
            pub(super) async fn run_rules(self, write: &mut Write<'_>) -> Result<(), WorkspaceError> {
                $(if let Some(value) = self.$name {
                    write.field = stringify!($name);
                    $(let value = write.$rule(value).await?;)?
                    write.after.values.$name = value;
                })+
                Ok(())
            }
        }

        #[cfg(feature = "store")]
        workspace_options!(@first $($name [$($column)? $name] $([$(#[$request_doc])+ $request])? [$(#[$doc])+ $stored];)+);
    };
    // Takes the first of each row's columns and of its request types.
    (@first $($name:ident [$column:ident $($_name:ident)?] [$(#[$doc:meta])+ $request:ty] $([$($_stored:tt)+])?;)+) => {
        /// `None` leaves a setting as it is, or at its default in a new workspace.
        #[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
        pub struct Options {
            #[serde(skip)]
            pub backend: Option<BackendChange>,
            $($(#[$doc])+ pub $name: Option<$request>,)+
        }

        macro_rules! option_columns {
            () => { stringify!($($column),+) };
        }
        pub(super) use option_columns;
    };
}

workspace_options! {
    /// IDs of the further AWS accounts whose credentials runs get, by profile name.
    aws_profiles: BTreeMap<String, String> = {}, [Shared], rule = aws_profiles,
        /// IDs of registered AWS accounts by profile name. `null` removes a profile. Omitted profiles are unchanged.
        request = BTreeMap<String, Option<String>>;

    /// Audiences for which runs get an identity token, by the name of the token's environment variable.
    identity_tokens: BTreeMap<String, String> = {}, [Shared], rule = identity_tokens,
        /// Replaces all audiences for which runs get an identity token, by environment variable name. A variable whose
        /// name ends in `_FILE` gets the path of a renewed token.
        request = BTreeMap<String, String>;

    /// Further programs that runs have on their `PATH`, as exact versions by name.
    programs: BTreeMap<String, String> = {}, [Shared, Inherited], rule = programs,
        /// Replaces all further programs of runs. Each is an exact version, by the name `helm`, `kubectl`, `kustomize`,
        /// `packer`, `sops`, `terraform-docs`, `tflint` or `vault`.
        request = BTreeMap<String, String>;

    /// Whether the build command gets the plan's cloud credentials. Default for a new workspace: `false`.
    build_credentials: bool = false, [Shared], rule = build_credentials;

    /// What the workspace is for, as plain text.
    description: Option<String> = "", [], rule = description,
        /// Plain text of at most 1,000 characters. Empty text removes the description.
        request = String;

    /// Whether runs first plan without a refresh, and show those changes until the full plan is ready. Default for a new
    /// workspace: `false`.
    early_diff: bool = false, [Inherited], rule = terraform_only;

    /// Where Terraform runs for a configuration with a `cloud` block. Default for a new workspace: `remote`.
    execution_mode: ExecutionMode = "remote", [], rule = execution_mode;

    /// Name of the agent pool of new runs. Null for the installation's own executors.
    pool in pool_id: Option<String> = "none", [Shared, Inherited], rule = pool,
        /// Name of the agent pool that executes new runs, or `none`.
        request = String;

    /// When a pull request is planned. Default for a new workspace: `automatic`.
    pull_request_plans: PlanStart = "automatic", [Shared, Inherited];

    /// Executor profile of new runs. Null for the default profile.
    executor_profile: Option<String> = "default", [Shared, Inherited], rule = executor_profile,
        /// Name of the executor profile, or `default`.
        request = String;

    /// What the workspace does with uploaded code. Default for a new workspace: `off`, or `apply` without a repository.
    uploads: UploadMode = "off", [Shared], rule = uploads;
}
