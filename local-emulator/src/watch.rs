//! The functions under `cargo lambda watch`, which starts each with `cargo run` and restarts it after an edit.
//!
//! cargo-lambda gives all functions one environment. A Cargo runner adds each function's own database role and keys.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use async_trait::async_trait;
use bytes::Bytes;
use nix::sys::signal::Signal;
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use crate::home::write_private;
use crate::lambda_host::{Invoke, InvokeError};
use crate::{ports, processes};

/// How long a request waits for a function, which may have to be compiled first.
pub(crate) const BUILD_TIMEOUT: Duration = Duration::from_secs(1800);

const RUNNER: &str = "#!/bin/sh\nset -a\n. \"${0%/*}/${1##*/}.env\"\nexec \"$@\"\n";
const STOP_PATIENCE: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(50);

/// A running `cargo lambda watch`.
pub(crate) struct Watch {
    process: Child,
    directory: PathBuf,
    port: u16,
    http: reqwest::Client,
}

impl Watch {
    /// Starts it for the checkout in the current directory, with its files in `directory`.
    pub(crate) async fn start(directory: &Path) -> anyhow::Result<Self> {
        let runner = directory.join("runner");
        write_private(&runner, RUNNER.as_bytes())?;
        std::fs::set_permissions(&runner, std::fs::Permissions::from_mode(0o700))?;
        let port = ports::listen_on_reusable_port().await?.local_addr()?.port();
        write_private(&directory.join("port"), port.to_string().as_bytes())?;
        let checkout = std::env::current_dir()?;
        let mut command = Command::new("cargo-lambda");
        command
            .current_dir(link_sources(&checkout, directory)?)
            .args([
                "lambda",
                "watch",
                "--wait",
                "--disable-cors",
                "--concurrency=2",
                "--invoke-address=127.0.0.1",
            ])
            .arg(format!("--invoke-port={port}"))
            .arg("--manifest-path")
            .arg(checkout.join("Cargo.toml"))
            .env(
                format!("CARGO_TARGET_{}_UNKNOWN_LINUX_GNU_RUNNER", std::env::consts::ARCH.to_uppercase()),
                runner,
            )
            .stdin(Stdio::null())
            .stdout(std::io::stderr());
        let mut process = processes::spawn(command, Signal::SIGTERM)
            .await
            .context("cannot run cargo-lambda; use `make watch`")?;
        while TcpStream::connect(("127.0.0.1", port)).await.is_err() {
            if let Some(status) = process.try_wait()? {
                bail!("cargo lambda watch ended with {status}");
            }
            tokio::time::sleep(POLL).await;
        }
        tracing::info!("cargo lambda watch listens on 127.0.0.1:{port}");
        let http = reqwest::Client::builder().no_proxy().timeout(BUILD_TIMEOUT).build()?;
        Ok(Self { process, directory: directory.to_owned(), port, http })
    }

    /// A function that gets these variables. It is built and started by its first invocation.
    pub(crate) fn function(
        &self,
        name: &'static str,
        variables: &[(String, String)],
    ) -> anyhow::Result<Watched> {
        let lines =
            variables.iter().map(|(name, value)| format!("{name}='{}'\n", value.replace('\'', r"'\''")));
        write_private(
            &self.directory.join(format!("plumbline-{name}.env")),
            lines.collect::<String>().as_bytes(),
        )?;
        let url = format!("http://127.0.0.1:{}/2015-03-31/functions/plumbline-{name}/invocations", self.port);
        Ok(Watched { name, url, http: self.http.clone() })
    }

    pub(crate) async fn stop(mut self) {
        if let Err(error) = processes::stop(&mut self.process, &[(Signal::SIGINT, STOP_PATIENCE)]).await {
            tracing::warn!(%error, "cargo lambda watch did not stop cleanly");
        }
    }
}

/// A directory with links to the functions' sources. Each function instance watches the whole working directory, ignored
/// files included, and a checkout with its caches would silently exceed the limit of inotify watches.
fn link_sources(checkout: &Path, directory: &Path) -> anyhow::Result<PathBuf> {
    let sources = directory.join("sources");
    std::fs::create_dir_all(&sources)?;
    // Cargo finds its configuration by the working directory.
    for name in [".cargo", "core", "functions"] {
        ensure!(checkout.join(name).is_dir(), "--watch must run in the root of a Plumbline checkout");
        let _ = std::fs::remove_file(sources.join(name));
        std::os::unix::fs::symlink(checkout.join(name), sources.join(name))?;
    }
    Ok(sources)
}

/// One function of a [`Watch`].
pub(crate) struct Watched {
    name: &'static str,
    url: String,
    http: reqwest::Client,
}

#[async_trait]
impl Invoke for Watched {
    async fn invoke(&self, event: Vec<u8>) -> Result<Bytes, InvokeError> {
        let failed = |reason: String| InvokeError::Failed { function: self.name, reason };
        let response = self.http.post(&self.url).body(event).send().await;
        let response = response.map_err(|error| failed(error.to_string()))?;
        let is_success =
            response.status().is_success() && !response.headers().contains_key("x-amz-function-error");
        let body = response.bytes().await.map_err(|error| failed(error.to_string()))?;
        if is_success { Ok(body) } else { Err(failed(String::from_utf8_lossy(&body).into_owned())) }
    }
}
