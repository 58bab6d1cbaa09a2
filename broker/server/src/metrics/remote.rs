//! Tiered storage. A node without a bucket has none of these series.

use std::collections::BTreeMap;

use ::process::metrics::Text;
use node::{NodeView, PauseHistogram, RemoteErrorKind, RemoteMetrics, RemoteRequests, RemoteView};

pub(super) fn write(text: &mut Text, view: &NodeView, metrics: &RemoteMetrics) {
    let Some((status, replicas)) = &view.remote else { return };
    let mut counter = |name: &str, help: &str, value: fn(&RemoteRequests) -> u64| {
        let mut family = text.counter(name, help);
        for (operation, requests) in
            [("copy", &metrics.copy), ("fetch", &metrics.fetch), ("delete", &metrics.delete)]
        {
            family.sample(&[("operation", &operation)], value(requests));
        }
    };
    counter("ottla_remote_requests_total", "Requests to the bucket.", |it| it.requests.get());
    counter("ottla_remote_errors_total", "Requests to the bucket that failed.", |it| it.errors.get());
    counter("ottla_remote_bytes_total", "Bytes written to or read from the bucket.", |it| it.bytes.get());

    let help = "Objects and recovery points that exist although a listing of the bucket has lacked them.";
    text.counter("ottla_remote_unlisted_objects_total", help).sample(&[], metrics.unlisted_objects.get());

    // A drill uploads nothing, and is meant not to own the bucket.
    let is_drill = super::backup::is_drill(view);
    if !is_drill {
        write_commit_pauses(text, &metrics.commit_pauses);
    }

    let mut topics: BTreeMap<&str, Vec<&RemoteView>> = BTreeMap::new();
    for (partition, replica) in replicas.iter().filter(|(_, replica)| replica.is_leader && !is_drill) {
        topics.entry(&partition.topic).or_default().push(replica);
    }
    let mut gauge = |name: &str, help: &str, value: fn(&[&RemoteView]) -> Option<u64>| {
        let mut family = text.gauge(name, help);
        for (topic, known) in topics.iter().filter_map(|(topic, led)| Some((topic, value(led)?))) {
            family.sample(&[("topic", topic)], known);
        }
    };
    gauge("ottla_remote_upload_lag_bytes", "Bytes of the led partitions that are not uploaded.", |led| {
        Some(led.iter().map(|it| it.lag_bytes).sum())
    });
    gauge("ottla_remote_upload_lag_seconds", "The longest wait of a record for its upload.", |led| {
        led.iter().map(|it| it.lag.as_secs()).max()
    });
    gauge("ottla_remote_size_bytes", "Bytes of the led partitions in the bucket.", |led| {
        led.iter().map(|it| it.remote_bytes).sum()
    });

    let problems =
        status.problem.iter().chain(replicas.iter().filter_map(|(_, replica)| replica.problem.as_ref()));
    let problems = problems.filter(|it| !is_drill || it.kind != RemoteErrorKind::OtherOwner);
    let mut family = text.gauge("ottla_remote_problems", "Problems of the bucket and of tiered replicas.");
    for kind in RemoteErrorKind::REPORTED.into_iter().filter(|_| status.is_checked) {
        family.sample(
            &[("reason", &kind.name())],
            problems.clone().filter(|it| it.kind.name() == kind.name()).count() as u64,
        );
    }
}

fn write_commit_pauses(text: &mut Text, pauses: &PauseHistogram) {
    let help = "How long each recovery point has delayed the commits of transactions on this broker.";
    let mut family = text.histogram("ottla_backup_commit_pause_seconds", help);
    for (limit_ms, bucket) in PauseHistogram::LIMITS_MS.into_iter().zip(&pauses.buckets) {
        family.bucket(limit_ms as f64 / 1e3, bucket.get());
    }

    let count = pauses.count.get();
    family.bucket("+Inf", count).count(&[], count).sum(&[], pauses.sum_micros.get() as f64 / 1e6);
}
