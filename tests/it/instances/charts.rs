//! A repository of charts, packed by the real helm and served over HTTP.

use std::path::{Path, PathBuf};
use std::process::Command;

use axum::Router;
use axum::extract::Path as Name;
use axum::routing::get;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{HeaderMap, StatusCode};

/// What `/private` wants.
pub(super) const LOGIN: (&str, &str) = ("reader", "hunter2-charts");

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/cases/helm");

/// An instance's inputs name the version that does not start for it, that fails its test, that brings it one more object.
const OBJECTS: &str = r#"
{{- $version := .Chart.Version }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }} }
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: {{ .Release.Name }} } }
  template:
    metadata: {labels: {app: {{ .Release.Name }} } }
    spec: {containers: [{name: web, image: "web:{{ ternary "never-ready" $version (eq .Values.stuck $version) }}"}]}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }} }
stringData: {password: "hunter2-{{ .Release.Name }}"}
---
apiVersion: v1
kind: Pod
metadata: {name: {{ .Release.Name }}-test, annotations: {helm.sh/hook: test} }
spec:
  restartPolicy: Never
  containers: [{name: test, image: "test:{{ ternary "fails" $version (eq .Values.ill $version) }}"}]
{{- if eq .Values.odd $version }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }} }
{{- else if eq .Values.odd "on-delete" }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }} }
spec:
  replicas: 3
  serviceName: web
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {set: {{ .Release.Name }} } }
  template:
    metadata: {labels: {set: {{ .Release.Name }} } }
    spec: {containers: [{name: db, image: "db:{{ $version }}"}]}
{{- else if eq .Values.odd "quotes-a-secret" }}
{{- $password := print "hunter2-" .Release.Name }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ $password }}_{{ b64enc $password }}"}
{{- end }}
"#;

/// Serves its charts below `/public` and `/private`.
pub(super) struct Charts {
    pub(super) url: String,
}

impl Charts {
    /// Versions 1.0.0 and 2.0.0 of `web`.
    pub(super) async fn serve(helm: &Path, directory: PathBuf) -> Self {
        std::fs::create_dir_all(directory.join("web/templates")).unwrap();
        for (name, text) in [
            ("Chart.yaml", "apiVersion: v2\nname: web\nversion: 0.0.0\n"),
            ("values.yaml", "{ stuck: '', ill: '', odd: '' }"),
            ("templates/objects.yaml", OBJECTS),
        ] {
            std::fs::write(directory.join("web").join(name), text).unwrap();
        }
        Self::publish(helm, directory, &["package web --version 1.0.0", "package web --version 2.0.0"]).await
    }

    /// The chart of a case, with one more template.
    pub(super) async fn serve_case(
        helm: &Path,
        directory: PathBuf,
        case: &str,
        extra_template: &str,
    ) -> Self {
        let (from, to) = (Path::new(CASES).join(case).join("chart"), directory.join("chart"));
        std::fs::create_dir_all(to.join("templates")).unwrap();
        for name in ["Chart.yaml", "values.yaml"].into_iter().filter(|name| from.join(name).exists()) {
            std::fs::copy(from.join(name), to.join(name)).unwrap();
        }
        for file in std::fs::read_dir(from.join("templates")).unwrap().map(Result::unwrap) {
            std::fs::copy(file.path(), to.join("templates").join(file.file_name())).unwrap();
        }
        std::fs::write(to.join("templates/extra.yaml"), extra_template).unwrap();
        Self::publish(helm, directory, &["package chart"]).await
    }

    async fn publish(helm: &Path, directory: PathBuf, packaging: &[&str]) -> Self {
        for line in packaging.iter().chain(&["repo index ."]) {
            let output = Command::new(helm).args(line.split(' ')).current_dir(&directory).output().unwrap();
            assert!(output.status.success(), "{output:?}");
        }
        let login = format!("Basic {}", BASE64_STANDARD.encode(format!("{}:{}", LOGIN.0, LOGIN.1)));
        let file = move |Name((door, name)): Name<(String, String)>, headers: HeaderMap| async move {
            if door == "private" && headers.get("authorization").is_none_or(|given| *given != login) {
                return Err(StatusCode::UNAUTHORIZED);
            }
            std::fs::read(directory.join(name)).map_err(|_| StatusCode::NOT_FOUND)
        };
        Self { url: serve(Router::new().route("/{door}/{name}", get(file))).await }
    }

    /// The catalog of a case, with its service renamed to `web` and one more setting. `helm.NAME` goes in its `helm` block.
    pub(super) fn case_catalog(&self, case: &str, setting: &str) -> String {
        let line =
            setting.strip_prefix("helm.").map_or_else(|| setting.to_owned(), |inner| format!("  {inner}"));
        std::fs::read_to_string(format!("{CASES}/{case}/catalog.yaml"))
            .unwrap()
            .replace(&format!("  {case}:\n"), "  web:\n")
            .replace("REPOSITORY", &format!("{}/public", self.url))
            .replace("cluster: real", "cluster: main")
            .replace("    sizes:", &format!("    {line}\n    sizes:"))
    }

    /// A catalog that offers one version, in one namespace for each unit.
    pub(super) fn catalog(&self, version: &str) -> String {
        let url = &self.url;
        format!(
            "
services:
  web:
    description: A web server
    helm: {{ chart: web, repo: '{url}/public', version: {version}, cluster: main, namespace: 'services-{{unit}}', timeout: 60s }}
    sizes: {{ small: {{ values: {{ replicas: 1 }} }}, large: {{ values: {{ replicas: 3 }} }} }}
    inputs:
      type: object
      additionalProperties: false
      properties: {{ stuck: {{ type: string }}, ill: {{ type: string }}, odd: {{ type: string }} }}
    max_in_flight: 3
    health: {{ helm_test: true }}
    endpoint: 'http://{{release}}.{{namespace}}.svc'
    outputs: {{ password: {{ secret: '{{release}}', key: password }} }}
"
        )
    }
}

/// Serves on loopback until the test ends: the URL.
pub(super) async fn serve(router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    url
}
