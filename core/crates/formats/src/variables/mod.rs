//! The syntax of variable names and values.

pub mod credentials;
pub mod environment;
pub mod files;
pub mod hcl;
pub mod helm;
pub mod host;
pub mod ignored_files;
pub mod imports;

/// Longest key, in characters.
const KEY_CHARS_MAX: usize = 255;

/// Refuses a name that is not an HCL identifier, as Terraform does.
pub fn check_key(key: &str) -> Result<(), &'static str> {
    if key.chars().count() <= KEY_CHARS_MAX && hcl_edit::Ident::try_new(key).is_ok() {
        return Ok(());
    }
    Err(
        "a variable name must be 1 to 255 letters, digits, underscores or dashes, and start with a letter or underscore",
    )
}
