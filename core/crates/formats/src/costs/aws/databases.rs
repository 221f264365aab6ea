//! The rules of RDS, ElastiCache, DynamoDB and OpenSearch.

use super::products::{
    CACHE_NODE, DATABASE, DATABASE_INSIGHTS, DATABASE_IOPS, DATABASE_STORAGE, DATABASE_SUPPORT,
    DATABASE_THROUGHPUT, IO_OPTIMIZED_DATABASE, SEARCH_IOPS, SEARCH_NODE, SEARCH_STORAGE, SERVERLESS,
    TABLE_CAPACITY,
};
use super::resource::{Field, HOURS_PER_MONTH, Resource};
use super::support;

/// A database engine as the price list names it.
struct Engine {
    name: &'static str,
    edition: &'static str,
    license: &'static str,
}

impl Engine {
    fn read(engine: Field<'_>, license_model: Field<'_>) -> Result<Self, String> {
        let (word, own_license) = (engine.required_text()?, "Bring your own license");
        let (name, edition) = match word.to_ascii_lowercase().trim_end_matches("-cdb") {
            "mysql" => ("MySQL", ""),
            "mariadb" => ("MariaDB", ""),
            "postgres" => ("PostgreSQL", ""),
            "aurora" | "aurora-mysql" => ("Aurora MySQL", ""),
            "aurora-postgresql" => ("Aurora PostgreSQL", ""),
            "sqlserver-ex" => ("SQL Server", "Express"),
            "sqlserver-web" => ("SQL Server", "Web"),
            "sqlserver-se" => ("SQL Server", "Standard"),
            "sqlserver-ee" => ("SQL Server", "Enterprise"),
            "oracle-se" => ("Oracle", "Standard"),
            "oracle-se1" => ("Oracle", "Standard One"),
            "oracle-se2" => ("Oracle", "Standard Two"),
            "oracle-ee" => ("Oracle", "Enterprise"),
            _ => return Err(format!("AWS prices do not cover the engine {word}")),
        };
        let license = match name {
            "Oracle" if license_model.text() != Some("license-included") => own_license,
            "Oracle" | "SQL Server" => "License included",
            _ => "No license required",
        };
        Ok(Self { name, edition, license })
    }

    /// Commercial engines have one storage product for each of their variants, and one for all.
    fn of_storage(&self) -> &'static str {
        if self.edition.is_empty() && !self.name.starts_with("Aurora") { self.name } else { "Any" }
    }
}

/// The classes of Intel and Graviton processors have two vCPUs up to `large`, and four for each `xlarge`.
fn vcpus(class: &str) -> Result<i64, String> {
    match class.split('.').nth(2).unwrap_or_default() {
        "micro" | "small" if class.starts_with("db.t2.") => Ok(1),
        "micro" | "small" | "medium" | "large" => Ok(2),
        "xlarge" => Ok(4),
        size => {
            let multiple = size.strip_suffix("xlarge").and_then(|number| number.parse::<u8>().ok());
            multiple
                .map(|multiple| 4 * i64::from(multiple))
                .ok_or_else(|| format!("the vCPUs of {class} are unknown"))
        }
    }
}

/// Charges what is priced per vCPU. `versioned` has the engine's version, and `count` includes standbys.
fn per_vcpu(
    resource: Resource<'_>,
    versioned: &[Resource<'_>],
    engine: &Engine,
    class: &str,
    count: i64,
) -> Result<(), String> {
    let text = |name| versioned.iter().find_map(|one| one.get(name).known_text());
    let is_declined = text("engine_lifecycle_support").is_some_and(|word| word.ends_with("disabled"));
    let version = text("engine_version").filter(|_| !is_declined);
    if let Some(usage) =
        version.and_then(|version| support::database_usage(engine.name, version, resource.today))
    {
        resource.hourly(&DATABASE_SUPPORT, &[&usage], vcpus(class)? * count);
        resource.remark("its engine version is past standard support, so extended support is included");
    }
    let months = resource.get("performance_insights_retention_period").number().unwrap_or(0) / 31;
    if months > 0 && resource.get("performance_insights_enabled").is_true() {
        resource.monthly(&DATABASE_INSIGHTS, &[engine.name, "PI_LTR_FMR:Provisioned"], vcpus(class)?);
        // The longest period, two years, is 731 days.
        let further = if months >= 23 { months + 1 } else { months } - 1;
        resource.monthly(
            &DATABASE_INSIGHTS,
            &[engine.name, "PI_LTR_AMR:Provisioned"],
            vcpus(class)? * further,
        );
    }
    resource.note_usage();
    Ok(())
}

/// `deployment` is part of the usage types, such as `Multi-AZ-`.
fn storage<'a>(
    resource: Resource<'a>,
    engine: &Engine,
    deployment: &str,
    field: impl Fn(&'static str) -> Field<'a>,
) -> Result<(), String> {
    let gigabytes = field("allocated_storage").positive().unwrap_or_else(|| {
        resource.remark("its storage depends on a snapshot or a source: 20 GB is assumed");
        20
    });
    let iops = field("iops").positive();
    let charge = |product, usage: &str, units| {
        resource.monthly(product, &[engine.of_storage(), &format!("RDS:{deployment}{usage}")], units);
    };
    match field("storage_type").text().unwrap_or(if iops.is_some() { "io1" } else { "gp2" }) {
        "standard" => charge(&DATABASE_STORAGE, "StorageUsage", gigabytes),
        "gp2" => charge(&DATABASE_STORAGE, "GP2-Storage", gigabytes),
        "gp3" => {
            // Large volumes are striped, and include more.
            let is_striped =
                engine.name != "SQL Server" && gigabytes >= if engine.name == "Oracle" { 200 } else { 400 };
            let (free_iops, free_throughput) = if is_striped { (12_000, 500) } else { (3_000, 125) };
            charge(&DATABASE_STORAGE, "GP3-Storage", gigabytes);
            charge(&DATABASE_IOPS, "GP3-PIOPS", iops.unwrap_or(0) - free_iops);
            charge(
                &DATABASE_THROUGHPUT,
                "GP3-Throughput",
                field("storage_throughput").number().unwrap_or(0) - free_throughput,
            );
        }
        kind @ ("io1" | "io2") => {
            let [space, speed] =
                if kind == "io1" { ["PIOPS-Storage", "PIOPS"] } else { ["PIOPS-Storage-IO2", "IO2-PIOPS"] };
            let least = if engine.name == "SQL Server" { 20 } else { 100 };
            charge(&DATABASE_STORAGE, space, gigabytes.max(least));
            charge(&DATABASE_IOPS, speed, iops.unwrap_or(0).max(1_000));
        }
        other => return Err(format!("AWS prices do not cover the storage type {other}")),
    }
    Ok(())
}

pub(super) fn db_instance(resource: Resource<'_>) -> Result<(), String> {
    if resource.get("dedicated_log_volume").is_true() {
        return Err("a dedicated log volume has no price".into());
    }
    let link = resource.get("replicate_source_db");
    let source = link
        .is_given()
        .then(|| resource.find("aws_db_instance", &[link], &["identifier", "arn", "id"]))
        .flatten();
    let field = |name| resource.get(name).or(source.map(|source| source.get(name)));
    let engine = Engine::read(field("engine"), field("license_model"))?;
    let (class, is_multi_az) =
        (resource.get("instance_class").required_text()?, resource.get("multi_az").is_true());
    let (option, deployment) = match (is_multi_az, engine.name) {
        (false, _) => ("Single-AZ", ""),
        (true, "SQL Server") => ("Multi-AZ", "Mirror-"),
        (true, _) => ("Multi-AZ", "Multi-AZ-"),
    };
    resource.hourly(&DATABASE, &[engine.name, engine.edition, engine.license, option, class], 1);
    storage(resource, &engine, deployment, field)?;
    per_vcpu(
        resource,
        &Vec::from_iter([resource].into_iter().chain(source)),
        &engine,
        class,
        1 + i64::from(is_multi_az),
    )
}

/// Charges the minimum capacity of Aurora Serverless. `version` is part of the usage type.
fn serverless(resource: Resource<'_>, version: &str, minimum_tenths: i64) -> Result<(), String> {
    if minimum_tenths > 0 {
        let engine = Engine::read(resource.get("engine"), resource.get("license_model"))?;
        let usage = format!("Aurora:Serverless{version}Usage");
        resource.charge(&SERVERLESS, None, &[engine.name, &usage], (minimum_tenths * HOURS_PER_MONTH, 10));
        resource.remark("it can scale, and further capacity is not included");
    }
    resource.note_usage();
    Ok(())
}

/// Only a Multi-AZ DB cluster has instances of its own. Aurora's are separate resources.
pub(super) fn rds_cluster(resource: Resource<'_>) -> Result<(), String> {
    let class = resource.get("db_cluster_instance_class");
    if !class.is_given() {
        let scaling = resource.root().block("scaling_configuration");
        let is_always_on = scaling.is_set() && !scaling.get("auto_pause").is_true();
        return serverless(
            resource,
            "",
            scaling.get("min_capacity").tenths().filter(|_| is_always_on).unwrap_or(0),
        );
    }
    let (engine, class) =
        (Engine::read(resource.get("engine"), resource.get("license_model"))?, class.required_text()?);
    resource.hourly(&DATABASE, &[engine.name, "", engine.license, "Multi-AZ (readable standbys)", class], 1);
    storage(resource, &engine, "Multi-AZCluster-", |name| resource.get(name))?;
    per_vcpu(resource, &[resource], &engine, class, 3)
}

pub(super) fn rds_cluster_instance(resource: Resource<'_>) -> Result<(), String> {
    let class = resource.get("instance_class").required_text()?;
    let cluster = resource.find(
        "aws_rds_cluster",
        &[resource.get("cluster_identifier")],
        &["id", "cluster_identifier"],
    );
    let is_io_optimized =
        cluster.is_some_and(|cluster| cluster.get("storage_type").text() == Some("aurora-iopt1"));
    if class == "db.serverless" {
        let scaling = cluster.map(|cluster| cluster.root().block("serverlessv2_scaling_configuration"));
        let minimum = scaling.and_then(|scaling| scaling.get("min_capacity").tenths());
        if minimum.is_none() {
            resource.remark("its cluster's minimum capacity is not in this plan, and is not included");
        }
        return serverless(
            resource,
            if is_io_optimized { "V2IOOptimized" } else { "V2" },
            minimum.unwrap_or(0),
        );
    }
    let engine = Engine::read(resource.get("engine"), resource.get("license_model"))?;
    if cluster.is_none() {
        resource.remark("its cluster is not in this plan, so Aurora Standard is assumed");
    }
    let product = if is_io_optimized { &IO_OPTIMIZED_DATABASE } else { &DATABASE };
    resource.hourly(product, &[engine.name, "", engine.license, "Single-AZ", class], 1);
    per_vcpu(resource, &Vec::from_iter([resource].into_iter().chain(cluster)), &engine, class, 1)
}

fn cache_nodes(resource: Resource<'_>, count: i64) -> Result<(), String> {
    let engine = match resource.get("engine").text().unwrap_or("redis").to_ascii_lowercase().as_str() {
        "redis" => "Redis",
        "valkey" => "Valkey",
        "memcached" => "Memcached",
        other => return Err(format!("AWS prices do not cover the engine {other}")),
    };
    resource.hourly(&CACHE_NODE, &[engine, resource.get("node_type").required_text()?], count);
    let major = resource.get("engine_version").known_text().and_then(|version| version.split('.').next());
    if engine == "Redis" && matches!(major, Some("4" | "5" | "6")) {
        resource.remark("extended support of its Redis version is not included");
    }
    if resource.get("snapshot_retention_limit").number() > Some(1) {
        resource.note_usage();
    }
    Ok(())
}

pub(super) fn cache_cluster(resource: Resource<'_>) -> Result<(), String> {
    if resource.get("replication_group_id").is_given() {
        resource.remark("it is priced with its replication group");
        return Ok(());
    }
    cache_nodes(resource, resource.get("num_cache_nodes").positive().unwrap_or(1))
}

pub(super) fn replication_group(resource: Resource<'_>) -> Result<(), String> {
    let size = |dimension: &str, name| {
        let minimum = resource
            .scaling_minimum(&format!("elasticache:replication-group:{dimension}"), "replication_group_id");
        minimum.max(resource.get(name).number()).unwrap_or(0)
    };
    let nodes =
        size("NodeGroups", "num_node_groups").max(1) * (1 + size("Replicas", "replicas_per_node_group"));
    cache_nodes(resource, nodes.max(resource.get("num_cache_clusters").number().unwrap_or(0)))
}

pub(super) fn dynamodb_table(resource: Resource<'_>) -> Result<(), String> {
    resource.note_usage();
    if resource.get("billing_mode").text() == Some("PAY_PER_REQUEST") {
        return Ok(());
    }
    let class =
        if resource.get("table_class").text() == Some("STANDARD_INFREQUENT_ACCESS") { "IA-" } else { "" };
    let indexes = resource.get("global_secondary_index").items();
    let capacity = |dimension: &str, name| {
        let minimum = resource.scaling_minimum(&format!("dynamodb:table:{dimension}CapacityUnits"), "name");
        let own = minimum.or_else(|| resource.get(name).number());
        own.into_iter().chain(indexes.iter().filter_map(|index| index.get(name).number())).sum::<i64>()
    };
    let charge = |region, usage: &str, units: i64| {
        let usage = format!("{class}{usage}CapacityUnit-Hrs");
        resource.charge(&TABLE_CAPACITY, region, &[&usage], (units * HOURS_PER_MONTH, 1));
    };
    let writes = capacity("Write", "write_capacity");
    charge(None, "Read", capacity("Read", "read_capacity"));
    charge(None, "Write", writes);
    for replica in resource.get("replica").items() {
        charge(Some(replica.get("region_name").required_text()?), "ReplWrite", writes);
        resource.remark("the read capacity of its replicas is not included");
    }
    Ok(())
}

pub(super) fn search_domain(resource: Resource<'_>) -> Result<(), String> {
    let (cluster, ebs) = (resource.root().block("cluster_config"), resource.root().block("ebs_options"));
    let nodes = |kind, count| -> Result<(), String> {
        let kind = cluster.get(kind).required_text()?.replace(".elasticsearch", ".search");
        resource.hourly(&SEARCH_NODE, &[&kind], count);
        Ok(())
    };
    let count = cluster.get("instance_count").positive().unwrap_or(1);
    nodes("instance_type", count)?;
    if cluster.get("dedicated_master_enabled").is_true() {
        nodes("dedicated_master_type", cluster.get("dedicated_master_count").positive().unwrap_or(3))?;
    }
    if cluster.get("warm_enabled").is_true() {
        nodes("warm_type", cluster.get("warm_count").required_number()?)?;
        resource.note_usage();
    }
    if ebs.get("ebs_enabled").is_true() {
        let (gigabytes, iops) =
            (ebs.get("volume_size").required_number()?, ebs.get("iops").number().unwrap_or(0));
        let kind = ebs.get("volume_type").text().unwrap_or("gp2");
        let usage = match kind {
            "io1" => "PIOPS".into(),
            "standard" => "Magnetic".into(),
            other => other.to_ascii_uppercase(),
        };
        // Each data node has a volume.
        resource.monthly(&SEARCH_STORAGE, &[&format!("ES:{usage}-Storage")], gigabytes * count);
        resource.monthly(&SEARCH_IOPS, &["ES:PIOPS"], i64::from(kind == "io1") * iops * count);
        if kind == "gp3" && (iops > 3_000 || ebs.get("throughput").number() > Some(125)) {
            resource.remark("IOPS and throughput above the baseline are not included");
        }
    }
    Ok(())
}
