//! Tokens of the installation's own issuer, for this attempt.

use plumbline_formats::protocol::IdentityToken;
use plumbline_formats::protocol::IdentityTokenRequest;

use crate::callback::Callback;
use crate::error::StepError;

/// A fresh token for one of the attempt's accounts.
pub(crate) async fn fetch(
    callback: &Callback,
    wanted: impl Into<IdentityTokenRequest>,
) -> Result<IdentityToken, StepError> {
    let request: IdentityTokenRequest = wanted.into();
    callback.post("identity-token", &request).await
}
