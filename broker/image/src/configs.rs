//! Keys of dynamic configuration and of client quotas.

use std::collections::BTreeMap;

/// The type of a config resource, numbered as in the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ConfigResourceType {
    /// A topic.
    Topic,
    /// A broker, or all of them when the name is empty.
    Broker,
    /// The loggers of a broker; never in the log.
    BrokerLogger,
    /// A client metrics subscription.
    ClientMetrics,
    /// A group.
    Group,
    /// A type that this version does not know. It is preserved, but not exposed.
    Unknown(i8),
}

impl ConfigResourceType {
    /// The type with this number.
    pub fn from_id(id: i8) -> Self {
        match id {
            2 => ConfigResourceType::Topic,
            4 => ConfigResourceType::Broker,
            8 => ConfigResourceType::BrokerLogger,
            16 => ConfigResourceType::ClientMetrics,
            32 => ConfigResourceType::Group,
            other => ConfigResourceType::Unknown(other),
        }
    }

    /// The number of the type.
    pub fn id(self) -> i8 {
        match self {
            ConfigResourceType::Topic => 2,
            ConfigResourceType::Broker => 4,
            ConfigResourceType::BrokerLogger => 8,
            ConfigResourceType::ClientMetrics => 16,
            ConfigResourceType::Group => 32,
            ConfigResourceType::Unknown(id) => id,
        }
    }
}

/// A resource that has dynamic configs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfigResource {
    /// Its kind.
    pub kind: ConfigResourceType,
    /// Its name; a broker's is its id in decimal, empty is the default of all brokers.
    pub name: String,
}

impl ConfigResource {
    /// A resource.
    pub fn new(kind: ConfigResourceType, name: impl Into<String>) -> Self {
        ConfigResource { kind, name: name.into() }
    }

    /// The resource of a topic.
    pub fn topic(name: impl Into<String>) -> Self {
        ConfigResource::new(ConfigResourceType::Topic, name)
    }

    /// The resource of one broker.
    pub fn broker(id: model::NodeId) -> Self {
        ConfigResource::new(ConfigResourceType::Broker, id.to_string())
    }

    /// The resource that holds the cluster-wide broker defaults.
    pub fn cluster_default() -> Self {
        ConfigResource::new(ConfigResourceType::Broker, "")
    }
}

/// The entity that a client quota applies to: a name per entity type (`user`, `client-id`, `ip`), where `None` is the
/// default entity.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientQuotaEntity(pub BTreeMap<String, Option<String>>);
