//! The rules for attributes that no other rule names. They go by the form of the values.

use super::Harm::*;
use super::conditions::Condition::*;
use super::rules::{EVERY, Rule, except, existing};

/// Numbers that are no capacity.
const TUNING: &str = "priority order position *history_limit *ttl *interval* *period* *threshold* *thresholds+ \
    *delay* *cooldown* duration for *timeout* *deadline* *_seconds *_sec *_minutes *_ms *retries *attempts *backoff* \
    *hour hours minute* day day_of_* *window* *utilization* target_value batch_size *probe.*+ health_check.*";

/// Providers in which another choice or name is unusual, unless `PREFERENCES` lists it.
const PLATFORMS: &str = "aws_*:* azurerm_*:* google_*:* kubernetes_*:* git*:* cloudflare_*:* digitalocean_*:* \
    mongodbatlas_*:* datadog_*:* pagerduty_*:*";

/// Values that name, present, observe, release or speed up something.
const PREFERENCES: &str = "name label summary friendly_name metric_name rule_name key category severity level \
    *log_level color format context contexts *branch* branches+ regex_string search_string unit statistic day* *_day \
    *_days time*zone frequency *pull_policy location_policy resolution_policy enabled enable is_enabled active status \
    state create auto_* *insights*+ *metric*+ *tracing* *xray* log_*+ *_log+ *_logs+ *logging*+ *compress* *http2* \
    *http3* *ipv6* always_on *optimized *cross_zone* drop_invalid* bucket_key_enabled copy_tags* propagate_* \
    *managed_tags *circuit_breaker+ update_default_version uniform_bucket_level_access strict dismiss_stale* prevent_* \
    github_*_ruleset:rules+ github_*:*_new_repositories build+ retry_policy members args *template *hash *sha *sha256 \
    *md5* *thumbprint* *version* *revision* *_tag runtime *content content_type commit_* source price_class \
    compute_type *buildspec *subject short_name *title client launch_stage execution_environment *autoresize \
    *sse_enabled private_ip_google_access allow_stopping* brotli is_template final_snapshot_identifier *time *window";

#[rustfmt::skip]
pub(super) static RULES: &[Rule] = &[
    except(Differs, "env container_definitions.secrets aws_ssm_parameter:*"),
    except(Shrinks, TUNING),
    existing(RemovesSetting, Removed, "*rotation* *retention* *recovery*"),
    except(Removed, TUNING),

    // The rules with names or types also count values that are hidden or unknown.
    except(Differs, "self_link* instance_template"),
    except(Switches, PREFERENCES),
    except(RefersElsewhere, PREFERENCES),
    existing(ChangesMode, Switches, PLATFORMS),
    existing(ChangesReference, RefersElsewhere, PLATFORMS),
    existing(TurnsOff, Off, "*enable* status state *_state active activation_policy"),
    existing(TurnsOff, Off, EVERY),
    existing(ReducesCapacity, Shrinks, "*replica* *count *capacity* *_size *instances *nodes num_* min_* max_* \
        *concurren* *throughput *memory* cpu limit *_limit *iops *_units limits+ hard+"),
    existing(ReducesCapacity, Plummets, EVERY),
    except(On, "mode *_mode"),
    existing(ChangesMode, Repointed, "mode *_mode *auth*_type authorization *traffic_policy concurrency_policy \
        failure_policy health_check_type enforcement object_ownership architectures kubernetes_service:type"),
    except(Removed, "limits.cpu helm_release:values.*+ helm_release:set.*+ args depends_on exclude excludes \
        excluded_* ignore_* exclusion exclusions *expose*_headers"),
    existing(RemovesSetting, Removed, EVERY),
];
