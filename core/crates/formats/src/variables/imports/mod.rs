//! Reads the variables of a `.tfvars`, `.tfvars.json` or `.env` file.
//!
//! Nothing is evaluated, and nothing is guessed that would change a value. An error names a line and quotes nothing from
//! the file, because even something that looks like a name can be part of a secret.

mod dotenv;
mod literals;
#[cfg(test)]
mod tests;
mod tfvars;

use serde::{Deserialize, Serialize};

use super::credentials::is_environment_name;
use crate::text_files;

/// Largest file, in bytes.
pub const FILE_BYTES_MAX: usize = 512 << 10;
/// As many variables as one scope can have.
const ASSIGNMENTS_MAX: usize = 200;
const UNKNOWN_FORMAT: &str = "cannot tell whether this is a .tfvars or a .env file; specify the format";

/// Format of a variable file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VariableFileFormat {
    /// Terraform variables in HCL, as in `terraform.tfvars`.
    Tfvars,
    /// Terraform variables in JSON, as in `terraform.tfvars.json`.
    Json,
    /// Environment variables, as in `.env`.
    Env,
}

/// One variable of a file.
pub struct Assignment {
    /// The line on which it starts, from 1.
    pub line: usize,
    /// Its name, which is not validated yet.
    pub key: String,
    /// A string's content, or any other value in HCL.
    pub value: String,
    /// Whether the value is HCL.
    pub is_hcl: bool,
    /// Whether the name or a part of the value looks like a credential.
    pub is_credential: bool,
}

/// Why a file cannot be imported.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidFile {
    /// It exceeds [`FILE_BYTES_MAX`].
    #[error("the file exceeds the limit of {} KiB", FILE_BYTES_MAX >> 10)]
    TooLarge,
    /// A line, from 1, and what is wrong with it.
    #[error("line {0}: {1}")]
    Line(usize, String),
}

/// Reads a file. Without a `format`, its name decides, and then its content.
pub fn read(
    bytes: &[u8],
    file_name: Option<&str>,
    format: Option<VariableFileFormat>,
) -> Result<(VariableFileFormat, Vec<Assignment>), InvalidFile> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(InvalidFile::TooLarge);
    }
    let text = text_files::decode(bytes)
        .map_err(|error| InvalidFile::Line(error.line, "not UTF-8 text; save the file as UTF-8".into()))?;
    let text = if text.contains('\n') { text } else { text.replace('\r', "\n").into() };
    let mut cursor = Cursor { text: &text, rest: &text };
    if let Some(at) = text.find('\r') {
        cursor.rest = &text[at..];
        return cursor.fail("contains a carriage return without a line feed");
    }
    let known = format.or_else(|| format_of_name(file_name?));
    let format = known.map_or_else(|| format_of_content(cursor), Ok)?;
    let found = match format {
        VariableFileFormat::Tfvars => tfvars::read(cursor)?,
        VariableFileFormat::Json => tfvars::read_json(cursor)?,
        VariableFileFormat::Env => dotenv::read(cursor)?,
    };
    let is_guess = known.is_none() && format != VariableFileFormat::Json;
    let contradicts =
        |one: &&Assignment| is_environment_name(&one.key) != (format == VariableFileFormat::Env);
    match found.iter().find(contradicts).filter(|_| is_guess) {
        Some(one) => Err(InvalidFile::Line(one.line, UNKNOWN_FORMAT.into())),
        None => Ok((format, found)),
    }
}

/// Whether an import would store this HCL value as a secret. So it is for anything that is not one literal.
pub fn may_be_credential(key: &str, expression: &str) -> bool {
    read_literal(key, expression).is_none_or(|one| one.is_credential)
}

/// An HCL expression as an import would read it. `None` unless it is one literal.
pub fn read_literal(key: &str, expression: &str) -> Option<Assignment> {
    let line = format!("{key} = {expression}\n");
    let (_, mut all) = read(line.as_bytes(), None, Some(VariableFileFormat::Tfvars)).ok()?;
    all.pop().filter(|_| all.is_empty())
}

/// The last known part decides, as in `.env.production`, `prod.env.tfvars` or `terraform.tfvars.example`.
fn format_of_name(name: &str) -> Option<VariableFileFormat> {
    name.to_ascii_lowercase().split('.').skip(1).fold(None, |format, part| match part {
        "tfvars" => Some(VariableFileFormat::Tfvars),
        "json" => Some(VariableFileFormat::Json),
        "env" | "envrc" => Some(VariableFileFormat::Env),
        _ => format,
    })
}

/// The first assignment decides.
fn format_of_content(mut cursor: Cursor<'_>) -> Result<VariableFileFormat, InvalidFile> {
    tfvars::skip_lines(&mut cursor)?;
    if cursor.rest.starts_with('{') {
        return Ok(VariableFileFormat::Json);
    }
    let is_exported = dotenv::eat_export(&mut cursor);
    let name = cursor.take_while(|c| c != '=' && !c.is_whitespace());
    match (is_exported, is_environment_name(name)) {
        (false, false) => Ok(VariableFileFormat::Tfvars),
        (false, true) if !cursor.rest.starts_with('=') && !name.starts_with("TF_") => {
            cursor.fail(UNKNOWN_FORMAT)
        }
        _ => Ok(VariableFileFormat::Env),
    }
}

/// A position in a file.
#[derive(Clone, Copy)]
struct Cursor<'a> {
    text: &'a str,
    rest: &'a str,
}

impl<'a> Cursor<'a> {
    fn line(&self) -> usize {
        self.text[..self.text.len() - self.rest.len()].split('\n').count()
    }

    fn fail<T>(&self, reason: impl Into<String>) -> Result<T, InvalidFile> {
        Err(InvalidFile::Line(self.line(), reason.into()))
    }

    fn take(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(bytes);
        self.rest = rest;
        taken
    }

    fn take_while(&mut self, keeps: impl Fn(char) -> bool) -> &'a str {
        self.take(self.rest.find(|c| !keeps(c)).unwrap_or(self.rest.len()))
    }

    fn take_char(&mut self) -> Option<char> {
        self.rest.chars().next().inspect(|c| self.rest = &self.rest[c.len_utf8()..])
    }

    /// Skips `prefix` if it comes next.
    fn eat(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).inspect(|rest| self.rest = rest).is_some()
    }

    /// Skips white space within the line, and returns whether there was any.
    fn eat_spaces(&mut self) -> bool {
        !self.take_while(|c| c.is_whitespace() && c != '\n').is_empty()
    }

    fn is_at_line_end(&self) -> bool {
        self.rest.is_empty() || self.rest.starts_with('\n')
    }
}

fn add(found: &mut Vec<Assignment>, new: Assignment) -> Result<(), InvalidFile> {
    let reason = if let Some(first) = found.iter().find(|one| one.key == new.key) {
        format!("this variable is already set on line {}; remove one of the two", first.line)
    } else if found.len() == ASSIGNMENTS_MAX {
        format!("a file can have at most {ASSIGNMENTS_MAX} variables")
    } else {
        found.push(new);
        return Ok(());
    };
    Err(InvalidFile::Line(new.line, reason))
}
