//! Signing in: through the browser, with a password, or with an API key.

use std::io::{IsTerminal as _, Write as _};
use std::process::Stdio;
use std::time::Duration;

use anyhow::anyhow;
use clap::Args;

use crate::api::routes;
use crate::api::views::{AuthConfig, Me};
use crate::app::App;
use crate::failure::Usage;
use crate::input::read_stdin_line;
use crate::loopback::{Answer, Loopback};
use crate::outcome::Outcome;
use crate::output::{read_secret_line, read_token_line};

/// As long as the server remembers a sign-in that was begun.
const BROWSER_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// `plumb login`
#[derive(Debug, Args)]
#[command(
    after_help = "Opens a browser if the server uses single sign-on, and otherwise prompts for a password.
--email, --password-stdin and PLUMB_PASSWORD always select password sign-in. The session or API
key is saved in a file that only you can read, and sessions are refreshed automatically.

Examples:
  plumb login --server https://plumbline.example.com
  plumb login --no-browser   # prints a URL to open on this machine
  pass show plumbline | plumb login --email you@example.com --password-stdin
  pass show plumbline-key | plumb login --api-key-stdin"
)]
pub(crate) struct LoginArgs {
    /// Email address for password sign-in (default: prompt for it).
    #[arg(long, env = "PLUMB_EMAIL", value_name = "ADDRESS")]
    email: Option<String>,
    /// Read the password from the first line of stdin.
    #[arg(long)]
    password_stdin: bool,
    /// Read an API key from the first line of stdin and save it instead of starting a session.
    #[arg(long, conflicts_with_all = ["email", "password_stdin", "no_browser"])]
    api_key_stdin: bool,
    /// Print the single sign-on URL instead of opening a browser.
    #[arg(long, conflicts_with_all = ["email", "password_stdin"])]
    no_browser: bool,
}

/// Signs in and keeps the session, or the key.
pub(crate) async fn login(app: &App, args: &LoginArgs) -> anyhow::Result<Outcome> {
    let server = app.server();
    if server.is_readable_on_the_way() {
        app.screen.warn(&format!("{server} does not use HTTPS; your credentials are sent unencrypted"));
    }
    if args.api_key_stdin {
        return with_key(app).await;
    }
    let by_password =
        args.email.is_some() || args.password_stdin || std::env::var_os("PLUMB_PASSWORD").is_some();
    if args.no_browser || (!by_password && has_browser_login(app).await?) {
        in_browser(app, args.no_browser).await?;
    } else {
        with_password(app, args).await?;
    }
    let me = app.client.call(routes::GET_ME, []).send().await?;
    let known: Me = me.read()?;
    app.client.name_session(&known.email)?;
    if std::env::var_os("PLUMB_API_KEY").is_some() {
        app.screen.tell("PLUMB_API_KEY is set: other commands use that key, not this session.");
    }
    app.show(&me, |screen, me: Me| {
        screen.print(&format!("Signed in to {} as {}.", app.server(), me.email))?;
        if me.must_change_password {
            screen.note("You must change your password before you can do anything else: plumb password");
        }
        if me.memberships.len() > 1 {
            screen.note(
                "You belong to several business units; select one with --business-unit or PLUMB_BUSINESS_UNIT.",
            );
        }
        Ok(())
    })
}

async fn with_key(app: &App) -> anyhow::Result<Outcome> {
    app.client.sign_in_with_key(&read_token_line("API key")?).await?;
    app.say(&format!("Saved the API key for {}.", app.server()))
}

async fn with_password(app: &App, args: &LoginArgs) -> anyhow::Result<()> {
    let email = match &args.email {
        Some(email) => email.clone(),
        None => ask_email()?,
    };
    app.client.sign_in(&email, &password(args)?).await
}

async fn has_browser_login(app: &App) -> anyhow::Result<bool> {
    let config: AuthConfig = app.client.anonymous_call(routes::AUTH_CONFIG, []).send().await?.read()?;
    Ok(config.oidc_enabled && config.cli_loopback)
}

async fn in_browser(app: &App, only_print: bool) -> anyhow::Result<()> {
    let loopback = Loopback::listen().await?;
    let address = app.server().url("/api/v1/auth/oidc/login")?;
    let address = url::Url::parse_with_params(address.as_str(), loopback.parameters())?;
    if only_print || !open(address.as_str()) {
        // Asked for, or the only way on: also where hints are not wanted.
        eprintln!("Open this URL in a browser on this machine:\n{address}");
    } else {
        app.screen
            .note(&format!("Complete the sign-in in your browser. If it does not open, go to\n{address}"));
    }
    let answer = tokio::time::timeout(BROWSER_TIMEOUT, loopback.answer()).await;
    match answer.map_err(|_| anyhow!("sign-in timed out after 10 minutes; run `plumb login` again"))?? {
        Answer::Code(code) => app.client.sign_in_with_code(&code, loopback.secret()).await,
        Answer::Refused(slug) => Err(anyhow!("{}", reason(&slug))),
    }
}

/// Whether a browser could be started. `BROWSER` names another one than the system's.
fn open(address: &str) -> bool {
    let system = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    let program = std::env::var("BROWSER").ok().filter(|name| !name.is_empty());
    let mut command = std::process::Command::new(program.as_deref().unwrap_or(system));
    let quiet = command.arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // It may live longer than this process, and its end says nothing.
    quiet.spawn().is_ok()
}

/// What the server's word means to the person.
fn reason(slug: &str) -> &'static str {
    match slug {
        "oidc-off" => "single sign-on is not enabled on this server; use --email",
        "oidc-misconfigured" => "single sign-on is misconfigured; contact your Plumbline administrator",
        "oidc-provider-away" => "the identity provider is unavailable; try again in a moment",
        "oidc-start-again" => "the sign-in expired or was already used; run `plumb login` again",
        "oidc-refused" => "the identity provider's response was rejected; see the audit log for the reason",
        "oidc-denied" => "the identity provider denied access; contact your administrator",
        "oidc-email-unverified" => "the identity provider has not verified your email address",
        "oidc-account-linked" => "the account with your email address is linked to a different identity",
        "oidc-account-disabled" => "your account is disabled",
        "too-many-attempts" => "too many attempts; try again in a minute",
        _ => "sign-in failed; run `plumb login` again",
    }
}

fn ask_email() -> anyhow::Result<String> {
    if !std::io::stdin().is_terminal() {
        return Err(Usage::error(
            "cannot prompt for an email address without a terminal; pass --email ADDRESS",
        ));
    }
    eprint!("Email: ");
    std::io::stderr().flush()?;
    Ok(read_stdin_line()?.trim().into())
}

fn password(args: &LoginArgs) -> anyhow::Result<String> {
    if args.password_stdin {
        return read_secret_line("password");
    }
    if let Ok(password) = std::env::var("PLUMB_PASSWORD") {
        return Ok(password);
    }
    if !std::io::stdin().is_terminal() {
        return Err(Usage::error(
            "cannot prompt for a password without a terminal; pass --password-stdin or set PLUMB_PASSWORD",
        ));
    }
    Ok(rpassword::prompt_password("Password: ")?)
}
