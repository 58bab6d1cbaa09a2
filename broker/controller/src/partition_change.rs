//! Computes a partition's next state and its leader. The rules are Kafka's, except as listed in `docs/differences.md`,
//! and apply in this order:
//!
//! 1. A reassignment completes once the adding replicas and enough of the remaining ones are in sync.
//! 2. While the ISR is smaller than `min.insync.replicas`, nothing is committed. A replica that leaves the ISR then still
//!    has all committed records and becomes an *eligible leader replica* (ELR, KIP-966), unless its broker shut down
//!    uncleanly or its disk failed. With a large enough ISR, the ELR is empty.
//! 3. The current leader stays if it can, except that a preferred election favors the first replica. Otherwise the first
//!    replica in the ISR leads or, if the ISR is empty, the first in the ELR. If both are empty, all their members have
//!    crashed. They form the *last known ELR*, and once all are back, the last leader is elected to find the longest of
//!    their logs. It may lack records, as may the first live replica, which leads only if unclean elections are allowed.
//!    Either one becomes the whole ISR and is marked *recovering*.
//!    With `ottla.durability=fsync`, a member is elected to compare the logs as soon as two replicas are back. The absent
//!    members stay in the last known ELR, so it still waits for them unless the others prove that they have lost nothing.
//!    An unclean election gives them up, and compares the logs of all replicas that are back.
//!    With `ottla.leader.zone`, the replicas in that zone count as the first.
//! 4. Without ELR (feature level 0), the last in-sync replica stays in the ISR instead, so that it remains known.

use std::collections::BTreeSet;

use image::{LEADER_RECOVERING, PartitionRegistration, TopicImage};
use model::{NodeId, PartitionIndex, Uuid};
use wire::PartitionChangeRecord;

use crate::config::topic_settings;
use crate::placement::new_replica_directory;
use crate::{Context, LeaderZone, VersionedRecord};

/// The first PartitionChangeRecord with the directories of replicas.
const DIRECTORIES_VERSION: i16 = 1;

/// The type of a leader election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// The first replica takes over from the current leader if it can.
    Preferred,
    /// Only a replica with all committed records, or the last leader, can be elected.
    Clean,
    /// As a last resort, a replica that lacks records can be elected.
    Unclean,
}

/// The topic configs and feature levels that govern partition changes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicRules {
    /// The election type when a leader is lost.
    pub(crate) election: Election,
    /// `min.insync.replicas`.
    pub(crate) isr_min: usize,
    has_elr: bool,
    pub(crate) record_version: i16,
}

impl TopicRules {
    pub(crate) fn for_topic(context: &Context<'_>, topic: &str) -> TopicRules {
        let configs = context.configs();
        // Any leader of a topic that is being restored gets all its records from the bucket.
        let is_unclean = configs.topic_value(topic, topic_settings::UNCLEAN_LEADER_ELECTION_ENABLE)
            || context.image.is_hidden_name(topic);
        let isr_min =
            usize::try_from(configs.topic_value(topic, topic_settings::MIN_INSYNC_REPLICAS)).unwrap_or(1);
        TopicRules {
            election: if is_unclean { Election::Unclean } else { Election::Clean },
            isr_min,
            has_elr: context.has_elr(),
            record_version: context.versions().partition_change,
        }
    }
}

/// A partition's target state.
#[derive(Clone, Debug)]
pub(crate) struct PartitionTarget {
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) isr: Vec<NodeId>,
    pub(crate) adding: Vec<NodeId>,
    pub(crate) removing: Vec<NodeId>,
    /// Whether its leader is still recovering from an unclean election.
    pub(crate) recovery_state: i8,
    /// A replica that may have lost records: its broker shut down uncleanly, or its directory failed.
    pub(crate) lost: Option<NodeId>,
    /// A replica that elections do not wait for: its directory failed or is new, or its broker is unregistered.
    pub(crate) abandoned: Option<NodeId>,
    /// Replicas that are in another directory now.
    pub(crate) moved: Vec<(NodeId, Uuid)>,
}

impl PartitionTarget {
    /// The partition's current state.
    pub(crate) fn from_registration(partition: &PartitionRegistration) -> PartitionTarget {
        PartitionTarget {
            replicas: partition.replicas.clone(),
            isr: partition.isr.clone(),
            adding: partition.adding_replicas.clone(),
            removing: partition.removing_replicas.clone(),
            recovery_state: partition.leader_recovery_state,
            lost: None,
            abandoned: None,
            moved: Vec::new(),
        }
    }

    /// Completes the reassignment once all adding replicas and `min.insync.replicas` of the target replicas are in sync.
    /// If it lowers the replication factor, all target replicas must be in sync, because the ISR shrinks with it.
    fn complete_reassignment(&mut self, rules: TopicRules) {
        if self.adding.is_empty() && self.removing.is_empty() {
            return;
        }

        let staying = |ids: &[NodeId]| -> Vec<NodeId> {
            ids.iter().copied().filter(|id| !self.removing.contains(id)).collect()
        };
        let replicas = staying(&self.replicas);
        let isr = staying(&self.isr);
        let lowers_factor = self.adding.len() < self.removing.len();
        let awaited = if lowers_factor { &replicas } else { &self.adding };
        let has_enough = isr.len() >= rules.isr_min.min(replicas.len()).max(1);
        let is_complete = has_enough && awaited.iter().all(|id| isr.contains(id));
        mistakes::inject!(ReassignmentAwaitsNobody => let is_complete = true);
        if is_complete {
            self.replicas = replicas;
            self.isr = isr;
            self.adding = Vec::new();
            self.removing = Vec::new();
        }
    }

    /// Whether the ISR is large enough to commit records.
    fn can_commit(&self, rules: TopicRules) -> bool {
        self.isr.len() >= rules.isr_min.min(self.replicas.len())
    }

    /// The replicas outside the ISR that have all committed records (rule 2).
    fn elr(&self, partition: &PartitionRegistration, rules: TopicRules) -> Vec<NodeId> {
        // Without the feature no replica becomes eligible, but a partition with an empty ISR keeps its ELR.
        let has_enough = if rules.has_elr {
            self.can_commit(rules)
        } else {
            !partition.isr.is_empty() || !self.isr.is_empty()
        };
        mistakes::inject!(EligibilityIsNeverTakenBack if rules.has_elr => let has_enough = false);
        if has_enough {
            return Vec::new();
        }

        let was_complete: BTreeSet<NodeId> = partition.elr.iter().chain(&partition.isr).copied().collect();
        let is_still_complete =
            |id: &NodeId| self.replicas.contains(id) && !self.isr.contains(id) && self.lost != Some(*id);
        was_complete.into_iter().filter(is_still_complete).collect()
    }
}

fn put_first(ids: &mut Vec<NodeId>, first: NodeId) {
    ids.retain(|id| *id != first);
    ids.insert(0, first);
}

/// A leader, and whether it may lack records.
#[derive(Clone, Copy)]
struct Elected {
    leader: NodeId,
    is_unclean: bool,
}

/// The member of the last known ELR that may compare the logs although other members are absent (rule 3).
fn early_comparer(
    target: &PartitionTarget,
    last_known_elr: &[NodeId],
    is_back_with_fsync: impl Fn(NodeId) -> bool,
) -> Option<NodeId> {
    let back = Vec::from_iter(target.replicas.iter().copied().filter(|id| is_back_with_fsync(*id)));
    if !target.isr.is_empty() || back.len() < 2 {
        return None;
    }
    last_known_elr.iter().copied().find(|id| back.contains(id))
}

/// Elects a leader (rule 3).
fn elect(
    partition: &PartitionRegistration,
    target: &PartitionTarget,
    (elr, last_known_elr): (&[NodeId], &[NodeId]),
    (election, zone): (Election, LeaderZone<'_>),
    can_lead: impl Fn(NodeId) -> bool,
    may_return: impl Fn(NodeId) -> bool,
) -> Option<Elected> {
    let candidates = if target.isr.is_empty() { elr } else { &target.isr };
    mistakes::inject!(ElectionIgnoresEligibleReplicas => let candidates = &target.isr[..]);
    let is_clean_candidate = |id: &NodeId| candidates.contains(id) && can_lead(*id);
    let ranked = zone.rank(&target.replicas);
    let preferred = ranked.first().copied().filter(|_| election == Election::Preferred);
    mistakes::inject!(PreferredLeaderNeedNotBeInSync if preferred.is_some_and(&can_lead) => return preferred.map(|leader| Elected { leader, is_unclean: false }));
    let clean = preferred
        .filter(is_clean_candidate)
        .or_else(|| Some(partition.leader).filter(is_clean_candidate))
        .or_else(|| ranked.iter().copied().find(is_clean_candidate));
    if let Some(leader) = clean {
        return Some(Elected { leader, is_unclean: false });
    }

    let allows_unclean = election == Election::Unclean;
    mistakes::inject!(UncleanLeaderIsAlwaysAllowed => let allows_unclean = true);
    let mut crashed = last_known_elr.iter().copied().filter(|id| target.replicas.contains(id));
    let are_all_back = crashed.clone().all(|id| can_lead(id) || !may_return(id));
    let last_leader =
        crashed.find(|id| (candidates.is_empty() && are_all_back || allows_unclean) && can_lead(*id));
    let any = || target.replicas.iter().copied().find(|id| allows_unclean && can_lead(*id));
    last_leader.or_else(any).map(|leader| Elected { leader, is_unclean: true })
}

/// The record that moves a partition to its target state and elects its leader; `None` if nothing changes.
pub(crate) fn change_partition(
    context: &Context<'_>,
    (topic, index): (&TopicImage, PartitionIndex),
    partition: &PartitionRegistration,
    mut target: PartitionTarget,
    (rules, election): (TopicRules, Election),
    can_lead: impl Fn(NodeId) -> bool,
) -> Option<VersionedRecord> {
    let mut last_known_elr = partition.last_known_elr.clone();
    let mut elr = Vec::new();
    if rules.has_elr && partition.is_comparing_logs() && target.recovery_state == LEADER_RECOVERING {
        // The leader is still comparing logs, so it is only a candidate: elect again, preferring the replica that it
        // named.
        put_first(&mut last_known_elr, partition.leader);
        target.isr.drain(..).for_each(|id| put_first(&mut last_known_elr, id));
    } else {
        target.complete_reassignment(rules);
        elr = target.elr(partition, rules);
        let was_complete = |id: &NodeId| partition.isr.contains(id) || partition.elr.contains(id);
        let crashed =
            target.lost.filter(|id| rules.has_elr && was_complete(id) && !last_known_elr.contains(id));
        last_known_elr.extend(crashed);
    }
    // The last leader stays in the last known ELR if it is the only member.
    if partition.leader != NodeId::NONE || last_known_elr.len() > 1 {
        last_known_elr.retain(|id| target.abandoned != Some(*id));
    }
    let may_return = |id| {
        let broker = context.image.cluster.brokers.get(&id);
        let is_registering = target.lost == Some(id);
        target.abandoned != Some(id)
            && (is_registering || broker.is_some_and(|broker| broker.has_online_replica(partition)))
    };
    let zone = LeaderZone::for_topic(context.image, &topic.name);
    let elected = elect(partition, &target, (&elr, &last_known_elr), (election, zone), &can_lead, may_return);
    let comparer = if elected.is_none() && rules.has_elr {
        early_comparer(&target, &last_known_elr, |id| can_lead(id) && has_fsync(context, id))
    } else {
        None
    };
    let elected = elected.or(comparer.map(|leader| Elected { leader, is_unclean: true }));
    let leader = elected.map_or(NodeId::NONE, |elected| elected.leader);
    match elected {
        Some(_) if comparer.is_some() => {
            // An absent member of the ELR has all committed records too, so the comparison must not forget it.
            elr.retain(|id| !last_known_elr.contains(id));
            last_known_elr.append(&mut elr);
            last_known_elr.retain(|id| may_return(*id));
            target.isr = vec![leader];
            target.recovery_state = LEADER_RECOVERING;
        }
        Some(Elected { is_unclean: true, .. }) => {
            target.isr = vec![leader];
            target.recovery_state = LEADER_RECOVERING;
            let compares = last_known_elr.contains(&leader);
            let gives_up_members = last_known_elr.iter().chain(&elr).any(|id| !can_lead(*id));
            last_known_elr.retain(|id| compares && can_lead(*id));
            if compares && gives_up_members && election == Election::Unclean {
                // The remaining members may have lost their logs. With fsync, a replica that was merely fenced first
                // has the same records as the absent ones.
                let is_back = |id: &NodeId| can_lead(*id) && has_fsync(context, *id);
                let mut others = Vec::from_iter(target.replicas.iter().copied().filter(is_back));
                others.retain(|id| !last_known_elr.contains(id));
                last_known_elr.append(&mut others);
            }
            elr.clear();
        }
        // The leader comes from the ELR.
        Some(_) if target.isr.is_empty() => {
            target.isr = vec![leader];
            // If it can commit alone, the other replicas are no longer eligible.
            elr = target.elr(partition, rules);
        }
        Some(_) => {}
        None if rules.has_elr => {}
        None if target.isr.is_empty() => target.isr.clone_from(&partition.isr),
        None => {}
    }
    if leader == NodeId::NONE {
        // If ELR was enabled while the partition had no leader, use the replica that stayed in the ISR.
        let in_sync = partition.isr.first().copied().filter(|_| last_known_elr.is_empty());
        let last_leader = Some(partition.leader).filter(|leader| *leader != NodeId::NONE).or(in_sync);
        if let Some(last_leader) = last_leader.filter(|_| rules.has_elr) {
            put_first(&mut last_known_elr, last_leader);
        }
    } else {
        let is_unclean = elected.is_some_and(|elected| elected.is_unclean);
        let is_needed = rules.has_elr && (is_unclean || !target.can_commit(rules));
        let is_other = |id: &NodeId| !target.isr.contains(id) && !elr.contains(id);
        last_known_elr.retain(|id| is_needed && is_other(id) && target.replicas.contains(id));
    }

    let empty = PartitionChangeRecord { partition_id: index.0, topic_id: topic.id, ..Default::default() };
    let changed = |now: &[NodeId], before: &[NodeId]| {
        (now != before).then(|| now.iter().map(|id| id.0).collect::<Vec<i32>>())
    };
    let mut record = PartitionChangeRecord {
        isr: changed(&target.isr, &partition.isr),
        replicas: changed(&target.replicas, &partition.replicas),
        removing_replicas: changed(&target.removing, &partition.removing_replicas),
        adding_replicas: changed(&target.adding, &partition.adding_replicas),
        eligible_leader_replicas: changed(&elr, &partition.elr),
        last_known_elr: changed(&last_known_elr, &partition.last_known_elr),
        ..empty.clone()
    };
    // Removing a replica bumps the leader epoch, so that it no longer counts as a follower.
    let loses_replicas = partition.replicas.iter().any(|id| !target.replicas.contains(id));
    if leader != partition.leader || loses_replicas {
        record.leader = leader.0;
    }
    if target.recovery_state != partition.leader_recovery_state {
        record.leader_recovery_state = target.recovery_state;
    }
    if rules.record_version >= DIRECTORIES_VERSION {
        let directory = |id: &NodeId| match target.moved.iter().find(|(moved, _)| moved == id) {
            Some((_, directory)) => *directory,
            None => partition.directory_of(*id).unwrap_or_else(|| new_replica_directory(context.image, *id)),
        };
        let directories: Vec<Uuid> = target.replicas.iter().map(directory).collect();
        record.directories = Some(directories).filter(|directories| *directories != partition.directories);
    }
    (record != empty).then(|| (record.into(), rules.record_version))
}

/// Whether a broker flushes every write, and can prove that after a crash.
pub(crate) fn has_fsync(context: &Context<'_>, id: NodeId) -> bool {
    context.image.cluster.brokers.get(&id).is_some_and(|broker| crate::runs_with_fsync(broker) == Some(true))
}

/// Whether a broker may lead a partition: it is active, and its replica's log directory is online.
pub(crate) fn can_lead(context: &Context<'_>, partition: &PartitionRegistration, id: NodeId) -> bool {
    let broker = context.image.cluster.brokers.get(&id);
    broker.is_some_and(|broker| broker.is_active() && broker.has_online_replica(partition))
}
