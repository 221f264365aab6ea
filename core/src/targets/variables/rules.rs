//! What a variable may be, and which value wins.

use unicode_normalization::is_nfc;

use super::model::{NewVariable, NewVariableSet, Origin, VariableCategory};
use super::{check_key, environment, hcl};
use crate::formats::text::secret_tail;
use crate::formats::variables::{files, helm};

/// Longest value, in bytes.
const VALUE_BYTES_MAX: usize = 64 << 10;
/// The name in the key of a secret file becomes a file name.
const FILE_KEY_BYTES_MAX: usize = 255;
/// Variables of one unit, set, workspace or run.
pub(super) const OWNER_VARIABLES_MAX: i64 = 200;
/// Variables that a run gets.
const RUN_VARIABLES_MAX: usize = 1_000;
/// Keys and values together, of one owner and of all that a run gets, in bytes: an executor takes them in one answer,
/// where each byte may need six, and such an answer has at most six megabytes.
pub(super) const TOTAL_BYTES_MAX: i64 = 512 << 10;
/// Longest description, in characters.
const DESCRIPTION_CHARS_MAX: usize = 2_000;
const SET_NAME_CHARS_MAX: usize = 255;
const PRIORITY_MAX: i32 = 1_000;
/// Variable sets of one business unit.
pub(super) const SETS_MAX: i64 = 100;

/// A field with a value that cannot be.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {reason}")]
pub struct InvalidVariable {
    /// The field's name on the wire.
    pub field: &'static str,
    /// What is wrong with it.
    pub reason: String,
}

impl InvalidVariable {
    /// The named field is wrong.
    pub fn new(field: &'static str, reason: impl Into<String>) -> Self {
        Self { field, reason: reason.into() }
    }
}

/// Refuses what Terraform would not see as it is written.
pub(crate) fn check_value(value: &str, is_hcl: bool) -> Result<(), &'static str> {
    check_bytes(value)?;
    if is_hcl {
        return hcl::check(value);
    }
    if is_nfc(value) {
        return Ok(());
    }
    Err(
        "Terraform would change this value by Unicode normalization; send it in NFC form or encode it as base64",
    )
}

fn check_bytes(value: &str) -> Result<(), &'static str> {
    if value.len() > VALUE_BYTES_MAX {
        return Err("a value must be at most 64 KiB");
    }
    if value.contains('\0') {
        return Err("a value must not contain NUL characters");
    }
    Ok(())
}

impl VariableCategory {
    /// Refuses a key or value that a variable of this category cannot have.
    pub fn check(self, key: &str, value: &str, is_hcl: bool) -> Result<(), InvalidVariable> {
        if files::is_file(key) {
            return self.check_file(key, value, is_hcl);
        }
        if self == Self::Terraform && helm::is_value(key) {
            helm::ValuePath::of_key(key).map_err(|reason| InvalidVariable::new("key", reason))?;
            let checked = check_bytes(value).and_then(|()| helm::parse_value(value, is_hcl));
            return checked.map(drop).map_err(|reason| InvalidVariable::new("value", reason));
        }
        let named = match self {
            Self::Terraform => check_key(key).map_err(String::from),
            Self::Env => environment::check_name(key),
        };
        named.map_err(|reason| InvalidVariable::new("key", reason))?;
        self.check_syntax(is_hcl)?;
        let checked = if self == Self::Terraform || key.starts_with(environment::INPUT_PREFIX) {
            check_value(value, is_hcl)
        } else {
            check_bytes(value)
        };
        checked.map_err(|reason| InvalidVariable::new("value", reason))
    }

    fn check_file(self, key: &str, value: &str, is_hcl: bool) -> Result<(), InvalidVariable> {
        let name = files::name(key);
        if helm::is_value(name) {
            let reason =
                "a chart cannot read a path; set the file's content with --secret --value-file instead";
            return Err(InvalidVariable::new("key", reason));
        }
        if files::is_file(name) || key.len() > FILE_KEY_BYTES_MAX {
            return Err(InvalidVariable::new(
                "key",
                "must be `file:` and a variable name, at most 255 bytes in all",
            ));
        }
        self.check(name, "", false)?;
        if is_hcl {
            return Err(InvalidVariable::new("is_hcl", "a secret file cannot be an HCL expression"));
        }
        let checked = files::decode(value).and_then(|_| check_bytes(value));
        checked.map_err(|reason| InvalidVariable::new("value", reason))
    }

    /// Refuses an HCL expression as the value of an environment variable.
    pub(super) fn check_syntax(self, is_hcl: bool) -> Result<(), InvalidVariable> {
        if self == Self::Env && is_hcl {
            let reason =
                "an environment variable is always text; use a Terraform variable for an HCL expression";
            return Err(InvalidVariable::new("is_hcl", reason));
        }
        Ok(())
    }
}

/// Refuses a file that is not secret.
pub(crate) fn check_secrecy(key: &str, is_secret: bool) -> Result<(), InvalidVariable> {
    if files::is_file(key) && !is_secret {
        return Err(InvalidVariable::new("is_secret", "a file variable must be secret"));
    }
    Ok(())
}

/// Refuses more than one owner or one run may have.
pub(crate) fn check_total(count: usize, bytes: i64) -> Result<(), String> {
    if count > RUN_VARIABLES_MAX {
        return Err(format!("a run can have at most {RUN_VARIABLES_MAX} variables, but has {count}"));
    }
    if bytes > TOTAL_BYTES_MAX {
        return Err(format!(
            "the variables' keys and values total {bytes} bytes; the limit is {TOTAL_BYTES_MAX}"
        ));
    }
    Ok(())
}

/// Refuses what one owner has no room for.
pub fn check_room(count: i64, bytes: i64) -> Result<(), InvalidVariable> {
    if count > OWNER_VARIABLES_MAX {
        let reason = format!("a scope can have at most {OWNER_VARIABLES_MAX} variables");
        return Err(InvalidVariable::new("key", reason));
    }
    if bytes > TOTAL_BYTES_MAX {
        let reason = format!(
            "the keys and values in this scope would total {bytes} bytes; the limit is {TOTAL_BYTES_MAX}"
        );
        return Err(InvalidVariable::new("value", reason));
    }
    Ok(())
}

/// What a key and its value count.
pub fn size_of(key: &str, value_bytes: usize) -> i64 {
    i64::try_from(key.len() + value_bytes).unwrap_or(i64::MAX)
}

/// Refuses a description that is too long.
pub(super) fn check_description(description: Option<&str>) -> Result<(), InvalidVariable> {
    match description {
        Some(text) if text.chars().count() > DESCRIPTION_CHARS_MAX => {
            Err(InvalidVariable::new("description", "must be at most 2,000 characters"))
        }
        _ => Ok(()),
    }
}

impl NewVariable {
    /// Checks every field.
    pub fn check(&self) -> Result<(), InvalidVariable> {
        self.category.check(&self.key, self.value.as_str(), self.is_hcl)?;
        check_secrecy(&self.key, self.is_secret)?;
        check_description(self.description.as_deref())
    }
}

impl NewVariableSet {
    /// Checks every field.
    pub fn check(&self) -> Result<(), InvalidVariable> {
        let length = self.name.chars().count();
        let is_clean = !self.name.chars().any(char::is_control) && self.name.trim() == self.name;
        if !(1..=SET_NAME_CHARS_MAX).contains(&length) || !is_clean {
            let reason = "must be 1 to 255 characters, without control characters or surrounding spaces";
            return Err(InvalidVariable::new("name", reason));
        }
        if !(0..=PRIORITY_MAX).contains(&self.priority) {
            return Err(InvalidVariable::new("priority", "must be between 0 and 1,000"));
        }
        check_description(self.description.as_deref())
    }
}

/// What a secret shows of itself: its last four characters, if it is long enough not to be given away by them.
pub fn masked_tail(secret: &str) -> Option<String> {
    secret_tail(secret).map(|tail| format!("…{}", tail.escape_debug()))
}

/// [`masked_tail`] of a variable. A file has none: the end of its base64 would identify nothing.
#[cfg(feature = "store")]
pub(super) fn hint(key: &str, secret: &str) -> Option<String> {
    masked_tail(secret)
        .filter(|_| !files::is_file(key) && !crate::formats::variables::ignored_files::is_ignored_file(key))
}

/// A key with the value that won.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Merged<T> {
    /// The key.
    pub key: String,
    /// Where the value comes from.
    pub source: Origin,
    /// What the source says.
    pub value: T,
    /// Whose values it wins over, the strongest first.
    pub overrides: Vec<Origin>,
}

/// The one rule of what wins: unit < variable sets by rising priority, ties by name < workspace < run. Sorted by name.
/// A file and a text of the same name compete; in one scope the file wins.
pub fn merge<T>(all: impl IntoIterator<Item = (Origin, String, T)>) -> Vec<Merged<T>> {
    let mut all: Vec<_> = all.into_iter().collect();
    all.sort_by(|(one, one_key, _), (other, other_key, _)| {
        let by_name = files::name(one_key).cmp(files::name(other_key));
        by_name.then(other.cmp(one)).then(files::is_file(other_key).cmp(&files::is_file(one_key)))
    });
    let mut merged: Vec<Merged<T>> = Vec::new();
    for (source, key, value) in all {
        match merged.last_mut().filter(|strongest| files::name(&strongest.key) == files::name(&key)) {
            Some(strongest) => strongest.overrides.push(source),
            None => merged.push(Merged { key, source, value, overrides: Vec::new() }),
        }
    }
    merged
}

/// [`merge`] for each category on its own: Terraform variables first, then environment variables.
pub(crate) fn merge_categories<T>(
    all: impl IntoIterator<Item = (Origin, String, T)>,
    category_of: impl Fn(&T) -> VariableCategory,
) -> Vec<Merged<T>> {
    let (inputs, environment): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|(_, _, value)| category_of(value).is_terraform());
    merge(inputs).into_iter().chain(merge(environment)).collect()
}
