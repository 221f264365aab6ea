//! The attributes whose change is a caution, in any provider, except in the places that `scopes` lists.

use super::Harm::*;
use super::conditions::Condition::*;
use super::rules::{EVERY, Rule, any, existing};

/// Attributes that hold JSON or YAML, to which the rules apply as well.
pub(super) const DOCUMENTS: &str = "container_definitions container_properties helm_release:values \
    yaml_body_parsed redrive_policy aws_ecr_lifecycle_policy:policy google_bigquery_table:schema \
    opensearch_ism_policy:body *_settings *_mappings *_rules *configuration configuration_values *delivery_policy";

/// Lists in which one more block can change what the others do. In any other list, it is judged like a new object.
pub(super) const RULE_LISTS: &str = "*rule *rules route routes ingress entry deny bypass_actors taint taints \
    *exclusion* traffic target_group cleanup_policies *transition states container containers access access_policy";

pub(super) const WIDE_NETWORKS: &str = "*/0 */1 */2 */3 */4 */5 */6 0.0.0.0";

/// Words of commands and queries that delete data or skip a check.
const DESTRUCTIVE_WORDS: &str = "drop truncate delete destroy flushall flushdb *:drop *:reset -rf -delete --delete* \
    --insecure* --disable*auth* --*skip*verify*";

/// Objects that decide who can do what, and in which hardly any change is routine.
const ACCESS_CONTROL: &str = "vault_*:* postgresql_*:* azuread_*:* gitlab_*_protection:* onepassword_item:* \
    google_access_context_*:* google_binary_authorization_*:* google_iam_*:* cloudflare_*access_*:*";

#[rustfmt::skip]
pub(super) static RULES: &[Rule] = &[
    // Unusual also for a new object.
    any(TakesOver, On, "allow_overwrite overwrite overwrite_if_exists overwrite_on_create force_overwrite* \
        allow_reassociation replace_existing* force_conflicts take_ownership global_default force_override \
        intercept_children"),
    any(RaisesPrivileges, On, "privileged host_network host_pid host_ipc"),
    any(RaisesPrivileges, Becomes("all sys_admin sys_module sys_ptrace net_admin"), "capabilities.add"),
    any(RaisesPrivileges, Becomes("/ /etc* /proc /root* /var/run* /var/lib/kubelet* *.sock"), "host_path.path \
        host_path"),
    any(RaisesPrivileges, On, "superuser create_role bypass_row_level_security is_admin"),
    any(RaisesPrivileges, Becomes("unconfined"), "*_profile.type"),
    any(RunsCode, Gains(DESTRUCTIVE_WORDS), "command commands args ddl sql query statement"),
    any(RunsCode, Becomes("drop_* *truncate*"), "*_disposition *prep_mode"),
    any(TurnsOff, Added, "vm_stop_schedule+"),
    any(TakesOver, Becomes("_default _required"), "google_logging_*_sink:name"),
    any(ReducesMonitoring, Becomes("false disabled"), "*_auditing_policy:enabled *_alert_policy:state \
        *_threat_protection:enabled *_recorder_status:is_enabled github_*_updates:enabled"),
    any(BlocksAccess, Becomes("caa ds *p=reject*"), "*_record*:type *_record*:content *_record:value records rrdatas"),
    any(GrantsAccess, Becomes("*/service-account-token"), "kubernetes_secret:type"),
    any(LowersProtection, On, "bypass_*"),
    any(Locks, On, "locked is_locked complete_lock lock_branch github_*_ruleset:rules.update"),
    any(GrantsAccess, Becomes("admin owner developer"), "grafana_*:role push_access_level"),
    any(Exposes, Becomes("all public-read* (any)"), "github_*_secret:visibility digitalocean_*:acl branch_pattern"),
    any(BlocksAccess, Added, "hcloud_firewall:apply_to.label_selector"),
    any(Locks, Becomes("compliance locked"), "*retention*.mode *lock_mode *immutability*+"),
    any(BlocksAccess, Becomes("0 0%"), "kubernetes_pod_disruption_budget:max_unavailable"),
    any(BlocksAccess, Becomes("100%"), "kubernetes_pod_disruption_budget:min_available"),
    any(ChangesRoute, Added, "weighted_routing_policy.weight failover_routing_policy.type \
        aws_route53_zone:vpc.vpc_id private_visibility_config.networks.network_url external_ips"),
    any(Exposes, Becomes(WIDE_NETWORKS), "source_addresses source_ips *_access_list:cidr_block \
        *authorized_networks*+ *authorized_ip_ranges *source_ranges allowed_cidr* allowed_ip* \
        ip_restriction.ip_address"),

    existing(TakesOver, Becomes("overwrite"), "resolve_conflicts*"),
    existing(BlocksAccess, Narrows, EVERY),
    existing(ChangesCredentials, On, "manage_master_user_password rotate_immediately"),
    existing(ChangesCredentials, Repointed, "*password *_secret secret_string secret_binary secret_data *_token \
        *api_key *private_key* *shared_key public_key *ssh_key* key_name *access_key *connection_string *kms_*key*_id \
        *kms_key* *encryption_key* key_vault_key_id ca_cert_identifier secret_name \
        secret_key_ref+ secret_ref+ vault_*:data_json"),
    existing(ChangesCredentials, Changed, "*_wo_version"),
    existing(ChangesCredentials, Added, "kms_master_key_id default_kms_key_name auth_token"),

    // Another way to authenticate or authorize locks out the clients that use the old one.
    existing(ChangesMode, Becomes("true"), "*rbac_authorization* azure_rbac_enabled *authentication_only \
        *_auth_only local_*_disabled enable_oslogin block_project_ssh_keys client_certificate_enabled \
        network_policy.enabled transit_encryption_enabled auth_enabled enable_private_endpoint require_ssl \
        requires_session require_partition_filter iap.enabled"),
    existing(ChangesMode, Becomes("aws_iam cognito* custom jwt on required verify"), "authorization authorization_type \
        mfa_configuration mutual_authentication.mode client_certificate_mode connector_enforcement"),
    existing(BlocksAccess, Tightens, "kubernetes_service:type ingress ingress_settings mtls.mode ssl_mode \
        *failure_action protocol origin_protocol_policy client_broker cloudflare_*:action"),
    existing(ChangesMode, Switches, "*lifecycle*:status lifecycle_rule.enabled delete_marker*+ \
        cloudflare_ruleset:enabled volume_mount*.read_only"),

    // Switches. Some names sound like the opposite of what they do, so they come first.
    existing(Exposes, Off, "block_public* ignore_public_acls restrict_public* public_access_prevention private \
        internal *private_endpoint* *private_nodes private_cluster_enabled proxied disable_execute_api_endpoint"),
    existing(LowersProtection, Off, "*protection *protection_enabled disable_api_termination disable_api_stop \
        skip_destroy disable_password* *password*_disabled local_*_disabled *disable_legacy* *force_ssl \
        force_https force_tls read_only_root* volume_mount*.read_only archive_on_destroy"),
    existing(BlocksAccess, Becomes("false disabled"), "endpoint_public_access public_network_access* assign_public_ip \
        ipv4_enabled shared_access_key_enabled local_auth*_enabled"),
    existing(Exposes, BackOn, "*public* ipv4_enabled *anonymous* *unauthenticated* allow_forking allow_external*"),
    existing(RaisesPrivileges, BackOn, "allow_privilege_escalation automount_service_account_token \
        privileged_mode"),
    existing(RaisesPrivileges, Becomes("0 root"), "run_as_user container_definitions.user"),
    existing(RaisesPrivileges, Gains("*cloud-platform"), "scopes oauth_scopes"),
    existing(LowersProtection, BackOn, "delete_* *_on_destroy local_auth*_enabled shared_access_key_enabled \
        *basic_auth*"),
    existing(LowersProtection, On, "force force_destroy force_delete* skip_* purge_* empty_on_delete \
        allow_force_push* allows_* allow_deletions *insecure* allow_http *non_ssl* *legacy_abac admin_enabled \
        allow_major* *auto_delete* *_skip_verify serial_port* *_bypass members_can_* can_approve_* \
        *author_approval allow_merge_on_skipped* drop_cascade deletion_allowed prune"),
    existing(LowersProtection, Becomes("0"), "*force_ssl require_secure_transport fsync autovacuum"),
    existing(LowersProtection, Becomes("skip bypass free"), "action azurerm_security_center_*:tier"),
    existing(LowersProtection, Becomes("whitelist override_origin flexible essentially_off 1.0 1.1"),
        "cloudflare_*:mode cloudflare_zone_setting:value+"),
    existing(LowersProtection, Added, "bypass_actors+ *_bypassers rule_group_override+ disabled_rule_group+ \
        exempted_members excluded_path*+ not_resources"),
    existing(ChangesMode, On, "requester_pays invert_* negate*"),
    existing(TurnsOff, On, "disable disabled disable_* *_disabled suspend *suspended pause paused *_paused \
        auto_pause archived stopped unschedulable *read_only maintenance maintenance_mode \
        development_mode *muted remove_*"),
    existing(TurnsOff, Becomes("false"), "persistence.enabled *_persistence_enabled auth.enabled value.*auth_enabled"),
    existing(ReducesMonitoring, On, "suppress suppress.value drop_event"),
    existing(Restarts, On, "apply_immediately force_update* force_new recreate_pods *replace_on_change preemptible \
        spot *spot_instance* reset_values"),
    existing(Restarts, Added, "instance_market_options+ max_instance_lifetime restore_backup_context+"),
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
        max_versions keep_n older_than expire_after* *time_to_live* google_secret_*:ttl retention_policy_in_days"),
    existing(ExpiresData, Added, "aws_dynamodb_table:ttl.attribute_name"),
    existing(Locks, Added, "google_storage_bucket:retention_policy.retention_period"),
    existing(ChangesMode, Becomes("requester cache_everything"), "payer cache_level"),
    existing(ExpiresData, Becomes("delete"), "lifecycle_rule.action.type cleanup_policies.action cleanup_policy \
        when_scaled when_deleted"),
    existing(ExpiresData, Falls, "*retention*+ *retain*+ keep_count recovery_window* recovery_period* \
        deletion_window* lifecycle_rule.condition+ destroy_scheduled_duration *time_travel* backtrack_window \
        restore_policy.days *_to_keep"),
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
        azuread_*:owners resource_access.id parent_team_id *admins admin_group* access.role access_policy.object_id \
        allowed_principals consumer_accept_lists+ client_id_list metadata.ssh_keys push_allowances write_attributes \
        explicit_auth_flows"),
    existing(LowersProtection, Added, "ref_name.exclude azuread_*:excluded_*"),
    existing(ReducesCapacity, Weakens, "*tier sku* sku.* *_sku billing_mode volume_type storage_type disk_type"),
    existing(ReducesCapacity, Smaller, "*instance_type instance_types *instance_class node_type machine_type \
        vm_size tier sku sku_name *instance_size* server_type *_virtual_machine:size digitalocean_*:size"),
    existing(LowersProtection, Weakens, EVERY),
    existing(LowersProtection, Falls, "required_approv* approvals_required *password_length password_policy+ \
        password_reuse*"),
    existing(LowersProtection, Grows(10.0), "*token_validity *token_lifetime* *session_duration max_lease_ttl* \
        rotation_period automatically_after_days rate_based_statement.limit rate_limit_threshold.count \
        requests_per_period"),
    existing(ReducesCapacity, Grows(2.0), "minimum_origins min_available minimum_healthy_targets* *quorum* \
        child_health_threshold *min_insync*"),
    existing(ReducesCapacity, Becomes("100 100%"), "max_unavailable*"),
    existing(ReducesCapacity, Grows(10.0), "max_unavailable* *cooldown* *backup*.interval* *utilization* target_value"),
    existing(ReducesCapacity, Becomes("0"), "replicas *replica_count desired_capacity max_size max_capacity \
        throttling_*_limit reserved_concurrent_executions deregistration_delay min_healthy_percentage"),
    existing(ReducesCapacity, Shrinks, "*grace_period* requests_per_period liveness_probe.failure* *attempts *retries \
        *receive_count *delivery_count unhealthy_threshold cloudflare_*:threshold auto_pause_delay* *event_age* \
        *record_age*"),
    existing(ReducesCapacity, Expires, "connection_limit daily_limit *statement_timeout daily_data_cap_in_gb \
        bytes_scanned_cutoff* quota_settings.limit"),
    // Limits on how long work may take, unlike the timings of health checks.
    existing(ReducesCapacity, Plummets, "*function*:*timeout* template.timeout *backend_service:timeout_sec \
        *_timeout* lock_duration active_deadline* ack_deadline* \
        liveness_probe.initial_delay* auto*.initial_delay* *retry_duration"),
    existing(ReducesCapacity, Falls, "reserved_concurrent_executions daily_quota_gb *allocated_storage max_size_gb \
        storage_mb quota"),
    existing(ReducesCapacity, Added, "max_*_request_units maximum_concurrency *throughput_limit *time_quota \
        circuit_breakers+ *autoresize_limit"),

    // Filters and routes.
    existing(BlocksAccess, Becomes("deny* block drop reject *challenge under_attack"), "action access *_action \
        effect mode security_level"),
    existing(BlocksAccess, Becomes("whitelist blacklist"), "restriction_type"),
    existing(BlocksAccess, Added, "deny+ taint+ taints+ node_taints node_selector+ required_during*+ blackhole \
        *authorized_ip_ranges ip_restriction+ permissions_boundary rate_limiter.action *authorized_networks_config+ \
        load_balancer_source_ranges trusted_key_groups trusted_signers policy_types denied_* blocked_* \
        restricted_services country_codes node_name runtime_class_name placement_constraints+ user_group_ids \
        binary_authorization+ schema_settings+ fault_injection_policy+ network_profile.network_policy \
        geo_restriction.locations"),
    existing(TurnsOff, Added, "suspended_processes hcloud_server:rescue pagerduty_schedule:end valid_until expires \
        expires_* expiry* not_before* termination_time max_run_duration+"),
    existing(Exposes, Becomes(WIDE_NETWORKS), "ingress+ *_ingress_rule:cidr_* entry.cidr addresses source_address* \
        ip_rules ip_range_filter *cidrs *allow*list* *whitelist* ip_mask *_list_entry:cidr cloudflare_*:ip"),
    existing(Exposes, Becomes("(any)"), "allowed_origins allow_origins patterns_allowed allowed_referrers \
        destination_addresses"),
    existing(Exposes, Becomes("*(any)*"), "*redirect_uris callback_urls"),
    existing(Exposes, Becomes("loadbalancer nodeport"), "service.type value.*service_type"),
    existing(Exposes, Added, "google_*:access_config+ github_repository:pages+"),
    existing(ReducesMonitoring, Added, "exclusions.filter exclusion_filter+ exclude_management* \
        google_logging_*_sink:filter mute_timings pagerduty_schedule:restriction.type"),
    existing(ReducesMonitoring, Grows(6.0), "escalation_delay* group_wait"),
    existing(ReducesMonitoring, Removed, "*logging*+ log_*+ *_log+ *_logs+ *_log_* *_logs_* *audit*+ *monitoring*+ \
        alarm_actions notification_channels *_receiver event_selector+"),
    existing(ReducesMonitoring, Repointed, "*_sink:filter event_selector+"),
    existing(ChangesRoute, MatchesLess, "filter_policy event_pattern"),
    existing(ChangesRoute, Becomes("(any) /(any)"), "path_pattern.values"),
    existing(ChangesRoute, Becomes("redirect route"), "cloudflare_ruleset:action"),
    existing(ChangesRoute, Becomes("4* 5*"), "fixed_response.status_code"),
    existing(ChangesRoute, Differs, "weight *traffic*.percent* traffic_dial_percentage *version_weights+ \
        kubernetes_service:selector+"),
    existing(ChangesRoute, Added, "route.cidr_block route.address_prefix filter_policy default_action.redirect+ \
        redirect_all_requests_to+ forwarding_url+ dns_servers traffic.revision* \
        aws_lambda_function:vpc_config.subnet_ids filter_criteria+ *subscription:*filter+ forward_*to host_aliases+ \
        nameservers custom_error_response.response_code filter_pattern filter_suffix origin_path push_endpoint"),
    existing(ChangesRoute, Changed, "port *_port *port_range* ports *firewall*:priority *security_*:priority \
        *_rule:priority *_endpoint:priority *_origin:priority *route*:*priority precedence preference rule_no \
        rule_number matcher mtu partition_count"),
    existing(ChangesRoute, Repointed, "route+ routes+ destination*+ next_hop* *gateway_id target+ targets+ \
        *_target target_group* target_*tags selector+ *_selector+ default_action+ default_service *backend+ \
        backends+ *backend_service service origin+ origins+ *_pools records record+ rrdatas alias+ aliases host \
        hosts *_host hostname *domain_name *fqdn* *url *uri *endpoint protocol path paths path_pattern+ \
        host_header+ *cidr* *address *addresses *address_prefix* *_ranges *_ips ip_rules *name_servers dns_servers \
        event_pattern filter filter_policy request_path expression traffic+ ip external_name \
        address_space identifier cluster_identifier domain.name contact_point route_to sql_filter route_key \
        *_domain.name *_record:name"),
    existing(ChangesRoute, LeavesProduction, EVERY),

    existing(Restarts, Changed, "aws_instance:user_data*"),
    existing(Restarts, Added, "value.max_connections value.shared_buffers"),
    existing(RunsCode, Differs, "template_body template_url template_content"),
    existing(ChangesMode, Reschedules, "schedule schedule_expression"),
    existing(ChangesMode, Loses("*"), "server_properties access_string rules rules_string"),
    existing(LowersProtection, Loses("*<validate-*"), "xml_content"),
    existing(ChangesReference, Changed, "*_id *_ids *_arn *_arns run_as_user fs_group"),
    existing(ChangesReference, Repointed, "role *_role *service_account* *instance_profile identity+ *group_name \
        *class_name *service_name *bucket *bucket_name *topic claim_name *subnet* network *security_groups *zones \
        node_locations default_branch production_branch remote_ref+ git*:branch git*:pattern cloudflare_*:pattern \
        github_repository:name escalation_policy billing_account security_policy mount_path existing_claim region_name \
        ref_name.include helm_release:repository *_ref.name config_map.name *_secrets.name github_team:name"),
    existing(ChangesMode, Changed, ACCESS_CONTROL),
    existing(ChangesMode, BackOn, ACCESS_CONTROL),
    existing(ChangesMode, Repointed, "eviction_policy alert_creation"),
];
