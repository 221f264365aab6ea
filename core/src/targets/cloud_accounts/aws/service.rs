//! Use cases of AWS accounts.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::model::WishedKeys;
use super::rules::{check_account_id, check_keys};
use super::{AwsAccount, AwsAccountChange, AwsFields, AwsSettings, NewAwsAccount};
use crate::Deps;
use crate::formats::ids::AwsAccountId;
use crate::formats::protocol::AwsKeys;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::Action;
use crate::platform::secrets::{Domain, Place, SealError};
use crate::platform::tasks::TaskKind;
use crate::targets::cloud_accounts::kind::{Actions, Edited, Kind, Stored, use_cases};
use crate::targets::cloud_accounts::service::{masked, require_issuer};
use crate::targets::cloud_accounts::store::{self, Statements};
use crate::targets::cloud_accounts::{CloudAccountError, MaskedSecret};
use crate::targets::state_stores::StoreAccount;

use_cases!(Aws: AwsAccountId, NewAwsAccount, AwsAccountChange, AwsAccount);

#[derive(Serialize, Deserialize)]
pub(in crate::targets::cloud_accounts) struct Aws {
    account_id: String,
    pub external_id: String,
    keys_sealed: Option<String>,
}

impl Kind for Aws {
    type Fields = AwsFields;
    type New = NewAwsAccount;
    type Change = AwsAccountChange;
    type View = AwsAccount;
    type Secret = Option<AwsKeys>;

    const NOUN: &'static str = "AWS account";
    const RESOURCE: &'static str = "aws_account";
    const ACTIONS: Actions = Actions {
        create: Action::AwsAccountCreate,
        update: Action::AwsAccountUpdate,
        delete: Action::AwsAccountDelete,
        test: Action::AwsAccountTest,
    };
    const TEST_TASK: TaskKind = TaskKind::AwsAccountTest;
    const SQL: Statements = store::AWS_ACCOUNTS;

    fn create(deps: &Deps, id: Uuid, new: NewAwsAccount) -> Outcome<(AwsFields, Self)> {
        let (account_id, fields, keys) = new.split();
        check_account_id(&account_id)?;
        // Random, so that one account's external ID reveals nothing about another's.
        let external_id = format!("plumbline-{}", hex::encode(rand::random::<[u8; 16]>()));
        let access = Self { account_id, external_id, keys_sealed: seal(deps, id, keys)? };
        Ok((access.validate(deps, fields)?, access))
    }

    fn edit(deps: &Deps, account: &mut Stored<Self>, change: AwsAccountChange) -> Edited {
        let (fields, keys) = change.over(account.fields.clone());
        let replaced = keys.is_some().then_some("access_key_id");
        if let Some(keys) = keys {
            account.access.keys_sealed = seal(deps, account.id, keys)?;
        }
        account.fields = account.access.validate(deps, fields)?;
        Ok(replaced)
    }

    fn open(deps: &Deps, account: &Stored<Self>) -> Result<Self::Secret, SealError> {
        let sealed = account.access.keys_sealed.as_deref();
        sealed.map(|sealed| open_sealed(deps, account.id.into(), sealed)).transpose()
    }

    fn view(deps: &Deps, ctx: &Ctx, account: Stored<Self>) -> Result<AwsAccount, SealError> {
        let mask = |part: fn(&AwsKeys) -> &str| {
            masked(deps, &account, |keys| {
                keys.as_ref().map(part).map_or(MaskedSecret::absent(), MaskedSecret::of)
            })
        };
        let is_admin = ctx.require(Permission::AdministerCloudAccounts).is_ok();
        Ok(AwsAccount {
            access_key_id: mask(|keys| &keys.access_key_id)?,
            secret_access_key: mask(|keys| &keys.secret_access_key)?,
            id: account.id.into(),
            business_unit_id: account.business_unit_id,
            account_id: account.key,
            external_id: is_admin.then_some(account.access.external_id),
            fields: account.fields,
            version: account.version,
            created_at: account.created_at,
            updated_at: account.updated_at,
        })
    }

    fn store_account(id: Uuid) -> Option<StoreAccount> {
        Some(StoreAccount::Aws(id.into()))
    }

    fn details(Stored { access, fields, .. }: &Stored<Self>, action: Action) -> Value {
        match action {
            Action::AwsAccountCreate => json!({
                "with_keys": access.keys_sealed.is_some(),
                "plan_role_arn": fields.plan_role_arn, "apply_role_arn": fields.apply_role_arn,
            }),
            _ => json!({}),
        }
    }
}

impl Aws {
    fn validate(&self, deps: &Deps, fields: AwsFields) -> Outcome<AwsFields> {
        let settings = AwsSettings::validate(&self.account_id, fields, self.keys_sealed.is_some())?;
        require_issuer(deps, "oidc_audience", settings.fields().oidc_audience.as_deref())?;
        Ok(settings.fields().clone())
    }
}

/// Decrypts the access keys stored in an account's row.
pub(crate) fn open_sealed(deps: &Deps, id: AwsAccountId, sealed: &str) -> Result<AwsKeys, SealError> {
    let text = deps.keys.open(Domain::Aws, place(id.0), sealed)?;
    serde_json::from_str(&text).map_err(|_| SealError::Unreadable("it is not an access key pair"))
}

fn seal(deps: &Deps, id: Uuid, keys: WishedKeys) -> Outcome<Option<String>> {
    let text = check_keys(keys)?.map(|keys| serde_json::to_string(&keys).expect("plain strings are JSON"));
    Ok(text.map(|text| deps.keys.seal(Domain::Aws, place(id), &text)).transpose()?)
}

fn place(row: Uuid) -> Place {
    Place { table: "aws_accounts", column: "keys_sealed", row }
}
