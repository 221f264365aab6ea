//! The executor as Helm's post-renderer, which pins the sizes of volumes. Helm 3 takes a program, and Helm 4 a plugin.

use std::ffi::OsStr;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use plumbline_formats::releases::Manifest;
use plumbline_formats::releases::storage::Pin;
use serde_json::json;

use super::client::Client;
use crate::error::StepError;
use crate::session::Session;
use crate::tools;

/// The first argument of the executor in this mode, and the name of the plugin.
pub(crate) const MODE: &str = "pin-storage";

/// Copies a manifest from standard input to standard output. `settings` is JSON: the namespace and the pins.
pub(crate) fn run(settings: &OsStr) -> ExitCode {
    let render = || -> io::Result<()> {
        let (namespace, pins): (String, Vec<Pin>) = serde_json::from_slice(settings.as_encoded_bytes())?;
        let text = io::read_to_string(io::stdin())?;
        let text = Manifest::rewrite(&text, &namespace, |object| Pin::apply(&pins, object));
        io::stdout().write_all(text.map_err(io::Error::other)?.as_bytes())
    };
    let Err(error) = render() else { return ExitCode::SUCCESS };
    let _ = writeln!(io::stderr(), "failed to set the sizes of volumes: {error}");
    ExitCode::FAILURE
}

/// The options of `helm upgrade` that apply the pins.
pub(super) fn options(client: &Client<'_>, namespace: &str, pins: &[Pin]) -> Result<Vec<String>, StepError> {
    if pins.is_empty() {
        return Ok(Vec::new());
    }
    let failed = || StepError::machine("failed to set up Helm's post-renderer");
    let program = tools::usable(client.session, std::env::current_exe().map_err(failed())?)?;
    let mut renderer = program.display().to_string();
    if client.options.applies_server_side() {
        install_plugin(client.session, &renderer).map_err(failed())?;
        renderer = MODE.into();
    }
    Ok(vec![
        format!("--post-renderer={renderer}"),
        format!("--post-renderer-args={MODE}"),
        format!("--post-renderer-args={}", json!([namespace, pins])),
    ])
}

/// The value of `HELM_PLUGINS`, once the directory exists.
pub(super) fn plugins(session: &Session) -> PathBuf {
    session.layout.given.join("helm-plugins")
}

fn install_plugin(session: &Session, program: &str) -> io::Result<()> {
    let plugin = json!({
        "apiVersion": "v1", "type": "postrenderer/v1", "name": MODE, "version": "1.0.0",
        "runtime": "subprocess", "runtimeConfig": { "platformCommand": [{ "command": program }] },
    });
    let directory = plugins(session).join(MODE);
    let file = directory.join("plugin.yaml");
    std::fs::create_dir_all(&directory)?;
    std::fs::write(&file, plugin.to_string())?;
    [plugins(session), directory, file].iter().try_for_each(|path| session.isolation.share(path))
}
