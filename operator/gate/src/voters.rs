//! Changes the voters of the KRaft quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use client::{Client, ClientError, ControllerListener, Quorum, QuorumReplica};
use env::Env;
use model::NodeId;

use crate::view::is_caught_up;

/// The outcome of one step towards the desired set of voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterChange {
    /// A controller was added to the quorum.
    Added(NodeId),
    /// A controller was removed from the quorum.
    Removed(NodeId),
    /// These controllers have to catch up first.
    WaitsFor(BTreeSet<NodeId>),
}

impl fmt::Display for VoterChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            VoterChange::Added(id) => write!(f, "controller {id} was added to the quorum"),
            VoterChange::Removed(id) => write!(f, "controller {id} was removed from the quorum"),
            VoterChange::WaitsFor(ids) => {
                let ids = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                write!(f, "waiting for controller {ids} to catch up before changing the quorum's voters")
            }
        }
    }
}

/// Takes the next step towards a quorum of exactly the `desired` controllers, each given with its listener. Returns
/// `None` if the quorum already matches.
///
/// One voter changes at a time. Additions come first, and start only when all new controllers have caught up, because a
/// quorum of two is less available than a quorum of one. A voter is removed only if a majority of the others has caught
/// up.
pub async fn change_voters<E: Env>(
    client: &Client<E>,
    desired: &BTreeMap<NodeId, ControllerListener>,
) -> Result<Option<VoterChange>, ClientError> {
    let quorum = client.describe_quorum().await?;
    Ok(Some(match step(&quorum, &desired.keys().copied().collect()) {
        None => return Ok(None),
        Some(Step::Add(QuorumReplica { id, directory_id, .. })) => {
            client.add_voter(*id, *directory_id, &[desired[id].clone()]).await?;
            VoterChange::Added(*id)
        }
        Some(Step::Remove(QuorumReplica { id, directory_id, .. })) => {
            let is_replaced = quorum.observers.iter().any(|observer| observer.id == *id);
            assert!(
                !desired.contains_key(id) || is_replaced,
                "controller {id} is removed from the quorum although it is desired and has no replacement"
            );
            client.remove_voter(*id, *directory_id).await?;
            VoterChange::Removed(*id)
        }
        Some(Step::Wait(ids)) => VoterChange::WaitsFor(ids),
    }))
}

#[derive(Debug)]
enum Step<'a> {
    Add(&'a QuorumReplica),
    Remove(&'a QuorumReplica),
    Wait(BTreeSet<NodeId>),
}

fn step<'a>(quorum: &'a Quorum, desired: &BTreeSet<NodeId>) -> Option<Step<'a>> {
    let is_caught_up = is_caught_up(quorum);
    let is_voter = |id: &NodeId| quorum.voters.iter().any(|voter| voter.id == *id);
    let is_observer =
        |id: &NodeId| quorum.observers.iter().any(|replica| replica.id == *id && is_caught_up(replica));
    let missing: BTreeSet<NodeId> =
        desired.iter().filter(|id| !is_voter(id) && !is_observer(id)).copied().collect();

    // A controller whose disk was replaced is an observer with its new directory id, while the old
    // id is still a voter. The old voter is removed first, because a node id can be in the quorum
    // only once.
    let mut observers = quorum.observers.iter().filter(|replica| desired.contains(&replica.id));
    if let Some(joining) = observers.find(|replica| is_caught_up(replica)) {
        return Some(match quorum.voters.iter().find(|voter| voter.id == joining.id) {
            Some(lost) => remove(quorum, lost),
            None if !missing.is_empty() && quorum.voters.len() % 2 == 1 => Step::Wait(missing),
            None => Step::Add(joining),
        });
    }

    if !missing.is_empty() {
        return Some(Step::Wait(missing));
    }

    // Lagging voters are removed first and the leader last, so that there is only one election.
    let leaving = quorum.voters.iter().filter(|voter| !desired.contains(&voter.id));
    let last = leaving.max_by_key(|voter| (!is_caught_up(voter), voter.id != quorum.leader, voter.id));
    last.map(|voter| remove(quorum, voter))
}

/// Removes a voter if a majority of the others has caught up. Without that majority, the smaller
/// quorum could commit nothing, not even a change that undoes the removal.
fn remove<'a>(quorum: &'a Quorum, voter: &'a QuorumReplica) -> Step<'a> {
    let is_caught_up = is_caught_up(quorum);
    let rest = quorum.voters.iter().filter(|other| other.id != voter.id);
    let behind: BTreeSet<NodeId> =
        rest.clone().filter(|replica| !is_caught_up(replica)).map(|replica| replica.id).collect();
    if behind.len() * 2 < rest.count() { Step::Remove(voter) } else { Step::Wait(behind) }
}

#[cfg(test)]
mod tests {
    use model::{LeaderEpoch, Offset, TimestampMs, Uuid};
    use proptest::collection::btree_set;
    use proptest::prelude::*;

    use super::*;

    /// Late enough that a replica that last caught up at time 0 counts as lagging.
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

    fn next_step(quorum: &Quorum, desired: &[i32]) -> String {
        match step(quorum, &desired.iter().copied().map(NodeId).collect()) {
            None => "done".to_owned(),
            Some(Step::Add(replica)) => format!("add {}", replica.id),
            Some(Step::Remove(replica)) => format!("remove {}", replica.id),
            Some(Step::Wait(ids)) => format!("wait for {ids:?}"),
        }
    }

    #[test]
    fn voters_follow_the_desired_controllers_and_their_directory_ids() {
        let all: Vec<QuorumReplica> = (0..3).map(|id| replica(id, 1, /* is_caught_up */ true)).collect();
        assert_eq!(next_step(&quorum(all.clone(), vec![replica(7, 1, true)]), &[0, 1, 2]), "done");
        assert_eq!(next_step(&quorum(all.clone(), vec![]), &[0]), "remove 2");
        assert_eq!(next_step(&quorum(all.clone(), vec![]), &[1, 2, 3]), "wait for {NodeId(3)}");
        assert_eq!(next_step(&quorum(all.clone(), vec![replica(3, 1, true)]), &[1, 2, 3]), "add 3");
        assert_eq!(next_step(&quorum(all.clone(), vec![]), &[1]), "remove 2");
        assert_eq!(next_step(&quorum(all[..2].to_vec(), vec![]), &[1]), "remove 0");

        // A replaced disk: the same node id with a new directory id.
        let lost = vec![all[0].clone(), all[1].clone(), replica(2, 1, false)];
        assert_eq!(next_step(&quorum(lost.clone(), vec![replica(2, 2, true)]), &[0, 1, 2]), "remove 2");
        assert_eq!(next_step(&quorum(all[..2].to_vec(), vec![replica(2, 2, true)]), &[0, 1, 2]), "add 2");

        // A quorum of two fails if either voter fails.
        assert_eq!(
            next_step(&quorum(all[..1].to_vec(), vec![all[1].clone()]), &[0, 1, 2]),
            "wait for {NodeId(2)}"
        );
        assert_eq!(next_step(&quorum(all[..1].to_vec(), all[1..].to_vec()), &[0, 1, 2]), "add 1");

        // A voter that is down does not block its own removal.
        let one_dead = vec![all[0].clone(), replica(1, 1, false), all[2].clone()];
        assert_eq!(next_step(&quorum(one_dead, vec![]), &[0]), "remove 1");

        // A majority of the remaining voters must have caught up.
        assert_eq!(next_step(&quorum(lost, vec![]), &[0, 2]), "wait for {NodeId(2)}");
    }

    proptest! {
        /// Any quorum can become any other, one voter at a time, with a caught-up majority at every step.
        #[test]
        fn any_quorum_becomes_any_other(before in btree_set(0..9i32, 1..6), after in btree_set(0..9i32, 1..6)) {
            let desired: BTreeSet<NodeId> = after.iter().copied().map(NodeId).collect();
            let mut voters: Vec<QuorumReplica> = before.iter().map(|id| replica(*id, 1, true)).collect();
            for _ in 0..before.len() + after.len() {
                let is_voter = |id: &i32| voters.iter().any(|voter| voter.id.0 == *id);
                let observers = (0..9).filter(|id| !is_voter(id)).map(|id| replica(id, 1, true)).collect();
                let now = quorum(voters.clone(), observers);
                match step(&now, &desired) {
                    None => break,
                    Some(Step::Add(replica)) => voters.push(replica.clone()),
                    Some(Step::Remove(replica)) => voters.retain(|voter| voter.id != replica.id),
                    Some(Step::Wait(ids)) => prop_assert!(false, "waits for {:?}", ids),
                }
                prop_assert!(!voters.is_empty());
            }
            prop_assert_eq!(voters.iter().map(|voter| voter.id).collect::<BTreeSet<_>>(), desired);
        }
    }
}
