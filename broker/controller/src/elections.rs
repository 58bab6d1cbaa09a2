//! Partition leader elections: after a broker's state changes, on an ElectLeaders request, and periodically. The rules
//! for one partition are in [`partition_change`](crate::partition_change).

use std::collections::BTreeMap;

use image::{LEADER_RECOVERED, PartitionRegistration, TopicImage};
use model::{ErrorCode, NodeId, PartitionIndex, Uuid};
use wire::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use wire::{ElectLeadersRequest, ElectLeadersResponse};

use crate::decision::{PARTITIONS_NAMED_MAX, RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::partition_change::{Election, PartitionTarget, TopicRules, can_lead, change_partition};
use crate::{ApiError, Context, Decision, LeaderZone, VersionedRecord};

/// The most leader changes in one periodic election, as in Kafka.
const LEADERS_MOVED_MAX: usize = 1000;

impl Election {
    fn from_id(id: i8) -> Option<Election> {
        match id {
            0 => Some(Election::Preferred),
            1 => Some(Election::Unclean),
            _ => None,
        }
    }
}

/// A change of a broker's state that can affect partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change<'a> {
    /// It is fenced or shuts down cleanly: it leaves every ISR and loses its leaderships.
    Stops(NodeId),
    /// As above, after an unclean shutdown: it may have lost records, so it also leaves every ELR.
    Crashes(NodeId),
    /// It is unregistered, and elections no longer wait for it.
    Unregisters(NodeId),
    /// It is being unfenced and may lead, although the image does not show that yet.
    Unfences(NodeId),
    /// These log directories have failed, and their replicas are lost.
    LosesDirectories(NodeId, &'a [Uuid]),
}

impl Change<'_> {
    /// Whether the partition may have to change.
    fn affects(self, partition: &PartitionRegistration) -> bool {
        match self {
            Change::Stops(broker) | Change::Crashes(broker) | Change::Unregisters(broker) => {
                partition.isr.contains(&broker)
                    || partition.last_known_elr.contains(&broker)
                    || !matches!(self, Change::Stops(_)) && partition.elr.contains(&broker)
            }
            Change::Unfences(_) => partition.leader == NodeId::NONE,
            Change::LosesDirectories(broker, directories) => {
                partition.directory_of(broker).is_some_and(|directory| directories.contains(&directory))
            }
        }
    }
}

/// The records for all partitions that a broker change affects, ordered by topic id and partition.
pub(crate) fn partition_changes(context: &Context<'_>, change: Change<'_>) -> Vec<VersionedRecord> {
    let mut records = Vec::new();
    for topic in context.image.topics.by_id.values() {
        let mut affected =
            topic.partitions.iter().filter(|(_, partition)| change.affects(partition)).peekable();
        if affected.peek().is_none() {
            continue;
        }
        let rules = TopicRules::for_topic(context, &topic.name);
        records.extend(affected.filter_map(|(index, partition)| {
            partition_change(context, (topic, *index), partition, rules, change)
        }));
    }
    records
}

/// What a broker's change does to one partition.
fn partition_change(
    context: &Context<'_>,
    topic_partition: (&TopicImage, PartitionIndex),
    partition: &PartitionRegistration,
    rules: TopicRules,
    change: Change<'_>,
) -> Option<VersionedRecord> {
    let mut target = PartitionTarget::from_registration(partition);
    let mut leaving = None;
    let mut unfenced = None;
    match change {
        Change::Stops(broker) => leaving = Some(broker),
        Change::Crashes(broker) => {
            leaving = Some(broker);
            target.lost = Some(broker);
        }
        Change::Unregisters(broker) | Change::LosesDirectories(broker, _) => {
            leaving = Some(broker);
            target.lost = Some(broker);
            target.abandoned = Some(broker);
        }
        Change::Unfences(broker) => unfenced = context.image.cluster.brokers.get(&broker),
    }

    target.isr.retain(|replica| Some(*replica) != leaving);
    let can_lead = |id: NodeId| match unfenced {
        Some(broker) if broker.id == id => broker.has_online_replica(partition),
        _ => Some(id) != leaving && can_lead(context, partition, id),
    };
    change_partition(context, topic_partition, partition, target, (rules, rules.election), can_lead)
}

pub(crate) fn is_active(context: &Context<'_>, id: NodeId) -> bool {
    context.image.cluster.brokers.get(&id).is_some_and(|broker| broker.is_active())
}

/// Moves leadership back to the preferred leaders that are in sync. The response is true if the decision hit its limit,
/// so that more may remain.
pub(crate) fn decide_balance_leaders(context: &Context<'_>) -> Decision<bool> {
    elect_periodically(
        context,
        |_| Some(Election::Preferred),
        |partition, zone| zone.preferred_leader(&partition.replicas) != Some(partition.leader),
    )
}

/// Elects leaders for offline partitions whose configuration now allows unclean elections. The response is true if
/// more may remain.
pub(crate) fn decide_elect_unclean_leaders(context: &Context<'_>) -> Decision<bool> {
    elect_periodically(
        context,
        |rules| Some(rules.election).filter(|election| *election == Election::Unclean),
        |partition, _| !partition.is_available(),
    )
}

fn elect_periodically(
    context: &Context<'_>,
    election: impl Fn(&TopicRules) -> Option<Election>,
    needs_leader: impl Fn(&PartitionRegistration, LeaderZone<'_>) -> bool,
) -> Decision<bool> {
    let mut records = Vec::new();
    for topic in context.image.topics.by_id.values() {
        let mut rules = None;
        let zone = LeaderZone::for_topic(context.image, &topic.name);
        for (index, partition) in
            topic.partitions.iter().filter(|(_, partition)| needs_leader(partition, zone))
        {
            let rules = *rules.get_or_insert_with(|| TopicRules::for_topic(context, &topic.name));
            let Some(election) = election(&rules) else { break };
            let target = PartitionTarget::from_registration(partition);
            let can_lead = |id| can_lead(context, partition, id);
            let topic_partition = (&**topic, *index);
            records.extend(change_partition(
                context,
                topic_partition,
                partition,
                target,
                (rules, election),
                can_lead,
            ));
            if records.len() >= LEADERS_MOVED_MAX {
                return Decision { records, response: true };
            }
        }
    }
    Decision { records, response: false }
}

/// Elects leaders for the listed partitions, or for all; each succeeds or fails independently. For all partitions, the
/// response omits those that need no election.
pub fn decide_elect_leaders(
    context: &Context<'_>,
    request: &ElectLeadersRequest,
) -> Decision<ElectLeadersResponse> {
    let named_count: usize =
        request.topic_partitions.iter().flatten().map(|topic| topic.partitions.len()).sum();
    if named_count > PARTITIONS_NAMED_MAX {
        let error_code = ErrorCode::PolicyViolation.code();
        return Decision::unchanged(ElectLeadersResponse { error_code, ..Default::default() });
    }
    let Some(election) = Election::from_id(request.election_type) else {
        let message = format!("unknown election type {}", request.election_type);
        return Decision::unchanged(failed_election(request, ErrorCode::InvalidRequest, &message));
    };

    let topics = &context.image.topics;
    let requested: Vec<(&str, Vec<i32>)> = match &request.topic_partitions {
        Some(named) => named.iter().map(|topic| (topic.topic.as_str(), topic.partitions.clone())).collect(),
        None => {
            let all = topics.by_name.iter().filter_map(|(name, id)| Some((&**name, topics.by_id.get(id)?)));
            all.map(|(name, topic)| (name, topic.partitions.keys().map(|index| index.0).collect())).collect()
        }
    };

    // Keyed by partition, so that a duplicate entry changes it only once.
    let mut records: BTreeMap<(&str, i32), VersionedRecord> = BTreeMap::new();
    let mut replica_election_results = Vec::new();
    for (topic, partitions) in requested {
        let mut partition_result = Vec::new();
        for partition_id in partitions {
            let outcome = if records.contains_key(&(topic, partition_id)) {
                Err(ApiError::new(
                    ErrorCode::ElectionNotNeeded,
                    "the partition is listed twice in the request",
                ))
            } else {
                elect(context, topic, partition_id, election)
            };

            let outcome = outcome.map(|record| drop(records.insert((topic, partition_id), record)));
            let is_needed = !matches!(&outcome, Err(error) if error.code == ErrorCode::ElectionNotNeeded);
            if is_needed || request.topic_partitions.is_some() {
                let (error_code, error_message) = outcome_fields(outcome);
                partition_result.push(PartitionResult { partition_id, error_code, error_message });
            }
        }
        replica_election_results.push(ReplicaElectionResult { topic: topic.to_owned(), partition_result });
    }

    if records.len() > RECORDS_PER_REQUEST_MAX {
        let message = format!("more than {RECORDS_PER_REQUEST_MAX} elections in one request");
        return Decision::unchanged(failed_election(request, ErrorCode::PolicyViolation, &message));
    }

    Decision {
        records: records.into_values().collect(),
        response: ElectLeadersResponse { replica_election_results, ..Default::default() },
    }
}

/// The response when the whole request fails. Each partition carries the message, because the top level has no field for
/// it.
pub fn failed_election(
    request: &ElectLeadersRequest,
    code: ErrorCode,
    message: &str,
) -> ElectLeadersResponse {
    let failed = |partition_id: &i32| PartitionResult {
        partition_id: *partition_id,
        error_code: code.code(),
        error_message: Some(message.to_owned()),
    };
    let topics = request.topic_partitions.iter().flatten().map(|topic| ReplicaElectionResult {
        topic: topic.topic.clone(),
        partition_result: topic.partitions.iter().map(failed).collect(),
    });
    ElectLeadersResponse {
        error_code: code.code(),
        replica_election_results: topics.collect(),
        ..Default::default()
    }
}

fn elect(
    context: &Context<'_>,
    topic: &str,
    index: i32,
    election: Election,
) -> Result<VersionedRecord, ApiError> {
    let reject = |code, message: String| Err(ApiError::new(code, message));
    let unknown = ErrorCode::UnknownTopicOrPartition;
    let Some(topic) = context.image.topic(topic) else {
        return reject(unknown, format!("topic '{topic}' does not exist"));
    };

    let index = PartitionIndex(index);
    let Some(partition) = topic.partitions.get(&index) else {
        return reject(unknown, format!("topic '{}' has no partition {index}", topic.name));
    };

    let zone = LeaderZone::for_topic(context.image, &topic.name);
    let is_satisfied = match election {
        Election::Preferred => zone.preferred_leader(&partition.replicas) == Some(partition.leader),
        Election::Clean | Election::Unclean => partition.is_available(),
    };
    if is_satisfied {
        return reject(
            ErrorCode::ElectionNotNeeded,
            "the partition already has a leader that satisfies this election type".into(),
        );
    }

    let rules = TopicRules::for_topic(context, &topic.name);
    let mut target = PartitionTarget::from_registration(partition);
    let can_lead = |id| can_lead(context, partition, id);
    let waits_for_absent = partition.last_known_elr.iter().any(|id| !can_lead(*id));
    if election == Election::Unclean && partition.is_comparing_logs() && !waits_for_absent {
        // A replica is online and does not respond. The leader stops comparing logs and keeps the records that it has.
        target.recovery_state = LEADER_RECOVERED;
    }

    match change_partition(context, (topic, index), partition, target, (rules, election), can_lead) {
        Some(record) => Ok(record),
        None if election == Election::Preferred => reject(
            ErrorCode::PreferredLeaderNotAvailable,
            "the preferred replica is not in sync, or its broker is fenced or shutting down".into(),
        ),
        None => reject(
            ErrorCode::EligibleLeadersNotAvailable,
            "the brokers of all replicas are fenced or shutting down".into(),
        ),
    }
}
