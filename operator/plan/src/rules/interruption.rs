//! What a status says about a reconciliation that was cancelled at its deadline, or that panicked.

use std::time::Duration;

use api::Condition;

use crate::Reason;
use crate::objects::verdict::Verdict;

/// Why a reconciliation did not finish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Interruption {
    /// It took longer than this.
    Timeout(Duration),
    /// It panicked with this message.
    Panic(String),
}

impl Interruption {
    /// The verdict on the resource that was being reconciled.
    pub fn verdict(&self) -> Verdict {
        match self {
            Interruption::Timeout(limit) => Verdict::reconciling(
                Reason::ReconcileTimeout,
                format!(
                    "the reconciliation did not finish within {} s and is retried: check that the API server, its \
                     admission webhooks and the brokers respond",
                    limit.as_secs()
                ),
            ),
            Interruption::Panic(message) => Verdict::stalled(
                Reason::InternalError,
                format!(
                    "the operator failed on this resource: {}; this is a bug, please report it, and undo the last \
                     change of the spec meanwhile",
                    &message[..message.floor_char_boundary(500)]
                ),
            ),
        }
    }
}

/// The conditions that report `verdict` after nothing else could be observed. `Available` becomes `Unknown`, and the
/// conditions that do not describe overall progress are kept. `now` is in RFC 3339.
pub fn unobserved(previous: &[Condition], verdict: &Verdict, generation: i64, now: &str) -> Vec<Condition> {
    let mut conditions = verdict.conditions(previous, generation, now);
    for before in previous {
        match before.kind.as_str() {
            "Ready" | "Reconciling" | "Stalled" => {}
            "Available" if before.status != "Unknown" => conditions.push(Condition {
                kind: before.kind.clone(),
                status: "Unknown".to_owned(),
                reason: verdict.reason.to_string(),
                message: "the last reconciliation did not finish; see the Ready condition".to_owned(),
                last_transition_time: now.to_owned(),
                observed_generation: Some(generation),
            }),
            _ => conditions.push(before.clone()),
        }
    }
    conditions
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition;

    #[test]
    fn an_interrupted_cluster_is_neither_ready_nor_known_to_be_available() {
        let before = ["Ready", "Available", "StorageReady"]
            .map(|kind| condition(&[], kind, /* status */ true, "R", "", 1, "1"));
        let summary = |conditions: &[Condition]| -> Vec<String> {
            conditions.iter().map(|one| format!("{}={}", one.kind, one.status)).collect()
        };
        let timeout = Interruption::Timeout(Duration::from_secs(180)).verdict();
        let late = unobserved(&before, &timeout, 1, "2");
        assert_eq!(
            summary(&late),
            ["Ready=False", "Reconciling=True", "Available=Unknown", "StorageReady=True"]
        );
        assert_eq!(unobserved(&late, &timeout, 1, "3"), late, "a repetition changes nothing");

        let failed = unobserved(&late, &Interruption::Panic("é".repeat(9000)).verdict(), 1, "4");
        assert_eq!(summary(&failed)[..2], ["Ready=False", "Stalled=True"]);
        assert!(failed[0].message.len() < 1000);
    }
}
