//! Previews an import, or writes and audits it in one transaction.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use unicode_normalization::UnicodeNormalization as _;

use super::{ImportedVariable, ImportedVariables, VariableImport, VariableImportStatus as Status};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::BusinessUnitId;
use crate::formats::variables::files;
use crate::formats::variables::imports::{self, Assignment, InvalidFile, VariableFileFormat};
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::targets::variables::checks::rules::{mismatch, target};
use crate::targets::variables::checks::{self, Declared};
use crate::targets::variables::store::{self, Of, StoredVariable};
use crate::targets::variables::{
    InvalidVariable, NewVariable, Origin, Owner, VariableCategory, VariableChange, VariableError, rules,
    service, size_of,
};
use crate::targets::workspaces::{self, WorkspaceKind};

/// A variable that exists in the scope, or that the scope inherits.
struct Known {
    key: String,
    category: VariableCategory,
    is_secret: bool,
    /// `None` in the scope itself.
    inherited_from: Option<Origin>,
    /// Differs after every edit. It does not depend on the value.
    version: String,
}

impl Known {
    fn of(row: &StoredVariable, inherited_from: Option<Origin>) -> Self {
        let version = format!("{} {}", row.id, row.version);
        Self {
            key: row.key.clone(),
            category: row.category,
            is_secret: row.is_secret,
            inherited_from,
            version,
        }
    }

    fn target(&self) -> (VariableCategory, &str) {
        target(self.category, &self.key)
    }
}

/// What happens to one variable of the file.
struct Step<'a> {
    shown: ImportedVariable,
    new: NewVariable,
    stored: Option<&'a StoredVariable>,
}

/// Creates and updates the variables of a file. Other variables of the scope stay as they are.
///
/// Returns `None` and changes nothing if the request's `revision` is outdated.
#[plumbline_macros::boxed]
pub async fn import(
    deps: &Deps,
    ctx: &Ctx,
    owner: Owner,
    request: &VariableImport,
) -> Result<Option<ImportedVariables>, VariableError> {
    deps.db
        .transaction(async |tx| {
            service::require_writer(tx, ctx, owner).await?;
            let unit = match owner {
                Owner::Unit => ctx.unit()?,
                Owner::Set(_) | Owner::Workspace(_) => service::unit_of(tx, ctx.scope, owner).await?,
            };
            let (format, assignments) = read(request)?;
            service::lock_owner(tx, ctx, owner, unit).await?;
            let of = Of::Owner(service::id_of(owner, unit));
            let stored = store::list(tx, of, None, rules::OWNER_VARIABLES_MAX).await?;
            let known = known(tx, ctx, owner, unit, &stored).await?;
            let code = match owner {
                Owner::Workspace(id) => checks::service::declared(tx, unit, id).await?,
                Owner::Unit | Owner::Set(_) => Vec::new(),
            };
            let mut steps = Vec::new();
            for assignment in assignments {
                let line = assignment.line;
                let mut new = variable(assignment, format, request, &known)?;
                let declared = checks::rules::find(&code, new.category, &new.key);
                new.is_secret |= declared.is_some_and(|one| one.is_sensitive);
                steps.push(step(deps, line, new, &stored, &known, declared)?);
            }
            let revision = revision(&steps, &known);
            if request.revision.as_ref().is_some_and(|seen| *seen != revision) {
                return Ok(None);
            }
            check_room(&steps, &stored)?;
            if !request.dry_run {
                for step in &steps {
                    write(tx, deps, ctx, owner, unit, step).await?;
                }
            }
            let items = steps.into_iter().map(|step| step.shown).collect();
            Ok::<_, VariableError>(Some(ImportedVariables { format, items, revision }))
        })
        .await
}

fn read(request: &VariableImport) -> Result<(VariableFileFormat, Vec<Assignment>), InvalidVariable> {
    let content = request.content.as_str();
    let bytes = if request.is_base64 {
        let unwrapped = String::from_iter(content.split_ascii_whitespace());
        STANDARD.decode(unwrapped).map_err(|_| invalid("is not valid base64"))?
    } else {
        content.into()
    };
    let (format, found) =
        imports::read(&bytes, request.file_name.as_deref(), request.format).map_err(invalid)?;
    if found.is_empty() {
        return Err(invalid("the file sets no variables"));
    }
    // A misspelled key would leave its secret readable.
    if request.secret_keys.iter().any(|key| found.iter().all(|one| one.key != *key)) {
        return Err(InvalidVariable::new("secret_keys", "a key that is marked as secret is not in the file"));
    }
    Ok((format, found))
}

async fn known(
    tx: &Tx<'_>,
    ctx: &Ctx,
    owner: Owner,
    unit: BusinessUnitId,
    stored: &[StoredVariable],
) -> Result<Vec<Known>, VariableError> {
    let mut known = Vec::from_iter(stored.iter().map(|row| Known::of(row, None)));
    match owner {
        Owner::Unit => {}
        Owner::Set(_) => {
            let global = store::list(tx, Of::Owner(unit.into()), None, rules::OWNER_VARIABLES_MAX).await?;
            known.extend(global.iter().map(|row| Known::of(row, Some(Origin::Global))));
        }
        Owner::Workspace(id) => {
            let workspace = workspaces::service::find(tx, ctx.scope, id).await?;
            if workspace.is_some_and(|workspace| workspace.kind == WorkspaceKind::Helm) {
                return Err(invalid(
                    "Terraform and environment variables have no effect in a Helm workspace",
                )
                .into());
            }
            let all = store::of_workspace(tx, unit, id).await?.into_iter();
            known.extend(all.filter(|(origin, ..)| *origin != Origin::Workspace).map(
                |(origin, key, one)| Known {
                    key,
                    category: one.category,
                    is_secret: one.is_secret,
                    inherited_from: Some(origin),
                    version: format!("{} {}", one.id, one.updated_at),
                },
            ));
        }
    }
    Ok(known)
}

fn revision(steps: &[Step<'_>], known: &[Known]) -> String {
    let targets = BTreeSet::from_iter(steps.iter().map(|step| target(step.new.category, &step.new.key)));
    let named = known.iter().filter(|one| targets.contains(&one.target()));
    let mut versions = Vec::from_iter(named.map(|one| one.version.as_str()));
    versions.sort_unstable();
    Sha256Digest::of(versions.join("\n").as_bytes()).to_string()
}

fn variable(
    assignment: Assignment,
    format: VariableFileFormat,
    request: &VariableImport,
    known: &[Known],
) -> Result<NewVariable, InvalidVariable> {
    let Assignment { line, key, value, is_hcl, is_credential } = assignment;
    let category =
        if format == VariableFileFormat::Env { VariableCategory::Env } else { VariableCategory::Terraform };
    // Terraform reads every string as NFC, so this is the value that it would get from the file.
    let is_string = !is_hcl && target(category, &key).0 == VariableCategory::Terraform;
    let value: String = if is_string { value.nfc().collect() } else { value };
    let checked = if key.contains(':') {
        Err("a variable name must not contain a colon".to_owned())
    } else {
        category.check(&key, &value, is_hcl).map_err(|error| error.reason)
    };
    checked.map_err(|reason| invalid(InvalidFile::Line(line, reason)))?;
    let is_secret = is_credential
        || request.secret_keys.contains(&key)
        || known.iter().any(|one| one.is_secret && one.target() == target(category, &key));
    Ok(NewVariable { key, category, value: value.into(), is_secret, is_hcl, description: None })
}

fn step<'a>(
    deps: &Deps,
    line: usize,
    new: NewVariable,
    all: &'a [StoredVariable],
    known: &[Known],
    declared: Option<&Declared>,
) -> Result<Step<'a>, VariableError> {
    let find = |key: &str| all.iter().find(|one| one.category == new.category && one.key == key);
    let stored = find(&new.key);
    let previous = match stored {
        Some(row) if !new.is_secret => service::open(deps, row)?,
        _ => None,
    };
    let sets = target(new.category, &new.key);
    let rivals = || known.iter().filter(|one| one.target() == sets);
    let inherited = rivals()
        .filter_map(|one| Some((one.category.is_terraform(), one.inherited_from.as_ref()?, one.is_secret)))
        .max();
    let is_empty = new.value.as_str() == if new.is_hcl { "null" } else { "" };
    let has_secret = stored.map_or(matches!(inherited, Some((_, _, true))), |row| row.is_secret);
    let status = match stored {
        // A template such as `.env.example` must not erase or hide a value that nobody can read back.
        _ if has_secret && is_empty => Status::Unchanged,
        None => Status::New,
        Some(row) if row.is_secret => Status::Replaced,
        Some(row) if row.is_hcl == new.is_hcl && previous.as_ref() == Some(&new.value) => Status::Unchanged,
        Some(_) => Status::Changed,
    };
    let warning = if has_secret && is_empty {
        Some(match inherited.filter(|_| stored.is_none()) {
            Some((_, origin, _)) => {
                format!("The value in the file is empty, so the secret from {origin} is kept.")
            }
            None => "The value in the file is empty, so the stored secret is kept.".to_owned(),
        })
    } else if find(&format!("{}{}", files::PREFIX, new.key)).is_some() {
        Some("The secret file of this name takes precedence.".to_owned())
    } else if new.category == VariableCategory::Env && rivals().any(|one| one.category.is_terraform()) {
        Some(format!("The Terraform variable {} takes precedence.", sets.1))
    } else {
        let overrides = inherited.map(|(_, origin, _)| format!("Overrides the value from {origin}."));
        let empty = (new.is_secret && is_empty).then(|| "The secret is empty.".to_owned());
        overrides.into_iter().chain(empty).reduce(|first, second| format!("{first} {second}"))
    };
    let warnings = warning.into_iter().chain(code_warnings(&new, status, declared));
    let warning = warnings.reduce(|first, second| format!("{first} {second}"));
    let shown = ImportedVariable {
        line,
        key: new.key.clone(),
        category: new.category,
        status,
        value: (!new.is_secret).then(|| new.value.clone()),
        previous: previous.filter(|_| status == Status::Changed),
        is_secret: new.is_secret,
        is_hcl: new.is_hcl,
        warning,
    };
    Ok(Step { shown, new, stored })
}

fn code_warnings(new: &NewVariable, status: Status, declared: Option<&Declared>) -> Vec<String> {
    let Some(declared) = declared.filter(|_| status != Status::Unchanged) else { return Vec::new() };
    let file = declared.var_file.as_ref().filter(|_| status == Status::New && new.category.is_terraform());
    let overrides = file.map(|file| format!("Overrides the value in {file}."));
    overrides
        .into_iter()
        .chain(mismatch(declared, new.category, Some(new.value.as_str()), new.is_hcl))
        .collect()
}

fn check_room(steps: &[Step<'_>], stored: &[StoredVariable]) -> Result<(), InvalidVariable> {
    let size = |row: &StoredVariable| size_of(&row.key, 0) + i64::from(row.value_bytes);
    let (mut count, mut bytes) =
        stored.iter().fold((0, 0), |(count, bytes), row| (count + 1, bytes + size(row)));
    for Step { new, stored, .. } in steps.iter().filter(|step| step.shown.status != Status::Unchanged) {
        count += i64::from(stored.is_none());
        bytes += size_of(&new.key, new.value.as_str().len()) - stored.map_or(0, size);
    }
    rules::check_room(count, bytes).map_err(|error| invalid(error.reason))
}

async fn write(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    owner: Owner,
    unit: BusinessUnitId,
    step: &Step<'_>,
) -> Result<(), VariableError> {
    let Step { shown, new, stored } = step;
    match stored {
        _ if shown.status == Status::Unchanged => {}
        None => drop(service::insert(tx, deps, ctx, owner, unit, new).await?),
        Some(row) => {
            let change = VariableChange {
                value: Some(new.value.clone()),
                is_secret: (new.is_secret != row.is_secret).then_some(new.is_secret),
                is_hcl: (new.is_hcl != row.is_hcl).then_some(new.is_hcl),
                description: None,
            };
            service::overwrite(tx, deps, ctx, row, &change).await?;
        }
    }
    Ok(())
}

fn invalid(reason: impl ToString) -> InvalidVariable {
    InvalidVariable::new("content", reason.to_string())
}
