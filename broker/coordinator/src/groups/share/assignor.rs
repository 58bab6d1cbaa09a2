//! The assignor `simple`: every partition has a member and every member a partition, with as little sharing as that allows.

use std::collections::BTreeMap;

use image::TopicsImage;

use crate::groups::share::group::ShareGroup;
use crate::groups::share::partitions::in_topic;
use crate::groups::spread::spread;
use crate::protocol::partitions::Partitions;

impl ShareGroup {
    /// The targets, in the order of the members. Topics with the same subscribers are balanced together.
    pub(crate) fn assign(&self, topics: &TopicsImage) -> Vec<Partitions> {
        let mut subscribers = BTreeMap::<_, Vec<usize>>::new();
        for (index, member) in self.members.values().enumerate() {
            for topic in member.subscribed_topic_names.iter().filter_map(|name| topics.topic(name)) {
                subscribers.entry(topic.id).or_default().push(index);
            }
        }

        let mut classes = BTreeMap::<_, Vec<_>>::new();
        for (topic_id, members) in subscribers {
            classes.entry(members).or_default().extend(in_topic(&self.partitions.initialized, topic_id));
        }

        let previous =
            Vec::from_iter(self.members.keys().map(|id| self.targets.get(id).cloned().unwrap_or_default()));
        let mut targets = vec![Partitions::new(); previous.len()];
        for (members, partitions) in &classes {
            let held = members.iter().enumerate().flat_map(|(node_index, member)| {
                previous[*member].iter().filter_map(move |partition| {
                    Some((partitions.binary_search(partition).ok()?, node_index))
                })
            });
            let pairs: Vec<(usize, usize)> = if partitions.len() >= members.len() {
                spread(partitions.len(), members.len(), held).into_iter().enumerate().collect()
            } else {
                spread(members.len(), partitions.len(), held.map(|(a, b)| (b, a)))
                    .into_iter()
                    .zip(0..)
                    .collect()
            };
            for (partition, member) in pairs {
                targets[members[member]].insert(partitions[partition]);
            }
        }
        targets
    }
}
