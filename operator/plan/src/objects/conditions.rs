//! The conditions of a status, as kstatus, Flux and `kubectl wait` read them.
//!
//! `Ready` is always present. `Reconciling` is present only during a change, and `Stalled` only when human intervention
//! is needed; never both.

use api::Condition;

/// The health of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// It matches its spec.
    Ready,
    /// It will match its spec without intervention.
    Reconciling,
    /// Its cluster is stopped on request, so there is nothing to wait for. It is `Ready`, as that cluster is, because Flux
    /// waits for every resource that is not. Its spec may not be applied yet.
    Suspended,
    /// It needs human intervention.
    Stalled,
}

/// The conditions of a resource's generation, all with one reason (CamelCase) and one message. A transition time changes
/// only with its condition's status, so the same facts give the same conditions. `now` is in RFC 3339.
pub fn conditions(
    previous: &[Condition],
    health: Health,
    reason: &str,
    message: &str,
    generation: i64,
    now: &str,
) -> Vec<Condition> {
    let progress = match health {
        Health::Ready | Health::Suspended => None,
        Health::Reconciling => Some("Reconciling"),
        Health::Stalled => Some("Stalled"),
    };
    let condition =
        |kind: &str, status: bool| condition(previous, kind, status, reason, message, generation, now);
    std::iter::once(condition("Ready", progress.is_none()))
        .chain(progress.map(|kind| condition(kind, true)))
        .collect()
}

/// A single condition, built as in [`conditions`].
pub fn condition(
    previous: &[Condition],
    kind: &str,
    status: bool,
    reason: &str,
    message: &str,
    generation: i64,
    now: &str,
) -> Condition {
    let status = if status { "True" } else { "False" };
    let same = previous.iter().find(|before| before.kind == kind && before.status == status);
    Condition {
        kind: kind.to_owned(),
        status: status.to_owned(),
        reason: reason.to_owned(),
        message: message.to_owned(),
        last_transition_time: same
            .map_or_else(|| now.to_owned(), |before| before.last_transition_time.clone()),
        observed_generation: Some(generation),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_transition_time_changes_only_with_the_status() {
        let kinds = |conditions: &[Condition]| -> Vec<String> {
            conditions
                .iter()
                .map(|one| format!("{}={} since {}", one.kind, one.status, one.last_transition_time))
                .collect()
        };

        let creating = conditions(&[], Health::Reconciling, "Creating", "pods start", 1, "10:00");
        assert_eq!(kinds(&creating), ["Ready=False since 10:00", "Reconciling=True since 10:00"]);
        let stalled = conditions(&creating, Health::Stalled, "NoImage", "no image", 1, "10:01");
        assert_eq!(kinds(&stalled), ["Ready=False since 10:00", "Stalled=True since 10:01"]);

        let ready = conditions(&stalled, Health::Ready, "Ready", "serves", 2, "10:02");
        assert_eq!(kinds(&ready), ["Ready=True since 10:02"]);
        assert_eq!(conditions(&ready, Health::Ready, "Ready", "serves", 2, "10:03"), ready);
    }
}
