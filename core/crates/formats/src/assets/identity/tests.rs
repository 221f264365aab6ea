//! Each case is a resource as a provider writes it, with the assets that it must and must not claim.

use serde_json::{Value, json};

use super::*;
use crate::assets::ListingSource;

const ACCOUNT: &str = "111111111111";
const HEX: &str = "0123456789abcdef0";

/// How a listed asset relates to a resource.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Match {
    Same,
    Part,
    Maybe,
    Other,
}
use Match::{Maybe, Other, Part, Same};

fn projects() -> ProjectIds {
    ProjectIds::from([("42".to_owned(), "shop".to_owned())])
}

/// `@` stands for the workspace's region and account, and `#` for the digits of an EC2 ID.
fn expand(text: &str) -> String {
    text.replace(":@:", &format!(":eu-west-1:{ACCOUNT}:")).replace('#', HEX)
}

fn claim(provider: &str, kind: &str, attributes: &Value) -> Option<Claim> {
    let attributes: Value = serde_json::from_str(&expand(&attributes.to_string())).unwrap();
    let needed = attributes.as_object().unwrap().iter().filter(|(name, _)| Identifiers::needs(name));
    let candidates: Vec<_> = needed.flat_map(|(name, value)| Identifiers::candidates(name, value)).collect();
    let (id, arn) = (attributes["id"].as_str(), attributes["arn"].as_str());
    let identifiers =
        &Identifiers::select(AssetProvider::of_resource(provider, kind)?, kind, (id, arn), &candidates);
    let workspace_id = WorkspaceId(Uuid::nil());
    let resource = ManagedResource { workspace_id, address: "a.b", kind, provider, id, arn, identifiers };
    let accounts = WorkspaceAccounts {
        aws_account_id: Some(ACCOUNT.into()),
        region: Some("eu-west-1".into()),
        ..WorkspaceAccounts::default()
    };
    identify_managed(&resource, &accounts, &projects())
}

fn listed(source: ListingSource, id: &str) -> AssetIdentity {
    let target = ListingTarget { source, account_id: ACCOUNT.into(), region: "eu-west-1".into() };
    identify_listed(&ListedAsset { id: expand(id), ..ListedAsset::default() }, &target, &projects())
}

fn check(source: ListingSource, cases: &[(&str, &Value, &str, Match)]) {
    for (kind, attributes, id, expected) in cases {
        let (claim, asset) = (claim("", kind, attributes).unwrap(), listed(source, id));
        let found = if claim.identity.key == asset.key {
            Same
        } else if claim.parts.contains(&asset.key) {
            Part
        } else if asset.loose_key.is_some() && claim.identity.loose_key == asset.loose_key {
            Maybe
        } else {
            Other
        };
        assert_eq!(found, *expected, "{kind} {attributes} and {id}");
    }
}

#[test]
fn arns_match_without_their_qualifiers_and_attachments_claim_nothing() {
    for (kind, attribute, stored, id, expected) in [
        ("aws_s3_bucket", "arn", "aws:s3:::b", "aws:s3:::b", Same),
        ("aws_s3_bucket", "arn", "aws-cn:s3:::b", "aws:s3:::b", Other),
        ("aws_s3_object", "arn", "aws:s3:::b/k", "aws:s3:::b", Other),
        ("aws_sqs_queue", "arn", "aws:sqs:@:q", "aws:sqs:us-east-1:111111111111:q", Other),
        ("aws_sqs_queue", "arn", "aws:sqs:@:q", "aws:sqs:eu-west-1:222222222222:q", Other),
        ("aws_ami", "arn", "aws:ec2:eu-west-1::image/ami-1", "aws:ec2:@:image/ami-1", Same),
        ("aws_ebs_snapshot", "arn", "aws:ec2:eu-west-1::snapshot/snap-#", "aws:ec2:@:snapshot/snap-#", Same),
        ("aws_cloudwatch_log_group", "arn", "aws:logs:@:log-group:/a:*", "aws:logs:@:log-group:/a", Same),
        (
            "aws_cloudwatch_log_stream",
            "arn",
            "aws:logs:@:log-group:a:log-stream:s",
            "aws:logs:@:log-group:a",
            Other,
        ),
        ("aws_lambda_function", "arn", "aws:lambda:@:function:f", "aws:lambda:@:function:f:$LATEST", Same),
        ("aws_lambda_alias", "arn", "aws:lambda:@:function:f:live", "aws:lambda:@:function:f", Other),
        (
            "aws_lambda_function_url",
            "function_arn",
            "aws:lambda:@:function:f",
            "aws:lambda:@:function:f",
            Other,
        ),
        ("aws_lambda_layer_version", "arn", "aws:lambda:@:layer:l:3", "aws:lambda:@:layer:l", Same),
        (
            "aws_ecs_task_definition",
            "arn",
            "aws:ecs:@:task-definition/a:2",
            "aws:ecs:@:task-definition/a:1",
            Same,
        ),
        ("aws_db_instance", "arn", "aws:rds:@:db:a", "aws:rds:@:db:b", Other),
        ("aws_ecs_service", "id", "aws:ecs:@:service/c/s", "aws:ecs:@:service/c/s", Same),
        ("aws_db_snapshot", "db_snapshot_arn", "aws:rds:@:snapshot:s", "aws:rds:@:snapshot:s", Same),
        ("awscc_sns_topic", "topic_arn", "aws:sns:@:t", "aws:sns:@:t", Same),
        ("aws_ebs_default_kms_key", "key_arn", "aws:kms:@:key/k", "aws:kms:@:key/k", Other),
        ("aws_sns_topic_policy", "arn", "aws:sns:@:t", "aws:sns:@:t", Other),
        ("aws_dynamodb_resource_policy", "id", "aws:dynamodb:@:table/t", "aws:dynamodb:@:table/t", Other),
        (
            "aws_lb_listener_certificate",
            "certificate_arn",
            "aws:acm:@:certificate/c",
            "aws:acm:@:certificate/c",
            Other,
        ),
        (
            "aws_secretsmanager_secret_version",
            "arn",
            "aws:secretsmanager:@:secret:s",
            "aws:secretsmanager:@:secret:s",
            Other,
        ),
    ] {
        let attributes = json!({ attribute: format!("arn:{stored}") });
        check(ListingSource::TaggingApi, &[(kind, &attributes, &format!("arn:{id}"), expected)]);
    }
}

#[test]
fn generated_ids_match_within_the_account_and_parts_belong_to_their_parent() {
    let nat = json!({ "id": "nat-#", "network_interface_id": "eni-#" });
    let instance = json!({
        "id": "i-#", "arn": "arn:aws:ec2:us-east-2:222222222222:instance/i-#",
        "root_block_device": [{ "volume_id": "vol-1", "delete_on_termination": false }],
        "ebs_block_device": [{ "volume_id": "vol-2", "delete_on_termination": true },
                             { "volume_id": "vol-3", "delete_on_termination": false }],
    });
    let vpc = json!({ "id": "vpc-1", "arn": "arn:aws:ec2:@:vpc/vpc-1", "default_security_group_id": "sg-1" });
    let cache = json!({ "arn": "arn:aws:elasticache:@:replicationgroup:r", "member_clusters": ["r-001"] });
    let id = |id: &str| json!({ "id": id });
    let cases = [
        ("aws_nat_gateway", &nat, "arn:aws:ec2:@:natgateway/nat-#", Same),
        ("aws_nat_gateway", &nat, "arn:aws:ec2:us-east-2:111111111111:natgateway/nat-#", Same),
        ("aws_nat_gateway", &nat, "arn:aws:ec2:eu-west-1:222222222222:natgateway/nat-#", Maybe),
        ("aws_nat_gateway", &id("nat-1"), "arn:aws:ec2:us-east-2:111111111111:natgateway/nat-1", Maybe),
        ("aws_nat_gateway", &nat, "arn:aws:ec2:@:network-interface/eni-#", Part),
        ("aws_route", &nat, "arn:aws:ec2:@:network-interface/eni-#", Other),
        ("aws_eip", &id("eipalloc-#"), "arn:aws:ec2:@:elastic-ip/eipalloc-#", Same),
        ("awscc_ec2_vpc", &id("vpc-#"), "arn:aws:ec2:@:vpc/vpc-#", Same),
        (
            "aws_vpc_peering_connection_accepter",
            &id("pcx-#"),
            "arn:aws:ec2:@:vpc-peering-connection/pcx-#",
            Part,
        ),
        (
            "aws_vpc_peering_connection_options",
            &id("pcx-#"),
            "arn:aws:ec2:@:vpc-peering-connection/pcx-#",
            Other,
        ),
        ("aws_ec2_tag", &id("vpc-#,Name"), "arn:aws:ec2:@:vpc/vpc-#", Other),
        ("aws_service_discovery_instance", &id("i-#"), "arn:aws:ec2:@:instance/i-#", Other),
        ("aws_s3_bucket_policy", &id("b"), "arn:aws:s3:::b", Other),
        ("aws_ssm_maintenance_window", &id("mw-#"), "arn:aws:ssm:@:maintenancewindow/mw-#", Same),
        ("aws_instance", &instance, "arn:aws:ec2:us-east-2:222222222222:volume/vol-1", Part),
        ("aws_instance", &instance, "arn:aws:ec2:us-east-2:222222222222:volume/vol-2", Part),
        ("aws_instance", &instance, "arn:aws:ec2:us-east-2:222222222222:volume/vol-3", Other),
        ("aws_vpc", &vpc, "arn:aws:ec2:@:security-group/sg-1", Part),
        ("aws_elasticache_replication_group", &cache, "arn:aws:elasticache:@:cluster:r-001", Part),
    ];
    check(ListingSource::TaggingApi, &cases);
}

#[test]
fn key_pairs_and_clusters_match_under_their_generated_ids() {
    let pair = json!({ "id": "deploy", "arn": "arn:aws:ec2:@:key-pair/deploy", "key_pair_id": "key-#" });
    let cluster =
        json!({ "id": "shop", "arn": "arn:aws:rds:@:cluster:shop", "cluster_resource_id": "cluster-AB2C" });
    let cases = [
        ("aws_key_pair", &pair, "arn:aws:ec2:@:key-pair/key-#", Same),
        ("aws_key_pair", &pair, "arn:aws:ec2:@:key-pair/deploy", Part),
        ("aws_key_pair", &pair, "arn:aws:ec2:@:key-pair/key-1", Other),
        ("aws_rds_cluster", &cluster, "arn:aws:rds:@:cluster:shop", Same),
        ("aws_rds_cluster", &cluster, "arn:aws:rds:@:cluster:cluster-ab2c", Part),
        ("aws_docdb_cluster", &cluster, "arn:aws:rds:@:cluster:cluster-AB2C", Part),
        ("aws_rds_cluster", &cluster, "arn:aws:rds:@:cluster:cluster-other", Other),
    ];
    check(ListingSource::TaggingApi, &cases);
}

#[test]
fn google_ids_that_are_not_asset_paths_match() {
    let (mapping, version) =
        ("locations/l/namespaces/shop/domainmappings/a.b", "apps/shop/services/s/versions/v");
    let record = "projects/shop/managedZones/z/rrsets/a.b./A";
    for (kind, id, name, expected) in [
        ("logging_metric", "app/errors", "logging/projects/42/metrics/app%2Ferrors", Same),
        ("logging_metric", "errors", "logging/projects/other/metrics/errors", Other),
        ("cloud_run_domain_mapping", mapping, "run/projects/shop/locations/l/domainmappings/a.b", Same),
        ("app_engine_application", "shop", "appengine/apps/shop", Same),
        ("app_engine_application", "shop", "appengine/projects/42/locations/l/applications/shop", Same),
        ("app_engine_application", "shop", "appengine/apps/shop/services/s", Other),
        ("app_engine_standard_app_version", version, "appengine/apps/shop/services/s/versions/v", Same),
        ("spanner_instance_config", "shop/c", "spanner/projects/shop/instanceConfigs/c", Same),
        ("dns_record_set", record, "dns/projects/shop/managedZones/z/rrsets/a.b./A", Same),
        ("dns_record_set", record, "dns/projects/shop/managedZones/7/rrsets/a.b./A", Maybe),
        ("dns_record_set", record, "dns/projects/shop/managedZones/private/rrsets/a.b./A", Other),
    ] {
        let name = format!("//{}", name.replacen('/', ".googleapis.com/", 1));
        let attributes = json!({ "id": id, "project": "shop" });
        check(ListingSource::CloudAsset, &[(&format!("google_{kind}"), &attributes, &name, expected)]);
    }
}

#[test]
fn a_record_set_is_renamed_if_its_zone_is_in_a_state() {
    let mut zones = DnsZones::default();
    zones.add(&ManagedResource {
        workspace_id: WorkspaceId(Uuid::nil()),
        address: "a.b",
        kind: "google_dns_managed_zone",
        provider: "google",
        id: Some("projects/shop/managedZones/z"),
        arn: None,
        identifiers: &Identifiers { parts: vec!["7".into()], ..Identifiers::default() },
    });
    let name = |zone: &str| format!("//dns.googleapis.com/projects/shop/managedZones/{zone}/rrsets/a.b./A");
    let renamed =
        |zone| zones.rename(&ListedAsset { id: name(zone), ..ListedAsset::default() }).map(|asset| asset.id);
    assert_eq!([renamed("7"), renamed("8")], [Some(name("z")), None]);
}

#[test]
fn azure_ids_ignore_case() {
    let path = |rest: &str| format!("/subscriptions/AB/resourceGroups/Shop/providers/Microsoft.{rest}");
    let (vm, subnet) = ("Compute/virtualMachines/Web", "Network/virtualNetworks/n/subnets/s");
    let link = "ServiceNetworking/trafficControllers/t/associations/a";
    for (kind, stored, id, expected) in [
        ("azurerm_linux_virtual_machine", vm, vm, Same),
        ("azurerm_linux_virtual_machine", vm, "Compute/disks/os", Part),
        ("azapi_resource", "App/jobs/j?api-version=2024-03-01", "App/jobs/j", Same),
        ("azapi_update_resource", vm, vm, Other),
        ("azurerm_subnet_route_table_association", subnet, subnet, Other),
        ("azurerm_application_load_balancer_subnet_association", link, link, Same),
        (
            "azurerm_storage_account_network_rules",
            "Storage/storageAccounts/s",
            "Storage/storageAccounts/s",
            Other,
        ),
    ] {
        let attributes = json!({ "id": path(stored), "os_disk": [{ "name": "os" }] });
        check(ListingSource::ResourceGraph, &[(kind, &attributes, &path(id).to_uppercase(), expected)]);
    }
    let asset = listed(ListingSource::ResourceGraph, &path(subnet));
    assert_eq!(asset.account_id.as_deref(), Some("ab"));
    assert_eq!(asset.asset_type, "microsoft.network/virtualnetworks/subnets");
}

#[test]
fn google_names_match_by_project_id_or_number_within_one_service() {
    let id = |id: &str| json!({ "id": id, "project": "shop" });
    let machine = json!({ "id": "web",
        "self_link": "https://www.googleapis.com/compute/beta/projects/shop/zones/z/instances/web",
        "boot_disk": [{ "source": "https://www.googleapis.com/compute/v1/projects/shop/zones/z/disks/web" }] });
    let zone = json!({ "id": "projects/shop/managedZones/z", "managed_zone_id": 7 });
    let (instance, topic) = (id("projects/shop/locations/l/instances/i"), id("projects/shop/topics/t"));
    for (kind, attributes, name, expected) in [
        ("compute_instance", &machine, "compute/projects/shop/zones/z/instances/web", Same),
        ("compute_instance", &machine, "compute/projects/other/zones/z/instances/web", Other),
        ("compute_instance", &machine, "compute/projects/42/zones/z/disks/web", Part),
        ("storage_bucket", &id("b"), "storage/b", Same),
        ("storage_bucket_iam_policy", &id("b/b"), "storage/b", Other),
        ("pubsub_topic", &topic, "pubsub/projects/42/topics/t", Same),
        ("pubsub_topic_iam_policy", &topic, "pubsub/projects/shop/topics/t", Other),
        ("project", &id("projects/shop"), "cloudresourcemanager/projects/42", Same),
        ("compute_project_cloud_armor_tier", &id("projects/shop"), "compute/projects/shop", Other),
        ("project_service", &id("shop/a.b"), "serviceusage/projects/42/services/a.b", Same),
        ("sql_database_instance", &id("db"), "cloudsql/projects/shop/instances/db", Same),
        (
            "cloud_run_service",
            &id("locations/l/namespaces/shop/services/s"),
            "run/projects/shop/locations/l/services/s",
            Same,
        ),
        (
            "container_cluster",
            &id("projects/shop/locations/z/clusters/c"),
            "container/projects/shop/zones/z/clusters/c",
            Same,
        ),
        (
            "service_account",
            &id("projects/shop/serviceAccounts/a@b"),
            "iam/projects/shop/serviceAccounts/a@b",
            Same,
        ),
        ("dns_managed_zone", &zone, "dns/projects/shop/managedZones/7", Part),
        ("redis_instance", &instance, "file/projects/shop/locations/l/instances/i", Other),
        (
            "secure_source_manager_instance",
            &instance,
            "securesourcemanager/projects/shop/locations/l/instances/i",
            Maybe,
        ),
    ] {
        let name = format!("//{}", name.replacen('/', ".googleapis.com/", 1));
        check(ListingSource::CloudAsset, &[(&format!("google_{kind}"), attributes, &name, expected)]);
    }
}

#[test]
fn the_provider_name_decides_the_cloud_in_any_registry() {
    for (provider, expected) in [
        ("registry.opentofu.org/hashicorp/aws", Some(AssetProvider::Aws)),
        ("registry.terraform.io/hashicorp/google-beta", Some(AssetProvider::Gcp)),
        ("registry.terraform.io/azure/azapi", Some(AssetProvider::Azure)),
        ("azurerm", Some(AssetProvider::Azure)),
        ("registry.terraform.io/hashicorp/random", None),
        ("terraform.io/builtin/terraform", None),
    ] {
        assert_eq!(
            claim(provider, "t", &json!({})).map(|claim| claim.identity.provider),
            expected,
            "{provider}"
        );
    }
}

#[test]
fn an_asset_is_located_by_its_arn_before_its_listing_or_workspace() {
    let describe = |asset: AssetIdentity| {
        [asset.asset_type, asset.account_id.unwrap(), asset.region.unwrap_or_default()].join(" ")
    };
    for (id, expected) in [
        ("arn:aws:s3:::b", "s3:bucket 111111111111 eu-west-1"),
        ("arn:aws:route53:::hostedzone/Z", "route53:hostedzone 111111111111 global"),
        ("arn:aws-us-gov:rds:us-gov-west-1:2:db:a", "rds:db 2 us-gov-west-1"),
        ("arn:aws:apigateway:us-east-2::/restapis/a", "apigateway:restapis 111111111111 us-east-2"),
    ] {
        assert_eq!(describe(listed(ListingSource::TaggingApi, id)), expected);
        assert_eq!(describe(claim("aws", "aws_x", &json!({ "arn": id })).unwrap().identity), expected);
    }
    assert_eq!(describe(listed(ListingSource::TaggingApi, "arn:aws:s3")), "unknown 111111111111 ");
}
