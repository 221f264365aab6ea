//! Marks that cloud services and controllers leave on the assets that they manage.
//!
//! Tags that users set so that a controller finds an asset, such as `karpenter.sh/discovery`, are not marks.

use super::{AssetProvider, ListedAsset};

/// Owners by the start of a tag key. The first match wins, so a service precedes the services that it is built on.
const AWS_TAGS: &[(&str, &str)] = &[
    ("aws:backup:source-resource", "AWS Backup"),
    ("aws:dlm:lifecycle-policy-id", "Data Lifecycle Manager"),
    ("karpenter.sh/nodeclaim", "Karpenter"),
    ("karpenter.sh/nodepool", "Karpenter"),
    ("karpenter.sh/provisioner-name", "Karpenter"),
    ("karpenter.k8s.aws/", "Karpenter"),
    ("elbv2.k8s.aws/cluster", "AWS Load Balancer Controller"),
    ("ingress.k8s.aws/", "AWS Load Balancer Controller"),
    ("service.k8s.aws/", "AWS Load Balancer Controller"),
    ("ebs.csi.aws.com/cluster", "the EBS CSI driver"),
    ("CSIVolumeName", "the EBS CSI driver"),
    ("CSIVolumeSnapshotName", "the EBS CSI driver"),
    ("efs.csi.aws.com/cluster", "the EFS CSI driver"),
    ("aws:eks:", "EKS"),
    ("eks:cluster-name", "EKS"),
    ("eks:eks-cluster-name", "EKS"),
    ("eks:eni:owner", "EKS"),
    ("eks:nodegroup-name", "EKS"),
    ("cluster.k8s.amazonaws.com/name", "EKS"),
    ("node.k8s.amazonaws.com/", "EKS"),
    ("kubernetes.io/created-for/", "Kubernetes"),
    ("kubernetes.io/service-name", "Kubernetes"),
    ("elasticbeanstalk:environment-id", "Elastic Beanstalk"),
    ("aws:elasticmapreduce:job-flow-id", "EMR"),
    ("aws:ecs:serviceName", "ECS"),
    ("aws:secretsmanager:owningService", "an AWS service"),
    ("aws:servicecatalog:provisionedProductArn", "Service Catalog"),
    ("aws:autoscaling:groupName", "Auto Scaling"),
    ("aws:ec2spot:fleet-request-id", "Spot Fleet"),
    ("aws:ec2:fleet-id", "EC2 Fleet"),
    ("aws:cloudformation:", "CloudFormation"),
];
/// Owners by a reserved part of the ARN.
const AWS_NAMES: &[(&str, &str)] = &[
    (":role/aws-service-role/", "an AWS service"),
    (":role/aws-reserved/sso.amazonaws.com/", "IAM Identity Center"),
    (":snapshot:rds:", "RDS"),
    (":cluster-snapshot:rds:", "RDS"),
];

const AZURE_TAGS: &[(&str, &str)] =
    &[("aks-managed-", "AKS"), ("k8s-azure-", "Kubernetes"), ("kubernetes.io-created-for-", "Kubernetes")];

const GCP_LABELS: &[(&str, &str)] = &[
    ("goog-gke-", "GKE"),
    ("goog-k8s-", "GKE"),
    ("goog-composer-", "Cloud Composer"),
    ("goog-dataproc-", "Dataproc"),
    ("dataflow_job_id", "Dataflow"),
    ("goog-dm", "Deployment Manager"),
    ("goog-managed-by", "a Google Cloud service"),
];
/// Owners by asset type: what a service records or stores, and Terraform cannot create.
const GCP_TYPES: &[(&str, &str)] = &[
    ("artifactregistry.googleapis.com/DockerImage", "Artifact Registry"),
    ("artifactregistry.googleapis.com/MavenArtifact", "Artifact Registry"),
    ("artifactregistry.googleapis.com/NpmPackage", "Artifact Registry"),
    ("artifactregistry.googleapis.com/PythonPackage", "Artifact Registry"),
    ("cloudbuild.googleapis.com/Build", "Cloud Build"),
    ("containerregistry.googleapis.com/Image", "Container Registry"),
    ("run.googleapis.com/Execution", "Cloud Run"),
    ("run.googleapis.com/Revision", "Cloud Run"),
    ("sqladmin.googleapis.com/Backup", "Cloud SQL"),
    ("sqladmin.googleapis.com/BackupRun", "Cloud SQL"),
];
const GCP_NAMES: &[(&str, &str)] = &[
    ("/global/routes/default-route-", "its VPC network"),
    ("/buckets/_Default", "Cloud Logging"),
    ("/buckets/_Required", "Cloud Logging"),
    ("/sinks/_Default", "Cloud Logging"),
    ("/sinks/_Required", "Cloud Logging"),
];

/// The service that manages the asset, such as `CloudFormation`.
pub fn owner_of(provider: AssetProvider, asset: &ListedAsset) -> Option<&'static str> {
    match provider {
        AssetProvider::Aws => aws_owner(asset),
        AssetProvider::Azure => azure_owner(asset),
        AssetProvider::Gcp => gcp_owner(asset),
    }
}

fn aws_owner(asset: &ListedAsset) -> Option<&'static str> {
    let is = |part: &str| asset.id.contains(part);
    // A Beanstalk environment, an EMR cluster and a stack can carry the mark that they put on their assets.
    let is_owner = |owner: &str| match owner {
        "Elastic Beanstalk" => is(":elasticbeanstalk:"),
        "EMR" => is(":elasticmapreduce:"),
        "CloudFormation" => asset.tags.get("aws:cloudformation:stack-id") == Some(&asset.id),
        _ => false,
    };
    if let Some(owner) = by_tag(AWS_TAGS, asset).find(|owner| !is_owner(owner)) {
        return Some(owner);
    }
    // Users tag the networks of a cluster as `owned` too, and no controller creates those.
    let mut tags = asset.tags.iter();
    let is_owned = tags.any(|(key, value)| key.starts_with("kubernetes.io/cluster/") && value == "owned");
    if is_owned && !is(":subnet/") && !is(":vpc/") && !is(":route-table/") {
        return Some("Kubernetes");
    }
    // Inline rules cannot have tags, and neither a state nor a listing links their IDs to their group.
    if asset.tags.is_empty() && is(":security-group-rule/") {
        return Some("its security group");
    }
    by_name(AWS_NAMES, asset)
}

fn azure_owner(asset: &ListedAsset) -> Option<&'static str> {
    let id = asset.id.to_lowercase();
    let group = id.split_once("/resourcegroups/").and_then(|(_, rest)| rest.split('/').next());
    // AKS names its node resource group `MC_<group>_<cluster>_<location>`.
    if group.is_some_and(|group| group.starts_with("mc_") && group.matches('_').count() >= 3) {
        return Some("AKS");
    }
    if id.contains("/microsoft.sql/servers/") && id.ends_with("/databases/master") {
        return Some("Azure SQL");
    }
    let has_manager = asset.managed_by.as_deref().is_some_and(|manager| !manager.is_empty());
    by_tag(AZURE_TAGS, asset).next().or(has_manager.then_some("another Azure resource"))
}

fn gcp_owner(asset: &ListedAsset) -> Option<&'static str> {
    if let Some((_, owner)) = GCP_TYPES.iter().find(|(kind, _)| asset.asset_type.as_deref() == Some(*kind)) {
        return Some(*owner);
    }
    if asset.id.starts_with("//container.googleapis.com/") && asset.id.contains("/k8s/") {
        return Some("Kubernetes");
    }
    // An environment and a cluster carry the labels that they put on their assets.
    let is_owner = |owner: &str| match owner {
        "Cloud Composer" => asset.id.starts_with("//composer."),
        "Dataproc" => asset.id.starts_with("//dataproc."),
        _ => false,
    };
    by_tag(GCP_LABELS, asset).find(|owner| !is_owner(owner)).or_else(|| by_name(GCP_NAMES, asset))
}

fn by_tag(
    marks: &'static [(&'static str, &'static str)],
    asset: &ListedAsset,
) -> impl Iterator<Item = &'static str> {
    let found = marks.iter().filter(move |(start, _)| asset.tags.keys().any(|key| key.starts_with(start)));
    found.map(|(_, owner)| *owner)
}

fn by_name(marks: &[(&str, &'static str)], asset: &ListedAsset) -> Option<&'static str> {
    marks.iter().find(|(part, _)| asset.id.contains(part)).map(|(_, owner)| *owner)
}

#[cfg(test)]
mod tests {
    use super::AssetProvider::{Aws, Azure, Gcp};
    use super::*;

    #[test]
    fn images_revisions_and_executions_belong_to_their_service() {
        for (kind, expected) in [
            ("artifactregistry.googleapis.com/DockerImage", Some("Artifact Registry")),
            ("artifactregistry.googleapis.com/Repository", None),
            ("run.googleapis.com/Revision", Some("Cloud Run")),
            ("run.googleapis.com/Execution", Some("Cloud Run")),
            ("run.googleapis.com/Job", None),
            ("cloudbuild.googleapis.com/BuildTrigger", None),
        ] {
            let asset = ListedAsset { asset_type: Some(kind.into()), ..ListedAsset::default() };
            assert_eq!(owner_of(Gcp, &asset), expected, "{kind}");
        }
    }

    #[test]
    fn only_a_mark_that_a_service_sets_names_an_owner() {
        let (instance, subnet) = ("arn:aws:ec2:r:1:instance/i-1", "arn:aws:ec2:r:1:subnet/subnet-1");
        let (stack, rule) =
            ("arn:aws:cloudformation:r:1:stack/s/1", "arn:aws:ec2:r:1:security-group-rule/sgr-1");
        let own_stack = format!("aws:cloudformation:stack-id={stack}");
        let disk = "//compute.googleapis.com/projects/p/zones/z/disks/d";
        for (provider, id, tags, expected) in [
            (Aws, instance, own_stack.as_str(), Some("CloudFormation")),
            (Aws, stack, own_stack.as_str(), None),
            (Aws, instance, "aws:autoscaling:groupName=g", Some("Auto Scaling")),
            (Aws, instance, "aws:autoscaling:groupName=g eks:nodegroup-name=n", Some("EKS")),
            (Aws, instance, "aws:eks:cluster-name=c karpenter.sh/nodepool=p", Some("Karpenter")),
            (Aws, instance, "elasticbeanstalk:environment-id=e", Some("Elastic Beanstalk")),
            (Aws, "arn:aws:elasticbeanstalk:r:1:environment/a/e", "elasticbeanstalk:environment-id=e", None),
            (Aws, instance, "kubernetes.io/cluster/c=owned", Some("Kubernetes")),
            (Aws, instance, "kubernetes.io/cluster/c=shared ManagedBy=terraform", None),
            (
                Aws,
                subnet,
                "kubernetes.io/cluster/c=owned karpenter.sh/discovery=c kubernetes.io/role/elb=1",
                None,
            ),
            (Aws, rule, "", Some("its security group")),
            (Aws, rule, "Name=ssh", None),
            (Aws, "arn:aws:rds:r:1:snapshot:rds:db-2026-01-01", "Name=db", Some("RDS")),
            (Azure, "/subscriptions/s/resourceGroups/MC_g_c_westeurope/providers/a/b/c", "", Some("AKS")),
            (Azure, "/subscriptions/s/resourceGroups/mc_server/providers/a/b/c", "", None),
            (
                Azure,
                "/subscriptions/s/resourceGroups/g/providers/a/b/c",
                "aks-managed-poolName=p",
                Some("AKS"),
            ),
            (Gcp, disk, "goog-gke-volume=", Some("GKE")),
            (Gcp, disk, "goog-terraform-provisioned=true", None),
            (
                Gcp,
                "//dataproc.googleapis.com/projects/p/regions/r/clusters/c",
                "goog-dataproc-location=r",
                None,
            ),
        ] {
            let pairs = tags.split_whitespace().map(|tag| tag.split_once('=').unwrap());
            let tags = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
            let asset = ListedAsset { id: id.into(), tags, ..ListedAsset::default() };
            assert_eq!(owner_of(provider, &asset), expected, "{asset:?}");
        }
        for (manager, expected) in [("", None), ("/subscriptions/s/vm", Some("another Azure resource"))] {
            let asset = ListedAsset { managed_by: Some(manager.into()), ..ListedAsset::default() };
            assert_eq!(owner_of(Azure, &asset), expected);
        }
    }
}
