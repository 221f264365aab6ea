//! A release that takes longer than the token of its cluster lives. Only the built-in Kubernetes API accepts EKS tokens.

use std::time::{Duration, Instant};

use plumbline_core::formats::protocol::{AwsCredentials, AwsRole, EksAccess};
use plumbline_local_kubernetes::{Options, Server};
use plumbline_test_support::executor::helm::world::{helms, helms_of};
use plumbline_test_support::executor::world::open_directory;
use plumbline_test_support::fake_sts::FakeSts;
use serde_json::{Value, json};

use super::world::HelmFixture;
use crate::executor::credentials::{EXTERNAL_ID, ROLE, USER, aws, keys_of, role};

/// How long the cluster takes a token. Its clients read a token's file again after 50 seconds.
const TOKEN_AGE_MAX: Duration = Duration::from_secs(62);
const WORKLOAD: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}, annotations: {plumbline.test/never-ready: 'true'}}
    spec: {containers: [{name: web, image: web}]}
";

/// Makes runs authenticate with tokens that are signed with the keys of an AWS role.
fn use_eks(shop: &mut HelmFixture, sts: &FakeSts) {
    let access = shop.world.bundle.cluster.as_mut().unwrap();
    let mut kubeconfig: Value = serde_json::from_str(&access.kubeconfig).unwrap();
    kubeconfig["users"][0]["user"] = json!({ "exec": { "command": "aws" } });
    let user = sts.user(USER);
    sts.role(ROLE, USER, Some(EXTERNAL_ID));
    // The keys of the role are over long before the release is there, too.
    let role = AwsRole { duration_seconds: 2, ..role(EXTERNAL_ID) };
    let aws = AwsCredentials { role: Some(role), ..aws(Some(keys_of(&user))) };
    access.kubeconfig = kubeconfig.to_string();
    access.eks = Some(EksAccess { cluster_name: "prod".into(), aws });
    let settings = [("PLUMBLINE_EKS_TOKEN_SECONDS", "1"), ("PLUMBLINE_STS_ENDPOINT", sts.url.as_str())];
    shop.world.environment.extend(settings.map(|(name, value)| (name.into(), value.into())));
}

/// Installs a release that becomes ready only after its token was renewed and, if `until_expiry`, has expired.
async fn install(helm: std::path::PathBuf, until_expiry: bool) {
    let files = [
        ("plumbline.yaml", "helm: {release_name: web, timeout: 5m}\n"),
        ("Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
        ("templates/web.yaml", WORKLOAD),
    ];
    let state = open_directory();
    let options =
        Options { eks_token_age_max: Some(TOKEN_AGE_MAX), ..Options::new(state.path().join("eks")) };
    let cluster = Server::start(&options).await.unwrap();
    let mut shop = HelmFixture::on(cluster.kubeconfig(), helm, &files);
    let sts = FakeSts::start().await;
    use_eks(&mut shop, &sts);
    let planned = shop.plan().await;
    let sessions = sts.sessions().len();
    let applying = shop.start_apply(&planned);
    let begun = Instant::now();
    while shop.object("deployment", "web").is_null() {
        assert!(begun.elapsed() < Duration::from_secs(60), "nothing was installed");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let issued_before = Instant::now();
    while sts.sessions().len() <= sessions + 3 || (until_expiry && issued_before.elapsed() <= TOKEN_AGE_MAX) {
        assert!(begun.elapsed() < Duration::from_secs(180), "the role's keys are not renewed");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let ready = json!({ "metadata": { "annotations": { "plumbline.test/never-ready": null } } });
    shop.patch("deployment", "web", &json!({ "spec": { "template": ready } }));
    let applied = applying.finish().await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    assert_eq!(shop.statuses(), ["deployed"]);
    assert!(!applied.fake.all_logs().contains("k8s-aws-v1."));
}

#[tokio::test(flavor = "multi_thread")]
async fn tokens_and_role_keys_are_renewed_during_an_install() {
    futures::future::join_all(helms().into_iter().map(|helm| install(helm, false))).await;
}

/// This takes a real minute, because the interval at which Helm reads the token file is fixed in client-go.
#[tokio::test(flavor = "multi_thread")]
async fn a_release_that_takes_longer_than_a_token_lives_is_installed_all_the_same() {
    futures::future::join_all(helms_of("3,4").into_iter().map(|helm| install(helm, true))).await;
}
