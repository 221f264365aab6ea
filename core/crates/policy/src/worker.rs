//! The process that evaluates. It puts itself under limits before it looks at anything of a tenant, and the kernel
//! enforces them. Whatever is wrong with a policy may end it.

use std::io::{self, Write};
use std::path::PathBuf;
use std::thread;

use nix::sys::resource::{Resource, UsageWho, getrlimit, getrusage, setrlimit};
use nix::sys::signal::Signal;
use regorus::Value as Rego;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Limits, Policy, evaluation, inspection};

/// The first argument of a worker.
pub(crate) const MODE: &str = "policy-worker";
/// What the interpreter may nest. Enough for a thousand calls in each other, also in a debug build.
const STACK_BYTES: usize = 64 << 20;
/// All that a worker may say.
const OUTPUT_BYTES_MAX: u64 = 16 << 20;

/// What a worker reads from its standard input.
#[derive(Serialize, Deserialize)]
pub(crate) struct Order {
    pub(crate) work: Work,
    pub(crate) input: Option<PathBuf>,
    pub(crate) facts: Value,
    pub(crate) policies: Vec<Policy>,
    /// Where to begin: an earlier worker has done those before it.
    pub(crate) first: usize,
    pub(crate) limits: Limits,
}

/// What is done with each policy.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Work {
    Evaluate,
    Verify,
    Check,
}

/// What a worker writes to its standard output, a line each.
#[derive(Serialize, Deserialize)]
pub(crate) enum Line<T> {
    /// Nothing can be done, because of this.
    Refused(String),
    /// The next policy was begun.
    Began,
    /// And this is what became of it.
    Ended(Result<T, String>),
}

/// To be called first in `main`. A process that was started as a worker does its work and ends here; others go on.
pub fn worker_main_if_asked() {
    if std::env::args_os().nth(1).is_some_and(|first| first == MODE) {
        let code = match main() {
            Ok(()) => 0,
            Err(error) => {
                // Nobody reads it if this fails, too.
                let _ = say(&Line::<()>::Refused(error.to_string()));
                1
            }
        };
        std::process::exit(code);
    }
}

fn main() -> io::Result<()> {
    // A worker without a caller is of no use.
    nix::sys::prctl::set_pdeathsig(Signal::SIGKILL)?;
    nix::sys::prctl::set_no_new_privs()?;
    let order: Order = serde_json::from_reader(io::stdin().lock())?;
    nix::unistd::alarm::set(order.limits.seconds);
    limit(Resource::RLIMIT_CORE, 0)?;
    limit(Resource::RLIMIT_FSIZE, OUTPUT_BYTES_MAX)?;
    limit(Resource::RLIMIT_AS, order.limits.memory_bytes)?;
    let input = order.input.as_ref().map(std::fs::read).transpose()?;
    // From here on it can open nothing: no file, no connection.
    limit(Resource::RLIMIT_NOFILE, 0)?;
    let work = thread::Builder::new().stack_size(STACK_BYTES).spawn(move || work(&order, input))?;
    work.join().unwrap_or_else(|_| std::process::exit(101))
}

fn work(order: &Order, input: Option<Vec<u8>>) -> io::Result<()> {
    allow_seconds(order.limits.policy_seconds)?;
    // Once for all policies: this takes longer than most of them.
    let input = match input.map(|json| read_input(&json, &order.facts)).transpose() {
        Ok(input) => input.unwrap_or(Rego::Undefined),
        Err(reason) => return say(&Line::<()>::Refused(reason)),
    };
    for policy in order.policies.iter().skip(order.first) {
        say(&Line::<()>::Began)?;
        allow_seconds(order.limits.policy_seconds)?;
        match order.work {
            Work::Evaluate => say(&Line::Ended(evaluation::evaluate(policy, &input)))?,
            Work::Verify => say(&Line::Ended(evaluation::verify(policy)))?,
            Work::Check => say(&Line::Ended(inspection::check(policy)))?,
        }
    }
    Ok(())
}

/// The object that policies see as `input`.
pub(crate) fn read_input(json: &[u8], facts: &Value) -> Result<Rego, String> {
    let text = std::str::from_utf8(json).map_err(|error| format!("the input is not JSON: {error}"))?;
    let mut input = Rego::from_json_str(text).map_err(|error| format!("the input is not JSON: {error}"))?;
    let object = input.as_object_mut().map_err(|_| "the input is not a JSON object".to_owned())?;
    object.insert("plumbline".into(), facts.clone().into());
    Ok(input)
}

fn say<T: Serialize>(line: &Line<T>) -> io::Result<()> {
    let mut line = serde_json::to_vec(line)?;
    line.push(b'\n');
    let mut out = io::stdout().lock();
    out.write_all(&line)?;
    out.flush()
}

/// Lowers a limit; a lower one of whoever started us stays.
fn limit(resource: Resource, value: u64) -> io::Result<()> {
    let (_, hard) = getrlimit(resource)?;
    let value = value.min(hard);
    Ok(setrlimit(resource, value, value)?)
}

/// From now on this process may compute so long before the kernel ends it.
fn allow_seconds(seconds: u32) -> io::Result<()> {
    let usage = getrusage(UsageWho::RUSAGE_SELF)?;
    let used = usage.user_time().tv_sec() + usage.system_time().tv_sec();
    let (_, hard) = getrlimit(Resource::RLIMIT_CPU)?;
    let soft = used.cast_unsigned() + u64::from(seconds) + 1;
    Ok(setrlimit(Resource::RLIMIT_CPU, soft.min(hard), hard)?)
}
