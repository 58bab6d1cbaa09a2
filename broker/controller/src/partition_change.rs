//! What a partition becomes, and who leads it then. The rules are Kafka's, but for what `docs/differences.md` says, in this order:
//!
//! 1. A reassignment ends once the replicas that it adds are in sync, and enough of those that stay.
//! 2. While fewer than `min.insync.replicas` are in sync, nothing is committed. Who leaves the ISR then still has all that
//!    was, and becomes an *eligible leader replica* (ELR, KIP-966), unless its broker was not stopped in order, or its
//!    disk has failed. With enough in sync there is no ELR.
//! 3. The present leader stays if it may (in a preferred election it gives way to the first replica); else the first
//!    replica leads that is in sync, or, once none is left in the ISR, eligible. When neither is left, all who were have
//!    crashed: they are the *last known ELR*, and once all are back, the last leader is chosen to find the longest of their
//!    logs. It may lack records, and so may the first live replica, which leads only where unclean elections are allowed:
//!    either is the whole ISR then, and *recovering*.
//! 4. Without ELR (level 0 of the feature) the last replica in sync stays in the ISR instead, so that it is still known.

use std::collections::BTreeSet;

use image::{LEADER_RECOVERING, PartitionRegistration, TopicImage};
use model::{NodeId, PartitionIndex, Uuid};
use wire::PartitionChangeRecord;

use crate::config::ConfigValue;
use crate::eligible_leaders::ISR_MIN;
use crate::placement::new_replica_directory;
use crate::{Context, VersionedRecord};

/// The first PartitionChangeRecord with the directories of replicas.
const DIRECTORIES_VERSION: i16 = 1;

/// How a leader is looked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// The first replica is better than the present leader.
    Preferred,
    /// Only replicas that have everything, or were the last to lead.
    Clean,
    /// A replica that lacks records is better than none.
    Unclean,
}

/// What a topic's configuration and the cluster's features say to changes of its partitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicRules {
    /// What is allowed when a leader is lost.
    pub(crate) election: Election,
    /// `min.insync.replicas`.
    pub(crate) isr_min: usize,
    has_elr: bool,
    pub(crate) record_version: i16,
}

impl TopicRules {
    pub(crate) fn of(context: &Context<'_>, topic: &str) -> TopicRules {
        let configs = context.configs();
        let is_unclean = configs.topic_value(topic, "unclean.leader.election.enable");
        let isr_min = match configs.topic_value(topic, ISR_MIN) {
            Some(ConfigValue::Int(count)) => usize::try_from(count).unwrap_or(1),
            _ => 1,
        };
        TopicRules {
            election: match is_unclean {
                Some(ConfigValue::Boolean(true)) => Election::Unclean,
                _ => Election::Clean,
            },
            isr_min,
            has_elr: context.has_elr(),
            record_version: context.versions().partition_change,
        }
    }
}

/// What a partition shall become.
#[derive(Clone, Debug)]
pub(crate) struct PartitionTarget {
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) isr: Vec<NodeId>,
    pub(crate) adding: Vec<NodeId>,
    pub(crate) removing: Vec<NodeId>,
    /// Whether its leader still recovers from an unclean election.
    pub(crate) recovery_state: i8,
    /// A replica that may lack what it had: its broker was not stopped in order, or its directory has failed.
    pub(crate) lost: Option<NodeId>,
    /// A replica that is not waited for: its directory has failed or is a new one, or its broker is unregistered.
    pub(crate) given_up: Option<NodeId>,
    /// Replicas that are in another directory now.
    pub(crate) moved: Vec<(NodeId, Uuid)>,
}

impl PartitionTarget {
    /// What it is.
    pub(crate) fn of(partition: &PartitionRegistration) -> PartitionTarget {
        PartitionTarget {
            replicas: partition.replicas.clone(),
            isr: partition.isr.clone(),
            adding: partition.adding_replicas.clone(),
            removing: partition.removing_replicas.clone(),
            recovery_state: partition.leader_recovery_state,
            lost: None,
            given_up: None,
            moved: Vec::new(),
        }
    }

    /// Ends the reassignment once every replica that it adds is in sync, and `min.insync.replicas` of those that stay;
    /// where it leaves fewer replicas than there were, all that stay, since the ISR would shrink with them.
    fn complete_reassignment(&mut self, rules: TopicRules) {
        if self.adding.is_empty() && self.removing.is_empty() {
            return;
        }
        let staying = |ids: &[NodeId]| -> Vec<NodeId> {
            ids.iter().copied().filter(|id| !self.removing.contains(id)).collect()
        };
        let (replicas, isr) = (staying(&self.replicas), staying(&self.isr));
        let has_fewer = self.adding.len() < self.removing.len();
        let awaited = if has_fewer { &replicas } else { &self.adding };
        let has_enough = isr.len() >= rules.isr_min.min(replicas.len()).max(1);
        let has_all = has_enough && awaited.iter().all(|id| isr.contains(id));
        mistakes::inject!(ReassignmentAwaitsNobody => let has_all = true);
        if has_all {
            (self.replicas, self.isr) = (replicas, isr);
            (self.adding, self.removing) = (Vec::new(), Vec::new());
        }
    }

    /// Whether so many are in sync that records are committed.
    fn commits(&self, rules: TopicRules) -> bool {
        self.isr.len() >= rules.isr_min.min(self.replicas.len())
    }

    /// Who has all that was committed without being in sync; see the module.
    fn elr(&self, partition: &PartitionRegistration, rules: TopicRules) -> Vec<NodeId> {
        // Without the feature nobody becomes eligible, but who is, where no leader was left, stays so.
        let has_enough = match rules.has_elr {
            true => self.commits(rules),
            false => !partition.isr.is_empty() || !self.isr.is_empty(),
        };
        mistakes::inject!(EligibilityIsNeverTakenBack if rules.has_elr => let has_enough = false);
        if has_enough {
            return Vec::new();
        }
        let had_all: BTreeSet<NodeId> = partition.elr.iter().chain(&partition.isr).copied().collect();
        let still_has =
            |id: &NodeId| self.replicas.contains(id) && !self.isr.contains(id) && self.lost != Some(*id);
        had_all.into_iter().filter(still_has).collect()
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

/// Looks for a leader; see the module.
fn elect(
    partition: &PartitionRegistration,
    target: &PartitionTarget,
    (elr, last_known_elr): (&[NodeId], &[NodeId]),
    election: Election,
    can_lead: impl Fn(NodeId) -> bool,
    may_return: impl Fn(NodeId) -> bool,
) -> Option<Elected> {
    let candidates = if target.isr.is_empty() { elr } else { &target.isr };
    mistakes::inject!(ElectionIgnoresEligibleReplicas => let candidates = &target.isr[..]);
    let has_all = |id: &NodeId| candidates.contains(id) && can_lead(*id);
    let preferred = target.replicas.first().copied().filter(|_| election == Election::Preferred);
    mistakes::inject!(PreferredLeaderNeedNotBeInSync if preferred.is_some_and(&can_lead) => return preferred.map(|leader| Elected { leader, is_unclean: false }));
    let clean = preferred
        .filter(has_all)
        .or_else(|| Some(partition.leader).filter(has_all))
        .or_else(|| target.replicas.iter().copied().find(has_all));
    if let Some(leader) = clean {
        return Some(Elected { leader, is_unclean: false });
    }
    let may_lose = election == Election::Unclean;
    mistakes::inject!(UncleanLeaderIsAlwaysAllowed => let may_lose = true);
    let mut crashed = last_known_elr.iter().copied().filter(|id| target.replicas.contains(id));
    let are_all_back = crashed.clone().all(|id| can_lead(id) || !may_return(id));
    let last_leader = crashed.find(|id| (candidates.is_empty() && are_all_back || may_lose) && can_lead(*id));
    let any = || target.replicas.iter().copied().find(|id| may_lose && can_lead(*id));
    last_leader.or_else(any).map(|leader| Elected { leader, is_unclean: true })
}

/// The record that makes a partition what it shall be, with the leader that follows; `None` when it is that already.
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
        // Its leader is no better than the others so far: it is chosen anew, or whom it has named.
        put_first(&mut last_known_elr, partition.leader);
        target.isr.drain(..).for_each(|id| put_first(&mut last_known_elr, id));
    } else {
        target.complete_reassignment(rules);
        elr = target.elr(partition, rules);
        let had_all = |id: &NodeId| partition.isr.contains(id) || partition.elr.contains(id);
        let crashed = target.lost.filter(|id| rules.has_elr && had_all(id) && !last_known_elr.contains(id));
        last_known_elr.extend(crashed);
    }
    // The last leader stays known, if nobody else is.
    if partition.leader != NodeId::NONE || last_known_elr.len() > 1 {
        last_known_elr.retain(|id| target.given_up != Some(*id));
    }
    let may_return = |id| {
        let broker = context.image.cluster.brokers.get(&id);
        let is_registering = target.lost == Some(id);
        target.given_up != Some(id)
            && (is_registering || broker.is_some_and(|broker| broker.has_online_replica(partition)))
    };
    let elected = elect(partition, &target, (&elr, &last_known_elr), election, &can_lead, may_return);
    let leader = elected.map_or(NodeId::NONE, |elected| elected.leader);
    match elected {
        Some(Elected { is_unclean: true, .. }) => {
            (target.isr, target.recovery_state) = (vec![leader], LEADER_RECOVERING);
            let compares = last_known_elr.contains(&leader);
            last_known_elr.retain(|id| compares && can_lead(*id));
            elr.clear();
        }
        // It comes from the ELR.
        Some(_) if target.isr.is_empty() => {
            target.isr = vec![leader];
            // Where it commits alone, the others lack something from now on.
            elr = target.elr(partition, rules);
        }
        Some(_) => {}
        None if rules.has_elr => {}
        None if target.isr.is_empty() => target.isr.clone_from(&partition.isr),
        None => {}
    }
    if leader == NodeId::NONE {
        // Where the feature came after the last leader went, who was left in sync.
        let in_sync = partition.isr.first().copied().filter(|_| last_known_elr.is_empty());
        let last_leader = Some(partition.leader).filter(|leader| *leader != NodeId::NONE).or(in_sync);
        if let Some(last_leader) = last_leader.filter(|_| rules.has_elr) {
            put_first(&mut last_known_elr, last_leader);
        }
    } else {
        let is_unclean = elected.is_some_and(|elected| elected.is_unclean);
        let is_needed = rules.has_elr && (is_unclean || !target.commits(rules));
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
    // A replica that goes must not count as the same leader's follower any more: a new epoch says so.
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

/// Whether a broker may lead a partition: it is active, and the directory of its replica works.
pub(crate) fn can_lead(context: &Context<'_>, partition: &PartitionRegistration, id: NodeId) -> bool {
    let broker = context.image.cluster.brokers.get(&id);
    broker.is_some_and(|broker| broker.is_active() && broker.has_online_replica(partition))
}
