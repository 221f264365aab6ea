//! The attributes whose change is a caution, in any provider, except in the places that `scopes` lists.

use super::Harm::*;
use super::conditions::Condition::*;
use super::rules::{EVERY, Rule, any, except, existing};

/// Attributes that hold JSON or YAML, to which the rules apply as well.
pub(super) const DOCUMENTS: &str = "container_definitions container_properties helm_release:values \
    yaml_body_parsed redrive_policy aws_ecr_lifecycle_policy:policy google_bigquery_table:schema \
    opensearch_ism_policy:body";

/// Lists in which one more block can change what the others do. In any other list, it is judged like a new object.
pub(super) const RULE_LISTS: &str = "*rule *rules route routes ingress entry deny bypass_actors taint taints \
    *exclusion* traffic target_group cleanup_policies *transition states container containers";

const WIDE_NETWORKS: &str = "*/0 */1 */2 */3 */4 */5 */6 0.0.0.0";

/// Objects that decide who can do what, and in which hardly any change is routine.
const ACCESS_CONTROL: &str = "vault_*:* postgresql_*:* azuread_*:* gitlab_*_protection:* onepassword_item:*";

const OLD_VERSIONS: &str = "noncurrent_version_expiration+ actions.version+ actions.snapshot+";

/// Numbers that are no capacity.
const TUNING: &str = "priority order position *history_limit *ttl *interval* *period* *threshold* *thresholds+ \
    *delay* *cooldown* duration for *timeout* *deadline* *_seconds *_sec *_minutes *_ms *retries *attempts *backoff* \
    *hour hours minute* day day_of_* *window* *utilization* target_value batch_size *probe.*+ health_check.*";

/// The first rule that selects an attribute, and whose condition applies to its values, decides.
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
        annotations.*_snippet"),
    any(TakesOver, On, "annotations.*is_default_class"),
    existing(Exposes, Becomes(WIDE_NETWORKS), "annotations.*source_range* annotations.*cidrs"),
    existing(ChangesMode, Changed, "tags.*backup* tags.kubernetes_io* tags.k8s_io* tags.karpenter* \
        annotations.*source_range* annotations.*cidrs annotations.*_auth* annotations.*ssl* annotations.*cert* \
        annotations.*load_balancer* annotations.*scheme annotations.*ingress annotations.*ingress_class \
        annotations.*hostname annotations.*role_arn annotations.*service_account annotations.*client_id \
        annotations.*resource_policy"),
    existing(ReducesCapacity, Shrinks, "annotations.*_scale"),
    existing(ChangesRoute, Changed, "digitalocean_droplet:tags"),
    existing(LowersProtection, Falls, "wait_timer"),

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
        startup_cpu_boost use_32_bit_worker remote_debugging* helm_release:create_namespace helm_release:atomic \
        helm_release:cleanup_on_fail resources.requests+ ssl_certificate_name"),
    except(Replaced, "email emails *email_address* *_email_addresses"),
    // Rotated certificates and stored secrets, and another address of a single host in an allow list.
    except(Opaque, "ssl_certificate *certificates"),
    except(Repointed, "*certificate_arn *certificate_id certificate_body kubernetes_secret:data+ *_secret:value+ \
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

    // Unusual also for a new object.
    any(TakesOver, On, "allow_overwrite overwrite overwrite_if_exists overwrite_on_create force_overwrite* \
        allow_reassociation replace_existing* force_conflicts take_ownership global_default"),
    any(RaisesPrivileges, On, "privileged host_network host_pid host_ipc"),
    any(RaisesPrivileges, Becomes("all sys_admin sys_module sys_ptrace net_admin"), "capabilities.add"),
    any(RaisesPrivileges, Becomes("/ /etc* /proc /root* /var/run* /var/lib/kubelet* *.sock"), "host_path.path \
        host_path"),
    any(RaisesPrivileges, On, "superuser create_role bypass_row_level_security is_admin"),
    any(LowersProtection, On, "bypass_*"),
    any(Locks, On, "locked is_locked complete_lock lock_branch github_*_ruleset:rules.update"),
    any(GrantsAccess, Becomes("admin owner developer"), "grafana_*:role push_access_level"),
    any(Exposes, Becomes("all public-read* (any)"), "github_*_secret:visibility digitalocean_*:acl branch_pattern"),
    any(BlocksAccess, Added, "hcloud_firewall:apply_to.label_selector"),
    any(Locks, Becomes("compliance locked"), "*retention*.mode *lock_mode *immutability*+"),
    any(BlocksAccess, Becomes("0 0%"), "kubernetes_pod_disruption_budget:max_unavailable"),
    any(BlocksAccess, Becomes("100%"), "kubernetes_pod_disruption_budget:min_available"),
    any(ChangesRoute, Added, "weighted_routing_policy.weight failover_routing_policy.type \
        aws_route53_zone:vpc.vpc_id private_visibility_config.networks.network_url"),
    any(Exposes, Becomes(WIDE_NETWORKS), "source_addresses source_ips *_access_list:cidr_block \
        *authorized_networks*+ *authorized_ip_ranges *source_ranges allowed_cidr* allowed_ip* ip_restriction.ip_address"),

    existing(TakesOver, Becomes("overwrite"), "resolve_conflicts*"),
    existing(BlocksAccess, Narrows, EVERY),
    existing(ChangesCredentials, On, "manage_master_user_password rotate_immediately"),
    existing(ChangesCredentials, Repointed, "*password *_secret secret_string secret_binary secret_data *_token \
        *api_key *private_key* public_key *ssh_key* key_name *access_key *connection_string *kms_*key*_id \
        *kms_key* *encryption_key* key_vault_key_id ca_cert_identifier secret_name \
        secret_key_ref+ secret_ref+ vault_*:data_json"),
    existing(ChangesCredentials, Changed, "*_wo_version"),

    // Another way to authenticate or authorize locks out the clients that use the old one.
    existing(ChangesMode, Becomes("true"), "*rbac_authorization* azure_rbac_enabled *authentication_only \
        *_auth_only local_account_disabled enable_oslogin block_project_ssh_keys client_certificate_enabled \
        network_policy.enabled"),

    // Switches. Some names sound like the opposite of what they do, so they come first.
    existing(Exposes, Off, "block_public* ignore_public_acls restrict_public* public_access_prevention private \
        internal *private_endpoint* *private_nodes private_cluster_enabled proxied"),
    existing(LowersProtection, Off, "*protection *protection_enabled disable_api_termination disable_api_stop \
        skip_destroy disable_password* *password*_disabled local_*_disabled *disable_legacy* *force_ssl \
        force_https force_tls read_only_root* volume_mount*.read_only archive_on_destroy"),
    existing(BlocksAccess, Becomes("false disabled"), "endpoint_public_access public_network_access*"),
    existing(Exposes, BackOn, "*public* ipv4_enabled *anonymous* *unauthenticated* allow_forking allow_external*"),
    existing(RaisesPrivileges, BackOn, "allow_privilege_escalation automount_service_account_token \
        privileged_mode"),
    existing(RaisesPrivileges, Becomes("0 root"), "run_as_user container_definitions.user"),
    existing(LowersProtection, BackOn, "delete_* *_on_destroy local_auth*_enabled shared_access_key_enabled \
        *basic_auth*"),
    existing(LowersProtection, On, "force force_destroy force_delete* skip_* purge_* empty_on_delete \
        allow_force_push* allows_* allow_deletions *insecure* allow_http *non_ssl* *legacy_abac admin_enabled \
        allow_major* *auto_delete* *_skip_verify preview serial_port* *_bypass members_can_* can_approve_* \
        *author_approval allow_merge_on_skipped* drop_cascade deletion_allowed"),
    existing(LowersProtection, Becomes("0"), "*force_ssl require_secure_transport fsync autovacuum"),
    existing(LowersProtection, Becomes("skip bypass free"), "action azurerm_security_center_*:tier"),
    existing(LowersProtection, Added, "bypass_actors+ *_bypassers"),
    existing(ChangesMode, On, "transit_encryption_enabled auth_enabled requester_pays invert_* source_dest_check"),
    existing(TurnsOff, On, "disable disabled disable_* *_disabled suspend *suspended pause paused *_paused \
        auto_pause archived stopped unschedulable *read_only maintenance maintenance_mode \
        development_mode *muted remove_*"),
    existing(TurnsOff, Becomes("false"), "persistence.enabled *_persistence_enabled auth.enabled value.*auth_enabled"),
    existing(ReducesMonitoring, On, "suppress suppress.value drop_event"),
    existing(Restarts, On, "apply_immediately force_update* force_new recreate_pods *replace_on_change preemptible \
        spot *spot_instance* reset_values"),
    existing(ReducesMonitoring, Off, "*logging*+ log_*+ *_log+ *_logs+ *audit*+ *monitoring*+ *alarm*+ *alert*+ \
        *_trail *_events notify_* actions_enabled"),
    existing(LowersProtection, Off, "*protect*+ *encrypt*+ *backup*+ *versioning*+ *recovery*+ *retention*+ \
        *soft_delete*+ *ssl* *tls* *https* *mfa*+ *rotation* *validation* *scan* require* enforce* multi_az \
        *redundan* *failover* *rbac* *shielded*+ run_as_non_root http_tokens"),

    // Lifetimes of data.
    existing(ExpiresData, Expires, "aws_cloudwatch_log_group:retention_in_days expiration+ *_expiration+ \
        expiration_policy.ttl *expiration_days *expiration_ms expiration_time expiration_date expire_time \
        delete_after* aws_dynamodb_table:ttl.enabled azurerm_cosmosdb_*:default_ttl* default_message_ttl \
        auto_delete_on_idle selection.count_number max_age.d* min_index_age delete_version_after \
        max_versions keep_n older_than expire_after*"),
    existing(ExpiresData, Added, "aws_dynamodb_table:ttl.attribute_name google_secret_*:ttl"),
    existing(Locks, Added, "google_storage_bucket:retention_policy.retention_period"),
    existing(ChangesMode, Becomes("requester cache_everything"), "payer cache_level"),
    existing(ExpiresData, Becomes("delete"), "lifecycle_rule.action.type cleanup_policies.action cleanup_policy"),
    existing(ExpiresData, Falls, "*retention*+ *retain*+ keep_count recovery_window* recovery_period* \
        deletion_window* lifecycle_rule.condition+ destroy_scheduled_duration"),
    existing(ExpiresData, Repointed, "*lifecycle*:prefix lifecycle_rule+ prefix_match *backup*:schedule \
        *backup*:frequency *backup*:resources *maxmemory_policy"),

    // Versions, sizes and other ranks.
    existing(LowersProtection, OlderTls, "*tls_version* *tls_min* minimum_protocol_version ssl_policy \
        aws_*:*security_policy"),
    existing(ChangesVersion, Upgrades, "engine *engine_version* kubernetes_version cluster_version \
        orchestrator_version *master_version google_*:node_version database_version redis_version kafka_version \
        elasticsearch_version mongo*_version *cluster:version *node_group:version *node_pool:version \
        *_server:version release_channel+ *channel_upgrade *upgrade_channel helm_release:chart"),
    existing(ChangesVersion, Leaps, "version *_version"),
    existing(Exposes, Weakens, "visibility* kubernetes_service:type ingress ingress_settings"),
    existing(GrantsAccess, Weakens, "*permission"),
    existing(GrantsAccess, Changed, "gitlab_*:*_access_level gitlab_*:*_creation_level"),
    existing(GrantsAccess, Added, "vault_*:*policies vault_*:allowed_* vault_*:member_* postgresql_role:roles \
        azuread_*:owners resource_access.id parent_team_id grafana_*:admins"),
    existing(LowersProtection, Added, "ref_name.exclude azuread_*:excluded_*"),
    existing(ReducesCapacity, Weakens, "*tier sku* sku.* *_sku billing_mode volume_type storage_type disk_type"),
    existing(ReducesCapacity, Smaller, "*instance_type instance_types *instance_class node_type machine_type \
        vm_size tier sku sku_name *instance_size* server_type *_virtual_machine:size digitalocean_*:size"),
    existing(LowersProtection, Weakens, EVERY),
    existing(LowersProtection, Falls, "required_approv* approvals_required *password_length password_policy+ \
        password_reuse*"),
    existing(LowersProtection, Grows(10.0), "*token_validity *token_lifetime* session_duration max_lease_ttl*"),
    existing(ReducesCapacity, Grows(2.0), "minimum_origins min_available minimum_healthy_targets* *quorum* \
        child_health_threshold *min_insync*"),
    existing(ReducesCapacity, Becomes("100 100%"), "max_unavailable*"),
    existing(ReducesCapacity, Grows(10.0), "max_unavailable*"),
    existing(ReducesCapacity, Becomes("0"), "replicas *replica_count desired_capacity max_size max_capacity throttling_*_limit \
        reserved_concurrent_executions deregistration_delay"),
    existing(ReducesCapacity, Shrinks, "*grace_period* requests_per_period"),
    // Limits on how long work may take, unlike other timeouts.
    existing(ReducesCapacity, Plummets, "*function*:*timeout* template.timeout *backend_service:timeout_sec \
        visibility_timeout* idle_timeout request_timeout first_byte_timeout active_deadline* ack_deadline* \
        liveness_probe.initial_delay* auto_resolve_timeout"),
    existing(ReducesCapacity, Expires, "connection_limit daily_limit *statement_timeout"),
    existing(ReducesCapacity, Falls, "reserved_concurrent_executions daily_quota_gb"),

    // Filters and routes.
    existing(BlocksAccess, Becomes("deny* block drop reject *challenge under_attack"), "action access *_action \
        effect mode security_level"),
    existing(BlocksAccess, Becomes("whitelist blacklist"), "restriction_type"),
    existing(BlocksAccess, Added, "deny+ taint+ taints+ node_taints node_selector+ required_during*+ blackhole \
        *authorized_ip_ranges ip_restriction+ permissions_boundary rate_limiter.action"),
    existing(TurnsOff, Added, "suspended_processes hcloud_server:rescue pagerduty_schedule:end valid_until"),
    existing(Exposes, Becomes(WIDE_NETWORKS), "ingress+ *_ingress_rule:cidr_* entry.cidr addresses source_address* \
        ip_rules ip_range_filter"),
    existing(Exposes, Becomes("(any)"), "allowed_origins allow_origins patterns_allowed"),
    existing(Exposes, Becomes("loadbalancer nodeport"), "service.type value.*service_type"),
    existing(Exposes, Added, "google_*:access_config+"),
    existing(ReducesMonitoring, Added, "exclusions.filter exclusion_filter+ exclude_management* \
        mute_timings pagerduty_schedule:restriction.type"),
    existing(ReducesMonitoring, Grows(6.0), "escalation_delay* group_wait"),
    existing(ReducesMonitoring, Removed, "*logging*+ log_*+ *_log+ *_logs+ *_log_* *_logs_* *audit*+ *monitoring*+ \
        alarm_actions notification_channels *_receiver event_selector+"),
    existing(ReducesMonitoring, Repointed, "*_sink:filter event_selector+"),
    existing(ChangesRoute, Becomes("(any) /(any)"), "path_pattern.values"),
    existing(ChangesRoute, Becomes("redirect route"), "cloudflare_ruleset:action"),
    existing(ChangesRoute, Becomes("4* 5*"), "fixed_response.status_code"),
    existing(ChangesRoute, Differs, "weight *traffic*.percent* traffic_dial_percentage *version_weights+ \
        kubernetes_service:selector+"),
    existing(ChangesRoute, Added, "route.cidr_block route.address_prefix filter_policy default_action.redirect+ \
        redirect_all_requests_to+ forwarding_url+ forward_to dns_servers traffic.revision* \
        aws_lambda_function:vpc_config.subnet_ids"),
    existing(ChangesRoute, Changed, "port *_port *port_range* ports *firewall*:priority *security_*:priority"),
    existing(ChangesRoute, Repointed, "route+ routes+ destination*+ next_hop* *gateway_id target+ targets+ \
        *_target target_group* target_*tags selector+ *_selector+ default_action+ default_service *backend+ \
        backends+ *backend_service service origin+ origins+ *_pools records record+ rrdatas alias+ aliases host \
        hosts *_host hostname *domain_name *fqdn* *url *uri *endpoint protocol path paths path_pattern+ \
        host_header+ *cidr* *address *addresses *address_prefix* *_ranges *_ips ip_rules *name_servers dns_servers \
        event_pattern filter filter_policy health_check.matcher request_path expression traffic+ ip external_name \
        address_space identifier domain.name contact_point route_to"),
    existing(ChangesRoute, LeavesProduction, EVERY),

    existing(Restarts, Changed, "aws_instance:user_data*"),
    existing(Restarts, Added, "value.max_connections value.shared_buffers"),
    existing(RunsCode, Differs, "template_body template_url template_content"),
    existing(ChangesReference, Changed, "*_id *_ids *_arn *_arns"),
    existing(ChangesReference, Repointed, "role *_role *service_account* *instance_profile identity+ *group_name \
        *class_name *service_name *bucket *bucket_name *topic claim_name *subnet* network *security_groups *zones \
        node_locations default_branch git*:branch git*:pattern cloudflare_*:pattern github_repository:name \
        escalation_policy billing_account security_policy mount_path existing_claim region_name ref_name.include \
        helm_release:repository"),
    existing(ChangesMode, Changed, ACCESS_CONTROL),
    existing(ChangesMode, BackOn, ACCESS_CONTROL),
    existing(ChangesMode, Repointed, "eviction_policy alert_creation"),

    // Tuning.
    except(Differs, "env container_definitions.secrets aws_ssm_parameter:*"),
    except(Shrinks, TUNING),
    existing(RemovesSetting, Removed, "*rotation* *retention* *recovery*"),
    except(Removed, TUNING),

    // The last rules catch what no name above does. The named ones also count values that are hidden or unknown.
    existing(TurnsOff, Off, "*enable* status state *_state active activation_policy"),
    existing(TurnsOff, Off, EVERY),
    existing(ReducesCapacity, Shrinks, "*replica* *count *capacity* *_size *instances *nodes min_* max_* \
        *concurren* *throughput *memory* cpu limit *_limit *iops *_units limits+ hard+"),
    existing(ReducesCapacity, Plummets, EVERY),
    except(On, "mode *_mode"),
    existing(ChangesMode, Repointed, "mode *_mode *auth*_type authorization *traffic_policy concurrency_policy \
        failure_policy health_check_type enforcement object_ownership architectures kubernetes_service:type"),
    except(Removed, "limits.cpu helm_release:values.*+ helm_release:set.*+ args depends_on exclude excludes \
        excluded_* ignore_* exclusion exclusions *expose*_headers"),
    existing(RemovesSetting, Removed, EVERY),
];
