//! The syntax of variable names and values.

#[doc(hidden)]
pub mod credentials;
pub mod environment;
#[doc(hidden)]
pub mod files;
pub mod hcl;
#[doc(hidden)]
pub mod helm;
#[doc(hidden)]
pub mod host;
#[doc(hidden)]
pub mod ignored_files;
#[doc(hidden)]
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
