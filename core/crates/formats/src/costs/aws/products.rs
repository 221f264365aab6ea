//! Which rows of AWS's price files are kept, and under which key.

/// A column that selects a product.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    /// The usage type without its region prefix.
    Usage,
    Family,
    InstanceType,
    System,
    Tenancy,
    Capacity,
    Software,
    License,
    Engine,
    Edition,
    Deployment,
    CacheEngine,
    Group,
    Operation,
}

use Column::{
    CacheEngine, Capacity, Deployment, Edition, Engine, Family, Group, InstanceType, License, Operation,
    Software, System, Tenancy, Usage,
};

impl Column {
    pub(super) const ALL: [(Self, &str); 14] = [
        (Usage, "usageType"),
        (Family, "Product Family"),
        (InstanceType, "Instance Type"),
        (System, "Operating System"),
        (Tenancy, "Tenancy"),
        (Capacity, "CapacityStatus"),
        (Software, "Pre Installed S/W"),
        (License, "License Model"),
        (Engine, "Database Engine"),
        (Edition, "Database Edition"),
        (Deployment, "Deployment Option"),
        (CacheEngine, "Cache Engine"),
        (Group, "Group"),
        (Operation, "operation"),
    ];
}

/// A kind of product. Its key is its name, followed by the values of `by`.
#[derive(Debug)]
pub(super) struct Product {
    pub(super) name: &'static str,
    pub(super) offer: &'static str,
    /// Whether it has the same price in every region.
    pub(super) is_global: bool,
    /// `Name:*` also matches `Name` alone.
    usages: &'static [&'static str],
    pub(super) units: &'static [&'static str],
    pub(super) equal: &'static [(Column, &'static [&'static str])],
    pub(super) by: &'static [Column],
    /// The price in us-east-1, for a product whose filter was not tested against AWS's files.
    pub(super) expected: Option<&'static str>,
}

impl Product {
    const fn new(
        name: &'static str,
        offer: &'static str,
        usages: &'static [&str],
        units: &'static [&str],
    ) -> Self {
        Self { name, offer, is_global: false, usages, units, equal: &[], by: &[], expected: None }
    }

    const fn equal(self, equal: &'static [(Column, &'static [&'static str])]) -> Self {
        Self { equal, ..self }
    }

    const fn by(self, by: &'static [Column]) -> Self {
        Self { by, ..self }
    }

    const fn expecting(self, price: &'static str) -> Self {
        Self { expected: Some(price), ..self }
    }

    const fn global(self) -> Self {
        Self { is_global: true, ..self }
    }

    pub(super) fn has_usage(&self, usage: &str) -> bool {
        self.usages.iter().any(|pattern| match pattern.strip_suffix(":*") {
            Some(stem) => {
                usage.strip_prefix(stem).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
            }
            None => usage == *pattern,
        })
    }

    pub(super) fn key<'a>(&self, values: impl IntoIterator<Item = &'a str>) -> String {
        values.into_iter().fold(self.name.to_owned(), |key, value| key + "|" + value)
    }
}

macro_rules! products {
    ($($name:ident = $product:expr;)*) => {
        $(pub(super) static $name: Product = $product;)*
        pub(super) static ALL: &[&Product] = &[$(&$name),*];
    };
}

const HOURS: &[&str] = &["Hrs", "Hours", "hour"];
const GB: &[&str] = &["GB-Mo", "GB-month"];
const IOPS: &[&str] = &["IOPS-Mo"];
const EC2: &str = "AmazonEC2";
const RDS: &str = "AmazonRDS";
const VPC: &str = "AmazonVPC";
const ECS: &str = "AmazonECS";
const EKS: &str = "AmazonEKS";
const SEARCH: &str = "AmazonES";
const DYNAMODB: &str = "AmazonDynamoDB";
const CLOUDWATCH: &str = "AmazonCloudWatch";
/// Products with an edition are those of Outposts and RDS Custom.
const NO_EDITION: &[(Column, &[&str])] = &[(Edition, &[""])];
const DATABASE_KEY: &[Column] = &[Engine, Edition, License, Deployment, InstanceType];

products! {
    INSTANCE = Product::new("instance", EC2, &["BoxUsage:*", "DedicatedUsage:*"], HOURS)
        .equal(&[
            (System, &["Linux", "Windows"]),
            (Capacity, &["Used"]),
            (Software, &["NA"]),
            (License, &["No License required"]),
        ])
        .by(&[System, Tenancy, InstanceType]);
    EBS_OPTIMIZATION = Product::new("EBS optimization", EC2, &["EBSOptimized:*"], HOURS).by(&[Usage]);
    VOLUME = Product::new("volume", EC2, &["EBS:*"], GB).equal(&[(Family, &["Storage"])]).by(&[Usage]);
    VOLUME_IOPS = Product::new("volume IOPS", EC2, &["EBS:*"], IOPS).by(&[Usage]);
    VOLUME_THROUGHPUT = Product::new("volume throughput", EC2, &["EBS:VolumeP-Throughput.gp3"], &["GiBps-mo"]);
    NAT_GATEWAY = Product::new("NAT gateway", EC2, &["NatGateway-Hours"], HOURS);
    LOAD_BALANCER = Product::new("load balancer", "AWSELB", &["LoadBalancerUsage"], HOURS).by(&[Family]);

    DATABASE = Product::new(
        "database", RDS, &["InstanceUsage:*", "Multi-AZUsage:*", "MirrorUsage:*", "Multi-AZClusterUsage:*"], HOURS,
    ).by(DATABASE_KEY);
    IO_OPTIMIZED_DATABASE = Product::new("I/O-Optimized database", RDS, &["InstanceUsageIOOptimized:*"], HOURS)
        .by(DATABASE_KEY);
    SERVERLESS = Product::new(
        "Aurora capacity",
        RDS,
        &["Aurora:ServerlessUsage", "Aurora:ServerlessV2Usage", "Aurora:ServerlessV2IOOptimizedUsage"],
        &["ACU-Hr"],
    ).by(&[Engine, Usage]);
    DATABASE_STORAGE = Product::new("database storage", RDS, &["RDS:*"], GB)
        .equal(&[(Family, &["Database Storage"]), (Edition, &[""])])
        .by(&[Engine, Usage]);
    DATABASE_IOPS = Product::new("database IOPS", RDS, &["RDS:*"], IOPS).equal(NO_EDITION).by(&[Engine, Usage]);
    DATABASE_THROUGHPUT = Product::new("database throughput", RDS, &["RDS:*"], &["MBPS-Mo"])
        .equal(NO_EDITION)
        .by(&[Engine, Usage]);
    DATABASE_SUPPORT = Product::new("extended support", RDS, &["ExtendedSupport:*"], &["vCPU-hour", "vCPU-Hours"])
        .by(&[Usage]);
    DATABASE_INSIGHTS = Product::new(
        "Performance Insights", RDS, &["PI_LTR_FMR:Provisioned", "PI_LTR_AMR:Provisioned"], &["vCPU-Months"],
    ).by(&[Engine, Usage]);
    CACHE_NODE = Product::new("cache node", "AmazonElastiCache", &["NodeUsage:*"], HOURS).by(&[CacheEngine, InstanceType]);

    ALARM = Product::new(
        "alarm",
        CLOUDWATCH,
        &["CW:AlarmMonitorUsage", "CW:HighResAlarmMonitorUsage", "CW:CompositeAlarmMonitorUsage"],
        &["Alarms"],
    ).by(&[Usage]);
    METRIC = Product::new("metric", CLOUDWATCH, &["CW:MetricMonitorUsage"], &["Metrics"]);
    DASHBOARD = Product::new("dashboard", CLOUDWATCH, &["DashboardsUsageHour"], &["Dashboards"]).global().expecting("3");

    FARGATE = Product::new(
        "Fargate",
        ECS,
        &[
            "Fargate-vCPU-Hours:perCPU",
            "Fargate-GB-Hours",
            "Fargate-ARM-vCPU-Hours:perCPU",
            "Fargate-ARM-GB-Hours",
            "Fargate-Windows-vCPU-Hours:perCPU",
            "Fargate-Windows-GB-Hours",
            "Fargate-Windows-OS-Hours:perCPU",
            "Fargate-EphemeralStorage-GB-Hours",
        ],
        &["Hours", "GB-Hours"],
    ).by(&[Usage]);
    EKS_CLUSTER = Product::new("EKS cluster", EKS, &["AmazonEKS-Hours:perCluster"], HOURS).expecting("0.10");
    EKS_SUPPORT = Product::new("EKS extended support", EKS, &["AmazonEKS-Hours:extendedSupport"], HOURS).expecting("0.50");

    PUBLIC_ADDRESS = Product::new("public IPv4 address", VPC, &["PublicIPv4:InUseAddress"], HOURS).expecting("0.005");
    ENDPOINT = Product::new("VPC endpoint", VPC, &["VpcEndpoint-Hours"], HOURS).expecting("0.01");
    GATEWAY_ENDPOINT = Product::new("Gateway Load Balancer endpoint", VPC, &["VpcEndpoint-GWLBE-Hours"], HOURS)
        .expecting("0.01");
    VPN = Product::new("VPN connection", VPC, &["VPN-Usage-Hours:ipsec.1"], HOURS).expecting("0.05");
    VPC_ATTACHMENT = Product::new("transit gateway VPC attachment", VPC, &["TransitGateway-Hours"], HOURS)
        .equal(&[(Operation, &["TransitGatewayVPC"])])
        .expecting("0.05");
    VPN_ATTACHMENT = Product::new("transit gateway VPN attachment", VPC, &["TransitGateway-Hours"], HOURS)
        .equal(&[(Operation, &["TransitGatewayVPN"])])
        .expecting("0.05");

    KEY = Product::new("KMS key", "awskms", &["KMS-Keys"], &["Keys"]).expecting("1");
    SECRET = Product::new(
        "secret", "AWSSecretsManager", &["AWSSecretsManager-Secrets", "AWSSecretsManager-Secret"], &["Secrets"],
    ).expecting("0.40");
    ZONE = Product::new("hosted zone", "AmazonRoute53", &["HostedZone"], &["HostedZone"]).global().expecting("0.50");
    WEB_ACL = Product::new("web ACL", "awswaf", &["WebACLV2"], &["Month"]).expecting("5");
    WEB_ACL_RULE = Product::new("web ACL rule", "awswaf", &["RuleV2"], &["Month"]).expecting("1");

    TABLE_CAPACITY = Product::new(
        "table capacity",
        DYNAMODB,
        &[
            "ReadCapacityUnit-Hrs",
            "WriteCapacityUnit-Hrs",
            "ReplWriteCapacityUnit-Hrs",
            "IA-ReadCapacityUnit-Hrs",
            "IA-WriteCapacityUnit-Hrs",
            "IA-ReplWriteCapacityUnit-Hrs",
        ],
        &["ReadCapacityUnit-Hrs", "WriteCapacityUnit-Hrs", "ReplicatedWriteCapacityUnit-Hrs"],
    ).by(&[Usage]);

    SEARCH_NODE = Product::new("OpenSearch node", SEARCH, &["ESInstance:*"], HOURS).by(&[InstanceType]);
    SEARCH_STORAGE = Product::new("OpenSearch storage", SEARCH, &["ES:*"], GB).by(&[Usage]);
    SEARCH_IOPS = Product::new("OpenSearch IOPS", SEARCH, &["ES:*"], IOPS).by(&[Usage]);
}
