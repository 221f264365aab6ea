//! Tokens of the installation's own issuer, for this attempt.

use plumbline_formats::protocol::{IdentityToken, IdentityTokenRequest, TokenFor};

use crate::callback::Callback;
use crate::error::StepError;

/// A fresh token for one of the attempt's accounts.
pub(crate) async fn fetch(callback: &Callback, wanted: TokenFor) -> Result<IdentityToken, StepError> {
    callback.post("identity-token", &IdentityTokenRequest { wanted }).await
}
