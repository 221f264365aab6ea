//! Reads the values of any provider as switches, numbers, sizes, versions and ranks.

use serde_json::Value;

use crate::text::{matches_wildcard, parse_seconds};

const ON: &str = "true on yes enable enabled enhanced active running started required enforce enforced enforcing \
    prevention always encrypted";
const STOPPED: &str = "off disable disabled inactive stopped suspended paused terminated deallocated";
/// Other words for off. Unlike the ones above, these are common defaults.
const OFF: &str = "false no none never optional";

/// Words from the weakest to the strongest. Equal ones are separated by `|`.
const LADDERS: [&str; 24] = [
    "public internal private",
    "loadbalancer nodeport clusterip",
    "ingress_traffic_all|allow_all|all ingress_traffic_internal*|allow_internal*|internal*",
    "internet-facing|external internal",
    "off|none flexible full strict",
    "http|http-only|allow-all|plaintext match-viewer|tls_plaintext https|https-only|redirect-to-https|tls",
    "allow_unencrypted_and_encrypted encrypted_only trusted_client_certificate_required",
    "disable*|off|none permissive|audit|detection|evaluate|monitor|count|log|warn|dryrun* strict|enforce*|prevention|active",
    "count|log|simulate block",
    "essentially_off low medium high",
    "mutable immutable",
    "admin maintain write|push triage read|pull none",
    "all local_only selected",
    "eventual consistentprefix session boundedstaleness strong",
    "delete|recycle retain|abandon|prevent",
    "recreate rollingupdate",
    "zonal|single_az*|samezone regional|multi_az*|zoneredundant",
    "lrs zrs grs|ragrs gzrs|ragzrs",
    "*spot|preemptible|low on_demand|on-demand|regular|standard|fargate",
    "provisioned pay_per_request",
    "free|shared|developer|consumption basic* standard* premium*|enterprise*",
    "f1|d1 b1|b2|b3|basic s0|s1|s2|s3 p1*|p2*|p3*",
    "b_* gp_* mo_*|bc_*",
    "standard|sc1|st1|pd-standard gp2|gp3|pd-balanced io1|io2|pd-ssd",
];

/// Images that cannot open the data files of another major version, or migrate them for good.
const DATA_STORES: &str = "postgres* postgis timescaledb* mysql mariadb mongo mongodb elasticsearch opensearch \
    cassandra etcd kafka rabbitmq influxdb neo4j";

const UNITS: [(&str, f64); 12] = [
    ("", 1.0),
    ("%", 1.0),
    ("m", 1e-3),
    ("k", 1e3),
    ("M", 1e6),
    ("G", 1e9),
    ("T", 1e12),
    ("Ki", 1024.0),
    ("Mi", 1_048_576.0),
    ("Gi", 1_073_741_824.0),
    ("Ti", 1_099_511_627_776.0),
    ("GB", 1e9),
];

/// Sizes of machines, roughly in processors.
const SIZES: [(&str, f64); 7] = [
    ("nano", 0.125),
    ("micro", 0.25),
    ("small", 0.5),
    ("medium", 1.0),
    ("large", 2.0),
    ("xlarge", 4.0),
    ("metal", 96.0),
];

/// A scalar in lower case. Empty for anything else.
pub(super) fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.to_ascii_lowercase(),
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::Null | Value::Array(_) | Value::Object(_) => String::new(),
    }
}

pub(in crate::plans) fn is_one_of(words: &str, text: &str) -> bool {
    words.split_ascii_whitespace().any(|word| matches_wildcard(word, text))
}

/// Providers write an unset attribute as null, or as the empty or off value of its type.
pub(super) fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Array(items) => !items.is_empty(),
        Value::Object(_) => true,
        Value::Number(number) => number.as_f64() != Some(0.0),
        Value::Bool(_) | Value::String(_) => value != "" && switch(value) != Some(false),
    }
}

pub(super) fn switch(value: &Value) -> Option<bool> {
    let Some(text) = value.as_str() else { return value.as_bool() };
    let is_in = |words: &str| words.split(' ').any(|word| word.eq_ignore_ascii_case(text));
    if is_in(ON) { Some(true) } else { (is_in(STOPPED) || is_in(OFF)).then_some(false) }
}

pub(super) fn is_stopped(value: &Value) -> bool {
    is_one_of(STOPPED, &text(value))
}

/// Whether the values are different words like `RollingUpdate` or `round_robin`, and no switches.
pub(super) fn is_other_word(before: &Value, after: &Value) -> bool {
    let is_word = |value: &Value| {
        let word = value.as_str().unwrap_or_default();
        word.starts_with(char::is_alphabetic)
            && word.chars().all(|c| c.is_alphabetic() || c == '_' || c == '-')
            && switch(value).is_none()
    };
    is_word(before) && is_word(after) && text(before) != text(after)
}

/// Whether the values are different texts without spaces. Other digits alone mean a release, except in a cloud's references.
pub(super) fn is_other_name(before: &Value, after: &Value) -> bool {
    let [old, new] = [before, after].map(text);
    let is_name =
        |text: &str| !text.is_empty() && !text.contains(|c: char| c.is_whitespace() || "{<".contains(c));
    let letters = |text: &str| text.replace(|c: char| !c.is_alphabetic(), "");
    [&old, &new].into_iter().all(|text| is_name(text))
        && switch(before).or(switch(after)).is_none()
        && numbers(before, after).is_none()
        && (letters(&old) != letters(&new) || (is_reference(before) && old != new))
}

pub(super) fn is_reference(value: &Value) -> bool {
    is_one_of("arn:* projects/* https://*.googleapis.com/*projects/* /subscriptions/*", &text(value))
}

/// The smallest unit in which a cron or rate expression repeats, from 0 for minutes to 4 for years.
pub(super) fn schedule_unit(schedule: &str) -> Option<usize> {
    if schedule.starts_with("rate(") {
        return ["minute", "hour", "day"].into_iter().position(|unit| schedule.contains(unit));
    }
    let fields = Vec::from_iter(schedule.trim_start_matches("cron(").split_ascii_whitespace());
    let repeats = |field: &&str| field.contains(['*', '?', '/']);
    (fields.len() > 4).then(|| fields[..4].iter().position(repeats).unwrap_or(4))
}

/// Both values in one unit, if both are numbers, durations (`36h`, `P7D`) or quantities (`500m`, `2Gi`, `25%`).
pub(super) fn numbers(before: &Value, after: &Value) -> Option<[f64; 2]> {
    let seconds = |value: &Value| {
        let text = value.as_str()?.to_ascii_lowercase();
        Some(parse_seconds(&text.strip_prefix('p').map_or(text.clone(), |iso| iso.replace('t', "")))? as f64)
    };
    let quantity = |value: &Value| {
        let Some(text) = value.as_str() else { return value.as_f64() };
        let (digits, unit) =
            text.split_at(text.find(|c: char| c.is_alphabetic() || c == '%').unwrap_or(text.len()));
        Some(digits.parse::<f64>().ok()? * UNITS.iter().find(|(name, _)| *name == unit)?.1)
    };
    let (old, new) = quantity(before).zip(quantity(after)).or_else(|| seconds(before).zip(seconds(after)))?;
    Some([old, new])
}

/// `None` unless a ladder has both words, on different rungs.
pub(super) fn is_weaker(before: &str, after: &str) -> Option<bool> {
    LADDERS.iter().find_map(|ladder| {
        let rank = |text| {
            ladder.split(' ').position(|rung| rung.split('|').any(|word| matches_wildcard(word, text)))
        };
        let (old, new) = rank(before).zip(rank(after)).filter(|(old, new)| old != new)?;
        Some(new < old)
    })
}

/// The size of `db.r6g.2xlarge`, `n2-standard-8`, `standard_d8s_v5` and the like.
pub(super) fn machine_size(name: &str) -> Option<f64> {
    let words = || name.split(|c: char| !c.is_ascii_alphanumeric());
    let named = words().find_map(|word| {
        let size = word.trim_start_matches(|c: char| c.is_ascii_digit());
        let factor = word[..word.len() - size.len()].parse().unwrap_or(1.0);
        SIZES.iter().find(|(name, _)| *name == size).map(|(_, size)| size * factor)
    });
    named
        .or_else(|| words().find_map(|word| word.parse().ok()))
        .or_else(|| Some(f64::from(digits(name).next()?)))
}

/// The version in `1.2`, `TLS1_2` or `ELBSecurityPolicy-TLS13-1-2-2021-06`, digit by digit. Empty if only a year is named.
pub(super) fn tls_version(name: &str) -> Vec<u32> {
    let parts = digits(name).take_while(|number| *number < 100);
    parts
        .flat_map(|number| if number < 10 { vec![number] } else { vec![number / 10, number % 10] })
        .take(2)
        .collect()
}

/// The first three numbers of `1.2` or `v1.2.3-rc.1`.
pub(super) fn version(value: &Value) -> Option<Vec<u32>> {
    let numbers: Vec<u32> = digits(value.as_str().filter(|text| text.contains('.'))?).take(3).collect();
    (numbers.len() > 1).then_some(numbers)
}

/// Whether a version rises only after its second number, or is a minor release of PostgreSQL 12 or later.
pub(super) fn is_patch(before: &Value, after: &Value) -> bool {
    version(before).zip(version(after)).is_some_and(|(old, new)| {
        let fixed = if old.len() == 2 && old[0] >= 12 { 1 } else { 2 };
        old[..fixed] == new[..fixed] && new >= old
    })
}

pub(super) fn is_risky_image(before: &str, after: &str) -> bool {
    let [old, new] = [before, after].map(|image| image.rsplit('/').next()?.split_once(':'));
    old.zip(new).is_some_and(|((_, old), (name, new))| {
        (new == "latest" && old != new)
            || (is_one_of(DATA_STORES, name) && digits(old).next() != digits(new).next())
    })
}

pub(super) fn leaves_production(before: &str, after: &str) -> bool {
    let names =
        |words, text: &str| text.split(|c: char| !c.is_alphabetic()).any(|word| is_one_of(words, word));
    let is_production = |text| names("prod production prd live", text);
    is_production(before)
        && !is_production(after)
        && names("dev development qa sandbox stage staging stg test uat", after)
}

fn digits(text: &str) -> impl Iterator<Item = u32> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok())
}
