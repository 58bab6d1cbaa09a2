//! Whether the dead-letter queue that a group names can get records. Brokers accept the config in any case.

use super::{Configs, ManagedGroup};
use crate::Reason;
use crate::objects::verdict::Verdict;

/// The group config that names the topic.
pub const QUEUE_TOPIC_KEY: &str = "errors.deadletterqueue.topic.name";
/// The topic config that makes a topic accept dead letters.
pub const QUEUE_ENABLE_KEY: &str = "errors.deadletterqueue.group.enable";
const PREFIX_KEY: &str = "errors.deadletterqueue.topic.name.prefix";
const AUTO_CREATE_KEY: &str = "errors.deadletterqueue.auto.create.topics.enable";

/// What the brokers report about a dead-letter queue.
#[derive(Clone, Debug)]
pub struct LiveQueue {
    /// The topic's name.
    pub topic: String,
    /// The topic's effective configs; `None` if it does not exist.
    pub topic_configs: Option<Configs>,
    /// One broker's values of [`Self::BROKER_KEYS`].
    pub broker_configs: Configs,
    /// The level of `share.version`.
    pub share_version: i16,
}

impl LiveQueue {
    /// The broker configs that concern queues.
    pub const BROKER_KEYS: [&str; 2] = [PREFIX_KEY, AUTO_CREATE_KEY];

    /// Why the queue gets no records, if that is so.
    pub fn problem(&self) -> Option<Verdict> {
        let topic = &self.topic;
        let reason = Reason::DeadLetterQueueNotReady;
        let is_on =
            |configs: &Configs, key: &str| configs.get(key).is_some_and(|it| it.eq_ignore_ascii_case("true"));

        if self.share_version < 2 {
            let message = format!(
                "the dead-letter topic '{topic}' gets no records at share.version {}: set 'share.version: 2' in \
                 spec.features of the KafkaCluster, or run: ottla features upgrade share.version=2",
                self.share_version
            );
            return Some(Verdict::stalled(reason, message));
        }

        if let Some(prefix) = self.broker_configs.get(PREFIX_KEY)
            && !topic.starts_with(prefix)
        {
            let message = format!(
                "the dead-letter topic '{topic}' must start with '{prefix}': use another topic, or change the \
                 brokers' {PREFIX_KEY}"
            );
            return Some(Verdict::stalled(reason, message));
        }

        match &self.topic_configs {
            Some(configs)
                if configs.get("cleanup.policy").is_some_and(|policy| policy.contains("compact")) =>
            {
                let message = format!(
                    "the topic '{topic}' is compacted, so it refuses dead letters without a key: set cleanup.policy=delete on it"
                );
                Some(Verdict::stalled(reason, message))
            }
            Some(configs) if is_on(configs, QUEUE_ENABLE_KEY) => None,
            Some(_) => Some(Verdict::stalled(
                reason,
                format!("the topic '{topic}' accepts no dead letters: set {QUEUE_ENABLE_KEY}=true on it"),
            )),
            None if is_on(&self.broker_configs, AUTO_CREATE_KEY) => None,
            None => Some(Verdict::reconciling(
                reason,
                format!(
                    "the dead-letter topic '{topic}' does not exist: create it with {QUEUE_ENABLE_KEY}=true"
                ),
            )),
        }
    }
}

impl ManagedGroup {
    /// The topic of the spec's dead-letter queue.
    pub fn dead_letter_topic(&self) -> Option<String> {
        let topic = self.spec.config.get(QUEUE_TOPIC_KEY)?.to_string().trim().to_owned();
        (!topic.is_empty()).then_some(topic)
    }
}
