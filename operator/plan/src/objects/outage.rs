//! What a cluster's health means for its topics and schemas.

use std::collections::BTreeSet;

/// The topics that clients cannot fully use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outage {
    /// All of them: no broker or no active controller responds.
    Cluster,
    /// Those with these names.
    Topics(BTreeSet<String>),
}

impl Outage {
    /// Whether it affects a topic.
    pub fn affects(&self, topic: &str) -> bool {
        match self {
            Outage::Cluster => true,
            Outage::Topics(names) => names.contains(topic),
        }
    }
}
