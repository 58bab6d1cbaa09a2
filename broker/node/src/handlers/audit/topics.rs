//! The changes of whole topics: their creation, growth, deletion and restore, and their mirror marks.

use std::collections::BTreeMap;

use image::{ConfigResourceType, MetadataImage};
use model::{ErrorCode, Uuid};
use security::audit::{Activity, Resource, Value};
use wire::create_topics_response::CreatableTopicResult;

use super::configs::recorded_value;
use super::{Change, ChangeRequest, Emit, Facts, Sender, partition_key, results_by_key};

impl ChangeRequest for wire::CreateTopicsRequest {
    /// A broker records its automatic creations itself, with their clients.
    fn is_change(&self, sender: &dyn Sender) -> bool {
        !self.validate_only && !sender.is_node()
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let results: BTreeMap<_, _> = response.topics.iter().map(|result| (&result.name, result)).collect();

        let changes = self.topics.iter().map(|topic| {
            let mut change = creation(&topic.name, results.get(&topic.name).copied());
            for config in &topic.configs {
                set_initial_config(&mut change.resource, &config.name, config.value.as_deref());
            }
            change
        });
        changes.for_each(emit);
    }
}

/// Nothing if another client's request has created the topic first.
pub(super) fn automatic_creation(name: &str, response: &wire::CreateTopicsResponse, emit: Emit<'_>) {
    let change = creation(name, response.topics.first());
    if change.error_code != Some(ErrorCode::TopicAlreadyExists.code()) {
        emit(change);
    }
}

fn creation(name: &str, result: Option<&CreatableTopicResult>) -> Change {
    let mut resource = Resource::new("topic", name);
    if let Some(created) = result.filter(|result| result.error_code == ErrorCode::None.code()) {
        resource.set_fact("topic_id", created.topic_id);
        resource.set("partitions", Value::changed(None, Some(created.num_partitions)));
        resource.set("replication_factor", Value::changed(None, Some(created.replication_factor)));
    }
    Change { activity: Activity::Create, resource, error_code: result.map(|result| result.error_code) }
}

fn set_initial_config(topic: &mut Resource, key: &str, value: Option<&str>) {
    topic.set(key, Value::Changed { from: None, to: recorded_value(ConfigResourceType::Topic, key, value) });
}

impl ChangeRequest for wire::DeleteTopicsRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.responses.iter().map(|result| {
            (facts.topic_name(result.name.as_deref().unwrap_or_default(), result.topic_id), result.error_code)
        }));

        let by_name_or_id = self
            .topics
            .iter()
            .map(|topic| facts.topic_name(topic.name.as_deref().unwrap_or_default(), topic.topic_id));
        let changes = self.topic_names.iter().cloned().chain(by_name_or_id).map(|name| {
            let mut resource = Resource::new("topic", &name);
            let error_code = results.get(&name).copied();
            if let Some(topic) = facts.before.image.topic(&name) {
                resource.set_fact("topic_id", topic.id);
                resource.set("partitions", Value::changed(Some(topic.partitions.len()), None));
            }
            Change { activity: Activity::Delete, resource, error_code }
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::CreatePartitionsRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.results.iter().map(|result| (&result.name, result.error_code)));

        let changes = self.topics.iter().map(|topic| {
            let mut resource = Resource::new("topic", &topic.name);
            resource.set(
                "partitions",
                Value::changed(partition_count(facts.before.image, &topic.name), Some(topic.count)),
            );
            Change { activity: Activity::Update, resource, error_code: results.get(&topic.name).copied() }
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::AlterMirrorTopicsRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.topics.iter().map(|result| (&result.name, result.error_code)));
        let if_set = |text: &str| (!text.is_empty()).then(|| text.to_owned());

        let changes = self.topics.iter().map(|topic| {
            let mut resource = Resource::new("topic", &topic.name);
            let mark = facts.before.image.mirror_mark(&topic.name);
            resource.set(wire::MIRROR_LINK_CONFIG, Value::changed(if_set(mark.link), if_set(&topic.link)));
            resource.set(wire::MIRROR_INFO_CONFIG, Value::changed(if_set(mark.info), if_set(&topic.info)));

            if topic.partition_count >= 0 {
                let from = partition_count(facts.before.image, &topic.name);
                resource.set("partitions", Value::changed(from, Some(topic.partition_count)));
            }
            for truncation in topic.cuts.iter().flatten() {
                let key = partition_key(&topic.name, truncation.index);
                resource.set_fact(&key, format_args!("truncated at offset {}", truncation.offset));
            }
            Change { activity: Activity::Update, resource, error_code: results.get(&topic.name).copied() }
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::RestoreTopicRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut resource = Resource::new("topic", &self.topic);
        for config in &self.configs {
            set_initial_config(&mut resource, &config.name, Some(&config.value));
        }

        // After a success, the handler adds the point and the groups that it has selected.
        let fields = [("source", &self.source), ("recovery_point", &self.point), ("until", &self.until)];
        for (key, value) in fields.into_iter().filter(|(_, value)| !value.is_empty()) {
            resource.set_fact(key, value);
        }
        if response.topic_id != Uuid::ZERO {
            resource.set_fact("topic_id", response.topic_id);
        }
        emit(Change { activity: Activity::Create, resource, error_code: Some(response.error_code) });
    }
}

fn partition_count(image: &MetadataImage, topic: &str) -> Option<i32> {
    image.topic(topic).map(|topic| topic.partitions.len() as i32)
}
