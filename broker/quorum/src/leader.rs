//! The leader's view of the other replicas: their progress and their parked fetches.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{Instant, NodeId, Offset, TimestampMs};

use crate::machine::Leadership;
use crate::{LogEnd, ReplicaDescription, ReplicaKey, RequestId, VoterSet};

/// An observer that has not fetched for this long is forgotten, as in Kafka.
const OBSERVER_SESSION: Duration = Duration::from_secs(300);

/// The state of the leader role.
#[derive(Debug)]
pub(crate) struct Leader {
    pub leadership: Leadership,
    /// Everything below is committed; `None` until that includes a record of this epoch.
    pub high_watermark: Option<Offset>,
    /// When the epoch began.
    epoch_started_at: Instant,
    /// The other replicas that have fetched in this epoch. Voters are listed under their key in the voter set.
    replicas: BTreeMap<ReplicaKey, Progress>,
    parked: Vec<ParkedFetch>,
    /// The request that waits for the latest voter set to commit.
    pub change: Option<WaitingChange>,
}

/// A voter change request whose response is sent when the change commits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WaitingChange {
    pub id: RequestId,
    pub deadline: Instant,
}

/// One replica's replication progress.
#[derive(Clone, Copy, Debug)]
struct Progress {
    log_end: Offset,
    fetched_at: Instant,
    /// The leader's log end at the last fetch. A replica that reaches it was caught up at that time.
    leader_end: Offset,
    caught_up_at: Option<Instant>,
}

/// A fetch that waits for new records or a higher high watermark.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ParkedFetch {
    pub id: RequestId,
    pub log_end: LogEnd,
    pub high_watermark: Option<Offset>,
    pub deadline: Instant,
}

impl Leader {
    pub(crate) fn new(leadership: Leadership, now: Instant) -> Self {
        Self {
            leadership,
            high_watermark: None,
            epoch_started_at: now,
            replicas: BTreeMap::new(),
            parked: Vec::new(),
            change: None,
        }
    }

    /// Records a fetch from a replica that has flushed everything up to `log_end`.
    pub(crate) fn record_fetch(
        &mut self,
        voters: &VoterSet,
        replica: ReplicaKey,
        log_end: Offset,
        leader_end: Offset,
        now: Instant,
    ) {
        let is_up_to_date = log_end >= leader_end;
        let key = voters.key_of(replica).unwrap_or(replica);
        let caught_up_at = match self.replicas.get(&key) {
            _ if is_up_to_date => Some(now),
            Some(before) if log_end >= before.leader_end => Some(before.fetched_at),
            Some(before) => before.caught_up_at,
            None => None,
        };
        self.replicas.insert(key, Progress { log_end, fetched_at: now, leader_end, caught_up_at });
        self.replicas.retain(|key, other| {
            voters.contains(*key) || now.saturating_since(other.fetched_at) < OBSERVER_SESSION
        });
    }

    /// Records that a replica is alive, without advancing its log end.
    pub(crate) fn record_contact(&mut self, voters: &VoterSet, replica: ReplicaKey, now: Instant) {
        // A voter may start by fetching a snapshot, which can take a long time.
        let no_progress = Progress {
            log_end: Offset(0),
            fetched_at: now,
            leader_end: Offset(i64::MAX),
            caught_up_at: None,
        };
        match voters.key_of(replica) {
            Some(voter) => self.replicas.entry(voter).or_insert(no_progress).fetched_at = now,
            None => {
                self.replicas.get_mut(&replica).into_iter().for_each(|progress| progress.fetched_at = now)
            }
        }
    }

    /// When a replica was last caught up.
    pub(crate) fn caught_up_at(&self, replica: ReplicaKey) -> Option<Instant> {
        self.replicas.get(&replica)?.caught_up_at
    }

    /// The offset up to which a majority of the voters has flushed the log.
    pub(crate) fn replicated_end(
        &self,
        voters: &VoterSet,
        own_id: NodeId,
        own_flushed_end: Offset,
    ) -> Offset {
        let end_of = |key: ReplicaKey| if key.id == own_id { own_flushed_end } else { self.log_end(key) };
        let mut ends: Vec<Offset> = voters.iter().map(|voter| end_of(voter.key)).collect();
        ends.sort_unstable_by(|a, b| b.cmp(a));
        let median = ends.len() / 2;
        mistakes::inject!(MetadataCommitsOneVoterShort => let median = median.saturating_sub(1));
        ends.get(median).copied().unwrap_or(Offset(0))
    }

    fn log_end(&self, voter: ReplicaKey) -> Offset {
        self.replicas.get(&voter).map_or(Offset(0), |progress| progress.log_end)
    }

    /// The time of the last contact with a voter, or the start of the epoch if there was none.
    pub(crate) fn last_contact(&self, voter: ReplicaKey) -> Instant {
        self.replicas.get(&voter).map_or(self.epoch_started_at, |progress| progress.fetched_at)
    }

    /// Whether a voter has fetched in this epoch, and so knows the epoch.
    pub(crate) fn has_fetched(&self, voter: ReplicaKey) -> bool {
        self.replicas.contains_key(&voter)
    }

    /// The last time that the leader had contact with a majority; `None` if it is a majority by itself.
    pub(crate) fn majority_contact_at(&self, voters: &VoterSet, own_id: NodeId) -> Option<Instant> {
        let others = voters.iter().filter(|voter| voter.key.id != own_id);
        let mut contacts: Vec<Instant> = others.map(|voter| self.last_contact(voter.key)).collect();
        let needed = voters.majority() - usize::from(voters.iter().any(|voter| voter.key.id == own_id));
        contacts.sort_unstable_by(|a, b| b.cmp(a));
        needed.checked_sub(1).and_then(|index| contacts.get(index).copied())
    }

    /// The other voters, longest log first.
    pub(crate) fn successors(&self, voters: &VoterSet, own_id: NodeId) -> Vec<NodeId> {
        let others = voters.iter().map(|voter| voter.key).filter(|voter| voter.id != own_id);
        let mut others: Vec<ReplicaKey> = others.collect();
        others.sort_by_key(|voter| std::cmp::Reverse(self.log_end(*voter)));
        others.into_iter().map(|voter| voter.id).collect()
    }

    pub(crate) fn park(&mut self, fetch: ParkedFetch) {
        self.parked.push(fetch);
    }

    /// Removes and returns the parked fetches that can be completed.
    pub(crate) fn take_parked(&mut self, log_end: Offset, now: Instant) -> Vec<ParkedFetch> {
        let high_watermark = self.high_watermark;
        let is_due = |fetch: &mut ParkedFetch| {
            log_end > fetch.log_end.offset
                || fetch.high_watermark.is_some_and(|known| Some(known) < high_watermark)
                || now >= fetch.deadline
        };
        self.parked.extract_if(.., is_due).collect()
    }

    /// All requests that still wait for a response.
    pub(crate) fn into_waiting(self) -> impl Iterator<Item = RequestId> {
        self.parked.into_iter().map(|fetch| fetch.id).chain(self.change.map(|change| change.id))
    }

    /// The earliest deadline of a pending request.
    pub(crate) fn next_waiting_deadline(&self) -> Option<Instant> {
        let changes = self.change.iter().map(|change| change.deadline);
        self.parked.iter().map(|fetch| fetch.deadline).chain(changes).min()
    }

    /// Describes the other voters and the observers.
    pub(crate) fn describe(
        &self,
        voters: &VoterSet,
        own_id: NodeId,
        now: (Instant, TimestampMs),
    ) -> (Vec<ReplicaDescription>, Vec<ReplicaDescription>) {
        let wall = |time: Instant| TimestampMs(now.1.0 - now.0.saturating_since(time).as_millis() as i64);
        let describe = |key: ReplicaKey, progress: Option<&Progress>| ReplicaDescription {
            key,
            log_end: progress.map_or(Offset::UNKNOWN, |progress| progress.log_end),
            last_fetch: progress.map_or(TimestampMs::NONE, |progress| wall(progress.fetched_at)),
            last_caught_up: progress
                .and_then(|progress| progress.caught_up_at)
                .map_or(TimestampMs::NONE, wall),
        };

        let others = voters.iter().filter(|voter| voter.key.id != own_id);
        let observers = self.replicas.iter().filter(|(key, _)| !voters.contains(**key));
        (
            others.map(|voter| describe(voter.key, self.replicas.get(&voter.key))).collect(),
            observers.map(|(key, progress)| describe(*key, Some(progress))).collect(),
        )
    }
}
