//! AWS naming: ARNs and partitions.

/// The fields of an ARN. Region and account can be empty.
#[derive(Clone, Copy, Debug, Default)]
#[doc(hidden)]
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
        let (_, domain, global_region) = [
            ("cn-", "amazonaws.com.cn", "cn-northwest-1"),
            ("eusc-", "amazonaws.eu", "eusc-de-east-1"),
            ("eu-isoe-", "cloud.adc-e.uk", "eu-isoe-west-1"),
            ("us-gov-", "amazonaws.com", "us-gov-west-1"),
            ("us-iso-", "c2s.ic.gov", "us-iso-east-1"),
            ("us-isob-", "sc2s.sgov.gov", "us-isob-east-1"),
            ("us-isof-", "csp.hci.ic.gov", "us-isof-south-1"),
        ]
        .into_iter()
        .find(|(prefix, ..)| region.starts_with(prefix))
        .unwrap_or(("", "amazonaws.com", "us-east-1"));
        Self { domain, global_region }
    }
}
