//! The variables of an agent's host that its operator gives to runs.

use std::collections::BTreeMap;

use super::environment::check_name;

/// Names further variables, separated by commas.
pub const PASS_ENV: &str = "PLUMBLINE_PASS_ENV";
/// `on` lets runs use the host's cloud identity.
pub const HOST_IDENTITY: &str = "PLUMBLINE_HOST_IDENTITY";

/// What leads the SDKs of the three clouds to the identity of a host or pod.
const IDENTITY_VARIABLES: [&str; 15] = [
    "AWS_CONTAINER_AUTHORIZATION_TOKEN",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
    "AWS_DEFAULT_REGION",
    "AWS_EC2_METADATA_SERVICE_ENDPOINT",
    "AWS_REGION",
    "AWS_ROLE_ARN",
    "AWS_ROLE_SESSION_NAME",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AZURE_AUTHORITY_HOST",
    "AZURE_CLIENT_ID",
    "AZURE_FEDERATED_TOKEN_FILE",
    "AZURE_TENANT_ID",
    "GOOGLE_APPLICATION_CREDENTIALS",
];

/// What runs get of their host. It can hold secrets.
#[derive(Clone, Default)]
pub struct HostAccess {
    /// For plans and applies.
    pub variables: BTreeMap<String, String>,
    /// Whether the host's cloud identity may be used.
    pub has_identity: bool,
}

impl HostAccess {
    /// Reads the two settings and the variables that they select. An error quotes no value but a variable's name.
    pub fn read(find: impl Fn(&str) -> Option<String>) -> Result<Self, String> {
        let has_identity = match find(HOST_IDENTITY).as_deref() {
            None | Some("off") => false,
            Some("on") => true,
            Some(_) => return Err(format!("{HOST_IDENTITY} must be on or off")),
        };
        let of_identity = IDENTITY_VARIABLES.into_iter().filter(|_| has_identity);
        let mut variables =
            BTreeMap::from_iter(of_identity.filter_map(|name| Some((name.to_owned(), find(name)?))));
        for name in find(PASS_ENV).unwrap_or_default().split([',', ' ']).filter(|name| !name.is_empty()) {
            check_name(name).map_err(|why| format!("{PASS_ENV} is invalid: {why}"))?;
            let value = find(name).ok_or_else(|| format!("{PASS_ENV} names {name}, which is not set"))?;
            variables.insert(name.to_owned(), value);
        }
        Ok(Self { variables, has_identity })
    }
}

impl std::fmt::Debug for HostAccess {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.variables.keys()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(settings: &[(&str, &str)]) -> Result<Vec<String>, String> {
        let host = [("AWS_ROLE_ARN", "arn"), ("VAULT_ADDR", "url"), ("PATH", "/bin"), ("OTHER", "hunter2")];
        let find =
            |name: &str| settings.iter().chain(&host).find(|one| one.0 == name).map(|one| one.1.to_owned());
        HostAccess::read(find).map(|access| access.variables.into_keys().collect())
    }

    #[test]
    fn only_named_variables_and_those_of_an_allowed_identity_are_passed() {
        assert_eq!(names(&[]).unwrap(), [""; 0]);
        assert_eq!(names(&[(PASS_ENV, "VAULT_ADDR, ")]).unwrap(), ["VAULT_ADDR"]);
        assert_eq!(names(&[(HOST_IDENTITY, "on")]).unwrap(), ["AWS_ROLE_ARN"]);
        for wrong in
            [(HOST_IDENTITY, "yes"), (PASS_ENV, "PATH"), (PASS_ENV, "UNSET"), (PASS_ENV, "A=hunter2")]
        {
            let error = names(&[wrong]).unwrap_err();
            assert!(error.starts_with(wrong.0) && !error.contains("hunter2"), "{error}");
        }
    }
}
