use std::path::Path;
use std::process::Command;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::IntoResponse as _;
use plumbline_core::delivery::runs::has_changes;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use plumbline_test_support::executor::tools::mirror;
use plumbline_test_support::kubernetes::unique;
use serde_json::json;

use super::world::{HelmFixture, Plan};

/// What a repository of charts with `sub`, version 0.1.0, has: its index, and that chart.
pub(super) fn chart_files(helm: &Path) -> [(String, Vec<u8>); 2] {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        let path = directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    };
    write("sub/Chart.yaml", "apiVersion: v2\nname: sub\nversion: 0.1.0\n");
    write("sub/templates/one.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one}\n");
    for args in [&["package", "sub"][..], &["repo", "index", "."]] {
        let done = Command::new(helm).args(args).current_dir(directory.path()).output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    }
    let read = |name: &str| std::fs::read(directory.path().join(name)).unwrap();
    ["index.yaml", "sub-0.1.0.tgz"].map(|name| (name.to_owned(), read(name)))
}

async fn charts(helm: &Path) -> (String, Vec<u8>) {
    let files = chart_files(helm);
    let chart = files[1].1.clone();
    (mirror(files.into()).await, chart)
}

/// A registry with this chart as `charts/sub`, for whoever sends this; returns where it listens.
pub(super) async fn registry(chart: Vec<u8>, authorization: Option<String>) -> String {
    const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
    let digest = |bytes: &[u8]| format!("sha256:{}", Sha256Digest::of(bytes));
    let config = br#"{"name":"sub","version":"0.1.0","apiVersion":"v2"}"#.to_vec();
    let part =
        |kind: &str, bytes: &[u8]| json!({"mediaType": kind, "digest": digest(bytes), "size": bytes.len()});
    let manifest = json!({
        "schemaVersion": 2,
        "config": part("application/vnd.cncf.helm.config.v1+json", &config),
        "layers": [part("application/vnd.cncf.helm.chart.content.v1.tar+gzip", &chart)],
    });
    let manifest = manifest.to_string().into_bytes();
    let at = |kind: &str, name: &str| format!("/v2/charts/sub/{kind}/{name}");
    let answers = vec![
        (at("tags", "list"), "application/json", br#"{"name":"charts/sub","tags":["0.1.0"]}"#.to_vec()),
        (at("manifests", &digest(&manifest)), MANIFEST, manifest.clone()),
        (at("manifests", "0.1.0"), MANIFEST, manifest),
        (at("blobs", &digest(&config)), "application/octet-stream", config),
        (at("blobs", &digest(&chart)), "application/octet-stream", chart),
    ];
    type Registry = (Option<String>, Vec<(String, &'static str, Vec<u8>)>);
    let serve = |State((authorization, answers)): State<Registry>, uri: Uri, headers: HeaderMap| async move {
        let sent = headers.get(header::AUTHORIZATION).and_then(|sent| sent.to_str().ok());
        if authorization.is_some() && sent != authorization.as_deref() {
            return (StatusCode::UNAUTHORIZED, [(header::WWW_AUTHENTICATE, "Basic realm=\"charts\"")])
                .into_response();
        }
        match answers.into_iter().find(|(path, ..)| path == uri.path()) {
            Some((_, kind, body)) => ([(header::CONTENT_TYPE, kind)], body).into_response(),
            None => StatusCode::NOT_FOUND.into_response(),
        }
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let router = Router::new().fallback(serve).with_state((authorization, answers));
    tokio::spawn(async move { axum::serve(listener, router).await });
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_of_a_repository_is_fetched_in_the_version_that_is_wanted() {
    for helm in helms() {
        let (url, _) = charts(&helm).await;
        let settings = |version: &str| {
            format!("helm: {{release_name: one, chart: sub, repo: '{url}', version: {version}}}\n")
        };
        let shop = HelmFixture::with(helm, &[("plumbline.yaml", &settings("^0.1.0")), ("values.yaml", "{}")]);
        let planned = shop.plan().await;
        let (plan, logs) = (Plan::of(&planned), planned.fake.all_logs());
        assert!(logs.contains("Warning: values.yaml is not used"), "{logs}");
        plan.assert_line(&["chart: sub-0.1.0"]);
        plan.assert_line(&[&shop.address("ConfigMap", "one")]);
        shop.world.commit(&[("plumbline.yaml", &settings("^0.2.0"))]);
        let error = shop.refused().await;
        assert!(error.contains(&format!("not found in {url}")) && !error.contains("repo update"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_of_a_registry_is_fetched() {
    for helm in helms() {
        let (_, chart) = charts(&helm).await;
        let address = registry(chart, None).await;
        let settings = format!("helm: {{release_name: one, chart: 'oci://{address}/charts/sub'}}\n");
        let shop = HelmFixture::with(helm, &[("plumbline.yaml", &settings)]);
        let plan = Plan::of(&shop.plan().await);
        plan.assert_line(&["chart: sub-0.1.0"]);
        plan.assert_line(&[&shop.address("ConfigMap", "one")]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dependencies_are_fetched_with_and_without_a_lock() {
    for helm in helms() {
        let (url, _) = charts(&helm).await;
        let chart = format!(
            "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies: [{{name: sub, version: 0.1.x, repository: '{url}'}}]\n"
        );
        let settings = "helm: {release_name: web}\n";
        let shop = HelmFixture::with(helm, &[("plumbline.yaml", settings), ("Chart.yaml", &chart)]);
        Plan::of(&shop.plan().await).assert_line(&[&shop.address("ConfigMap", "one")]);
        shop.helm_ok(&["dependency", "update"]);
        std::fs::remove_dir_all(shop.world.repo().join("charts")).unwrap();
        shop.world.commit(&[]);
        assert!(shop.world.repo().join("Chart.lock").exists());
        Plan::of(&shop.plan().await).assert_line(&[&shop.address("ConfigMap", "one")]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn values_that_lead_out_of_the_repository_are_not_read() {
    let Some(helm) = one_helm() else { return };
    let shop = HelmFixture::start(helm);
    let values = shop.world.repo().join("prod.yaml");
    std::fs::remove_file(&values).unwrap();
    std::os::unix::fs::symlink("/etc/hostname", &values).unwrap();
    shop.world.commit(&[]);
    let error = shop.refused().await;
    assert!(error.contains("prod.yaml is outside the repository"), "{error}");
}

const WIDGETS: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets, singular: widget, listKind: WidgetList}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
";
const WIDGET: &str = r#"
apiVersion: example.com/v1
kind: Widget
metadata: {name: one}
spec: {knows: {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" }}}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_that_brings_its_own_kinds_is_planned_before_the_cluster_knows_them() {
    for helm in helms() {
        let group = format!("{}.example.com", unique("widgets"));
        let [definition, widget] = [WIDGETS, WIDGET].map(|text| text.replace("example.com", &group));
        let files = [
            ("plumbline.yaml", "helm: {release_name: web}\n"),
            ("Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
            ("crds/widgets.yaml", definition.as_str()),
            ("templates/widget.yaml", widget.as_str()),
        ];
        let shop = HelmFixture::with(helm, &files);
        let planned = shop.plan().await;
        let plan = Plan::of(&planned);
        assert_eq!(plan.summary.add, 2, "{}", plan.text);
        assert!(plan.text.contains("spec.knows: true"), "{}", plan.text);
        shop.applied(&planned).await;
        assert!(!has_changes(Some(&Plan::of(&shop.plan().await).summary)));
    }
}

#[tokio::test]
async fn a_missing_kubeconfig_plugin_fails_the_run_with_its_name() {
    let Some(helm) = one_helm() else { return };
    let mut stage = HelmFixture::start(helm);
    stage.world.bundle.cluster.as_mut().unwrap().kubeconfig =
        r#"{"users": [{"name": "u", "user": {"exec": {"command": "absent-auth-plugin"}}}]}"#.into();
    let error = stage.refused().await;
    assert!(error.contains("needs the exec plugin absent-auth-plugin"), "{error}");
}

#[tokio::test]
async fn helm_is_downloaded_in_its_vendors_layout() {
    let Some(helm) = one_helm() else { return };
    let platform = if cfg!(target_arch = "aarch64") { "linux-arm64" } else { "linux-amd64" };
    let source = tempfile::tempdir().unwrap();
    std::fs::create_dir(source.path().join(platform)).unwrap();
    let program = "#!/bin/sh\necho '{\"version\":\"v3.96.0\"}'\n";
    std::fs::write(source.path().join(platform).join("helm"), program).unwrap();
    let tar = Command::new("tar").arg("-C").arg(source.path()).args(["-cz", platform]).output();
    let (name, archive) = (format!("helm-v3.96.0-{platform}.tar.gz"), tar.unwrap().stdout);
    let sum = format!("{}  {name}\n", Sha256Digest::of(&archive));
    let url = mirror([(format!("{name}.sha256sum"), sum.into_bytes()), (name, archive)].into()).await;

    let mut stage = HelmFixture::start(helm);
    stage.world.bundle.tool.version = Some("3.96.0".into());
    stage.world.environment.push(("PLUMBLINE_HELM_MIRROR".into(), url));
    let log = stage.world.run().await.fake.all_logs();
    assert!(log.contains("Using helm 3.96.0"), "{log}");
}
