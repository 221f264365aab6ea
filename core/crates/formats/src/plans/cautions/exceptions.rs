//! The changes that are routine although `attributes` or `fallbacks` would select them, and where that ends.

use super::Harm::*;
use super::attributes::WIDE_NETWORKS;
use super::conditions::Condition::*;
use super::rules::{Rule, any, except, existing};

const OLD_VERSIONS: &str = "noncurrent_version_expiration+ actions.version+ actions.snapshot+";

#[rustfmt::skip]
pub(super) static RULES: &[Rule] = &[
    // Tags, labels and annotations that other systems act on, and values that would pass for exceptions.
    existing(ChangesRoute, Differs, "google_compute_*instance*:tags node_config.tags annotations.*canary* \
        annotations.*rewrite*"),
    existing(ChangesRoute, Loses("*"), "*_record:value+ *_record:content records rrdatas"),
    existing(ChangesRoute, Changed, "*_record:value+ *_record:content target_group.arn target.id \
        aws_cloudwatch_event_target:arn"),
    existing(ChangesVersion, RiskyImage, "image image_uri"),
    existing(LowersProtection, Loses("*"), "annotations.*middlewares"),
    existing(LowersProtection, Removed, "annotations.*middlewares"),
    existing(LowersProtection, Becomes("privileged"), "labels.pod_security*enforce"),
    existing(ChangesMode, Differs, "labels.pod_security*enforce labels.istio* annotations.*_inject \
        annotations.*_snippet annotations.*load_balancer_internal annotations.*load_balancer_type \
        annotations.*proxy_protocol annotations.*sync_options"),
    any(TakesOver, On, "annotations.*is_default_class"),
    any(TurnsOff, Becomes("*:stop* *:delete* *:terminate* *:reboot*"), "aws_scheduler_schedule:target.arn"),
    existing(Exposes, Becomes(WIDE_NETWORKS), "annotations.*source_range* annotations.*cidrs"),
    existing(ChangesMode, Changed, "tags.*backup* tags.kubernetes_io* tags.k8s_io* tags.karpenter* \
        annotations.*source_range* annotations.*cidrs annotations.*_auth* annotations.*ssl* annotations.*cert* \
        annotations.*load_balancer* annotations.*scheme annotations.*ingress annotations.*ingress_class \
        annotations.*hostname annotations.*role_arn annotations.*service_account annotations.*client_id \
        annotations.*resource_policy annotations.*cloudsql* annotations.*vpc_access* tag.value.k8s_io*"),
    existing(ReducesCapacity, Shrinks, "annotations.*_scale"),
    existing(ChangesRoute, Changed, "digitalocean_droplet:tags *node_group:labels+ node_config.labels+ node_labels+ \
        template.metadata.labels.app"),
    existing(ChangesRoute, Removed, "kubernetes_*:template.metadata.labels+ kubernetes_namespace:labels+"),
    existing(ChangesReference, Repointed, "service_account.email"),
    existing(ChangesMode, Replaced, "bypass_mode"),
    existing(LowersProtection, Falls, "wait_timer"),
    existing(ChangesRoute, Grows(1000.0), "*_record*:ttl"),
    existing(ChangesMode, Added, "aws_cloudfront_*:min_ttl aws_cloudfront_*:default_ttl edge_cache_ttl"),
    existing(ReducesCapacity, Grows(20.0), "requests.cpu requests.memory"),

    // Descriptions, releases of an application, and settings of Terraform itself.
    except(Differs, "tags+ tag+ tags_all+ labels+ user_labels+ resource_labels+ effective_*+ terraform_labels+ \
        annotations+ *description comment display_name documentation+ message topics homepage_url id arn etag \
        *fingerprint *qualified*arn *version_id resource_version image+ image_id image_uri image_name *image_tag \
        *_image source_image_id image_pull_policy ami task_definition layers lambda_arn s3_key source_code_size \
        wait wait_* publish force_new_deployment apply_method *maintenance_window+ *backup_window dimensions+ \
        preferred_during*+ expired_object_delete_marker abort_incomplete*+ github_*:has_* github_*:allow_*_merge \
        github_*:allow_merge_commit github_*:allow_update_branch github_*:*_commit_* delete_branch_on_merge \
        *_record*:ttl aws_cloudfront_*:*_ttl"),
    except(Differs, "docker_image_* image_version image_identifier *app_version application_stack+ runtime_version \
        storage_source+ source_archive_object s3_object_version filename zip_deploy_file *invoke_arn active_version \
        cloned_version latest_*revision* file_paths+ included_files ignored_files *icon_url *logo_url *logo_uri \
        *avatar* runbook* bypass_mode auto_minor_version_upgrade sampled_requests_enabled cpu_idle \
        startup_cpu_boost use_32_bit_worker helm_release:create_namespace helm_release:atomic \
        helm_release:cleanup_on_fail resources.requests+ ssl_certificate_name"),
    except(Becomes("false"), "remote_debugging*"),
    except(Replaced, "email emails *email_address* *_email_addresses"),
    // Rotated certificates and stored secrets, and another address of a single host in an allow list.
    except(Opaque, "ssl_certificate"),
    except(Replaced, "*certificate_arn *certificate_id certificate_body kubernetes_secret:data+ *_secret:value+ \
        *_secret:*_value"),
    except(Stays("*/32 */128"), "cidr_blocks ipv6_cidr_blocks source_ranges source_address_prefixes addresses \
        *authorized_ip_ranges public_access_cidrs cidr_blocks.cidr_block ip_restriction.ip_address"),
    except(Becomes("disabled"), "ftps_state mfa_delete"),
    except(Becomes(WIDE_NETWORKS), "egress+"),
    except(Becomes("0"), "aws_dynamodb_table:*_capacity"),
    except(Stays("0 1 2"), "min_instance_count min_instances azurerm_container_app:min_replicas"),
    except(Replaced, "response_headers_policy_id *function_association.*_arn"),

    // Housekeeping in a bucket, unless objects become unreadable or there is hardly time to restore one.
    existing(ChangesMode, Becomes("*archive*"), "storage_class access_tier"),
    existing(ExpiresData, Plummets, OLD_VERSIONS),
    existing(ExpiresData, Becomes("1 2 3"), "noncurrent_version_expiration.*days version.delete_* snapshot.delete_*"),
    except(Differs, OLD_VERSIONS),
    except(Differs, "transition+ noncurrent_version_transition+ transition_* tier_to_cool* tier_to_cold*"),
];
