//! What AWS is asked for with keys at hand: who they are, the session of a role, the token of a cluster. Signatures are
//! compared with fixed vectors; with `PLUMBLINE_TEST_MOTO` the same calls are also shown to moto.

use std::collections::BTreeMap;

use base64::Engine as _;
use chrono::Utc;
use plumbline_core::formats::protocol::{AwsKeys, AwsRole};
use plumbline_sts::{Caller, Sts, StsError, eks_token};
use plumbline_test_support::fake_sts::{FakeSts, Principal, REGION};
use plumbline_test_support::server_process::ServerProcess;

const USER: &str = "arn:aws:iam::123456789012:user/plumbline";
const ROLE: &str = "arn:aws:iam::123456789012:role/plumbline/plan";

fn keys(principal: &Principal) -> AwsKeys {
    AwsKeys {
        access_key_id: principal.keys.access_key_id().into(),
        secret_access_key: principal.keys.secret_access_key().into(),
        session_token: principal.keys.session_token().map(str::to_owned),
    }
}

fn role() -> AwsRole {
    AwsRole {
        role_arn: ROLE.into(),
        external_id: "plumbline-1".into(),
        session_name: "plumbline-run".into(),
        duration_seconds: 900,
        session_policy: Some(r#"{"Version": "2012-10-17", "Statement": []}"#.into()),
        tags: BTreeMap::from([("plumbline:unit".into(), "blue & green".into())]),
    }
}

#[tokio::test]
async fn keys_are_whoever_aws_says_and_open_the_roles_that_trust_them() {
    let fake = FakeSts::start().await;
    let user = fake.user(USER);
    fake.role(ROLE, USER, Some("plumbline-1"));
    let sts = Sts::new(REGION, Some(&fake.url)).unwrap();
    let caller = sts.caller(&keys(&user), Utc::now()).await.unwrap();
    assert_eq!(caller, Caller { account: "123456789012".into(), arn: USER.into() });

    let session = sts.assume(&keys(&user), Utc::now(), &role()).await.unwrap();
    assert_eq!(session.arn, "arn:aws:sts::123456789012:assumed-role/plumbline/plan/plumbline-run");
    assert_eq!(fake.sessions()[0].tags, role().tags);
    // The session's own keys sign, too: with a token.
    assert_eq!(sts.caller(&session.keys, Utc::now()).await.unwrap().arn, session.arn);

    let other = AwsRole { external_id: "plumbline-2".into(), ..role() };
    let refused = sts.assume(&keys(&user), Utc::now(), &other).await.unwrap_err();
    assert!(matches!(&refused, StsError::Refused(why) if why.contains("AccessDenied")), "{refused}");
    let mut wrong = keys(&user);
    wrong.secret_access_key.push('x');
    let refused = sts.caller(&wrong, Utc::now()).await.unwrap_err();
    assert!(refused.to_string().contains("SignatureDoesNotMatch") && !refused.to_string().contains("secret"));
    let nowhere = Sts::new(REGION, Some("http://127.0.0.1:1")).unwrap();
    assert!(matches!(nowhere.caller(&keys(&user), Utc::now()).await, Err(StsError::Unavailable(_))));
}

#[test]
fn the_token_of_a_cluster_matches_a_known_signature() {
    for (token, signature) in [
        (None, "3fea9207ff5e58ad607ff2c4c7bdde44428454cbbe66de5b926446e61d8a8003"),
        (Some("token/of+a session=="), "48fe0eddc250e239229817afe1a6c10b6eb58431f0dcad357034a79a94d279ce"),
    ] {
        let keys = AwsKeys {
            access_key_id: "ASIA0123456789ABCDEF".into(),
            secret_access_key: "a secret/of+somebody".into(),
            session_token: token.map(str::to_owned),
        };
        let made = eks_token(&keys, REGION, "prod-1", "2026-01-01T00:00:00Z".parse().unwrap());
        let url = base64::engine::general_purpose::URL_SAFE_NO_PAD
            .decode(made.strip_prefix("k8s-aws-v1.").unwrap())
            .unwrap();
        let url = url::Url::parse(&String::from_utf8(url).unwrap()).unwrap();
        assert!(url.as_str().starts_with("https://sts.eu-central-1.amazonaws.com/?"), "{url}");
        let parameters: BTreeMap<String, String> = url.query_pairs().into_owned().collect();
        let mut expected = BTreeMap::from([
            ("Action", "GetCallerIdentity"),
            ("Version", "2011-06-15"),
            ("X-Amz-Algorithm", "AWS4-HMAC-SHA256"),
            ("X-Amz-Credential", "ASIA0123456789ABCDEF/20260101/eu-central-1/sts/aws4_request"),
            ("X-Amz-Date", "20260101T000000Z"),
            ("X-Amz-Expires", "60"),
            ("X-Amz-SignedHeaders", "host;x-k8s-aws-id"),
            ("X-Amz-Signature", signature),
        ]);
        expected.extend(token.map(|token| ("X-Amz-Security-Token", token)));
        assert_eq!(serde_json::json!(parameters), serde_json::json!(expected));
    }
}

#[tokio::test]
async fn moto_gives_a_session_and_knows_it_again() {
    let Some((_moto, url)) = ServerProcess::moto().await else { return };
    let sts = Sts::new(REGION, Some(&url)).unwrap();
    let user = AwsKeys {
        access_key_id: "AKIA0123456789ABCDEF".into(),
        secret_access_key: "anything".into(),
        session_token: None,
    };
    let session = sts.assume(&user, Utc::now(), &role()).await.unwrap();
    assert!(session.arn.ends_with("/plumbline-run") && session.keys.session_token.is_some());
    let caller = sts.caller(&session.keys, Utc::now()).await.unwrap();
    assert_eq!(caller.arn, session.arn);
}
