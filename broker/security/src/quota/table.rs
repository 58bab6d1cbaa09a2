//! The configured quotas, and Kafka's order of precedence among them.

use std::collections::BTreeMap;
use std::net::IpAddr;

/// The entity type of a principal's name.
pub const USER: &str = "user";
/// The entity type of a client id.
pub const CLIENT_ID: &str = "client-id";
/// The entity type of a client's address.
pub const IP: &str = "ip";

/// What a quota limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum QuotaKind {
    /// Produced bytes per second.
    Produce,
    /// Fetched bytes per second.
    Fetch,
    /// Time spent handling requests, in percent of one thread.
    RequestTime,
    /// Partitions created or deleted per second.
    ControllerMutations,
    /// New connections per second; the only quota of an `ip` entity.
    Connections,
}

impl QuotaKind {
    /// Every kind.
    pub const ALL: [Self; 5] =
        [Self::Produce, Self::Fetch, Self::RequestTime, Self::ControllerMutations, Self::Connections];

    /// The key in AlterClientQuotas and in metadata records.
    pub fn key(self) -> &'static str {
        match self {
            Self::Produce => "producer_byte_rate",
            Self::Fetch => "consumer_byte_rate",
            Self::RequestTime => "request_percentage",
            Self::ControllerMutations => "controller_mutation_rate",
            Self::Connections => "connection_creation_rate",
        }
    }

    /// The kind with this key.
    pub fn from_key(key: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.key() == key)
    }
}

/// A limit, and the clients that share it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Quota<'a> {
    /// What is limited.
    pub kind: QuotaKind,
    /// The limit per second, in the unit of `kind`.
    pub rate: f64,
    /// The user that has the budget; `None` if all users share it.
    pub user: Option<&'a str>,
    /// The client id, or for connections the address, that has the budget; `None` if all share it.
    pub client: Option<&'a str>,
}

/// Values for one entity type: for a name, for the type's default, and for entities without that type.
#[derive(Debug, Default)]
struct Levels<T> {
    named: BTreeMap<String, T>,
    default: T,
    absent: T,
}

impl<T: Default> Levels<T> {
    fn entry(&mut self, name: Option<&Option<String>>) -> &mut T {
        match name {
            Some(Some(name)) => self.named.entry(name.clone()).or_default(),
            Some(None) => &mut self.default,
            None => &mut self.absent,
        }
    }

    /// The values that apply to `name`, most specific first, each with the name if the budget is per name.
    fn applying<'a>(&self, name: &'a str) -> impl Iterator<Item = (&T, Option<&'a str>)> {
        let named = self.named.get(name).map(|value| (value, Some(name)));
        named.into_iter().chain([(&self.default, Some(name)), (&self.absent, None)])
    }
}

type Rates = BTreeMap<QuotaKind, f64>;

/// All quotas of a cluster.
#[derive(Debug, Default)]
pub struct QuotaTable {
    by_user_and_client: Levels<Levels<Rates>>,
    by_address: Levels<Option<f64>>,
}

impl QuotaTable {
    /// Sets the quota `key` of an entity, which is given as names by entity type; a name of `None` is that type's default.
    /// Keys that this version does not know are ignored.
    pub fn set(&mut self, entity: &BTreeMap<String, Option<String>>, key: &str, rate: f64) {
        match (QuotaKind::from_key(key), entity.get(IP)) {
            (Some(QuotaKind::Connections), Some(address)) => {
                let canonical = |text: &str| {
                    text.parse().map_or_else(|_| text.to_owned(), |ip: IpAddr| ip.to_canonical().to_string())
                };
                *self.by_address.entry(Some(&address.as_deref().map(canonical))) = Some(rate);
            }
            (Some(kind), None) if entity.contains_key(USER) || entity.contains_key(CLIENT_ID) => {
                self.by_user_and_client
                    .entry(entity.get(USER))
                    .entry(entity.get(CLIENT_ID))
                    .insert(kind, rate);
            }
            _ => {}
        }
    }

    /// The most specific quota of this kind: by user first, then by client id.
    pub fn client_quota<'a>(&self, kind: QuotaKind, user: &'a str, client_id: &'a str) -> Option<Quota<'a>> {
        self.by_user_and_client.applying(user).find_map(|(by_client, user)| {
            by_client
                .applying(client_id)
                .find_map(|(rates, client)| Some(Quota { kind, rate: *rates.get(&kind)?, user, client }))
        })
    }

    /// The connection quota of an address, given in Rust's canonical form.
    pub fn connection_quota<'a>(&self, address: &'a str) -> Option<Quota<'a>> {
        let rate = self.by_address.applying(address).find_map(|(rate, _)| *rate)?;
        Some(Quota { kind: QuotaKind::Connections, rate, user: None, client: Some(address) })
    }
}
