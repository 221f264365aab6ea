use std::collections::HashSet;

use super::{AssetProvider, Candidate, ImportBlocks, generate, syntax};

const ACCOUNT: &str = "123456789012";

fn candidate(asset_id: &str) -> Candidate<'_> {
    let (account_id, region) = (Some(ACCOUNT), Some("eu-west-1"));
    Candidate { asset_id, provider: AssetProvider::Aws, account_id, region, name: None, obstacle: None }
}

/// Generates the blocks, and requires that an HCL parser finds exactly the reported ones.
fn checked(candidates: &[Candidate<'_>], taken: &[&str]) -> ImportBlocks {
    let taken: HashSet<String> = taken.iter().map(|address| (*address).to_owned()).collect();
    let generated = generate(candidates, &taken);
    let body = hcl_edit::parser::parse_body(&generated.hcl).expect(&generated.hcl);
    assert_eq!(body.len(), generated.imports.len(), "{}", generated.hcl);
    for (block, reported) in body.get_blocks("import").zip(&generated.imports) {
        let value = |name: &str| &block.body.get_attribute(name).unwrap().value;
        assert_eq!(block.body.len(), 2);
        assert!(value("to").is_traversal());
        assert_eq!(value("to").to_string().trim(), reported.address);
        assert_eq!(value("id").as_str(), Some(reported.import_id.as_str()));
    }
    generated
}

/// The ARN of `SERVICE:RESOURCE`.
fn arn(short: &str) -> String {
    let (service, resource) = short.split_once(':').unwrap();
    format!("arn:aws:{service}:eu-west-1:{ACCOUNT}:{resource}")
}

#[test]
fn an_arn_determines_the_type_the_name_and_the_import_id() {
    let cases = "
        ec2:instance/i-0a1 aws_instance.i_0a1 i-0a1
        lambda:function:Resize aws_lambda_function.resize Resize
        states:stateMachine:flow aws_sfn_state_machine.flow ARN
        apigateway:/restapis/9kb aws_api_gateway_rest_api._9kb 9kb
        autoscaling:autoScalingGroup:16db:autoScalingGroupName/web aws_autoscaling_group.web web
        ecr:repository/team/app aws_ecr_repository.team_app team/app
        ecs:service/main/web aws_ecs_service.web main/web
        ecs:task-definition/web:7 aws_ecs_task_definition.web ARN
        eks:nodegroup/main/spot/b1b4 aws_eks_node_group.spot main:spot
        elasticloadbalancing:loadbalancer/app aws_elb.app app
        elasticloadbalancing:loadbalancer/app/web/fe55 aws_lb.web ARN
        events:rule/nightly aws_cloudwatch_event_rule.nightly default/nightly
        events:rule/orders/paid aws_cloudwatch_event_rule.paid orders/paid
        iam:role/team/a/app aws_iam_role.app app
        iam:role/aws-service-role/ecs.amazonaws.com/Ecs aws_iam_service_linked_role.ecs ARN
        iam:policy/team/read aws_iam_policy.read ARN
        logs:log-group:/app/web aws_cloudwatch_log_group.app_web /app/web
        logs:log-group:/app/web:* aws_cloudwatch_log_group.app_web /app/web
        s3:my.bucket aws_s3_bucket.my_bucket my.bucket
        secretsmanager:secret:prod/db-CZGKrF aws_secretsmanager_secret.prod_db_czgkrf ARN
        sns:alerts aws_sns_topic.alerts ARN
        sqs:jobs.fifo aws_sqs_queue.jobs_fifo https://sqs.eu-west-1.amazonaws.com/123456789012/jobs.fifo
        ssm:parameter/app/size aws_ssm_parameter.app_size /app/size";
    for case in cases.trim().lines() {
        let words: Vec<&str> = case.split_whitespace().collect();
        let arn = arn(words[0]);
        let generated = checked(&[candidate(&arn)], &[]);
        let [block] = &generated.imports[..] else { panic!("{}", generated.hcl) };
        assert_eq!(block.address, words[1]);
        assert_eq!(block.import_id, words[2].replace("ARN", &arn));
    }
    let china = checked(&[candidate("arn:aws-cn:sqs:cn-north-1:123456789012:jobs")], &[]);
    assert_eq!(china.imports[0].import_id, "https://sqs.cn-north-1.amazonaws.com.cn/123456789012/jobs");
    let iso = checked(&[candidate("arn:aws-iso:sqs:us-iso-east-1:123456789012:jobs")], &[]);
    assert_eq!(iso.imports[0].import_id, "https://sqs.us-iso-east-1.c2s.ic.gov/123456789012/jobs");
}

#[test]
fn ambiguous_and_unknown_types_and_parts_of_resources_are_skipped() {
    let ambiguous = "rds:db:main rds:cluster:main cloudwatch:alarm:cpu kms:key/mrk-1 ssm:parameter/size";
    let unsupported =
        "dynamodb:table/orders/stream/2026-01-01T00:00:00.000 lambda:function:resize:7 s3:bucket/key
        logs:log-group:/app:log-stream:1 sns:alerts:8a21 ecs:service/web apigateway:/restapis/9kb/stages/prod
        ec2:instance/ braket:job/1";
    let of_aws = "events:event-bus/default iam:role/aws-reserved/sso.amazonaws.com/Admin";
    let mut cases = vec![
        ("arn:aws:iam::aws:policy/ReadOnlyAccess".to_owned(), "managed by AWS"),
        ("arn:aws-other:sqs:xx-east-1:123456789012:jobs".to_owned(), "not supported"),
        ("arn:aws:s3".to_owned(), "not a valid ARN"),
        ("arn:aws:sqs:eu-west-1:123456789012:".to_owned(), "not a valid ARN"),
    ];
    for (list, reason) in
        [(ambiguous, "ambiguous"), (unsupported, "not supported"), (of_aws, "managed by AWS")]
    {
        cases.extend(list.split_whitespace().map(|short| (arn(short), reason)));
    }
    for (arn, reason) in cases {
        let generated = checked(&[candidate(&arn)], &[]);
        let [skipped] = &generated.skipped[..] else { panic!("{}", generated.hcl) };
        assert!(skipped.reason.contains(reason), "{skipped:?}");
    }
}

#[test]
fn names_are_valid_unique_and_independent_of_the_order() {
    let long = "x".repeat(200);
    let names = ["Web", "web!", "web 3", "日本", "1st", long.as_str()];
    let arns: Vec<String> = (0..names.len()).map(|number| arn(&format!("ec2:vpc/vpc-{number}"))).collect();
    let mut candidates: Vec<Candidate<'_>> =
        arns.iter().zip(names).map(|(arn, name)| Candidate { name: Some(name), ..candidate(arn) }).collect();
    let taken = ["aws_vpc.web", "aws_subnet.vpc_3"];
    let generated = checked(&candidates, &taken);

    let addresses: Vec<&str> = generated.imports.iter().map(|block| block.address.as_str()).collect();
    let expected = ["web_2", "web_3", "web_3_2", "vpc_3", "_1st", &long[..64]];
    assert_eq!(addresses, expected.map(|name| format!("aws_vpc.{name}")));
    candidates.reverse();
    candidates.push(candidates[0]);
    assert_eq!(checked(&candidates, &taken), generated);
}

#[test]
fn text_from_the_cloud_stays_inside_its_string_or_comment() {
    let text = "${a} %{b} $${c} %%{d} \" \\ \r\n}\nimport {}\t\0\u{1b}\u{2028}\u{202e}é$";
    let log_group = arn(&format!("logs:log-group:{text}"));
    let candidates = [
        Candidate { name: Some(text), account_id: Some(text), region: Some(text), ..candidate(&log_group) },
        Candidate { obstacle: Some(text), ..candidate(text) },
    ];
    let generated = checked(&candidates, &[]);

    assert_eq!(generated.imports[0].import_id, text);
    assert!(!generated.hcl.contains(['\r', '\0', '\u{1b}', '\u{2028}', '\u{202e}']), "{}", generated.hcl);
    assert_eq!(syntax::string("${a} %{b} 5% $"), r#""$${a} %%{b} 5% $""#);
}

#[test]
fn blocks_are_grouped_by_the_provider_configuration_that_they_need() {
    let (vpc, managed) = (arn("ec2:vpc/vpc-1"), arn("ec2:vpc/vpc-2"));
    let mut candidates = vec![
        Candidate { region: Some("global"), ..candidate("arn:aws:iam::123456789012:role/app") },
        Candidate { provider: AssetProvider::Gcp, ..candidate("//storage.googleapis.com/logs") },
        Candidate { obstacle: Some("already managed by workspace network"), ..candidate(&managed) },
        candidate(&vpc),
    ];
    let expected = r#"# Add these blocks to a root module, then generate the configuration of their resources:
#   terraform plan -generate-config-out=generated.tf
# Review generated.tf, which often needs corrections, and commit both files.

# Requires an aws provider for account 123456789012 and region eu-west-1.

import {
  to = aws_vpc.vpc_1
  id = "vpc-1"
}

# Requires an aws provider for account 123456789012 and any region.

import {
  to = aws_iam_role.app
  id = "app"
}

# Skipped //storage.googleapis.com/logs
#   only AWS resources are supported; write its import block manually

# Skipped arn:aws:ec2:eu-west-1:123456789012:vpc/vpc-2
#   already managed by workspace network
"#;
    assert_eq!(checked(&candidates, &[]).hcl, expected);

    for (account_id, region) in
        [(Some(ACCOUNT), Some("us-east-1")), (Some("210987654321"), Some("eu-west-1"))]
    {
        candidates[0] = Candidate { account_id, region, ..candidate("arn:aws:s3:::logs") };
        assert!(checked(&candidates, &[]).hcl.contains("# Warning: these resources are in several accounts"));
    }
}
