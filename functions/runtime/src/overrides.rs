//! The sign-in and executor settings that the environment gives.

use plumbline_core::formats::costs::aws;
use plumbline_core::platform::config::{AwsPrincipals, OverrideError, Overrides};
use plumbline_core::platform::profiles::{self, Profiles};

use crate::environment::{Environment, SettingError};

const PROVIDER: &str = "AUTH_PROVIDER";
const PREFIX: &str = "AUTH_OIDC_";
/// What others call the first one: set by mistake, it would be ignored, and everybody would sign in with passwords.
const NOT_OURS: &str = "AUTH_MODE";
const WARM_EXECUTORS: &str = "PLUMBLINE_WARM_EXECUTORS";
const WARM_EXECUTORS_MAX: u8 = 50;
const AWS_PRICES: &str = "PLUMBLINE_AWS_PRICES";
const AWS_PRINCIPALS: &str = "PLUMBLINE_AWS_PRINCIPALS";

/// The executor settings, `AUTH_PROVIDER` and every `AUTH_OIDC_<NAME>`. A name that is no setting is refused: a typing
/// mistake would otherwise leave another value in force.
pub fn overrides(environment: &Environment) -> Result<Overrides, SettingError> {
    if environment.find(NOT_OURS).is_some() {
        return Err(SettingError::wrong(
            NOT_OURS,
            "unknown setting; use AUTH_PROVIDER to select the sign-in method",
        ));
    }
    let mut overrides = Overrides::default();
    for (name, text) in overriding(environment) {
        overrides.take(&name, &text).map_err(|error| match error {
            OverrideError::Unknown => SettingError::wrong(&name, "unknown setting"),
            OverrideError::Invalid(reason) => SettingError::wrong(&name, reason),
        })?;
    }
    overrides.profiles = Profiles::parse(environment.find(profiles::VARIABLE).unwrap_or_default())
        .map_err(|error| SettingError::wrong(profiles::VARIABLE, error.0))?;
    overrides.warm_executors = warm_executors(environment)?;
    overrides.aws_principals = AwsPrincipals::parse(environment.find(AWS_PRINCIPALS).unwrap_or("{}"))
        .ok_or_else(|| {
            SettingError::wrong(
                AWS_PRINCIPALS,
                r#"must be JSON such as {"executor": ARN, "outbound": ARN, "state_buckets": [ARN]}"#,
            )
        })?;
    overrides.aws_prices_url = match environment.find(AWS_PRICES) {
        Some("off") => None,
        _ => Some(environment.find_url(AWS_PRICES)?.unwrap_or_else(|| aws::PUBLIC_URL.into())),
    };
    Ok(overrides)
}

fn warm_executors(environment: &Environment) -> Result<u8, SettingError> {
    match environment.find(WARM_EXECUTORS).unwrap_or("0").parse::<u8>() {
        // Only the relay knows the image, so outdated executors would not be replaced.
        Ok(1..) if environment.find("PLUMBLINE_LAUNCHER") == Some("docker") => {
            Err(SettingError::wrong(WARM_EXECUTORS, "the Docker launcher does not support warm executors"))
        }
        Ok(count) if count <= WARM_EXECUTORS_MAX => Ok(count),
        _ => Err(SettingError::wrong(
            WARM_EXECUTORS,
            format!("must be a whole number from 0 to {WARM_EXECUTORS_MAX}"),
        )),
    }
}

/// The names and values of the sign-in variables, for passing to another process.
pub fn overriding(environment: &Environment) -> Vec<(String, String)> {
    let provider = environment.find(PROVIDER).map(|text| (PROVIDER.to_owned(), text.to_owned()));
    let others = environment.with_prefix(PREFIX).filter(|(_, text)| !text.is_empty());
    let others = others.map(|(name, text)| ([PREFIX, name].concat(), text.to_owned()));
    provider.into_iter().chain(others).collect()
}

#[cfg(test)]
mod tests {
    use plumbline_core::platform::config::registry;

    use super::*;

    fn read(variables: &[(&str, &str)]) -> Result<Overrides, SettingError> {
        overrides(&variables.iter().copied().collect())
    }

    #[test]
    fn variables_are_checked_as_the_settings_are_whose_names_they_have() {
        let given = read(&[
            ("AUTH_PROVIDER", "both"),
            ("AUTH_OIDC_ISSUER", "https://id.example.com"),
            ("AUTH_OIDC_CLIENT_SECRET", "hunter2-hunter2"),
            ("AUTH_OIDC_DEFAULT_ROLE", ""),
        ])
        .expect("fine");
        assert_eq!(given.text(&registry::AUTH_PROVIDER).as_deref(), Some("both"));
        assert!(given.has(&registry::OIDC_CLIENT_SECRET) && !given.has(&registry::OIDC_DEFAULT_ROLE));
        assert!(!format!("{given:?}").contains("hunter2"), "{given:?}");
    }

    #[test]
    fn warm_executors_are_off_by_default_and_limited() {
        assert_eq!(read(&[]).unwrap().warm_executors, 0);
        assert_eq!(read(&[(WARM_EXECUTORS, "50")]).unwrap().warm_executors, 50);
        for (count, launcher) in [("51", "ecs"), ("-1", "ecs"), ("1", "docker")] {
            assert!(read(&[(WARM_EXECUTORS, count), ("PLUMBLINE_LAUNCHER", launcher)]).is_err(), "{count}");
        }
    }

    #[test]
    fn a_wrong_value_or_name_ends_the_start_and_is_not_echoed() {
        for (name, text) in [
            ("AUTH_PROVIDER", "saml-of-hunter2"),
            ("AUTH_OIDC_ISSUER", "hunter2"),
            ("AUTH_OIDC_ROLE_MAPPING", "{\"hunter2\": \"king\"}"),
            ("AUTH_OIDC_ISUER", "https://hunter2.example.com"),
            ("AUTH_MODE", "hunter2"),
            (AWS_PRINCIPALS, "{\"hunter2\": \"arn\"}"),
        ] {
            let error = read(&[(name, text)]).expect_err(name).to_string();
            assert!(error.contains(name) && !error.contains("hunter2"), "{error}");
        }
    }
}
