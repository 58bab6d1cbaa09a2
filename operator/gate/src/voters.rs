//! Who votes on a cluster's metadata.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use client::{Client, ClientError, ControllerListener, Quorum, QuorumReplica};
use env::Env;
use model::NodeId;

use crate::view::is_caught_up;

/// What was done, or is waited for, so that the right controllers vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Vote {
    /// A controller has got its vote.
    Given(NodeId),
    /// A controller has lost its vote.
    Taken(NodeId),
    /// These have to catch up first.
    WaitsFor(BTreeSet<NodeId>),
}

impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Vote::Given(id) => write!(f, "controller {id} votes from now on"),
            Vote::Taken(id) => write!(f, "controller {id} votes no more"),
            Vote::WaitsFor(ids) => {
                let ids = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                write!(f, "votes change once controller {ids} has caught up")
            }
        }
    }
}

/// Does the next step so that the controllers `wanted` vote, each given with where it listens, and no others; `None` when it
/// is so.
///
/// One vote changes at a time, first those that come, and once all of them follow: a quorum of two is worse than one of one.
/// None is taken unless most of the rest have caught up.
pub async fn change_votes<E: Env>(
    client: &Client<E>,
    wanted: &BTreeMap<NodeId, ControllerListener>,
) -> Result<Option<Vote>, ClientError> {
    let quorum = client.describe_quorum().await?;
    Ok(Some(match step(&quorum, &wanted.keys().copied().collect()) {
        None => return Ok(None),
        Some(Step::Give(QuorumReplica { id, directory_id, .. })) => {
            client.add_voter(*id, *directory_id, &[wanted[id].clone()]).await?;
            Vote::Given(*id)
        }
        Some(Step::Take(QuorumReplica { id, directory_id, .. })) => {
            client.remove_voter(*id, *directory_id).await?;
            Vote::Taken(*id)
        }
        Some(Step::Wait(ids)) => Vote::WaitsFor(ids),
    }))
}

#[derive(Debug)]
enum Step<'a> {
    Give(&'a QuorumReplica),
    Take(&'a QuorumReplica),
    Wait(BTreeSet<NodeId>),
}

fn step<'a>(quorum: &'a Quorum, wanted: &BTreeSet<NodeId>) -> Option<Step<'a>> {
    let is_caught_up = is_caught_up(quorum);
    let votes = |id: &NodeId| quorum.voters.iter().any(|voter| voter.id == *id);
    let follows = |id: &NodeId| quorum.observers.iter().any(|one| one.id == *id && is_caught_up(one));
    let missing: BTreeSet<NodeId> = wanted.iter().filter(|id| !votes(id) && !follows(id)).copied().collect();
    // One whose disk was replaced follows with the new one, and the vote is still the old one's.
    let mut followers = quorum.observers.iter().filter(|one| wanted.contains(&one.id));
    if let Some(comes) = followers.find(|one| is_caught_up(one)) {
        return Some(match quorum.voters.iter().find(|voter| voter.id == comes.id) {
            Some(lost) => take(quorum, lost),
            None if !missing.is_empty() && quorum.voters.len() % 2 == 1 => Step::Wait(missing),
            None => Step::Give(comes),
        });
    }
    if !missing.is_empty() {
        return Some(Step::Wait(missing));
    }
    // Who does not count goes first, and the active one last: the quorum elects once.
    let leaving = quorum.voters.iter().filter(|voter| !wanted.contains(&voter.id));
    let last = leaving.max_by_key(|voter| (!is_caught_up(voter), voter.id != quorum.leader, voter.id));
    last.map(|voter| take(quorum, voter))
}

/// Takes a vote if the others can go on without it.
fn take<'a>(quorum: &'a Quorum, voter: &'a QuorumReplica) -> Step<'a> {
    let is_caught_up = is_caught_up(quorum);
    let rest = quorum.voters.iter().filter(|other| other.id != voter.id);
    let behind: BTreeSet<NodeId> = rest.clone().filter(|one| !is_caught_up(one)).map(|one| one.id).collect();
    if behind.len() * 2 < rest.count() { Step::Take(voter) } else { Step::Wait(behind) }
}

#[cfg(test)]
mod tests {
    use model::{LeaderEpoch, Offset, TimestampMs, Uuid};
    use proptest::collection::btree_set;
    use proptest::prelude::*;

    use super::*;

    /// Late enough for every replica to have been up to date once.
    const NOW: TimestampMs = TimestampMs(1_000_000);

    fn replica(id: i32, disk: u8, is_caught_up: bool) -> QuorumReplica {
        let at = if is_caught_up { NOW } else { TimestampMs(0) };
        let directory_id = Uuid([disk; 16]);
        QuorumReplica {
            id: NodeId(id),
            directory_id,
            log_end_offset: Offset(9),
            last_fetch: at,
            last_caught_up: at,
        }
    }

    /// A quorum that is led by its first voter.
    fn quorum(voters: Vec<QuorumReplica>, observers: Vec<QuorumReplica>) -> Quorum {
        Quorum {
            leader: voters[0].id,
            leader_epoch: LeaderEpoch(1),
            high_watermark: Offset(9),
            voters,
            observers,
            listeners: BTreeMap::new(),
        }
    }

    fn told(quorum: &Quorum, wanted: &[i32]) -> String {
        match step(quorum, &wanted.iter().copied().map(NodeId).collect()) {
            None => "done".to_owned(),
            Some(Step::Give(replica)) => format!("give {}", replica.id),
            Some(Step::Take(replica)) => format!("take {}", replica.id),
            Some(Step::Wait(ids)) => format!("wait for {ids:?}"),
        }
    }

    #[test]
    fn votes_follow_the_controllers_and_their_disks() {
        let all: Vec<QuorumReplica> = (0..3).map(|id| replica(id, 1, true)).collect();
        assert_eq!(told(&quorum(all.clone(), vec![replica(7, 1, true)]), &[0, 1, 2]), "done");
        assert_eq!(told(&quorum(all.clone(), vec![]), &[0]), "take 2");
        assert_eq!(told(&quorum(all.clone(), vec![]), &[1, 2, 3]), "wait for {NodeId(3)}");
        assert_eq!(told(&quorum(all.clone(), vec![replica(3, 1, true)]), &[1, 2, 3]), "give 3");
        assert_eq!(told(&quorum(all.clone(), vec![]), &[1]), "take 2");
        assert_eq!(told(&quorum(all[..2].to_vec(), vec![]), &[1]), "take 0");
        // A new disk under the old name.
        let lost = vec![all[0].clone(), all[1].clone(), replica(2, 1, false)];
        assert_eq!(told(&quorum(lost.clone(), vec![replica(2, 2, true)]), &[0, 1, 2]), "take 2");
        assert_eq!(told(&quorum(all[..2].to_vec(), vec![replica(2, 2, true)]), &[0, 1, 2]), "give 2");
        // A quorum of two stops with either of them.
        assert_eq!(
            told(&quorum(all[..1].to_vec(), vec![all[1].clone()]), &[0, 1, 2]),
            "wait for {NodeId(2)}"
        );
        assert_eq!(told(&quorum(all[..1].to_vec(), all[1..].to_vec()), &[0, 1, 2]), "give 1");
        // One that is gone is no hindrance to leave.
        let one_dead = vec![all[0].clone(), replica(1, 1, false), all[2].clone()];
        assert_eq!(told(&quorum(one_dead, vec![]), &[0]), "take 1");
        // Whoever is left has to be a majority.
        assert_eq!(told(&quorum(lost, vec![]), &[0, 2]), "wait for {NodeId(2)}");
    }

    proptest! {
        /// From any quorum to any other, by single votes that a majority has always caught up for.
        #[test]
        fn any_quorum_becomes_any_other(before in btree_set(0..9i32, 1..6), after in btree_set(0..9i32, 1..6)) {
            let wanted: BTreeSet<NodeId> = after.iter().copied().map(NodeId).collect();
            let mut voters: Vec<QuorumReplica> = before.iter().map(|id| replica(*id, 1, true)).collect();
            for _ in 0..before.len() + after.len() {
                let votes = |id: &i32| voters.iter().any(|voter| voter.id.0 == *id);
                let observers = (0..9).filter(|id| !votes(id)).map(|id| replica(id, 1, true)).collect();
                let now = quorum(voters.clone(), observers);
                match step(&now, &wanted) {
                    None => break,
                    Some(Step::Give(replica)) => voters.push(replica.clone()),
                    Some(Step::Take(replica)) => voters.retain(|voter| voter.id != replica.id),
                    Some(Step::Wait(ids)) => prop_assert!(false, "waits for {:?}", ids),
                }
                prop_assert!(!voters.is_empty());
            }
            prop_assert_eq!(voters.iter().map(|voter| voter.id).collect::<BTreeSet<_>>(), wanted);
        }
    }
}
