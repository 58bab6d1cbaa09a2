//! The bytes between zones, and the bucket transport.

use std::collections::BTreeMap;

use ::process::metrics::Text;
use node::{Fallback, NodeView, Traffic, TrafficCounts, TransportMetrics};

pub(super) fn write(text: &mut Text, view: &NodeView, metrics: &TransportMetrics) {
    if !view.has_zone {
        return;
    }

    let mut topics: BTreeMap<&str, TrafficCounts> = BTreeMap::new();
    for partition in &view.partitions {
        *topics.entry(&partition.topic_partition.topic).or_default() += partition.traffic;
    }

    let mut by_cause = |name: &str, help: &str, causes: &[(&str, Traffic)]| {
        let mut family = text.counter(name, help);
        for (topic, counts) in &topics {
            for (cause, kind) in causes {
                family.sample(&[("topic", topic), ("cause", cause)], counts.count(*kind));
            }
        }
    };
    by_cause(
        "ottla_cross_zone_bytes_total",
        "Bytes of records that this broker has exchanged directly with producers, consumers and followers in other zones.",
        &[
            ("produce", Traffic::CrossZoneBytesIn),
            ("consume", Traffic::CrossZoneBytesOut),
            ("replication", Traffic::CrossZoneReplicationBytes),
        ],
    );
    by_cause(
        "ottla_unknown_zone_bytes_total",
        "Bytes of records that this broker has exchanged with clients whose zone is not known.",
        &[("produce", Traffic::UnknownZoneBytesIn), ("consume", Traffic::UnknownZoneBytesOut)],
    );

    if view.has_transport {
        transport(text, &topics, metrics);
    }
}

fn transport(text: &mut Text, topics: &BTreeMap<&str, TrafficCounts>, metrics: &TransportMetrics) {
    let mut family = text.counter(
        "ottla_transport_bytes_total",
        "Bytes of records that followers have got through the bucket instead of from this leader.",
    );
    for (topic, counts) in topics {
        family.sample(&[("topic", topic)], counts.count(Traffic::PackedBytes));
    }

    let mut family = text.counter(
        "ottla_transport_fallback_bytes_total",
        "Bytes of records of topics with bucket transport that have crossed zones directly.",
    );
    for cause in Fallback::ALL {
        family.sample(&[("cause", &cause.name())], metrics.fallback_bytes(cause));
    }

    let kinds = [("write", &metrics.writes), ("read", &metrics.reads), ("delete", &metrics.deletions)];
    let mut family =
        text.counter("ottla_transport_requests_total", "Requests of the bucket transport to its bucket.");
    for (kind, counters) in kinds {
        family.sample(&[("kind", &kind)], counters.requests.get());
    }

    let mut family =
        text.counter("ottla_transport_errors_total", "Those of them that have failed or timed out.");
    for (kind, counters) in kinds {
        family.sample(&[("kind", &kind)], counters.errors.get());
    }
}
