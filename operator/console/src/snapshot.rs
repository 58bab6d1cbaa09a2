//! What one user sees of a whole cluster at one time. The lists of topics, groups and brokers are views of it, so a
//! page costs the brokers the same whether it shows ten topics or sorts ten thousand.

mod backlogs;
mod history;
mod take;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use admin::lag::Overheads;
use admin::log_range::LogRange;
use client::{Broker, ListedGroup, LogDir, Metadata, Partition, Reassignment, ShareOffsets};
use model::{NodeId, Offset, TopicPartition};
use parking_lot::Mutex;
use serde::Serialize;

use crate::error::{Kind, Result};
use crate::session::Session;
pub use backlogs::{Backlogs, backlog, lag, overheads};
pub use history::History;
pub use take::{offsets, ranges};

/// A snapshot is used for this long, or for [`COST_FACTOR`] times as long as it took, unless it waited for a broker.
const AGE_MIN: Duration = Duration::from_secs(2);
const COST_FACTOR: u32 = 4;
const AGE_MAX: Duration = Duration::from_secs(15);

/// Whatever the user may not see, or a broker did not report in time, is absent or an error.
pub struct Snapshot {
    /// When it was begun, in milliseconds since 1970.
    pub time_ms: i64,
    pub cluster_id: String,
    /// Each with whether it is fenced.
    pub brokers: Vec<(Broker, bool)>,
    /// The brokers that did not respond, although the metadata lists them.
    pub unresponsive: BTreeSet<NodeId>,
    pub metadata: Arc<Metadata>,
    pub ranges: BTreeMap<TopicPartition, LogRange>,
    /// Without their replicas, which are in `sizes`.
    pub log_dirs: BTreeMap<NodeId, Result<Vec<LogDir>>>,
    pub sizes: BTreeMap<TopicPartition, BTreeMap<NodeId, i64>>,
    pub tiering: admin::tiering::Tiering,
    pub reassignments: Result<BTreeMap<TopicPartition, Reassignment>>,
    /// `min.insync.replicas` of the topics that have a replica out of sync.
    pub min_isr: BTreeMap<String, usize>,
    /// Why replicas are out of sync, failures first.
    pub follower_lags: Vec<client::FollowerLag>,
    pub groups: Result<Vec<Group>>,
    /// Whether the brokers list only the groups that the user may describe.
    pub hides_groups: bool,
    pub overheads: Overheads,
    /// The link of each read-only copy.
    pub copies: BTreeMap<String, String>,
}

pub struct Group {
    pub listed: ListedGroup,
    pub committed: Option<BTreeMap<TopicPartition, Offset>>,
    /// Empty unless it is a share group, whose start offsets are also in `committed`.
    pub share: ShareOffsets,
    /// The partitions of its members, which may never commit.
    pub assigned: Option<BTreeSet<TopicPartition>>,
}

impl Group {
    /// Whether it is known which topics it reads.
    pub fn is_known(&self) -> bool {
        self.committed.is_some() && self.assigned.is_some()
    }
}

/// From best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Health {
    InSync,
    /// In sync by the metadata, but one of its brokers did not respond.
    Unknown,
    UnderReplicated,
    BelowMinIsr,
    Offline,
}

impl Snapshot {
    pub fn partitions(&self) -> impl Iterator<Item = (TopicPartition, &Partition)> {
        self.metadata.topics.values().flat_map(|topic| {
            topic
                .partitions
                .iter()
                .map(|partition| (TopicPartition::new(&topic.name, partition.index), partition))
        })
    }

    pub fn reassignment(&self, partition: &TopicPartition) -> Option<&Reassignment> {
        self.reassignments.as_ref().ok()?.get(partition)
    }

    /// A replica that a reassignment is still adding does not count as out of sync.
    pub fn health(&self, topic_partition: &TopicPartition, partition: &Partition) -> Health {
        let adding = self.reassignment(topic_partition).map_or(0, |reassignment| reassignment.adding.len());
        let requested = partition.replicas.len().saturating_sub(adding);
        let is_confirmed = self.ranges.contains_key(topic_partition)
            && !partition.isr.iter().any(|id| self.unresponsive.contains(id));
        match partition.isr.len() {
            _ if partition.leader == NodeId::NONE => Health::Offline,
            count if count >= requested && is_confirmed => Health::InSync,
            count if count >= requested => Health::Unknown,
            count if self.min_isr.get(&topic_partition.topic).is_some_and(|min| count < *min) => {
                Health::BelowMinIsr
            }
            _ => Health::UnderReplicated,
        }
    }

    /// Whether the request that only the active controller can answer got no response.
    pub fn lacks_controller(&self) -> bool {
        self.reassignments.as_ref().is_err_and(|error| error.kind == Kind::Unavailable)
    }

    /// The local and remote sizes and the upload lag of some partitions, if their topic is tiered.
    pub fn tiered(&self, topic: &str, partitions: &[Partition]) -> Option<serde_json::Value> {
        self.tiering
            .has(topic)
            .then(|| self.tiering.figures(topic, partitions.iter().map(|it| it.index)).to_json())
    }

    /// The size of a replica.
    pub fn size(&self, partition: &TopicPartition, broker: NodeId) -> Option<i64> {
        self.sizes.get(partition)?.get(&broker).copied()
    }

    /// A group's lag in each topic that it reads; `None` where its position or the end of a partition is unknown.
    pub fn lags<'a>(&self, group: &'a Group) -> BTreeMap<&'a str, Option<i64>> {
        let mut positions: BTreeMap<_, _> = group
            .assigned
            .iter()
            .flatten()
            .chain(group.share.keys())
            .map(|partition| (partition, None))
            .collect();
        positions
            .extend(group.committed.iter().flatten().map(|(partition, offset)| (partition, Some(*offset))));

        let mut lags = BTreeMap::new();
        for (partition, committed) in positions {
            if self.metadata.topics.contains_key(&partition.topic) {
                let sum = lags.entry(partition.topic.as_str()).or_insert(Some(0_i64));
                *sum = total([*sum, self.lag(group, partition, committed)]);
            }
        }
        lags
    }

    fn lag(&self, group: &Group, partition: &TopicPartition, committed: Option<Offset>) -> Option<i64> {
        if group.share.contains_key(partition) {
            return admin::positions::share_lag(&group.share, partition, *self.ranges.get(partition)?);
        }
        lag(partition, committed, *self.ranges.get(partition)?, &self.overheads)
    }

    /// A group's lag in the partitions in which it has committed an offset.
    pub fn committed_lag(&self, group: &Group) -> Option<i64> {
        if group.share.values().any(|it| it.is_err()) {
            return None;
        }
        let committed = group
            .committed
            .as_ref()?
            .iter()
            .filter(|(partition, _)| self.metadata.topics.contains_key(&partition.topic));
        total(committed.map(|(partition, offset)| self.lag(group, partition, Some(*offset))))
    }

    /// Why a topic may have more groups than are known.
    pub fn groups_failure(&self) -> Option<String> {
        match self.groups.as_ref().map(|groups| groups.iter().filter(|it| !it.is_known()).count()) {
            Err(error) => Some(error.message.clone()),
            Ok(0) => self.hides_groups.then(|| "Your user sees only the groups that it may describe. Listing all needs Describe on the cluster.".to_owned()),
            Ok(count) => Some(format!(
                "The offsets or members of {} could not be read. That needs Describe on each group, and a coordinator that responds.",
                admin::counted(count, "group")
            )),
        }
    }

    /// A group's lag in all topics.
    pub fn group_lag(&self, group: &Group) -> Option<i64> {
        group.committed.as_ref().and_then(|_| total(self.lags(group).into_values()))
    }
}

/// The sum, unless a part is unknown.
pub fn total(parts: impl IntoIterator<Item = Option<i64>>) -> Option<i64> {
    parts.into_iter().try_fold(0_i64, |sum, part| Some(sum.saturating_add(part?)))
}

/// The last snapshot of a session, and its history.
#[derive(Default)]
pub struct Snapshots {
    /// With the time until which it is used.
    last: Mutex<Option<(Instant, Arc<Snapshot>)>>,
    /// When the session last changed something.
    changed: Mutex<Option<Instant>>,
    taking: tokio::sync::Mutex<()>,
    pub history: Mutex<History>,
}

impl Snapshots {
    /// A recent snapshot. While the next one is being taken, that is the last one.
    pub async fn get(&self, session: &Session) -> Result<Arc<Snapshot>> {
        let valid = |grace: Duration| {
            let last = self.last.lock().clone();
            last.filter(|(until, _)| Instant::now() < *until + grace).map(|(_, snapshot)| snapshot)
        };
        let grace = if self.taking.try_lock().is_ok() { Duration::ZERO } else { AGE_MAX };
        if let Some(snapshot) = valid(grace) {
            return Ok(snapshot);
        }

        let _taking = self.taking.lock().await;
        if let Some(snapshot) = valid(Duration::ZERO) {
            return Ok(snapshot);
        }

        let started = Instant::now();
        let snapshot =
            take::snapshot(session).await.map(Arc::new).inspect_err(|_| *self.last.lock() = None)?;
        self.history.lock().add(&snapshot);

        if self.changed.lock().is_none_or(|changed| changed < started) {
            // A wait is no load on the brokers, and during an outage the next state matters most.
            let has_waited = !snapshot.unresponsive.is_empty() || snapshot.lacks_controller();
            let cost = if has_waited { Duration::ZERO } else { started.elapsed() };
            let until = Instant::now() + (cost * COST_FACTOR).clamp(AGE_MIN, AGE_MAX);
            *self.last.lock() = Some((until, Arc::clone(&snapshot)));
        }
        Ok(snapshot)
    }

    /// Extends the history. A failure leaves a gap in it.
    pub async fn sample(&self, session: &Session) {
        let Ok(snapshot) = self.get(session).await else { return };
        if self.history.lock().take_need_for_estimate() {
            let earlier = history::estimate(&session.client(), &snapshot).await;
            self.history.lock().prepend(earlier);
        }
    }

    /// Makes the next request take a new snapshot.
    pub fn forget(&self) {
        *self.changed.lock() = Some(Instant::now());
        *self.last.lock() = None;
    }
}
