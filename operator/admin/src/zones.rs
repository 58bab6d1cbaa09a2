//! The brokers' counters of the traffic between zones, at one time.
//!
//! A broker whose counters cannot be read stays in the reading with the cause, so that no caller takes it for idle.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Broker, Client, TopicZoneTraffic, ZoneTraffic};
use env::Env;
use futures::future::join_all;
use model::NodeId;

use crate::unread::{Unread, within};

/// What one broker has counted.
#[derive(Clone, Debug)]
pub struct BrokerCounters {
    /// The broker's rack. Without one, it counts only its requests to buckets.
    pub zone: Option<String>,
    /// The counters since the broker's start, or why they are unknown.
    pub traffic: Result<ZoneTraffic, String>,
}

/// The counters of all registered brokers.
pub type Counters = BTreeMap<NodeId, BrokerCounters>;

/// The sums over those brokers that have a rack and whose counters are known.
#[derive(Debug, Default)]
pub struct Totals {
    /// The bytes of each topic.
    pub topics: BTreeMap<String, TopicZoneTraffic>,
    /// The bytes of topics with bucket transport that have crossed zones directly, by cause.
    pub fallbacks: BTreeMap<String, u64>,
    /// The number of brokers in the sums.
    pub broker_count: usize,
    /// Why the other brokers are left out.
    pub unknown: Vec<String>,
}

/// Requests the counters of these brokers, each given with whether it is fenced. Waits for at most `limit`.
pub async fn read<E: Env>(client: &Client<E>, brokers: &[(Broker, bool)], limit: Duration) -> Counters {
    let read_one = |id: NodeId, zone: Option<String>, is_fenced: bool| async move {
        let traffic = if is_fenced { Err("fenced".to_owned()) } else { read_broker(client, id, limit).await };
        (id, BrokerCounters { zone, traffic })
    };
    let calls: Vec<_> = brokers
        .iter()
        .map(|(broker, is_fenced)| read_one(broker.id, broker.rack.clone(), *is_fenced))
        .collect();
    join_all(calls).await.into_iter().collect()
}

async fn read_broker<E: Env>(client: &Client<E>, id: NodeId, limit: Duration) -> Result<ZoneTraffic, String> {
    match within(client, limit, client.describe_zone_traffic(id)).await {
        Ok(Some(traffic)) => Ok(traffic),
        Ok(None) | Err(Unread::Unsupported(_)) => {
            Err("Apache Kafka and Ottla up to 0.4.0 do not count traffic by zone".to_owned())
        }
        Err(cause) => Err(cause.needing("Describe on the cluster").to_string()),
    }
}

/// Adds up the brokers' counters.
pub fn totals(counters: &Counters) -> Totals {
    let mut totals = Totals { unknown: unknown(counters), ..Totals::default() };
    for broker in counters.values() {
        let (Some(_), Ok(traffic)) = (&broker.zone, &broker.traffic) else { continue };
        totals.broker_count += 1;
        for (name, topic) in &traffic.topics {
            totals.topics.entry(name.clone()).or_default().add(topic);
        }
        for (cause, size_bytes) in &traffic.fallbacks {
            let total = totals.fallbacks.entry(cause.clone()).or_default();
            *total = total.saturating_add(*size_bytes);
        }
    }
    totals
}

/// Says of which brokers the traffic between zones is unknown, and why.
pub(crate) fn unknown(counters: &Counters) -> Vec<String> {
    let causes = counters.iter().filter_map(|(id, broker)| match (&broker.traffic, &broker.zone) {
        (Err(cause), _) => Some((*id, cause.as_str())),
        (Ok(_), None) => Some((*id, "no rack is set (spec.rack, or broker.rack)")),
        (Ok(_), Some(_)) => None,
    });
    by_cause("traffic", causes)
}

/// One line for each cause, such as `traffic of brokers 1, 2: fenced`.
pub(crate) fn by_cause<'a>(subject: &str, causes: impl Iterator<Item = (NodeId, &'a str)>) -> Vec<String> {
    let mut brokers_by_cause = BTreeMap::<&str, Vec<String>>::new();
    for (id, cause) in causes {
        brokers_by_cause.entry(cause).or_default().push(id.to_string());
    }

    let lines = brokers_by_cause.into_iter().map(|(cause, brokers)| {
        let noun = if brokers.len() == 1 { "broker" } else { "brokers" };
        format!("{subject} of {noun} {}: {cause}", brokers.join(", "))
    });
    lines.collect()
}
