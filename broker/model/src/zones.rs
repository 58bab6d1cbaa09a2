//! The zones of clients. A zone is a value of `broker.rack`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::sync::Arc;

use crate::Subnet;

/// The cluster config with the [`ClientZones`].
pub const CLIENT_ZONES_KEY: &str = "ottla.client.zones";
/// The topic config that says how records reach followers in other zones.
pub const TRANSPORT_KEY: &str = "ottla.transport";
/// The topic config with the zone whose replicas should lead.
pub const LEADER_ZONE_KEY: &str = "ottla.leader.zone";
/// The `client.rack` of a client that reads only from leaders. No broker has this rack, so none redirects the client.
pub const LEADERS_ONLY_RACK: &str = "ottla-leaders-only";

const IN_CLIENT_ID: &str = "zone=";

/// Which addresses are in which zone, written as `a=10.0.0.0/20,10.1.0.0/20;b=10.0.16.0/20`. The longest prefix wins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientZones {
    zones: BTreeMap<Subnet, Arc<str>>,
    prefix_lengths: BTreeSet<u32>,
}

/// What a client has shown of its zone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientZone<'a> {
    /// Its `client.rack`.
    Rack(&'a str),
    /// What follows `zone=` in its client id. Frameworks append to the id that a user sets, as in `zone=a-consumer-0`.
    InClientId(&'a str),
    /// The zone of its address.
    OfAddress(Arc<str>),
}

impl ClientZones {
    /// Whether it has no subnet.
    pub fn is_empty(&self) -> bool {
        self.zones.is_empty()
    }

    /// The subnets, each with its zone.
    pub fn entries(&self) -> impl Iterator<Item = (Subnet, &str)> {
        self.zones.iter().map(|(subnet, zone)| (*subnet, &**zone))
    }

    /// Adds a subnet, and returns the zone that it had.
    pub fn insert(&mut self, subnet: Subnet, zone: &str) -> Option<Arc<str>> {
        self.prefix_lengths.insert(subnet.prefix_bits());
        self.zones.insert(subnet.normalized(), zone.into())
    }

    /// The zone of the narrowest subnet that contains `address`.
    pub fn find(&self, address: IpAddr) -> Option<&Arc<str>> {
        self.prefix_lengths.iter().rev().find_map(|bits| self.zones.get(&Subnet::around(address, *bits)?))
    }
}

impl FromStr for ClientZones {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut table = Self::default();
        for entry in text.split(';').filter(|entry| !entry.trim().is_empty()) {
            let (zone, subnets) = entry.split_once('=').unwrap_or_default();
            let zone = zone.trim();
            if zone.is_empty() || subnets.trim().is_empty() {
                return Err(
                    "write each zone with its subnets, as in a=10.0.0.0/20,10.1.0.0/20;b=10.0.16.0/20"
                        .to_owned(),
                );
            }

            for subnet in subnets.split(',') {
                let subnet: Subnet = subnet.trim().parse().map_err(|error| format!("{error}"))?;
                if let Some(other) = table.insert(subnet, zone).filter(|other| **other != *zone) {
                    return Err(format!("{subnet} is in both {other} and {zone}"));
                }
            }
        }
        Ok(table)
    }
}

impl fmt::Display for ClientZones {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut by_zone = BTreeMap::<&str, Vec<String>>::new();
        for (subnet, zone) in self.entries() {
            by_zone.entry(zone).or_default().push(subnet.to_string());
        }

        let entries = by_zone.iter().map(|(zone, subnets)| format!("{zone}={}", subnets.join(",")));
        f.write_str(&entries.collect::<Vec<_>>().join(";"))
    }
}

impl<'a> ClientZone<'a> {
    /// The zone that a client names itself, by its rack or else in its client id.
    pub fn named(rack: &'a str, client_id: &'a str) -> Option<Self> {
        if !rack.is_empty() && rack != LEADERS_ONLY_RACK {
            return Some(Self::Rack(rack));
        }

        let (before, after) = client_id.rsplit_once(IN_CLIENT_ID)?;
        let is_own_word = !before.ends_with(char::is_alphanumeric);
        (is_own_word && !after.is_empty()).then_some(Self::InClientId(after))
    }

    /// Whether the client is in the zone of a broker with this rack.
    pub fn is(&self, rack: &str) -> bool {
        match self {
            Self::Rack(own) => *own == rack,
            Self::OfAddress(zone) => **zone == *rack,
            Self::InClientId(text) => {
                text.strip_prefix(rack).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_narrowest_subnet_names_the_zone() {
        let table: ClientZones =
            " b = 10.0.3.7/24, 2001:db8::/64 ; a=10.0.0.0/16;c=0.0.0.0/0;".parse().unwrap();
        assert_eq!(table.to_string(), "a=10.0.0.0/16;b=10.0.3.0/24,2001:db8::/64;c=0.0.0.0/0");

        for (address, zone) in [
            ("10.0.3.255", Some("b")),
            ("::ffff:10.0.4.0", Some("a")),
            ("10.1.0.0", Some("c")),
            ("2001:db8::1", Some("b")),
            ("::1", None),
        ] {
            assert_eq!(table.find(address.parse().unwrap()).map(|zone| &**zone), zone, "{address}");
        }
    }

    #[test]
    fn a_malformed_table_is_refused() {
        for text in [
            "10.0.0.0/8",
            "=10.0.0.0/8",
            "a=",
            "a=10.0.0.1",
            "a=10.0.0.0/8,b=11.0.0.0/8",
            "a=10.0.0.0/8;b=10.1.0.0/8",
        ] {
            assert!(text.parse::<ClientZones>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_client_id_names_a_zone_whatever_a_framework_appends() {
        let is_in_a = |rack, client_id| ClientZone::named(rack, client_id).map(|zone| zone.is("eu-1a"));

        for client_id in ["zone=eu-1a", "shop,zone=eu-1a,v2", "shop_zone=eu-1a-StreamThread-1-consumer"] {
            assert_eq!(is_in_a("", client_id), Some(true), "{client_id}");
        }
        assert_eq!(is_in_a("", "zone=eu-1ab"), Some(false));
        assert_eq!(is_in_a("eu-1b", "zone=eu-1a"), Some(false));
        assert_eq!(is_in_a(LEADERS_ONLY_RACK, "timezone=eu-1a"), None);
    }
}
