//! Which host has the state of which partition, as members need it for interactive queries.

use std::collections::{BTreeMap, BTreeSet};

use image::TopicsImage;
use wire::streams_group_heartbeat_response::{Endpoint, EndpointToPartitions, TopicPartition};

use crate::groups::hash::fnv;
use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::layout::sources;
use crate::groups::streams::tasks::{Role, Tasks};

impl StreamsGroup {
    /// Changes with [`StreamsGroup::endpoints`], and is the same on the next coordinator. It is 0 without endpoints.
    pub(crate) fn endpoint_epoch(&mut self) -> i32 {
        if let Some(epoch) = self.soft.endpoint_epoch {
            return epoch;
        }

        let mut hash = 0_i64;
        for (id, member) in &self.members {
            let Some(endpoint) = &member.user_endpoint else { continue };
            let current = self.current(id);
            let numbers = [endpoint.port.into(), current.epoch, current.assigned.len() as i32];
            let texts = id.bytes().chain(endpoint.host.bytes());
            hash = hash.wrapping_add(fnv(texts.chain(numbers.into_iter().flat_map(i32::to_le_bytes))));
        }
        *self.soft.endpoint_epoch.insert(hash as i32 & i32::MAX)
    }

    /// Lists each host once, with the tasks of all its threads. Java clients of 4.3.1 keep only a host's last entry.
    pub(crate) fn endpoints(&self, topics: &TopicsImage) -> Vec<EndpointToPartitions> {
        let mut by_host = BTreeMap::<(&str, u16), Tasks>::new();
        for (id, member) in &self.members {
            if let Some(endpoint) = &member.user_endpoint {
                let tasks = by_host.entry((&endpoint.host, endpoint.port)).or_default();
                tasks.extend(self.current(id).assigned.keys().cloned());
            }
        }

        let endpoints = by_host.into_iter().map(|((host, port), tasks)| EndpointToPartitions {
            user_endpoint: Endpoint { host: host.to_owned(), port },
            active_partitions: self.input_partitions(&tasks, Role::Active, topics),
            standby_partitions: self.input_partitions(&tasks, Role::Standby, topics),
        });
        endpoints.collect()
    }

    /// The partitions that the tasks of this role read.
    fn input_partitions(&self, tasks: &Tasks, role: Role, topics: &TopicsImage) -> Vec<TopicPartition> {
        let Some(topology) = &self.topology else { return Vec::new() };
        let subtopologies = &topology.subtopologies;

        let mut by_topic = BTreeMap::<&str, BTreeSet<i32>>::new();
        for (_, id, partition) in tasks.iter().filter(|(held_as, ..)| *held_as == role) {
            let Ok(index) = subtopologies.binary_search_by_key(&&**id, |it| &it.subtopology_id) else {
                continue;
            };
            for name in sources(&subtopologies[index]) {
                if topics.topic(name).is_some_and(|topic| (*partition as usize) < topic.partitions.len()) {
                    by_topic.entry(name).or_default().insert(*partition);
                }
            }
        }

        let inputs = by_topic.into_iter().map(|(topic, partitions)| TopicPartition {
            topic: topic.to_owned(),
            partitions: partitions.into_iter().collect(),
        });
        inputs.collect()
    }
}
