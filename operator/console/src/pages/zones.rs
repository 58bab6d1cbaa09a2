//! The bytes between zones, since each broker's start.

use std::cmp::Reverse;
use std::time::Duration;

use client::TopicZoneTraffic;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::Result;

/// How long the card waits for a broker.
const READING_LIMIT: Duration = Duration::from_secs(3);
/// The most topics on the card.
const TOPICS_SHOWN_MAX: usize = 10;

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let snapshot = call.snapshot().await?;
    let counters = admin::zones::read(&call.client, &snapshot.brokers, READING_LIMIT).await;
    let totals = admin::zones::totals(&counters);

    // The brokers also report topics that the user may not describe. Those count only in the total.
    let mut topics = Vec::from_iter(&totals.topics);
    topics.retain(|(name, _)| snapshot.metadata.topics.contains_key(*name));
    topics.sort_by_key(|(_, topic)| Reverse(topic.possible_crossing_bytes()));
    let rows = topics.iter().take(TOPICS_SHOWN_MAX).map(|(name, topic)| row(Some(name.as_str()), topic));

    let mut total = TopicZoneTraffic::default();
    totals.topics.values().for_each(|topic| total.add(topic));
    Ok(json!({
        "topics": rows.collect::<Vec<_>>(),
        "total": (totals.broker_count > 0).then(|| row(None, &total)),
        "fallbacks": totals.fallbacks,
        "unknown": totals.unknown,
    }))
}

fn row(name: Option<&str>, traffic: &TopicZoneTraffic) -> Value {
    json!({
        "name": name,
        "produce": traffic.cross_zone_bytes_in,
        "consume": traffic.cross_zone_bytes_out,
        "replication": traffic.cross_zone_replicated_bytes,
        "unknownZone": traffic.unknown_zone_bytes_in.saturating_add(traffic.unknown_zone_bytes_out),
        "throughBucket": traffic.packed_bytes,
    })
}
