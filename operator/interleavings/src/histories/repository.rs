//! The manifests of one commit, and the plan between two commits.

use std::collections::BTreeMap;

use api::ManifestFile;
use review::{Manifests, Plan, Pruning, Role};
use serde_json::Value;

use super::manifests::{Resource, patched};
use crate::api_server::NAMESPACE;
use crate::call::{KINDS, Kind};
use crate::object::name;

/// A manifest's kind and name.
pub type Id = (Kind, String);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Repository {
    pub manifests: BTreeMap<Id, Value>,
}

pub fn id_of(manifest: &Value) -> Id {
    let kind = KINDS.into_iter().find(|kind| manifest["kind"] == kind.name).expect("a kind of the model");
    (kind, name(manifest).to_owned())
}

impl Repository {
    pub fn find(&self, resource: &Resource) -> Option<&Value> {
        self.manifests.values().find(|manifest| resource.matches(manifest))
    }

    /// Adds a manifest, or replaces the one with its kind and name.
    pub fn with(&self, manifest: Value) -> Self {
        let mut next = self.clone();
        next.manifests.insert(id_of(&manifest), manifest);
        next
    }

    pub fn without(&self, resource: &Resource) -> Self {
        let mut next = self.clone();
        next.manifests.retain(|_, manifest| !resource.matches(manifest));
        next
    }

    /// `None` if the resource is not in Git.
    pub fn patched(&self, resource: &Resource, patch: &Value) -> Option<Self> {
        let manifest = patched(self.find(resource)?.clone(), patch);
        Some(self.without(resource).with(manifest))
    }

    /// What `ottla plan --from` says about a pull request from this commit to the next.
    pub fn plan(&self, next: &Self) -> Plan {
        review::compare(&self.read(), &next.read(), &Manifests::default(), Pruning::ManifestsOnly.into())
    }

    fn read(&self) -> Manifests {
        let text: String = self.manifests.values().map(|manifest| format!("{manifest}\n")).collect();
        let file = ManifestFile { name: "fleet.yaml".to_owned(), bytes: text.into_bytes() };
        Manifests::read(&[file], NAMESPACE, Role::Reviewed)
    }
}
