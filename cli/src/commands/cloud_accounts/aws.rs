//! `plumb account aws`.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde_json::{Map, Value, json};

use super::fields::{SecretSource, read_file};
use super::kind::{Kind, text};
use super::trust::{self, TrustArgs};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::clearable;
use crate::commands::workspaces::import::rows;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

const AWS: Kind = Kind {
    noun: "AWS account",
    list: routes::LIST_AWS_ACCOUNTS,
    create: routes::CREATE_AWS_ACCOUNT,
    get: routes::GET_AWS_ACCOUNT,
    update: routes::UPDATE_AWS_ACCOUNT,
    delete: routes::DELETE_AWS_ACCOUNT,
    known_by: "account_id",
    secrets: &["secret_access_key", "access_key_id"],
    fields: &[
        "account_id",
        "description",
        "default_region",
        "aws_profile_name",
        "plan_role_arn",
        "apply_role_arn",
        "external_id",
        "session_duration_seconds",
        "session_policy",
        "oidc_audience",
        "state_bucket",
        "state_bucket_region",
        "resource_explorer_view_arn",
        "login",
    ],
};

/// `plumb account aws …`
#[derive(Debug, Subcommand)]
pub(crate) enum AwsCommand {
    /// List the business unit's AWS accounts.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show an AWS account. Admins also see its external ID.
    Show {
        /// AWS account number, name or Plumbline ID.
        account: String,
    },
    /// Register an AWS account with access keys, IAM roles, or both.
    #[command(after_help = "Examples:
  plumb account aws create 123456789012 --name payments --access-key-id AKIA… --secret-file key.txt
  plumb account aws create 123456789012 --name payments --plan-role ARN --apply-role ARN
  plumb account aws create 123456789012 --name payments --plan-role ARN --apply-role ARN --oidc-audience sts.amazonaws.com
  plumb account aws trust 123456789012      # prints the trust policies for the roles")]
    Create {
        /// 12-digit AWS account number.
        account_id: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Update an AWS account. Omitted options keep their values.
    Update {
        /// AWS account number, name or Plumbline ID.
        account: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Remove an unused AWS account from Plumbline.
    Delete {
        /// AWS account number, name or Plumbline ID.
        account: String,
        /// Skip the confirmation prompt.
        #[arg(long)]
        yes: bool,
    },
    /// Print the trust policies for an AWS account's plan and apply roles, which need not exist yet.
    #[command(after_help = "Examples:
  plumb account aws trust 123456789012
  plumb account aws trust 123456789012 --role plan > plan-trust.json
  plumb account aws trust 123456789012 --role apply --workspace web-prod")]
    Trust {
        #[command(flatten)]
        args: TrustArgs,
        /// Print only this role's policy, as JSON for `aws iam create-role`.
        #[arg(long, value_parser = ["plan", "apply"])]
        role: Option<String>,
        /// IAM user or role that assumes the roles (default: the installation's roles on AWS, otherwise a placeholder).
        #[arg(long, value_name = "ARN")]
        principal: Option<String>,
    },
    /// Test an AWS account's credentials and check that its roles can be assumed.
    Test {
        /// AWS account number, name or Plumbline ID.
        account: String,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
}

/// What can be given and changed. `none` clears what need not be.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Display name.
    #[arg(long)]
    name: Option<String>,
    /// Description; `none` clears it.
    #[arg(long)]
    description: Option<String>,
    /// Default AWS region (default for a new account: us-east-1).
    #[arg(long, value_name = "REGION")]
    region: Option<String>,
    /// IAM access key ID. Pass the secret access key with --secret-stdin or --secret-file.
    #[arg(long, value_name = "ID")]
    access_key_id: Option<String>,
    #[command(flatten)]
    secret: SecretSource,
    /// Remove the access keys. The executor's own IAM role then assumes the account's roles.
    #[arg(long, conflicts_with = "access_key_id")]
    no_keys: bool,
    /// IAM role to assume for plans; `none` clears it. Roles end an uploaded login.
    #[arg(long, value_name = "ARN")]
    plan_role: Option<String>,
    /// IAM role to assume for applies; `none` clears it.
    #[arg(long, value_name = "ARN")]
    apply_role: Option<String>,
    /// Role session duration in seconds, 900 to 43200 (default for a new account: 3600).
    #[arg(long, value_name = "SECONDS")]
    session_duration: Option<i32>,
    /// JSON file with an IAM session policy that further restricts every role session.
    #[arg(long, value_name = "FILE")]
    session_policy: Option<PathBuf>,
    /// Assume the roles with Plumbline's OIDC tokens for this audience, instead of access keys; `none` clears it.
    #[arg(long, value_name = "AUDIENCE")]
    oidc_audience: Option<String>,
    /// AWS profile name that your Terraform configurations refer to; `none` clears it.
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    /// S3 bucket for new state versions; `none` uses Plumbline's own object store.
    #[arg(long, value_name = "BUCKET")]
    state_bucket: Option<String>,
    /// AWS region of the state bucket.
    #[arg(long, value_name = "REGION")]
    state_bucket_region: Option<String>,
    /// Resource Explorer view that includes tags, so that inventory scans find untagged resources; `none` clears it.
    #[arg(long, value_name = "ARN")]
    resource_explorer_view: Option<String>,
}

impl Fields {
    fn named(self) -> anyhow::Result<Map<String, Value>> {
        let secret = self.secret.read("secret access key")?;
        if self.access_key_id.is_some() != secret.is_some() {
            return Err(Usage::error(
                "--access-key-id must be used together with --secret-stdin or --secret-file",
            ));
        }
        let policy = match &self.session_policy {
            None => None,
            Some(path) => Some(
                serde_json::from_str::<Value>(&read_file(path)?)
                    .with_context(|| format!("{} is not valid JSON", path.display()))?,
            ),
        };
        let mut named = given(json!({
            "name": self.name, "default_region": self.region, "access_key_id": self.access_key_id,
            "secret_access_key": secret, "session_duration_seconds": self.session_duration,
            "state_bucket_region": self.state_bucket_region,
        }));
        named.extend(policy.map(|policy| ("session_policy".into(), policy)));
        named.extend(clearable(json!({
            "description": self.description, "plan_role_arn": self.plan_role, "apply_role_arn": self.apply_role,
            "oidc_audience": self.oidc_audience, "aws_profile_name": self.profile, "state_bucket": self.state_bucket,
            "resource_explorer_view_arn": self.resource_explorer_view,
        })));
        if self.no_keys {
            named.extend(["access_key_id", "secret_access_key"].map(|name| (name.into(), Value::Null)));
        }
        Ok(named)
    }
}

/// Runs one of them.
pub(super) async fn run(app: &App, command: AwsCommand) -> anyhow::Result<Outcome> {
    match command {
        AwsCommand::List { page } => AWS.list(app, page).await,
        AwsCommand::Show { account } => show(app, &account).await,
        AwsCommand::Create { account_id, fields } => AWS.create(app, Some(account_id), fields.named()?).await,
        AwsCommand::Update { account, fields } => AWS.update(app, &account, fields.named()?).await,
        AwsCommand::Delete { account, yes } => AWS.delete(app, &account, yes).await,
        AwsCommand::Trust { args, role, principal } => {
            let document =
                args.fetch(app, (&AWS, routes::GET_AWS_ACCOUNT_TRUST), principal.as_deref()).await?;
            match role {
                Some(role) => trust::show_policy(app, &document, &role),
                None => trust::show(app, &document, "The account needs no trust policy."),
            }
        }
        AwsCommand::Test { account, no_wait } => test(app, &account, no_wait).await,
    }
}

/// Shows an uploaded login with its expiry, instead of its keys.
async fn show(app: &App, account: &str) -> anyhow::Result<Outcome> {
    let document = AWS.find(app, account).await?;
    let logins: Value = app.client.call(routes::LIST_AWS_LOGINS, []).send().await?.read()?;
    app.show(&document, |screen, mut one: Value| {
        if let Some(login) =
            rows(&logins, &["items"]).iter().find(|login| login["account_id"] == one["account_id"])
        {
            let at = text(login, "expires_at")
                .parse::<chrono::DateTime<chrono::Utc>>()?
                .format("%Y-%m-%d %H:%M UTC");
            let status = if login["is_expired"] == true { "expired at" } else { "expires no later than" };
            one["login"] = json!(format!("{status} {at}"));
            for secret in AWS.secrets {
                one[*secret] = Value::Null;
            }
        }
        AWS.describe(screen, &one)
    })
}

async fn test(app: &App, account: &str, no_wait: bool) -> anyhow::Result<Outcome> {
    AWS.test(app, (routes::TEST_AWS_ACCOUNT, "testing the AWS credentials"), account, no_wait, |found| {
        let arns = found["assumed_arns"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let first = format!("Test passed: authenticated to AWS as {}.", text(found, "caller_arn"));
        let untested = found["detail"].as_str().map(str::to_owned);
        std::iter::once(first).chain(arns.map(|arn| format!("Assumed {arn}."))).chain(untested).collect()
    })
    .await
}
