//! Third-party servers that run as a child process of a test.

use std::future::ready;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crate::polling::{ensure, poll};
use crate::ports::reserved_port;

const MOTO_ARGUMENTS: &str = "-H 127.0.0.1 -p {port}";

/// Killed when dropped.
pub struct ServerProcess(Child);

impl Drop for ServerProcess {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl ServerProcess {
    /// Starts the program that the environment variable names and returns it with its URL. `{port}` in the arguments is
    /// replaced. `None`, with a skip notice, if the variable is not set.
    pub async fn start(variable: &str, arguments: &str) -> Option<(Self, String)> {
        Self::start_with(variable, arguments, &[]).await
    }

    async fn start_with(variable: &str, arguments: &str, paths: &[(&str, &Path)]) -> Option<(Self, String)> {
        let Ok(program) = std::env::var(variable) else {
            eprintln!("SKIP: {variable} is not set");
            return None;
        };
        let port = reserved_port();
        let arguments = arguments.replace("{port}", &port.to_string());
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).envs(paths.iter().copied());
        Some(Self::spawn(command, port).await)
    }

    /// Runs the command, waits until it listens on the port, and returns it with its URL.
    pub async fn spawn(mut command: Command, port: u16) -> (Self, String) {
        let program = command.get_program().to_string_lossy().into_owned();
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let mut server = Self(child.unwrap_or_else(|error| panic!("{program}: {error}")));
        poll(Duration::from_secs(120), Duration::from_millis(50), || {
            let is_listening = std::net::TcpStream::connect(("127.0.0.1", port)).is_ok();
            let status = server.0.try_wait().unwrap();
            assert!(is_listening || status.is_none(), "{program} exited: {status:?}");
            ready(ensure(is_listening, &format!("{program} did not start")))
        })
        .await;
        (server, format!("http://127.0.0.1:{port}"))
    }

    /// moto, a fake of AWS. Versions before 5.2.5 return numbers where AWS returns strings.
    pub async fn moto() -> Option<(Self, String)> {
        Self::start("PLUMBLINE_TEST_MOTO", MOTO_ARGUMENTS).await
    }

    /// moto, whose request recorder writes to this file once it is started.
    pub async fn recording_moto(file: &Path) -> Option<(Self, String)> {
        Self::start_with("PLUMBLINE_TEST_MOTO", MOTO_ARGUMENTS, &[("MOTO_RECORDER_FILEPATH", file)]).await
    }
}
