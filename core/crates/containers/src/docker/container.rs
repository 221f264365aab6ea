//! The definition of an executor's container, and what its state means. No I/O.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use chrono::{DateTime, Utc};
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest};
use plumbline_core::platform::profiles;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::attempt::{self, LABEL, STOP_GRACE, STOPPED_RETENTION, TICKET_VARIABLE};
use crate::client::Response;
use crate::settings::Settings;

const BINDS: &str = "PLUMBLINE_DOCKER_BINDS";
const MEMORY_MB: &str = "PLUMBLINE_DOCKER_MEMORY_MB";
const MEMORY_MB_DEFAULT: u32 = 4096;
/// Docker refuses less.
const MEMORY_MB_MIN: u32 = 6;
/// Above the supervisor's limit for a run's processes, so that a run cannot starve the supervisor.
const PIDS_MAX: u32 = 8192;
/// The supervisor gives files to the run's user (CHOWN), reads and removes them (DAC_OVERRIDE, FOWNER), starts processes
/// as that user with an empty bounding set (SETUID, SETGID, SETPCAP) and signals them (KILL).
const CAPABILITIES: [&str; 7] = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETPCAP", "SETUID"];
/// Exists from the start of an apply until its executor ends with all state saved.
pub(super) const SPOOL: &str = "/work/unsaved-state";
/// How long the container of a failed executor stays.
const FAILED_RETENTION: Duration = Duration::from_secs(7 * 24 * 3600);

/// What all executor containers of an installation share. No `Debug`: the environment may hold secrets.
#[derive(Clone)]
pub(super) struct Template {
    pub(super) image: String,
    /// The label that marks the installation's containers in every profile: the name of its default network.
    pub(super) owner: String,
    network: String,
    binds: Vec<String>,
    memory_mb: u32,
    environment: BTreeMap<String, String>,
}

/// The settings that an executor profile replaces.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Profile {
    image: Option<String>,
    network: Option<String>,
    memory_mb: Option<u32>,
}

impl Template {
    pub(super) fn read(settings: &Settings) -> anyhow::Result<Self> {
        let listed = settings.find(BINDS).unwrap_or_default().split(',');
        let binds: Vec<String> =
            listed.map(str::trim).filter(|bind| !bind.is_empty()).map(str::to_owned).collect();
        for bind in &binds {
            // Through a writable mount, one run could change what the runs of other business units read.
            let parts: Vec<&str> = bind.split(':').collect();
            let is_valid =
                matches!(parts[..], [source, target, "ro"] if !source.is_empty() && target.starts_with('/'));
            ensure!(is_valid, "{BINDS} has {bind:?}; each entry must be volume-or-path:/target:ro");
        }
        let memory_mb = match settings.find(MEMORY_MB) {
            None => MEMORY_MB_DEFAULT,
            Some(text) => text
                .parse::<u32>()
                .ok()
                .filter(|megabytes| *megabytes >= MEMORY_MB_MIN)
                .with_context(|| format!("{MEMORY_MB} must be an integer of at least {MEMORY_MB_MIN}"))?,
        };
        let network = settings.get("PLUMBLINE_DOCKER_NETWORK")?;
        Ok(Self {
            image: settings.get("PLUMBLINE_DOCKER_IMAGE")?.to_owned(),
            owner: network.to_owned(),
            network: network.to_owned(),
            binds,
            memory_mb,
            environment: settings.with_prefix("PLUMBLINE_EXECUTOR_ENV_"),
        })
    }

    /// The template of each executor profile.
    pub(super) fn profiles(&self, settings: &Settings) -> anyhow::Result<BTreeMap<String, Self>> {
        let mut templates = BTreeMap::new();
        for (name, profile) in settings.profiles::<Profile>()? {
            let invalid = |reason: &str| profiles::InvalidProfiles(format!("profile `{name}`: {reason}"));
            let template = Self {
                image: profile.image.unwrap_or_else(|| self.image.clone()),
                network: profile.network.unwrap_or_else(|| self.network.clone()),
                memory_mb: profile.memory_mb.unwrap_or(self.memory_mb),
                ..self.clone()
            };
            // Docker would take 0 for no limit, and an empty network for its default bridge.
            ensure!(
                template.memory_mb >= MEMORY_MB_MIN,
                invalid(&format!("memory_mb must be at least {MEMORY_MB_MIN}"))
            );
            ensure!(
                !template.image.is_empty() && !template.network.is_empty(),
                invalid("image and network must not be empty")
            );
            templates.insert(name, template);
        }
        Ok(templates)
    }

    /// The body of `POST /containers/create`.
    pub(super) fn container(&self, request: &LaunchRequest) -> Value {
        let mut environment = self.environment.clone();
        environment.extend(attempt::public_variables(request).map(|(name, value)| (name.to_owned(), value)));
        environment.insert("PLUMBLINE_SPOOL_DIR".to_owned(), SPOOL.to_owned());
        environment.insert(TICKET_VARIABLE.to_owned(), request.ticket.clone());
        let environment: Vec<String> =
            environment.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let memory_bytes = u64::from(self.memory_mb) << 20;
        json!({
            "Image": self.image,
            "Env": environment,
            // No Compose labels: Compose would treat the container as an orphan of its project.
            "Labels": { LABEL: self.owner },
            // Not a tmpfs, whose files would count as the container's memory.
            "Volumes": { "/work": {}, "/tmp": {} },
            "StopTimeout": STOP_GRACE.as_secs(),
            "HostConfig": {
                "NetworkMode": self.network,
                "Binds": Vec::from_iter(self.binds.iter().cloned().chain(self.host_cache())),
                "ReadonlyRootfs": true,
                // An init process would keep the ticket in its environment. The supervisor reaps orphans itself.
                "Init": false,
                "SecurityOpt": ["no-new-privileges"],
                "CapDrop": ["ALL"],
                "CapAdd": CAPABILITIES,
                "Memory": memory_bytes,
                "MemorySwap": memory_bytes,
                "PidsLimit": PIDS_MAX,
                "LogConfig": { "Type": "json-file", "Config": { "max-size": "10m", "max-file": "2" } },
            },
        })
    }

    /// The one writable mount that executors share. Only root can write it, so runs must have their own users.
    fn host_cache(&self) -> Option<String> {
        let is_isolated = self.environment.get("PLUMBLINE_ISOLATION").is_none_or(|mode| mode != "off");
        let path = self.environment.get("PLUMBLINE_HOST_CACHE")?;
        (is_isolated && path.starts_with('/')).then(|| format!("{}-cache:{path}", self.owner))
    }

    /// Whether an inspected container is an executor of this installation.
    pub(super) fn owns(&self, container: &Value) -> bool {
        container["Config"]["Labels"][LABEL].as_str() == Some(self.owner.as_str())
    }
}

pub(super) fn was_started(container: &Value) -> bool {
    container["State"]["Status"] != "created"
}

pub(super) fn fate(container: &Value) -> ExecutorFate {
    let state = &container["State"];
    if !matches!(state["Status"].as_str(), Some("exited" | "dead")) {
        return ExecutorFate::Running;
    }
    let what = if state["OOMKilled"] == true { "ran out of memory" } else { "exited" };
    ExecutorFate::Stopped { reason: format!("the container {what} (exit code {})", state["ExitCode"]) }
}

/// Whether a container has finished, or never started, and its retention has passed.
pub(super) fn is_expired(container: &Value, now: DateTime<Utc>) -> bool {
    let state = &container["State"];
    let (since, retention) = match state["Status"].as_str() {
        Some("created") => (&container["Created"], STOPPED_RETENTION),
        Some("exited" | "dead") if state["ExitCode"] == 0 => (&state["FinishedAt"], STOPPED_RETENTION),
        Some("exited" | "dead") => (&state["FinishedAt"], FAILED_RETENTION),
        _ => return false,
    };
    // After a crash of the host, Docker may report the year 1 as the finish time.
    let time = |text: &Value| text.as_str().and_then(|text| text.parse::<DateTime<Utc>>().ok());
    let since = time(since).max(time(&container["Created"]));
    since.and_then(|since| (now - since).to_std().ok()).is_some_and(|age| age > retention)
}

pub(super) fn error(response: &Response) -> LaunchError {
    let text = format!("Docker returned {}: {}", response.status, response.message());
    match response.status.as_u16() {
        400 | 403 | 404 => LaunchError::Refused(text),
        _ if text.contains("no space left on device") => LaunchError::NoCapacity(text),
        _ => LaunchError::Unavailable(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attempt::tests::request;

    fn read(more: &[(&str, &str)]) -> anyhow::Result<Template> {
        let required = [("PLUMBLINE_DOCKER_IMAGE", "executor:1"), ("PLUMBLINE_DOCKER_NETWORK", "runs")];
        let all = required.iter().chain(more).map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Template::read(&Settings::new(all))
    }

    fn inspected(status: &str, exit_code: i32) -> Value {
        json!({ "Created": "2026-01-01T00:00:00.123456789Z",
                "State": { "Status": status, "ExitCode": exit_code, "FinishedAt": "2026-01-01T05:00:00Z" } })
    }

    #[test]
    fn a_container_gets_only_prefixed_variables_and_they_cannot_replace_the_ticket() {
        let template = read(&[
            ("PLUMBLINE_EXECUTOR_ENV_TZ", "UTC"),
            ("PLUMBLINE_EXECUTOR_ENV_PLUMBLINE_TICKET", "other"),
            ("PLUMBLINE_EXECUTOR_ENV_EMPTY", ""),
            ("PGPASSWORD", "private"),
        ]);
        let expected = json!([
            "PLUMBLINE_CALLBACK_URL=http://server:8080",
            "PLUMBLINE_SPOOL_DIR=/work/unsaved-state",
            "PLUMBLINE_TASK_ID=01890000-0000-7000-8000-000000000000",
            "PLUMBLINE_TICKET=one-time",
            "TZ=UTC",
        ]);
        assert_eq!(template.unwrap().container(&request())["Env"], expected);
    }

    #[test]
    fn a_container_is_confined_and_belongs_to_one_installation() {
        let template = read(&[(MEMORY_MB, "512"), (BINDS, "ca:/ca:ro, /srv/mirror:/mirror:ro")]).unwrap();
        let container = template.container(&request());
        let host = &container["HostConfig"];
        assert_eq!(host["Memory"], 536_870_912);
        assert_eq!(host["Binds"], json!(["ca:/ca:ro", "/srv/mirror:/mirror:ro"]));
        assert_eq!(host["ReadonlyRootfs"], true);
        assert_eq!(container["Volumes"], json!({ "/tmp": {}, "/work": {} }));
        assert_eq!(host["CapDrop"], json!(["ALL"]));
        assert_eq!(container["Labels"], json!({ "io.plumbline.executor": "runs" }));
        let inspected = json!({ "Config": container });
        assert!(template.owns(&inspected));
        assert!(!read(&[("PLUMBLINE_DOCKER_NETWORK", "other")]).unwrap().owns(&inspected));
    }

    #[test]
    fn the_host_cache_is_mounted_only_if_runs_have_their_own_users() {
        for (isolation, binds) in [("auto", json!(["runs-cache:/cache"])), ("off", json!([]))] {
            let template = read(&[
                ("PLUMBLINE_EXECUTOR_ENV_PLUMBLINE_HOST_CACHE", "/cache"),
                ("PLUMBLINE_EXECUTOR_ENV_PLUMBLINE_ISOLATION", isolation),
            ]);
            assert_eq!(template.unwrap().container(&request())["HostConfig"]["Binds"], binds);
        }
    }

    #[test]
    fn a_profile_replaces_only_its_own_settings_and_keeps_the_owner() {
        let default = read(&[(BINDS, "ca:/ca:ro")]).unwrap();
        let of = |mut profile: Value| {
            profile["business_units"] = json!(["*"]);
            let variable = (profiles::VARIABLE.to_owned(), json!({ "other": profile }).to_string());
            default.profiles(&Settings::new([variable])).map(|all| all["other"].container(&request()))
        };
        assert_eq!(of(json!({})).unwrap(), default.container(&request()));

        let container = of(json!({ "image": "custom:1", "network": "private", "memory_mb": 512 })).unwrap();
        let host = &container["HostConfig"];
        assert_eq!([&container["Image"], &host["NetworkMode"]], ["custom:1", "private"]);
        assert_eq!(host["Memory"], 536_870_912);
        assert!(default.owns(&json!({ "Config": container })));

        for invalid in [json!({ "memory_mb": 0 }), json!({ "network": "" }), json!({ "binds": [] })] {
            assert!(of(invalid).unwrap_err().to_string().contains("profile `other`"));
        }
    }

    #[test]
    fn an_invalid_setting_is_named() {
        for (name, value) in [
            (BINDS, "ca:/ca"),
            (BINDS, "ca:/ca:rw"),
            (BINDS, "ca:ca:ro"),
            (MEMORY_MB, "0"),
            (MEMORY_MB, "4g"),
        ] {
            let error = read(&[(name, value)]).map(drop).unwrap_err();
            assert!(error.to_string().contains(name), "{value}: {error}");
        }
    }

    #[test]
    fn only_an_exited_container_has_stopped() {
        for status in ["created", "running", "paused", "restarting", "removing"] {
            assert_eq!(fate(&inspected(status, 0)), ExecutorFate::Running, "{status}");
        }
        let mut killed = inspected("exited", 137);
        killed["State"]["OOMKilled"] = json!(true);
        let reason = "the container ran out of memory (exit code 137)".to_owned();
        assert_eq!(fate(&killed), ExecutorFate::Stopped { reason });
    }

    #[test]
    fn a_failed_container_is_kept_longer_and_a_running_one_never_expires() {
        for (status, exit_code, now, expected) in [
            ("exited", 0, "2026-01-01T05:59:00Z", false),
            ("exited", 0, "2026-01-01T06:01:00Z", true),
            ("exited", 1, "2026-01-08T04:59:00Z", false),
            ("exited", 1, "2026-01-08T05:01:00Z", true),
            ("created", 0, "2026-01-01T00:59:00Z", false),
            ("created", 0, "2026-01-01T01:01:00Z", true),
            ("running", 0, "2027-01-01T00:00:00Z", false),
        ] {
            let actual = is_expired(&inspected(status, exit_code), now.parse().unwrap());
            assert_eq!(actual, expected, "{status} {exit_code} {now}");
        }
    }

    #[test]
    fn engine_errors_are_classified() {
        let of = |status: u16, message: &str| {
            let status = reqwest::StatusCode::from_u16(status).unwrap();
            error(&Response { status, body: json!({ "message": message }) })
        };
        assert!(matches!(of(404, "network runs not found"), LaunchError::Refused(_)));
        assert!(matches!(of(500, "mkdir: no space left on device"), LaunchError::NoCapacity(_)));
        assert!(matches!(of(500, "shutting down"), LaunchError::Unavailable(_)));
    }
}
