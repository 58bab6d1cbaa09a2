//! What a leader knows of the others: how far their logs go, and whose fetches wait.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{Instant, NodeId, Offset, TimestampMs};

use crate::machine::Leadership;
use crate::{LogEnd, ReplicaDescription, ReplicaKey, RequestId, VoterSet};

/// Replicas without a vote that have not fetched for so long are forgotten, as in Kafka.
const OBSERVER_SESSION: Duration = Duration::from_secs(300);

/// See the module.
#[derive(Debug)]
pub(crate) struct Leader {
    pub leadership: Leadership,
    /// Everything below is committed; `None` until that includes a record of this epoch.
    pub high_watermark: Option<Offset>,
    /// When the epoch began.
    since: Instant,
    /// The others that have fetched in this epoch, voters by the key that they vote by.
    replicas: BTreeMap<ReplicaKey, Progress>,
    parked: Vec<ParkedFetch>,
    /// Who waits for the newest set of voters to be committed.
    pub change: Option<WaitingChange>,
}

/// A request to change the voters that is answered with its commit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WaitingChange {
    pub id: RequestId,
    pub deadline: Instant,
}

/// One replica's log.
#[derive(Clone, Copy, Debug)]
struct Progress {
    log_end: Offset,
    fetched_at: Instant,
    /// The leader's end when it fetched last: who has reached that was up to date then.
    leader_end: Offset,
    caught_up_at: Option<Instant>,
}

/// A fetch that waits for news.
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
            since: now,
            replicas: BTreeMap::new(),
            parked: Vec::new(),
            change: None,
        }
    }

    /// A replica has everything up to `log_end` on disk, and has just asked for more.
    pub(crate) fn fetched(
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

    /// A replica is alive, though it does not get on with its log.
    pub(crate) fn heard(&mut self, voters: &VoterSet, replica: ReplicaKey, now: Instant) {
        // A voter may begin with a snapshot, which it fetches for long.
        let nothing = Progress {
            log_end: Offset(0),
            fetched_at: now,
            leader_end: Offset(i64::MAX),
            caught_up_at: None,
        };
        match voters.key_of(replica) {
            Some(voter) => self.replicas.entry(voter).or_insert(nothing).fetched_at = now,
            None => {
                self.replicas.get_mut(&replica).into_iter().for_each(|progress| progress.fetched_at = now)
            }
        }
    }

    /// When a replica last had all of the log.
    pub(crate) fn caught_up_at(&self, replica: ReplicaKey) -> Option<Instant> {
        self.replicas.get(&replica)?.caught_up_at
    }

    /// How far a majority of the voters has the log on disk.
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

    /// When a voter was last heard of: when the epoch began, if never.
    pub(crate) fn heard_at(&self, voter: ReplicaKey) -> Instant {
        self.replicas.get(&voter).map_or(self.since, |progress| progress.fetched_at)
    }

    /// Whether a voter has fetched in this epoch, and so knows of it.
    pub(crate) fn has_fetched(&self, voter: ReplicaKey) -> bool {
        self.replicas.contains_key(&voter)
    }

    /// The last moment at which this node and those who had asked it were a majority; `None` when it is one alone.
    pub(crate) fn had_majority_at(&self, voters: &VoterSet, own_id: NodeId) -> Option<Instant> {
        let others = voters.iter().filter(|voter| voter.key.id != own_id);
        let mut heard: Vec<Instant> = others.map(|voter| self.heard_at(voter.key)).collect();
        let needed = voters.majority() - usize::from(voters.iter().any(|voter| voter.key.id == own_id));
        heard.sort_unstable_by(|a, b| b.cmp(a));
        needed.checked_sub(1).and_then(|index| heard.get(index).copied())
    }

    /// The voters but this one, the most complete log first.
    pub(crate) fn successors(&self, voters: &VoterSet, own_id: NodeId) -> Vec<NodeId> {
        let others = voters.iter().map(|voter| voter.key).filter(|voter| voter.id != own_id);
        let mut others: Vec<ReplicaKey> = others.collect();
        others.sort_by_key(|voter| std::cmp::Reverse(self.log_end(*voter)));
        others.into_iter().map(|voter| voter.id).collect()
    }

    pub(crate) fn park(&mut self, fetch: ParkedFetch) {
        self.parked.push(fetch);
    }

    /// Takes out the fetches that wait no longer.
    pub(crate) fn take_parked(&mut self, log_end: Offset, now: Instant) -> Vec<ParkedFetch> {
        let high_watermark = self.high_watermark;
        let is_due = |fetch: &mut ParkedFetch| {
            log_end > fetch.log_end.offset
                || fetch.high_watermark.is_some_and(|known| Some(known) < high_watermark)
                || now >= fetch.deadline
        };
        self.parked.extract_if(.., is_due).collect()
    }

    /// Everybody who waits for an answer.
    pub(crate) fn into_waiting(self) -> impl Iterator<Item = RequestId> {
        self.parked.into_iter().map(|fetch| fetch.id).chain(self.change.map(|change| change.id))
    }

    /// When the next of those has waited long enough.
    pub(crate) fn next_waiting_deadline(&self) -> Option<Instant> {
        let changes = self.change.iter().map(|change| change.deadline);
        self.parked.iter().map(|fetch| fetch.deadline).chain(changes).min()
    }

    /// The replicas but this node itself: voters, then others.
    pub(crate) fn describe(
        &self,
        voters: &VoterSet,
        own_id: NodeId,
        now: (Instant, TimestampMs),
    ) -> (Vec<ReplicaDescription>, Vec<ReplicaDescription>) {
        let wall = |at: Instant| TimestampMs(now.1.0 - now.0.saturating_since(at).as_millis() as i64);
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
