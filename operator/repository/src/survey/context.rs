//! The environments that can share a Kubernetes cluster, such as one with a `KafkaCluster` and one with its topics.
//!
//! Two that declare the same resource are rivals, and are in different clusters. Where that leaves a choice, none is
//! taken.

use std::collections::{BTreeMap, BTreeSet};

use api::ManifestFile;

use super::manifest;
use super::pairs::{self, Pair};
use crate::file::ObjectId;

/// The names with which Argo CD means its own cluster.
const OWN_CLUSTER: [&str; 2] = ["https://kubernetes.default.svc", "in-cluster"];

/// The kinds of which there are many. They affect each other only through duplicate names and a policy's totals.
const MEMBER_KINDS: [&str; 4] = ["KafkaTopic", "KafkaUser", "KafkaGroup", "KafkaSchema"];

/// Beyond this product of changed environments and resources, an environment of members gets no other members. The work
/// would otherwise be quadratic when a change touches hundreds of teams.
const WORK_MAX: usize = 100_000;

pub(super) struct Neighbours<'a> {
    pairs: &'a [Pair],
    /// Whether each pair has Kafka resources.
    has_kafka: Vec<bool>,
    /// The rivals of each pair.
    rivals: Vec<BTreeSet<usize>>,
    is_large: bool,
}

impl<'a> Neighbours<'a> {
    pub(super) fn new(pairs: &'a [Pair]) -> Self {
        let mut owners: BTreeMap<ObjectId, BTreeSet<usize>> = BTreeMap::new();
        for (index, pair) in pairs.iter().enumerate() {
            for id in pair.instances().flat_map(pairs::resource_ids) {
                owners.entry(id).or_default().insert(index);
            }
        }

        let mut rivals = vec![BTreeSet::new(); pairs.len()];
        for group in BTreeSet::from_iter(owners.values()) {
            for &index in group {
                rivals[index].extend(group.iter().filter(|other| **other != index));
            }
        }

        let changed_count = pairs.iter().filter(|pair| pair.is_changed()).count();
        let is_large = changed_count * owners.len() > WORK_MAX;
        Self { pairs, has_kafka: pairs.iter().map(Pair::has_kafka).collect(), rivals, is_large }
    }

    /// The Kafka resources that the neighbours of a pair have after the change.
    pub(super) fn files(&self, own: usize) -> Vec<ManifestFile> {
        let is_member = |id: &ObjectId| MEMBER_KINDS.contains(&id.kind.as_str());
        let mut own_objects = self.pairs[own].instances().flat_map(|instance| instance.objects());
        let omits_members = self.is_large && own_objects.all(|(id, _)| is_member(&id));

        let mut files = Vec::new();
        for instance in self.of(own).into_iter().filter_map(|index| self.pairs[index].new.as_ref()) {
            let resources = instance.resources().filter(|(id, _)| !(omits_members && is_member(id)));
            let resources = resources.map(|(id, object)| {
                let mut object = object.clone();
                if !id.namespace.is_empty() && object["metadata"].is_object() {
                    object["metadata"]["namespace"] = id.namespace.into();
                }
                object
            });
            files.push(manifest(&format!("{} (rendered)", pairs::short_name(instance)), resources));
        }

        files.retain(|file| !file.bytes.is_empty());
        files
    }

    fn of(&self, own: usize) -> BTreeSet<usize> {
        let destination = |index: usize| {
            let destination = self.pairs[index].latest().recipe.destination.as_deref();
            destination.filter(|name| !OWN_CLUSTER.contains(name))
        };
        let is_family =
            |index: usize| self.pairs[index].latest().key.root == self.pairs[own].latest().key.root;
        let is_candidate = |other: usize| {
            other != own
                && self.has_kafka[other]
                && destination(other) == destination(own)
                && !self.rivals[own].contains(&other)
        };

        let mut chosen = BTreeSet::new();
        for candidate in (0..self.pairs.len()).filter(|index| is_candidate(*index)) {
            let mut rivals = self.rivals[candidate].iter().copied().filter(|index| is_candidate(*index));
            let is_chosen = if is_family(candidate) {
                !rivals.any(is_family)
            } else if !self.has_kafka[own] {
                // Such an environment matters through its namespaces and Secrets, and any of the rivals shows how.
                !rivals.any(|rival| is_family(rival) || chosen.contains(&rival))
            } else {
                rivals.next().is_none()
            };

            if is_chosen {
                chosen.insert(candidate);
            }
        }
        chosen
    }
}
