//! The private networks that a deployment opens to hosts chosen by tenants.

use std::net::IpAddr;
use std::str::FromStr;
use std::sync::{Arc, LazyLock};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::may_reach;

/// Ranges that no entry opens. `::1` is in one of them, so loopback must be considered first.
static RESERVED: LazyLock<Vec<IpNet>> = LazyLock::new(|| {
    let blocks = [
        // Unspecified, link-local, multicast and broadcast.
        "0.0.0.0/8",
        "169.254.0.0/16",
        "224.0.0.0/4",
        "255.255.255.255/32",
        "fe80::/10",
        "ff00::/8",
        // Metadata and credential services outside the link-local range: AWS, Google, Alibaba and Oracle.
        "fd00:ec2::/32",
        "fd20:ce::254/128",
        "100.100.100.200/32",
        "192.0.0.192/32",
        // These embed an IPv4 address: IPv4-compatible, IPv4-translated and NAT64; Teredo; 6to4.
        "::/8",
        "2001::/32",
        "2002::/16",
    ];
    blocks.iter().map(|block| block.parse().expect("a valid CIDR block")).collect()
});

/// The value of `PLUMBLINE_PRIVATE_NETWORKS`: comma-separated CIDR blocks and addresses. Empty by default; cheap to
/// clone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct PrivateNetworks(Arc<[IpNet]>);

/// An invalid entry in a list of networks, identified by position because settings are never echoed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("entry {position} {reason}")]
pub struct InvalidNetwork {
    position: usize,
    reason: &'static str,
}

impl PrivateNetworks {
    /// Checks one resolved address of `host`: it must be listed, or pass [`may_reach`]. The error is a message for
    /// users, and does not reveal the address.
    pub fn check(&self, host: &str, address: IpAddr, allow_private: bool) -> Result<(), String> {
        let address = address.to_canonical();
        if may_reach(address, allow_private) || self.opens(address) {
            return Ok(());
        }
        let blocked = format!("the host {host} resolves to a blocked IP address");
        if is_reserved(address.into()) {
            return Err(blocked);
        }
        Err(format!(
            "{blocked}; a private address must be listed in PLUMBLINE_PRIVATE_NETWORKS and accessed over TLS or SSH"
        ))
    }

    /// The networks that are open to a connection: none unless it is encrypted.
    pub fn open_to(&self, is_encrypted: bool) -> Self {
        if is_encrypted { self.clone() } else { Self::default() }
    }

    fn opens(&self, address: IpAddr) -> bool {
        // A wide block such as 0.0.0.0/0 must not expose the function's own runtime API on loopback.
        let covers =
            |block: &IpNet| block.contains(&address) && block.addr().is_loopback() == address.is_loopback();
        !is_reserved(address.into()) && self.0.iter().any(covers)
    }
}

impl FromStr for PrivateNetworks {
    type Err = InvalidNetwork;

    fn from_str(text: &str) -> Result<Self, InvalidNetwork> {
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        let blocks = text.split(',').zip(1..).map(|(entry, position)| {
            parse_block(entry.trim()).map_err(|reason| InvalidNetwork { position, reason })
        });
        blocks.collect::<Result<Arc<[IpNet]>, _>>().map(Self)
    }
}

impl TryFrom<String> for PrivateNetworks {
    type Error = InvalidNetwork;

    fn try_from(text: String) -> Result<Self, InvalidNetwork> {
        text.parse()
    }
}

impl From<PrivateNetworks> for String {
    fn from(networks: PrivateNetworks) -> Self {
        networks.0.iter().map(IpNet::to_string).collect::<Vec<_>>().join(",")
    }
}

fn parse_block(entry: &str) -> Result<IpNet, &'static str> {
    let malformed = "must be an IP address or a CIDR block such as 10.20.0.0/16";
    // Unlike `ipnet`, the standard parser rejects leading zeros, which other tools read as octal.
    let address = entry.split_once('/').map_or(entry, |(address, _)| address);
    let address: IpAddr = address.parse().map_err(|_| malformed)?;
    let block: IpNet =
        if entry.contains('/') { entry.parse().map_err(|_| malformed)? } else { address.into() };
    if block != block.trunc() {
        return Err(
            "has host bits set; use the network address, or omit the prefix length for a single host",
        );
    }
    if is_reserved(block) {
        return Err(
            "is always blocked: it is link-local, metadata, multicast, unspecified or IPv4 embedded in IPv6",
        );
    }
    Ok(block)
}

/// Whether no address of the block can be opened.
fn is_reserved(block: IpNet) -> bool {
    // ISATAP and NAT64 with a site's own prefix put the IPv4 address in the last 32 bits.
    let embeds_link_local =
        matches!(block.addr(), IpAddr::V6(address) if address.octets()[12..14] == [169, 254]);
    !block.addr().is_loopback() && (embeds_link_local || RESERVED.iter().any(|range| range.contains(&block)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVERYTHING: &str = "0.0.0.0/0,::/0";

    fn check(list: &str, address: &str) -> Result<(), String> {
        list.parse::<PrivateNetworks>().unwrap().check("git.example", address.parse().unwrap(), false)
    }

    #[test]
    fn listed_and_public_addresses_pass_and_other_private_ones_name_the_setting() {
        let list = "10.20.0.0/16, 192.168.1.5 ,fd12:3456::/32,fd99::1";
        for address in [
            "10.20.0.0",
            "10.20.255.255",
            "::ffff:10.20.0.1",
            "192.168.1.5",
            "fd12:3456::9",
            "fd99::1",
            "1.1.1.1",
        ] {
            assert_eq!(check(list, address), Ok(()), "{address}");
        }
        for address in ["10.19.255.255", "10.21.0.0", "::ffff:10.21.0.0", "192.168.1.6", "fd99::2"] {
            assert!(check(list, address).unwrap_err().contains("PLUMBLINE_PRIVATE_NETWORKS"), "{address}");
        }
        assert!(check("", "10.20.0.1").is_err());
        assert!(check("::/0", "::ffff:10.20.0.1").is_err());
    }

    #[test]
    fn no_list_opens_a_reserved_address_in_any_notation() {
        for address in [
            "169.254.169.254",
            "169.254.170.2",
            "100.100.100.200",
            "192.0.0.192",
            "0.0.0.0",
            "0.1.2.3",
            "224.0.0.1",
            "255.255.255.255",
            "::",
            "fe80::1",
            "ff02::1",
            "fd00:ec2::254",
            "fd00:ec2::23",
            "fd20:ce::254",
            "::ffff:169.254.169.254",
            "::ffff:0.0.0.0",
            "::ffff:0:169.254.169.254",
            "::127.0.0.1",
            "64:ff9b::169.254.169.254",
            "64:ff9b::127.0.0.1",
            "64:ff9b:1:a9fe:a9:fe00::",
            "2002:a9fe:a9fe::",
            "2001::5601:5601",
            "fd12::5efe:169.254.169.254",
        ] {
            let blocked = "the host git.example resolves to a blocked IP address";
            assert_eq!(check(EVERYTHING, address), Err(blocked.into()), "{address}");
        }
    }

    #[test]
    fn only_a_loopback_block_opens_loopback() {
        assert_eq!(check(EVERYTHING, "10.0.0.1"), Ok(()));
        for address in ["127.0.0.1", "::ffff:127.0.0.1", "::1"] {
            assert!(check(EVERYTHING, address).is_err(), "{address}");
            assert!(check("126.0.0.0/7,127.0.0.2", address).is_err(), "{address}");
            assert_eq!(check("127.0.0.0/8,::1", address), Ok(()), "{address}");
        }
    }

    #[test]
    fn an_invalid_entry_is_reported_by_position() {
        for (entry, reason) in [
            ("", "must be an IP address"),
            ("git.example", "must be an IP address"),
            ("10.0.0.0/33", "must be an IP address"),
            ("10.0.0.0/", "must be an IP address"),
            ("010.0.0.0/8", "must be an IP address"),
            ("10.0.0.1:443", "must be an IP address"),
            ("10.0.0.1 10.0.0.2", "must be an IP address"),
            ("10.1.2.3/8", "has host bits set"),
            ("169.254.169.254", "is always blocked"),
            ("::ffff:10.0.0.1", "is always blocked"),
            ("64:ff9b::/96", "is always blocked"),
        ] {
            let error = format!("10.0.0.0/8,{entry}").parse::<PrivateNetworks>().unwrap_err().to_string();
            assert!(error.starts_with(&format!("entry 2 {reason}")), "{entry}: {error}");
        }
    }

    #[test]
    fn a_list_survives_the_executor_protocol() {
        for list in ["", "10.20.0.0/16,fd99::1,::1"] {
            let networks: PrivateNetworks = list.parse().unwrap();
            let json = serde_json::to_string(&networks).unwrap();
            assert_eq!(serde_json::from_str::<PrivateNetworks>(&json).unwrap(), networks);
        }
    }
}
