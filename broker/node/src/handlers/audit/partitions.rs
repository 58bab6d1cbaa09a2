//! The changes of partitions: their replicas, leaders, log directories, first offsets and open transactions.
//!
//! The partitions of a topic that have the same result share one event.

use std::collections::BTreeMap;

use image::{MetadataImage, PartitionRegistration};
use model::{ErrorCode, PartitionIndex};
use security::acl::CLUSTER_NAME;
use security::audit::{Activity, Resource, Value};

use super::{Change, ChangeRequest, Emit, Facts, Sender, joined, results_by_key, top_level_error_or};

/// The election type that may lose records.
const UNCLEAN_ELECTION: i8 = 1;

/// The key of a partition in the data of an event.
pub(crate) fn partition_key(topic: &str, partition: i32) -> String {
    format!("{topic}-{partition}")
}

/// Collects the consecutive entries of a resource into one change for each result.
pub(super) struct ChangesByResult<'a> {
    kind: &'static str,
    activity: Activity,
    emit: Emit<'a>,
    /// The current resource.
    name: &'a str,
    by_result: BTreeMap<Option<i16>, Resource>,
}

impl<'a> ChangesByResult<'a> {
    pub(super) fn new(kind: &'static str, activity: Activity, emit: Emit<'a>) -> Self {
        Self { kind, activity, emit, name: "", by_result: BTreeMap::new() }
    }

    pub(super) fn resource(&mut self, name: &'a str, error_code: Option<i16>) -> &mut Resource {
        if name != self.name {
            self.finish();
            self.name = name;
        }
        self.by_result.entry(error_code).or_insert_with(|| Resource::new(self.kind, name))
    }

    /// Emits the changes of the current resource.
    pub(super) fn finish(&mut self) {
        for (error_code, resource) in std::mem::take(&mut self.by_result) {
            (self.emit)(Change { activity: self.activity, resource, error_code });
        }
    }
}

impl ChangeRequest for wire::AlterPartitionReassignmentsRequest {
    /// Without a top-level error, the response has a result for each entry of the request, in order.
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let mut results = response.responses.iter().flat_map(|topic| &topic.partitions);
        let mut changes = ChangesByResult::new("topic", Activity::Update, emit);
        for topic in &self.topics {
            for partition in &topic.partitions {
                let index = partition.partition_index;
                let error_code =
                    top_level_error_or(response.error_code, results.next().map(|result| result.error_code));
                let replicas_in = |image| Some(joined(&registration(image, &topic.name, index)?.replicas));

                // A request without replicas cancels a reassignment.
                let to = match &partition.replicas {
                    Some(replicas) => Some(joined(replicas)),
                    None => facts.applied(error_code).and_then(replicas_in),
                };
                let value = Value::Changed { from: replicas_in(facts.before.image), to };
                changes.resource(&topic.name, error_code).set(&partition_key(&topic.name, index), value);
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::ElectLeadersRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let election_type = if self.election_type == UNCLEAN_ELECTION { "UNCLEAN" } else { "PREFERRED" };

        // Only the response lists the partitions of a request for all of them.
        let has_failed = facts.is_in_doubt || response.error_code != ErrorCode::None.code();
        if has_failed && response.replica_election_results.is_empty() {
            let mut resource = Resource::new("cluster", CLUSTER_NAME);
            resource.set_fact("election_type", election_type);
            emit(Change { activity: Activity::Update, resource, error_code: Some(response.error_code) });
            return;
        }

        let mut changes = ChangesByResult::new("topic", Activity::Update, emit);
        for topic in &response.replica_election_results {
            let needed = topic
                .partition_result
                .iter()
                .filter(|result| result.error_code != ErrorCode::ElectionNotNeeded.code());
            for result in needed {
                let error_code = Some(result.error_code);
                let leader_in = |image| Some(registration(image, &topic.topic, result.partition_id)?.leader);
                let value = Value::changed(
                    leader_in(facts.before.image),
                    facts.applied(error_code).and_then(leader_in),
                );

                let resource = changes.resource(&topic.topic, error_code);
                resource.set_fact("election_type", election_type);
                resource.set(&partition_key(&topic.topic, result.partition_id), value);
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::AlterReplicaLogDirsRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.results.iter().flat_map(|topic| {
            topic
                .partitions
                .iter()
                .map(|result| ((&topic.topic_name, result.partition_index), result.error_code))
        }));

        let mut changes = ChangesByResult::new("topic", Activity::Update, emit);
        for dir in &self.dirs {
            for topic in &dir.topics {
                for &index in &topic.partitions {
                    let resource = changes.resource(&topic.name, results.get(&(&topic.name, index)).copied());
                    resource
                        .set(&partition_key(&topic.name, index), Value::Requested(Some(dir.path.clone())));
                }
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::DeleteRecordsRequest {
    /// The response has a result for each entry of the request, in order.
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let mut changes = ChangesByResult::new("topic", Activity::Delete, emit);
        let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
        for topic in &self.topics {
            for partition in &topic.partitions {
                let result = results.next();

                // A request for -1 deletes up to the high watermark, which only its result has.
                let start =
                    result.map_or(partition.offset, |result| result.low_watermark.max(partition.offset));
                let key = partition_key(&topic.name, partition.partition_index);
                let resource = changes.resource(&topic.name, result.map(|result| result.error_code));
                resource.set(&key, facts.replaced(&key, Some(start.to_string())));
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::WriteTxnMarkersRequest {
    /// An administrator ends a hanging transaction with the request of a transaction coordinator.
    fn is_change(&self, sender: &dyn Sender) -> bool {
        !sender.is_node()
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut results = Vec::new();
        for marker in &response.markers {
            for topic in &marker.topics {
                let keyed = topic.partitions.iter().map(|result| {
                    ((marker.producer_id, &topic.name, result.partition_index), result.error_code)
                });
                results.extend(keyed);
            }
        }
        let results = results_by_key(results);

        let mut changes = ChangesByResult::new("topic", Activity::Update, emit);
        for marker in &self.markers {
            let marker_type = if marker.transaction_result { "COMMIT" } else { "ABORT" };
            for topic in &marker.topics {
                for &index in &topic.partition_indexes {
                    let error_code = results.get(&(marker.producer_id, &topic.name, index)).copied();
                    let key =
                        format!("{} producer {}", partition_key(&topic.name, index), marker.producer_id);
                    changes.resource(&topic.name, error_code).set_fact(&key, marker_type);
                }
            }
        }
        changes.finish();
    }
}

fn registration<'a>(
    image: &'a MetadataImage,
    topic: &str,
    partition: i32,
) -> Option<&'a PartitionRegistration> {
    Some(image.topic(topic)?.partitions.get(&PartitionIndex(partition))?)
}
