//! What a fetch request asks for, independent of its version and its session.

use std::sync::Arc;
use std::time::Duration;

use image::{MetadataImage, TopicImage};
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, Uuid};

/// The parameters that apply to all partitions of a fetch.
pub(crate) struct FetchParams {
    pub(crate) bytes_max: u64,
    /// Whether the first batch is returned even if it is larger than `bytes_max`.
    pub(crate) at_least_one: bool,
    pub(crate) bytes_min: i64,
    pub(crate) wait_max: Duration,
    pub(crate) conditions: ReadConditions,
}

/// What the results of a fetch depend on besides its partitions. When that changes, no partition of its session stays
/// idle. The default describes a consumer that reads from the leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadConditions {
    pub(crate) isolation: IsolationLevel,
    /// The fetching replica, or `None` for a consumer. A replica may read beyond the high watermark.
    pub(crate) follower: Option<FollowerId>,
    /// Whether the client may be unable to read past a batch without records.
    pub(crate) needs_records: bool,
    /// Whether a follower may serve the fetch.
    pub(crate) reads_followers: bool,
    /// The brokers that the client prefers to read from, if they have its offset (KIP-392).
    pub(crate) preferred_brokers: Vec<NodeId>,
    /// How often the ACLs have changed, if they apply to the client.
    pub(crate) acl_version: Option<u64>,
    /// The client's groups, which a re-authentication may replace.
    pub(crate) groups: security::Groups,
    /// How often a stalled partition has lost its leadership, which its watches cannot report.
    pub(crate) deposed_count: u64,
}

/// Whether a consumer sees the records of open and aborted transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum IsolationLevel {
    #[default]
    ReadUncommitted,
    ReadCommitted,
}

/// One process of a broker that follows. After a restart the broker has a higher epoch, and may have lost records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FollowerId {
    pub(crate) node_id: NodeId,
    pub(crate) broker_epoch: BrokerEpoch,
}

/// The fetch parameters of one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PartitionFetch {
    pub(crate) topic: TopicKey,
    pub(crate) partition: i32,
    /// The leader epoch in the client's metadata, or [`LeaderEpoch::NONE`].
    pub(crate) current_leader_epoch: LeaderEpoch,
    pub(crate) fetch_offset: Offset,
    /// The last epoch in the client's log, by which the leader detects a divergence; negative if there is none.
    pub(crate) last_fetched_epoch: LeaderEpoch,
    /// A follower's log start offset.
    pub(crate) log_start_offset: Offset,
    pub(crate) max_bytes: i32,
}

/// A topic as the request's version names it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TopicKey {
    /// Up to version 12.
    Name(Arc<str>),
    /// From version 13.
    Id(Uuid),
}

impl TopicKey {
    pub(super) fn find<'a>(&self, image: &'a MetadataImage) -> Option<&'a Arc<TopicImage>> {
        match self {
            TopicKey::Id(id) => image.topic_by_id(*id),
            TopicKey::Name(name) => image.topic(name),
        }
    }
}
