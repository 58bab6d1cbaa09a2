//! The clusters, topics and users of a history. There are few of each, so that the steps meet.

use std::fmt;

/// The topics that the applications write to.
pub const TOPICS: [&str; 3] = [PROTECTED_TOPIC, "orders", "events"];
/// The topic that a policy with `allowDeletion: false` may cover.
pub const PROTECTED_TOPIC: &str = "payments";
pub const USERS: [&str; 2] = ["alice", "bob"];
/// A group of an identity provider.
pub const USER_GROUP: &str = "oncall";
/// The names that a `KafkaUser` can have.
pub const PRINCIPALS: [&str; 3] = [USERS[0], USERS[1], USER_GROUP];

/// A Kafka cluster. It keeps its name when it is lost and built again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Site {
    /// The cluster with the backup and the users.
    Main,
    /// The target of the first link.
    Standby,
    /// A restore of the main cluster's backup, which is not in Git.
    Drill,
}

/// A topic's name in a cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TopicAt {
    pub site: Site,
    pub name: String,
}

impl Site {
    /// The name of its `KafkaCluster`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Main => "main",
            Self::Standby => "standby",
            Self::Drill => "drill",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Main, Self::Standby, Self::Drill].into_iter().find(|site| site.name() == name)
    }

    /// The harness knows nodes by their ids, so each cluster has its own.
    pub fn first_node_id(self) -> i32 {
        match self {
            Self::Main => 0,
            Self::Standby => 10,
            Self::Drill => 20,
        }
    }

    /// The name of its first pod, in which commands run.
    pub fn first_pod(self) -> String {
        format!("{self}-nodes-{}", self.first_node_id())
    }
}

impl TopicAt {
    pub fn new(site: Site, name: &str) -> Self {
        Self { site, name: name.to_owned() }
    }
}

impl fmt::Display for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for TopicAt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "topic {} in {}", self.name, self.site)
    }
}
