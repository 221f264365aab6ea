//! Calls `helm` and `kubectl`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use plumbline_formats::protocol::ClusterAccess;
use plumbline_formats::releases::{
    Helm, History, IgnoredField, Manifest, ReleaseName, ReleaseSettings, Revision, without_secret_data,
};
use serde::de::DeserializeOwned;
use tracing::Instrument as _;

use super::package::Package;
use super::repositories::Repositories;
use super::secrets::Guarded;
use crate::child::{Beginning, Ended, Kept, Output, Program};
use crate::cluster_tokens;
use crate::configuration::Configuration;
use crate::diagnostics::{self, Directories};
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::logs::Log;
use crate::session::{Session, StopSignal};
use crate::tools::{self, Tool};

/// The most that is read of one answer.
const ANSWER_BYTES_MAX: usize = 64 << 20;
/// The most that is read of standard error.
const ERRORS_BYTES_MAX: usize = 8 << 20;

const UNSENT_LOG_BYTES_MAX: u64 = 64 << 10;

/// How repositories say that they let nobody in, or not with this login.
const NOT_LET_IN: [&str; 5] =
    ["401 Unauthorized", "403 Forbidden", "status code 401", "status code 403", "basic credential not found"];

/// Calls after whose failure a run can continue.
const TOLERATED: [&str; 2] = ["helm lint", "helm rollback"];

/// What a call may reach.
#[derive(Clone, Copy)]
pub(super) enum Reach<'a> {
    /// Files.
    Files,
    /// Charts of others, with the logins for their repositories.
    Charts(&'a Repositories),
    /// The cluster, with the credentials for it.
    Cluster,
    /// The cluster, through the relay at this URL.
    Relay(&'a str),
}

/// The programs that this run uses.
pub(super) struct Client<'a> {
    /// The attempt.
    pub(super) session: &'a Session,
    /// Knows the options of this `helm`.
    pub(super) options: Helm,
    helm: Tool,
    kubectl: PathBuf,
    /// Masked in the output of `helm` and `kubectl` only. Short values such as a user name also occur in plans.
    masked_in_output: Secrets,
    /// For calls whose output users do not need.
    pub(super) unsent: Log,
    /// Set when the chart is packaged, so that errors can name the repository's files.
    pub(super) settings: OnceLock<ReleaseSettings>,
    /// The `ignore_drift` entries of the workspace.
    pub(super) ignored_fields: Vec<IgnoredField>,
}

/// The output of a finished call. None of it is in the log yet.
pub(super) struct Captured {
    name: String,
    ended: Ended,
    kept: Kept,
}

impl Captured {
    /// Whether the call failed or printed a warning.
    pub(super) fn has_diagnostics(&self) -> bool {
        self.ended.code != Some(0) || !self.kept.stderr.bytes.is_empty()
    }

    pub(super) fn stdout(&self) -> &Beginning {
        &self.kept.stdout
    }
}

impl<'a> Client<'a> {
    /// Finds the programs.
    pub(super) async fn choose(
        session: &'a Session,
        log: &Log,
        repository: Option<&Configuration>,
    ) -> Result<Self, StepError> {
        let Some(cluster) = &session.bundle.cluster else {
            return Err(StepError::Permanent("the workspace has no cluster; link a cluster to it".into()));
        };
        require_plugin(session, cluster)?;
        let wish = tools::helm_wish(&session.bundle.tool, repository)?;
        let helm = tools::provide(session, log, &wish).await?;
        let options = Helm::of(&helm.version).map_err(|error| StepError::Permanent(error.to_string()))?;
        let kubectl = tools::find(session, "kubectl")?
            .ok_or_else(|| StepError::Permanent("kubectl is not installed in this executor".into()))?;
        log.line(&format!("Using helm {}", helm.version));
        let path = session.layout.ours.join("unsent.log");
        let unsent = Log::kept(&path, UNSENT_LOG_BYTES_MAX, Arc::clone(&session.secrets))?;
        let (masked_in_output, settings) = (Secrets::new([]), OnceLock::new());
        Ok(Self {
            session,
            options,
            helm,
            kubectl,
            masked_in_output,
            unsent,
            settings,
            ignored_fields: ignored_fields(repository),
        })
    }

    /// The exact version of `helm`.
    pub(super) fn version(&self) -> String {
        self.helm.version.to_string()
    }

    /// For the commands that handle the values or the objects of a release.
    pub(super) fn guarded(
        &'a self,
        release: &'a ReleaseName,
        package: Option<&'a Package<'a>>,
    ) -> Guarded<'a> {
        Guarded { client: self, release, package }
    }

    /// From now on, masks the long values of these Secrets everywhere, and all of them in the output of calls.
    pub(super) fn mask_secrets_of(&self, manifest: &Manifest) {
        self.session.secrets.add(manifest.secret_values().iter().map(String::as_str));
        self.mask_in_output(&manifest.secret_texts());
    }

    /// From now on, masks these values in the output of calls.
    pub(super) fn mask_in_output(&self, values: &[String]) {
        self.masked_in_output.add(values.iter().map(String::as_str));
    }

    /// Captured output as users may see it.
    pub(super) fn masked(&self, output: &Beginning) -> String {
        let text = String::from_utf8_lossy(&output.bytes);
        // A value that was cut in half would not be recognized.
        let text = if output.is_cut { text.rsplit_once('\n').map_or("", |(whole, _)| whole) } else { &text };
        self.masked_text(text)
    }

    /// A message of Helm or the API server as users may see it.
    pub(super) fn masked_text(&self, text: &str) -> String {
        let text = self.session.secrets.redact(without_secret_data(text).as_bytes());
        String::from_utf8_lossy(&self.masked_in_output.redact(&text)).into_owned()
    }

    /// A call of `helm` that fetches or packages a chart. Its output goes to the log as it arrives, so a call that
    /// reads values belongs in [`Self::guarded`].
    pub(super) async fn helm(&self, log: &Log, args: Vec<String>, reach: Reach<'_>) -> Result<(), StepError> {
        let name = format!("helm {}", args[0]);
        let ended = self.run(&self.helm.path, log, Output::Log, args, reach, &self.session.stop).await?;
        let is_kept_out = NOT_LET_IN.iter().any(|words| ended.last_words.contains(words));
        if matches!(reach, Reach::Charts(_)) && ended.code != Some(0) && is_kept_out {
            ended.check_stopped(false)?;
            let why = "denied access; add a Git credential of kind token for its host";
            return Err(StepError::Permanent(format!("a chart repository {why}")));
        }
        let errors = self.masked_text(ended.last_lines());
        self.check(log, &name, ended, &errors)
    }

    /// What `helm` answers.
    pub(super) async fn ask(
        &self,
        log: &Log,
        args: Vec<String>,
        reach: Reach<'_>,
    ) -> Result<Vec<u8>, StepError> {
        self.conclude(log, self.capture_helm(log, args, reach).await?)
    }

    /// What `helm` answers, without logging its errors.
    pub(super) async fn ask_quietly(
        &self,
        args: Vec<String>,
        reach: Reach<'_>,
    ) -> Result<Vec<u8>, StepError> {
        self.ask(&self.unsent, args, reach).await
    }

    /// Serves the cluster's API on a Unix socket until `stop`.
    pub(super) async fn proxy(&self, socket: &Path, stop: &StopSignal) -> Result<Captured, StepError> {
        let mut args = vec!["proxy".into(), format!("--unix-socket={}", socket.display())];
        let kubeconfig = self.session.bundle.cluster.as_ref().map(kubeconfig).unwrap_or_default();
        let server = kubeconfig["clusters"][0]["cluster"]["server"].as_str().unwrap_or_default();
        // Such as Rancher's `/k8s/clusters/ID`. The option needs kubectl 1.23.
        if url::Url::parse(server).is_ok_and(|server| server.path() != "/") {
            args.push("--append-server-path".into());
        }
        self.capture(("kubectl", &self.kubectl), &self.unsent, args, Reach::Cluster, stop).await
    }

    /// Every revision of a release; none if it is not there.
    pub(super) async fn history(&self, log: &Log, release: &ReleaseName) -> Result<History, StepError> {
        let found = self.ask(log, self.options.list(release), Reach::Cluster).await?;
        let found: Vec<serde::de::IgnoredAny> = json("helm list", &found)?;
        if found.is_empty() {
            return Ok(History::default());
        }
        let revisions = self.ask(log, self.options.history(release), Reach::Cluster).await?;
        History::parse(&revisions).map_err(|error| StepError::Permanent(error.to_string()))
    }

    /// What a revision gave the cluster, and its hooks.
    pub(super) async fn given(
        &self,
        log: &Log,
        release: &ReleaseName,
        revision: &Revision,
    ) -> Result<[Manifest; 2], StepError> {
        let number = revision.revision;
        let (manifest, hooks) = tokio::join!(
            self.ask(log, self.options.manifest(release, number), Reach::Cluster),
            self.ask(log, self.options.hooks(release, number), Reach::Cluster),
        );
        Ok([parse(&manifest?, release)?, parse(&hooks?, release)?])
    }

    /// The manifest of [`History::base`]. Its Secrets are masked from now on.
    pub(super) async fn installed(
        &self,
        log: &Log,
        release: &ReleaseName,
        history: &History,
    ) -> Result<Option<Manifest>, StepError> {
        let Some(base) = history.base() else { return Ok(None) };
        let text = self.ask(log, self.options.manifest(release, base.revision), Reach::Cluster).await?;
        let manifest = parse(&text, release)?;
        self.mask_secrets_of(&manifest);
        Ok(Some(manifest))
    }

    /// Runs `helm` and holds its output back.
    pub(super) async fn capture_helm(
        &self,
        log: &Log,
        args: Vec<String>,
        reach: Reach<'_>,
    ) -> Result<Captured, StepError> {
        self.capture(("helm", &self.helm.path), log, args, reach, &self.session.stop).await
    }

    /// Logs the standard error of a call, and returns its standard output if it succeeded.
    pub(super) fn conclude(&self, log: &Log, captured: Captured) -> Result<Vec<u8>, StepError> {
        let Captured { name, ended, kept } = captured;
        let errors = self.masked(&kept.stderr);
        log.write(errors.as_bytes());
        if kept.stdout.is_cut {
            return Err(StepError::Permanent(format!("the output of {name} exceeds 64 MiB")));
        }
        self.check(log, &name, ended, &errors).map(|()| kept.stdout.bytes)
    }

    /// Reports the notices of a call. Only exit code 0 is success. `errors` must be masked already.
    fn check(&self, log: &Log, name: &str, mut ended: Ended, errors: &str) -> Result<(), StepError> {
        ended.check_stopped(ended.code == Some(0))?;
        let directories = Directories::of(self.session);
        let sources = diagnostics::helm::Sources { directories, settings: self.settings.get() };
        if matches!(name, "helm upgrade" | "helm template") {
            diagnostics::helm::warnings(&sources, errors).for_each(|notice| log.notice(notice));
        }
        if ended.code == Some(0) {
            return Ok(());
        }
        let notice = diagnostics::helm::error(&sources, name, &mut ended, errors);
        let mut message = format!("{name} {}", ended.describe());
        if self.session.bundle.steps.is_empty() {
            // The task of an instance has neither notices nor a log.
            let words = notice.detail.iter().flat_map(|detail| detail.split_whitespace());
            message.extend(words.enumerate().flat_map(|(at, word)| [if at == 0 { "; " } else { " " }, word]));
        } else if !TOLERATED.contains(&name) {
            log.notice(notice);
        }
        Err(StepError::Permanent(message))
    }

    async fn capture(
        &self,
        (tool, program): (&str, &Path),
        log: &Log,
        args: Vec<String>,
        reach: Reach<'_>,
        stop: &StopSignal,
    ) -> Result<Captured, StepError> {
        let name = format!("{tool} {}", args[0]);
        let mut kept =
            Kept { stdout: Beginning::of(ANSWER_BYTES_MAX), stderr: Beginning::of(ERRORS_BYTES_MAX) };
        let ended = Box::pin(self.run(program, log, Output::Kept(&mut kept), args, reach, stop)).await?;
        Ok(Captured { name, ended, kept })
    }

    async fn run(
        &self,
        program: &Path,
        log: &Log,
        output: Output<'_>,
        args: Vec<String>,
        reach: Reach<'_>,
        stop: &StopSignal,
    ) -> Result<Ended, StepError> {
        let session = self.session;
        let mut environment: Vec<(OsString, OsString)> = Vec::new();
        let cloud = match reach {
            Reach::Files => None,
            Reach::Charts(repositories) => {
                environment.extend(repositories.environment());
                None
            }
            Reach::Relay(url) => {
                environment.push(("HELM_KUBEAPISERVER".into(), url.into()));
                None
            }
            Reach::Cluster => Some(session.cloud.open(session).await?),
        };
        if let Some(cloud) = &cloud {
            environment.extend(session.credentials());
            environment.extend(cloud.environment());
        }
        let plugins = super::post_renderer::plugins(session);
        environment.extend(plugins.exists().then(|| ("HELM_PLUGINS".into(), plugins.into())));
        // Ours last: a bundle cannot move HOME.
        environment.extend(session.plain_environment());
        let tool = program.file_name().unwrap_or_default().display();
        let span = tracing::info_span!("call", otel.name = format_args!("{tool} {}", args[0]));
        let program = Program {
            path: program.to_owned(),
            args: args.into_iter().map(OsString::from).collect(),
            directory: session.layout.home.clone(),
            environment,
            isolation: session.isolation,
            has_network: !matches!(reach, Reach::Files),
        };
        program.run(log, output, stop).instrument(span).await
    }
}

/// An invalid `helm` block fails the plan before this is used.
pub(super) fn ignored_fields(repository: Option<&Configuration>) -> Vec<IgnoredField> {
    let block = repository.and_then(|found| found.helm.as_ref()?.as_ref().ok());
    block.map(|block| block.ignored_fields().to_vec()).unwrap_or_default()
}

fn kubeconfig(cluster: &ClusterAccess) -> serde_json::Value {
    serde_json::from_str(&cluster.kubeconfig).unwrap_or_default()
}

/// Fails if the kubeconfig needs an exec plugin that is missing. Only an executor knows which plugins its image has.
fn require_plugin(session: &Session, cluster: &ClusterAccess) -> Result<(), StepError> {
    match kubeconfig(cluster)["users"][0]["user"]["exec"]["command"].as_str() {
        Some(plugin) if !session.cloud.has_cluster_tokens() && !tools::is_on_path(plugin) => {
            let link = match cluster_tokens::account_for(plugin) {
                Some(account) => {
                    format!("link {account} to the workspace (not possible for catalog instances)")
                }
                None => "for EKS, link an AWS account to the cluster".into(),
            };
            Err(StepError::Permanent(format!(
                "the cluster's kubeconfig needs the exec plugin {plugin}, which is not on this executor's PATH; {link}, \
                 register the cluster with a token or a client certificate, or add the plugin to the executor image"
            )))
        }
        _ => Ok(()),
    }
}

/// Reads what a program said in JSON.
pub(super) fn json<T: DeserializeOwned>(name: &str, answer: &[u8]) -> Result<T, StepError> {
    serde_json::from_slice(answer)
        .map_err(|error| StepError::Permanent(format!("failed to parse the output of {name}: {error}")))
}

/// Reads rendered objects.
pub(super) fn parse(text: &[u8], release: &ReleaseName) -> Result<Manifest, StepError> {
    Manifest::parse(text, &release.namespace).map_err(|error| StepError::Permanent(error.to_string()))
}
