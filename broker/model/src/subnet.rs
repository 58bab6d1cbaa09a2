//! An IP subnet in CIDR notation, as the host of an ACL (KIP-1276) and in the table of clients' zones.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// The addresses with a common prefix, including the first and the last one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subnet {
    address: IpAddr,
    prefix_bits: u32,
}

/// A text that is not a subnet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a subnet; write an address and a prefix length, such as 10.0.0.0/8 or 2001:db8::/32")]
pub struct InvalidSubnet(String);

impl Subnet {
    /// The lowest `metadata.version` at which every node matches subnets: 4.4-IV1.
    pub const METADATA_VERSION_MIN: i16 = 32;

    /// The subnet of this prefix length that contains `address`; `None` if the address is shorter than the prefix.
    pub fn around(address: IpAddr, prefix_bits: u32) -> Option<Self> {
        let address = match address.to_canonical() {
            IpAddr::V4(address) => {
                let mask = u32::MAX.unbounded_shl(Ipv4Addr::BITS.checked_sub(prefix_bits)?);
                Ipv4Addr::from_bits(address.to_bits() & mask).into()
            }
            IpAddr::V6(address) => {
                let mask = u128::MAX.unbounded_shl(Ipv6Addr::BITS.checked_sub(prefix_bits)?);
                Ipv6Addr::from_bits(address.to_bits() & mask).into()
            }
        };
        Some(Self { address, prefix_bits })
    }

    /// The same subnet, written with its first address. Only such subnets can be compared.
    pub fn normalized(self) -> Self {
        Self::around(self.address, self.prefix_bits).unwrap_or(self)
    }

    /// The length of its prefix.
    pub fn prefix_bits(self) -> u32 {
        self.prefix_bits
    }

    /// Whether all addresses of `other` are in this subnet.
    pub fn covers(self, other: Self) -> bool {
        self.prefix_bits <= other.prefix_bits && self.contains(other.address)
    }

    /// Whether an address is in the subnet. One of the other IP version never is.
    pub fn contains(self, address: IpAddr) -> bool {
        let common_bits = match (self.address, address.to_canonical()) {
            (IpAddr::V4(own), IpAddr::V4(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        common_bits >= self.prefix_bits
    }

    fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = text.split_once('/')?;
        let prefix_bits = u32::from(decimal(prefix)?);

        let (address, bits_max) = if address.contains(':') {
            (parse_v6(address)?.into(), Ipv6Addr::BITS)
        } else {
            (parse_v4(address)?.into(), Ipv4Addr::BITS)
        };
        (prefix_bits <= bits_max).then_some(Self { address, prefix_bits })
    }
}

impl fmt::Display for Subnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.prefix_bits)
    }
}

impl FromStr for Subnet {
    type Err = InvalidSubnet;

    fn from_str(text: &str) -> Result<Self, InvalidSubnet> {
        Self::parse(text).ok_or_else(|| InvalidSubnet(text.to_owned()))
    }
}

/// Kafka accepts leading zeros, so an ACL that it has stored may have them.
fn parse_v4(text: &str) -> Option<Ipv4Addr> {
    let octets: Vec<u8> = text.split('.').map(decimal).collect::<Option<_>>()?;
    <[u8; 4]>::try_from(octets).ok().map(Ipv4Addr::from)
}

/// An IPv4-mapped address is refused, because such a client counts as one with IPv4.
fn parse_v6(text: &str) -> Option<Ipv6Addr> {
    let in_brackets = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let address: Ipv6Addr = in_brackets.unwrap_or(text).parse().ok()?;
    address.to_ipv4_mapped().is_none().then_some(address)
}

fn decimal(text: &str) -> Option<u8> {
    if text.len() > 3 || !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    text.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subnet_ends_at_its_first_and_last_address() {
        for (subnet, inside, outside) in [
            ("10.1.0.0/16", "10.1.0.0", "10.0.255.255"),
            ("10.1.2.3/16", "10.1.255.255", "10.2.0.0"),
            ("010.0.0.1/32", "::ffff:10.0.0.1", "10.0.0.0"),
            ("0.0.0.0/0", "255.255.255.255", "::1"),
            ("2001:DB8::/33", "2001:db8:7fff::1", "2001:db8:8000::"),
            ("[::1]/128", "::1", "::"),
            ("::/0", "ffff::", "10.0.0.1"),
        ] {
            let parsed: Subnet = subnet.parse().unwrap();
            assert!(parsed.contains(inside.parse().unwrap()), "{inside} in {subnet}");
            assert!(!parsed.contains(outside.parse().unwrap()), "{outside} in {subnet}");
        }
    }

    #[test]
    fn malformed_subnets_are_refused() {
        for text in [
            "10.0.0.0",
            "10.0.0.0/",
            "10.0.0.0/33",
            "10.0.0/8",
            "10.0.0.256/8",
            "10.0.0.0/+8",
            "10.0.0.0/8 ",
            "host/8",
            "::/129",
            "::ffff:10.0.0.0/104",
        ] {
            assert!(text.parse::<Subnet>().is_err(), "{text}");
        }
    }
}
