//! Checks the parts of a heartbeat that do not depend on its group.

use model::ErrorCode;
use wire::streams_group_topology_value::{CopartitionGroup, Subtopology, TopicConfig, TopicInfo};
use wire::{
    StreamsGroupHeartbeatRequest as Request, StreamsGroupTopologyValue as Topology,
    streams_group_heartbeat_request as sent,
};

use crate::groups::streams::layout::sources;
use crate::protocol::epochs::{JOIN_EPOCH, STATIC_LEAVE_EPOCH};
use crate::protocol::rejection::{Rejection, reject, validate_ids};

const SUBTOPOLOGY_COUNT_MAX: usize = 1_000;
const SUBTOPOLOGY_ID_BYTES_MAX: usize = 255;
const TOPIC_COUNT_MAX: usize = 10_000;
const TOPOLOGY_BYTES_MAX: usize = 1 << 20;

/// Returns the request's topology, as a group stores it.
pub(crate) fn validate(request: &Request) -> Result<Option<Topology>, Rejection> {
    validate_ids(&[
        ("MemberId", Some(&request.member_id)),
        ("GroupId", Some(&request.group_id)),
        ("InstanceId", request.instance_id.as_ref()),
        ("RackId", request.rack_id.as_ref()),
    ])?;

    let is_joining = request.member_epoch == JOIN_EPOCH;
    let lists = [&request.active_tasks, &request.standby_tasks, &request.warmup_tasks]
        .map(|list| list.as_ref().map(Vec::len));
    let has_regex =
        request.topology.iter().flat_map(|it| &it.subtopologies).any(|it| !it.source_topic_regex.is_empty());
    let faults = [
        (
            request.member_epoch == STATIC_LEAVE_EPOCH && request.instance_id.is_none(),
            "A member that leaves with MemberEpoch -2 must set InstanceId.",
        ),
        (
            has_regex,
            "Streams groups cannot subscribe to patterns. Name the topics, or use group.protocol=classic.",
        ),
        (request.member_epoch < STATIC_LEAVE_EPOCH, "MemberEpoch must be -2 or greater."),
        (is_joining && request.rebalance_timeout_ms == -1, "A joining member must set RebalanceTimeoutMs."),
        (is_joining && lists != [Some(0); 3], "A joining member must send three empty lists of tasks."),
        (
            lists.contains(&None) && lists != [None; 3],
            "A member must send all three lists of tasks, or none.",
        ),
        (
            is_joining != request.topology.is_some(),
            "A member must send its topology when it joins, and only then.",
        ),
    ];
    if let Some((_, message)) = faults.into_iter().find(|(is_faulty, _)| *is_faulty) {
        return reject(ErrorCode::InvalidRequest, message);
    }

    let topology = request.topology.as_ref().map(|it| {
        sorted(Topology {
            epoch: it.epoch,
            subtopologies: it.subtopologies.iter().map(subtopology).collect(),
        })
    });
    topology
        .as_ref()
        .and_then(fault_of)
        .map_or(Ok(topology), |message| reject(ErrorCode::StreamsInvalidTopology, message))
}

pub(crate) fn sorted(mut topology: Topology) -> Topology {
    topology.subtopologies.sort_by(|a, b| a.subtopology_id.cmp(&b.subtopology_id));
    topology
}

fn fault_of(topology: &Topology) -> Option<String> {
    let all = &topology.subtopologies;
    let names = || {
        all.iter().flat_map(|it| {
            sources(it).chain(
                it.repartition_sink_topics
                    .iter()
                    .chain(it.state_changelog_topics.iter().map(|topic| &topic.name))
                    .map(String::as_str),
            )
        })
    };

    let fits = || wire::encode_versioned(topology, 0).is_ok_and(|bytes| bytes.len() <= TOPOLOGY_BYTES_MAX);
    if all.len() > SUBTOPOLOGY_COUNT_MAX || names().count() > TOPIC_COUNT_MAX || !fits() {
        return Some(format!(
            "A topology may have {SUBTOPOLOGY_COUNT_MAX} subtopologies, {TOPIC_COUNT_MAX} topics and {TOPOLOGY_BYTES_MAX} bytes. \
             Split the application, or use group.protocol=classic."
        ));
    }

    if let Some(name) =
        names().find(|name| model::is_internal_topic(name) || model::validate_topic_name(name).is_err())
    {
        return Some(format!(
            "A topology cannot use the topic {:?}: its name is invalid, or it is internal.",
            &name[..name.floor_char_boundary(300)]
        ));
    }

    if all.iter().any(|it| it.subtopology_id.len() > SUBTOPOLOGY_ID_BYTES_MAX)
        || !all.is_sorted_by(|a, b| a.subtopology_id < b.subtopology_id)
    {
        return Some(format!(
            "Each subtopology needs an id of its own, of at most {SUBTOPOLOGY_ID_BYTES_MAX} bytes."
        ));
    }

    all.iter().find_map(|it| {
        let are_within = |indexes: &[i16], count| indexes.iter().all(|index| (*index as usize) < count);
        let is_valid = |group: &CopartitionGroup| {
            are_within(&group.source_topics, it.source_topics.len())
                && are_within(&group.repartition_source_topics, it.repartition_source_topics.len())
        };
        let faults = [
            (sources(it).next().is_none(), "has no source topic"),
            (
                it.state_changelog_topics.iter().any(|topic| topic.partitions != 0),
                "sets the partition count of a changelog topic",
            ),
            (!it.copartition_groups.iter().all(is_valid), "joins a topic that it does not read"),
        ];
        faults
            .into_iter()
            .find(|(is_faulty, _)| *is_faulty)
            .map(|(_, fault)| format!("Subtopology {} {fault}.", it.subtopology_id))
    })
}

fn subtopology(it: &sent::Subtopology) -> Subtopology {
    let topic = |it: &sent::TopicInfo| TopicInfo {
        name: it.name.clone(),
        partitions: it.partitions,
        replication_factor: it.replication_factor,
        topic_configs: it
            .topic_configs
            .iter()
            .map(|it| TopicConfig { key: it.key.clone(), value: it.value.clone() })
            .collect(),
    };
    let group = |sent::CopartitionGroup { source_topics, source_topic_regex, repartition_source_topics }| {
        CopartitionGroup { source_topics, source_topic_regex, repartition_source_topics }
    };
    Subtopology {
        subtopology_id: it.subtopology_id.clone(),
        source_topics: it.source_topics.clone(),
        source_topic_regex: Vec::new(),
        state_changelog_topics: it.state_changelog_topics.iter().map(topic).collect(),
        repartition_sink_topics: it.repartition_sink_topics.clone(),
        repartition_source_topics: it.repartition_source_topics.iter().map(topic).collect(),
        copartition_groups: it.copartition_groups.iter().cloned().map(group).collect(),
    }
}
