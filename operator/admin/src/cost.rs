//! Estimates a cluster's monthly bill from a measurement, and what each setting would save.
//!
//! The estimate is a pure function. It extends each broker's measured rates to 30 days. An item that no broker has
//! reported is `None`, never zero, and whatever is missing from a sum is listed in [`Estimate::unknown`].

mod measurement;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use client::ZoneTraffic;
use model::NodeId;
use serde::Serialize;

use crate::{counted, zones};
pub use measurement::{Measurement, Placement, Reading};

const MONTH_SECONDS: f64 = 30.0 * 86_400.0;
const GB: f64 = 1e9;
/// The most topics that one sentence names.
const NAMED_MAX: usize = 5;

// The defaults of the bucket transport: a pack closes every 200 ms or when it is full, and a small one is not written.
const WINDOWS_PER_SECOND: f64 = 5.0;
const PACK_BYTES_MIN: f64 = 128.0 * 1024.0;
const PACK_BYTES_MAX: f64 = 4.0 * 1024.0 * 1024.0;

/// A provider's prices.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Prices {
    /// For a GB that crosses zones, both sides together.
    pub cross_zone_gb: f64,
    /// For 1,000 writes to a bucket.
    pub thousand_writes: f64,
    /// For 1,000 reads from a bucket.
    pub thousand_reads: f64,
    /// For a GB of a volume, for a month.
    pub disk_gb_month: f64,
}

/// The estimate for 30 days.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Estimate {
    /// The items of the bill.
    pub bill: Bill,
    /// The sum of the known items; `None` if none is known.
    pub total: Option<f64>,
    /// The topics whose records cross zones, the most expensive first.
    pub topics: Vec<TopicCost>,
    /// What the settings would save; `None` if the traffic is unknown.
    pub savings: Option<Savings>,
    /// The GB of topics with bucket transport that cross zones directly, by cause.
    pub fallbacks: BTreeMap<String, f64>,
    /// What was assumed because the brokers cannot know it.
    pub assumptions: Vec<String>,
    /// What was not measured, and why. Unless this is empty, the total is too low.
    pub unknown: Vec<String>,
}

/// The items of a bill. Each is `None` if no broker has reported it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Bill {
    /// The GB from producers in other zones.
    pub produce: Option<Item>,
    /// The GB to consumers in other zones.
    pub consume: Option<Item>,
    /// The GB that leaders send directly to followers in other zones.
    pub replication: Option<Item>,
    /// The writes to buckets, for tiered storage, backups and the bucket transport.
    pub bucket_writes: Option<Item>,
    /// The reads from buckets.
    pub bucket_reads: Option<Item>,
    /// The GB of the brokers' volumes, whether used or free.
    pub disks: Option<Item>,
}

/// One item of a bill.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Item {
    /// The number of GB, or of requests.
    pub amount: f64,
    /// What that amount costs.
    pub cost: f64,
}

/// The cost of one topic's traffic between zones, by cause.
#[derive(Debug, Serialize)]
pub struct TopicCost {
    /// The topic.
    pub name: String,
    /// From producers.
    pub produce: f64,
    /// To consumers.
    pub consume: f64,
    /// To followers.
    pub replication: f64,
    /// The sum of the three.
    pub total: f64,
}

/// The most that each setting would save. Each acts on another cause.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Savings {
    /// If consumers read in their own zone.
    pub client_zones: f64,
    /// If all topics used the bucket transport, less the requests that it adds. Negative if those cost more.
    pub bucket_transport: f64,
    /// If each topic's producers ran in one zone, with its leaders.
    pub leader_zone: f64,
}

/// A broker with a rack, and the growth of its counters.
struct ZonedBroker<'a> {
    zone: &'a str,
    traffic: &'a ZoneTraffic,
}

/// The GB of one topic that cross zones in a month.
#[derive(Default)]
struct Crossings {
    produce: f64,
    consume: f64,
    replication: f64,
    /// The part of `produce` and `consume` that is assumed, for clients whose zone is unknown.
    assumed: f64,
}

/// Estimates the bill for 30 days that are all like the measurement.
pub fn estimate(measurement: &Measurement, prices: &Prices) -> Estimate {
    let growth = &measurement.growth;
    let zone_count = count_zones(growth, growth.brokers.keys());
    let measured = || growth.brokers.values().filter_map(|broker| broker.traffic.as_ref().ok());
    let zoned = growth.brokers.values().filter_map(|broker| {
        Some(ZonedBroker { zone: broker.zone.as_deref()?, traffic: broker.traffic.as_ref().ok()? })
    });
    let zoned: Vec<_> = zoned.collect();
    let crossings = crossings(&zoned, zone_count);

    let traffic = |cause: fn(&Crossings) -> f64| {
        let gigabytes = sum(crossings.values().map(cause));
        (!zoned.is_empty()).then_some(Item { amount: gigabytes, cost: gigabytes * prices.cross_zone_gb })
    };
    let writes = measured().map(|traffic| monthly(traffic, traffic.bucket_writes));
    let reads = measured().map(|traffic| monthly(traffic, traffic.bucket_reads));
    let volumes = growth.volumes.values().flatten().map(|size_bytes| *size_bytes as f64 / GB);
    let bill = Bill {
        produce: traffic(|topic| topic.produce),
        consume: traffic(|topic| topic.consume),
        replication: traffic(|topic| topic.replication),
        bucket_writes: Item::priced(writes, prices.thousand_writes / 1000.0),
        bucket_reads: Item::priced(reads, prices.thousand_reads / 1000.0),
        disks: Item::priced(volumes, prices.disk_gb_month),
    };

    let client_saving = |cause: fn(&Crossings) -> f64| {
        let avoidable = crossings.iter().map(|(name, topic)| cause(topic) * avoidable_share(growth, name));
        sum(avoidable) * prices.cross_zone_gb
    };
    let savings = (!zoned.is_empty()).then(|| Savings {
        client_zones: client_saving(|topic| topic.consume),
        bucket_transport: sum(zoned.iter().map(|broker| transport_saving(growth, broker, prices))),
        leader_zone: client_saving(|topic| topic.produce),
    });

    Estimate {
        total: bill.total(),
        bill,
        topics: topic_costs(&crossings, prices),
        savings,
        fallbacks: fallbacks(&zoned),
        assumptions: assumptions(&crossings, zone_count, prices),
        unknown: unknown(measurement),
    }
}

impl Bill {
    fn total(&self) -> Option<f64> {
        let items =
            [self.produce, self.consume, self.replication, self.bucket_writes, self.bucket_reads, self.disks];
        items.into_iter().flatten().map(|item| item.cost).reduce(|total, cost| total + cost)
    }
}

impl Item {
    /// The sum of the brokers' amounts; `None` if there is none.
    fn priced(amounts: impl Iterator<Item = f64>, unit_price: f64) -> Option<Self> {
        let amount = amounts.reduce(|total, amount| total + amount)?;
        Some(Self { amount, cost: amount * unit_price })
    }
}

fn crossings<'a>(brokers: &[ZonedBroker<'a>], zone_count: f64) -> BTreeMap<&'a str, Crossings> {
    // Clients whose zone is unknown are assumed to be spread evenly over the brokers' zones.
    let crossing_share = (zone_count - 1.0) / zone_count;

    let mut topics = BTreeMap::<&str, Crossings>::new();
    for &ZonedBroker { traffic, .. } in brokers {
        let gigabytes = |size_bytes| monthly(traffic, size_bytes) / GB;
        for (name, counters) in &traffic.topics {
            let assumed_in = gigabytes(counters.unknown_zone_bytes_in) * crossing_share;
            let assumed_out = gigabytes(counters.unknown_zone_bytes_out) * crossing_share;

            let topic = topics.entry(name).or_default();
            topic.produce += gigabytes(counters.cross_zone_bytes_in) + assumed_in;
            topic.consume += gigabytes(counters.cross_zone_bytes_out) + assumed_out;
            topic.replication += gigabytes(counters.cross_zone_replicated_bytes);
            topic.assumed += assumed_in + assumed_out;
        }
    }
    topics
}

/// The share of its clients' crossings that a topic can avoid: a client can use only a replica in its own zone.
///
/// That is all of them with a replica in every zone, and none with one replica. A topic that the user may not describe is
/// assumed to be in every zone.
fn avoidable_share(cluster: &Reading, topic: &str) -> f64 {
    let other_zone_count = count_zones(cluster, cluster.brokers.keys()) - 1.0;
    if other_zone_count == 0.0 {
        return 0.0;
    }
    let Some(placement) = cluster.topics.get(topic) else { return 1.0 };

    let with_follower =
        placement.replicas.iter().map(|ids| (count_zones(cluster, ids.iter()) - 1.0).max(0.0));
    sum(with_follower) / placement.replicas.len().max(1) as f64 / other_zone_count
}

/// What one broker would save if the topics that it replicates directly used the bucket too.
fn transport_saving(cluster: &Reading, broker: &ZonedBroker, prices: &Prices) -> f64 {
    let traffic = broker.traffic;
    let mut packed_bytes = 0.0;
    let mut direct_bytes = 0.0;
    let mut avoided_bytes = 0.0;
    for (name, topic) in &traffic.topics {
        let is_internal = cluster.topics.get(name).is_some_and(|placement| placement.is_internal);
        if topic.uses_bucket {
            packed_bytes += monthly(traffic, topic.bytes_in);
        } else if !is_internal && topic.cross_zone_replicated_bytes > 0 {
            direct_bytes += monthly(traffic, topic.bytes_in);
            avoided_bytes += monthly(traffic, topic.cross_zone_replicated_bytes);
        }
    }

    let pack_count = monthly_packs(packed_bytes + direct_bytes);
    if pack_count == 0.0 {
        return 0.0;
    }

    // Each broker in another zone reads its part of a pack with one request.
    let zones = cluster.brokers.values().filter_map(|other| other.zone.as_deref());
    let reader_count = zones.filter(|zone| *zone != broker.zone).count() as f64;
    let pack_price = (prices.thousand_writes + reader_count * prices.thousand_reads) / 1000.0;
    avoided_bytes / GB * prices.cross_zone_gb - (pack_count - monthly_packs(packed_bytes)) * pack_price
}

/// The packs of a broker that receives this many bytes in a month, at a steady rate.
fn monthly_packs(size_bytes: f64) -> f64 {
    let window_count = WINDOWS_PER_SECOND * MONTH_SECONDS;
    if size_bytes / window_count < PACK_BYTES_MIN {
        return 0.0;
    }
    window_count.max(size_bytes / PACK_BYTES_MAX)
}

fn topic_costs(crossings: &BTreeMap<&str, Crossings>, prices: &Prices) -> Vec<TopicCost> {
    let costs = crossings.iter().map(|(name, topic)| {
        let [produce, consume, replication] = [topic.produce, topic.consume, topic.replication]
            .map(|gigabytes| gigabytes * prices.cross_zone_gb);
        TopicCost {
            name: (*name).to_owned(),
            produce,
            consume,
            replication,
            total: produce + consume + replication,
        }
    });

    let mut costs: Vec<_> = costs.filter(|topic| topic.total > 0.0).collect();
    costs.sort_by(|one, other| other.total.total_cmp(&one.total));
    costs
}

fn fallbacks(brokers: &[ZonedBroker]) -> BTreeMap<String, f64> {
    let mut by_cause = BTreeMap::<String, f64>::new();
    for ZonedBroker { traffic, .. } in brokers {
        for (cause, size_bytes) in &traffic.fallbacks {
            *by_cause.entry(cause.clone()).or_default() += monthly(traffic, *size_bytes) / GB;
        }
    }
    by_cause
}

fn assumptions(crossings: &BTreeMap<&str, Crossings>, zone_count: f64, prices: &Prices) -> Vec<String> {
    let assumed = sum(crossings.values().map(|topic| topic.assumed));
    let mut assumptions = Vec::new();
    if assumed > 0.0 {
        assumptions.push(format!(
            "clients whose zone is unknown are spread evenly over the {zone_count} zones, which makes ${:.2} of the total",
            assumed * prices.cross_zone_gb
        ));
    }
    if zone_count == 1.0 {
        assumptions.push("clients whose zone is unknown are in the brokers' only zone".to_owned());
    }
    assumptions
}

fn unknown(Measurement { growth, changed_topics }: &Measurement) -> Vec<String> {
    let mut unknown = zones::unknown(&growth.brokers);

    if !changed_topics.is_empty() {
        let mut named = Vec::from_iter(changed_topics.iter().take(NAMED_MAX).map(String::as_str));
        if changed_topics.len() > NAMED_MAX {
            named.push("...");
        }
        unknown.push(format!(
            "traffic of {} ({}): deleted or reassigned during the measurement",
            counted(changed_topics.len(), "topic"),
            named.join(", ")
        ));
    }

    let causes = growth.volumes.iter().filter_map(|(id, size)| Some((*id, size.as_ref().err()?.as_str())));
    unknown.extend(zones::by_cause("disks", causes));
    unknown
}

/// The number of zones that these brokers are in.
fn count_zones<'a>(cluster: &Reading, brokers: impl Iterator<Item = &'a NodeId>) -> f64 {
    let zones: BTreeSet<_> = brokers.filter_map(|id| cluster.brokers.get(id)?.zone.as_ref()).collect();
    zones.len() as f64
}

/// Extends the growth of one of a broker's counters to a month.
fn monthly(traffic: &ZoneTraffic, growth: u64) -> f64 {
    growth as f64 * MONTH_SECONDS / traffic.elapsed.as_secs_f64()
}

/// `Iterator::sum` gives -0.0 for no values, which would be printed with its sign.
fn sum(values: impl Iterator<Item = f64>) -> f64 {
    values.fold(0.0, |total, value| total + value)
}
