//! The traffic of each user, and the losses of the audit log.

use ::process::metrics::Text;
use node::{Metrics, NodeView};

pub(super) fn write(text: &mut Text, view: &NodeView, metrics: &Metrics) {
    text.counter(
        "ottla_audit_dropped_events_total",
        "Lines of the audit log that were lost, because its output was blocked or failed.",
    )
    .sample(&[], view.dropped_audit_event_count);

    let users = metrics.users.all();
    let mut family =
        text.counter("ottla_user_produced_bytes_total", "Bytes of record batches that a principal has sent.");
    for (principal, counters) in &users {
        family.sample(&[("principal", principal)], counters.produced_bytes.get());
    }

    let mut family = text
        .counter("ottla_user_fetched_bytes_total", "Bytes of record batches that a principal has fetched.");
    for (principal, counters) in &users {
        family.sample(&[("principal", principal)], counters.fetched_bytes.get());
    }

    let mut family = text.counter(
        "ottla_user_throttled_seconds_total",
        "Time for which quotas have paused a principal's connections.",
    );
    for (principal, counters) in &users {
        family.sample(&[("principal", principal)], counters.throttled_micros.get() as f64 / 1e6);
    }
}
