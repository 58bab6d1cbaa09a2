//! Decides the next step of each topic's promotion. This module makes no requests.
//!
//! A copy becomes writable only by a compare-and-set of the mark that has its fence's `attempt`. A
//! cancellation raises that number first and lifts the fence afterwards, so both sides are never
//! writable. In the other order, a slow worker could still release the copy after the source has
//! become writable again.

use std::time::Duration;

use crate::peers::Health;

/// After a revert, how long a failure that may pass holds up a promotion before it is cancelled.
pub(super) const FAILURE_LIMIT: Duration = Duration::from_secs(30);
/// After a revert, how long an open transaction holds up a promotion before it is cancelled. This
/// is Kafka's default `transaction.max.timeout.ms`.
const TRANSACTION_LIMIT: Duration = Duration::from_secs(15 * 60);

/// Whether the source's topic takes writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fence {
    /// The topic is writable, and this link can change that.
    Absent,
    /// The topic is writable, and only a user can change that.
    Impossible,
    /// The topic has this promotion's fence.
    Own,
    /// The topic has the fence of a promotion that was cancelled.
    Void,
    /// The topic has another link's fence, or a user has confirmed that its writers are stopped.
    Other,
}

/// Something other than the topic's health that keeps it from being released, and for how long it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Delay {
    FailedRequest(Duration),
    Transaction(Duration),
}

/// A read-only copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Topic {
    /// Whether the link's settings request the topic's promotion.
    pub(super) is_desired: bool,
    /// Whether the copy's mark says that a promotion has begun.
    pub(super) is_promoting: bool,
    pub(super) fence: Fence,
    pub(super) health: Health,
    pub(super) delay: Option<Delay>,
    /// Whether the source takes no writes and the copy has everything.
    pub(super) is_drained: bool,
}

/// Whether every topic that is to be promoted has a working copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Readiness {
    AllCopied,
    CopyMissing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Wait,
    /// Mark the copy as promoting, so that the link keeps its permission to lift the fence.
    Begin,
    /// Make the source read-only.
    Fence,
    /// Copy the configs and the groups' offsets once more, and make the copy writable.
    Release,
    /// Raise the copy's `attempt`, which voids the fence.
    Cancel,
    /// Make the source writable again.
    Lift,
    /// Take back [`Step::Begin`].
    End,
}

impl Topic {
    /// Whether the source is read-only for this promotion.
    pub(super) fn is_fenced(&self) -> bool {
        self.fence == Fence::Own || (self.fence == Fence::Other && self.is_desired && self.is_promoting)
    }

    fn is_stuck(&self) -> bool {
        self.health == Health::Stopped
            || matches!(self.delay, Some(Delay::FailedRequest(time)) if time >= FAILURE_LIMIT)
            || matches!(self.delay, Some(Delay::Transaction(time)) if time >= TRANSACTION_LIMIT)
    }

    /// Whether the topic is promoted together with the others.
    fn is_member(&self) -> bool {
        self.is_fenced() || self.is_desired
    }
}

/// The step of each topic.
///
/// The members are fenced when all are healthy, and released when all are drained, because a transaction can span them.
pub(super) fn next_steps(topics: &[Topic], readiness: Readiness) -> Vec<Step> {
    let members = || topics.iter().filter(|topic| topic.is_member());
    let is_refused = members().any(|topic| topic.fence == Fence::Impossible);
    let is_ready = readiness == Readiness::AllCopied
        && !is_refused
        && members().all(|topic| topic.health == Health::Copying);
    let is_drained = is_ready && members().all(|topic| topic.is_fenced() && topic.is_drained);
    let is_stuck = members().any(Topic::is_stuck);

    // Some topics have begun but are no longer members. Finishing a reverted promotion would leave
    // those on the source.
    let is_partial = topics.iter().any(|topic| topic.is_promoting && !topic.is_member());

    let step = |topic: &Topic| {
        if topic.fence == Fence::Void {
            // A restore of the source can bring back the fence of a promotion that has ended. The link
            // has the permission to lift that only while the copy is marked.
            return if topic.is_promoting { Step::Lift } else { Step::Cancel };
        }

        if topic.fence == Fence::Own {
            // The first release set fences without marking the copy. Otherwise the fence was meant for
            // an earlier copy, and must not promote this one unasked.
            if !topic.is_promoting {
                return if topic.is_desired { Step::Begin } else { Step::Cancel };
            }
            // A reverted promotion still finishes if it can.
            let is_abandoned = !topic.is_desired && (is_stuck || is_partial);
            if is_refused || is_abandoned {
                return Step::Cancel;
            }
        }

        if !topic.is_member() {
            return if topic.is_promoting { Step::End } else { Step::Wait };
        }

        if !is_ready {
            Step::Wait
        } else if !topic.is_promoting {
            Step::Begin
        } else if topic.fence == Fence::Absent {
            Step::Fence
        } else if is_drained {
            Step::Release
        } else {
            Step::Wait
        }
    };
    topics.iter().map(step).collect()
}

#[cfg(test)]
mod tests {
    use Step::{Begin, Cancel, End, Lift, Release, Wait};

    use super::*;

    const NEW: Topic = Topic {
        is_desired: true,
        is_promoting: false,
        fence: Fence::Absent,
        health: Health::Copying,
        delay: None,
        is_drained: false,
    };
    const BEGUN: Topic = Topic { is_promoting: true, ..NEW };
    const FENCED: Topic = Topic { fence: Fence::Own, ..BEGUN };
    const DRAINED: Topic = Topic { is_drained: true, ..FENCED };

    #[test]
    fn the_next_step_of_a_promotion() {
        let with = |health, topic| Topic { health, ..topic };
        let reverted = |topic| Topic { is_desired: false, ..topic };
        let delayed = |delay: fn(Duration) -> Delay, seconds, topic| Topic {
            delay: Some(delay(Duration::from_secs(seconds))),
            ..topic
        };
        let cases: &[(&str, &[Topic], &[Step])] = &[
            ("not requested", &[reverted(NEW)], &[Wait]),
            ("requested", &[NEW], &[Begin]),
            ("begun", &[BEGUN], &[Step::Fence]),
            ("fenced", &[FENCED], &[Wait]),
            ("drained", &[DRAINED], &[Release]),
            ("fenced by the first release", &[Topic { is_promoting: false, ..DRAINED }], &[Begin]),
            ("writers stopped", &[Topic { fence: Fence::Other, ..DRAINED }], &[Release]),
            ("not compared yet", &[with(Health::Starting, BEGUN), BEGUN], &[Wait, Wait]),
            ("a problem before the fence", &[with(Health::Stopped, BEGUN), BEGUN], &[Wait, Wait]),
            ("reverted, one of two was fenced", &[reverted(BEGUN), reverted(DRAINED)], &[End, Cancel]),
            (
                "one of two is not asked for",
                &[reverted(with(Health::Stopped, NEW)), DRAINED],
                &[Wait, Release],
            ),
            ("writers not stopped", &[Topic { fence: Fence::Impossible, ..BEGUN }, DRAINED], &[Wait, Cancel]),
            ("a problem after the fence", &[with(Health::Stopped, DRAINED), DRAINED], &[Wait, Wait]),
            ("a transaction in one of two", &[FENCED, DRAINED], &[Wait, Wait]),
            ("one of two is not fenced yet", &[BEGUN, DRAINED], &[Step::Fence, Wait]),
            ("reverted before the fence", &[reverted(BEGUN)], &[End]),
            ("reverted, can finish", &[reverted(DRAINED)], &[Release]),
            ("reverted, writers were stopped", &[reverted(Topic { fence: Fence::Other, ..DRAINED })], &[End]),
            (
                "reverted, cannot finish",
                &[reverted(with(Health::Stopped, FENCED)), reverted(DRAINED)],
                &[Cancel, Cancel],
            ),
            ("reverted, short failure", &[reverted(delayed(Delay::FailedRequest, 5, FENCED))], &[Wait]),
            ("reverted, long failure", &[reverted(delayed(Delay::FailedRequest, 30, DRAINED))], &[Cancel]),
            ("reverted, open transaction", &[reverted(delayed(Delay::Transaction, 60, FENCED))], &[Wait]),
            (
                "reverted, hanging transaction",
                &[reverted(delayed(Delay::Transaction, 900, FENCED))],
                &[Cancel],
            ),
            ("not reverted, long failure", &[delayed(Delay::FailedRequest, 900, FENCED)], &[Wait]),
            ("cancelled", &[reverted(Topic { fence: Fence::Void, ..DRAINED })], &[Lift]),
            ("a restored fence", &[reverted(Topic { fence: Fence::Void, ..NEW })], &[Cancel]),
            ("the fence of an earlier copy", &[reverted(Topic { fence: Fence::Own, ..NEW })], &[Cancel]),
            ("cancelled, and requested again", &[Topic { fence: Fence::Void, ..DRAINED }], &[Lift]),
        ];
        for (name, topics, expected) in cases {
            assert_eq!(next_steps(topics, Readiness::AllCopied), *expected, "{name}");
        }

        assert_eq!(next_steps(&[NEW], Readiness::CopyMissing), [Wait], "another topic has no copy yet");
    }
}
