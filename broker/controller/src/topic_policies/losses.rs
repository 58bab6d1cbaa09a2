//! Finds the protected topics that keep less after a change of configs, whether their own or a default that they inherit.
//!
//! Each broker applies retention and compaction with its own defaults, and any broker may get a replica. So a change is
//! judged as each broker with defaults of its own sees it, and as all the others do.

use std::collections::{BTreeMap, BTreeSet};

use image::{ConfigResource, ConfigResourceType, MetadataImage};
use model::NodeId;
use model::retention::Loss;
use security::topic_policy::{Policies, Sourced, Topic, Violation, refusal};

use super::resolve::effective_configs;
use crate::config::NodeConfigs;

/// A change of the configs of one resource.
pub(super) struct ConfigChange<'a> {
    pub(super) resource: &'a ConfigResource,
    pub(super) before: NodeConfigs<'a>,
    pub(super) after: &'a MetadataImage,
}

impl ConfigChange<'_> {
    /// The violations of `allowDeletion`, up to those of the first topic for which the change is refused.
    pub(super) fn violations(&self, policies: &Policies) -> Vec<Violation> {
        let mut violations = Vec::new();
        for node in self.changed_views() {
            for name in self.topics().filter(|name| !policies.check_deletion(name).is_empty()) {
                let [before, after] = self.views(node).map(|configs| Topic {
                    configs: kept(
                        &configs,
                        &configs.image.config(&ConfigResource::topic(name)).into_iter().collect(),
                    ),
                    ..Topic::new(name, 0, 0)
                });

                let found = policies.check_losses(&before, &after);
                let is_refused = refusal(&found).is_some();
                violations.extend(found);
                if is_refused {
                    return violations;
                }
            }
        }
        violations.dedup();
        violations
    }

    /// The topics that it may affect. There are none if it changes no default that decides what a topic keeps.
    pub(super) fn affected_topics(&self) -> impl Iterator<Item = &str> {
        let has_effect = !self.changed_views().is_empty();
        self.topics().take_while(move |_| has_effect)
    }

    fn topics(&self) -> impl Iterator<Item = &str> {
        let is_topic = self.resource.kind == ConfigResourceType::Topic;
        let only = is_topic.then_some(self.resource.name.as_str());
        let all = (!is_topic).then(|| self.after.topics.by_name.keys().map(|name| &**name));
        only.into_iter().chain(all.into_iter().flatten())
    }

    /// The nodes for which it has to be judged. [`NodeId::NONE`] stands for the brokers without defaults of their own.
    fn changed_views(&self) -> Vec<NodeId> {
        let has_own = |id: &NodeId| {
            [self.before.image, self.after]
                .iter()
                .any(|image| image.configs.contains_key(&ConfigResource::broker(*id)))
        };
        let mut nodes = vec![NodeId::NONE];
        nodes.extend(self.after.cluster.brokers.keys().copied().filter(has_own));

        if self.resource.kind != ConfigResourceType::Topic {
            nodes.retain(|node| {
                let [before, after] = self.views(*node).map(|configs| kept(&configs, &BTreeMap::new()));
                before != after
            });
        }
        nodes
    }

    /// The configs of a node before and after it.
    fn views(&self, node: NodeId) -> [NodeConfigs<'_>; 2] {
        [self.before.image, self.after].map(|image| NodeConfigs { node, image, file: self.before.file })
    }
}

/// The effective values of the keys that decide what a topic with these `own` configs keeps.
fn kept(configs: &NodeConfigs<'_>, own: &BTreeMap<String, String>) -> BTreeMap<String, Sourced<String>> {
    effective_configs(configs, &BTreeSet::from(Loss::ALL.map(Loss::key)), |key| own.get(key))
}
