//! Access that was added outside Terraform: the CLI, real Terraform, the real AWS provider and moto.

use plumbline_test_support::emulator::session::client;
use reqwest::Method;

use super::{Estate, PLAIN};

const STACK: &str = include_str!("../../../fixtures/cases/access-added-by-hand/main.tf");
const ALLOW_ALL: &str =
    r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}"#;
const PUBLIC: &str = r#"{"Version":"2012-10-17","Statement":[
    {"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::shop-orders/*"}]}"#;

#[tokio::test]
async fn access_added_by_hand_is_drift_until_it_is_accepted_with_the_real_provider_of_aws() {
    let Some((estate, _moto, moto_url)) = Estate::applied_on_moto(STACK).await else { return };
    grant_access(&moto_url).await;

    let added = [
        "3 unmanaged additions",
        "aws_security_group.db.ingress",
        "tcp 22 from 0.0.0.0/0",
        r#"admin: {"Action":"*","Effect":"Allow","Resource":"*"}"#,
        "aws_s3_bucket.orders.policy",
    ];
    estate.expect("drift scan shop", 0, &added).await;
    estate.commit(&[("shop/other.tf", PLAIN)]);
    estate.apply("shop").await;
    estate.expect("drift show shop", 0, &added).await;
    estate.expect("drift scan shop", 0, &added).await;

    estate.plumb("drift accept shop --value '*' --reason migration", 0).await;
    let report = estate.terminal.json("plumb drift show shop").await;
    assert_eq!(report["drift_status"], "clean", "{report}");
    let acceptance = report["additions"]["acceptances"][0]["id"].as_str().unwrap();
    estate.expect("drift show shop", 0, &["Accepted additions:", acceptance, "migration"]).await;
    estate.plumb(&format!("exception delete {acceptance} --yes"), 0).await;
    estate.expect("drift show shop", 0, &added).await;
    estate.stop().await;
}

async fn grant_access(moto_url: &str) {
    let send = async |service: &str, method: Method, path: &str, body: String| {
        // moto reads the service and region from this header and does not verify the signature.
        let authorization = format!(
            "AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/{service}/aws4_request, SignedHeaders=host, Signature=0"
        );
        let content_type =
            if service == "s3" { "application/json" } else { "application/x-www-form-urlencoded" };
        let request =
            client().request(method, format!("{moto_url}/{path}")).header("Authorization", authorization);
        let response = request.header("Content-Type", content_type).body(body).send().await.unwrap();
        response.error_for_status().expect(service).text().await.unwrap()
    };
    let find =
        "Action=DescribeSecurityGroups&Version=2016-11-15&Filter.1.Name=group-name&Filter.1.Value.1=db";
    let groups = send("ec2", Method::POST, "", find.to_owned()).await;
    let group = groups.split(['<', '>']).find(|text| text.starts_with("sg-")).expect("the group's ID");
    let open = format!(
        "Action=AuthorizeSecurityGroupIngress&Version=2016-11-15&GroupId={group}&IpPermissions.1.IpProtocol=tcp\
         &IpPermissions.1.FromPort=22&IpPermissions.1.ToPort=22&IpPermissions.1.IpRanges.1.CidrIp=0.0.0.0/0"
    );
    send("ec2", Method::POST, "", open).await;
    let policy = format!(
        "Action=PutRolePolicy&Version=2010-05-08&RoleName=app&PolicyName=admin&PolicyDocument={ALLOW_ALL}"
    );
    send("iam", Method::POST, "", policy).await;
    send("s3", Method::PUT, "shop-orders?policy", PUBLIC.to_owned()).await;
}
