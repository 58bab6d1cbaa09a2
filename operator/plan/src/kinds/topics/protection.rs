//! Applies the rule for [state topics](crate::rules::state_topics) to a `KafkaTopic` that declares one.

use api::ConfigValue;

use super::ManagedTopic;
use crate::Reason;
use crate::objects::topic::Topic;
use crate::objects::verdict::Verdict;
use crate::rules::state_topics::{StateTopic, StateTopics, kept_configs};

impl StateTopics {
    /// A resource as it is applied to its topic, which is `live` if it exists.
    ///
    /// Its `status.inheritedConfig` lists the configs that were added. Once that is stored, they outlast the owner.
    ///
    /// # Errors
    /// It may not declare the topic, or would harm it.
    pub fn protect_resource(
        &self,
        resource: &ManagedTopic,
        live: Option<&Topic>,
    ) -> Result<ManagedTopic, Verdict> {
        let name = resource.topic_name();
        let mut desired = Topic::from(&resource.spec);

        if let Some(topic) = self.get(name) {
            if let Some(denial) = topic.denial(resource) {
                return Err(denial);
            }
            desired = topic
                .protect(&desired, live)
                .map_err(|violation| Verdict::refused(Reason::TopicProtected, &violation))?;
        } else if let Some(live) = live {
            desired.configs.extend(kept_configs(name, &desired, live));
        }

        let mut protected = resource.clone();
        protected.spec.partitions = desired.partition_count;
        for (key, value) in desired.configs {
            if resource.spec.config.contains_key(&key) {
                continue;
            }
            if !resource.status.inherited_config.contains(&key) {
                protected.status.inherited_config.push(key.clone());
            }
            protected.spec.config.insert(key, ConfigValue::Text(value));
        }
        Ok(protected)
    }
}

impl StateTopic {
    /// Why a resource may not declare this topic, if it may not.
    pub fn denial(&self, resource: &ManagedTopic) -> Option<Verdict> {
        let is_beside_owner = self.namespace.as_ref() == Some(&resource.namespace);
        // Otherwise a team could take a topic from another one by naming it in a spec.
        let owned_it_first = resource.has_finalizer && !self.has_reserved_name;
        if is_beside_owner || !resource.is_foreign() || owned_it_first {
            return None;
        }

        let namespace = self.namespace.as_deref().unwrap_or(resource.cluster_namespace());
        let message = format!(
            "the topic '{}' belongs to {} in namespace '{namespace}', and holds {}: declare it in that namespace, or \
             use another spec.topicName",
            resource.topic_name(),
            self.owner,
            self.contents
        );
        Some(Verdict::stalled(Reason::TopicProtected, message))
    }
}
