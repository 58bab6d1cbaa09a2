//! Two readings of a cluster, and what its brokers have counted between them.
//!
//! Counters start again with their broker, and a replica's counters vanish with the replica. So a broker that has
//! restarted, and a topic that was deleted or reassigned, are left out and named. A change of leader loses nothing,
//! because each leader counts its own part.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Client, ClientError, LogDir, Topic, ZoneTraffic};
use env::Env;
use futures::future::{join, join_all};
use model::{NodeId, Uuid};

use crate::unread::within;
use crate::zones::{self, BrokerCounters, Counters};

/// A broker's clock may be this much slower than ours before it is taken to have restarted.
const CLOCK_RATE_MIN: f64 = 0.98;

/// The state of a cluster at one time.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The counters of each registered broker.
    pub brokers: Counters,
    /// The topics that the user may describe.
    pub topics: BTreeMap<String, Placement>,
    /// The size of each broker's volumes in bytes, or why it is unknown.
    pub volumes: BTreeMap<NodeId, Result<u64, String>>,
}

/// Where a topic's replicas are.
#[derive(Clone, Debug)]
pub struct Placement {
    /// Changes if the topic is deleted and created again.
    pub id: Uuid,
    /// Internal topics never use the bucket transport.
    pub is_internal: bool,
    /// The brokers of each partition.
    pub replicas: Vec<BTreeSet<NodeId>>,
}

/// What has happened between two readings.
#[derive(Debug)]
pub struct Measurement {
    /// The second reading, whose counters hold only their growth since the first.
    pub growth: Reading,
    /// The topics that are left out, because they were deleted or reassigned.
    pub changed_topics: BTreeSet<String>,
}

impl Reading {
    /// Reads the cluster, and waits at most `limit` for a single broker.
    pub async fn take<E: Env>(client: &Client<E>, limit: Duration) -> Result<Self, ClientError> {
        let metadata = client.all_topics().await?;
        let registered = client.describe_cluster().await?.brokers;

        let volumes = registered.iter().map(|(broker, is_fenced)| async move {
            if *is_fenced {
                return (broker.id, Err("fenced".to_owned()));
            }
            let dirs = within(client, limit, client.describe_log_dir_space(broker.id)).await;
            let dirs = dirs.map_err(|cause| cause.needing("Describe on the cluster").to_string());
            (broker.id, dirs.and_then(|dirs| volume_bytes(&dirs)))
        });
        let (brokers, volumes) = join(zones::read(client, &registered, limit), join_all(volumes)).await;

        let topics = metadata.topics.iter().map(|(name, topic)| (name.clone(), Placement::from(&**topic)));
        Ok(Self { brokers, topics: topics.collect(), volumes: volumes.into_iter().collect() })
    }
}

fn volume_bytes(dirs: &[LogDir]) -> Result<u64, String> {
    let sizes = dirs.iter().map(|dir| Some(dir.space()?.total_bytes));
    match sizes.collect::<Option<Vec<u64>>>() {
        Some(sizes) if !sizes.is_empty() => Ok(sizes.into_iter().fold(0, u64::saturating_add)),
        _ => Err("the size of a volume is not reported".to_owned()),
    }
}

impl From<&Topic> for Placement {
    fn from(topic: &Topic) -> Self {
        let replicas = topic.partitions.iter().map(|partition| partition.replicas.iter().copied().collect());
        Self { id: topic.id, is_internal: topic.is_internal, replicas: replicas.collect() }
    }
}

impl Measurement {
    /// Subtracts two readings, of which the second began at least `waited` after the end of the first.
    pub fn between(first: &Reading, mut second: Reading, waited: Duration) -> Self {
        let mut changed_topics = BTreeSet::new();
        for (name, earlier) in &first.topics {
            let is_same =
                |now: &Placement| now.id == earlier.id && now.replicas.starts_with(&earlier.replicas);
            if !second.topics.get(name).is_some_and(is_same) {
                changed_topics.insert(name.clone());
            }
        }

        for (id, broker) in &mut second.brokers {
            let Ok(now) = &broker.traffic else { continue };
            broker.traffic = match first.brokers.get(id).map(|earlier| &earlier.traffic) {
                Some(Ok(earlier)) => growth(earlier, now, waited, &mut changed_topics),
                Some(Err(cause)) => Err(cause.clone()),
                None => Err("registered during the measurement".to_owned()),
            };
        }
        for (id, earlier) in &first.brokers {
            second.brokers.entry(*id).or_insert_with(|| BrokerCounters {
                zone: earlier.zone.clone(),
                traffic: Err("left the cluster during the measurement".to_owned()),
            });
        }

        for traffic in second.brokers.values_mut().filter_map(|broker| broker.traffic.as_mut().ok()) {
            traffic.topics.retain(|name, _| !changed_topics.contains(name));
        }
        Self { growth: second, changed_topics }
    }
}

/// The growth of one broker's counters. Adds the topics whose counters have fallen to `changed_topics`.
fn growth(
    earlier: &ZoneTraffic,
    now: &ZoneTraffic,
    waited: Duration,
    changed_topics: &mut BTreeSet<String>,
) -> Result<ZoneTraffic, String> {
    // A broker that had just started can have a higher uptime after a restart too, but not higher by the whole wait.
    let elapsed = now.elapsed.saturating_sub(earlier.elapsed);
    if elapsed <= waited.mul_f64(CLOCK_RATE_MIN) {
        return Err("restarted during the measurement".to_owned());
    }

    let mut topics = now.topics.clone();
    for (name, counted) in &earlier.topics {
        if let Some(grown) = now.topics.get(name).and_then(|topic| topic.since(counted)) {
            topics.insert(name.clone(), grown);
        } else {
            changed_topics.insert(name.clone());
        }
    }

    let fallbacks = now.fallbacks.iter().map(|(cause, size_bytes)| {
        (cause.clone(), size_bytes.saturating_sub(earlier.fallbacks.get(cause).copied().unwrap_or(0)))
    });
    Ok(ZoneTraffic {
        elapsed,
        topics,
        fallbacks: fallbacks.filter(|(_, size_bytes)| *size_bytes > 0).collect(),
        bucket_writes: now.bucket_writes.saturating_sub(earlier.bucket_writes),
        bucket_reads: now.bucket_reads.saturating_sub(earlier.bucket_reads),
    })
}
