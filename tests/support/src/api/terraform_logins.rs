//! The requests of `terraform login`.

use serde_json::{Value, json};

const REDIRECT_URI: &str = "http://localhost:10003/login";
/// The example in RFC 7636.
pub const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
pub const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

/// The parameters of Terraform's authorization request.
pub fn consent() -> Value {
    json!({
        "client_id": "terraform-cli", "response_type": "code", "redirect_uri": REDIRECT_URI, "state": "a&b=c",
        "code_challenge": CHALLENGE, "code_challenge_method": "S256",
    })
}

/// The body of the token request for the answer to a [`consent`].
pub fn token_form(consented: &Value) -> String {
    let url = consented["redirect_url"].as_str().unwrap();
    let code = url.strip_prefix(&format!("{REDIRECT_URI}?state=a%26b%3Dc&code=")).expect(url);
    format!(
        "grant_type=authorization_code&client_id=terraform-cli&code={code}&code_verifier={VERIFIER}\
         &redirect_uri={REDIRECT_URI}"
    )
}
