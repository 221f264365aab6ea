//! What Terragrunt runs in place of Terraform: this program again, as the child.
//!
//! It sends each call to the supervisor over a Unix socket and does what the reply says. Any process of the child can use
//! that socket, so the supervisor trusts no request.

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use nix::sys::signal::{Signal, kill};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Names the socket; its presence turns the program into the shim.
pub(crate) const SOCKET_VARIABLE: &str = "PLUMBLINE_TERRAGRUNT_SOCKET";

/// Outputs by name, as `terraform output -json` prints them.
pub(super) type Outputs = Map<String, Value>;

/// One call of Terraform.
#[derive(Serialize, Deserialize)]
pub(super) struct Call {
    pub(super) directory: PathBuf,
    pub(super) args: Vec<String>,
    /// Only for `plan`.
    pub(super) environment: BTreeMap<String, String>,
    /// The result of [`Reply::Read`].
    pub(super) read: Option<Read>,
}

/// What an upstream unit's state holds.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Read {
    pub(super) outputs: Outputs,
    pub(super) has_state: bool,
    /// Of a state in the unit's backend.
    pub(super) lineage: Option<String>,
}

/// What the shim does.
#[derive(Serialize, Deserialize)]
pub(super) enum Reply {
    /// Prints this and succeeds.
    Print(String),
    /// Fails. The supervisor reports why.
    Fail,
    /// Becomes the real tool.
    Forward(PathBuf),
    /// Reads the outputs with the real tool, and sends the call again with them.
    Read(PathBuf),
    /// Kills Terragrunt, which would otherwise delete the file that holds `null` inputs.
    Stop,
}

/// Runs as the shim.
pub(crate) fn run(socket: &Path) -> ExitCode {
    relay(socket).unwrap_or_else(|error| {
        // Nobody is left to tell if this fails too.
        let _ = writeln!(io::stderr(), "plumbline: failed to handle Terragrunt's call of Terraform: {error}");
        ExitCode::FAILURE
    })
}

fn relay(socket: &Path) -> io::Result<ExitCode> {
    let text = |value: std::ffi::OsString| value.to_string_lossy().into_owned();
    let args: Vec<String> = std::env::args_os().skip(1).map(text).collect();
    let is_plan = args.first().is_some_and(|command| command == "plan");
    let environment =
        std::env::vars_os().filter(|_| is_plan).map(|(name, value)| (text(name), text(value))).collect();
    let mut call = Call { directory: std::env::current_dir()?, args, environment, read: None };
    loop {
        match send(socket, &call)? {
            Reply::Print(text) => return writeln!(io::stdout(), "{text}").map(|()| ExitCode::SUCCESS),
            Reply::Fail => return Ok(ExitCode::FAILURE),
            Reply::Forward(tool) => return Err(Command::new(tool).args(&call.args).exec()),
            Reply::Read(tool) => call.read = Some(read(&tool)?),
            Reply::Stop => {
                kill(nix::unistd::getppid(), Signal::SIGKILL)?;
                return Ok(ExitCode::FAILURE);
            }
        }
    }
}

fn send(socket: &Path, call: &Call) -> io::Result<Reply> {
    let mut stream = UnixStream::connect(socket)?;
    stream.write_all(&serde_json::to_vec(call)?)?;
    stream.shutdown(Shutdown::Write)?;
    Ok(serde_json::from_reader(io::BufReader::new(stream))?)
}

/// Pulls the state, which unlike `output` also tells whose it is.
fn read(tool: &Path) -> io::Result<Read> {
    #[derive(Default, Deserialize)]
    struct Pulled {
        serial: u64,
        lineage: String,
        outputs: Outputs,
    }
    let pulled = Command::new(tool).args(["state", "pull"]).stderr(Stdio::inherit()).output()?;
    if !pulled.status.success() {
        return Err(io::Error::other("`state pull` failed"));
    }
    // Without a state, the tool prints nothing or an empty state that was never written.
    let Pulled { serial, lineage, outputs } = match pulled.stdout.trim_ascii() {
        [] => Pulled::default(),
        json => {
            serde_json::from_slice(json).map_err(|_| io::Error::other("`state pull` printed no state"))?
        }
    };
    let has_state = serial > 0 || !outputs.is_empty();
    Ok(Read { outputs, has_state, lineage: has_state.then_some(lineage) })
}
