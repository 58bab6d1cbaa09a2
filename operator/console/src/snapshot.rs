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
use admin::positions::Positions;
pub use admin::replicas::Health;
use admin::replicas::LogDirs;
use client::{Broker, ListedGroup, Metadata, Partition, Reassignment, Topic};
use model::{NodeId, TopicPartition};
use parking_lot::Mutex;
use serde::Serialize;

use crate::error::{Kind, Result};
use crate::session::Session;
pub use backlogs::{Backlogs, overheads};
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
    pub log_dirs: LogDirs,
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
    /// The link in the mark of each read-only topic, which may have a state after its id.
    pub copies: BTreeMap<String, String>,
}

pub struct Group {
    pub listed: ListedGroup,
    pub positions: Option<Positions>,
    /// The partitions of its members, which may never commit.
    pub assigned: Option<BTreeSet<TopicPartition>>,
}

impl Group {
    /// Whether it is known which topics it reads.
    pub fn is_known(&self) -> bool {
        self.positions.is_some() && self.assigned.is_some()
    }

    /// The existing topics in which it has a position or an assignment.
    fn topics<'a>(&self, metadata: &'a Metadata) -> Vec<&'a Arc<Topic>> {
        let partitions =
            self.positions.iter().flat_map(Positions::partitions).chain(self.assigned.iter().flatten());
        let names: BTreeSet<&String> = partitions.map(|partition| &partition.topic).collect();
        names.into_iter().filter_map(|name| metadata.topics.get(name)).collect()
    }
}

fn partitions_of(topic: &Topic) -> impl Iterator<Item = TopicPartition> {
    topic.partitions.iter().map(|partition| TopicPartition::new(&topic.name, partition.index))
}

/// The lag of all groups together.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TotalLag {
    /// The sum of the known lags; `None` instead of a zero that may be wrong.
    pub known: Option<i64>,
    /// Whether the lag of some groups is unknown.
    is_partial: bool,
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
        let is_confirmed = self.ranges.contains_key(topic_partition)
            && !partition.isr.iter().any(|id| self.unresponsive.contains(id));
        match Health::from_metadata(partition, adding, self.min_isr.get(&topic_partition.topic).copied()) {
            Health::InSync if !is_confirmed => Health::Unknown,
            health => health,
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
    pub fn lags(&self, group: &Group) -> BTreeMap<&str, Option<i64>> {
        let lag = |partition| {
            group.positions.as_ref()?.lag(&partition, *self.ranges.get(&partition)?, &self.overheads)
        };
        let topics = group.topics(&self.metadata).into_iter();
        topics.map(|topic| (topic.name.as_str(), total(partitions_of(topic).map(lag)))).collect()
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

    pub fn total_lag(&self) -> TotalLag {
        let lags = Vec::from_iter(self.groups.iter().flatten().map(|group| self.group_lag(group)));
        let is_partial = self.groups.is_err() || self.hides_groups || lags.contains(&None);
        let sum = lags.into_iter().flatten().fold(0, i64::saturating_add);
        TotalLag { known: (sum > 0 || !is_partial).then_some(sum), is_partial }
    }

    /// A group's lag in all topics.
    pub fn group_lag(&self, group: &Group) -> Option<i64> {
        if group.is_known() { total(self.lags(group).into_values()) } else { None }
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
