//! Strimzi's `KafkaTopic`.

use serde_json::Value;

use crate::checks::{Checks, Scope};
use crate::field::{Source, merged, object};
use crate::inventory::Inventory;
use crate::{config, metadata};

/// The topics of Kafka and of Strimzi's bidirectional topic operator, for which that operator created resources.
const INTERNAL: [&str; 5] = [
    "__consumer_offsets",
    "__share_group_state",
    "__strimzi-topic-operator-kstreams-topic-store-changelog",
    "__strimzi_store_topic",
    "__transaction_state",
];

pub(crate) fn convert(source: &Source, inventory: &Inventory<'_>, checks: &dyn Checks) -> Option<Value> {
    let spec = source.root().get("spec");
    let name = spec.get("topicName").peek().as_str().unwrap_or(source.name());
    let is_managed = metadata::annotation(source, "strimzi.io/managed").flag() != Some(false);
    if !is_managed || INTERNAL.contains(&name) {
        let reason = if is_managed { "it is an internal topic" } else { "it has strimzi.io/managed: false" };
        source.root().dropped(format!("KafkaTopic {}: {reason}", source.name()));
        return None;
    }

    let spec = object([
        ("topicName", spec.get("topicName").take()),
        ("partitions", spec.get("partitions").integer_or_variable()),
        ("replicas", spec.get("replicas").integer_or_variable()),
        ("config", config::convert(&spec.get("config"), Scope::Topic, checks)),
        // Strimzi takes over a topic that exists.
        ("adopt", true.into()),
    ]);
    let spec = merged([metadata::cluster(source, inventory, "topicOperator"), spec]);
    Some(metadata::resource(source, "KafkaTopic", source.name(), spec))
}
