//! The places where names mean something else than in infrastructure, and which therefore have their own rules.

use super::Harm::*;
use super::conditions::Condition::*;
use super::rules::{EVERY, Rule, any, except, existing};
use super::{attributes, exceptions, fallbacks, names};

static INFRASTRUCTURE: [&[Rule]; 3] = [exceptions::RULES, attributes::RULES, fallbacks::RULES];

/// The first scope that selects an attribute applies.
#[rustfmt::skip]
static SCOPES: [(&str, &[Rule]); 3] = [
    ("terraform_data:* null_resource:* local_*:* random_*:* time_*:* tls_*:* *dashboard*:* timeouts+ \
        azurerm_consumption_budget_*:* aws_budgets_budget:* google_billing_budget:* helm_release:metadata+ \
        helm_release:manifest+ helm_release:resources+ kubernetes_*:object+ yaml_body *_incluster \
        kubernetes_custom_resource_definition:schema+", &[]),
    ("aws_cloudwatch_*_alarm:* aws_cloudwatch_log_metric_filter:* aws_cloudwatch_query_definition:* \
        aws_synthetics_canary:* azurerm_monitor_*alert*:* azurerm_application_insights_*web_test:* \
        google_monitoring_alert_policy:* google_monitoring_uptime_*:* google_monitoring_slo:* google_logging_metric:* \
        datadog_monitor:* datadog_synthetics_test:* datadog_service_level_objective:* grafana_rule_group:* \
        grafana_synthetic_monitoring_check:* newrelic_*_condition:* newrelic_synthetics_*monitor:* sentry_*_alert:* \
        honeycombio_trigger:* betteruptime_monitor:* checkly_check:* pingdom_check:* statuscake_*_check:* \
        uptimerobot_monitor:* kubernetes_prometheus_rule:*", MONITORS),
    ("env.*+ extra_env*.*+ environment.variables+ container_definitions.environment+ *environment_variable*+ \
        *env_variables+ env_vars+ app_settings+ *config_overrides+ substitutions+ kubernetes_config_map:data+ \
        aws_ssm_parameter:*value+ git*_variable:value+", SETTINGS),
];

/// A monitor only observes. Its URLs, filters and references route nothing, so all that counts is whether it still alerts.
#[rustfmt::skip]
static MONITORS: &[Rule] = &[
    existing(ReducesMonitoring, LeavesProduction, "query filter expr dimensions+ alarm_actions action_group* scopes"),
    except(Differs, "tags+ tags_all+ *labels+ annotations+ dimensions+"),
    existing(TurnsOff, Off, "enabled active activated status"),
    existing(TurnsOff, On, "*paused disabled muted"),
    existing(TurnsOff, Becomes("draft"), "draft_status"),
    any(TurnsOff, Gains("*:ec2:stop *:ec2:terminate"), "*_actions"),
    existing(ReducesMonitoring, Loses("@*"), "message"),
    existing(ReducesMonitoring, Off, "actions_enabled notify_no_data"),
    existing(ReducesMonitoring, Added, "silenced+ actions_suppressor+"),
    existing(ReducesMonitoring, Removed, "alarm_actions notification_channels action actions action_group* \
        *contact* assertion conditions criteria rule"),
    existing(ReducesMonitoring, Replaced, "comparison_operator comparison criteria.operator"),
    existing(ReducesMonitoring, Grows(10.0), "threshold threshold_value *thresholds.critical evaluation_periods"),
    existing(ReducesMonitoring, Grows(30.0), "period duration for window_size"),
];

/// Applications name their settings freely, so only the names that mean the same everywhere count.
#[rustfmt::skip]
static SETTINGS: &[Rule] = &[
    existing(ChangesRoute, LeavesProduction, EVERY),
    existing(ChangesRoute, Changed, "data.corefile"),
    existing(ChangesCredentials, Replaced, "*password *secret *secret_key *api_key *encryption_key *signing_key \
        secret_key_ref+"),
    existing(ChangesRoute, Repointed, "*db_host* *db_name *db_url *db_endpoint *database *database_host \
        *database_name *database_ur* pghost *postgres*_host *mysql_host *mongo*_ur* *redis_host *redis_url \
        *brokers *bootstrap_servers *queue_url *table_name *bucket *bucket_name *connection_string *topic *topic_arn \
        *queue_name *consumer_group *issuer *audience"),
    existing(LowersProtection, On, "*insecure* *skip_verif* *skip_auth* *disable_auth* *auth_disabled *bypass_auth* \
        *anonymous* *drop_* *purge_* *wipe_* *reset_d*"),
    existing(LowersProtection, Off, "*ssl* *tls* auth_* *_auth *_auth_* *verify* *csrf* *encrypt*"),
    existing(TurnsOff, On, "*maintenance_mode *read_only azure_web_jobs*_disabled"),
    existing(ExpiresData, Gains("create create-drop"), "*ddl_auto"),
    existing(ChangesMode, Switches, "*dry_run functions_worker_runtime"),
    existing(ExpiresData, Falls, "*retention*"),
];

/// The rules for the attribute at this path of names. The first one that selects it, and whose condition applies to its
/// values, decides.
pub(super) fn rules(kind: &str, path: &[String]) -> impl Iterator<Item = &'static Rule> {
    let scope = SCOPES.iter().find(|(patterns, _)| names::selects(patterns, kind, path));
    scope.map_or(&INFRASTRUCTURE[..], |(_, rules)| std::slice::from_ref(rules)).iter().copied().flatten()
}
