//! moto, which stands in for AWS.

use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};

const TIMEOUT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(10);

/// The process, which is killed when dropped, and its URL.
pub(crate) async fn start() -> anyhow::Result<(Child, String)> {
    let program = std::env::var_os("PLUMBLINE_TEST_MOTO");
    let mut command = Command::new(program.context("PLUMBLINE_TEST_MOTO is not set; `make bench` sets it")?);
    let address = TcpListener::bind("127.0.0.1:0").await?.local_addr()?;
    command.args(["-H", "127.0.0.1", "-p", &address.port().to_string()]);
    let mut moto = command.stdout(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true).spawn()?;
    let began = Instant::now();
    while TcpStream::connect(address).await.is_err() {
        ensure!(moto.try_wait()?.is_none() && began.elapsed() < TIMEOUT, "moto did not start");
        tokio::time::sleep(POLL).await;
    }
    Ok((moto, format!("http://{address}")))
}
