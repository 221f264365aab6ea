//! The rules of EC2, EBS, ECS and EKS.

use super::products::{
    EBS_OPTIMIZATION, EKS_CLUSTER, EKS_SUPPORT, FARGATE, INSTANCE, METRIC, PUBLIC_ADDRESS, VOLUME,
    VOLUME_IOPS, VOLUME_THROUGHPUT,
};
use super::resource::{Field, HOURS_PER_MONTH, Resource};
use super::support;
use crate::costs::estimate::Side;
use crate::costs::plan::Fate;

/// The type under which a plan's `aws_ami` data sources are listed.
pub(super) const IMAGES: &str = "data.aws_ami";
const LINUX: &str = "Linux without licensed software is assumed";
const SPOT: &str = "Spot capacity is priced as on-demand";
const IMAGE_VOLUME: &str = "the image's root volume is not included";
const DEFAULT_GIGABYTES: i64 = 8;
const DETAILED_METRICS: i64 = 7;
/// The families for which EBS optimization costs extra.
const SURCHARGED: [&str; 8] = ["c1", "c3", "g2", "i2", "m1", "m2", "m3", "r3"];
const UNITS_PER_VCPU: i64 = 1024;

/// Identical virtual machines.
struct Machines<'a> {
    count: i64,
    instance_type: &'a str,
    /// `None` if only the image knows.
    system: Option<&'a str>,
    tenancy: Option<&'a str>,
    is_ebs_optimized: bool,
    is_monitored: bool,
    is_spot: bool,
}

/// The operating system of the image that an attribute of `owner` names. `None` if no data source has read that image.
fn system(owner: Resource<'_>, name: &'static str) -> Result<Option<&'static str>, String> {
    let link = [owner.get(name)];
    // After a new image is published, the data source no longer has the ID of a running instance.
    let image = owner.find(IMAGES, &link, &["id"]).or_else(|| owner.find_by(IMAGES, &link, None, &[]));
    match image.and_then(|one| one.get("platform_details").known_text().or(one.get("platform").known_text()))
    {
        None => Ok(None),
        Some("Linux/UNIX") => Ok(Some("Linux")),
        Some("Windows" | "windows") => Ok(Some("Windows")),
        Some(other) => Err(format!("AWS prices do not cover images with {other}")),
    }
}

impl<'a> Machines<'a> {
    fn of_template(template: Resource<'a>, instance_type: &'a str, count: i64) -> Result<Self, String> {
        let root = template.root();
        Ok(Self {
            count,
            instance_type,
            system: system(template, "image_id")?,
            tenancy: root.block("placement").get("tenancy").text(),
            is_ebs_optimized: root.get("ebs_optimized").is_true(),
            is_monitored: root.block("monitoring").get("enabled").is_true(),
            is_spot: root.block("instance_market_options").get("market_type").is_set(),
        })
    }

    fn charge(&self, resource: Resource<'_>) {
        let Self { count, instance_type, .. } = *self;
        let system = self.system.unwrap_or("Linux");
        match self.tenancy {
            Some("host") => resource.remark("its Dedicated Host is not included"),
            Some("dedicated") => resource.hourly(&INSTANCE, &[system, "Dedicated", instance_type], count),
            _ => resource.hourly(&INSTANCE, &[system, "Shared", instance_type], count),
        }
        let (family, size) = instance_type.split_once('.').unwrap_or_default();
        if self.is_ebs_optimized
            && SURCHARGED.contains(&family)
            && (size.contains("xlarge") || instance_type == "m1.large")
        {
            resource.hourly(&EBS_OPTIMIZATION, &[&format!("EBSOptimized:{instance_type}")], count);
        }
        resource.monthly(&METRIC, &[], i64::from(self.is_monitored) * DETAILED_METRICS * count);
        for (_, remark) in
            [(self.system.is_none(), LINUX), (self.is_spot, SPOT)].into_iter().filter(|one| one.0)
        {
            resource.remark(remark);
        }
        resource.note_usage();
    }
}

/// Charges `count` volumes, whose settings `field` reads.
fn volumes<'a>(
    resource: Resource<'a>,
    count: i64,
    [kind, size]: [&'static str; 2],
    field: impl Fn(&'static str) -> Field<'a>,
) {
    let gigabytes = field(size).positive().unwrap_or_else(|| {
        resource.remark(format!(
            "a volume's size depends on its image or snapshot: {DEFAULT_GIGABYTES} GB is assumed"
        ));
        DEFAULT_GIGABYTES
    });
    let kind = field(kind).text().unwrap_or("gp2");
    let usage = match kind {
        "standard" => "EBS:VolumeUsage".into(),
        "io1" => "EBS:VolumeUsage.piops".into(),
        _ => format!("EBS:VolumeUsage.{kind}"),
    };
    resource.monthly(&VOLUME, &[&usage], gigabytes * count);
    let tiers: &[(&str, i64, i64)] = match kind {
        "gp3" => &[("gp3", 3_000, i64::MAX)],
        "io1" => &[("piops", 0, i64::MAX)],
        "io2" => &[("io2", 0, 32_000), ("io2.tier2", 32_000, 64_000), ("io2.tier3", 64_000, i64::MAX)],
        _ => &[],
    };
    for (name, from, to) in tiers {
        let iops = field("iops").number().unwrap_or(0).min(*to) - from;
        resource.monthly(&VOLUME_IOPS, &[&format!("EBS:VolumeP-IOPS.{name}")], iops * count);
    }
    match kind {
        // It is set in MiB/s, and priced per GiB/s.
        "gp3" => resource.charge(
            &VOLUME_THROUGHPUT,
            None,
            &[],
            ((field("throughput").number().unwrap_or(0) - 125) * count, 1024),
        ),
        "standard" => resource.note_usage(),
        _ => {}
    }
}

fn devices<'a>(resource: Resource<'a>, count: i64, device: Field<'a>, inherited: Option<Field<'a>>) {
    volumes(resource, count, ["volume_type", "volume_size"], |name| {
        device.get(name).or(inherited.map(|one| one.get(name)))
    });
}

/// The device names and the EBS blocks of a launch template.
fn mappings(template: Resource<'_>) -> Vec<(Option<&str>, Field<'_>)> {
    let all = template.get("block_device_mappings").items().into_iter();
    all.map(|one| (one.get("device_name").known_text(), one.block("ebs")))
        .filter(|(_, ebs)| ebs.is_set())
        .collect()
}

fn is_root(device_name: Option<&str>) -> bool {
    matches!(device_name, Some("/dev/xvda" | "/dev/sda1"))
}

fn find_template<'a>(
    resource: Resource<'a>,
    link: Field<'a>,
    names: [&'static str; 2],
) -> Result<Resource<'a>, String> {
    let found = resource.find("aws_launch_template", &names.map(|name| link.get(name)), &["id", "name"]);
    let template = found.ok_or("the plan does not identify its launch template")?;
    let version = match link.get("version") {
        version if version.is_unknown() && version.is_written() => None,
        version => match version.known_text() {
            None | Some("$Default") => template.get("default_version").number(),
            Some(text) => text.parse().ok(),
        },
    };
    if version.is_none() || template.planned.fate == Fate::Appears {
        return Ok(template);
    }
    // A plan has only the latest version, before and after the apply.
    let mut versions = [template, Resource { side: Side::Before, ..template }].into_iter();
    let found = versions.find(|one| one.get("latest_version").number() == version);
    found.ok_or_else(|| "its version of the launch template is not in this plan".into())
}

pub(super) fn volume(resource: Resource<'_>) -> Result<(), String> {
    volumes(resource, 1, ["type", "size"], |name| resource.get(name));
    Ok(())
}

pub(super) fn instance(resource: Resource<'_>) -> Result<(), String> {
    let (own, link) = (resource.root(), resource.root().block("launch_template"));
    // An existing instance has all attributes itself.
    let needs_template = link.is_set() && !own.get("id").is_set();
    let template = needs_template.then(|| find_template(resource, link, ["id", "name"])).transpose()?;
    let inherited = template.map(Resource::root);
    let or_inherited = |name| own.get(name).or(inherited.map(|one| one.get(name)));
    let tenancy = own.get("tenancy").or(inherited.map(|one| one.block("placement").get("tenancy")));
    let market = |root: Field<'_>| root.block("instance_market_options").get("market_type").is_set();
    Machines {
        count: 1,
        instance_type: or_inherited("instance_type").required_text()?,
        system: match template.filter(|_| !own.get("ami").is_given()) {
            Some(template) => system(template, "image_id")?,
            None => system(resource, "ami")?,
        },
        tenancy: if own.get("host_id").is_given() { Some("host") } else { tenancy.text() },
        is_ebs_optimized: or_inherited("ebs_optimized").is_true(),
        is_monitored: own
            .get("monitoring")
            .or(inherited.map(|one| one.block("monitoring").get("enabled")))
            .is_true(),
        is_spot: market(own) || inherited.is_some_and(market),
    }
    .charge(resource);
    let mut mappings = template.map(mappings).unwrap_or_default();
    let mut inherit = |is_same: &dyn Fn(Option<&str>) -> bool| {
        mappings.iter().position(|(name, _)| is_same(*name)).map(|at| mappings.remove(at).1)
    };
    devices(resource, 1, own.block("root_block_device"), inherit(&is_root));
    for device in own.get("ebs_block_device").items() {
        // The provider also lists the volumes that other resources have attached.
        let id = device.get("volume_id").known_text();
        if id.is_none() || !resource.others("aws_ebs_volume").any(|one| one.get("id").known_text() == id) {
            devices(resource, 1, device, inherit(&|name| name == device.get("device_name").known_text()));
        }
    }
    mappings.into_iter().for_each(|(_, ebs)| devices(resource, 1, ebs, None));
    // In the state, that attribute is also true for an Elastic IP, which has its own price.
    let address = own.get("associate_public_ip_address");
    resource.hourly(&PUBLIC_ADDRESS, &[], i64::from(address.is_written() && address.is_true()));
    Ok(())
}

pub(super) fn autoscaling_group(resource: Resource<'_>) -> Result<(), String> {
    let own = resource.root();
    let capacity =
        own.get("desired_capacity").number().map_or_else(|| own.get("min_size").required_number(), Ok)?;
    // AWS raises the desired capacity to a new minimum.
    let capacity = capacity.max(own.get("min_size").number().unwrap_or(0));
    if own.block("warm_pool").get("pool_state").text() == Some("Running") {
        return Err("a warm pool of running instances has no price".into());
    }
    let maximum = own.get("max_size").number();
    // Unless the code empties it, a group that scales from zero exists to run something.
    let capacity = capacity.max(i64::from(maximum > Some(0) && !own.get("desired_capacity").is_written()));
    if maximum != Some(capacity) {
        resource.remark(format!("it can scale, and a capacity of {capacity} is assumed"));
    }
    let policy = own.block("mixed_instances_policy");
    if !policy.is_set() && !own.block("launch_template").is_set() {
        return of_launch_configuration(resource, capacity);
    }
    let template = match policy.block("launch_template").block("launch_template_specification") {
        link if policy.is_set() => {
            find_template(resource, link, ["launch_template_id", "launch_template_name"])?
        }
        _ => find_template(resource, own.block("launch_template"), ["id", "name"])?,
    };
    if policy.is_set() && policy.block("launch_template").get("override").items().len() > 1 {
        resource.remark("the first of its instance types is assumed");
    }
    let first = policy.block("launch_template").block("override");
    let instance_type = first.get("instance_type").or(Some(template.get("instance_type"))).required_text()?;
    let weight = first.get("weighted_capacity").positive().unwrap_or(1);
    let mut machines = Machines::of_template(template, instance_type, (capacity + weight - 1) / weight)?;
    let on_demand = policy.block("instances_distribution").get("on_demand_percentage_above_base_capacity");
    machines.is_spot |= on_demand.number().is_some_and(|percent| percent < 100);
    charge_with_template(resource, &machines, template);
    Ok(())
}

fn charge_with_template<'a>(resource: Resource<'a>, machines: &Machines<'a>, template: Resource<'a>) {
    machines.charge(resource);
    let mappings = mappings(template);
    if !mappings.iter().any(|(name, _)| is_root(*name)) {
        resource.remark(IMAGE_VOLUME);
    }
    mappings.into_iter().for_each(|(_, ebs)| devices(resource, machines.count, ebs, None));
}

fn of_launch_configuration(resource: Resource<'_>, count: i64) -> Result<(), String> {
    let found =
        resource.find("aws_launch_configuration", &[resource.get("launch_configuration")], &["id", "name"]);
    let found = found.ok_or("the plan does not identify its launch configuration")?;
    let configuration = found.root();
    Machines {
        count,
        instance_type: configuration.get("instance_type").required_text()?,
        system: system(found, "image_id")?,
        tenancy: configuration.get("placement_tenancy").text(),
        is_ebs_optimized: configuration.get("ebs_optimized").is_true(),
        is_monitored: configuration.get("enable_monitoring").is_true(),
        is_spot: configuration.get("spot_price").is_set(),
    }
    .charge(resource);
    devices(resource, count, configuration.block("root_block_device"), None);
    configuration
        .get("ebs_block_device")
        .items()
        .into_iter()
        .for_each(|one| devices(resource, count, one, None));
    Ok(())
}

pub(super) fn node_group(resource: Resource<'_>) -> Result<(), String> {
    let (own, link) = (resource.root(), resource.root().block("launch_template"));
    let scaling = own.block("scaling_config");
    let count = scaling.get("desired_size").required_number()?;
    if scaling.get("max_size").number() != scaling.get("min_size").number() {
        resource.remark(format!("it can scale, and a size of {count} is assumed"));
    }
    let template = link.is_set().then(|| find_template(resource, link, ["id", "name"])).transpose()?;
    let types = own.get("instance_types").items();
    if types.len() > 1 {
        resource.remark("the first of its instance types is assumed");
    }
    let instance_type = match types.first() {
        Some(first) => first.required_text()?,
        None => template.and_then(|one| one.get("instance_type").text()).unwrap_or("t3.medium"),
    };
    let is_windows = own.get("ami_type").text().is_some_and(|image| image.starts_with("WINDOWS"));
    let mut machines = Machines::of_template(template.unwrap_or(resource), instance_type, count)?;
    machines.system.get_or_insert(if is_windows { "Windows" } else { "Linux" });
    machines.is_spot |= own.get("capacity_type").text() == Some("SPOT");
    match template.filter(|one| !mappings(*one).is_empty()) {
        Some(template) => charge_with_template(resource, &machines, template),
        None => {
            machines.charge(resource);
            let gigabytes = own.get("disk_size").positive().unwrap_or(if is_windows { 50 } else { 20 });
            resource.monthly(&VOLUME, &["EBS:VolumeUsage.gp2"], gigabytes * count);
        }
    }
    Ok(())
}

pub(super) fn eks_cluster(resource: Resource<'_>) -> Result<(), String> {
    resource.hourly(&EKS_CLUSTER, &[], 1);
    let is_upgraded = resource.root().block("upgrade_policy").get("support_type").text() == Some("STANDARD");
    let version = resource.get("version").text();
    if !is_upgraded && version.is_some_and(|version| support::is_eks_extended(version, resource.today)) {
        resource.hourly(&EKS_SUPPORT, &[], 1);
        resource.remark("its Kubernetes version is past standard support, so extended support is included");
    }
    if resource.root().block("compute_config").get("enabled").is_true() {
        resource.remark("the nodes of Auto Mode are not included");
    }
    Ok(())
}

pub(super) fn ecs_service(resource: Resource<'_>) -> Result<(), String> {
    let Some(provider) = fargate_provider(resource) else {
        resource.remark("the instances that run its tasks are not included");
        return Ok(());
    };
    let minimum = resource.scaling_minimum("ecs:service:DesiredCount", "name");
    let count = resource.get("desired_count").number().max(minimum).unwrap_or(0);
    let link = resource.get("task_definition");
    let family = link.known_text().and_then(|name| name.rsplit('/').next()?.split(':').next());
    let task = resource.find_by("aws_ecs_task_definition", &[link], family, &["family"]);
    let task = task.ok_or("the plan does not identify its task definition")?.root();
    let platform = task.block("runtime_platform");
    let is_windows =
        platform.get("operating_system_family").text().is_some_and(|name| name.starts_with("WINDOWS"));
    let variant = match platform.get("cpu_architecture").text() {
        _ if is_windows => "Windows-",
        Some("ARM64") => "ARM-",
        _ => "",
    };
    let charge = |usage: &str, units: i64| {
        let units = units.saturating_mul(count * HOURS_PER_MONTH);
        resource.charge(&FARGATE, None, &[&format!("Fargate-{usage}")], (units, UNITS_PER_VCPU));
    };
    let cpu = task_size(task.get("cpu"), "vcpu")?;
    charge(&format!("{variant}vCPU-Hours:perCPU"), cpu);
    charge(&format!("{variant}GB-Hours"), task_size(task.get("memory"), "gb")?);
    charge("Windows-OS-Hours:perCPU", i64::from(is_windows) * cpu);
    let storage = task.block("ephemeral_storage").get("size_in_gib").number().unwrap_or(0);
    charge("EphemeralStorage-GB-Hours", (storage - 20) * UNITS_PER_VCPU);
    if provider == "FARGATE_SPOT" {
        resource.remark(SPOT);
    }
    resource.note_usage();
    Ok(())
}

/// Reads `512`, or a number with a unit, such as `0.5 vCPU`.
fn task_size(field: Field<'_>, unit: &str) -> Result<i64, String> {
    let text = field.required_text()?.to_ascii_lowercase();
    let large = text.strip_suffix(unit).and_then(|number| number.trim().parse::<f32>().ok());
    large.map_or_else(|| field.required_number(), |number| Ok((number * 1024.0) as i64))
}

/// `None` if the tasks run on EC2 or external instances.
fn fargate_provider(service: Resource<'_>) -> Option<&str> {
    if let Some(launch_type) = service.get("launch_type").text() {
        return (launch_type == "FARGATE").then_some(launch_type);
    }
    let strategy =
        |field| Vec::from_iter(Field::items(field).into_iter().map(|one| one.get("capacity_provider")));
    let mut providers = strategy(service.get("capacity_provider_strategy"));
    if providers.is_empty() {
        let names = ["id", "arn", "name"];
        let cluster = service.find("aws_ecs_cluster", &[service.get("cluster")], &names)?;
        let is_own = |one: &Resource<'_>| {
            let own = one.find("aws_ecs_cluster", &[one.get("cluster_name")], &names);
            own.is_some_and(|own| own.planned.address == cluster.planned.address)
        };
        let defaults = service.others("aws_ecs_cluster_capacity_providers").find(is_own)?;
        providers = strategy(defaults.get("default_capacity_provider_strategy"));
        if providers.is_empty() {
            providers = defaults.get("capacity_providers").items();
        }
    }
    providers.into_iter().filter_map(Field::text).filter(|name| name.starts_with("FARGATE")).max()
}
