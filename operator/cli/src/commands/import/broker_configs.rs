//! Asks the broker's own code what it makes of converted configs.

use api::{KafkaCluster, KafkaTopicSpec, Violation};
use controller::config::{NodeConfigs, broker_key, topic_key, validate_topic_configs};
use import::{Scope, Support};
use model::NodeId;
use review::brokers::{at_key, invalid_value, texts};
use server::config::{OWN_KEYS, UNSUPPORTED, has_effect, topic_key_has_effect};

pub(super) fn support(scope: Scope, name: &str, value: &str) -> Support {
    let (key, is_read) = match scope {
        Scope::Broker if OWN_KEYS.iter().any(|own| own.name == name) => return Support::Read,
        Scope::Broker => (broker_key(name), has_effect as fn(&_) -> bool),
        Scope::Topic => (topic_key(name), topic_key_has_effect as fn(&_) -> bool),
    };
    match key {
        None => Support::Unknown,
        Some(key) if is_read(key) => Support::Read,
        Some(key) if value.is_empty() || key.parse(value).is_ok_and(|it| Some(it) == key.default_value()) => {
            Support::IgnoredDefault
        }
        Some(_) if UNSUPPORTED.iter().any(|(unsupported, _)| *unsupported == name) => Support::Read,
        Some(_) => Support::Ignored,
    }
}

/// Why the controller would not create the topic with its configs.
pub(super) fn for_topic(topic: &KafkaTopicSpec, cluster: Option<&KafkaCluster>) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut configs = texts(&topic.config);
    configs.retain(|name, value| {
        let invalid = topic_key(name).and_then(|key| key.parse(value).err());
        violations.extend(invalid.iter().map(|invalid| at_key(name, invalid.to_string())));
        invalid.is_none()
    });

    let mut file = cluster.map(|cluster| texts(&cluster.spec.config)).unwrap_or_default();
    file.retain(|name, value| invalid_value(name, value).is_none());
    // The note on `remote.storage.enable` asks for a bucket.
    file.insert(controller::REMOTE_URL_KEY.to_owned(), "s3://bucket".to_owned());

    let node = NodeConfigs { node: NodeId(0), file: &file, image: &Default::default() };
    let error = validate_topic_configs(&configs, &node).err();
    violations.extend(error.map(|message| Violation { path: "spec.config".to_owned(), message }));
    violations
}
