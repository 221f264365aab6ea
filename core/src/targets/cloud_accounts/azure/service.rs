//! Use cases of Azure subscriptions.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::rules::check_secret;
use super::{AzureFields, AzureSettings, AzureSubscription, AzureSubscriptionChange, NewAzureSubscription};
use crate::Deps;
use crate::formats::ids::AzureSubscriptionId;
use crate::platform::access::Ctx;
use crate::platform::audit::Action;
use crate::platform::secrets::{Domain, Place, SealError, SecretText};
use crate::platform::tasks::TaskKind;
use crate::targets::cloud_accounts::kind::{Actions, Edited, Kind, Stored, use_cases};
use crate::targets::cloud_accounts::rules::check_uuid;
use crate::targets::cloud_accounts::service::{masked, require_issuer};
use crate::targets::cloud_accounts::store::{self, Statements};
use crate::targets::cloud_accounts::{CloudAccountError, MaskedSecret};
use crate::targets::state_stores::StoreAccount;

use_cases!(Azure: AzureSubscriptionId, NewAzureSubscription, AzureSubscriptionChange, AzureSubscription);

#[derive(Serialize, Deserialize)]
pub(in crate::targets::cloud_accounts) struct Azure {
    subscription_id: String,
    client_secret_sealed: Option<String>,
}

impl Kind for Azure {
    type Fields = AzureFields;
    type New = NewAzureSubscription;
    type Change = AzureSubscriptionChange;
    type View = AzureSubscription;
    type Secret = Option<SecretText>;

    const NOUN: &'static str = "Azure subscription";
    const RESOURCE: &'static str = "azure_subscription";
    const ACTIONS: Actions = Actions {
        create: Action::AzureSubscriptionCreate,
        update: Action::AzureSubscriptionUpdate,
        delete: Action::AzureSubscriptionDelete,
        test: Action::AzureSubscriptionTest,
    };
    const TEST_TASK: TaskKind = TaskKind::AzureSubscriptionTest;
    const SQL: Statements = store::AZURE_SUBSCRIPTIONS;

    fn create(deps: &Deps, id: Uuid, new: NewAzureSubscription) -> Outcome<(AzureFields, Self)> {
        let (subscription_id, fields, secret) = new.split();
        let subscription_id = check_uuid("subscription_id", &subscription_id)?;
        let access = Self { subscription_id, client_secret_sealed: seal(deps, id, secret)? };
        Ok((access.validate(deps, fields)?, access))
    }

    fn edit(deps: &Deps, account: &mut Stored<Self>, change: AzureSubscriptionChange) -> Edited {
        let (fields, secret) = change.over(account.fields.clone());
        let replaced = secret.is_some().then_some("client_secret");
        if let Some(secret) = secret {
            account.access.client_secret_sealed = seal(deps, account.id, secret)?;
        }
        account.fields = account.access.validate(deps, fields)?;
        Ok(replaced)
    }

    fn open(deps: &Deps, account: &Stored<Self>) -> Result<Self::Secret, SealError> {
        let sealed = account.access.client_secret_sealed.as_deref();
        sealed.map(|sealed| open_sealed(deps, account.id.into(), sealed)).transpose()
    }

    fn view(deps: &Deps, _: &Ctx, account: Stored<Self>) -> Result<AzureSubscription, SealError> {
        let mask = |secret: Self::Secret| secret.as_deref().map_or(MaskedSecret::absent(), MaskedSecret::of);
        Ok(AzureSubscription {
            client_secret: masked(deps, &account, mask)?,
            id: account.id.into(),
            business_unit_id: account.business_unit_id,
            subscription_id: account.key,
            fields: account.fields,
            version: account.version,
            created_at: account.created_at,
            updated_at: account.updated_at,
        })
    }

    fn store_account(id: Uuid) -> Option<StoreAccount> {
        Some(StoreAccount::Azure(id.into()))
    }

    fn workload_identity_field(fields: &Self::Fields) -> Option<&'static str> {
        fields.oidc_audience.as_ref().map(|_| "oidc_audience")
    }
}

impl Azure {
    fn validate(&self, deps: &Deps, fields: AzureFields) -> Outcome<AzureFields> {
        let settings = AzureSettings::validate(fields, self.client_secret_sealed.is_some())?;
        require_issuer(deps, "oidc_audience", settings.fields().oidc_audience.as_deref())?;
        Ok(settings.fields().clone())
    }
}

/// Decrypts the client secret stored in a subscription's row.
pub(crate) fn open_sealed(deps: &Deps, id: AzureSubscriptionId, text: &str) -> Result<SecretText, SealError> {
    deps.keys.open(Domain::Azure, place(id.0), text)
}

fn seal(deps: &Deps, id: Uuid, secret: Option<SecretText>) -> Outcome<Option<String>> {
    secret.map(|secret| Ok(deps.keys.seal(Domain::Azure, place(id), &check_secret(secret)?)?)).transpose()
}

fn place(row: Uuid) -> Place {
    Place { table: "azure_subscriptions", column: "client_secret_sealed", row }
}
