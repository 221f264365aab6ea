//! Uncommitted code, from `--local-dir` to a real Terraform and Helm.

use plumbline_core::formats::digest::Sha256Digest;

use super::{Estate, PLAIN};

const COMMITTED: [(&str, &str); 5] = [
    (".gitignore", "ignored.tf\n"),
    ("web/main.tf", PLAIN),
    ("shop/plumbline.yaml", "helm:\n  release_name: shop\n  namespace: shop\n  chart: chart\n"),
    ("shop/chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
    ("shop/chart/templates/one.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: committed}\n"),
];
const UNCOMMITTED: [(&str, &str); 4] = [
    ("web/net.tf", "module \"net\" {\n  source = \"../modules/net\"\n}\n"),
    ("web/ignored.tf", "not valid"),
    ("modules/net/main.tf", PLAIN),
    ("shop/chart/templates/two.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: uncommitted}\n"),
];

#[tokio::test(flavor = "multi_thread")]
async fn uncommitted_terraform_and_helm_code_is_marked_reviewed_and_applied() {
    let Some(helm) = plumbline_test_support::executor::helm::world::helms().pop() else { return };
    let tools = helm.parent().expect("a directory").to_owned();
    let estate = Estate::adjusted(&COMMITTED, |options| options.tool_dirs.push(tools)).await;
    let work = estate.work_tree();
    for (name, text) in UNCOMMITTED {
        let path = work.join(name);
        std::fs::create_dir_all(path.parent().expect("a parent")).expect("created");
        std::fs::write(path, text).expect("written");
    }
    let root = work.display();

    estate.create("web", "").await;
    let apply = format!("run apply web --local-dir {root}/web");
    estate.expect(&apply, 1, &["plumb workspace update web --uploads apply"]).await;
    estate.plumb("workspace update web --uploads apply", 0).await;
    estate.expect(&format!("run plan web --local-dir {root}/shop"), 1, &["is not the code of"]).await;
    estate.expect(&apply, 3, &["Uploading 8 files", "ignored.tf", "2 to add"]).await;
    let archive = estate.terminal.checkout.join("code.tar.gz");
    estate.plumb("run download RUN source -o code.tar.gz", 0).await;
    let digest = Sha256Digest::of(&std::fs::read(archive).expect("downloaded"));
    let label = format!("Uncommitted code, sha256 {digest}");
    estate.expect("approve RUN --yes", 0, &[label.as_str(), "uploaded by", "Applied."]).await;
    estate.expect("workspace deployment web", 0, &[label.as_str()]).await;
    estate.expect("run list", 0, &["Uncommitted code"]).await;

    // Without a repository, only the upload can be the source, also of the apply and the drift check.
    let kubeconfig = estate.terminal.emulator.facts.kubeconfig.display();
    estate.plumb(&format!("cluster create --name local --kubeconfig {kubeconfig}"), 0).await;
    let create =
        "workspace create shop --environment dev --dir shop --kind helm --cluster local --uploads apply";
    estate.plumb(create, 0).await;
    estate.expect(&format!("run apply shop --local-dir {root}"), 3, &["2 to create"]).await;
    estate.expect("approve RUN --yes", 0, &[label.as_str(), "Applied."]).await;
    estate.plumb("run drift shop", 0).await;
    estate.stop().await;
}
