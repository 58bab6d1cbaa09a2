//! What all parts of a worker share.

pub(crate) mod caches;

use std::collections::BTreeMap;
use std::time::Duration;

use api::kafka_mirror_link::MirrorMode;
use api::mirror_worker::{Endpoint, MirrorMaker2Names, WorkerConfig};
use client::{
    Client, ClientConfig, ClientError, FailureStreak, ListedGroup, OffsetCommit, OffsetKind, Rank,
    RankedMember,
};
use env::Env;
use model::{ErrorCode, Instant, TopicPartition};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::filters::Filters;
use crate::findings::{Finding, Findings};
use crate::monitor::Monitor;
use crate::round_trips::RoundTrips;
use crate::route::Routes;
use crate::store::Store;

/// The settings of a worker's client for one side, without TLS and SASL. Calls give up early, because every caller
/// reports the failure and tries again.
pub fn client_config(endpoint: &Endpoint, link: &str) -> ClientConfig {
    let mut config = ClientConfig {
        bootstrap: vec![endpoint.bootstrap_servers.clone()],
        request_timeout: Duration::from_secs(10),
        deadline: Duration::from_secs(5),
        connect_stagger: Some(Duration::from_millis(500)),
        retry_backoff_max: Duration::from_millis(500),
        metadata_topics_max: usize::MAX,
        lower_epochs_after: Duration::from_secs(8),
        ..ClientConfig::default()
    };
    config.connection.client_id = format!("ottla-mirror.{link}");
    config.connection.connect_timeout = Duration::from_secs(5);
    config
}

/// A group's committed offsets; none if the group does not exist.
pub(crate) async fn offsets_of<E: Env>(
    client: &Client<E>,
    group: &str,
) -> Result<BTreeMap<TopicPartition, OffsetCommit>, ClientError> {
    match client.fetch_offsets(group, None).await {
        Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => Ok(BTreeMap::new()),
        offsets => offsets,
    }
}

/// Like [`offsets_of`], for any kind of group. A share group's start offset may be unknown: that is
/// an error if its partition `is_needed`, and otherwise the partition is left out.
pub(crate) async fn positions_of<E: Env>(
    client: &Client<E>,
    kind: OffsetKind,
    group: &str,
    is_needed: &(dyn Fn(&TopicPartition) -> bool + Sync),
) -> Result<BTreeMap<TopicPartition, OffsetCommit>, ClientError> {
    if kind == OffsetKind::Committed {
        return offsets_of(client, group).await;
    }

    let described = match client.describe_share_offsets(group).await {
        Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => BTreeMap::new(),
        described => described?,
    };
    let mut offsets = BTreeMap::new();
    for (partition, offset) in described {
        match offset {
            Ok(offset) => offsets.extend(offset.start.map(|start| (partition, start.into()))),
            Err(error) if is_needed(&partition) => return Err(error),
            Err(_) => {}
        }
    }
    Ok(offsets)
}

/// Whether a coordinator has rejected a group's offsets because the group has members.
pub(crate) fn has_members(error: &ClientError) -> bool {
    use ErrorCode::{
        IllegalGeneration, NonEmptyGroup, RebalanceInProgress, StaleMemberEpoch, UnknownMemberId,
    };
    matches!(
        error.code(),
        Some(UnknownMemberId | IllegalGeneration | RebalanceInProgress | StaleMemberEpoch | NonEmptyGroup)
    )
}

/// A link, for as long as its file is unchanged.
pub(crate) struct Link<E: Env> {
    pub(crate) source: Client<E>,
    pub(crate) target: Client<E>,
    pub(crate) config: WorkerConfig,
    pub(crate) filters: Filters,
    /// The names of MirrorMaker 2's topics; `None` in mode OffsetPreserving.
    pub(crate) mm2: Option<MirrorMaker2Names>,
    pub(crate) monitor: Monitor,
    pub(crate) member: RankedMember<E>,
    pub(crate) buffers: crate::Buffers,
    pub(crate) source_round_trips: RoundTrips,
    pub(crate) target_round_trips: RoundTrips,
    /// The actions that are failing without being a problem of the report.
    pub(crate) retries: Mutex<BTreeMap<String, FailureStreak>>,
}

impl<E: Env> Link<E> {
    pub(crate) fn env(&self) -> &E {
        self.target.env()
    }

    pub(crate) fn id(&self) -> &str {
        &self.config.name
    }

    pub(crate) fn keeps_offsets(&self) -> bool {
        self.config.settings.mode == MirrorMode::OffsetPreserving
    }

    /// Whether the link copies the committed offsets of a group of the source.
    pub(crate) fn selects_group(&self, ListedGroup { id, protocol_type, .. }: &ListedGroup) -> bool {
        ["", "consumer", "streams"].contains(&protocol_type.as_str()) && self.selects_group_id(id)
    }

    pub(crate) fn selects_group_id(&self, id: &str) -> bool {
        self.filters.includes_group(id) && self.config.source.allows(id) && self.config.target.allows(id)
    }

    pub(crate) fn is_transactional(&self) -> bool {
        self.config.settings.is_transactional()
    }
}

/// A worker during one generation of its group.
pub(crate) struct Session<'a, E: Env> {
    pub(crate) link: &'a Link<E>,
    pub(crate) rank: Rank,
    /// The time until which the worker's membership is certain, so that no other worker can own its
    /// partitions.
    pub(crate) member_until: Mutex<Instant>,
    pub(crate) store: Store<E>,
    /// The current routes; `None` until the topics were discovered once.
    pub(crate) routes: watch::Sender<Option<Routes>>,
    /// The source's topics that are copies of the target's, each with the name of its original.
    pub(crate) returning: Mutex<BTreeMap<String, String>>,
    /// The partitions that were found to agree with the source. The lock is held while group
    /// offsets are copied.
    pub(crate) group_sync: tokio::sync::Mutex<caches::Comparisons>,
    /// Held while progress is stored.
    pub(crate) flushing: tokio::sync::Mutex<()>,
    pub(crate) mm2_state: Mutex<caches::Mm2State>,
    /// The ACLs that other links have created; `None` until their state was read. The lock is held
    /// while ACLs are copied.
    pub(crate) acl_sync: tokio::sync::Mutex<Option<caches::DerivedAcls>>,
}

impl<E: Env> Session<'_, E> {
    /// Whether this worker does what is done once for the link.
    pub(crate) fn leads(&self) -> bool {
        self.rank.index == 0
    }

    pub(crate) fn findings<'b>(&'b self, copy_id: &'b str) -> Findings<'b, E> {
        Findings { store: &self.store, copy_id }
    }

    /// Notes a finding about a copy, with the current time.
    pub(crate) fn raise(&self, copy_id: &str, finding: &Finding) {
        self.findings(copy_id).raise(finding, self.link.env().wall_clock().0);
    }

    /// Whether this worker copies the source's partition.
    pub(crate) fn owns(&self, partition: &TopicPartition) -> bool {
        let start = client::murmur2(partition.topic.as_bytes()).unsigned_abs();
        start.wrapping_add(partition.partition.0.unsigned_abs()) % self.rank.count == self.rank.index
    }

    /// The current routes, once the topics were discovered.
    pub(crate) async fn routes(&self) -> Routes {
        let mut routes = self.routes.subscribe();
        let found = routes.wait_for(Option::is_some).await;
        found.ok().and_then(|routes| routes.clone()).unwrap_or_default()
    }
}
