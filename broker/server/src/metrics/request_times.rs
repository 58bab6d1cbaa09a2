//! The times of MBean `RequestMetrics`. As in Kafka, counts and sums cover the process's life and quantiles recent requests.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use ::process::metrics::{Labels, Text};
use node::{Durations, Metrics, Phase};
use parking_lot::Mutex;
use wire::ApiKey;

/// The quantiles that the JMX exporter prints of Kafka's histograms.
const QUANTILES: [f64; 6] = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999];

/// Quantiles cover between one and two such periods, or the time since the previous scrape if that is longer.
const PERIOD: Duration = Duration::from_secs(60);

const FAMILIES: [(Phase, &str, &str); 7] = [
    (Phase::Total, "totaltimems", "from receiving a request until its response is sent"),
    (
        Phase::Queue,
        "requestqueuetimems",
        "that a request waits for memory or behind others of its connection",
    ),
    (Phase::Local, "localtimems", "that a request is processed until it has a response or must wait"),
    (
        Phase::Remote,
        "remotetimems",
        "that a request waits for followers, records, a group, the controller or the disk",
    ),
    (Phase::ResponseQueue, "responsequeuetimems", "that a response waits behind others of its connection"),
    (Phase::ResponseSend, "responsesendtimems", "that it takes to send a response"),
    (Phase::Throttle, "throttletimems", "for which a quota mutes the connection after a response"),
];

/// The histograms by API key and family.
type Snapshot = BTreeMap<(i16, &'static str), Durations>;

/// The snapshots of earlier scrapes, which are subtracted to get recent quantiles.
#[derive(Debug, Default)]
pub struct RecentTimes(Mutex<Snapshots>);

#[derive(Debug, Default)]
struct Snapshots {
    older: Snapshot,
    newer: Snapshot,
    newer_at: Option<Instant>,
}

impl RecentTimes {
    pub(super) fn write(&self, text: &mut Text, metrics: &Metrics, apis: &[ApiKey], now: Instant) {
        let mut snapshots = self.0.lock();
        let is_due = snapshots.newer_at.is_none_or(|time| now.duration_since(time) >= PERIOD);
        if is_due {
            snapshots.older = std::mem::take(&mut snapshots.newer);
            snapshots.newer_at = Some(now);
        }

        for (phase, name, help) in FAMILIES {
            let mut family = text.summary(
                &format!("kafka_network_requestmetrics_{name}"),
                &format!(
                    "Milliseconds {help}, by API; quantiles are recent and accurate to a factor of two."
                ),
            );
            for key in apis {
                let all = metrics.api(*key).times.get(phase);
                let recent = snapshots.older.get(&(key.key(), name)).map_or(all, |older| all.since(older));
                for quantile in QUANTILES {
                    let labels: &Labels<'_> = &[("request", key), ("quantile", &quantile)];
                    family.sample(labels, millis(recent.quantile(quantile)));
                }
                family.count(&[("request", key)], all.count()).sum(&[("request", key)], millis(all.sum()));
                if is_due {
                    snapshots.newer.insert((key.key(), name), all);
                }
            }
        }
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_micros() as f64 / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_forget_old_requests_and_sums_do_not() {
        let recent = RecentTimes::default();
        let metrics = Metrics::default();
        let start = Instant::now();
        let scrape = |seconds| {
            let mut text = Text::default();
            recent.write(&mut text, &metrics, &[ApiKey::Produce], start + Duration::from_secs(seconds));
            let text = text.into_string();
            ["{request=\"Produce\",quantile=\"0.5\"} ", "_sum{request=\"Produce\"} "].map(|series| {
                let series = format!("kafka_network_requestmetrics_remotetimems{series}");
                text.lines().find_map(|line| line.strip_prefix(&series)).unwrap().to_owned()
            })
        };
        assert_eq!(scrape(0), ["0", "0"]);

        metrics.api(ApiKey::Produce).times.record(&[(Phase::Remote, Duration::from_millis(1))]);
        for seconds in [30, 60, 90] {
            assert_eq!(scrape(seconds), ["1.023", "1"], "after {seconds} s");
        }
        assert_eq!(scrape(120), ["0", "1"]);
    }
}
