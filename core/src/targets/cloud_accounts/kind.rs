//! What differs between AWS accounts, Azure subscriptions, GCP projects and clusters. The store and the use cases are
//! generic over [`Kind`].

use chrono::{DateTime, Utc};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use uuid::Uuid;

use super::CloudAccountError;
use super::store::Statements;
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::Ctx;
use crate::platform::audit::Action;
use crate::platform::secrets::SealError;
use crate::platform::tasks::TaskKind;
use crate::targets::state_stores::StoreAccount;

/// A kind of account, implemented by the struct of its identity and encrypted credentials. The serde field names of
/// that struct and of `Fields` are column names.
pub(super) trait Kind: Serialize + DeserializeOwned {
    /// The settings that users can read and edit.
    type Fields: Clone + Serialize + DeserializeOwned;
    type New;
    type Change;
    type View;
    /// The decrypted credentials.
    type Secret;

    /// The name of the kind in messages.
    const NOUN: &'static str;
    /// The resource type in audit entries.
    const RESOURCE: &'static str;
    const ACTIONS: Actions;
    const TEST_TASK: TaskKind;
    const SQL: Statements;

    /// Validates a new account and encrypts its credentials for the row `id`.
    fn create(deps: &Deps, id: Uuid, new: Self::New) -> Result<(Self::Fields, Self), CloudAccountError>;

    /// Validates and applies a change. Returns the name of the secret field if the change replaces it.
    fn edit(deps: &Deps, account: &mut Stored<Self>, change: Self::Change) -> Edited;

    fn open(deps: &Deps, account: &Stored<Self>) -> Result<Self::Secret, SealError>;

    fn view(deps: &Deps, ctx: &Ctx, account: Stored<Self>) -> Result<Self::View, SealError>;

    /// The account as the owner of state stores; `None` if the kind cannot hold state.
    fn store_account(id: Uuid) -> Option<StoreAccount>;

    /// The field that selects workload identity, if the account uses it. Only runs can then reach the account.
    fn workload_identity_field(_: &Self::Fields) -> Option<&'static str> {
        None
    }

    /// Audit details of an action, in addition to those that all kinds record.
    fn details(_: &Stored<Self>, _: Action) -> Value {
        json!({})
    }
}

pub(super) type Edited = Result<Option<&'static str>, CloudAccountError>;

pub(super) struct Actions {
    pub create: Action,
    pub update: Action,
    pub delete: Action,
    pub test: Action,
}

/// A row of any kind.
pub(super) struct Stored<K: Kind> {
    pub id: Uuid,
    pub business_unit_id: BusinessUnitId,
    /// The value that is unique in the business unit: the cloud's ID of the account, or a cluster's name.
    pub key: String,
    pub name: String,
    pub fields: K::Fields,
    pub access: K,
    pub version: i32,
    pub created_at: DateTime<Utc>,
    pub updated_at: DateTime<Utc>,
}

/// Publishes the generic use cases under the concrete types of a kind.
macro_rules! use_cases {
    ($kind:ty: $id:ty, $new:ty, $change:ty, $view:ty) => {
        use crate::formats::ids::TaskId;
        use crate::platform::db::Tx;
        use crate::platform::page::{Page, PageRequest};
        use crate::targets::cloud_accounts::service;

        type Outcome<T> = Result<T, CloudAccountError>;

        /// Registers an account in the caller's transaction, so that an idempotency key can commit with it.
        #[plumbline_macros::boxed]
        pub async fn create(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: $new) -> Outcome<$view> {
            service::create::<$kind>(tx, deps, ctx, new).await
        }

        /// Returns one account.
        pub async fn get(deps: &Deps, ctx: &Ctx, id: $id) -> Outcome<$view> {
            service::get::<$kind>(deps, ctx, id.0).await
        }

        /// Lists the accounts in the caller's scope, newest first.
        pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Outcome<Page<$view>> {
            let views = service::list::<$kind>(deps, ctx, page.cursor, page.limit + 1).await?;
            Ok(Page::from_rows(views, page.limit, |view| view.id.0))
        }

        /// Edits an account if it is still at version `seen`; `None` skips that check.
        #[plumbline_macros::boxed]
        pub async fn update(
            deps: &Deps,
            ctx: &Ctx,
            id: $id,
            seen: Option<i32>,
            change: $change,
        ) -> Outcome<$view> {
            service::update::<$kind>(deps, ctx, id.0, seen, change).await
        }

        /// Deletes an unused account and its credentials.
        #[plumbline_macros::boxed]
        pub async fn delete(deps: &Deps, ctx: &Ctx, id: $id) -> Outcome<()> {
            service::delete::<$kind>(deps, ctx, id.0).await
        }

        /// Queues a connection test.
        #[plumbline_macros::boxed]
        pub async fn request_test(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: $id) -> Outcome<TaskId> {
            service::request_test::<$kind>(tx, deps, ctx, id.0).await
        }
    };
}

pub(super) use use_cases;
