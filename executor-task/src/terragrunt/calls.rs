//! The supervisor's side of the shim: replies to Terragrunt's calls of Terraform, and keeps those of the unit itself.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::{Path, PathBuf};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};

use super::shim::{Call, Reply};
use super::upstreams::Upstreams;
use super::{CACHE, UNIT_FILE};
use crate::error::StepError;
use crate::links;
use crate::session::Session;
use crate::terraform::Terraform;

const CALL_BYTES_MAX: u64 = 64 << 20;

/// What replies to the calls.
pub(super) enum Responder<'a> {
    /// The tool in the directory of the unit that is prepared, and that unit's upstreams.
    Unit(&'a Terraform<'a>, &'a mut Upstreams),
    /// For commands that read no state. They request Terraform's version without using it.
    VersionOnly,
}

/// The calls of one run of Terragrunt.
#[derive(Default)]
pub(super) struct Calls {
    /// The arguments of `init`, after the command.
    pub(super) init: Vec<String>,
    pub(super) plan: Option<Planned>,
    /// The first call that was refused.
    pub(super) refusal: Option<StepError>,
}

/// How Terragrunt would have planned.
pub(super) struct Planned {
    /// A real path in the unit.
    pub(super) directory: PathBuf,
    /// After the command.
    pub(super) args: Vec<String>,
    pub(super) environment: BTreeMap<String, String>,
}

impl Calls {
    /// Replies until the future is dropped.
    pub(super) async fn serve(
        &mut self,
        listener: UnixListener,
        session: &Session,
        mut responder: Responder<'_>,
    ) -> Infallible {
        while let Ok((mut stream, _)) = listener.accept().await {
            let Some(call) = receive(&mut stream).await else { continue };
            let reply = self.reply(call, session, &mut responder).await.unwrap_or_else(|error| {
                self.refusal.get_or_insert(error);
                Reply::Fail
            });
            // A shim without a reply fails, and Terragrunt with it.
            let _ = stream.write_all(&serde_json::to_vec(&reply).unwrap_or_default()).await;
        }
        drop(listener);
        std::future::pending().await
    }

    async fn reply(
        &mut self,
        call: Call,
        session: &Session,
        responder: &mut Responder<'_>,
    ) -> Result<Reply, StepError> {
        let Some((command, args)) = call.args.split_first() else { return Ok(Reply::Fail) };
        let is_version = matches!(command.as_str(), "-version" | "--version");
        let (terraform, upstreams) = match responder {
            Responder::Unit(terraform, upstreams) => (terraform, upstreams),
            Responder::VersionOnly if is_version => return Ok(Reply::Print("Terraform v1.0.0".into())),
            Responder::VersionOnly => {
                return Err(StepError::Permanent(format!(
                    "the outputs of {} are not available while Terragrunt generates a stack or evaluates a backend; read \
                     them with a dependency block in the unit",
                    links::shown(unit_of(&call.directory), &session.layout.repo)
                )));
            }
        };
        if is_version {
            let product = if terraform.tool_name() == "tofu" { "OpenTofu" } else { "Terraform" };
            return Ok(Reply::Print(format!("{product} v{}", terraform.version())));
        }
        let root = &session.layout.repo;
        let directory = call.directory.canonicalize().ok().filter(|directory| directory.starts_with(root));
        let Some(directory) = directory.filter(|directory| unit_of(directory).join(UNIT_FILE).is_file())
        else {
            return Err(StepError::Permanent(format!(
                "Terragrunt ran Terraform in {}, which belongs to no unit of the repository; remove download_dir from \
                 the unit and its dependencies",
                links::shown(&call.directory, root)
            )));
        };
        let unit = unit_of(&directory);
        if unit != terraform.directory() {
            return upstreams.reply(session, unit, call, terraform.program()).await;
        }
        Ok(match command.as_str() {
            "init" => {
                self.init = args.to_vec();
                Reply::Print(String::new())
            }
            "plan" => {
                self.plan = Some(Planned { directory, args: args.to_vec(), environment: call.environment });
                Reply::Stop
            }
            // Hooks call commands such as `fmt`.
            _ => Reply::Forward(terraform.program().to_owned()),
        })
    }
}

async fn receive(stream: &mut UnixStream) -> Option<Call> {
    let mut bytes = Vec::new();
    stream.take(CALL_BYTES_MAX).read_to_end(&mut bytes).await.ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// The unit for which Terragrunt works in a directory: the owner of the outermost cache, or else the directory itself.
fn unit_of(directory: &Path) -> &Path {
    let cache = directory.ancestors().filter(|above| above.ends_with(CACHE)).last();
    cache.and_then(Path::parent).unwrap_or(directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_belongs_to_the_unit_above_its_cache() {
        for directory in
            ["/r/vpc", "/r/vpc/.terragrunt-cache/123", "/r/vpc/.terragrunt-cache/a/b/.terragrunt-cache/c"]
        {
            assert_eq!(unit_of(Path::new(directory)), Path::new("/r/vpc"));
        }
    }
}
