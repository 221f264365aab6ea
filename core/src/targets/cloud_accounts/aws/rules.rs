//! What an AWS account may be. Every way to register or edit one passes here.

use serde_json::Value;

use super::model::{AwsFields, WishedKeys};
use crate::formats::aws::{Arn, Partition, is_account_id, is_region, view_region};
use crate::formats::protocol::AwsKeys;
use crate::targets::cloud_accounts::rules::{
    check_bucket, check_description, check_name, check_secret_word, refuse,
};
use crate::targets::issuer_keys::check_audience;
use crate::targets::workspaces::InvalidField;

/// Longest name of a profile.
const PROFILE_CHARS_MAX: usize = 120;
/// What STS takes.
const SESSION_SECONDS: std::ops::RangeInclusive<i32> = 900..=43_200;
/// What STS takes from a role.
const CHAINED_SECONDS_MAX: i32 = 3600;
/// What STS takes of a policy that comes with the call.
const POLICY_BYTES_MAX: usize = 2048;
const ROLE_CHARS_MAX: usize = 576;
/// The session tag that repeats an identity token's `branch` claim, which IAM cannot read.
pub(crate) const BRANCH_TAG: &str = "plumbline:branch";
const BRANCH_TAG_BYTES_MAX: usize = 64;
/// How long a login must still last when an apply is approved. An apply that outlives it can neither write its state to S3
/// nor release its lock.
pub(crate) const LOGIN_MINUTES_TO_APPROVE: i64 = 30;
/// The same when the apply begins. It is less, so that the wait for an executor does not cost the approved plan.
pub(crate) const LOGIN_MINUTES_TO_BEGIN: i64 = 20;

/// Fields that passed every rule. Cannot be made otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AwsSettings(AwsFields);

impl AwsSettings {
    /// Checks every field against the account's number, and that runs can get credentials at all.
    pub(super) fn validate(
        account_id: &str,
        fields: AwsFields,
        has_keys: bool,
    ) -> Result<Self, InvalidField> {
        check_name(&fields.name)?;
        check_description(fields.description.as_deref())?;
        check_aws_region("default_region", &fields.default_region)?;
        check_aws_region("state_bucket_region", &fields.state_bucket_region)?;
        check_bucket("state_bucket", fields.state_bucket.as_deref())?;
        check_profile(fields.aws_profile_name.as_deref())?;
        for (field, role) in
            [("plan_role_arn", &fields.plan_role_arn), ("apply_role_arn", &fields.apply_role_arn)]
        {
            if role.as_deref().is_some_and(|role| !is_role_of(role, account_id)) {
                return refuse(field, format!("must be the ARN of an IAM role in account {account_id}"));
            }
        }
        match (&fields.plan_role_arn, &fields.apply_role_arn) {
            (Some(_), None) => {
                return refuse("apply_role_arn", "is required with plan_role_arn; both may be the same role");
            }
            (None, Some(_)) => {
                return refuse("plan_role_arn", "is required with apply_role_arn; both may be the same role");
            }
            (None, None) if fields.oidc_audience.is_some() => {
                return refuse("plan_role_arn", "is required with oidc_audience");
            }
            (None, None) if !has_keys => {
                return refuse("access_key_id", "is required unless IAM roles are set");
            }
            (None, None) if fields.session_policy.is_some() => {
                return refuse("session_policy", "requires plan_role_arn and apply_role_arn");
            }
            _ => {}
        }
        check_trust(fields.oidc_audience.as_deref(), has_keys)?;
        if !SESSION_SECONDS.contains(&fields.session_duration_seconds) {
            return refuse("session_duration_seconds", "must be 900 to 43,200");
        }
        // Without keys or OIDC, the executor's role assumes the account's role, and AWS limits role chaining to an hour.
        let is_chained = !has_keys && fields.oidc_audience.is_none();
        if is_chained && fields.session_duration_seconds > CHAINED_SECONDS_MAX {
            return refuse(
                "session_duration_seconds",
                "must be at most 3,600 without access keys or oidc_audience",
            );
        }
        check_policy(fields.session_policy.as_ref())?;
        if fields.resource_explorer_view_arn.as_deref().is_some_and(|arn| view_region(arn).is_none()) {
            let reason = "must be a view ARN: arn:aws:resource-explorer-2:REGION:ACCOUNT:view/NAME/ID";
            return refuse("resource_explorer_view_arn", reason);
        }
        Ok(Self(fields))
    }

    /// The fields.
    pub(crate) fn fields(&self) -> &AwsFields {
        &self.0
    }
}

fn check_trust(audience: Option<&str>, has_keys: bool) -> Result<(), InvalidField> {
    let Some(audience) = audience else { return Ok(()) };
    if has_keys {
        return refuse("oidc_audience", "cannot be combined with access keys; remove them");
    }
    check_audience(audience).or_else(|reason| refuse("oidc_audience", reason))
}

/// Session tags allow few characters and share a size limit with the session policy. A colon marks what was replaced or
/// cut. No Git ref contains one, so no branch can imitate another.
pub(crate) fn branch_tag(branch: &str) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || "_./=+-@".contains(c) { c } else { ':' };
    let mut tag = String::from_iter(branch.chars().map(allowed));
    if tag.len() > BRANCH_TAG_BYTES_MAX {
        tag.replace_range(BRANCH_TAG_BYTES_MAX - 1.., ":");
    }
    tag
}

/// Twelve digits.
pub(super) fn check_account_id(account_id: &str) -> Result<(), InvalidField> {
    if is_account_id(account_id) { Ok(()) } else { refuse("account_id", "must be 12 digits") }
}

/// The keys of a request: both, or none.
pub(super) fn check_keys(wished: WishedKeys) -> Result<Option<AwsKeys>, InvalidField> {
    let (access_key_id, secret_access_key) = match wished {
        (None, None) => return Ok(None),
        (Some(_), None) => return refuse("secret_access_key", "is required with access_key_id"),
        (None, Some(_)) => return refuse("access_key_id", "is required with secret_access_key"),
        (Some(id), Some(secret)) => (id.expose().to_owned(), secret.expose().to_owned()),
    };
    check_secret_word("secret_access_key", &secret_access_key, 16..=128)?;
    let is_word = access_key_id.bytes().all(|b| b.is_ascii_alphanumeric());
    if !is_word || !(16..=128).contains(&access_key_id.len()) {
        return refuse("access_key_id", "must be 16 to 128 letters and digits");
    }
    if access_key_id.starts_with("ASIA") {
        return refuse(
            "access_key_id",
            "is a temporary credential; use an IAM user's access key or IAM roles, or `plumb init --use-aws-login`",
        );
    }
    Ok(Some(AwsKeys { access_key_id, secret_access_key, session_token: None }))
}

fn check_aws_region(field: &'static str, region: &str) -> Result<(), InvalidField> {
    if is_region(region) { Ok(()) } else { refuse(field, "must be an AWS region, such as eu-central-1") }
}

/// The name becomes a line of a credentials file, so it must not be able to start another line.
pub(crate) fn is_profile_name(name: &str) -> bool {
    (1..=PROFILE_CHARS_MAX).contains(&name.len())
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"_.@-".contains(&b))
}

fn check_profile(profile: Option<&str>) -> Result<(), InvalidField> {
    if profile.is_none_or(is_profile_name) {
        return Ok(());
    }
    refuse("aws_profile_name", "must be 1 to 120 letters, digits or _ . @ -")
}

/// `arn:<partition>:iam::<account>:role/<path and name>`
fn is_role_of(arn: &str, account_id: &str) -> bool {
    let Some(Arn { partition, service, region, account, resource: role, .. }) = Arn::parse(arn) else {
        return false;
    };
    let name = role.strip_prefix("role/").unwrap_or_default();
    arn.len() <= ROLE_CHARS_MAX
        && Partition::named(partition).is_some()
        && (service, region, account) == ("iam", "", account_id)
        && !name.is_empty()
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"+=,.@_/-".contains(&b))
        && name.split('/').all(|part| !part.is_empty())
}

fn check_policy(policy: Option<&Value>) -> Result<(), InvalidField> {
    let Some(policy) = policy else { return Ok(()) };
    if policy.get("Statement").is_none() {
        return refuse("session_policy", "must be an IAM policy: an object with a Statement");
    }
    if policy.to_string().len() > POLICY_BYTES_MAX {
        return refuse("session_policy", "must be at most 2,048 bytes");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const ACCOUNT: &str = "123456789012";
    const ROLE: &str = "arn:aws:iam::123456789012:role/plumbline/plan";

    fn fields() -> AwsFields {
        AwsFields {
            name: "payments".into(),
            description: None,
            default_region: "eu-central-1".into(),
            state_bucket: None,
            state_bucket_region: "us-east-1".into(),
            aws_profile_name: None,
            plan_role_arn: None,
            apply_role_arn: None,
            session_duration_seconds: 3600,
            session_policy: None,
            oidc_audience: None,
            resource_explorer_view_arn: None,
        }
    }

    fn refused(change: impl FnOnce(&mut AwsFields), has_keys: bool) -> &'static str {
        let mut fields = fields();
        change(&mut fields);
        AwsSettings::validate(ACCOUNT, fields, has_keys).unwrap_err().field
    }

    fn with_roles(fields: &mut AwsFields) {
        fields.plan_role_arn = Some(ROLE.into());
        fields.apply_role_arn = Some(ROLE.into());
    }

    #[test]
    fn the_error_names_the_field() {
        assert_eq!(refused(|fields| fields.name = String::new(), true), "name");
        assert_eq!(refused(|fields| fields.default_region = "global".into(), true), "default_region");
        assert_eq!(refused(|fields| fields.state_bucket_region = "eu-x".into(), true), "state_bucket_region");
        assert_eq!(refused(|fields| fields.state_bucket = Some("A".into()), true), "state_bucket");
        assert_eq!(
            refused(|fields| fields.aws_profile_name = Some("a]\n[b".into()), true),
            "aws_profile_name"
        );
        assert_eq!(refused(|fields| fields.session_duration_seconds = 899, true), "session_duration_seconds");
        assert_eq!(refused(|_| (), false), "access_key_id");
        assert_eq!(refused(|fields| fields.plan_role_arn = Some(ROLE.into()), true), "apply_role_arn");
        assert_eq!(refused(|fields| fields.apply_role_arn = Some(ROLE.into()), true), "plan_role_arn");
        assert_eq!(
            refused(|fields| fields.session_policy = Some(json!({"Statement": []})), true),
            "session_policy"
        );
        for policy in [json!("x"), json!({}), json!({"Statement": "x".repeat(2048)})] {
            let field = refused(
                |fields| {
                    with_roles(fields);
                    fields.session_policy = Some(policy);
                },
                false,
            );
            assert_eq!(field, "session_policy");
        }
    }

    #[test]
    fn a_web_identity_session_may_last_twelve_hours() {
        let mut fields = fields();
        with_roles(&mut fields);
        fields.session_duration_seconds = 43_200;
        assert!(AwsSettings::validate(ACCOUNT, fields.clone(), false).is_err(), "a chained session may not");
        fields.oidc_audience = Some("sts.amazonaws.com".into());
        assert!(AwsSettings::validate(ACCOUNT, fields, false).is_ok());
    }

    #[test]
    fn roles_are_roles_of_the_account_itself() {
        let mut fields = fields();
        with_roles(&mut fields);
        assert!(AwsSettings::validate(ACCOUNT, fields, false).is_ok(), "roles need no keys");
        for bad in [
            "",
            "plan",
            "arn:aws:iam::210987654321:role/plan",
            "arn:aws:iam::123456789012:user/plan",
            "arn:aws:iam::123456789012:role/",
            "arn:aws:iam::123456789012:role/a//b",
            "arn:aws:iam::123456789012:role/a b",
            "arn:aws:sts::123456789012:role/plan",
            "arn:evil:iam::123456789012:role/plan",
        ] {
            assert!(!is_role_of(bad, ACCOUNT), "{bad}");
        }
        for partition in "aws aws-cn aws-us-gov aws-eusc aws-iso aws-iso-b aws-iso-e aws-iso-f".split(' ') {
            assert!(
                is_role_of(&format!("arn:{partition}:iam::123456789012:role/plan"), ACCOUNT),
                "{partition}"
            );
        }
    }

    #[test]
    fn a_view_arn_must_name_a_view_in_a_valid_region() {
        let view = "arn:aws:resource-explorer-2:eu-west-1:210987654321:view/all/1a2b-3c4d";
        assert_eq!(view_region(view), Some("eu-west-1"));
        for (valid, invalid) in [
            ("eu-west-1", "example.com/eu-west-1"),
            ("eu-west-1", ""),
            (":aws:", ":other:"),
            ("resource-explorer-2", "iam"),
            ("210987654321", "21"),
            ("view/", "index/"),
            ("/1a2b-3c4d", ""),
            ("all", "a l"),
        ] {
            let arn = view.replace(valid, invalid);
            let field = refused(|fields| fields.resource_explorer_view_arn = Some(arn), true);
            assert_eq!(field, "resource_explorer_view_arn", "{invalid}");
        }
    }

    #[test]
    fn a_branch_tag_is_valid_and_never_equals_another_branch() {
        for (branch, tag) in [
            ("main", "main"),
            ("refs/pull/7/head", "refs/pull/7/head"),
            ("~upload", ":upload"),
            ("mäin#1", "m:in:1"),
        ] {
            assert_eq!(branch_tag(branch), tag);
        }
        assert_eq!(branch_tag(&"a".repeat(64)), "a".repeat(64));
        assert_eq!(branch_tag(&"a".repeat(65)), "a".repeat(63) + ":");
    }

    #[test]
    fn keys_come_in_pairs_and_are_of_a_user() {
        let text = |text: &str| Some(crate::platform::secrets::SecretText::new(text));
        let (id, secret) = (text("AKIA0123456789ABCDEF"), text("s/ecret+of+forty+characters+0123456789ab"));
        let keys = check_keys((id.clone(), secret.clone())).unwrap().unwrap();
        assert_eq!(format!("{keys:?}"), "AwsKeys(..)");
        assert_eq!(check_keys((None, None)).unwrap(), None);
        assert_eq!(check_keys((id.clone(), None)).unwrap_err().field, "secret_access_key");
        assert_eq!(check_keys((None, secret.clone())).unwrap_err().field, "access_key_id");
        assert_eq!(check_keys((text("AKIA\n"), secret.clone())).unwrap_err().field, "access_key_id");
        assert_eq!(check_keys((text("ASIA0123456789ABCDEF"), secret)).unwrap_err().field, "access_key_id");
        assert_eq!(check_keys((id, text("with a space in between"))).unwrap_err().field, "secret_access_key");
        assert!(check_account_id("12345678901").is_err() && check_account_id("١٢٣٤٥٦٧٨٩٠١٢").is_err());
    }
}
