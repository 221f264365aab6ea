//! The one declaration of each option of a workspace.
//!
//! Requests, responses, their schemas, the SQL, the audit entry, the setup file and `plumb workspace show` follow from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::execution_modes::ExecutionMode;
use super::plan_starts::PlanStart;
#[cfg(feature = "store")]
use super::{NewWorkspace, WorkspaceChange, WorkspaceError, options::Write};
use crate::formats::ids::PoolId;
use crate::formats::uploads::UploadMode;

/// A row of the table.
pub struct Declared {
    /// The field in requests and responses.
    pub name: &'static str,
    /// The column of `workspaces`, and the field of [`OptionValues`].
    pub column: &'static str,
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
        workspace_options!(@first [$] $(
            $name [$($column)? $name] [$(#[$doc])+ $stored] $default [$($flag),*] [$($rule)?]
            $([$(#[$request_doc])+ $request])? [$(#[$doc])+ $stored];
        )+);
    };
    // Takes the first of each row's columns and of its request types. `$d` is the dollar sign of the inner macro.
    (@first [$d:tt] $(
        $name:ident [$column:ident $($_name:ident)?] [$(#[$doc:meta])+ $stored:ty] $default:tt [$($flag:ident),*]
        [$($rule:ident)?] [$(#[$request_doc:meta])+ $request:ty] $([$($_stored:tt)+])?;
    )+) => {
        /// In the order in which a write validates them.
        pub const TABLE: &[Declared] = &[$(Declared {
            name: stringify!($name),
            column: stringify!($column),
            default: || json!($default),
            flags: &[$(Flag::$flag),*],
        }),+];

        #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
        pub struct OptionValues {
            $($(#[$doc])+ pub $column: $stored,)+
        }

        #[cfg(feature = "store")]
        impl OptionValues {
            pub(super) fn from_columns(column: impl Fn(&str) -> Value) -> serde_json::Result<Self> {
                Ok(Self { $($column: serde_json::from_value(column(stringify!($column)))?,)+ })
            }
        }

        #[cfg(feature = "store")]
        impl NewWorkspace {
            /// Its options and backend, as a change of the workspace that has only its other settings.
            pub(crate) fn options(&self) -> WorkspaceChange {
                WorkspaceChange {
                    $($name: self.$name.clone(),)+
                    state_mode: self.state_mode,
                    backend_config: self.backend_config.clone(),
                    // A new workspace has no wrapper to remove, so `null` is not a change of the backend.
                    wrapper: self.wrapper.filter(Option::is_some),
                    build_command: self.build_command.clone(),
                    terragrunt_version: self.terragrunt_version.clone(),
                    ..WorkspaceChange::default()
                }
            }
        }

        #[cfg(feature = "store")]
        impl WorkspaceChange {
            /// The rows that have a value.
            pub(super) fn specified(&self) -> impl Iterator<Item = &'static Declared> {
                TABLE.iter().zip([$(self.$name.is_some()),+]).filter_map(|(row, is_some)| is_some.then_some(row))
            }

            /// Passes each specified value through its rule into the write.
            pub(super) async fn run_rules(self, write: &mut Write<'_>) -> Result<(), WorkspaceError> {
                $(if let Some(value) = self.$name {
                    write.field = stringify!($name);
                    $(let value = write.$rule(value).await?;)?
                    write.after.options.$column = value;
                })+
                Ok(())
            }
        }

        #[cfg(feature = "store")]
        macro_rules! option_columns {
            () => { stringify!($($column),+) };
        }
        #[cfg(feature = "store")]
        pub(super) use option_columns;

        /// Adds a field for each option and backend setting to a request. `None` leaves the setting as it is, or at its
        /// default in a new workspace. Serde's `flatten` could not refuse unknown fields or name an invalid one.
        macro_rules! with_options {
            ($d(#[$d attribute:meta])* pub struct $d record:ident { $d($d field:tt)* }) => {
                with_backend! {
                    $d(#[$d attribute])*
                    pub struct $d record {
                        $d($d field)*
                        $($(#[$request_doc])+ pub $name: Option<$request>,)+
                    }
                }
            };
        }
        pub(super) use with_options;
    };
}

/// Adds a field for each backend setting to a request.
macro_rules! with_backend {
    ($(#[$attribute:meta])* pub struct $record:ident { $($field:tt)* }) => {
        $(#[$attribute])*
        pub struct $record {
            $($field)*
            /// Who stores the state. Default for a new workspace: `managed`. `external` requires that Plumbline has no state
            /// for the workspace. Only an adoption changes it back.
            pub state_mode: Option<StateMode>,
            /// Values of `-backend-config`: `NAME=VALUE`, or a file relative to the working directory. Secrets are rejected.
            pub backend_config: Option<Vec<String>>,
            /// The program that prepares the working directory. Null for none.
            #[serde(default, deserialize_with = "super::present")]
            #[schema(value_type = Option<Wrapper>)]
            pub wrapper: Option<Option<Wrapper>>,
            /// A shell command that runs in the working directory before each plan, with the workspace's environment variables.
            /// Blank text removes it.
            pub build_command: Option<String>,
            /// The exact Terragrunt version, which overrides `.terragrunt-version`. Blank text removes it.
            pub terragrunt_version: Option<String>,
        }
    };
}

pub(super) use with_backend;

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

    /// The agent pool of new runs; `None` for the installation's own executors. Responses have its name, which not every
    /// function may read.
    #[serde(skip)]
    pool in pool_id: Option<PoolId> = "none", [Shared, Inherited], rule = pool,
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
