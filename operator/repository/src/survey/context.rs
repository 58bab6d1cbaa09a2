//! The environments that can share a Kubernetes cluster, such as one with a `KafkaCluster` and one with its topics.
//!
//! Two that declare the same resource are in different clusters. Where that leaves a choice, none is taken.

use std::collections::BTreeSet;

use api::ManifestFile;

use super::manifest;
use super::pairs::{self, Pair};
use crate::file::ObjectId;

/// The names with which Argo CD means its own cluster.
const OWN_CLUSTER: [&str; 2] = ["https://kubernetes.default.svc", "in-cluster"];

pub(super) struct Neighbours<'a> {
    pairs: &'a [Pair],
    /// The resources of each pair, on either side.
    ids: Vec<BTreeSet<ObjectId>>,
}

impl<'a> Neighbours<'a> {
    pub(super) fn new(pairs: &'a [Pair]) -> Self {
        let ids = pairs.iter().map(|pair| pair.instances().flat_map(pairs::resource_ids).collect()).collect();
        Self { pairs, ids }
    }

    /// The Kafka resources that the neighbours of a pair have after the change.
    pub(super) fn files(&self, own: usize) -> Vec<ManifestFile> {
        let mut files = Vec::new();
        for instance in self.of(own).into_iter().filter_map(|index| self.pairs[index].new.as_ref()) {
            let resources = instance.resources().map(|(id, object)| {
                let mut object = object.clone();
                if !id.namespace.is_empty() && object["metadata"].is_object() {
                    object["metadata"]["namespace"] = id.namespace.into();
                }
                object
            });
            files.push(manifest(&format!("{} (rendered)", pairs::short_name(instance)), resources));
        }
        files
    }

    fn of(&self, own: usize) -> Vec<usize> {
        let destination = |index: usize| {
            let destination = self.pairs[index].latest().recipe.destination.as_deref();
            destination.filter(|name| !OWN_CLUSTER.contains(name))
        };
        let root = |index: usize| &self.pairs[index].latest().key.root;
        let are_rivals =
            |one: usize, other: usize| one != other && !self.ids[one].is_disjoint(&self.ids[other]);

        let candidates = Vec::from_iter((0..self.pairs.len()).filter(|&other| {
            other != own
                && !self.ids[other].is_empty()
                && destination(other) == destination(own)
                && !are_rivals(own, other)
        }));

        let mut chosen: Vec<usize> = Vec::new();
        for &candidate in &candidates {
            let mut rivals = candidates.iter().filter(|&&other| are_rivals(candidate, other));
            let is_chosen = if root(candidate) == root(own) {
                rivals.all(|&rival| root(rival) != root(own))
            } else if self.ids[own].is_empty() {
                // Such an environment can only delete namespaces, and any of the rivals shows what that takes along.
                rivals.all(|&rival| root(rival) != root(own) && !chosen.contains(&rival))
            } else {
                rivals.next().is_none()
            };

            if is_chosen {
                chosen.push(candidate);
            }
        }
        chosen
    }
}
