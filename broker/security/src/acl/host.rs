//! The host of an ACL. Kafka stores it as text, in which one address has many spellings.

use std::fmt;
use std::net::IpAddr;

use model::Subnet;

use super::WILDCARD;

/// The clients that an ACL applies to. Hosts are equal if they select the same clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Host {
    /// Every client.
    Any,
    /// The clients with this address. An IPv4-mapped address is kept as IPv4, as a client's is.
    Address(IpAddr),
    /// The clients in this subnet.
    Subnet(Subnet),
    /// A name, or anything else that matches no client.
    Unmatched(Box<str>),
}

impl Host {
    /// Reads the host of an ACL.
    pub fn parse(text: &str) -> Self {
        let in_brackets = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        if text == WILDCARD {
            Self::Any
        } else if let Ok(address) = in_brackets.unwrap_or(text).parse::<IpAddr>() {
            Self::Address(address.to_canonical())
        } else if let Ok(subnet) = text.parse::<Subnet>() {
            Self::Subnet(subnet.normalized())
        } else {
            Self::Unmatched(text.into())
        }
    }

    /// Whether a client with this address is selected.
    pub fn matches(&self, client: IpAddr) -> bool {
        match self {
            Self::Any => true,
            Self::Address(address) => *address == client.to_canonical(),
            Self::Subnet(subnet) => subnet.contains(client),
            Self::Unmatched(_) => false,
        }
    }
}

/// Writes an IPv6 address unabbreviated, as Java does. Brokers that compare hosts as text match only that spelling.
impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => f.write_str(WILDCARD),
            Self::Address(IpAddr::V4(address)) => address.fmt(f),
            Self::Address(IpAddr::V6(address)) => {
                f.write_str(&address.segments().map(|segment| format!("{segment:x}")).join(":"))
            }
            Self::Subnet(subnet) => subnet.fmt(f),
            Self::Unmatched(text) => f.write_str(text),
        }
    }
}
