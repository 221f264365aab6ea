//! AWS naming: ARNs, regions and partitions.

use crate::text::is_location;

/// What Resource Explorer accepts.
const VIEW_CHARS_MAX: usize = 1000;
/// The name in ARNs, region prefix, DNS suffix and global region of each partition. The last prefix matches every region.
const PARTITIONS: [(&str, &str, &str, &str); 8] = [
    ("aws-cn", "cn-", "amazonaws.com.cn", "cn-northwest-1"),
    ("aws-eusc", "eusc-", "amazonaws.eu", "eusc-de-east-1"),
    ("aws-iso", "us-iso-", "c2s.ic.gov", "us-iso-east-1"),
    ("aws-iso-b", "us-isob-", "sc2s.sgov.gov", "us-isob-east-1"),
    ("aws-iso-e", "eu-isoe-", "cloud.adc-e.uk", "eu-isoe-west-1"),
    ("aws-iso-f", "us-isof-", "csp.hci.ic.gov", "us-isof-south-1"),
    ("aws-us-gov", "us-gov-", "amazonaws.com", "us-gov-west-1"),
    ("aws", "", "amazonaws.com", "us-east-1"),
];

/// The fields of an ARN. Region and account can be empty.
#[derive(Clone, Copy, Debug, Default)]
pub struct Arn<'a> {
    /// The whole ARN.
    pub text: &'a str,
    pub partition: &'a str,
    pub service: &'a str,
    pub region: &'a str,
    pub account: &'a str,
    /// It can contain colons.
    pub resource: &'a str,
}

impl<'a> Arn<'a> {
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut fields = text.strip_prefix("arn:")?.splitn(5, ':');
        let mut next = || fields.next();
        let (partition, service, region, account, resource) = (next()?, next()?, next()?, next()?, next()?);
        let arn = Self { text, partition, service, region, account, resource };
        (!service.is_empty() && !resource.is_empty()).then_some(arn)
    }
}

/// A group of regions with its own endpoints and identities.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Partition {
    /// The DNS suffix of its endpoints.
    pub domain: &'static str,
    /// The region that has its global resources.
    pub global_region: &'static str,
}

impl Partition {
    /// The partition of a region. Regions without a known prefix are commercial.
    pub fn of(region: &str) -> Self {
        let found = PARTITIONS.into_iter().find(|(_, prefix, ..)| region.starts_with(prefix));
        let (.., domain, global_region) = found.expect("the empty prefix matches");
        Self { domain, global_region }
    }

    /// The partition with this name in ARNs.
    pub fn named(name: &str) -> Option<Self> {
        let (.., domain, global_region) = PARTITIONS.into_iter().find(|(known, ..)| *known == name)?;
        Some(Self { domain, global_region })
    }
}

/// Whether a text is an AWS account ID: twelve digits.
pub fn is_account_id(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|b| b.is_ascii_digit())
}

/// Whether this is how AWS names its regions. Such a name becomes a part of host names.
pub fn is_region(region: &str) -> bool {
    let (_, last) = region.rsplit_once('-').unwrap_or_default();
    is_location(region)
        && !last.is_empty()
        && last.bytes().all(|b| b.is_ascii_digit())
        && region.matches('-').count() >= 2
}

/// The region of a Resource Explorer view; `None` unless `arn` is a valid view ARN. The view may belong to another
/// account, which shares it.
pub fn view_region(arn: &str) -> Option<&str> {
    let Arn { partition, service, region, account, resource: view, .. } = Arn::parse(arn)?;
    let (name, id) = view.strip_prefix("view/")?.split_once('/')?;
    let is_word =
        |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
    let is_valid = arn.len() <= VIEW_CHARS_MAX
        && service == "resource-explorer-2"
        && Partition::named(partition).is_some()
        && is_region(region)
        && is_account_id(account)
        && is_word(name)
        && is_word(id);
    is_valid.then_some(region)
}
