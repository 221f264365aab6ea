//! Use cases of GCP projects.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::model::WishedAccess;
use super::rules::{check_client_email, check_project_id};
use super::{GcpFields, GcpProject, GcpProjectChange, GcpSettings, NewGcpProject, ServiceAccount};
use crate::Deps;
use crate::formats::ids::GcpProjectId;
use crate::platform::access::Ctx;
use crate::platform::audit::Action;
use crate::platform::secrets::{Domain, Place, SealError};
use crate::platform::tasks::TaskKind;
use crate::targets::cloud_accounts::kind::{Actions, Edited, Kind, Stored, use_cases};
use crate::targets::cloud_accounts::service::{masked, require_issuer};
use crate::targets::cloud_accounts::store::{self, Statements};
use crate::targets::cloud_accounts::{CloudAccountError, MaskedSecret};
use crate::targets::state_stores::StoreAccount;

use_cases!(Gcp: GcpProjectId, NewGcpProject, GcpProjectChange, GcpProject);

#[derive(Serialize, Deserialize)]
pub(in crate::targets::cloud_accounts) struct Gcp {
    project_id: String,
    /// Empty until a new project has been validated.
    pub client_email: String,
    service_account_sealed: Option<String>,
}

impl Kind for Gcp {
    type Fields = GcpFields;
    type New = NewGcpProject;
    type Change = GcpProjectChange;
    type View = GcpProject;
    type Secret = Option<ServiceAccount>;

    const NOUN: &'static str = "GCP project";
    const RESOURCE: &'static str = "gcp_project";
    const ACTIONS: Actions = Actions {
        create: Action::GcpProjectCreate,
        update: Action::GcpProjectUpdate,
        delete: Action::GcpProjectDelete,
        test: Action::GcpProjectTest,
    };
    const TEST_TASK: TaskKind = TaskKind::GcpProjectTest;
    const SQL: Statements = store::GCP_PROJECTS;

    fn create(deps: &Deps, id: Uuid, new: NewGcpProject) -> Outcome<(GcpFields, Self)> {
        let (project_id, fields, requested) = new.split();
        check_project_id(&project_id)?;
        let mut access = Self { project_id, client_email: String::new(), service_account_sealed: None };
        Ok((access.apply(deps, id, fields, requested)?, access))
    }

    fn edit(deps: &Deps, account: &mut Stored<Self>, change: GcpProjectChange) -> Edited {
        let (fields, requested) = change.over(account.fields.clone());
        let replaced = requested.key.is_some().then_some("service_account_json");
        account.fields = account.access.apply(deps, account.id, fields, requested)?;
        Ok(replaced)
    }

    fn open(deps: &Deps, account: &Stored<Self>) -> Result<Self::Secret, SealError> {
        let sealed = account.access.service_account_sealed.as_deref();
        sealed.map(|sealed| open_sealed(deps, account.id.into(), sealed)).transpose()
    }

    fn view(deps: &Deps, _: &Ctx, account: Stored<Self>) -> Result<GcpProject, SealError> {
        let mask =
            |key: ServiceAccount| key.private_key_id().map_or(MaskedSecret::hidden(), MaskedSecret::of);
        Ok(GcpProject {
            service_account_json: masked(deps, &account, |key| key.map_or(MaskedSecret::absent(), mask))?,
            id: account.id.into(),
            business_unit_id: account.business_unit_id,
            project_id: account.key,
            client_email: account.access.client_email,
            fields: account.fields,
            version: account.version,
            created_at: account.created_at,
            updated_at: account.updated_at,
        })
    }

    fn store_account(id: Uuid) -> Option<StoreAccount> {
        Some(StoreAccount::Gcp(id.into()))
    }

    fn workload_identity_field(fields: &Self::Fields) -> Option<&'static str> {
        fields.workload_identity_provider.as_ref().map(|_| "workload_identity_provider")
    }

    fn details(Stored { access, .. }: &Stored<Self>, action: Action) -> Value {
        match action {
            Action::GcpProjectCreate | Action::GcpProjectUpdate => {
                json!({ "client_email": access.client_email })
            }
            _ => json!({}),
        }
    }
}

impl Gcp {
    /// Applies the requested key and service account, and returns the validated fields.
    fn apply(&mut self, deps: &Deps, id: Uuid, fields: GcpFields, new: WishedAccess) -> Outcome<GcpFields> {
        if let Some(key) = new.key {
            self.service_account_sealed = None;
            if let Some(key) = key {
                let key = ServiceAccount::parse(&key, &self.project_id)?;
                self.service_account_sealed = Some(deps.keys.seal(Domain::Gcp, place(id), &key.to_json())?);
                self.client_email = key.client_email().to_owned();
            }
        }
        let of_key = self.service_account_sealed.is_some().then_some(self.client_email.as_str());
        let fields = GcpSettings::validate(fields, of_key.is_some())?.fields().clone();
        let current = Some(self.client_email.clone()).filter(|email| !email.is_empty());
        self.client_email = check_client_email(of_key, new.client_email, current)?;
        require_issuer(deps, "workload_identity_provider", fields.workload_identity_provider.as_deref())?;
        Ok(fields)
    }
}

/// Decrypts the service account key stored in a project's row.
pub(crate) fn open_sealed(deps: &Deps, id: GcpProjectId, sealed: &str) -> Result<ServiceAccount, SealError> {
    let text = deps.keys.open(Domain::Gcp, place(id.0), sealed)?;
    serde_json::from_str(&text).map_err(|_| SealError::Unreadable("it is not a service account key"))
}

fn place(row: Uuid) -> Place {
    Place { table: "gcp_projects", column: "service_account_sealed", row }
}
